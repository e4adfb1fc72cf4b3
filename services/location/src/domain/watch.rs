//! Reports which drivers enter, move in and leave some H3 cells, for a live map.
//!
//! Each scan reads the drivers in the cells and compares them with the previous report. So no
//! changes queue up for a slow reader, pings cost nothing extra, and a driver with ten pings
//! between two scans is reported once. The cell of a driver is the r9 cell that
//! [`super::index::FleetIndex`] keeps, or a parent of it.
//!
//! A driver who was not found in the cells is looked up by id before they are reported as gone.
//! Otherwise a driver who moves between two cells during the scan would be lost.

use std::collections::{HashMap, HashSet};

use hexcab_types::{Cell, DriverId, FeatureSet, Timestamp};

use super::{CityNumber, FleetIndex, Position, SuitableSets, index::CellCandidates};

/// A subscription to the drivers in some cells of a city.
pub struct Watch {
    city: CityNumber,
    cells: Vec<Cell>,
    cell_set: HashSet<Cell>,
    resolutions: Vec<u8>,
    max_age_ms: i64,
    needs: FeatureSet,
    /// The sets of features that contain `needs`, at the time of the current scan.
    suitable: SuitableSets,
    /// The drivers that were reported, with the time of the reported position.
    reported: HashMap<DriverId, i64>,
}

/// The difference between two scans.
#[derive(Debug, Default, PartialEq)]
pub struct Changes {
    /// Drivers who are new in the area or have a newer position.
    pub drivers: Vec<Position>,
    /// Drivers who left the area or stopped sending pings.
    pub left: Vec<DriverId>,
}

/// A scan in progress. It runs in short steps, so that a large area does not block other requests
/// on the same thread.
pub struct AreaScan<'a> {
    watch: &'a mut Watch,
    index: &'a FleetIndex,
    now: Timestamp,
    next_cell: usize,
    found: CellCandidates,
    present: HashSet<DriverId>,
    changes: Changes,
}

impl Watch {
    /// Watches these cells, which have resolution 9 or lower. A driver whose position is older than
    /// `max_age_ms`, or who lacks one of the `needs`, counts as gone.
    pub fn new(city: CityNumber, cells: Vec<Cell>, max_age_ms: i64, needs: FeatureSet) -> Self {
        let mut resolutions: Vec<u8> = cells.iter().map(|cell| cell.resolution()).collect();
        resolutions.sort_unstable();
        resolutions.dedup();
        Self {
            city,
            cell_set: cells.iter().copied().collect(),
            cells,
            resolutions,
            max_age_ms,
            needs,
            suitable: SuitableSets::default(),
            reported: HashMap::new(),
        }
    }

    pub const fn city(&self) -> CityNumber {
        self.city
    }

    pub fn cells(&self) -> &[Cell] {
        &self.cells
    }

    /// Starts a scan that compares the current drivers with those reported before.
    pub fn scan<'a>(&'a mut self, index: &'a FleetIndex, now: Timestamp) -> AreaScan<'a> {
        self.suitable = index.features().suitable(&self.needs);
        AreaScan {
            watch: self,
            index,
            now,
            next_cell: 0,
            found: CellCandidates::default(),
            present: HashSet::new(),
            changes: Changes::default(),
        }
    }

    fn covers(&self, city: CityNumber, position: &Position, cell: Cell, now: Timestamp) -> bool {
        city == self.city
            && position.age_ms(now) <= self.max_age_ms
            && self.suitable.contains(position.features)
            && self.resolutions.iter().any(|resolution| {
                cell.parent(*resolution)
                    .is_some_and(|cell| self.cell_set.contains(&cell))
            })
    }
}

impl AreaScan<'_> {
    /// Reads the next drivers. Returns `false` when all cells have been read.
    pub fn step(&mut self) -> bool {
        if self.found.is_empty() {
            let Some(cell) = self.watch.cells.get(self.next_cell) else {
                return false;
            };
            self.next_cell += 1;
            self.index
                .add_candidates(self.watch.city, *cell, &mut self.found);
        }
        let Self {
            watch,
            index,
            now,
            found,
            present,
            changes,
            ..
        } = self;
        index.visit_some(found, |city, position, cell| {
            if watch.covers(city, position, cell, *now) && present.insert(position.driver) {
                add_change(watch, position, changes);
            }
        });
        true
    }

    pub fn changes(mut self) -> Changes {
        let missing: Vec<DriverId> = self
            .watch
            .reported
            .keys()
            .filter(|driver| !self.present.contains(driver))
            .copied()
            .collect();
        for driver in missing {
            match self.index.position_and_cell(driver) {
                Some((city, position, cell))
                    if self.watch.covers(city, &position, cell, self.now) =>
                {
                    add_change(self.watch, &position, &mut self.changes);
                }
                Some(_) | None => {
                    self.watch.reported.remove(&driver);
                    self.changes.left.push(driver);
                }
            }
        }
        self.changes
    }
}

fn add_change(watch: &mut Watch, position: &Position, changes: &mut Changes) {
    let reported = watch.reported.insert(position.driver, position.recorded_ms);
    if reported != Some(position.recorded_ms) {
        changes.drivers.push(*position);
    }
}

impl Changes {
    pub fn is_empty(&self) -> bool {
        self.drivers.is_empty() && self.left.is_empty()
    }
}

#[cfg(test)]
mod tests;
