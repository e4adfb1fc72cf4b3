//! Finds the cheapest paths from any number of nodes to one destination.
//!
//! Such a path rises in the hierarchy and then descends, and it visits only ancestors of its ends.
//! So no priority queue is needed. The cost of each ancestor is computed once and kept. The cars
//! around a pickup share most ancestors, which makes thirty of them little dearer than one.

use std::sync::{Arc, PoisonError};

use super::{
    Cost, Metric, Rank,
    metric::{Direction, UNREACHABLE},
};

const UNKNOWN: Cost = Cost::MAX;

pub(crate) struct Search {
    metric: Arc<Metric>,
    scratch: Scratch,
}

/// Lists by rank. Between searches, all costs are [`UNKNOWN`].
#[derive(Default)]
pub(super) struct Scratch {
    /// The cost from each ancestor of the destination, over lower nodes only.
    direct: Vec<Cost>,
    /// The next lower node on that path. A node next to the destination has itself.
    lower: Vec<u32>,
    /// The cost from a node, over any path.
    total: Vec<Cost>,
    touched: Vec<Rank>,
}

impl Search {
    /// `ends` has the nodes next to the destination, with the cost from each.
    pub fn new(metric: &Arc<Metric>, ends: impl IntoIterator<Item = (u32, Cost)>) -> Self {
        let hierarchy = &metric.hierarchy;
        let spare = hierarchy
            .spare
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .pop();
        let mut scratch = spare.unwrap_or_else(|| Scratch::new(hierarchy.order.len()));
        for (node, cost) in ends {
            let rank = hierarchy.rank(node);
            for ancestor in hierarchy.ancestors(rank) {
                if scratch.direct[ancestor] != UNKNOWN {
                    break;
                }
                scratch.direct[ancestor] = UNREACHABLE;
                scratch.touched.push(ancestor);
            }
            scratch.direct[rank] = cost.min(scratch.direct[rank]);
            scratch.lower[rank] = rank as u32;
        }
        scratch.ascend(metric);
        Self {
            metric: metric.clone(),
            scratch,
        }
    }

    /// Returns `None` without a path.
    pub fn cost(&mut self, node: u32) -> Option<Cost> {
        let metric = &*self.metric;
        let Scratch {
            direct,
            total,
            touched,
            ..
        } = &mut self.scratch;
        let rank = metric.hierarchy.rank(node);
        let known = touched.len();
        touched.extend(
            metric
                .hierarchy
                .ancestors(rank)
                .take_while(|rank| total[*rank] == UNKNOWN),
        );
        for &rank in touched[known..].iter().rev() {
            let arcs = metric.arcs(rank, Direction::Up);
            total[rank] = metric.heads[arcs.clone()]
                .iter()
                .zip(&metric.costs[arcs])
                .map(|(&head, cost)| cost + total[head as Rank])
                .fold(direct[rank].min(UNREACHABLE), Cost::min);
        }
        Some(total[rank]).filter(|cost| *cost < UNREACHABLE)
    }

    /// The edges of a cheapest path, and the node next to the destination at which it ends.
    pub fn path_from(&mut self, node: u32) -> Option<(impl Iterator<Item = u32>, u32)> {
        self.cost(node)?;
        let metric = &*self.metric;
        let Scratch {
            direct,
            lower,
            total,
            ..
        } = &self.scratch;
        let mut arcs = Vec::with_capacity(32);
        let mut rank = metric.hierarchy.rank(node);
        while total[rank] != direct[rank] {
            let arc = metric
                .arcs(rank, Direction::Up)
                .find(|&arc| metric.costs[arc] + total[metric.heads[arc] as Rank] == total[rank])?;
            arcs.push(arc as u32);
            rank = metric.heads[arc] as Rank;
        }
        while lower[rank] as Rank != rank {
            let arc = metric
                .arcs(lower[rank] as Rank, Direction::Down)
                .find(|&arc| metric.heads[arc] as Rank == rank)?;
            arcs.push(arc as u32);
            rank = lower[rank] as Rank;
        }
        Some((metric.unpack(arcs), metric.hierarchy.order[rank]))
    }
}

impl Drop for Search {
    fn drop(&mut self) {
        let mut scratch = std::mem::take(&mut self.scratch);
        for rank in scratch.touched.drain(..) {
            scratch.direct[rank] = UNKNOWN;
            scratch.total[rank] = UNKNOWN;
        }
        self.metric
            .hierarchy
            .spare
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .push(scratch);
    }
}

impl Scratch {
    fn new(node_count: usize) -> Self {
        Self {
            direct: vec![UNKNOWN; node_count],
            lower: vec![0; node_count],
            total: vec![UNKNOWN; node_count],
            touched: Vec::new(),
        }
    }

    /// Computes `direct` for the ancestors of the destination.
    fn ascend(&mut self, metric: &Metric) {
        self.touched.sort();
        for &rank in &self.touched {
            let before = self.direct[rank];
            if before == UNREACHABLE {
                continue;
            }
            let arcs = metric.arcs(rank, Direction::Down);
            for (&head, cost) in metric.heads[arcs.clone()].iter().zip(&metric.costs[arcs]) {
                if before + cost < self.direct[head as Rank] {
                    self.direct[head as Rank] = before + cost;
                    self.lower[head as Rank] = rank as u32;
                }
            }
        }
    }
}
