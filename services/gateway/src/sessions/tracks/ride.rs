//! Measures a ride: its distance, the parts without positions, and where it ends.
//!
//! Where positions are missing, the route along the streets counts, and where that is unknown too,
//! the straight line. So every ride gets a distance, and missing positions never add a detour.

use chrono::TimeDelta;
use futures::future::join_all;
use hexcab_chassis::deadline;
use hexcab_proto::{
    convert,
    pricing::v1::GetRouteRequest,
    trip::v1::{TrackEvidence, TrackFinding, Trip},
};
use hexcab_track::{Fix, Gap, Track, TrackPoint, can_drive};
use hexcab_types::{DriverId, Point, Timestamp};

use super::{ListedPositions, PATIENCE, count_faked, list_positions, metered_positions, seconds};
use crate::{call, peers::Peers, views::instant};

/// A position that is this much older than the start of a ride still belongs to it.
const EARLY: TimeDelta = TimeDelta::seconds(5);
/// Fewer positions cannot tell a jump from a drive. The ride then goes from the pickup to the car.
const POSITIONS_MIN: usize = 3;
/// The track lacks its beginning if it begins this late and this far from the pickup.
const LATE_MS: i64 = 20_000;
/// The same for a track of which a part could not be read. Phones report more often.
const PARTIAL_LATE_MS: i64 = 5_000;
const AT_PICKUP_M: f64 = 100.0;
/// In a longer silence, a car can have driven somewhere and back.
const STANDING_MAX_MS: i64 = 120_000;
/// Location accepts positions that are this far in the future.
const AHEAD_MS: i64 = 1_000;
/// A car that has arrived and starts its ride farther away has left with the rider, in metres.
const FORGOTTEN_START_M: f64 = 500.0;
/// Smoothing moves the last position by less than this, in metres.
const UNREACHED_MIN_M: f64 = 200.0;
/// A break in the track counts as missing for the time that a car in town needs for it.
const BREAK_MS_PER_M: f64 = 125.0;
/// A car that is farther from the pickup has a wrong position, in metres. Phones without a GPS fix
/// send 0, 0.
const RIDE_MAX_M: f64 = 500_000.0;
/// Only the longest gaps get a route, because each is a call to pricing.
const ROUTES_MAX: usize = 16;
/// A ride ends far from its destination at the first distance, and at the second if that is a
/// quarter of the quoted one. Metres.
const FAR_M: f64 = 2_000.0;
const FAR_OF_SHORT_RIDE_M: f64 = 500.0;

/// Whether the driven distance decides the price or the tax of a ride.
pub fn is_metered_by_track(trip: &Trip) -> bool {
    trip.has_no_destination || trip.meter.as_ref().is_some_and(|meter| meter.is_by_way)
}

/// Location has the positions of a ride from this time on.
pub(super) fn track_start(trip: &Trip) -> Option<Timestamp> {
    Some(instant(trip.start_time)? - EARLY)
}

/// Measures a ride in progress up to `now`, which can be the time of a late tap. `car` is the
/// position that the driver's app states, if it does.
pub async fn measure(
    peers: &Peers,
    trip: &Trip,
    car: Option<Point>,
    now: Timestamp,
) -> TrackEvidence {
    let (Ok(pickup), Some(since)) = (convert::point(trip.pickup, ""), track_start(trip)) else {
        return Ride::default().evidence(trip, 0.0);
    };
    let listed = positions(peers, trip, since).await;
    let mut positions = listed.fixes;
    positions.retain(|fix| fix.recorded_ms <= now.timestamp_millis() + AHEAD_MS);
    let car = match car {
        None if positions.len() < POSITIONS_MIN => last_position(peers, trip).await,
        car => car,
    };
    let start = Fix::new(pickup, (since + EARLY).timestamp_millis());
    let mut ride = Ride::new(start, positions, car, now.timestamp_millis());
    if listed.is_partial {
        ride.add_unread_start(start);
    }
    if trip.arrive_time != trip.start_time {
        ride.add_forgotten_start(start);
    }
    let mut detours_m = 0.0;
    if is_metered_by_track(trip) {
        ride.gaps
            .sort_by(|a, b| b.straight_m().total_cmp(&a.straight_m()));
        let longest = &ride.gaps[..ride.gaps.len().min(ROUTES_MAX)];
        let routes_m = join_all(longest.iter().map(|gap| route_m(peers, &trip.city, gap))).await;
        for (gap, route_m) in longest.iter().zip(routes_m) {
            ride.distance_m += gap.detour_m(route_m);
            if gap.is_silence {
                detours_m += gap.detour_m(route_m);
            }
        }
    }
    ride.evidence(trip, detours_m)
}

/// The positions of a ride in progress.
pub(super) async fn positions(peers: &Peers, trip: &Trip, since: Timestamp) -> ListedPositions {
    if is_metered_by_track(trip) {
        metered_positions(peers, &trip.driver, since).await
    } else {
        list_positions(peers, &trip.driver, since).await
    }
}

pub(super) async fn last_position(peers: &Peers, trip: &Trip) -> Option<Point> {
    let driver = DriverId::from_name(&trip.driver).ok()?;
    let last = deadline::scope(peers.patience(PATIENCE), peers.driver_position(driver))
        .await
        .ok()?;
    convert::point(last.position, "")
        .ok()
        .filter(|_| !last.doubtful)
}

/// 0 if the route is unknown.
async fn route_m(peers: &Peers, city: &str, gap: &Gap) -> f64 {
    let request = GetRouteRequest {
        city: city.to_owned(),
        start: Some(gap.from.point.into()),
        end: Some(gap.to.point.into()),
        ..GetRouteRequest::default()
    };
    let route = call!(peers.pricing, get_route(request)).await;
    let line: Vec<Point> = route
        .map_or_else(|_| Vec::new(), |route| route.line)
        .into_iter()
        .filter_map(|at| convert::point(Some(at), "").ok())
        .collect();
    line.windows(2)
        .map(|step| step[0].distance_m(step[1]))
        .sum()
}

#[derive(Debug, Default)]
struct Ride {
    distance_m: f64,
    gaps: Vec<Gap>,
    /// Where the car is, if that is known.
    end: Option<Point>,
    /// Where the track begins, unless a gap leads there.
    first: Option<Fix>,
    /// The time without positions that is in no gap.
    silent_ms: i64,
    faked_positions: i32,
}

impl Ride {
    fn new(start: Fix, positions: Vec<Fix>, car: Option<Point>, now_ms: i64) -> Self {
        let mut ride = Self {
            faked_positions: count_faked(&positions),
            ..Self::default()
        };
        // An app states the position of its last ping, without saying how bad that is.
        let is_believed = |car: &Point| {
            let is_bad = |fix: &Fix| !fix.quality.is_usable() && fix.point.distance_m(*car) < 1.0;
            car.distance_m(start.point) < RIDE_MAX_M && !positions.iter().any(is_bad)
        };
        let car = car.filter(is_believed).map(|car| Fix::new(car, now_ms));
        let usable = positions.iter().filter(|fix| fix.quality.is_usable());
        if usable.count() < POSITIONS_MIN {
            ride.end = car.map(|car| car.point);
            match car {
                Some(car) => ride.add_gap(start, car),
                None => ride.silent_ms = now_ms - start.recorded_ms,
            }
            return ride;
        }
        let track = track_to(&positions, car);
        let first = Fix::new(track.points[0].point, track.points[0].recorded_ms);
        if first.recorded_ms - start.recorded_ms > LATE_MS && can_drive(&start, &first) {
            ride.add_gap(start, first);
        } else {
            ride.first = Some(first);
        }
        ride.end = track.current(now_ms).map(|end| end.point);
        let last = track.points[track.points.len() - 1];
        let tail_ms = now_ms - last.recorded_ms;
        if ride.end.is_none() || (tail_ms > LATE_MS && last.quality.is_driving()) {
            ride.silent_ms += tail_ms;
        }
        ride.silent_ms += ((track.breaks_m() + unreached_m(&track, car)) * BREAK_MS_PER_M) as i64;
        ride.distance_m += track.distance_m;
        ride.gaps.extend(track.gaps);
        ride
    }

    /// A replica of location that restarts while its store is down has only the positions since.
    fn add_unread_start(&mut self, start: Fix) {
        let late = self.first.take_if(|first| {
            first.recorded_ms - start.recorded_ms > PARTIAL_LATE_MS && can_drive(&start, first)
        });
        if let Some(first) = late {
            self.add_gap(start, first);
        }
    }

    fn add_forgotten_start(&mut self, start: Fix) {
        if let Some(first) = self.first
            && (FORGOTTEN_START_M..RIDE_MAX_M).contains(&first.point.distance_m(start.point))
        {
            self.add_gap(start, first);
        }
    }

    fn add_gap(&mut self, from: Fix, to: Fix) {
        let gap = Gap {
            from: TrackPoint::from(from),
            to: TrackPoint::from(to),
            is_silence: true,
        };
        if gap.straight_m() > AT_PICKUP_M {
            self.distance_m += gap.straight_m();
            self.gaps.push(gap);
        } else if gap.duration_ms() > STANDING_MAX_MS {
            self.silent_ms += gap.duration_ms();
        }
    }

    /// `detours_m` is what routes have added to the straight lines across silences.
    fn evidence(&self, trip: &Trip, detours_m: f64) -> TrackEvidence {
        let silences = || self.gaps.iter().filter(|gap| gap.is_silence);
        let estimated_m = silences().map(Gap::straight_m).sum::<f64>() + detours_m;
        let missing_ms = silences().map(Gap::duration_ms).sum::<i64>() + self.silent_ms;
        let dropoff = convert::point(trip.dropoff, "")
            .ok()
            .filter(|_| !trip.has_no_destination);
        let left_m = self
            .end
            .zip(dropoff)
            .map(|(end, dropoff)| end.distance_m(dropoff));
        let is_by_track = trip.meter.as_ref().is_some_and(|meter| meter.is_by_way);
        let finding = if is_by_track && (estimated_m > 0.0 || missing_ms > LATE_MS) {
            TrackFinding::Estimated
        } else if trip.meter.is_none() && left_m.is_some_and(|left_m| is_far(left_m, trip)) {
            TrackFinding::EndedFar
        } else if self.end.is_none() && !is_by_track {
            TrackFinding::NoPositions
        } else {
            TrackFinding::Measured
        };
        TrackEvidence {
            finding: finding.into(),
            driven_m: self.distance_m.round() as i32,
            estimated_m: estimated_m.round() as i32,
            missing_s: seconds(missing_ms),
            distance_m: left_m.map(|left_m| left_m.round() as i32),
            faked_positions: self.faked_positions,
            ..TrackEvidence::default()
        }
    }
}

/// The track up to the position that the app states.
fn track_to(positions: &[Fix], car: Option<Fix>) -> Track {
    let track = Track::new(positions.iter().copied().chain(car));
    let Some(car) = car.filter(|_| unreached_m(&track, car) > 0.0) else {
        return track;
    };
    // It takes two positions to end a freeze, and none follows the end of a ride.
    let again = Fix::new(car.point, car.recorded_ms + AHEAD_MS);
    let earlier = positions
        .iter()
        .filter(|fix| fix.recorded_ms < car.recorded_ms);
    Track::new(earlier.copied().chain([car, again]))
}

/// How far the track ends from the stated position, if it has dropped that as a jump.
fn unreached_m(track: &Track, car: Option<Fix>) -> f64 {
    car.zip(track.points.last())
        .map(|(car, last)| car.point.distance_m(last.point))
        .filter(|metres| *metres > UNREACHED_MIN_M)
        .unwrap_or_default()
}

fn is_far(left_m: f64, trip: &Trip) -> bool {
    left_m >= (f64::from(trip.trip_distance_m) / 4.0).clamp(FAR_OF_SHORT_RIDE_M, FAR_M)
}

#[cfg(test)]
mod tests {
    use TrackFinding::{EndedFar, Estimated, Measured, NoPositions};
    use hexcab_proto::trip::v1::Meter;
    use hexcab_track::Quality;

    use super::*;

    fn north(metres: i64) -> Point {
        Point::from_degrees(37.77 + metres as f64 / 111_195.0, -122.42).unwrap()
    }

    /// The positions of these seconds of a drive to the north at 10 m/s.
    fn drive(seconds: impl Iterator<Item = i64>) -> Vec<Fix> {
        let reported = seconds.filter(|second| second % 4 == 0);
        reported
            .map(|second| Fix::new(north(second * 10), second * 1_000))
            .collect()
    }

    /// The finding after 400 s, and the whole and the estimated distance in hundreds of metres.
    fn measure(trip: &Trip, positions: Vec<Fix>, car: Option<Point>) -> (TrackFinding, i32, i32) {
        let ride = Ride::new(Fix::new(north(0), 0), positions, car, 400_000);
        let evidence = ride.evidence(trip, 0.0);
        let hundreds = |metres: i32| (metres + 50) / 100;
        (
            evidence.finding(),
            hundreds(evidence.driven_m),
            hundreds(evidence.estimated_m),
        )
    }

    #[test]
    fn the_parts_of_a_metered_ride_without_positions_are_estimated() {
        let trip = Trip {
            has_no_destination: true,
            meter: Some(Meter {
                is_by_way: true,
                ..Meter::default()
            }),
            ..Trip::default()
        };
        let end = Some(north(4_000));
        let mut frozen = drive(0..=200);
        frozen.extend((51..=100).map(|step| Fix::new(north(2_000), step * 4_000)));
        let mut to_mast = drive(0..=340);
        to_mast.push(Fix {
            quality: Quality::new(3_000, 0, false),
            ..Fix::new(north(6_000), 396_000)
        });
        for (case, positions, car, expected) in [
            ("whole", drive(0..400), end, (Measured, 40, 0)),
            (
                "tunnel",
                drive((0..=100).chain(200..400)),
                end,
                (Estimated, 40, 10),
            ),
            ("late", drive(100..400), end, (Estimated, 40, 10)),
            ("only the end", Vec::new(), end, (Estimated, 40, 40)),
            ("dead phone", drive(0..=200), None, (Estimated, 20, 0)),
            ("nothing", Vec::new(), None, (Estimated, 0, 0)),
            (
                "ends with a jump",
                drive(0..400),
                Some(north(9_000)),
                (Estimated, 40, 0),
            ),
            ("frozen to the end", frozen, end, (Estimated, 40, 20)),
            (
                "ends at a mast",
                to_mast,
                Some(north(6_000)),
                (Measured, 34, 0),
            ),
            (
                "no fix",
                Vec::new(),
                Point::from_e7(0, 0).ok(),
                (Estimated, 0, 0),
            ),
        ] {
            assert_eq!(measure(&trip, positions, car), expected, "{case}");
        }
    }

    #[test]
    fn a_start_far_from_the_pickup_adds_the_way_there_as_an_estimate() {
        let start = Fix::new(north(0), 300_000);
        let mut ride = Ride::new(start, drive(300..=400), None, 400_000);
        ride.add_forgotten_start(start);
        let evidence = ride.evidence(&Trip::default(), 0.0);
        assert!(
            (evidence.driven_m - 4_000).abs() < 20 && (evidence.estimated_m - 3_000).abs() < 20
        );
    }

    #[test]
    fn a_start_that_could_not_be_read_is_estimated_once() {
        let start = Fix::new(north(0), 0);
        for (first_s, estimated_m) in [(0, 0), (4, 0), (16, 160), (100, 1_000)] {
            let mut ride = Ride::new(start, drive(first_s..=400), None, 400_000);
            ride.add_unread_start(start);
            ride.add_forgotten_start(start);
            let evidence = ride.evidence(&Trip::default(), 0.0);
            assert!((evidence.driven_m - 4_000).abs() < 60, "{evidence:?}");
            assert!(
                (evidence.estimated_m - estimated_m).abs() < 20,
                "{evidence:?}"
            );
        }
    }

    #[test]
    fn a_ride_with_a_fixed_price_must_end_near_its_destination() {
        for (dropoff_m, positions, car, expected) in [
            (4_400, drive(0..400), None, Measured),
            (6_100, drive(0..400), None, EndedFar),
            // The track counts, and not what the app states.
            (9_000, drive(0..400), Some(north(9_000)), EndedFar),
            (9_000, Vec::new(), Some(north(500)), EndedFar),
            (9_000, Vec::new(), None, NoPositions),
        ] {
            let trip = Trip {
                dropoff: Some(north(dropoff_m).into()),
                trip_distance_m: dropoff_m as i32,
                ..Trip::default()
            };
            assert_eq!(measure(&trip, positions, car).0, expected, "{dropoff_m} m");
        }
    }
}
