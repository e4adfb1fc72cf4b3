//! A drive from one place to another: the position, heading and speed at any time, and the time of
//! arrival. A drive ends exactly at its destination, even if the street graph ends beside it.

use chrono::TimeDelta;
use hexcab_road::{HourOfWeek, Leg, Movement, Origin, RoadTimes, Route};
use hexcab_types::{Point, Timestamp};

/// Speed where the map has no route: 18 km/h, along 1.3 times the great-circle distance.
const UNMAPPED_M_S: f64 = 5.0;
const UNMAPPED_DETOUR: f64 = 1.3;
/// The speed is averaged over this time.
const SPEED_INTERVAL: TimeDelta = TimeDelta::seconds(2);

/// The position, heading and speed of a driver.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Motion {
    pub at: Point,
    /// Degrees clockwise from north, from 0 to 359.
    pub heading_deg: u16,
    /// Centimetres per second.
    pub speed_cm_s: u32,
}

impl Motion {
    /// A driver who stands at this place.
    pub const fn standing(at: Point, heading_deg: u16) -> Self {
        Self {
            at,
            heading_deg,
            speed_cm_s: 0,
        }
    }

    /// The starting point of a new route. A moving driver cannot turn before the next corner.
    pub fn start(self) -> Origin {
        let movement = Movement {
            heading_deg: self.heading_deg,
            age_s: 0.0,
        };
        Origin {
            at: self.at,
            movement: (self.speed_cm_s > 0).then_some(movement),
        }
    }
}

#[derive(Debug, Clone, PartialEq)]
pub struct Drive {
    route: Route,
    to: Point,
    began: Timestamp,
    seconds: f64,
}

impl Drive {
    /// Starts a drive. It takes `seconds` or, without them, the time that the street graph gives.
    pub fn begin(
        roads: &dyn RoadTimes,
        from: Origin,
        to: Point,
        hour: HourOfWeek,
        began: Timestamp,
        seconds: Option<f64>,
    ) -> Self {
        let route = roads
            .route_from(from, to, hour)
            .unwrap_or_else(|| straight(from.at, to));
        let seconds = seconds.unwrap_or_else(|| route.leg().seconds).max(1.0);
        Self {
            route,
            to,
            began,
            seconds,
        }
    }

    /// The car has not moved in this time.
    pub(crate) fn pause(&mut self, time: std::ops::Range<Timestamp>) {
        self.began += (time.end - time.start.max(self.began)).max(TimeDelta::zero());
    }

    pub fn ends(&self) -> Timestamp {
        self.began + TimeDelta::microseconds((self.seconds * 1e6) as i64)
    }

    /// The distance driven so far, in metres.
    pub fn driven_m(&self, now: Timestamp) -> f64 {
        let elapsed = (now - self.began).as_seconds_f64() / self.seconds;
        self.route.leg().metres * elapsed.clamp(0.0, 1.0)
    }

    pub fn at(&self, now: Timestamp) -> Point {
        if now >= self.ends() {
            return self.to;
        }
        self.route.at(self.elapsed_route_s(now))
    }

    /// The position, heading and speed at this time.
    pub fn motion(&self, now: Timestamp) -> Motion {
        let here = self.at(now);
        let there = self.at(now + SPEED_INTERVAL);
        let metres = here.distance_m(there);
        // The heading follows the street, even just before a corner.
        let segment = self.route.segment_at(self.elapsed_route_s(now));
        Motion {
            at: here,
            heading_deg: segment.map_or(0, |[from, to]| from.heading_deg(to)),
            speed_cm_s: (metres / SPEED_INTERVAL.as_seconds_f64() * 100.0) as u32,
        }
    }

    /// The elapsed part of the route, in seconds of the street graph.
    fn elapsed_route_s(&self, now: Timestamp) -> f64 {
        let elapsed = (now - self.began).as_seconds_f64().max(0.0);
        elapsed / self.seconds * self.route.leg().seconds
    }
}

fn straight(from: Point, to: Point) -> Route {
    let metres = from.distance_m(to) * UNMAPPED_DETOUR;
    Route::straight(
        from,
        to,
        Leg {
            seconds: metres / UNMAPPED_M_S,
            metres,
        },
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A map without streets.
    struct Nowhere;

    impl RoadTimes for Nowhere {
        fn leg(&self, _: Point, _: Point, _: HourOfWeek) -> Option<Leg> {
            None
        }
        fn legs_to(&self, from: &[Point], _: Point, _: HourOfWeek) -> Vec<Option<Leg>> {
            vec![None; from.len()]
        }
        fn route(&self, _: Point, _: Point, _: HourOfWeek) -> Option<Route> {
            None
        }
    }

    fn point(lat: f64, lon: f64) -> Point {
        Point::from_degrees(lat, lon).unwrap()
    }

    #[test]
    fn a_drive_goes_from_its_start_to_exactly_its_end() {
        let from = point(37.77, -122.42);
        let to = point(37.78, -122.42);
        let began = Timestamp::from_timestamp(1_000, 0).unwrap();
        let hour = HourOfWeek::of_day(5, 17);
        let drive = Drive::begin(
            &Nowhere,
            Origin::standing(from),
            to,
            hour,
            began,
            Some(100.0),
        );
        assert_eq!(drive.at(began - TimeDelta::seconds(5)), from);
        assert_eq!(
            drive.at(began + TimeDelta::seconds(50)),
            from.toward(to, 0.5)
        );
        assert_eq!(drive.at(drive.ends()), to);
        assert_eq!(drive.ends(), began + TimeDelta::seconds(100));
        let half_m = drive.driven_m(began + TimeDelta::seconds(50));
        assert!((half_m * 2.0 - drive.driven_m(drive.ends())).abs() < 1.0);
        let motion = drive.motion(began + TimeDelta::seconds(50));
        assert_eq!(motion.heading_deg, 0);
        assert!((1_000..1_200).contains(&motion.speed_cm_s), "{motion:?}");
    }

    #[test]
    fn headings_are_clockwise_from_north() {
        let here = point(37.77, -122.42);
        assert_eq!(here.heading_deg(point(37.77, -122.41)), 90);
        assert_eq!(here.heading_deg(point(37.76, -122.42)), 180);
        assert_eq!(here.heading_deg(point(37.77, -122.43)), 270);
        assert_eq!(here.heading_deg(here), 0);
    }
}
