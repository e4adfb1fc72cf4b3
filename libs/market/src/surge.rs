//! Computes a surge multiplier for each H3 cell of resolution 8.
//!
//! 1. [`pickup_time`] gives each cell a target.
//! 2. The multiplier approaches the target over time.
//! 3. It is rounded to steps, with hysteresis, so that the displayed multiplier does not change all
//!    the time.
//!
//! Invariants:
//! - Displayed multipliers are between 1 and the cap, and differ from 1 by a whole number of steps.
//! - Without demand each cell returns to exactly 1 and is removed.
//!
//! The caller decides whether a supply count is too old to be used.

pub mod pickup_time;

use std::{borrow::Cow, collections::BTreeMap};

use hexcab_cities::SurgeRules;
use hexcab_types::{BasisPoints, Cell, Point, SnapshotId, Timestamp};
use serde::{Deserialize, Serialize};

/// The H3 resolution of surge cells.
pub const SURGE_RESOLUTION: u8 = 8;

const ONE_BP: i64 = BasisPoints::ONE.0 as i64;
/// The smoothed multiplier is stored in thousandths of a basis point, so that small changes are not
/// lost by rounding.
const SMOOTH_PER_BP: i64 = 1_000;
const SMOOTH_ONE: i64 = ONE_BP * SMOOTH_PER_BP;
/// Shares in the smoothing are expressed in millionths.
const MILLION: i64 = 1_000_000;

/// The number of riders or drivers per cell.
pub type Counts = BTreeMap<Cell, u32>;

/// One cell of a snapshot: the displayed multiplier, and the values from which the next computation
/// continues.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct CellSurge {
    /// The H3 cell, resolution 8.
    pub cell: Cell,
    /// The multiplier that applies to quotes.
    pub shown: BasisPoints,
    /// The smoothed multiplier, in thousandths of a basis point.
    pub smooth: i64,
    /// The waiting riders who count for this cell.
    pub demand: u32,
    /// The available drivers in it.
    pub supply: u32,
}

/// The surge multipliers of a city at one moment.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Snapshot {
    pub id: SnapshotId,
    /// The time of the computation, by the city's clock.
    pub created_at: Timestamp,
    /// The cells whose multiplier is not 1 or that have demand, in ascending order. All other cells
    /// have the multiplier 1.
    pub cells: Vec<CellSurge>,
}

impl Snapshot {
    pub fn multiplier(&self, cell: Cell) -> BasisPoints {
        let found = self.cells.binary_search_by_key(&cell, |surge| surge.cell);
        found
            .ok()
            .and_then(|at| self.cells.get(at))
            .map_or(BasisPoints::ONE, |surge| surge.shown)
    }

    /// Returns whether the snapshot is recent enough to be used.
    pub fn is_fresh(&self, rules: &SurgeRules, now: Timestamp) -> bool {
        (now - self.created_at).num_seconds() <= i64::from(rules.stale_after_s)
    }
}

/// The multipliers that the cells approach. Cells without one return to 1.
#[derive(Debug, Clone, Default)]
pub struct Targets(
    /// In ascending order of the cells.
    Vec<(Cell, Target)>,
);

#[derive(Debug, Clone, Copy)]
struct Target {
    bp: i64,
    demand: u32,
    supply: u32,
}

impl Target {
    const REST: Self = Self {
        bp: ONE_BP,
        demand: 0,
        supply: 0,
    };
}

pub fn surge_cell(point: Point) -> Cell {
    point
        .cell(SURGE_RESOLUTION)
        .expect("every point on earth has a cell of every resolution")
}

/// Moves each cell towards its target.
fn approach(
    rules: &SurgeRules,
    before: &[CellSurge],
    elapsed_s: f64,
    targets: &Targets,
) -> Vec<CellSurge> {
    let remaining = remaining_share(rules.half_life_s, elapsed_s);
    let steps = Steps::new(rules);
    let mut cells = Vec::with_capacity(before.len().max(targets.0.len()));
    let mut advance = |mut surge: CellSurge, target: &Target| {
        let goal = target.bp * SMOOTH_PER_BP;
        // The division rounds towards the target, so the target is reached.
        surge.smooth = goal + (surge.smooth - goal) * remaining / MILLION;
        surge.shown = steps.shown(surge.shown, surge.smooth);
        surge.demand = target.demand;
        surge.supply = target.supply;
        if surge.demand > 0 || !surge.is_at_rest() {
            cells.push(surge);
        }
    };
    let before = in_order(before);
    let mut before = before.iter().peekable();
    for (cell, target) in &targets.0 {
        while let Some(surge) = before.next_if(|surge| surge.index() < cell.to_u64()) {
            advance(*surge, &Target::REST);
        }
        let known = before.next_if(|surge| surge.index() == cell.to_u64());
        advance(known.copied().unwrap_or(CellSurge::at_rest(*cell)), target);
    }
    before.for_each(|surge| advance(*surge, &Target::REST));
    cells
}

/// A cell that occurs twice keeps its first values.
fn in_order(cells: &[CellSurge]) -> Cow<'_, [CellSurge]> {
    if cells.is_sorted_by(|a, b| a.index() < b.index()) {
        return cells.into();
    }
    let mut cells = cells.to_vec();
    cells.sort_by_key(CellSurge::index);
    cells.dedup_by_key(|surge| surge.index());
    cells.into()
}

impl CellSurge {
    fn at_rest(cell: Cell) -> Self {
        Self {
            cell,
            shown: BasisPoints::ONE,
            smooth: SMOOTH_ONE,
            demand: 0,
            supply: 0,
        }
    }

    /// Cells of one resolution have the order of their indices, which are faster to compare.
    fn index(&self) -> u64 {
        self.cell.to_u64()
    }

    fn is_at_rest(&self) -> bool {
        self.shown == BasisPoints::ONE && self.smooth == SMOOTH_ONE
    }
}

/// Returns which share of a difference remains after this time, in millionths. Half of it remains
/// after each half-life.
fn remaining_share(half_life_s: u32, elapsed_s: f64) -> i64 {
    ((-elapsed_s.max(0.0) / f64::from(half_life_s)).exp2() * MILLION as f64) as i64
}

/// The multipliers that can be displayed, in basis points.
struct Steps {
    step: i64,
    highest: i64,
    /// At most one step, because the displayed multiplier could otherwise stay wrong for ever.
    hysteresis: i64,
}

impl Steps {
    fn new(rules: &SurgeRules) -> Self {
        let step = i64::from(rules.step.0);
        Self {
            step,
            highest: ONE_BP + (i64::from(rules.cap.0) - ONE_BP) / step * step,
            hysteresis: i64::from(rules.hysteresis.0).min(step),
        }
    }

    /// Returns the multiplier to display. The previous one stays while the smoothed one is close to
    /// it. Otherwise it is the step nearest to the smoothed one.
    fn shown(&self, previous: BasisPoints, smooth: i64) -> BasisPoints {
        let bp = smooth / SMOOTH_PER_BP;
        let previous_bp = i64::from(previous.0);
        let is_allowed = (ONE_BP..=self.highest).contains(&previous_bp);
        if is_allowed && (bp - previous_bp).abs() < self.hysteresis {
            return previous;
        }
        let nearest = ONE_BP + (bp - ONE_BP + self.step / 2).div_euclid(self.step) * self.step;
        u32::try_from(nearest.clamp(ONE_BP, self.highest)).map_or(BasisPoints::ONE, BasisPoints)
    }
}

#[cfg(test)]
mod tests;
