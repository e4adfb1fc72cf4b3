//! Shows a graph as numbered links, for learning, and applies learned times to it.
//!
//! A forbidden turn copies some edges, so a link is numbered by its street and direction.

use std::collections::{HashMap, HashSet};

use hexcab_types::Point;

use super::{
    ACCESS_SPEED_M_S, Edge, NO_STREET, Node, RoadGraph, departure::Departure, drive::Destination,
    prepare::StreetNetwork, streets::Streets,
};
use crate::{
    HourFactors,
    learned::{LearnedTimes, Link},
};

/// What a map says about one direction of a street between two junctions.
#[derive(Debug, Clone, Copy)]
pub struct MappedStreet<'a> {
    /// A value of OpenStreetMap's `highway`.
    pub class: &'a str,
    pub metres: f64,
    pub ends_at_crossing: bool,
}

/// The fastest drive between two points.
pub(crate) struct LinkDrive {
    /// The time between the points and their streets, without the factor of the hour.
    pub access_s: f64,
    /// The number of each link, and the share of it that is driven.
    pub links: Box<[(u32, f32)]>,
}

impl RoadGraph {
    /// This graph with learned times.
    pub fn with_times(&self, learned: &LearnedTimes) -> Self {
        self.retimed(Some(learned))
    }

    /// This graph with other learned times, or with none. Both share their streets and shortcuts.
    pub fn retimed(&self, learned: Option<&LearnedTimes>) -> Self {
        self.with_edges(self.edges.clone(), self.map_factors.clone(), learned)
    }

    /// This graph with times that come from a map alone, and are the same at all hours. The
    /// junctions keep their numbers.
    pub fn with_map_times(&self, time_s: impl Fn(MappedStreet<'_>) -> f64) -> Self {
        let key = |point: Point| (point.lat_e7(), point.lon_e7());
        let mut neighbours: HashMap<_, HashSet<_>> = HashMap::new();
        for link in self.edges.iter().filter_map(|edge| self.link(edge)) {
            for (one, other) in [(link.from, link.to), (link.to, link.from)] {
                neighbours.entry(key(one)).or_default().insert(key(other));
            }
        }
        let edges = self.edges.iter().map(|edge| Edge {
            map_seconds: self.link(edge).map_or(edge.seconds, |link| {
                time_s(MappedStreet {
                    class: link.class,
                    metres: edge.metres,
                    ends_at_crossing: neighbours[&key(link.to)].len() >= 3,
                })
            }),
            ..*edge
        });
        self.with_edges(edges.collect(), HourFactors::flat(), None)
    }

    fn with_edges(
        &self,
        edges: Vec<Edge>,
        factors: HourFactors,
        learned: Option<&LearnedTimes>,
    ) -> Self {
        let network = StreetNetwork {
            nodes: self.nodes.clone(),
            edges,
            streets: self.streets.clone(),
            factors,
        };
        network.customize(self.hierarchy().clone(), learned)
    }

    /// Each link with its time in seconds, by number. A one-way street leaves one number unused.
    pub(crate) fn links(&self) -> Vec<Option<(Link<'_>, f64)>> {
        let mut links = vec![None; 2 * self.streets.len()];
        for edge in &self.edges {
            if let Some(link) = self.link(edge) {
                links[link_number(edge) as usize] = Some((link, edge.seconds));
            }
        }
        links
    }

    /// Returns `None` if a point is not on the map, or no route exists.
    pub(crate) fn link_drive(&self, from: Point, to: Point) -> Option<LinkDrive> {
        let start = Departure {
            on: self.snap(from)?,
            edge: None,
        };
        let end = self.snap(to)?;
        let links = Destination::new(self, None, end)
            .pieces(&start)?
            .into_iter()
            .filter_map(|piece| {
                let edge = &self.edges[piece.edge as usize];
                (edge.street != NO_STREET)
                    .then(|| (link_number(edge), (piece.to - piece.from) as f32))
            });
        Some(LinkDrive {
            access_s: (start.access_m() + end.distance_m) / ACCESS_SPEED_M_S,
            links: links.collect(),
        })
    }

    fn link(&self, edge: &Edge) -> Option<Link<'_>> {
        edge.link(&self.nodes, &self.streets)
    }
}

impl Edge {
    pub(super) fn link<'a>(&self, nodes: &[Node], streets: &'a Streets) -> Option<Link<'a>> {
        (self.street != NO_STREET).then(|| Link {
            class: streets.class(self.street),
            from: nodes[self.from as usize].point,
            to: nodes[self.to as usize].point,
        })
    }
}

fn link_number(edge: &Edge) -> u32 {
    2 * edge.street + u32::from(edge.along)
}
