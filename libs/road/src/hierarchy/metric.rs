//! Gives the links of a hierarchy their costs, and keeps the directions that a cheapest path can
//! use. A link in one direction is an *arc*.

use std::{ops::Range, sync::Arc};

use self::Direction::{Down, Up};
use super::{Hierarchy, Rank, Triangle};

/// What a route minimises: milliseconds of driving, and penalties.
pub(crate) type Cost = u64;

/// Two of these can be added.
pub(super) const UNREACHABLE: Cost = Cost::MAX / 4;

/// The direction in which a link is driven: to its higher end, or from it.
#[derive(Clone, Copy)]
pub(super) enum Direction {
    Up,
    Down,
}

impl Direction {
    /// Numbers both directions of links, or of ranks.
    const fn slot(self, index: usize) -> usize {
        2 * index + self as usize
    }
}

pub(crate) struct WeightedEdge {
    pub from: u32,
    pub to: u32,
    pub cost: Cost,
}

/// The second part of an arc that is an edge of the graph. Its first part is that edge.
const IS_EDGE: u32 = u32::MAX;

pub(crate) struct Metric {
    pub(super) hierarchy: Arc<Hierarchy>,
    /// By the slot of a rank. The other lists are by arc.
    first_arc: Vec<u32>,
    /// The higher end.
    pub(super) heads: Vec<u32>,
    pub(super) costs: Vec<Cost>,
    /// The two arcs that a shortcut replaces, in the order of driving.
    parts: Vec<[u32; 2]>,
}

impl Metric {
    /// `edges` are those that the hierarchy was made of. Paths name them by their position.
    pub fn new(hierarchy: Arc<Hierarchy>, edges: impl Iterator<Item = WeightedEdge>) -> Self {
        let mut all = AllArcs::new(&hierarchy, edges);
        all.add_shortcuts(&hierarchy);
        let is_needed = all.needed(&hierarchy);
        let count = is_needed.iter().filter(|is_needed| **is_needed).count();
        let mut metric = Self {
            first_arc: vec![0],
            heads: Vec::with_capacity(count),
            costs: Vec::with_capacity(count),
            parts: Vec::with_capacity(count),
            hierarchy,
        };
        // The parts of a needed arc are needed, too, and belong to a lower rank.
        let mut numbers = vec![0; is_needed.len()];
        for (rank, direction) in
            (0..metric.hierarchy.order.len()).flat_map(|rank| [(rank, Up), (rank, Down)])
        {
            for link in metric
                .hierarchy
                .links(rank)
                .filter(|link| is_needed[direction.slot(*link)])
            {
                let slot = direction.slot(link);
                let parts = match all.parts[slot] {
                    edge @ [_, IS_EDGE] => edge,
                    slots => slots.map(|slot| numbers[slot as usize]),
                };
                numbers[slot] = metric.heads.len() as u32;
                metric.heads.push(metric.hierarchy.heads[link]);
                metric.costs.push(all.costs[slot]);
                metric.parts.push(parts);
            }
            metric.first_arc.push(metric.heads.len() as u32);
        }
        metric
    }

    pub fn hierarchy(&self) -> &Arc<Hierarchy> {
        &self.hierarchy
    }

    pub(super) fn arcs(&self, rank: Rank, direction: Direction) -> Range<usize> {
        let slot = direction.slot(rank);
        self.first_arc[slot] as usize..self.first_arc[slot + 1] as usize
    }

    /// The edges of the graph that a sequence of arcs stands for.
    pub(super) fn unpack(&self, mut arcs: Vec<u32>) -> impl Iterator<Item = u32> {
        arcs.reverse();
        std::iter::from_fn(move || {
            loop {
                match self.parts[arcs.pop()? as usize] {
                    [edge, IS_EDGE] => return Some(edge),
                    [first, second] => arcs.extend([second, first]),
                }
            }
        })
    }
}

/// Both directions of every link, by slot.
struct AllArcs {
    costs: Vec<Cost>,
    parts: Vec<[u32; 2]>,
}

impl AllArcs {
    fn new(hierarchy: &Hierarchy, edges: impl Iterator<Item = WeightedEdge>) -> Self {
        let mut arcs = Self {
            costs: vec![UNREACHABLE; 2 * hierarchy.link_count()],
            parts: vec![[0; 2]; 2 * hierarchy.link_count()],
        };
        for (number, edge) in (0..).zip(edges) {
            let [from, to] = [edge.from, edge.to].map(|node| hierarchy.rank(node));
            let slot = if from < to {
                Up.slot(hierarchy.link_between(from, to))
            } else {
                Down.slot(hierarchy.link_between(to, from))
            };
            arcs.improve(slot, edge.cost, [number, IS_EDGE]);
        }
        arcs
    }

    fn improve(&mut self, slot: usize, cost: Cost, parts: [u32; 2]) {
        if cost < self.costs[slot] {
            self.costs[slot] = cost;
            self.parts[slot] = parts;
        }
    }

    /// Gives each arc the cheapest path over lower nodes.
    fn add_shortcuts(&mut self, hierarchy: &Hierarchy) {
        for rank in 0..hierarchy.order.len() {
            hierarchy.for_each_triangle(
                rank,
                |Triangle {
                     to_middle,
                     to_top,
                     across,
                 }| {
                    let mut relax = |slot: usize, first: usize, second: usize| {
                        self.improve(
                            slot,
                            self.costs[first] + self.costs[second],
                            [first as u32, second as u32],
                        );
                    };
                    relax(Up.slot(across), Down.slot(to_middle), Up.slot(to_top));
                    relax(Down.slot(across), Down.slot(to_top), Up.slot(to_middle));
                },
            );
        }
    }

    /// An arc is not needed if a path over a higher node is cheaper. This holds for most shortcuts.
    fn needed(&mut self, hierarchy: &Hierarchy) -> Vec<bool> {
        let costs = &mut self.costs[..];
        let mut is_needed: Vec<bool> = costs.iter().map(|cost| *cost < UNREACHABLE).collect();
        let mut relax = |slot: usize, first: usize, second: usize| {
            if costs[first] + costs[second] < costs[slot] {
                costs[slot] = costs[first] + costs[second];
                is_needed[slot] = false;
            }
        };
        for rank in (0..hierarchy.order.len()).rev() {
            hierarchy.for_each_triangle(
                rank,
                |Triangle {
                     to_middle,
                     to_top,
                     across,
                 }| {
                    relax(Up.slot(to_middle), Up.slot(to_top), Down.slot(across));
                    relax(Down.slot(to_middle), Up.slot(across), Down.slot(to_top));
                    relax(Up.slot(to_top), Up.slot(to_middle), Up.slot(across));
                    relax(Down.slot(to_top), Down.slot(across), Down.slot(to_middle));
                },
            );
        }
        is_needed
    }
}
