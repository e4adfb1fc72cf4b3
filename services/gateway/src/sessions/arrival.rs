//! Estimates when a driver arrives: at the pickup, and during the ride at the destination, with the
//! stops on the way and their waiting times.
//!
//! Nobody reports that a stop is done. The part of the ride on which the car is follows from its
//! position and from the time since the start, which tells the way back from the way there.

use hexcab_proto::{
    convert,
    trip::v1::{State, Trip},
};
use hexcab_road::Origin;
use hexcab_types::{Point, Timestamp};

use crate::{
    cities::ShownCities,
    views::{PointView, instant},
};

/// How much a second of difference to the planned time counts, against a second of detour. Traffic
/// makes the time less certain than the position.
const PLAN_WEIGHT: f64 = 0.25;

/// Where the driver of a trip drives to.
#[derive(Debug, Clone, PartialEq)]
pub struct NextStop {
    city: String,
    /// The points to drive to, in order. The last one is the pickup or the destination.
    points: Vec<Waypoint>,
    /// Where and when a ride with stops began.
    start: Option<(Point, Timestamp)>,
}

#[derive(Debug, Clone, Copy, PartialEq)]
struct Waypoint {
    at: Point,
    wait_s: f64,
}

impl NextStop {
    /// The next stop of a trip; none if its driver does not drive, or has no destination.
    pub fn from_trip(trip: &Trip) -> Option<Self> {
        let (stops, end) = match trip.state() {
            State::EnRoute => (&[][..], trip.pickup),
            State::InProgress if !trip.has_no_destination => (&trip.stops[..], trip.dropoff),
            State::Unspecified
            | State::Scheduled
            | State::Requested
            | State::Offered
            | State::Arrived
            | State::InProgress
            | State::Completed
            | State::Cancelled
            | State::Expired => return None,
        };
        let waypoint = |at, wait_s: i32| {
            Some(Waypoint {
                at: convert::point(at, "").ok()?,
                wait_s: f64::from(wait_s),
            })
        };
        let points = stops.iter().map(|stop| waypoint(stop.point, stop.wait_s));
        let pickup = convert::point(trip.pickup, "").ok();
        Some(Self {
            city: trip.city.clone(),
            points: points.chain([waypoint(end, 0)]).collect::<Option<_>>()?,
            start: pickup
                .zip(instant(trip.start_time))
                .filter(|_| !stops.is_empty()),
        })
    }

    pub fn city(&self) -> &str {
        &self.city
    }

    /// The time from a position to the pickup or the destination, in seconds.
    pub fn eta_s(&self, cities: &ShownCities, from: PointView, now: Timestamp) -> Option<i32> {
        self.arrival_s(cities, from, None, 0, now)
    }

    /// Like [`Self::eta_s`], with the heading of a moving car and the age of its position.
    pub(crate) fn arrival_s(
        &self,
        cities: &ShownCities,
        at: PointView,
        heading_deg: Option<u32>,
        age_ms: i32,
        now: Timestamp,
    ) -> Option<i32> {
        let car = Origin::car(at.point("").ok()?, heading_deg, age_ms);
        let drive_s = |from, to| cities.driving_time_s(&self.city, from, to, now);
        let (next, later) = self.ahead(car.at, now, &drive_s).split_first()?;
        let first_s = cities.arrival_s(&self.city, car, next.at, now) + next.wait_s;
        Some((first_s + time_s(next.at, later, &drive_s)).round() as i32)
    }

    /// The points that the car has not reached yet.
    fn ahead(
        &self,
        car: Point,
        now: Timestamp,
        drive_s: &impl Fn(Point, Point) -> f64,
    ) -> &[Waypoint] {
        let Some((pickup, started_at)) = self.start else {
            return &self.points;
        };
        let planned_left_s =
            time_s(pickup, &self.points, drive_s) - (now - started_at).as_seconds_f64();
        let misfit_s = |next: usize| {
            let from = next.checked_sub(1).map_or(pickup, |at| self.points[at].at);
            let to = self.points[next].at;
            let detour_s = drive_s(from, car) + drive_s(car, to) - drive_s(from, to);
            let left_s = time_s(car, &self.points[next..], drive_s);
            (left_s - planned_left_s)
                .abs()
                .mul_add(PLAN_WEIGHT, detour_s)
        };
        let parts = (0..self.points.len()).map(|next| (next, misfit_s(next)));
        let best = parts.min_by(|a, b| a.1.total_cmp(&b.1));
        &self.points[best.map_or(0, |best| best.0)..]
    }
}

/// The points to which a car still drives: the pickup, or the stops that are left and the
/// destination.
pub fn points_ahead(trip: &Trip, cities: &ShownCities, car: Point, now: Timestamp) -> Vec<Point> {
    let Some(next) = NextStop::from_trip(trip) else {
        return Vec::new();
    };
    let drive_s = |from, to| cities.driving_time_s(&trip.city, from, to, now);
    let ahead = next.ahead(car, now, &drive_s);
    ahead.iter().map(|point| point.at).collect()
}

/// The driving and waiting time through these points.
fn time_s(mut from: Point, points: &[Waypoint], drive_s: &impl Fn(Point, Point) -> f64) -> f64 {
    let mut total_s = 0.0;
    for point in points {
        total_s += drive_s(from, point.at) + point.wait_s;
        from = point.at;
    }
    total_s
}

#[cfg(test)]
mod tests {
    use hexcab_proto::{convert::to_timestamp, trip::v1::Stop};

    use super::*;

    fn north(metres: f64) -> Point {
        Point::from_degrees(metres / 111_195.0, 0.0).unwrap()
    }

    fn second(second: i64) -> Timestamp {
        Timestamp::from_timestamp(1_700_000_000 + second, 0).unwrap()
    }

    fn trip(state: State) -> Trip {
        Trip {
            state: state.into(),
            pickup: Some(north(1_000.0).into()),
            dropoff: Some(north(3_000.0).into()),
            start_time: Some(to_timestamp(second(0))),
            ..Trip::default()
        }
    }

    /// The time that is left at 10 m/s.
    fn left_s(trip: &Trip, car_m: f64, now_s: i64) -> Option<i64> {
        let drive_s = |from: Point, to| from.distance_m(to) / 10.0;
        let next = NextStop::from_trip(trip)?;
        let ahead = next.ahead(north(car_m), second(now_s), &drive_s);
        Some(time_s(north(car_m), ahead, &drive_s).round() as i64)
    }

    #[test]
    fn a_driver_drives_to_the_pickup_and_then_to_the_destination() {
        assert_eq!(left_s(&trip(State::EnRoute), 0.0, 0), Some(100));
        assert_eq!(left_s(&trip(State::Arrived), 0.0, 0), None);
        assert_eq!(left_s(&trip(State::InProgress), 0.0, 0), Some(300));
        assert_eq!(left_s(&trip(State::Completed), 0.0, 0), None);
        let open = Trip {
            has_no_destination: true,
            ..trip(State::InProgress)
        };
        assert_eq!(left_s(&open, 0.0, 0), None);
    }

    #[test]
    fn the_way_back_from_a_stop_is_not_taken_for_the_way_there() {
        let pharmacy = Stop {
            point: Some(north(4_000.0).into()),
            wait_s: 600,
            place: None,
            arrive_time: None,
            leave_time: None,
        };
        let there_and_back = Trip {
            stops: vec![pharmacy],
            dropoff: Some(north(1_000.0).into()),
            ..trip(State::InProgress)
        };
        assert_eq!(left_s(&there_and_back, 2_000.0, 130), Some(200 + 600 + 300));
        assert_eq!(left_s(&there_and_back, 2_000.0, 1_000), Some(100));
    }
}
