//! Finds out whether a driver has done their part at the pickup: driven there, and waited. Only
//! then does a no-show or a cancellation cost the rider a fee.

use chrono::TimeDelta;
use hexcab_proto::{
    convert,
    trip::v1::{State, TrackEvidence, TrackFinding, Trip},
};
use hexcab_road::Origin;
use hexcab_track::{Fix, Presence, Track, TrackPoint};
use hexcab_types::{Point, Timestamp, TripId};

use super::{count_faked, live_positions, seconds};
use crate::{sessions::driver::DriverContext, views::instant};

/// The driver must have been at the pickup for this share of the time until a no-show.
const WAITED_SHARE_MIN: f64 = 0.8;
/// The time to the pickup must have fallen by this share of the time that has passed. In a traffic
/// jam it falls more slowly than the clock runs.
const PROGRESS_SHARE_MIN: f64 = 0.2;
/// A shorter track does not show where the car is heading, in seconds.
const APPROACH_MIN_S: f64 = 20.0;
/// Slower changes of a position can be noise, and in a longer gap the car can have turned.
const HEADING_SPEED_MIN_M_S: f64 = 3.0;
const HEADING_GAP_MAX_S: f64 = 15.0;
/// After a shorter wait, the start of a ride does not read the positions. That is most rides.
const CHECKED_WAIT: TimeDelta = TimeDelta::seconds(60);
/// For a trip of a city whose rules this gateway does not have, in metres.
const USUAL_GEOFENCE_M: u32 = 150;

/// What ends the trip.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Occasion {
    /// The driver must have waited long enough.
    NoShow,
    /// It is enough that the car is at the pickup now.
    Cancellation,
}

/// The evidence about a trip as it is now; `None` if it has no driver or its ride has begun.
pub async fn check(
    context: &DriverContext,
    id: TripId,
    occasion: Occasion,
) -> Option<TrackEvidence> {
    match context.peers.get_trip(id).await {
        Ok(trip) => check_trip(context, &trip, occasion).await,
        // The command itself gets the error, unless it has passed by then.
        Err(_) => Some(TrackEvidence {
            finding: TrackFinding::NoPositions.into(),
            ..TrackEvidence::default()
        }),
    }
}

/// The evidence for the start of a ride, if the car has left the pickup while it was waiting.
pub(crate) async fn check_waiting(
    context: &DriverContext,
    id: TripId,
    until: Timestamp,
) -> Option<TrackEvidence> {
    let arrived_at = context.trip_cache.get(id)?.arrived_at?;
    if until - arrived_at < CHECKED_WAIT {
        return None;
    }
    let trip = context.peers.get_trip(id).await.ok()?;
    let mut evidence = check_trip_at(context, &trip, Occasion::NoShow, until).await?;
    evidence.set_finding(TrackFinding::DidNotWait);
    Some(evidence).filter(|evidence| evidence.away_s > 0)
}

pub async fn check_trip(
    context: &DriverContext,
    trip: &Trip,
    occasion: Occasion,
) -> Option<TrackEvidence> {
    check_trip_at(context, trip, occasion, context.clock.now()).await
}

async fn check_trip_at(
    context: &DriverContext,
    trip: &Trip,
    occasion: Occasion,
    now: Timestamp,
) -> Option<TrackEvidence> {
    if ![State::EnRoute, State::Arrived].contains(&trip.state()) {
        return None;
    }
    let city = context.cities.get(&trip.city);
    let geofence_m = city.map_or(USUAL_GEOFENCE_M, |city| city.rules().trip.pickup_geofence_m);
    let fixes = live_positions(&context.peers, &trip.driver, instant(trip.accept_time)?).await;
    let pickup = Pickup {
        point: convert::point(trip.pickup, "pickup").ok()?,
        radius_m: geofence_m.into(),
        booked_for: instant(trip.pickup_time),
        waiting: instant(trip.arrive_time).zip(instant(trip.no_show_time)),
        now,
    };
    let drive_s = |car| {
        context
            .cities
            .arrival_s(&trip.city, car, pickup.point, pickup.now)
    };
    Some(pickup.evidence(fixes, occasion, drive_s))
}

struct Pickup {
    point: Point,
    radius_m: f64,
    booked_for: Option<Timestamp>,
    /// When the driver reported the arrival, and from when they can report a no-show.
    waiting: Option<(Timestamp, Timestamp)>,
    now: Timestamp,
}

impl Pickup {
    /// `drive_s` is the driving time from a position to the pickup.
    fn evidence(
        &self,
        fixes: Vec<Fix>,
        occasion: Occasion,
        drive_s: impl Fn(Origin) -> f64,
    ) -> TrackEvidence {
        let faked_positions = count_faked(&fixes);
        let track = Track::new(fixes);
        let car = track.current(self.now.timestamp_millis());
        let is_there = car.map(|car| car.is_near(self.point, self.radius_m));
        let (finding, presence) = match self.waiting {
            None => (
                self.approach(&track, is_there, drive_s),
                Presence::default(),
            ),
            Some((arrived_at, no_show_from)) => {
                // A driver who is early for a booked ride need not wait at the door.
                let since_ms = arrived_at
                    .max(self.booked_for.unwrap_or(arrived_at))
                    .timestamp_millis();
                let during_ms = since_ms..self.now.timestamp_millis();
                let presence = track.presence(self.point, self.radius_m, during_ms);
                let due_ms = no_show_from.timestamp_millis() - since_ms;
                let is_there = is_there.filter(|_| occasion == Occasion::Cancellation);
                (wait(presence, due_ms, is_there), presence)
            }
        };
        TrackEvidence {
            finding: finding.into(),
            distance_m: car.map(|car| car.point.distance_m(self.point).round() as i32),
            waited_s: seconds(presence.there_ms),
            away_s: seconds(presence.away_ms),
            faked_positions,
            ..TrackEvidence::default()
        }
    }

    /// Driving times count and not distances, because the route can begin away from the pickup.
    fn approach(
        &self,
        track: &Track,
        is_there: Option<bool>,
        drive_s: impl Fn(Origin) -> f64,
    ) -> TrackFinding {
        let (Some(is_there), [first, .., last] | [first @ last]) = (is_there, &*track.points)
        else {
            return TrackFinding::NoPositions;
        };
        let left_s = drive_s(Origin::car(
            last.point,
            track.points.last_chunk().and_then(heading_deg),
            0,
        ));
        let is_in_time = self
            .booked_for
            .is_some_and(|at| (at - self.now).as_seconds_f64() >= left_s);
        let passed_s = (last.recorded_ms - first.recorded_ms) as f64 / 1_000.0;
        if is_there || is_in_time {
            return TrackFinding::Approached;
        }
        if passed_s < APPROACH_MIN_S {
            return TrackFinding::NoPositions;
        }
        let first_s = drive_s(Origin::car(
            first.point,
            track.points.first_chunk().and_then(heading_deg),
            0,
        ));
        if first_s - left_s >= PROGRESS_SHARE_MIN * passed_s.min(first_s) {
            TrackFinding::Approached
        } else {
            TrackFinding::DidNotApproach
        }
    }
}

/// A stored track has no headings, so two positions give one if the car has clearly moved.
fn heading_deg([from, to]: &[TrackPoint; 2]) -> Option<u32> {
    let seconds = (to.recorded_ms - from.recorded_ms) as f64 / 1_000.0;
    let has_moved = from.point.distance_m(to.point) >= HEADING_SPEED_MIN_M_S * seconds;
    (has_moved && seconds <= HEADING_GAP_MAX_S).then(|| from.point.heading_deg(to.point).into())
}

/// `is_there` is set if it matters and is known whether the car is at the pickup now.
fn wait(presence: Presence, due_ms: i64, is_there: Option<bool>) -> TrackFinding {
    let needed_ms = (WAITED_SHARE_MIN * due_ms as f64) as i64;
    if presence.there_ms >= needed_ms.max(1) || is_there == Some(true) {
        TrackFinding::Waited
    } else if presence.away_ms > due_ms - needed_ms || is_there == Some(false) {
        TrackFinding::DidNotWait
    } else {
        TrackFinding::NoPositions
    }
}

#[cfg(test)]
mod tests {
    use TrackFinding::{Approached, DidNotApproach, DidNotWait, NoPositions, Waited};
    use hexcab_track::Quality;

    use super::*;

    fn north(metres: f64) -> Point {
        Point::from_degrees(37.77 + metres / 111_195.0, -122.42).unwrap()
    }

    fn time(second: i64) -> Timestamp {
        Timestamp::from_timestamp(second, 0).unwrap()
    }

    /// A position every 4 s of five minutes, at this distance from the pickup.
    fn drive(metres: impl Fn(f64) -> f64) -> Vec<Fix> {
        (0..=75)
            .map(|step| {
                Fix::new(
                    north(metres(f64::from(step) * 4.0)),
                    i64::from(step) * 4_000,
                )
            })
            .collect()
    }

    fn pickup() -> Pickup {
        Pickup {
            point: north(0.0),
            radius_m: 150.0,
            booked_for: None,
            waiting: None,
            now: time(300),
        }
    }

    fn finding(pickup: &Pickup, fixes: Vec<Fix>, occasion: Occasion) -> TrackFinding {
        let drive_s = |car: Origin| car.at.distance_m(north(0.0)) / 8.0;
        pickup.evidence(fixes, occasion, drive_s).finding()
    }

    #[test]
    fn a_fee_at_the_pickup_needs_a_car_that_has_waited_there() {
        let arrived = Pickup {
            waiting: Some((time(0), time(300))),
            ..pickup()
        };
        let mut faked = drive(|_| 0.0);
        for fix in &mut faked {
            fix.quality = Quality::new(1, 0, true);
        }
        for (case, fixes, no_show, cancellation) in [
            ("waits", drive(|_| 60.0), Waited, Waited),
            (
                "jumps once",
                drive(|s| if s == 300.0 { 5e3 } else { 0.0 }),
                Waited,
                Waited,
            ),
            (
                "leaves at the end",
                drive(|s| (s - 270.0).max(0.0) * 10.0),
                Waited,
                Waited,
            ),
            ("drives on", drive(|s| s * 7.0), DidNotWait, DidNotWait),
            (
                "comes back",
                drive(|s| s.min(300.0 - s) * 7.0),
                DidNotWait,
                Waited,
            ),
            (
                "phone off",
                drive(|_| 0.0)[..3].to_vec(),
                NoPositions,
                NoPositions,
            ),
            ("faked", faked, NoPositions, NoPositions),
        ] {
            assert_eq!(
                finding(&arrived, fixes.clone(), Occasion::NoShow),
                no_show,
                "{case}"
            );
            assert_eq!(
                finding(&arrived, fixes, Occasion::Cancellation),
                cancellation,
                "{case}"
            );
        }
    }

    #[test]
    fn a_fee_before_the_arrival_needs_a_car_that_comes_nearer() {
        for (case, fixes, expected) in [
            ("comes", drive(|s| 4_000.0 - s * 8.0), Approached),
            ("in a jam", drive(|s| 4_000.0 - s * 2.0), Approached),
            ("is there", drive(|_| 50.0), Approached),
            ("stands", drive(|_| 4_000.0), DidNotApproach),
            ("drives away", drive(|s| 1_000.0 + s * 8.0), DidNotApproach),
            ("has no phone", Vec::new(), NoPositions),
        ] {
            assert_eq!(
                finding(&pickup(), fixes, Occasion::Cancellation),
                expected,
                "{case}"
            );
        }
        let booked = Pickup {
            booked_for: Some(time(900)),
            ..pickup()
        };
        let standing = drive(|_| 4_000.0);
        assert_eq!(
            finding(&booked, standing, Occasion::Cancellation),
            Approached
        );
    }
}
