//! A customizable contraction hierarchy (Dibbelt, Strasser and Wagner 2016), in three stages:
//!
//! 1. [`order`] ranks the nodes. This is the slow stage, and [`order_file`] stores its result.
//! 2. [`Hierarchy`] adds the shortcuts of that order, which do not depend on driving times.
//! 3. [`Metric`] gives the shortcuts their costs. New times and closures need only this stage.
//!
//! [`Search`] answers queries. Any order gives right answers; a poor one only costs time and memory.
//!
//! Driving times change every night and whenever a street closes. With 241,000 junctions, a classic
//! contraction hierarchy takes over 20 s for each set of times, and hub labels more than a
//! gigabyte; stage 3 takes half a second. The established library, RoutingKit, would add C++.
//! Simulations need a thousand times as many queries, so they use hub labels from the same order.
//! Those ignore penalties, so simulated cabs can drive through restricted streets.

mod cut;
mod metric;
pub(crate) mod order;
pub(crate) mod order_file;
mod search;
#[cfg(test)]
mod tests;

use std::{ops::Range, sync::Mutex};

pub(crate) use metric::{Cost, Metric, WeightedEdge};
pub(crate) use search::Search;

/// A node's position in the order. Higher ranks are more important.
type Rank = usize;

/// The streets and shortcuts as undirected links, each stored at its lower end.
///
/// Invariant: all higher neighbours of a node are linked to each other. So they are its ancestors
/// in the *elimination tree*, in which the parent of a node is the lowest of them.
pub(crate) struct Hierarchy {
    /// The node of each rank.
    order: Vec<u32>,
    /// The rank of each node.
    ranks: Vec<u32>,
    first_link: Vec<u32>,
    /// The higher end of each link, ascending for each lower end.
    heads: Vec<u32>,
    /// The memory of finished searches, for the next ones.
    spare: Mutex<Vec<search::Scratch>>,
}

impl Hierarchy {
    /// `order` has each node once, the least important first. No edge may be a loop.
    pub fn new(order: Vec<u32>, edges: &[[u32; 2]]) -> Self {
        let mut ranks = vec![0; order.len()];
        for (rank, &node) in (0..).zip(&order) {
            ranks[node as usize] = rank;
        }
        let mut higher: Vec<Vec<u32>> = vec![Vec::new(); order.len()];
        for ends in edges {
            let [a, b] = ends.map(|node| ranks[node as usize]);
            higher[a.min(b) as usize].push(a.max(b));
        }
        let mut first_link = vec![0];
        let mut heads = Vec::new();
        for rank in 0..order.len() {
            let mut neighbours = std::mem::take(&mut higher[rank]);
            neighbours.sort_unstable();
            neighbours.dedup();
            // The parent passes them on in turn, until all are linked.
            if let Some((&parent, others)) = neighbours.split_first() {
                higher[parent as usize].extend(others);
            }
            heads.extend(neighbours);
            first_link.push(heads.len() as u32);
        }
        heads.shrink_to_fit();
        Self {
            order,
            ranks,
            first_link,
            heads,
            spare: Mutex::default(),
        }
    }

    pub fn order(&self) -> &[u32] {
        &self.order
    }

    pub fn link_count(&self) -> usize {
        self.heads.len()
    }

    fn rank(&self, node: u32) -> Rank {
        self.ranks[node as usize] as Rank
    }

    fn links(&self, rank: Rank) -> Range<usize> {
        self.first_link[rank] as usize..self.first_link[rank + 1] as usize
    }

    fn link_between(&self, lower: Rank, higher: Rank) -> usize {
        let links = self.links(lower);
        links.start + self.heads[links].partition_point(|&head| (head as Rank) < higher)
    }

    /// Begins with the node itself.
    fn ancestors(&self, rank: Rank) -> impl Iterator<Item = Rank> {
        std::iter::successors(Some(rank), |&rank| {
            Some(self.heads[self.links(rank).next()?] as Rank)
        })
    }

    /// Visits the triangles whose lowest corner is this node.
    fn for_each_triangle(&self, rank: Rank, mut visit: impl FnMut(Triangle)) {
        let links = self.links(rank);
        for to_middle in links.clone() {
            let mut across = self.first_link[self.heads[to_middle] as usize] as usize;
            for to_top in to_middle + 1..links.end {
                while self.heads[across] != self.heads[to_top] {
                    across += 1;
                }
                visit(Triangle {
                    to_middle,
                    to_top,
                    across,
                });
            }
        }
    }
}

/// The two links from the lowest corner, and the link between the other two corners.
#[derive(Clone, Copy)]
struct Triangle {
    to_middle: usize,
    to_top: usize,
    across: usize,
}
