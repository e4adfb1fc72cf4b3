//! The result of a route query: time, distance and line, and the port [`RoadTimes`] for such
//! queries.
//!
//! A route has at least two points. Its seconds and metres begin at 0 and never decrease.

use hexcab_types::{Point, Timestamp};

use crate::{RoadGraph, guidance::Directions, hours::HourOfWeek, learned::USUAL_PROMISE_FACTOR};

/// The time and distance of a drive.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Leg {
    pub seconds: f64,
    /// The driving distance in metres.
    pub metres: f64,
}

impl std::iter::Sum for Leg {
    fn sum<I: Iterator<Item = Self>>(legs: I) -> Self {
        let none = Self {
            seconds: 0.0,
            metres: 0.0,
        };
        legs.fold(none, |sum, leg| Self {
            seconds: sum.seconds + leg.seconds,
            metres: sum.metres + leg.metres,
        })
    }
}

#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Origin {
    pub at: Point,
    /// The movement of the driver, or `None` if they stand and can start in any direction.
    pub movement: Option<Movement>,
}

/// The movement of a driver. They cannot turn before the next junction.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Movement {
    /// The heading in degrees clockwise from north.
    pub heading_deg: u16,
    /// The age of the position in seconds. The driver has moved on since then.
    pub age_s: f64,
}

impl Origin {
    pub const fn standing(at: Point) -> Self {
        Self { at, movement: None }
    }

    /// A car as the location service reports it. Only a moving one has a heading.
    pub fn car(at: Point, heading_deg: Option<u32>, age_ms: i32) -> Self {
        let movement = heading_deg.and_then(|degrees| {
            Some(Movement {
                heading_deg: degrees.try_into().ok()?,
                age_s: f64::from(age_ms) / 1_000.0,
            })
        });
        Self { at, movement }
    }
}

/// A point of a route, with the time and distance from the start.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct RoutePoint {
    pub point: Point,
    /// The driving time from the start in seconds.
    pub seconds: f64,
    /// The driving distance from the start in metres.
    pub metres: f64,
}

#[derive(Debug, Clone, PartialEq)]
pub struct Route {
    points: Vec<RoutePoint>,
}

impl Route {
    /// A straight line with the time and distance of `leg`.
    pub fn straight(from: Point, to: Point, leg: Leg) -> Self {
        let mut line = RouteLine::new(from);
        line.push(to, leg.seconds, leg.metres);
        line.finish()
    }

    /// The points from start to end, at least two.
    pub fn points(&self) -> &[RoutePoint] {
        &self.points
    }

    /// The total time and distance.
    pub fn leg(&self) -> Leg {
        let last = self.last();
        Leg {
            seconds: last.seconds,
            metres: last.metres,
        }
    }

    /// The two ends of the line segment where the driver is after this time. At the end of the
    /// route it is the last segment. Returns `None` if the route has no length.
    pub fn segment_at(&self, seconds: f64) -> Option<[Point; 2]> {
        let after = self
            .points
            .partition_point(|point| point.seconds <= seconds);
        let here = after.saturating_sub(1);
        let has_length = |pair: &&[RoutePoint]| pair[0].point != pair[1].point;
        let gone = &self.points[..=here];
        let ahead = &self.points[here..];
        let segment = ahead
            .windows(2)
            .find(has_length)
            .or_else(|| gone.windows(2).rfind(has_length))?;
        Some([segment[0].point, segment[1].point])
    }

    /// The location after this time. Before 0 it is the start, and after the last point it is the
    /// end.
    pub fn at(&self, seconds: f64) -> Point {
        let after = self
            .points
            .partition_point(|point| point.seconds <= seconds);
        let Some(next) = self.points.get(after) else {
            return self.last().point;
        };
        let Some(before) = after.checked_sub(1).and_then(|i| self.points.get(i)) else {
            return next.point;
        };
        before.point.toward(
            next.point,
            (seconds - before.seconds) / (next.seconds - before.seconds),
        )
    }

    fn last(&self) -> &RoutePoint {
        self.points.last().expect("a route has at least two points")
    }
}

/// Builds a route. Each point is added with the time and distance since the previous one.
pub(crate) struct RouteLine {
    points: Vec<RoutePoint>,
}

impl RouteLine {
    pub(crate) fn new(start: Point) -> Self {
        Self {
            points: vec![RoutePoint {
                point: start,
                seconds: 0.0,
                metres: 0.0,
            }],
        }
    }

    /// Adds a point, unless it is the same as the last one and adds no time or distance.
    pub(crate) fn push(&mut self, point: Point, seconds: f64, metres: f64) {
        let last = *self.points.last().expect("a line begins with its start");
        if seconds > 0.0 || metres > 0.0 || point != last.point {
            self.points.push(RoutePoint {
                point,
                seconds: last.seconds + seconds.max(0.0),
                metres: last.metres + metres.max(0.0),
            });
        }
    }

    pub(crate) fn finish(mut self) -> Route {
        if let [only] = self.points[..] {
            self.points.push(only);
        }
        Route {
            points: self.points,
        }
    }
}

pub(crate) fn length_m(line: &[Point]) -> f64 {
    line.array_windows()
        .map(|[from, to]| from.distance_m(*to))
        .sum()
}

/// A source of driving times, without the time for boarding. A method returns `None` if a point is
/// not on the map or there is no route.
pub trait RoadTimes: Send + Sync {
    /// The drive from one point to another at an hour of the week.
    fn leg(&self, from: Point, to: Point, hour: HourOfWeek) -> Option<Leg>;

    /// The drives from many points to one, in the order of `from`. Dispatch uses it for the
    /// candidates of a pickup.
    fn legs_to(&self, from: &[Point], to: Point, hour: HourOfWeek) -> Vec<Option<Leg>>;

    /// Like [`RoadTimes::legs_to`], for cars. A moving one first continues to the next junction,
    /// and one in a yard drives to the street. Sources without streets ignore the movement.
    fn legs_from(&self, from: &[Origin], to: Point, hour: HourOfWeek) -> Vec<Option<Leg>> {
        let from: Vec<Point> = from.iter().map(|start| start.at).collect();
        self.legs_to(&from, to, hour)
    }

    /// The nearest point on a street at any distance. Sources without streets return the point
    /// itself.
    fn kerb(&self, of: Point) -> Point {
        of
    }

    /// Where a rider meets the car, if it cannot come to this point. Returns `None` if it can, or
    /// if no street is within walking distance.
    fn meeting_point(&self, _point: Point) -> Option<Point> {
        None
    }

    /// Whether drives to this point are rough guesses, because it is far beyond the street graph.
    fn is_unmapped(&self, _point: Point) -> bool {
        false
    }

    /// The street graph, if the times come from one that never changes.
    fn streets(&self) -> Option<&RoadGraph> {
        None
    }

    fn has_streets(&self) -> bool {
        self.streets().is_some()
    }

    /// See [`RoadGraph::street_line`]. Sources without streets have none.
    fn street_line(&self, from: Point, to: Point) -> Option<Vec<Point>> {
        self.streets()?.street_line(from, to)
    }

    /// Like [`RoadTimes::street_line`], for a car and with the turns.
    fn directions(&self, from: Origin, to: Point) -> Option<Directions> {
        self.streets()?.directions(from, to)
    }

    /// Nine rides of ten take at most their expected duration times this factor.
    fn promise_factor(&self) -> f64 {
        USUAL_PROMISE_FACTOR
    }

    /// The streets that are open at another time. `None` if this source knows no closures.
    fn at(&self, _time: Timestamp) -> Option<Box<dyn RoadTimes>> {
        None
    }

    /// Computes what the first query would otherwise wait for. This is CPU-bound.
    fn prepare(&self) {}

    /// The line of the drive. Its time and distance are those of [`RoadTimes::leg`].
    fn route(&self, from: Point, to: Point, hour: HourOfWeek) -> Option<Route>;

    /// The line of the drive. Its time and distance are those of [`RoadTimes::legs_from`].
    fn route_from(&self, from: Origin, to: Point, hour: HourOfWeek) -> Option<Route> {
        self.route(from.at, to, hour)
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn point(lat: f64, lon: f64) -> Point {
        Point::from_degrees(lat, lon).unwrap()
    }

    /// Three points: the first drive goes east, the second north.
    fn corner() -> [Point; 3] {
        [(37.0, -122.0), (37.0, -121.0), (38.0, -121.0)].map(|(lat, lon)| point(lat, lon))
    }

    #[test]
    fn a_route_is_interpolated_between_its_points() {
        let [a, b, c] = corner();
        let mut line = RouteLine::new(a);
        line.push(b, 10.0, 100.0);
        line.push(c, 30.0, 200.0);
        let route = line.finish();
        for (seconds, expected) in [
            (-1.0, a),
            (0.0, a),
            (5.0, point(37.0, -121.5)),
            (10.0, b),
            (25.0, point(37.5, -121.0)),
            (40.0, c),
            (99.0, c),
        ] {
            assert_eq!(route.at(seconds), expected, "at {seconds} s");
        }
        assert_eq!(
            route.leg(),
            Leg {
                seconds: 40.0,
                metres: 300.0
            }
        );
    }

    #[test]
    fn the_segment_is_the_one_where_the_driver_is() {
        let [a, b, c] = corner();
        let mut line = RouteLine::new(a);
        line.push(b, 10.0, 100.0);
        line.push(b, 5.0, 0.0);
        line.push(c, 15.0, 200.0);
        let route = line.finish();
        for (seconds, expected) in [
            (-1.0, [a, b]),
            (9.9, [a, b]),
            (10.0, [b, c]),
            (12.0, [b, c]),
            (29.0, [b, c]),
            (99.0, [b, c]),
        ] {
            assert_eq!(route.segment_at(seconds), Some(expected), "at {seconds} s");
        }
        let nowhere = Leg {
            seconds: 5.0,
            metres: 0.0,
        };
        assert_eq!(Route::straight(a, a, nowhere).segment_at(1.0), None);
    }

    #[test]
    fn a_drive_to_the_same_point_has_two_points_and_no_length() {
        let here = point(37.0, -122.0);
        let route = Route::straight(
            here,
            here,
            Leg {
                seconds: 0.0,
                metres: 0.0,
            },
        );
        assert_eq!(route.points().len(), 2);
        assert_eq!(route.at(1.0), here);
    }

    proptest! {
        #[test]
        fn a_route_never_runs_backwards(steps in prop::collection::vec((-5.0_f64..60.0, -5.0_f64..500.0), 0..30)) {
            let mut line = RouteLine::new(point(0.0, 0.0));
            for (i, (seconds, metres)) in steps.iter().enumerate() {
                line.push(point(0.0, i as f64 / 1000.0), *seconds, *metres);
            }
            let route = line.finish();
            prop_assert!(route.points().len() >= 2);
            prop_assert!(route.points().windows(2).all(|pair| pair[0].seconds <= pair[1].seconds && pair[0].metres <= pair[1].metres));
        }
    }
}
