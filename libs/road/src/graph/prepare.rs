//! Prepares the streets for queries: orders the junctions, or reads their order, and weighs the edges.

use std::{
    io,
    path::Path,
    sync::{Arc, OnceLock},
};

use super::{
    Edge, Node, ORDER_FILE, RoadGraph, TURNS_FILE,
    closed::{Closed, DetourCache},
    drive::Piece,
    streets::{Plane, Streets},
};
use crate::{
    HourFactors, LearnedTimes,
    hierarchy::{Hierarchy, Metric, WeightedEdge, order, order_file},
    learned::USUAL_PROMISE_FACTOR,
};

/// A smaller graph is ordered within half a second, so reading it creates no file, unless the folder
/// comes from an import, which always writes the forbidden turns.
const CACHED_FROM_NODES: usize = 30_000;

/// Every node is an end of an edge, and no edge is a loop.
pub(super) struct StreetNetwork {
    pub nodes: Vec<Node>,
    pub edges: Vec<Edge>,
    pub streets: Arc<Streets>,
    pub factors: HourFactors,
}

impl StreetNetwork {
    pub fn prepare(self, cache_dir: Option<&Path>, learned: Option<&LearnedTimes>) -> RoadGraph {
        let ends: Vec<[u32; 2]> = self.edges.iter().map(Edge::ends).collect();
        let order = cache_dir
            .and_then(|dir| order_file::read(dir, self.nodes.len(), &ends))
            .unwrap_or_else(|| self.compute_order(&ends, cache_dir));
        self.customize(Arc::new(Hierarchy::new(order, &ends)), learned)
    }

    fn compute_order(&self, ends: &[[u32; 2]], cache_dir: Option<&Path>) -> Vec<u32> {
        let plane = Plane::new(self.nodes[0].point);
        let positions: Vec<[f32; 2]> = self
            .nodes
            .iter()
            .map(|node| plane.flat(node.point).map(|metres| metres as f32))
            .collect();
        let order = order::dissect(&positions, ends);
        if let Some(dir) = cache_dir
            && (order.len() >= CACHED_FROM_NODES
                || [ORDER_FILE, TURNS_FILE]
                    .iter()
                    .any(|name| dir.join(name).exists()))
        {
            // Containers mount the folder read-only. They then start more slowly.
            let _ = order_file::write(dir, &order, ends);
        }
        order
    }

    /// The hierarchy must come from the same edges. Their times can differ.
    pub fn customize(
        mut self,
        hierarchy: Arc<Hierarchy>,
        learned: Option<&LearnedTimes>,
    ) -> RoadGraph {
        for edge in &mut self.edges {
            let factor = learned
                .and_then(|learned| Some(learned.factor(edge.link(&self.nodes, &self.streets)?)));
            edge.seconds = edge.map_seconds * factor.unwrap_or(1.0);
        }
        RoadGraph {
            metric: weigh(hierarchy, &self.edges, &[]),
            nodes: self.nodes,
            edges: self.edges,
            streets: self.streets,
            detours: DetourCache::default(),
            factors: learned
                .map_or(&self.factors, |learned| &learned.hours)
                .clone(),
            map_factors: self.factors,
            promise_factor: learned.map_or(USUAL_PROMISE_FACTOR, LearnedTimes::promise_factor),
            labels: OnceLock::new(),
        }
    }
}

pub(super) fn weigh(hierarchy: Arc<Hierarchy>, edges: &[Edge], closed: &Closed) -> Arc<Metric> {
    let weighted = (0..).zip(edges).map(|(number, edge)| WeightedEdge {
        from: edge.from,
        to: edge.to,
        cost: Piece::whole(number).cost(edges, closed).max(1),
    });
    Arc::new(Metric::new(hierarchy, weighted))
}

impl RoadGraph {
    /// Writes [`ORDER_FILE`] into the folder of this graph.
    ///
    /// # Errors
    /// Fails if the file cannot be written.
    pub fn store_order(&self, dir: &Path) -> io::Result<()> {
        let ends: Vec<[u32; 2]> = self.edges.iter().map(Edge::ends).collect();
        order_file::write(dir, self.hierarchy().order(), &ends)
    }
}
