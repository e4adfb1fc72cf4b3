//! Tests of the surge computation, with tables and with random properties.

use hexcab_types::Point;
use proptest::prelude::*;

use super::*;

fn rules() -> SurgeRules {
    SurgeRules {
        rule: hexcab_cities::SurgeRule::DemandRatio,
        good_pickup_s: 300,
        interval_s: 15,
        window_s: 300,
        half_life_s: 120,
        minimum_samples: 8,
        floor: BasisPoints(10_000),
        cap: BasisPoints(25_000),
        step: BasisPoints(1_000),
        hysteresis: BasisPoints(700),
        neighbour_weight: BasisPoints(3_000),
        stale_after_s: 120,
    }
}

fn test_cell() -> Cell {
    surge_cell(Point::from_degrees(37.7749, -122.4194).unwrap())
}

/// Demand and supply in one cell, and in one of its neighbours.
fn market(demand: u32, supply: u32, demand_beside: u32, supply_beside: u32) -> DemandAndSupply {
    let beside = test_cell()
        .disk(1)
        .find(|cell| *cell != test_cell())
        .unwrap();
    DemandAndSupply {
        demand: [(test_cell(), demand), (beside, demand_beside)].into(),
        supply: [(test_cell(), supply), (beside, supply_beside)].into(),
    }
}

fn multiplier(cells: &[CellSurge], cell: Cell) -> u32 {
    let snapshot = Snapshot {
        id: uuid::Uuid::from_u128(1).into(),
        created_at: Timestamp::UNIX_EPOCH,
        cells: cells.to_vec(),
    };
    snapshot.multiplier(cell).0
}

/// Rows of (demand, supply, neighbour's demand, neighbour's supply) and the multiplier after
/// smoothing. The expected values were calculated by hand.
#[test]
fn multipliers_settle_at_the_value_of_the_table() {
    for ((demand, supply, demand_beside, supply_beside), expected) in [
        ((0, 0, 0, 0), 10_000),
        ((7, 0, 0, 0), 10_000), // too few samples, although no driver is available
        ((8, 0, 0, 0), 25_000), // no driver available: the cap
        ((8, 8, 0, 0), 10_000), // demand equals supply
        ((8, 100, 0, 0), 10_000), // more supply than demand: the floor
        ((16, 8, 0, 0), 14_000), // sqrt 2 = 1.414
        ((32, 8, 0, 0), 20_000), // sqrt 4
        ((80, 8, 0, 0), 25_000), // sqrt 10 = 3.16: the cap
        ((7, 1, 4, 0), 25_000), // 7 + 0.3 × 4 = 8.2 samples; sqrt 8.2 = 2.86
        ((7, 1, 3, 0), 10_000), // 7.9 samples: too few
        ((16, 8, 0, 10), 12_000), // supply 8 + 3: sqrt 1.4545 = 1.206
        ((16, 8, 0, 20), 10_000), // supply 8 + 6: sqrt 1.143 = 1.069, within the hysteresis of 1
    ] {
        let mut cells = Vec::new();
        for _ in 0..100 {
            cells = next_cells(
                &rules(),
                &cells,
                15.0,
                &market(demand, supply, demand_beside, supply_beside),
            );
        }
        assert_eq!(
            multiplier(&cells, test_cell()),
            expected,
            "{demand} {supply} {demand_beside} {supply_beside}"
        );
    }
}

#[test]
fn half_of_a_change_is_applied_after_the_half_life() {
    // The target is 2.0. The smoothed multiplier is 1.5 after one half-life, and 1.75 after two,
    // which is displayed as 1.8.
    let half = next_cells(&rules(), &[], 120.0, &market(32, 8, 0, 0));
    assert_eq!(multiplier(&half, test_cell()), 15_000);
    assert_eq!(
        multiplier(
            &next_cells(&rules(), &half, 120.0, &market(32, 8, 0, 0)),
            test_cell()
        ),
        18_000
    );
    // Eight shorter intervals give the same result.
    let mut cells = Vec::new();
    for _ in 0..8 {
        cells = next_cells(&rules(), &cells, 15.0, &market(32, 8, 0, 0));
    }
    assert_eq!(multiplier(&cells, test_cell()), 15_000);
}

#[test]
fn demand_raises_the_multiplier_of_neighbours_but_not_beyond() {
    let cells = next_cells(&rules(), &[], 120.0, &market(40, 1, 0, 0));
    let felt: Vec<Cell> = cells
        .iter()
        .filter(|surge| surge.shown > BasisPoints::ONE)
        .map(|surge| surge.cell)
        .collect();
    let mut disk: Vec<Cell> = test_cell().disk(1).collect();
    disk.sort_unstable();
    assert_eq!(felt, disk);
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

#[test]
fn without_demand_every_cell_returns_to_one_and_is_removed() {
    let mut cells = next_cells(&rules(), &[], 600.0, &market(80, 1, 40, 0));
    assert_eq!(multiplier(&cells, test_cell()), 25_000);
    let mut last = 25_000;
    for _ in 0..200 {
        cells = next_cells(&rules(), &cells, 15.0, &DemandAndSupply::default());
        assert!(
            multiplier(&cells, test_cell()) <= last,
            "the multiplier rose without demand"
        );
        last = multiplier(&cells, test_cell());
    }
    assert_eq!(cells, []);
}

fn any_rules() -> impl Strategy<Value = SurgeRules> {
    (
        1..20_u32,
        5_000..=10_000_u32,
        10_000..50_000_u32,
        1..5_000_u32,
        0..6_000_u32,
        0..=10_000_u32,
    )
        .prop_map(
            |(minimum_samples, floor, cap, step, hysteresis, weight)| SurgeRules {
                minimum_samples,
                floor: BasisPoints(floor),
                cap: BasisPoints(cap),
                step: BasisPoints(step),
                hysteresis: BasisPoints(hysteresis),
                neighbour_weight: BasisPoints(weight),
                ..rules()
            },
        )
}

fn any_market() -> impl Strategy<Value = DemandAndSupply> {
    let cells: Vec<Cell> = test_cell().disk(2).collect();
    let counts = move || {
        proptest::collection::btree_map(proptest::sample::select(cells.clone()), 0..200_u32, 0..12)
    };
    (counts(), counts()).prop_map(|(demand, supply)| DemandAndSupply { demand, supply })
}

proptest! {
    #[test]
    fn multipliers_stay_within_the_rules(
        rules in any_rules(), cities in proptest::collection::vec((any_market(), 0.0..300.0_f64), 1..12),
    ) {
        let mut cells = Vec::new();
        for (market, elapsed_s) in &cities {
            cells = next_cells(&rules, &cells, *elapsed_s, market);
            for surge in &cells {
                prop_assert!(surge.shown >= rules.floor && surge.shown <= rules.cap, "{:?}", surge);
                prop_assert_eq!((i64::from(surge.shown.0) - 10_000) % i64::from(rules.step.0), 0);
            }
            prop_assert!(cells.is_sorted_by_key(|surge| surge.cell), "Snapshot::multiplier needs sorted cells");
        }
    }

    #[test]
    fn more_demand_never_lowers_a_multiplier(
        rules in any_rules(), previous in any_market(), market in any_market(), more in 1..100_u32, at in 0..19_usize,
        elapsed_s in 0.0..300.0_f64,
    ) {
        // With a floor below 1, a cell gets a discount as soon as it has enough samples. Only then
        // can more demand lower a price.
        let rules = SurgeRules { floor: BasisPoints::ONE, ..rules };
        let before = next_cells(&rules, &[], 200.0, &previous);
        let cell = test_cell().disk(2).nth(at).unwrap();
        let mut busier = market.clone();
        *busier.demand.entry(cell).or_default() += more;
        let usual = next_cells(&rules, &before, elapsed_s, &market);
        let raised = next_cells(&rules, &before, elapsed_s, &busier);
        for cell in test_cell().disk(4) {
            prop_assert!(multiplier(&raised, cell) >= multiplier(&usual, cell), "{cell}");
        }
    }

    #[test]
    fn every_cell_returns_to_exactly_one(rules in any_rules(), market in any_market()) {
        let mut cells = next_cells(&rules, &[], 600.0, &market);
        for _ in 0..400 {
            cells = next_cells(&rules, &cells, 15.0, &DemandAndSupply { demand: Counts::new(), ..market.clone() });
        }
        prop_assert_eq!(cells, []);
    }
}
