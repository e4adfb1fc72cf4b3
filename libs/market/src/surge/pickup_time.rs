//! The targets of surge: the price rises where free cars are far away and riders really wait.
//!
//! Long drives to pickups use up the cars that are already scarce. Fewer orders shorten them again.
//!
//! Invariants:
//! - Quotes are no input, and neither are orders that end within [`WAITING_AFTER`].
//! - A single waiting rider raises no price, and neither does a town without cars in which nobody
//!   waits.
//! - Neighbouring cells differ by at most 0.3, or by one step if that is more.

mod free_cars;

use std::{
    borrow::Cow,
    cmp::Reverse,
    collections::{BinaryHeap, HashMap},
};

use chrono::TimeDelta;
use foldhash::fast::FixedState;
use hexcab_cities::SurgeRules;
use hexcab_road::{HourOfWeek, RoadTimes, graph::SNAP_RADIUS_M};
use hexcab_types::{BasisPoints, Cell, Point};

use self::free_cars::FreeCars;
use super::{CellSurge, Counts, ONE_BP, SMOOTH_ONE, SMOOTH_PER_BP, Target, Targets, approach};

/// A rider counts as waiting this long after their order, unless a car [`comes_in_time`].
pub const WAITING_AFTER: TimeDelta = TimeDelta::seconds(120);
/// A waiting rider counts for the cells within this many steps, about 12 km: their cars could be sent.
const REACH_CELLS: u32 = 14;
const RIDERS_MIN: u32 = 2;
/// With this many waiting riders, scarcity is measured by the drive of the third nearest car,
/// because the nearest is gone with the next order.
const RIDERS_ENOUGH: u32 = 3;
/// The rise of the multiplier when that drive takes twice `good_pickup_s` or longer.
const RISE_MAX_BP: f64 = 25_000.0;
/// From the centre to a corner of the largest cell.
const CELL_RADIUS_M: f64 = 600.0;
const NEIGHBOUR_DIFFERENCE_MAX_BP: u32 = 3_000;
/// A cell without a target is forgotten when it is this close to 1.
const NEGLIGIBLE_BP: i64 = 100;

/// What the rule needs to know of a city's streets.
pub trait CellRoads {
    /// Cells at sea have no multiplier, and do not limit that of the coast.
    fn has_street(&mut self, cell: Cell) -> bool;
    /// The drive between the centres of two cells, or `None` without a route.
    fn drive_s(&mut self, from: Cell, to: Cell) -> Option<f64>;

    /// A caller that computes many snapshots caches this.
    fn centre(&mut self, cell: Cell) -> Point {
        cell.center()
    }

    /// The result of [`street_cells`]. A caller that computes many snapshots caches this.
    fn streets_within(&mut self, cell: Cell, steps: u32) -> Cow<'_, [Cell]> {
        street_cells(cell, steps, |near| self.has_street(near)).into()
    }
}

/// The cells with streets at most `steps` away, in ascending order.
pub fn street_cells(cell: Cell, steps: u32, mut has_street: impl FnMut(Cell) -> bool) -> Vec<Cell> {
    let mut cells: Vec<Cell> = cell.disk(steps).filter(|near| has_street(*near)).collect();
    cells.sort_unstable();
    cells
}

/// A city's streets at one hour.
#[derive(Clone, Copy)]
pub struct RoadsAt<'a> {
    roads: &'a dyn RoadTimes,
    hour: HourOfWeek,
}

impl<'a> RoadsAt<'a> {
    pub fn new(roads: &'a dyn RoadTimes, hour: HourOfWeek) -> Self {
        Self { roads, hour }
    }
}

impl CellRoads for RoadsAt<'_> {
    fn has_street(&mut self, cell: Cell) -> bool {
        has_street(self.roads, cell)
    }

    fn drive_s(&mut self, from: Cell, to: Cell) -> Option<f64> {
        let [from, to] = [from, to].map(|cell| self.roads.kerb(cell.center()));
        Some(self.roads.leg(from, to, self.hour)?.seconds)
    }
}

pub fn has_street(roads: &dyn RoadTimes, cell: Cell) -> bool {
    let centre = cell.center();
    roads.kerb(centre).distance_m(centre) <= CELL_RADIUS_M + SNAP_RADIUS_M
}

/// Whether a car that arrives this long after the order, or after the booked time, is not late.
/// The limit is below `good_pickup_s`, so that riders already count when the price must rise.
pub fn comes_in_time(rules: &SurgeRules, wait: TimeDelta) -> bool {
    wait.num_seconds() <= i64::from(rules.good_pickup_s) * 3 / 4
}

/// `waiting` has the riders who have waited for [`WAITING_AFTER`], and `supply` the free cars.
pub fn targets(
    rules: &SurgeRules,
    waiting: &Counts,
    supply: &Counts,
    roads: &mut dyn CellRoads,
) -> Targets {
    let Some(first) = waiting.keys().next() else {
        return Targets::default();
    };
    if waiting.values().sum::<u32>() < RIDERS_MIN {
        return Targets::default();
    }
    let cars = FreeCars::new(roads.centre(*first), supply, roads);
    let good_s = f64::from(rules.good_pickup_s);
    let reached = riders_within_reach(waiting, roads);
    let mut targets = Vec::with_capacity(reached.len());
    for (cell, riders) in reached {
        if riders < RIDERS_MIN {
            continue;
        }
        let counted = riders.min(RIDERS_ENOUGH);
        let pickup_s = cars.nth_drive_s(cell, counted as usize, 2.0 * good_s, roads);
        let scarcity = (pickup_s / good_s - 1.0).clamp(0.0, 1.0);
        let rise_bp = (scarcity * RISE_MAX_BP) as i64;
        if rise_bp > 0 {
            let target = Target {
                bp: (ONE_BP + rise_bp).min(rules.cap.0.into()),
                demand: riders,
                supply: supply.get(&cell).copied().unwrap_or(0),
            };
            targets.push((cell, target));
        }
    }
    Targets(targets)
}

/// Computes the cells of the next snapshot. `elapsed_s` is the time since the previous one.
pub fn next_cells(
    rules: &SurgeRules,
    before: &[CellSurge],
    elapsed_s: f64,
    targets: &Targets,
    roads: &mut dyn CellRoads,
) -> Vec<CellSurge> {
    let mut cells = approach(rules, before, elapsed_s, targets);
    cells.retain(|surge| {
        surge.demand > 0 || surge.smooth > SMOOTH_ONE + NEGLIGIBLE_BP * SMOOTH_PER_BP
    });
    flatten(rules, &mut cells, roads);
    cells
}

/// The cells with streets, in ascending order, and the waiting riders who count for each.
fn riders_within_reach(waiting: &Counts, roads: &mut dyn CellRoads) -> Vec<(Cell, u32)> {
    let mut riders = Vec::new();
    for (&cell, &count) in waiting {
        let reached = roads.streets_within(cell, REACH_CELLS);
        riders.extend(reached.iter().map(|&near| (near, count)));
    }
    // A stable sort only merges the sorted runs.
    riders.sort_by_key(|(cell, _)| cell.to_u64());
    riders
        .chunk_by(|(a, _), (b, _)| a.to_u64() == b.to_u64())
        .map(|run| (run[0].0, run.iter().map(|(_, count)| count).sum()))
        .collect()
}

/// Lowers each multiplier that is too far above a neighbour's. As in Dijkstra's algorithm, the
/// lowest cell is final, so each cell is visited once.
fn flatten(rules: &SurgeRules, cells: &mut [CellSurge], roads: &mut dyn CellRoads) {
    let slope_bp = (NEIGHBOUR_DIFFERENCE_MAX_BP / rules.step.0).max(1) * rules.step.0;
    let lowest_peak_bp = BasisPoints::ONE.0 + slope_bp;
    if cells.iter().all(|surge| surge.shown.0 <= lowest_peak_bp) {
        return;
    }
    let indices: HashMap<u64, usize, FixedState> = cells
        .iter()
        .enumerate()
        .map(|(at, surge)| (surge.cell.to_u64(), at))
        .collect();
    let find = |cell: &Cell| indices.get(&cell.to_u64()).copied();
    let mut lowered = BinaryHeap::new();
    for at in 0..cells.len() {
        if cells[at].shown.0 <= lowest_peak_bp {
            continue;
        }
        let limit_bp = roads
            .streets_within(cells[at].cell, 1)
            .iter()
            .map(|near| find(near).map_or(BasisPoints::ONE, |near| cells[near].shown))
            .min()
            .map(|lowest| lowest.0 + slope_bp);
        if let Some(limit_bp) = limit_bp.filter(|bp| *bp < cells[at].shown.0) {
            cells[at].shown = BasisPoints(limit_bp);
            lowered.push(Reverse((limit_bp, at)));
        }
    }
    while let Some(Reverse((shown_bp, at))) = lowered.pop() {
        if cells[at].shown.0 < shown_bp {
            continue;
        }
        let limit_bp = shown_bp + slope_bp;
        for near in roads
            .streets_within(cells[at].cell, 1)
            .iter()
            .filter_map(find)
        {
            if cells[near].shown.0 > limit_bp {
                cells[near].shown = BasisPoints(limit_bp);
                lowered.push(Reverse((limit_bp, near)));
            }
        }
    }
}

#[cfg(test)]
mod tests;
