//! The rule `demand_ratio`: the target is the multiplier at which demand would equal supply.
//!
//! Both are added up for the cell and, with a lower weight, its neighbours. The target is the square
//! root of their ratio, which assumes a price elasticity of -1 for demand and +1 for supply.
//!
//! Invariants: if demand rises and nothing else changes, no target falls. With too few samples the
//! target is 1.

use std::collections::BTreeSet;

use hexcab_cities::SurgeRules;
use hexcab_types::Cell;

use super::{CellSurge, Counts, DemandAndSupply, ONE_BP, Target, Targets};

pub(super) fn targets(
    rules: &SurgeRules,
    before: &[CellSurge],
    market: &DemandAndSupply,
) -> Targets {
    let cells: BTreeSet<Cell> = market
        .demand
        .keys()
        .flat_map(|cell| cell.disk(1))
        .chain(before.iter().map(|surge| surge.cell))
        .collect();
    Targets(
        cells
            .into_iter()
            .map(|cell| (cell, target(rules, market, cell)))
            .collect(),
    )
}

fn target(rules: &SurgeRules, market: &DemandAndSupply, cell: Cell) -> Target {
    let demand = weighted(rules, &market.demand, cell);
    let supply = weighted(rules, &market.supply, cell);
    Target {
        bp: target_bp(rules, demand, supply),
        demand: rounded(demand),
        supply: rounded(supply),
    }
}

/// Adds up the count of a cell and the weighted counts of its neighbours, in ten-thousandths.
fn weighted(rules: &SurgeRules, counts: &Counts, cell: Cell) -> u64 {
    let count = |cell: Cell| counts.get(&cell).copied().map_or(0, u64::from);
    let neighbours: u64 = cell.disk(1).filter(|near| *near != cell).map(count).sum();
    count(cell) * ONE_BP + neighbours * u64::from(rules.neighbour_weight.0)
}

fn rounded(weighted: u64) -> u32 {
    u32::try_from((weighted + ONE_BP / 2) / ONE_BP).unwrap_or(u32::MAX)
}

/// Calculates the multiplier at which demand would equal supply, in basis points.
fn target_bp(rules: &SurgeRules, demand: u64, supply: u64) -> i64 {
    if demand < u64::from(rules.minimum_samples) * ONE_BP || demand == 0 {
        return ONE_BP as i64;
    }
    // The square root of demand / supply in basis points. Without any supply the result is the cap.
    let squared =
        (u128::from(demand) * u128::from(ONE_BP * ONE_BP)).checked_div(u128::from(supply));
    let floor = u128::from(rules.floor.0);
    let cap = u128::from(rules.cap.0);
    squared.map_or(cap, u128::isqrt).clamp(floor, cap) as i64
}
