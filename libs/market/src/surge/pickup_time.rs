//! The rule `pickup_time`: the price rises where free cars are far away and riders really wait.
//!
//! Long drives to pickups use up the cars that are already scarce. Fewer orders shorten them again.
//!
//! Invariants:
//! - Quotes are no input, and neither are orders that end within [`WAITING_AFTER`].
//! - A single waiting rider raises no price, and neither does a town without cars in which nobody
//!   waits.
//! - Neighbouring cells differ by at most 0.3, or by one step if that is more.

use std::{
    cmp::Reverse,
    collections::{BTreeMap, BinaryHeap, HashMap},
    iter,
};

use chrono::TimeDelta;
use hexcab_cities::SurgeRules;
use hexcab_road::{HourOfWeek, RoadTimes, graph::SNAP_RADIUS_M};
use hexcab_types::{BasisPoints, Cell, Point};
use rstar::{RTree, primitives::GeomWithData};

use super::{CellSurge, Counts, ONE_BP, SMOOTH_ONE, SMOOTH_PER_BP, Target, Targets, approach};
use crate::zone_map::flat;

/// A rider counts as waiting this long after their order, unless a car [`comes_in_time`].
pub const WAITING_AFTER: TimeDelta = TimeDelta::seconds(120);
/// A waiting rider counts for the cells within this many steps, about 8 km: their cars could be sent.
const REACH_CELLS: u32 = 10;
/// With this many waiting riders, scarcity counts in full. It is then measured by the drive of the
/// third nearest car, because the nearest is gone with the next order.
const RIDERS_ENOUGH: u32 = 3;
/// The rise of the multiplier when that drive takes twice `good_pickup_s` or longer.
const RISE_MAX_BP: f64 = 20_000.0;
/// The share of the rise if only two riders wait.
const TWO_RIDERS_SHARE: f64 = 0.75;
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
pub fn comes_in_time(rules: &SurgeRules, wait: TimeDelta) -> bool {
    wait.num_seconds() <= rules.good_pickup_s.into()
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
    let cars = FreeCars::new(first.center(), supply);
    let mut targets = BTreeMap::new();
    for (cell, riders) in riders_within_reach(waiting) {
        if riders < 2 || !roads.has_street(cell) {
            continue;
        }
        let counted = riders.min(RIDERS_ENOUGH);
        let evidence = if counted < RIDERS_ENOUGH {
            TWO_RIDERS_SHARE
        } else {
            1.0
        };
        let pickup_s = cars.nth_drive_s(cell, counted as usize, roads);
        let scarcity = (pickup_s / f64::from(rules.good_pickup_s) - 1.0).clamp(0.0, 1.0);
        let rise_bp = (evidence * scarcity * RISE_MAX_BP) as i64;
        if rise_bp > 0 {
            let target = Target {
                bp: (ONE_BP as i64 + rise_bp).min(rules.cap.0.into()),
                demand: riders,
                supply: supply.get(&cell).copied().unwrap_or(0),
            };
            targets.insert(cell, target);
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

fn riders_within_reach(waiting: &Counts) -> HashMap<Cell, u32> {
    let mut riders = HashMap::new();
    for (cell, count) in waiting {
        for near in cell.disk(REACH_CELLS) {
            *riders.entry(near).or_default() += count;
        }
    }
    riders
}

/// Lowers each multiplier that is too far above a neighbour's. As in Dijkstra's algorithm, the
/// lowest cell is final, so each cell is visited once.
fn flatten(rules: &SurgeRules, cells: &mut [CellSurge], roads: &mut dyn CellRoads) {
    let slope_bp = (NEIGHBOUR_DIFFERENCE_MAX_BP / rules.step.0).max(1) * rules.step.0;
    let lowest_peak_bp = BasisPoints::ONE.0 + slope_bp;
    let mut shown: HashMap<Cell, u32> = cells.iter().map(|it| (it.cell, it.shown.0)).collect();
    let mut limits: BinaryHeap<Reverse<(u32, Cell)>> = cells
        .iter()
        .filter(|surge| surge.shown.0 > lowest_peak_bp)
        .filter_map(|surge| {
            let lowest_bp = surge
                .cell
                .disk(1)
                .filter_map(|near| {
                    shown
                        .get(&near)
                        .copied()
                        .or_else(|| roads.has_street(near).then_some(BasisPoints::ONE.0))
                })
                .min()?;
            Some(Reverse((lowest_bp + slope_bp, surge.cell)))
        })
        .collect();
    while let Some(Reverse((limit_bp, cell))) = limits.pop() {
        if let Some(bp) = shown.get_mut(&cell).filter(|bp| **bp > limit_bp) {
            *bp = limit_bp;
            limits.extend(
                cell.disk(1)
                    .map(|near| Reverse((limit_bp + slope_bp, near))),
            );
        }
    }
    for surge in cells {
        surge.shown = BasisPoints(shown[&surge.cell]);
    }
}

struct FreeCars {
    origin: Point,
    /// A tiny fleet seldom has a second or third free car, and needs none where one stands.
    are_few: bool,
    cells: RTree<GeomWithData<[f64; 2], (Cell, u32)>>,
}

impl FreeCars {
    fn new(origin: Point, supply: &Counts) -> Self {
        let cells = supply
            .iter()
            .filter(|(_, cars)| **cars > 0)
            .map(|(&cell, &cars)| GeomWithData::new(flat(origin, cell.center()), (cell, cars)))
            .collect();
        Self {
            origin,
            are_few: supply.values().sum::<u32>() <= RIDERS_ENOUGH,
            cells: RTree::bulk_load(cells),
        }
    }

    /// The drive of the `nth` nearest car, counted from 1. Only the cars of the nearest cells in a
    /// direct line are routed.
    fn nth_drive_s(&self, to: Cell, nth: usize, roads: &mut dyn CellRoads) -> f64 {
        let mut drives_s: Vec<f64> = Vec::new();
        for near in self
            .cells
            .nearest_neighbor_iter(&flat(self.origin, to.center()))
            .take(RIDERS_ENOUGH as usize)
        {
            let (from, cars) = near.data;
            if from == to && (cars as usize >= nth || self.are_few) {
                return 0.0;
            }
            drives_s
                .extend(iter::repeat_n(roads.drive_s(from, to), nth.min(cars as usize)).flatten());
        }
        drives_s.sort_by(f64::total_cmp);
        drives_s.get(nth - 1).copied().unwrap_or(f64::INFINITY)
    }
}

#[cfg(test)]
mod tests;
