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

    /// The drive of the `nth` nearest car, counted from 1. It is infinite unless so many cars need
    /// less than `limit_s`.
    pub fn nth_drive_s(
        &self,
        to: Cell,
        nth: usize,
        limit_s: f64,
        roads: &mut dyn CellRoads,
    ) -> f64 {
        let nearest = self.nearest(roads.centre(to));
        if nearest[0].is_some_and(|from| from.cell == to && (from.cars >= nth || self.are_few)) {
            return 0.0;
        }
        let mut candidates: usize = nearest.iter().flatten().map(|from| from.cars).sum();
        let mut drives = [(f64::INFINITY, 0); ROUTED_CELLS];
        // The farthest cell comes first, because its drive often decides alone.
        for (drive, from) in drives.iter_mut().zip(nearest.into_iter().rev().flatten()) {
            if candidates < nth {
                return f64::INFINITY;
            }
            match roads
                .drive_s(from.cell, to)
                .filter(|seconds| *seconds < limit_s)
            {
                Some(seconds) => *drive = (seconds, from.cars),
                None => candidates -= from.cars,
            }
        }
        let cars_within = |limit_s: f64| -> usize {
            drives
                .iter()
                .map(|&(seconds, cars)| if seconds <= limit_s { cars } else { 0 })
                .sum()
        };
        drives
            .iter()
            .map(|&(seconds, _)| seconds)
            .filter(|&seconds| cars_within(seconds) >= nth)
            .fold(f64::INFINITY, f64::min)
    }

    /// The nearest one comes first.
    fn nearest(&self, to: Point) -> [Option<&CellWithCars>; ROUTED_CELLS] {
        let lat = to.lat();
        let lon = to.lon();
        // A key is the distance and then the position. The bits of positive floats have the order of
        // their values, and integers can be ranked without branches, which would be mispredicted.
        let mut nearest = [u64::MAX; ROUTED_CELLS];
        for (at, from) in (0..).zip(&self.cells) {
            let squared = (from.lat - lat).powi(2) + ((from.lon - lon) * self.east_scale).powi(2);
            let mut key = u64::from((squared as f32).to_bits()) << 32 | at;
            for kept in &mut nearest {
                (*kept, key) = (key.min(*kept), key.max(*kept));
            }
        }
        nearest.map(|key| self.cells.get(key as u32 as usize))
    }
}
