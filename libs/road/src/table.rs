//! Computes driving times from a small table of seconds and metres between the H3 cells of a city.
//! It replaces the street graph where there is none.
//!
//! Each cell has an *anchor*, a point on one of its streets. The table has the drives between
//! anchors. A drive between two other points of these cells is scaled by the great-circle distance.
//! If the points are closer than the anchors, the drive is shorter in proportion. If they are
//! farther apart, the extra distance is added at the mean pace. So a drive of 200 m into the next
//! cell counts as 200 m and not as the way between the centres. Within one cell, or if the table
//! has no entry, the drive is the great-circle distance with the detour and speed that the table
//! has on average.
//!
//! A table without cells estimates every drive from the great-circle distance alone.
//!
//! Between the same two cells, time and distance grow with the great-circle distance, and 0 m takes
//! 0 s. Routes are straight lines.

use std::collections::HashMap;

use hexcab_types::{Cell, Point};

use crate::{
    hours::{HourFactors, HourOfWeek},
    route::{Leg, RoadTimes, Route},
};

/// The H3 resolution of the table's cells. A cell has about 0.74 km².
pub const CELL_RESOLUTION: u8 = 8;

/// The maximum distance of a point from a known cell, in cells. A point farther away is not on this
/// map.
pub const COVERED_STEPS: u32 = 1;

/// Entries between anchors that are closer than this are not used for the pace. Such a drive is
/// mostly a way around the block.
const MEASURABLE_M: f64 = 300.0;

/// The pace of a table without usable entries: a detour factor of 1.3 at 7 m/s.
const UNKNOWN_PACE: Pace = Pace {
    seconds: 1.3 / 7.0,
    metres: 1.3,
};

#[derive(Debug, Clone, PartialEq, thiserror::Error)]
pub enum TableError {
    /// The number of entries is not the square of the number of cells.
    #[error("{cells} cells need {} entries, not {entries}", cells * cells)]
    Size { cells: usize, entries: usize },
    /// A cell does not have the resolution [`CELL_RESOLUTION`].
    #[error("cell {0} is not of resolution 8")]
    Resolution(Cell),
    #[error("cell {0} is listed twice; remove one of them")]
    Repeated(Cell),
    /// A time or distance is negative or not a number.
    #[error("the entry from {from} to {to} is negative or not a number")]
    Entry {
        /// The cell where the drive starts.
        from: Cell,
        /// The cell where the drive ends.
        to: Cell,
    },
    #[error("the table has no cells")]
    Empty,
}

/// The driving time in seconds and the driving distance in metres per metre of great-circle
/// distance.
#[derive(Debug, Clone, Copy, PartialEq)]
struct Pace {
    seconds: f64,
    metres: f64,
}

/// Drives between cells, and the traffic factors by hour.
#[derive(Debug)]
pub struct CellTable {
    index: HashMap<Cell, usize>,
    cells: Vec<(Cell, Point)>,
    /// The drive from cell i to cell j is at `i * cells.len() + j`.
    legs: Vec<Option<Leg>>,
    factors: HourFactors,
    mean: Pace,
    /// The pace within each cell, taken from its drives to the neighbours.
    local: Vec<Pace>,
    /// The centres and radii of places far from all cells, in metres.
    outlying: Vec<(Point, f64)>,
}

impl CellTable {
    /// Creates a table from the drives between the cells' anchors, row by row and without the
    /// traffic factor.
    ///
    /// # Errors
    /// Fails if there are no cells, if a cell is repeated or has another resolution, or if the
    /// entries are invalid.
    pub fn new(
        cells: Vec<(Cell, Point)>,
        legs: Vec<Option<Leg>>,
        factors: HourFactors,
    ) -> Result<Self, TableError> {
        if cells.is_empty() {
            return Err(TableError::Empty);
        }
        if legs.len() != cells.len() * cells.len() {
            return Err(TableError::Size {
                cells: cells.len(),
                entries: legs.len(),
            });
        }
        let mut index = HashMap::with_capacity(cells.len());
        for (i, &(cell, _)) in cells.iter().enumerate() {
            if cell.resolution() != CELL_RESOLUTION {
                return Err(TableError::Resolution(cell));
            }
            if index.insert(cell, i).is_some() {
                return Err(TableError::Repeated(cell));
            }
        }
        let sound = |leg: &Leg| {
            [leg.seconds, leg.metres]
                .iter()
                .all(|amount| amount.is_finite() && *amount >= 0.0)
        };
        if let Some(at) = legs
            .iter()
            .position(|leg| leg.as_ref().is_some_and(|leg| !sound(leg)))
        {
            return Err(TableError::Entry {
                from: cells[at / cells.len()].0,
                to: cells[at % cells.len()].0,
            });
        }
        let mut table = Self {
            index,
            cells,
            legs,
            factors,
            mean: UNKNOWN_PACE,
            local: Vec::new(),
            outlying: Vec::new(),
        };
        table.mean = table
            .pace_of(0..table.cells.len(), |_, _| true)
            .unwrap_or(UNKNOWN_PACE);
        table.local = (0..table.cells.len())
            .map(|cell| table.local_pace(cell))
            .collect();
        Ok(table)
    }

    /// A table without cells, for a city whose driving times are unknown. Every place is on its
    /// map, and all drives have the same detour and speed.
    pub fn estimated() -> Self {
        Self {
            index: HashMap::new(),
            cells: Vec::new(),
            legs: Vec::new(),
            factors: HourFactors::flat(),
            mean: UNKNOWN_PACE,
            local: Vec::new(),
            outlying: Vec::new(),
        }
    }

    /// Puts circles on the map that no cell is near, such as an airport. Drives from and to them,
    /// and from the roads between, have the mean pace of the city.
    #[must_use]
    pub fn with_outlying(self, outlying: Vec<(Point, f64)>) -> Self {
        Self { outlying, ..self }
    }

    /// Whether a point is no further from an outlying place than the nearest cell is.
    fn is_outlying(&self, point: Point) -> bool {
        self.outlying.iter().any(|(centre, radius_m)| {
            let gap_m = self
                .cells
                .iter()
                .map(|(_, anchor)| anchor.distance_m(*centre))
                .fold(f64::MAX, f64::min);
            centre.distance_m(point) <= radius_m.max(gap_m)
        })
    }

    /// The cells with their anchors, in the order of the table.
    pub fn cells(&self) -> &[(Cell, Point)] {
        &self.cells
    }

    pub fn factors(&self) -> &HourFactors {
        &self.factors
    }

    /// The drive between the anchors of two cells, without the traffic factor.
    pub fn between(&self, from: Cell, to: Cell) -> Option<Leg> {
        self.entry(*self.index.get(&from)?, *self.index.get(&to)?)
    }

    fn entry(&self, from: usize, to: usize) -> Option<Leg> {
        if from == to {
            None
        } else {
            self.legs[from * self.cells.len() + to]
        }
    }

    /// The mean pace of the usable entries from these cells for which `wanted` is true.
    fn pace_of(
        &self,
        from: impl Iterator<Item = usize>,
        wanted: impl Fn(usize, usize) -> bool,
    ) -> Option<Pace> {
        let mut straight = 0.0;
        let mut seconds = 0.0;
        let mut metres = 0.0;
        for i in from {
            for j in (0..self.cells.len()).filter(|&j| wanted(i, j)) {
                let apart = self.cells[i].1.distance_m(self.cells[j].1);
                if let Some(leg) = self.entry(i, j).filter(|_| apart >= MEASURABLE_M) {
                    straight += apart;
                    seconds += leg.seconds;
                    metres += leg.metres;
                }
            }
        }
        (straight > 0.0 && seconds > 0.0 && metres > 0.0).then(|| Pace {
            seconds: seconds / straight,
            metres: metres / straight,
        })
    }

    fn local_pace(&self, cell: usize) -> Pace {
        let near: Vec<usize> = self.cells[cell]
            .0
            .disk(1)
            .filter_map(|near| self.index.get(&near).copied())
            .collect();
        self.pace_of(std::iter::once(cell), |_, to| near.contains(&to))
            .unwrap_or(self.mean)
    }

    /// The cell of a point. The inner value is the cell's index, or `None` if the cell is only next
    /// to a known one. Returns `None` if the point is not on the map.
    fn covered_cell(&self, point: Point) -> Option<Option<usize>> {
        let cell = point.cell(CELL_RESOLUTION).ok()?;
        let known = self.index.get(&cell).copied();
        (self.cells.is_empty()
            || known.is_some()
            || cell
                .disk(COVERED_STEPS)
                .any(|near| self.index.contains_key(&near))
            || self.is_outlying(point))
        .then_some(known)
    }

    fn leg_at_factor_one(&self, from: Point, to: Point) -> Option<Leg> {
        let origin = self.covered_cell(from)?;
        let destination = self.covered_cell(to)?;
        let straight = from.distance_m(to);
        let at = |pace: Pace| Leg {
            seconds: straight * pace.seconds,
            metres: straight * pace.metres,
        };
        let (Some(i), Some(j)) = (origin, destination) else {
            return Some(at(self.mean));
        };
        if i == j {
            return Some(at(self.local[i]));
        }
        let Some(entry) = self.entry(i, j) else {
            return Some(at(self.mean));
        };
        Some(self.scaled(entry, self.cells[i].1.distance_m(self.cells[j].1), straight))
    }

    /// Scales an entry. The anchors are `apart` metres apart, and the two points `straight` metres.
    fn scaled(&self, entry: Leg, apart: f64, straight: f64) -> Leg {
        if straight <= apart {
            let share = if apart > 0.0 { straight / apart } else { 0.0 };
            Leg {
                seconds: entry.seconds * share,
                metres: entry.metres * share,
            }
        } else {
            let more = straight - apart;
            Leg {
                seconds: entry.seconds + more * self.mean.seconds,
                metres: entry.metres + more * self.mean.metres,
            }
        }
    }
}

impl RoadTimes for CellTable {
    fn leg(&self, from: Point, to: Point, hour: HourOfWeek) -> Option<Leg> {
        let leg = self.leg_at_factor_one(from, to)?;
        Some(Leg {
            seconds: leg.seconds * self.factors.at(hour),
            ..leg
        })
    }

    fn legs_to(&self, from: &[Point], to: Point, hour: HourOfWeek) -> Vec<Option<Leg>> {
        from.iter()
            .map(|&start| self.leg(start, to, hour))
            .collect()
    }

    fn route(&self, from: Point, to: Point, hour: HourOfWeek) -> Option<Route> {
        Some(Route::straight(from, to, self.leg(from, to, hour)?))
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    const HOUR: HourOfWeek = HourOfWeek::of_day(1, 9);

    fn point(lat: f64, lon: f64) -> Point {
        Point::from_degrees(lat, lon).unwrap()
    }

    fn centre() -> Point {
        point(37.7749, -122.4194)
    }

    /// A table of the cells around a centre. Each drive has 1.25 times the great-circle distance at
    /// 10 m/s. `known` selects the pairs that have an entry.
    fn table(steps: u32, known: impl Fn(usize, usize) -> bool) -> CellTable {
        let mut cells: Vec<Cell> = centre().cell(8).unwrap().disk(steps).collect();
        cells.sort();
        let cells: Vec<_> = cells
            .into_iter()
            .map(|cell| (cell, cell.center()))
            .collect();
        let mut legs = Vec::new();
        for (i, from) in cells.iter().enumerate() {
            for (j, to) in cells.iter().enumerate() {
                let metres = from.1.distance_m(to.1) * 1.25;
                legs.push(known(i, j).then_some(Leg {
                    seconds: metres / 10.0,
                    metres,
                }));
            }
        }
        CellTable::new(cells, legs, HourFactors::flat()).unwrap()
    }

    #[test]
    fn detour_and_speed_come_from_the_table() {
        let table = table(2, |_, _| true);
        assert!((table.mean.metres - 1.25).abs() < 1e-9);
        assert!((table.mean.metres / table.mean.seconds - 10.0).abs() < 1e-9);
    }

    #[test]
    fn a_short_drive_into_the_next_cell_costs_its_own_length() {
        let table = table(2, |_, _| true);
        let a = centre().cell(8).unwrap();
        let b = centre().cell(8).unwrap().disk(1).nth(3).unwrap();
        let from = a.center().toward(b.center(), 0.4);
        let to = a.center().toward(b.center(), 0.6);
        assert_ne!(from.cell(8), to.cell(8));
        let leg = table.leg(from, to, HOUR).unwrap();
        assert!(
            (leg.metres - from.distance_m(to) * 1.25).abs() < 1.0,
            "{leg:?}"
        );
        assert!(
            leg.seconds < table.between(a, b).unwrap().seconds / 3.0,
            "{leg:?}"
        );
    }

    #[test]
    fn a_missing_pair_uses_the_mean_pace() {
        let table = table(2, |i, j| i + j < 20);
        let from = table.cells()[17].1;
        let to = table.cells()[18].1;
        assert_eq!(
            table.between(table.cells()[17].0, table.cells()[18].0),
            None
        );
        let leg = table.leg(from, to, HOUR).unwrap();
        assert!(
            (leg.metres - from.distance_m(to) * 1.25).abs() < 1e-6,
            "{leg:?}"
        );
    }

    #[test]
    fn a_table_without_entries_uses_the_default_pace() {
        let leg = table(1, |_, _| false)
            .leg(
                centre(),
                centre().toward(point(37.78, -122.4194), 0.5),
                HOUR,
            )
            .unwrap();
        assert!(leg.seconds > 0.0 && leg.seconds.is_finite());
    }

    #[test]
    fn a_table_without_cells_estimates_every_drive() {
        let from = centre();
        let to = point(37.62, -122.38);
        let leg = CellTable::estimated().leg(from, to, HOUR).unwrap();
        let metres = from.distance_m(to) * 1.3;
        assert!((leg.metres - metres).abs() < 1e-6, "{leg:?}");
        assert!((leg.seconds - metres / 7.0).abs() < 1e-6, "{leg:?}");
    }

    #[test]
    fn cells_next_to_the_table_are_covered_but_not_those_farther_away() {
        let table = table(1, |_, _| true);
        let near = centre().cell(8).unwrap().disk(2).last().unwrap().center();
        assert!(table.leg(near, centre(), HOUR).is_some());
        assert_eq!(table.leg(point(37.62, -122.38), centre(), HOUR), None);
        assert_eq!(table.route(centre(), point(0.0, 0.0), HOUR), None);
        assert_eq!(
            table.legs_to(&[centre(), point(0.0, 0.0)], centre(), HOUR)[1],
            None
        );
    }

    #[test]
    fn an_invalid_table_is_refused() {
        let cell = centre().cell(8).unwrap();
        let at = (cell, cell.center());
        let leg = |seconds| {
            Some(Leg {
                seconds,
                metres: 1.0,
            })
        };
        let refusal = |cells, legs| CellTable::new(cells, legs, HourFactors::flat()).err();
        assert_eq!(refusal(vec![], vec![]), Some(TableError::Empty));
        assert_eq!(
            refusal(vec![at], vec![]),
            Some(TableError::Size {
                cells: 1,
                entries: 0
            })
        );
        assert_eq!(
            refusal(vec![at, at], vec![None; 4]),
            Some(TableError::Repeated(cell))
        );
        assert_eq!(
            refusal(vec![at], vec![leg(-1.0)]),
            Some(TableError::Entry {
                from: cell,
                to: cell
            })
        );
        assert_eq!(
            refusal(vec![at], vec![leg(f64::NAN)]),
            Some(TableError::Entry {
                from: cell,
                to: cell
            })
        );
        let coarse = cell.parent(7).unwrap();
        assert_eq!(
            refusal(vec![(coarse, at.1)], vec![None]),
            Some(TableError::Resolution(coarse))
        );
    }

    #[test]
    fn slow_traffic_changes_the_time_but_not_the_distance() {
        let cells: Vec<_> = centre()
            .cell(8)
            .unwrap()
            .disk(1)
            .map(|cell| (cell, cell.center()))
            .collect();
        let text = HourOfWeek::all().fold("hour_of_week,time_factor\n".to_owned(), |text, hour| {
            format!(
                "{text}{},{}\n",
                hour.get(),
                if hour == HOUR { 1.5 } else { 1.0 }
            )
        });
        let factors =
            HourFactors::read(hexcab_table::Rows::from_text("speed.csv", &text).unwrap()).unwrap();
        let table = CellTable::new(
            cells.clone(),
            vec![None; cells.len() * cells.len()],
            factors,
        )
        .unwrap();
        let leg = |hour| table.leg(cells[0].1, cells[1].1, hour).unwrap();
        assert!((leg(HOUR).seconds / leg(HourOfWeek::of_day(0, 0)).seconds - 1.5).abs() < 1e-9);
        assert_eq!(leg(HOUR).metres, leg(HourOfWeek::of_day(0, 0)).metres);
    }

    proptest! {
        #[test]
        fn times_are_finite_and_routes_agree_with_legs(
            a in (37.77_f64..37.78, -122.43_f64..-122.41),
            b in (37.77_f64..37.78, -122.43_f64..-122.41),
        ) {
            let table = table(2, |i, j| (i * 7 + j) % 3 != 0);
            let from = point(a.0, a.1);
            let to = point(b.0, b.1);
            let leg = table.leg(from, to, HOUR).unwrap();
            prop_assert!(leg.seconds.is_finite() && leg.seconds >= 0.0 && leg.metres >= from.distance_m(to) * 0.99);
            prop_assert_eq!(table.route(from, to, HOUR).unwrap().leg(), leg);
            prop_assert_eq!(table.legs_to(&[from], to, HOUR), vec![Some(leg)]);
        }
    }
}
