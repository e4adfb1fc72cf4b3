//! Finds the drive of the second or third nearest free car to a cell.

use hexcab_types::{Cell, Point};

use super::{CellRoads, RIDERS_ENOUGH};
use crate::surge::Counts;

/// Only the cars of this many cells, the nearest in a direct line, are routed.
const ROUTED_CELLS: usize = RIDERS_ENOUGH as usize;

pub(super) struct FreeCars {
    /// The length of a degree of longitude, in degrees of latitude.
    east_scale: f64,
    /// A tiny fleet seldom has a second or third free car, and needs none where one stands.
    are_few: bool,
    /// A city has some thousand cells at most, so a scan is faster than building a tree.
    cells: Vec<CellWithCars>,
}

struct CellWithCars {
    cell: Cell,
    lat: f64,
    lon: f64,
    cars: usize,
}

impl FreeCars {
    /// `origin` is any point of the city.
    pub fn new(origin: Point, supply: &Counts, roads: &mut dyn CellRoads) -> Self {
        let mut cells = Vec::with_capacity(supply.len());
        for (&cell, &cars) in supply.iter().filter(|(_, cars)| **cars > 0) {
            let centre = roads.centre(cell);
            cells.push(CellWithCars {
                cell,
                lat: centre.lat(),
                lon: centre.lon(),
                cars: cars as usize,
            });
        }
        Self {
            east_scale: origin.lat().to_radians().cos(),
            are_few: supply.values().sum::<u32>() <= RIDERS_ENOUGH,
            cells,
        }
    }

    /// The drive of the `nth` nearest car, counted from 1. It is infinite without so many cars.
    pub fn nth_drive_s(&self, to: Cell, nth: usize, roads: &mut dyn CellRoads) -> f64 {
        let mut drives = [(f64::INFINITY, 0); ROUTED_CELLS];
        let nearest = self.nearest(roads.centre(to));
        for (drive, from) in drives.iter_mut().zip(nearest.into_iter().flatten()) {
            if from.cell == to && (from.cars >= nth || self.are_few) {
                return 0.0;
            }
            if let Some(seconds) = roads.drive_s(from.cell, to) {
                *drive = (seconds, from.cars);
            }
        }
        drives.sort_unstable_by(|(a, _), (b, _)| a.total_cmp(b));
        let mut counted = 0;
        for (seconds, cars) in drives {
            counted += cars;
            if counted >= nth {
                return seconds;
            }
        }
        f64::INFINITY
    }

    /// The nearest one comes first.
    fn nearest(&self, to: Point) -> [Option<&CellWithCars>; ROUTED_CELLS] {
        let lat = to.lat();
        let lon = to.lon();
        let mut nearest = [(f64::INFINITY, None); ROUTED_CELLS];
        for from in &self.cells {
            let squared = (from.lat - lat).powi(2) + ((from.lon - lon) * self.east_scale).powi(2);
            let mut at = ROUTED_CELLS - 1;
            if squared < nearest[at].0 {
                while at > 0 && squared < nearest[at - 1].0 {
                    nearest[at] = nearest[at - 1];
                    at -= 1;
                }
                nearest[at] = (squared, Some(from));
            }
        }
        nearest.map(|(_, from)| from)
    }
}
