//! Simplifies a track for drawing, with the algorithm of Douglas and Peucker.

use hexcab_types::Point;

use crate::plane::{Plane, Vector};

/// Maximum number of points in a line.
pub const LINE_MAX: usize = 200;
/// The tolerance of a short line, in metres.
const TOLERANCE_MIN_M: f64 = 10.0;

#[derive(Debug, Clone, PartialEq)]
pub struct Line {
    pub points: Vec<Point>,
    /// How far a point that was left out can be from the line, in metres.
    pub tolerance_m: f64,
}

impl Line {
    pub(crate) fn new(points: &[Point]) -> Self {
        let Some(first) = points.first() else {
            return Self {
                points: Vec::new(),
                tolerance_m: TOLERANCE_MIN_M,
            };
        };
        let plane = Plane::new(*first);
        let places: Vec<Vector> = points.iter().map(|point| plane.project(*point)).collect();
        let mut tolerance_m = TOLERANCE_MIN_M;
        loop {
            let kept = corners(&places, tolerance_m);
            if kept.len() <= LINE_MAX {
                let points = kept.into_iter().map(|at| points[at]).collect();
                return Self {
                    points,
                    tolerance_m,
                };
            }
            tolerance_m *= 2.0;
        }
    }
}

/// The indexes of the places that the line keeps, ascending.
fn corners(places: &[Vector], tolerance_m: f64) -> Vec<usize> {
    let mut kept = vec![0];
    let mut ends: Vec<usize> = (1..places.len()).last().into_iter().collect();
    while let Some(&to) = ends.last() {
        let from = kept[kept.len() - 1];
        let farthest = (from + 1..to)
            .map(|at| (at, distance_m(places[at], places[from], places[to])))
            .max_by(|a, b| a.1.total_cmp(&b.1));
        match farthest {
            Some((at, distance_m)) if distance_m > tolerance_m => ends.push(at),
            Some(_) | None => kept.extend(ends.pop()),
        }
    }
    kept
}

/// The distance of a place from the segment between two others.
fn distance_m(place: Vector, from: Vector, to: Vector) -> f64 {
    let segment = to - from;
    let along = (place - from).dot(segment) / segment.dot(segment).max(f64::MIN_POSITIVE);
    (place - from - segment * along.clamp(0.0, 1.0)).length()
}
