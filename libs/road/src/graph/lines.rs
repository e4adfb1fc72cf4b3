//! Builds a street graph from the lines of a drawn map, which has no junctions. Lines meet where
//! one ends on another, and where two cross on the ground.
//!
//! Such a graph is good for drawing a way. It knows no speed limits and no forbidden turns, so no
//! price depends on it.

use std::collections::BTreeMap;

use hexcab_types::Point;
use rstar::{
    RTree, RTreeObject as _,
    primitives::{GeomWithData, Line},
};

use super::{
    RoadGraph,
    branches::Branches,
    build::{GraphBuilder, NewEdge},
    connected::main_part,
    streets::{Boarding, Plane, StreetTags, along_segment},
};
use crate::{hours::HourFactors, route::length_m};

/// Points that are nearer to each other are one junction. Maps round and simplify their lines.
const SAME_JUNCTION_M: f64 = 2.0;

#[derive(Debug, Clone)]
pub struct StreetLine {
    pub points: Vec<Point>,
    pub is_oneway: bool,
    /// Whether it meets the lines that it crosses, unlike a bridge, a tunnel or a motorway.
    pub is_at_grade: bool,
    pub speed_m_s: f64,
}

/// The index of a line, and that of the segment's first point.
type Segment = GeomWithData<Line<[f64; 2]>, (usize, usize)>;

/// A junction on a line.
#[derive(Debug, Clone, Copy)]
struct Cut {
    /// The index of the segment, and the share of it.
    position: f64,
    junction: usize,
}

impl RoadGraph {
    /// Returns `None` if the lines have no connected streets.
    pub fn from_lines(lines: &[StreetLine]) -> Option<Self> {
        let mut network = Network {
            lines,
            cuts: vec![Vec::new(); lines.len()],
            junctions: Vec::new(),
        };
        let plane = Plane::new(*lines.iter().find_map(|line| line.points.first())?);
        let segments = segments(lines, plane);
        network.cut_at_ends(&segments, plane);
        network.cut_at_crossings(&segments);
        network.join_near_junctions();
        let edges = network.edges();
        let arcs: Vec<[u32; 2]> = edges
            .iter()
            .map(|it| [it.from as u32, it.to as u32])
            .collect();
        let is_main = main_part(network.junctions.len(), &arcs);
        let mut graph = GraphBuilder::new();
        edges
            .into_iter()
            .filter(|edge| is_main[edge.from as usize] && is_main[edge.to as usize])
            .for_each(|edge| graph.add(edge));
        Some(
            graph
                .build(&[], Branches::default(), HourFactors::flat())?
                .prepare(None, None),
        )
    }
}

fn segments(lines: &[StreetLine], plane: Plane) -> RTree<Segment> {
    let all = lines.iter().enumerate().flat_map(|(number, line)| {
        line.points
            .windows(2)
            .enumerate()
            .filter(|(_, pair)| pair[0] != pair[1])
            .map(move |(first, pair)| {
                let segment = Line::new(plane.flat(pair[0]), plane.flat(pair[1]));
                Segment::new(segment, (number, first))
            })
    });
    RTree::bulk_load(all.collect())
}

struct Network<'a> {
    lines: &'a [StreetLine],
    /// By line.
    cuts: Vec<Vec<Cut>>,
    /// The position of each junction, and the junction that it was joined with, or itself.
    junctions: Vec<(Point, usize)>,
}

impl Network<'_> {
    fn new_junction(&mut self, at: Point) -> usize {
        let junction = self.junctions.len();
        self.junctions.push((at, junction));
        junction
    }

    fn cut(&mut self, segment: &Segment, share: f64, junction: usize) {
        let (line, first) = segment.data;
        let position = first as f64 + share;
        self.cuts[line].push(Cut { position, junction });
    }

    fn point(&self, line: usize, position: f64) -> Point {
        let points = &self.lines[line].points;
        let first = (position as usize).min(points.len() - 2);
        points[first].toward(points[first + 1], position - first as f64)
    }

    /// An end cuts its own line, too.
    fn cut_at_ends(&mut self, segments: &RTree<Segment>, plane: Plane) {
        for line in self.lines {
            for &end in line.points.first().into_iter().chain(line.points.last()) {
                let junction = self.new_junction(end);
                let at = plane.flat(end);
                for segment in segments.locate_within_distance(at, SAME_JUNCTION_M.powi(2)) {
                    self.cut(segment, along_segment(segment.geom(), at), junction);
                }
            }
        }
    }

    fn cut_at_crossings(&mut self, segments: &RTree<Segment>) {
        let lines = self.lines;
        let is_at_grade = |segment: &&Segment| lines[segment.data.0].is_at_grade;
        for one in segments.iter().filter(is_at_grade) {
            let others = segments
                .locate_in_envelope_intersecting(one.envelope())
                .filter(|other| other.data.0 > one.data.0)
                .filter(is_at_grade);
            for other in others {
                if let Some([own, theirs]) = crossing(one.geom(), other.geom()) {
                    let junction =
                        self.new_junction(self.point(one.data.0, one.data.1 as f64 + own));
                    self.cut(one, own, junction);
                    self.cut(other, theirs, junction);
                }
            }
        }
    }

    fn join_near_junctions(&mut self) {
        for line in 0..self.lines.len() {
            self.cuts[line].sort_by(|a, b| a.position.total_cmp(&b.position));
            for pair in self.cuts[line].clone().windows(2) {
                let [one, other] = [pair[0], pair[1]].map(|cut| self.point(line, cut.position));
                if one.distance_m(other) <= SAME_JUNCTION_M {
                    let root = self.root(pair[0].junction);
                    self.junctions[root].1 = self.root(pair[1].junction);
                }
            }
        }
    }

    fn root(&self, mut junction: usize) -> usize {
        while self.junctions[junction].1 != junction {
            junction = self.junctions[junction].1;
        }
        junction
    }

    fn edges(&self) -> Vec<NewEdge<'static>> {
        let mut edges = BTreeMap::new();
        for (street, cuts) in self.lines.iter().zip(&self.cuts) {
            for pair in cuts.windows(2) {
                let [from, to] = [pair[0], pair[1]].map(|cut| self.root(cut.junction));
                let mut line = vec![self.junctions[from].0];
                let bends = pair[0].position as usize + 1..pair[1].position.ceil() as usize;
                line.extend(bends.map(|bend| street.points[bend]));
                line.push(self.junctions[to].0);
                // Lines can lie on each other, and one edge between two junctions is enough.
                if !street.is_oneway {
                    let back = line.iter().rev().copied().collect();
                    edges.insert([to, from], edge(street, [to, from], back));
                }
                edges.insert([from, to], edge(street, [from, to], line));
            }
        }
        edges.into_values().collect()
    }
}

fn edge(street: &StreetLine, [from, to]: [usize; 2], line: Vec<Point>) -> NewEdge<'static> {
    let metres = length_m(&line);
    NewEdge {
        from: from as u64,
        to: to as u64,
        line,
        seconds: (metres / street.speed_m_s).max(0.01),
        metres,
        kerb: street.is_at_grade,
        restriction: None,
        tags: StreetTags {
            class: "",
            name: "",
            is_roundabout: None,
            boarding: if street.is_at_grade {
                Boarding::Public
            } else {
                Boarding::Forbidden
            },
        },
    }
}

/// The share of each segment at which they cross.
fn crossing(one: &Line<[f64; 2]>, other: &Line<[f64; 2]>) -> Option<[f64; 2]> {
    let vector = |from: [f64; 2], to: [f64; 2]| [to[0] - from[0], to[1] - from[1]];
    let cross = |a: [f64; 2], b: [f64; 2]| a[0] * b[1] - a[1] * b[0];
    let own = vector(one.from, one.to);
    let theirs = vector(other.from, other.to);
    let offset = vector(one.from, other.from);
    // Parallel segments give shares that are infinite or not a number.
    let shares = [cross(offset, theirs), cross(offset, own)].map(|it| it / cross(own, theirs));
    // Two lines can cross at a bend of both, where rounding puts the point just beyond each.
    let is_within = |share: &f64| (-1e-6..=1.0 + 1e-6).contains(share);
    shares
        .iter()
        .all(is_within)
        .then(|| shares.map(|share| share.clamp(0.0, 1.0)))
}
