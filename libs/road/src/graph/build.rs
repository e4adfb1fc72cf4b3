//! Collects edges into a street graph, and pairs the two directions of a street.
//!
//! Nodes are numbered from 0 in the order in which the edges name them, so every node has an edge.

use std::collections::HashMap;

use hexcab_types::Point;

use super::{
    Edge, Node, RoadGraph,
    streets::{self, Boarding, Streets},
    turns,
};
use crate::hours::HourFactors;

/// A directed edge between two junctions, which have any ids.
pub(super) struct NewEdge {
    pub from: u64,
    pub to: u64,
    /// From one junction to the other.
    pub line: Vec<Point>,
    pub seconds: f64,
    pub metres: f64,
    /// See [`Node::kerb`].
    pub kerb: bool,
    pub boarding: Boarding,
    pub class: Box<str>,
}

pub(super) struct GraphBuilder {
    numbers: HashMap<u64, u32>,
    nodes: Vec<Node>,
    edges: Vec<Edge>,
    streets: streets::Builder,
}

impl GraphBuilder {
    pub fn new() -> Self {
        Self {
            numbers: HashMap::new(),
            nodes: Vec::new(),
            edges: Vec::new(),
            streets: Streets::builder(),
        }
    }

    /// Leaves out a loop, because no fastest drive uses it.
    pub fn add(&mut self, edge: NewEdge) {
        if edge.from == edge.to {
            return;
        }
        let from = self.node(edge.from, edge.line[0], edge.kerb);
        let to = self.node(edge.to, edge.line[edge.line.len() - 1], edge.kerb);
        let number = self.edges.len() as u32;
        let (street, along) =
            self.streets
                .add(from, to, edge.line, number, edge.boarding, edge.class);
        self.edges.push(Edge {
            from,
            to,
            seconds: edge.seconds,
            metres: edge.metres,
            street,
            along,
        });
    }

    fn node(&mut self, id: u64, point: Point, kerb: bool) -> u32 {
        let number = *self.numbers.entry(id).or_insert_with(|| {
            self.nodes.push(Node { point, kerb: false });
            self.nodes.len() as u32 - 1
        });
        self.nodes[number as usize].kerb |= kerb;
        number
    }

    /// Each of `forbidden` lists junctions that a car must not pass one after another. Returns
    /// `None` if there are no edges.
    pub fn build(self, forbidden: &[Vec<u64>], factors: HourFactors) -> Option<RoadGraph> {
        let streets = self.streets.build()?;
        let forbidden: Vec<Vec<u32>> = forbidden
            .iter()
            .filter_map(|ids| ids.iter().map(|id| self.numbers.get(id).copied()).collect())
            .collect();
        let (nodes, edges) = turns::forbid(self.nodes, self.edges, &forbidden);
        Some(RoadGraph::new(nodes, edges, streets, factors))
    }
}
