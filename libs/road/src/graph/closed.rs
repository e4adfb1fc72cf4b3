//! Drives around streets that are closed.
//!
//! A closure makes no route faster. So the route of the hierarchy is right unless it uses a closed
//! street, and only then is the graph searched. Nothing has to be rebuilt when a street is closed.
//!
//! Invariant: a closure makes no place unreachable. A ride that begins or ends behind one uses as
//! few closed streets as possible.

use std::{
    cmp::Reverse,
    collections::{BinaryHeap, HashMap},
    sync::Arc,
};

use hexcab_types::Point;

use super::{MILLIS, RoadGraph, drive::Piece};
use crate::{HourOfWeek, Leg, Origin, RoadTimes, Route};

/// A point names a street only within this distance of it, in metres.
pub const SECTION_RADIUS_M: f64 = 30.0;
/// What the search adds for a closed street. It is longer than any detour.
const CLOSED_MS: f64 = 86_400_000.0;

/// The numbers of the closed streets, sorted.
pub(super) type Closed = [u32];

/// A street from one junction to the next, in both of its directions.
#[derive(Debug, Clone, PartialEq)]
pub struct StreetSection {
    pub line: Vec<Point>,
    /// Names this section, also on a newer map. A point near a junction could mean another one.
    pub middle: Point,
}

/// A street graph without some of its streets.
pub struct OpenStreets {
    pub(crate) graph: Arc<RoadGraph>,
    closed: Vec<u32>,
}

impl OpenStreets {
    /// Closes the section at each point. A point that is on no street is ignored.
    pub fn new(graph: Arc<RoadGraph>, closed_at: impl IntoIterator<Item = Point>) -> Self {
        let mut closed: Vec<u32> = closed_at
            .into_iter()
            .filter_map(|point| graph.streets.street_at(point, SECTION_RADIUS_M))
            .collect();
        closed.sort_unstable();
        Self { graph, closed }
    }
}

impl RoadTimes for OpenStreets {
    fn leg(&self, from: Point, to: Point, hour: HourOfWeek) -> Option<Leg> {
        self.graph.leg_around(&self.closed, from, to, hour)
    }

    fn legs_to(&self, from: &[Point], to: Point, hour: HourOfWeek) -> Vec<Option<Leg>> {
        let from: Vec<Origin> = from.iter().copied().map(Origin::standing).collect();
        self.legs_from(&from, to, hour)
    }

    fn legs_from(&self, from: &[Origin], to: Point, hour: HourOfWeek) -> Vec<Option<Leg>> {
        self.graph.legs_around(&self.closed, from, to, hour)
    }

    fn kerb(&self, of: Point) -> Point {
        self.graph.kerb(of)
    }

    fn meeting_point(&self, point: Point) -> Option<Point> {
        self.graph.meeting_point(point)
    }

    fn streets(&self) -> Option<&RoadGraph> {
        Some(&self.graph)
    }

    fn street_line(&self, from: Point, to: Point) -> Option<Vec<Point>> {
        self.graph.street_line_around(&self.closed, from, to)
    }

    fn promise_factor(&self) -> f64 {
        self.graph.promise_factor
    }

    fn route(&self, from: Point, to: Point, hour: HourOfWeek) -> Option<Route> {
        self.route_from(Origin::standing(from), to, hour)
    }

    fn route_from(&self, from: Origin, to: Point, hour: HourOfWeek) -> Option<Route> {
        self.graph.route_around(&self.closed, from, to, hour)
    }
}

impl RoadGraph {
    /// The nearest section of any street, also of a motorway or a tunnel.
    pub fn section_at(&self, point: Point) -> Option<StreetSection> {
        let street = self.streets.street_at(point, SECTION_RADIUS_M)?;
        Some(self.streets.section(street))
    }

    pub(super) fn is_closed(&self, closed: &Closed, piece: &Piece) -> bool {
        let street = self.edges[piece.edge as usize].street;
        piece.from < piece.to && closed.binary_search(&street).is_ok()
    }

    /// The fastest drive from one of `starts` to one of `ends` that avoids closed streets.
    ///
    /// The search begins at the ends. Dispatch asks for many cars that drive to one pickup, and a
    /// forward search would visit the whole city before it enters a closure around that pickup.
    pub(super) fn detour(
        &self,
        closed: &Closed,
        starts: &[(usize, Piece)],
        ends: &[(usize, Piece)],
    ) -> Option<Vec<Piece>> {
        let cost_ms = |piece: &Piece| {
            let penalty_ms = if self.is_closed(closed, piece) {
                CLOSED_MS * (piece.to - piece.from)
            } else {
                0.0
            };
            (self.piece_seconds(piece) * MILLIS + penalty_ms).round() as u64
        };
        // For each junction, the cost from there and the piece that follows it.
        let mut onward: HashMap<usize, (u64, Piece, Option<usize>)> = HashMap::new();
        let mut queue = BinaryHeap::new();
        let reach = |onward: &mut HashMap<_, (u64, _, _)>, node, step: (u64, _, _)| {
            let is_better = onward.get(&node).is_none_or(|known| step.0 < known.0);
            is_better.then(|| {
                onward.insert(node, step);
                Reverse((step.0, node))
            })
        };
        for &(node, piece) in ends {
            queue.extend(reach(&mut onward, node, (cost_ms(&piece), piece, None)));
        }
        let mut best: Option<(u64, usize, Piece)> = None;
        let start_min_ms = starts.iter().map(|(_, piece)| cost_ms(piece)).min()?;
        while let Some(Reverse((ms, node))) = queue.pop() {
            if best.is_some_and(|(best_ms, ..)| best_ms <= ms + start_min_ms) {
                break;
            }
            if ms > onward[&node].0 {
                continue;
            }
            for &(_, piece) in starts.iter().filter(|(at, _)| *at == node) {
                let total_ms = ms + cost_ms(&piece);
                if best.is_none_or(|(best_ms, ..)| total_ms < best_ms) {
                    best = Some((total_ms, node, piece));
                }
            }
            for &edge in self.edges_into(node) {
                let piece = Piece::whole(edge);
                let before = self.edges[edge as usize].from as usize;
                let step = (ms + cost_ms(&piece), piece, Some(node));
                queue.extend(reach(&mut onward, before, step));
            }
        }
        let (_, first, start) = best?;
        let rest = std::iter::successors(onward.get(&first), |(.., next)| onward.get(&(*next)?));
        Some([start].into_iter().chain(rest.map(|step| step.1)).collect())
    }

    fn edges_into(&self, node: usize) -> &[u32] {
        let all = self.arriving.get_or_init(|| {
            let mut arriving = vec![Vec::new(); self.nodes.len()];
            for (number, edge) in (0..).zip(&self.edges) {
                arriving[edge.to as usize].push(number);
            }
            arriving
        });
        &all[node]
    }
}
