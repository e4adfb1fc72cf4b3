//! Tests of the rule in a town where cars drive in a direct line.

use hexcab_cities::City;
use proptest::prelude::*;

use super::*;
use crate::surge::surge_cell;

/// The sea begins east of the centre.
struct Coast;

impl CellRoads for Coast {
    fn has_street(&mut self, cell: Cell) -> bool {
        cell.center().lon() <= north(0).center().lon() + 0.001
    }

    fn drive_s(&mut self, from: Cell, to: Cell) -> Option<f64> {
        Some(from.center().distance_m(to.center()) / 8.0)
    }
}

fn north(km: u32) -> Cell {
    surge_cell(Point::from_degrees(37.7 + f64::from(km) * 0.009, -122.42).unwrap())
}

fn rules() -> SurgeRules {
    City::built_in("sf").unwrap().surge
}

fn after_an_hour(before: &[CellSurge], waiting: &Counts, supply: &Counts) -> Vec<CellSurge> {
    let rules = rules();
    let targets = targets(&rules, waiting, supply, &mut Coast);
    next_cells(&rules, before, 3_600.0, &targets, &mut Coast)
}

fn shown(cells: &[CellSurge], cell: Cell) -> u32 {
    cells
        .iter()
        .find(|it| it.cell == cell)
        .map_or(10_000, |it| it.shown.0)
}

#[test]
fn the_price_rises_only_if_riders_wait_and_free_cars_are_far() {
    for (riders, cars, cars_km, expected) in [
        (0, 0, 0, 10_000..=10_000),
        (1, 0, 0, 10_000..=10_000),
        (2, 0, 0, 25_000..=25_000),
        (2, 2, 0, 10_000..=10_000),
        (3, 1, 0, 10_000..=10_000),
        (20, 0, 0, 25_000..=25_000),
        (20, 12, 1, 10_000..=10_000),
        (20, 12, 3, 12_000..=24_000),
        (20, 12, 12, 25_000..=25_000),
    ] {
        let cells = after_an_hour(
            &[],
            &[(north(0), riders)].into(),
            &[(north(cars_km), cars)].into(),
        );
        let bp = shown(&cells, north(0));
        assert!(
            expected.contains(&bp),
            "{bp} for {riders} riders and {cars} cars at {cars_km} km"
        );
    }
}

#[test]
fn surge_ends_when_nobody_waits() {
    let nobody = Counts::new();
    let rush = after_an_hour(&[], &[(north(0), 20)].into(), &nobody);
    assert!(!rush.is_empty() && rush.iter().all(|it| Coast.has_street(it.cell)));
    assert_eq!(after_an_hour(&rush, &nobody, &nobody), []);
}

fn any_counts() -> impl Strategy<Value = Counts> {
    let cells: Vec<Cell> = north(0).disk(8).collect();
    prop::collection::btree_map(prop::sample::select(cells), 1..5_u32, 0..8)
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]

    #[test]
    fn the_nth_drive_is_that_of_all_cars_sorted_by_their_drives(
        supply in any_counts(),
        nth in 2..=3_usize,
        limit_s in 100.0..1_200.0,
    ) {
        prop_assume!(supply.values().sum::<u32>() > RIDERS_ENOUGH);
        let cars = FreeCars::new(north(0).center(), &supply, &mut Coast);
        for to in north(0).disk(3) {
            let mut drives: Vec<f64> = supply
                .iter()
                .flat_map(|(&from, &cars)| vec![Coast.drive_s(from, to).unwrap(); cars as usize])
                .collect();
            drives.sort_by(f64::total_cmp);
            let found = cars.nth_drive_s(to, nth, limit_s, &mut Coast).min(limit_s);
            // The nearest cells are chosen on a flat map, which can swap two of almost equal distance.
            prop_assert!((found - drives[nth - 1].min(limit_s)).abs() < 1.0);
        }
    }

    #[test]
    fn neighbours_differ_little_and_stay_below_the_cap(
        history in prop::collection::vec((any_counts(), any_counts(), 1.0..400.0), 1..6),
        step in 100..=3_000_u32,
        cap in 10_000..40_000_u32,
    ) {
        let rules = SurgeRules { step: BasisPoints(step), cap: BasisPoints(cap), ..rules() };
        let mut cells = Vec::new();
        for (waiting, supply, elapsed_s) in history {
            let targets = targets(&rules, &waiting, &supply, &mut Coast);
            cells = next_cells(&rules, &cells, elapsed_s, &targets, &mut Coast);
            for surge in &cells {
                prop_assert!((10_000..=cap).contains(&surge.shown.0));
                prop_assert_eq!((surge.shown.0 - 10_000) % step, 0);
                for near in surge.cell.disk(1).filter(|near| Coast.has_street(*near)) {
                    prop_assert!(surge.shown.0.abs_diff(shown(&cells, near)) <= 3_000);
                }
            }
        }
    }
}
