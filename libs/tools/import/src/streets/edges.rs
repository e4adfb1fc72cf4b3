//! Joins arcs into edges from junction to junction, and computes their driving times.
//!
//! A vertex becomes part of an edge if it has exactly two neighbours, and if the street has the
//! same class, name, level, limit and directions on both sides. All other vertices become
//! junctions. If an edge had two limits, a drive that ends in its middle would get a wrong share of
//! its time.
//!
//! An edge that returns to its start gets an additional junction in its middle, so that houses on a
//! crescent are on the map. For the same reason, two streets between the same junctions both stay.

use std::collections::HashSet;

use hexcab_road::graph::MappedStreet;
use hexcab_types::Point;

use super::{
    arcs::{Arc, Arcs},
    collect::{Street, Ways},
    turns::EdgeWays,
};
use crate::car::{Class, Level, speed::DRIVEN_OF_LIMIT};

#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Times {
    /// The average speed between junctions, as a share of the limit.
    pub driven_of_limit: f64,
    /// The average wait at a junction in seconds, for signals, stop signs and other traffic. The
    /// default comes from recorded rides in San Francisco.
    pub junction_s: f64,
    /// An edge shorter than this, in metres, is part of a larger junction and gets no additional
    /// wait.
    pub within_junction_m: f64,
}

impl Default for Times {
    fn default() -> Self {
        Self {
            driven_of_limit: DRIVEN_OF_LIMIT,
            junction_s: 4.5,
            within_junction_m: 25.0,
        }
    }
}

impl Times {
    /// The time that an import gives a street without a tagged limit.
    pub fn usual_seconds(&self, street: MappedStreet<'_>) -> f64 {
        let class = Class::find_or_unknown(street.class);
        let waits = street.ends_at_crossing
            && class.meets_traffic()
            && street.metres >= self.within_junction_m;
        let wait_s = if waits { self.junction_s } else { 0.0 };
        street.metres / (self.driven_of_limit * class.limit_kmh() / 3.6) + wait_s
    }
}

/// A directed edge between two junctions.
#[derive(Debug, Clone, PartialEq)]
pub struct Edge {
    /// The index of the junction where it starts.
    pub from: u32,
    /// The index of the junction where it ends.
    pub to: u32,
    pub metres: f64,
    /// The driving time in seconds, including the wait at its end.
    pub seconds: f64,
    pub class: Class,
    /// Whether cars can drive only in this direction.
    pub oneway: bool,
    /// Whether the edge is on the ground, on a bridge or in a tunnel.
    pub level: Level,
    /// The index of the street name, or 0 if it has none.
    pub name: u32,
    /// The points between its junctions.
    pub shape: Vec<Point>,
    /// Whether it is only for the beginning or end of a ride.
    pub is_private: bool,
}

pub(super) struct Joined {
    /// The vertices that become junctions.
    pub vertices: Vec<u32>,
    /// Sorted by their start.
    pub edges: Vec<Edge>,
    /// By edge.
    pub edge_ways: Vec<EdgeWays>,
}

pub(super) fn join(arcs: &Arcs, ways: &Ways, times: &Times) -> Joined {
    let neighbours = Neighbours::new(arcs, |_| true);
    // Nobody waits at the driveways of others.
    let public = Neighbours::new(arcs, |arc| !arc.is_private);
    let is_via = via_vertices(arcs, ways);
    let mut is_junction: Vec<bool> = (0..arcs.vertices())
        .map(|vertex| is_via[vertex as usize] || !neighbours.is_within_edge(vertex, arcs, ways))
        .collect();
    split_loops(arcs, &mut is_junction);
    split_twins_at_restrictions(arcs, &is_via, &mut is_junction);
    let vertices: Vec<u32> = (0..arcs.vertices())
        .filter(|&vertex| is_junction[vertex as usize] && neighbours.count(vertex) > 0)
        .collect();
    let mut index = vec![0; is_junction.len()];
    for (at, &vertex) in vertices.iter().enumerate() {
        index[vertex as usize] = at as u32;
    }
    let mut edges = Vec::new();
    let mut edge_ways = Vec::new();
    for first in vertices.iter().flat_map(|&vertex| arcs.leaving(vertex)) {
        let chain: Vec<&Arc> = chain(first, arcs, &is_junction).collect();
        let last = chain.last().map_or(first, |arc| arc);
        let metres: f64 = chain.iter().map(|arc| arc.metres(ways)).sum();
        let driven = |arc: &&Arc| arc.metres(ways) * 3.6 / arc.limit_kmh(ways);
        let seconds = chain.iter().map(driven).sum::<f64>() / times.driven_of_limit;
        let waits = public.count(last.to) > 2
            && public.has_crossing_traffic(last.to, arcs, ways)
            && metres >= times.within_junction_m
            && !ways.streets[last.street as usize].drive.priority;
        let Street {
            drive, name, way, ..
        } = ways.streets[first.street as usize];
        edge_ways.push(EdgeWays {
            first: way,
            last: ways.streets[last.street as usize].way,
        });
        edges.push(Edge {
            from: index[first.from as usize],
            to: index[last.to as usize],
            metres,
            seconds: seconds + if waits { times.junction_s } else { 0.0 },
            class: ways.class(first),
            oneway: arcs.between(first.to, first.from).is_none(),
            level: drive.level,
            name,
            shape: chain
                .iter()
                .skip(1)
                .map(|arc| ways.location(arc.from))
                .collect(),
            is_private: first.is_private,
        });
    }
    Joined {
        vertices,
        edges,
        edge_ways,
    }
}

/// The arcs from `first` to the next junction.
fn chain<'a>(
    first: &'a Arc,
    arcs: &'a Arcs,
    is_junction: &'a [bool],
) -> impl Iterator<Item = &'a Arc> {
    std::iter::successors(Some(first), move |arc| {
        if is_junction[arc.to as usize] {
            return None;
        }
        // A vertex that is not a junction has only one arc that does not go back.
        arcs.leaving(arc.to).iter().find(|next| next.to != arc.from)
    })
}

/// Adds a junction in the middle of every edge that returns to its start, and one to a component
/// that is a single circle.
fn split_loops(arcs: &Arcs, is_junction: &mut [bool]) {
    let is_used = |vertex: &u32| !arcs.leaving(*vertex).is_empty();
    let any = (0..arcs.vertices()).filter(is_used);
    if any.clone().all(|vertex| !is_junction[vertex as usize])
        && let Some(first) = any.clone().next()
    {
        is_junction[first as usize] = true;
    }
    for vertex in any {
        if !is_junction[vertex as usize] {
            continue;
        }
        for first in arcs.leaving(vertex) {
            let passed: Vec<u32> = chain(first, arcs, is_junction).map(|arc| arc.to).collect();
            if passed.last() == Some(&vertex) {
                is_junction[passed[(passed.len() - 1) / 2] as usize] = true;
            }
        }
    }
}

/// A turn can be forbidden where a street only bends or goes on, so these nodes become junctions:
/// the via node of a restriction, and those where a via way meets another way.
fn via_vertices(arcs: &Arcs, ways: &Ways) -> Vec<bool> {
    let mut vertices = vec![false; ways.vertices()];
    let via_nodes: HashSet<i64> = ways
        .restrictions
        .iter()
        .filter_map(|it| it.via_node)
        .collect();
    let via_ways: HashSet<i64> = ways
        .restrictions
        .iter()
        .flat_map(|it| &it.via_ways)
        .copied()
        .collect();
    let is_via = |arc: &Arc| via_ways.contains(&ways.streets[arc.street as usize].way);
    for arc in &arcs.all {
        vertices[arc.to as usize] |= via_nodes.contains(&ways.id(arc.to))
            || arcs
                .leaving(arc.to)
                .iter()
                .any(|next| next.street != arc.street && (is_via(arc) || is_via(next)));
    }
    vertices
}

/// Forbidden turns are written as junctions, so no two edges at a restriction may have the same two
/// ends. Each of them that has a node in its middle gets a junction there.
fn split_twins_at_restrictions(arcs: &Arcs, is_via: &[bool], is_junction: &mut [bool]) {
    for vertex in 0..arcs.vertices() {
        if !is_junction[vertex as usize] {
            continue;
        }
        let passed = |first| chain(first, arcs, is_junction).map(|arc| arc.to).collect();
        let chains: Vec<Vec<u32>> = arcs.leaving(vertex).iter().map(passed).collect();
        for own in chains.iter().filter(|own| own.len() > 1) {
            let end = own[own.len() - 1];
            let twins = chains.iter().filter(|other| other.last() == Some(&end));
            if twins.count() > 1 && [vertex, end].iter().any(|it| is_via[*it as usize]) {
                is_junction[own[0] as usize] = true;
            }
        }
    }
}

/// The neighbours of each vertex, at most three, and their number.
struct Neighbours(Vec<(u8, [u32; 3])>);

impl Neighbours {
    fn new(arcs: &Arcs, counts: fn(&&Arc) -> bool) -> Self {
        let mut neighbours = vec![(0_u8, [0_u32; 3]); arcs.vertices() as usize];
        let mut add = |vertex: u32, beside: u32| {
            let (count, known) = &mut neighbours[vertex as usize];
            if usize::from(*count) < known.len() && !known[..usize::from(*count)].contains(&beside)
            {
                known[usize::from(*count)] = beside;
                *count += 1;
            }
        };
        for arc in arcs.all.iter().filter(counts) {
            add(arc.from, arc.to);
            add(arc.to, arc.from);
        }
        Self(neighbours)
    }

    /// The number of neighbours. 3 means three or more.
    fn count(&self, vertex: u32) -> u8 {
        self.0[vertex as usize].0
    }

    /// Whether a vertex becomes part of an edge, because it is not a junction and the street does
    /// not change there.
    fn is_within_edge(&self, vertex: u32, arcs: &Arcs, ways: &Ways) -> bool {
        let (2, [p, q, _]) = self.0[vertex as usize] else {
            return false;
        };
        let same_properties = |a: Option<&Arc>, b: Option<&Arc>| match (a, b) {
            (Some(a), Some(b)) => street_properties(a, ways) == street_properties(b, ways),
            (None, None) => true,
            _ => false,
        };
        same_properties(arcs.between(p, vertex), arcs.between(vertex, q))
            && same_properties(arcs.between(q, vertex), arcs.between(vertex, p))
    }

    /// Whether traffic crosses on the same level at a vertex. False if only motorways and ramps
    /// meet there.
    fn has_crossing_traffic(&self, vertex: u32, arcs: &Arcs, ways: &Ways) -> bool {
        let (count, beside) = self.0[vertex as usize];
        let leaving = arcs.leaving(vertex).iter();
        let arriving = beside[..usize::from(count)]
            .iter()
            .filter_map(|&from| arcs.between(from, vertex));
        leaving
            .chain(arriving)
            .any(|arc| street_properties(arc, ways).0.meets_traffic())
    }
}

fn street_properties(arc: &Arc, ways: &Ways) -> (Class, Level, u32, u64, bool) {
    let street = &ways.streets[arc.street as usize];
    let limit = arc.limit_kmh(ways).to_bits();
    (
        ways.class(arc),
        street.drive.level,
        street.name,
        limit,
        arc.is_private,
    )
}
