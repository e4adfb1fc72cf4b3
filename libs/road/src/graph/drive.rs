//! Finds the best drive between two points on streets: along one street, or by junctions.

use super::{
    Edge, MILLIS, RoadGraph, Snapped,
    closed::{CLOSED_S, Closed, Detours},
    departure::Departure,
};
use crate::{
    Leg,
    hierarchy::{Cost, Search},
};

/// A part of an edge. `from` and `to` are fractions from 0 to 1 in the edge's direction.
#[derive(Debug, Clone, Copy)]
pub(super) struct Piece {
    pub edge: u32,
    pub from: f64,
    pub to: f64,
}

impl Piece {
    pub const fn whole(edge: u32) -> Self {
        Self {
            edge,
            from: 0.0,
            to: 1.0,
        }
    }

    /// Without the traffic factor.
    pub fn leg(&self, edges: &[Edge]) -> Leg {
        let edge = &edges[self.edge as usize];
        let share = self.to - self.from;
        Leg {
            seconds: edge.seconds * share,
            metres: edge.metres * share,
        }
    }

    pub fn is_closed(&self, edges: &[Edge], closed: &Closed) -> bool {
        self.from < self.to
            && closed
                .binary_search(&edges[self.edge as usize].street)
                .is_ok()
    }

    pub fn cost(&self, edges: &[Edge], closed: &Closed) -> Cost {
        let mut seconds = self.leg(edges).seconds;
        if self.from <= 0.0 && self.to > 0.0 {
            seconds += f64::from(edges[self.edge as usize].penalty_s);
        }
        if self.is_closed(edges, closed) {
            seconds += CLOSED_S * (self.to - self.from);
        }
        (seconds * MILLIS).round() as Cost
    }
}

/// A point on a street, with the search that all drives to it share.
pub(super) struct Destination<'a> {
    graph: &'a RoadGraph,
    closed: &'a Closed,
    /// Closures that `search` ignores, as long as no drive meets one.
    pending: Option<&'a Detours>,
    on: Snapped,
    /// The pieces that lead to it, the cheapest first.
    ends: Vec<Piece>,
    search: Search,
}

impl<'a> Destination<'a> {
    pub fn new(graph: &'a RoadGraph, detours: Option<&'a Detours>, on: Snapped) -> Self {
        let prepared = detours.and_then(Detours::prepared);
        let (closed, metric) = prepared.unwrap_or((&[], &graph.metric));
        let edges = &graph.edges;
        let mut ends: Vec<Piece> = graph
            .streets
            .edges_into(on.street)
            .map(|edge| Piece {
                edge,
                from: 0.0,
                to: on.fraction_on(&edges[edge as usize]),
            })
            .collect();
        ends.sort_by_key(|end| end.cost(edges, closed));
        let costs = ends
            .iter()
            .map(|end| (edges[end.edge as usize].from, end.cost(edges, closed)));
        Self {
            graph,
            closed,
            pending: detours.filter(|_| prepared.is_none()),
            on,
            search: Search::new(metric, costs),
            ends,
        }
    }

    pub fn leg(&mut self, from: &Departure) -> Option<Leg> {
        Some(
            self.pieces(from)?
                .iter()
                .map(|piece| piece.leg(&self.graph.edges))
                .sum(),
        )
    }

    pub fn pieces(&mut self, from: &Departure) -> Option<Vec<Piece>> {
        let pieces = self.drive(from)?;
        if let Some(detours) = self.pending
            && pieces
                .iter()
                .any(|piece| piece.is_closed(&self.graph.edges, &detours.closed))
        {
            detours.prepare(self.graph);
            *self = Self::new(self.graph, Some(detours), self.on);
            return self.pieces(from);
        }
        Some(pieces)
    }

    fn drive(&mut self, from: &Departure) -> Option<Vec<Piece>> {
        let edges = &self.graph.edges;
        let by_junctions = self
            .graph
            .ways_from(from)
            .filter_map(|first| {
                let onward = self.search.cost(edges[first.edge as usize].to)?;
                Some((first.cost(edges, self.closed) + onward, first))
            })
            .min_by_key(|(cost, _)| *cost);
        // A detour can be faster than a long, slow street, even between two points on that street.
        if let Some(piece) = self.along_street(from)
            && by_junctions.is_none_or(|(cost, _)| piece.cost(edges, &[]) <= cost)
        {
            return Some(vec![piece]);
        }
        let (_, first) = by_junctions?;
        let (path, last_node) = self.search.path_from(edges[first.edge as usize].to)?;
        let last = self
            .ends
            .iter()
            .find(|end| edges[end.edge as usize].from == last_node)?;
        let mut pieces = Vec::with_capacity(64);
        pieces.extend(
            [first]
                .into_iter()
                .chain(path.map(Piece::whole))
                .chain([*last]),
        );
        Some(pieces)
    }

    fn along_street(&self, from: &Departure) -> Option<Piece> {
        if from.on.street != self.on.street {
            return None;
        }
        self.graph
            .ways_from(from)
            .map(|piece| Piece {
                to: self.on.fraction_on(&self.graph.edges[piece.edge as usize]),
                ..piece
            })
            .find(|piece| piece.from <= piece.to)
    }
}
