//! Finds the whole roundabout to which a street belongs.
//!
//! Not every graph marks its roundabouts. There, a short and round loop of one-way streets is one.

use std::f64::consts::PI;

use hexcab_types::Point;

use super::{RoadGraph, arms::Arm, streets::Plane};
use crate::{
    guidance::junction::{Ring, angle_deg},
    route::length_m,
};

const STREETS_MAX: usize = 64;
/// The longest loop that counts as a roundabout without being marked.
const UNMARKED_LENGTH_MAX_M: f64 = 300.0;
/// The area of a loop as a share of a circle of the same length. A square block has 0.79.
const ROUNDNESS_MIN: f64 = 0.88;

impl RoadGraph {
    /// The streets of the roundabout, beginning with this one. `None` if it is in none, or the map
    /// lacks a part of it.
    pub(super) fn ring_from(&self, first: Arm) -> Option<Vec<Arm>> {
        match self.streets.is_roundabout(first.street) {
            Some(true) => self.follow(first, f64::INFINITY, |_, next| {
                (self.streets.is_roundabout(next.street) == Some(true)).then_some(0.0)
            }),
            None if self.is_oneway(first.street) => self.unmarked_ring_from(first),
            Some(false) | None => None,
        }
    }

    fn unmarked_ring_from(&self, first: Arm) -> Option<Vec<Arm>> {
        // The ring is the leftmost road at each junction, or the rightmost where cars keep left.
        [1.0, -1.0].into_iter().find_map(|side| {
            let ring = self.follow(first, UNMARKED_LENGTH_MAX_M, |last, next| {
                let arrival_deg = self.bearing_deg(last.reversed(), 0.0) + 180.0;
                let turn_deg = angle_deg(arrival_deg, self.bearing_deg(next, 0.0));
                self.is_oneway(next.street).then_some(side * turn_deg)
            })?;
            (roundness(&self.ring_line(&ring)) >= ROUNDNESS_MIN).then_some(ring)
        })
    }

    /// Takes the street with the lowest `order` at each junction, until it is back at the first.
    fn follow(
        &self,
        first: Arm,
        length_max_m: f64,
        order: impl Fn(Arm, Arm) -> Option<f64>,
    ) -> Option<Vec<Arm>> {
        let mut ring = vec![first];
        let mut length_m = 0.0;
        while ring.len() <= STREETS_MAX {
            let last = *ring.last()?;
            length_m += self.streets.shape(last.street).length_m();
            if length_m > length_max_m {
                return None;
            }
            let arms = self.streets.arms_at(self.end_of(last));
            let (_, next) = arms
                .into_iter()
                .filter(|next| next.street != last.street && self.is_driven(*next))
                .filter_map(|next| Some((order(last, next)?, next)))
                .min_by(|one, other| one.0.total_cmp(&other.0))?;
            if next == first {
                return Some(ring);
            }
            ring.push(next);
        }
        None
    }

    pub(super) fn describe_ring(&self, ring: &[Arm]) -> Ring<'_> {
        let own: Vec<Arm> = ring.iter().flat_map(|arm| [*arm, arm.reversed()]).collect();
        let line = self.ring_line(ring);
        let arms = line[1..]
            .iter()
            .flat_map(|point| self.roads_at(*point, 0.0, &own, |arm| self.is_driven(arm)));
        Ring {
            length_m: length_m(&line),
            arms: arms.collect(),
        }
    }

    /// It ends with its first point.
    fn ring_line(&self, ring: &[Arm]) -> Vec<Point> {
        let points = ring
            .iter()
            .flat_map(|arm| self.streets.line_between(arm.street, arm.along, 0.0, 1.0))
            .map(|(point, _)| point);
        let start = self.end_of(ring[0].reversed());
        std::iter::once(start).chain(points).collect()
    }

    fn end_of(&self, arm: Arm) -> Point {
        let line = self.streets.shape(arm.street).line;
        line[if arm.along { line.len() - 1 } else { 0 }]
    }

    fn is_driven(&self, arm: Arm) -> bool {
        self.edges_of(arm.street).any(|(_, edge)| edge.arm() == arm)
    }
}

fn roundness(line: &[Point]) -> f64 {
    let plane = Plane::new(line[0]);
    let twice_area: f64 = line
        .array_windows()
        .map(|pair: &[Point; 2]| pair.map(|point| plane.flat(point)))
        .map(|[from, to]| from[0] * to[1] - from[1] * to[0])
        .sum();
    2.0 * PI * twice_area.abs() / length_m(line).powi(2)
}
