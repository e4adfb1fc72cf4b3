//! Finds a route for guidance, and lists the junctions that it passes.

use hexcab_types::Point;

use super::{
    Edge, NO_STREET, RoadGraph,
    arms::{Arm, bearing_deg},
    closed::Detours,
    drive::{Destination, Piece},
};
use crate::{
    Origin,
    guidance::{
        self, Directions,
        junction::{Junction, Road, angle_deg},
    },
};

/// How far [`Junction::curve_deg`] looks back and ahead.
const CURVE_SIGHT_M: f64 = 25.0;

/// A point of a route's line, with the street on which the car reaches it.
struct Vertex<'a> {
    point: Point,
    along_m: f64,
    edge: &'a Edge,
    /// The share of the edge that is behind the car.
    fraction: f64,
    is_roundabout: bool,
}

impl RoadGraph {
    pub(super) fn directions_around(
        &self,
        detours: Option<&Detours>,
        from: Origin,
        to: Point,
    ) -> Option<Directions> {
        let start = self.departure(from, 1.0)?;
        let pieces = Destination::new(self, detours, self.stop_for(to)?).pieces(&start)?;
        let vertices = self.vertices(start.on.point, &pieces);
        let mut line = vec![start.on.point];
        line.extend(vertices.iter().map(|vertex| vertex.point));
        // A line has two points, even if the car is there already.
        line.resize(line.len().max(2), start.on.point);
        let junctions: Vec<_> = (1..)
            .zip(vertices.array_windows())
            .filter_map(|(index, [here, next])| self.junction(&line, index, here, next))
            .collect();
        let first_street = vertices
            .first()
            .map_or(start.on.street, |it| it.edge.street);
        let first_street = self.streets.name(first_street);
        Some(guidance::describe(line, first_street, &junctions))
    }

    /// All points after the start.
    fn vertices(&self, start: Point, pieces: &[Piece]) -> Vec<Vertex<'_>> {
        let mut vertices: Vec<Vertex<'_>> = Vec::new();
        for piece in pieces {
            let edge = &self.edges[piece.edge as usize];
            if edge.street == NO_STREET || piece.to <= piece.from {
                continue;
            }
            let is_roundabout = self
                .streets
                .is_roundabout(edge.street)
                .unwrap_or_else(|| self.ring_from(edge.arm()).is_some());
            let mut fraction = piece.from;
            for (point, share) in
                self.streets
                    .line_between(edge.street, edge.along, piece.from, piece.to)
            {
                let (before, before_m) = vertices
                    .last()
                    .map_or((start, 0.0), |last| (last.point, last.along_m));
                fraction += share;
                if point != before {
                    vertices.push(Vertex {
                        point,
                        along_m: before_m + before.distance_m(point),
                        edge,
                        fraction,
                        is_roundabout,
                    });
                }
            }
        }
        vertices
    }

    /// `None` where the street only bends.
    fn junction(
        &self,
        line: &[Point],
        line_index: usize,
        here: &Vertex<'_>,
        next: &Vertex<'_>,
    ) -> Option<Junction<'_>> {
        let back = here.edge.arm().reversed();
        let ahead = next.edge.arm();
        let is_within_street = ahead == here.edge.arm();
        if is_within_street {
            self.streets.branches.at(here.point).next()?;
        }
        let behind = self.road(back, 1.0 - here.fraction, 0.0);
        let arrival_deg = behind.bearing_deg + 180.0;
        let (fraction, others) = if is_within_street {
            (
                here.fraction,
                self.branches_at(here.point, arrival_deg).collect(),
            )
        } else {
            let may_turn = |arm: Arm| self.may_turn(here.edge, arm);
            (
                0.0,
                self.roads_at(here.point, arrival_deg, &[back, ahead], may_turn),
            )
        };
        let ring = (next.is_roundabout && !here.is_roundabout)
            .then(|| self.ring_from(ahead))
            .flatten();
        Some(Junction {
            line_index,
            along_m: here.along_m,
            from: Road {
                bearing_deg: arrival_deg,
                is_roundabout: here.is_roundabout,
                angle_deg: 0.0,
                ..behind
            },
            onto: Road {
                is_roundabout: next.is_roundabout,
                ..self.road(ahead, fraction, arrival_deg)
            },
            others,
            is_reversal: ahead == back,
            curve_deg: curve_deg(line, line_index),
            ring: ring.map(|ring| self.describe_ring(&ring)),
        })
    }
}

fn curve_deg(line: &[Point], index: usize) -> f64 {
    let here = line[index];
    let behind = point_in_sight(here, line[..index].iter().rev());
    let ahead = point_in_sight(here, line[index + 1..].iter());
    angle_deg(bearing_deg(behind, here), bearing_deg(here, ahead))
}

fn point_in_sight<'a>(mut here: Point, onward: impl Iterator<Item = &'a Point>) -> Point {
    let mut left_m = CURVE_SIGHT_M;
    for &next in onward {
        let step_m = here.distance_m(next);
        if step_m >= left_m {
            return here.toward(next, left_m / step_m);
        }
        left_m -= step_m;
        here = next;
    }
    here
}
