//! Tests of the smoothing and the steps, with tables and with random properties.

use hexcab_types::Point;
use proptest::prelude::*;

use super::*;

fn rules() -> SurgeRules {
    SurgeRules {
        good_pickup_s: 300,
        interval_s: 15,
        half_life_s: 120,
        cap: BasisPoints(25_000),
        step: BasisPoints(1_000),
        hysteresis: BasisPoints(700),
        stale_after_s: 120,
    }
}

fn test_cell() -> Cell {
    surge_cell(Point::from_degrees(37.7749, -122.4194).unwrap())
}

fn target(bp: i64) -> Targets {
    let target = Target {
        bp,
        demand: 3,
        supply: 0,
    };
    Targets(vec![(test_cell(), target)])
}

#[test]
fn half_of_a_change_is_applied_after_the_half_life() {
    let double = target(20_000);
    let half = approach(&rules(), &[], 120.0, &double);
    assert_eq!(half[0].shown.0, 15_000);
    // 1.75 is displayed as 1.8.
    assert_eq!(approach(&rules(), &half, 120.0, &double)[0].shown.0, 18_000);
    let in_eight_intervals = (0..8).fold(Vec::new(), |cells, _| {
        approach(&rules(), &cells, 15.0, &double)
    });
    assert_eq!(in_eight_intervals[0].shown.0, 15_000);
}

#[test]
fn a_small_change_does_not_change_the_displayed_multiplier() {
    let settled = CellSurge {
        cell: test_cell(),
        shown: BasisPoints(14_000),
        smooth: 14_000 * SMOOTH_PER_BP,
        demand: 16,
        supply: 8,
    };
    for (bp, expected) in [
        (14_699, 14_000),
        (13_301, 14_000),
        (14_700, 15_000),
        (13_300, 13_000),
        (10_100, 10_000),
    ] {
        assert_eq!(
            Steps::new(&rules())
                .shown(settled.shown, bp * SMOOTH_PER_BP)
                .0,
            expected,
            "{bp}"
        );
    }
}

#[test]
fn a_multiplier_above_a_lowered_cap_is_reduced() {
    let strict = SurgeRules {
        cap: BasisPoints(12_000),
        ..rules()
    };
    assert_eq!(
        Steps::new(&strict)
            .shown(BasisPoints(25_000), 24_900 * SMOOTH_PER_BP)
            .0,
        12_000
    );
}

fn any_rules() -> impl Strategy<Value = SurgeRules> {
    (10_000..50_000_u32, 1..5_000_u32, 0..6_000_u32).prop_map(|(cap, step, hysteresis)| {
        SurgeRules {
            cap: BasisPoints(cap),
            step: BasisPoints(step),
            hysteresis: BasisPoints(hysteresis),
            ..rules()
        }
    })
}

proptest! {
    #[test]
    fn multipliers_stay_within_the_rules(
        rules in any_rules(),
        intervals in proptest::collection::vec((10_000..60_000_i64, 0.0..300.0_f64), 1..12),
    ) {
        let mut cells = Vec::new();
        for (bp, elapsed_s) in intervals {
            cells = approach(&rules, &cells, elapsed_s, &target(bp));
            let shown = cells[0].shown;
            prop_assert!((BasisPoints::ONE..=rules.cap).contains(&shown), "{:?}", shown);
            prop_assert_eq!((shown.0 - 10_000) % rules.step.0, 0);
        }
    }

    #[test]
    fn without_a_target_a_cell_falls_to_exactly_one_and_is_removed(
        rules in any_rules(), bp in 10_000..60_000_i64,
    ) {
        let highest = |cells: &[CellSurge]| cells.iter().map(|surge| surge.shown).max();
        let mut cells = approach(&rules, &[], 600.0, &target(bp));
        for _ in 0..400 {
            let next = approach(&rules, &cells, 15.0, &Targets::default());
            prop_assert!(highest(&next) <= highest(&cells));
            cells = next;
        }
        prop_assert_eq!(cells, []);
    }
}
