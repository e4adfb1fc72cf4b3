//! A cache of the drives between surge cells. Consecutive snapshots need nearly the same ones.

use std::collections::HashMap;

use hexcab_market::surge::pickup_time::CellRoads;
use hexcab_types::{Cell, Timestamp};

/// Closures and learned times reach surge within this time. Every local hour begins a new period.
const PERIOD_S: i64 = 300;

#[derive(Default)]
pub(crate) struct CellDrives {
    period: i64,
    has_street: HashMap<Cell, bool>,
    drives_s: HashMap<(Cell, Cell), Option<f64>>,
}

impl CellDrives {
    /// Asks `roads` only for what is new in the period of `now`.
    pub fn cached(&mut self, roads: impl CellRoads, now: Timestamp) -> impl CellRoads {
        let period = now.timestamp().div_euclid(PERIOD_S);
        if period != self.period {
            *self = Self {
                period,
                ..Self::default()
            };
        }
        Cached { known: self, roads }
    }
}

struct Cached<'a, R> {
    known: &'a mut CellDrives,
    roads: R,
}

impl<R: CellRoads> CellRoads for Cached<'_, R> {
    fn has_street(&mut self, cell: Cell) -> bool {
        let known = self.known.has_street.entry(cell);
        *known.or_insert_with(|| self.roads.has_street(cell))
    }

    fn drive_s(&mut self, from: Cell, to: Cell) -> Option<f64> {
        let known = self.known.drives_s.entry((from, to));
        *known.or_insert_with(|| self.roads.drive_s(from, to))
    }
}

#[cfg(test)]
mod tests {
    use hexcab_types::Point;

    use super::*;
    use hexcab_market::surge::surge_cell;

    struct EveryDrive(f64);

    impl CellRoads for EveryDrive {
        fn has_street(&mut self, _: Cell) -> bool {
            true
        }

        fn drive_s(&mut self, _: Cell, _: Cell) -> Option<f64> {
            Some(self.0)
        }
    }

    #[test]
    fn a_drive_is_routed_once_per_period_and_direction() {
        let [south, north] =
            [37.7, 37.8].map(|lat| surge_cell(Point::from_degrees(lat, -122.42).unwrap()));
        let mut drives = CellDrives::default();
        for (time, from, to, routed_s, expected_s) in [
            ("17:55:00", south, north, 100.0, 100.0),
            ("17:59:59", south, north, 200.0, 100.0),
            ("17:59:59", north, south, 200.0, 200.0),
            ("18:00:00", south, north, 300.0, 300.0),
        ] {
            let now = format!("2026-05-30T{time}+05:45").parse().unwrap();
            let mut roads = drives.cached(EveryDrive(routed_s), now);
            assert_eq!(roads.drive_s(from, to), Some(expected_s), "at {time}");
        }
    }
}
