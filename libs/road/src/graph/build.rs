//! Collects edges into a street graph, and pairs the two directions of a street.
//!
//! Nodes are numbered from 0 in the order in which the edges name them, so every node has an edge.

use std::{collections::HashMap, sync::Arc};

use hexcab_types::Point;

use super::{
    Edge, Node, StreetRestriction,
    branches::Branches,
    penalties,
    prepare::StreetNetwork,
    streets::{self, StreetTags, Streets},
    turns,
};
use crate::hours::HourFactors;

/// A directed edge between two junctions, which have any ids.
pub(super) struct NewEdge<'a> {
    pub from: u64,
    pub to: u64,
    /// From one junction to the other.
    pub line: Vec<Point>,
    pub seconds: f64,
    pub metres: f64,
    /// See [`Node::kerb`].
    pub kerb: bool,
    pub restriction: Option<StreetRestriction>,
    pub tags: StreetTags<'a>,
}

pub(super) struct GraphBuilder {
    numbers: HashMap<u64, u32>,
    nodes: Vec<Node>,
    edges: Vec<Edge>,
    /// By edge.
    restrictions: Vec<Option<StreetRestriction>>,
    streets: streets::Builder,
}

impl GraphBuilder {
    pub fn new() -> Self {
        Self {
            numbers: HashMap::new(),
            nodes: Vec::new(),
            edges: Vec::new(),
            restrictions: Vec::new(),
            streets: Streets::builder(),
        }
    }

    /// Leaves out a loop, because no fastest drive uses it.
    pub fn add(&mut self, edge: NewEdge<'_>) {
        if edge.from == edge.to {
            return;
        }
        let from = self.node(edge.from, edge.line[0], edge.kerb);
        let to = self.node(edge.to, edge.line[edge.line.len() - 1], edge.kerb);
        let number = self.edges.len() as u32;
        let (street, along) = self.streets.add(from, to, &edge.line, number, edge.tags);
        self.restrictions.push(edge.restriction);
        self.edges.push(Edge {
            from,
            to,
            seconds: edge.seconds,
            map_seconds: edge.seconds,
            metres: edge.metres,
            penalty_s: 0,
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
    pub fn build(
        mut self,
        forbidden: &[Vec<u64>],
        branches: Branches,
        factors: HourFactors,
    ) -> Option<StreetNetwork> {
        let mut streets = self.streets.build(branches)?;
        let forbidden: Vec<Vec<u32>> = forbidden
            .iter()
            .filter_map(|ids| ids.iter().map(|id| self.numbers.get(id).copied()).collect())
            .collect();
        penalties::apply(&mut self.edges, &self.restrictions, self.nodes.len());
        let originals = self.edges.len();
        let (nodes, mut edges) = turns::forbid(self.nodes, self.edges, &forbidden, &streets);
        edges.shrink_to_fit();
        streets.add_copies((0..).zip(&edges).skip(originals));
        Some(StreetNetwork {
            nodes,
            edges,
            streets: Arc::new(streets),
            factors,
        })
    }
}
