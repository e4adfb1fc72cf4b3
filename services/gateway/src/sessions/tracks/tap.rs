//! Finds out when a driver took a step that may have waited in a dead spot.
//!
//! The phone's time is evidence. It gets the same correction as the phone's positions, and the track
//! can move it to a later time, never to an earlier one.

use hexcab_proto::{convert, trip::v1::Trip};
use hexcab_track::{Track, TrackPoint};
use hexcab_types::{Point, Timestamp};

use super::list_positions;
use crate::{
    peers::Peers,
    sessions::driver::{command::Step, driven},
    views::instant,
};

/// Times that differ by less agree, given the error of a clock's correction and the interval of
/// positions.
const TOLERANCE_MS: i64 = 20_000;
/// A car within this distance is at the place of the step. It exceeds the usual geofence.
const AT_PLACE_M: f64 = 300.0;
/// A slower car waits, in metres per second.
const MOVING_M_S: f64 = 2.0;
/// A car that needs longer to leave the pickup is circling the block.
const LEAVING_MAX_MS: i64 = 120_000;

#[derive(Debug, Clone, Copy)]
pub(crate) struct Tap {
    pub(crate) at: Timestamp,
    /// Whether the phone says that the step has waited.
    pub(crate) is_delayed: bool,
    /// Whether the trip or the track contradicts the phone's time, or a meter rests on it alone.
    pub(crate) is_doubtful: bool,
}

/// `None` for a step that always counts from its arrival. `phone_ms` is the time that the app states.
pub(crate) async fn date(
    peers: &Peers,
    trip: &Trip,
    driver: &str,
    step: &Step,
    phone_ms: i64,
    now: Timestamp,
) -> Option<Tap> {
    let place = match step {
        Step::Arrive { .. } | Step::Start { .. } => convert::point(trip.pickup, "").ok(),
        Step::Complete(completion) => completion.position,
        Step::Accept { .. } | Step::Decline { .. } | Step::Release | Step::NoShow => return None,
    };
    // A driver who has lost the trip meanwhile can still start it with the code.
    let last_step = trip.start_time.or(trip.arrive_time).or(trip.accept_time);
    let previous = instant(last_step.or(trip.create_time)).unwrap_or(now);
    let listed = list_positions(peers, driver, previous).await;
    let claimed_ms = phone_ms.saturating_add(i64::from(listed.clock_lag_s) * 1_000);
    let now_ms = now.timestamp_millis();
    let is_delayed = claimed_ms < now_ms - TOLERANCE_MS;
    let starts_meter = matches!(step, Step::Start { .. }) && driven::is_by_way(trip);
    let ends_meter = matches!(step, Step::Complete(_)) && driven::is_by_way(trip);
    // Without positions, a slow clock looks like a dead spot, and cuts off the end of the ride.
    let mut is_unseen = is_delayed && ends_meter && listed.fixes.is_empty();
    let at_ms = if is_delayed {
        let limits = Limits {
            previous_ms: previous.timestamp_millis(),
            place,
            starts_meter,
        };
        let track = Track::new(listed.fixes).points;
        is_unseen |= starts_meter && limits.misses_departure(&track, claimed_ms, now_ms);
        limits.apply(claimed_ms, &track).unwrap_or(now_ms)
    } else {
        claimed_ms
    };
    Some(Tap {
        at: Timestamp::from_timestamp_millis(at_ms.max(previous.timestamp_millis()).min(now_ms))?,
        is_delayed,
        is_doubtful: is_unseen || at_ms.saturating_sub(claimed_ms) > TOLERANCE_MS,
    })
}

struct Limits {
    /// The time of the trip's previous step.
    previous_ms: i64,
    /// Where the car must have been, if that is known.
    place: Option<Point>,
    /// Whether the rider pays for the time from this step on.
    starts_meter: bool,
}

impl Limits {
    /// The earliest possible time from the claimed one on; `None` if the claim says nothing.
    fn apply(&self, claimed_ms: i64, track: &[TrackPoint]) -> Option<i64> {
        if claimed_ms < self.previous_ms - TOLERANCE_MS {
            return None;
        }
        let Some(place) = self.place else {
            return Some(claimed_ms);
        };
        let is_there = |point: &&TrackPoint| point.is_near(place, AT_PLACE_M);
        let (before, after) =
            track.split_at(track.partition_point(|it| it.recorded_ms < claimed_ms));
        let was_elsewhere = !before.iter().any(|it| is_there(&it))
            && after
                .first()
                .is_some_and(|it| !is_there(&it) && it.recorded_ms - claimed_ms <= TOLERANCE_MS);
        let mut at_ms = claimed_ms;
        if was_elsewhere {
            at_ms = after.iter().find(is_there)?.recorded_ms;
        }
        if !self.starts_meter {
            return Some(at_ms);
        }
        let stay: Vec<_> = after
            .iter()
            .skip_while(|it| it.recorded_ms < at_ms)
            .take_while(is_there)
            .collect();
        Some(
            meter_start_ms(&stay)
                .filter(|ms| ms - at_ms > TOLERANCE_MS)
                .unwrap_or(at_ms),
        )
    }

    /// Whether the track ends too early to show how long the car has stayed.
    fn misses_departure(&self, track: &[TrackPoint], claimed_ms: i64, now_ms: i64) -> bool {
        let has_left = |it: &TrackPoint| {
            self.place
                .is_some_and(|place| !it.is_near(place, AT_PLACE_M))
        };
        !track.iter().any(|it| {
            it.recorded_ms >= now_ms - TOLERANCE_MS || (it.recorded_ms > claimed_ms && has_left(it))
        })
    }
}

/// Of a stay at the pickup, only the time in motion is charged: nothing shows that the rider was in
/// the car while it stood.
fn meter_start_ms(stay: &[&TrackPoint]) -> Option<i64> {
    let first = stay.first()?;
    let last = stay.last()?;
    // Scatter looks like motion, but has no speed and leads nowhere.
    let has_speeds = stay.iter().any(|it| it.quality.is_driving());
    let progress_m = first.point.distance_m(last.point) - f64::from(last.quality.accuracy_m);
    let moving_ms: i64 = stay
        .windows(2)
        .filter(|pair| !has_speeds || !reports_standstill(pair[1]))
        .map(|pair| {
            (
                pair[0].point.distance_m(pair[1].point),
                pair[1].recorded_ms - pair[0].recorded_ms,
            )
        })
        .filter(|(metres, ms)| metres * 1_000.0 > MOVING_M_S * *ms as f64)
        .map(|(_, ms)| ms)
        .sum();
    let possible_ms = ((progress_m / MOVING_M_S * 1_000.0) as i64).clamp(0, LEAVING_MAX_MS);
    Some(last.recorded_ms - moving_ms.min(possible_ms))
}

fn reports_standstill(point: &TrackPoint) -> bool {
    point
        .quality
        .speed_cm_s
        .is_some_and(|cm_s| f64::from(cm_s) < MOVING_M_S * 100.0)
}

#[cfg(test)]
mod tests {
    use hexcab_track::{Fix, Quality};

    use super::*;

    fn north(metres: i32) -> Point {
        Point::from_degrees(37.77 + f64::from(metres) / 111_195.0, -122.42).unwrap()
    }

    /// The car reaches the pickup after 200 s, and leaves it after 600 s.
    fn drive() -> Vec<TrackPoint> {
        (0..=800)
            .step_by(4)
            .map(|s: i32| {
                Fix::new(north(10 * (s - s.clamp(200, 600))), i64::from(s) * 1_000).into()
            })
            .collect()
    }

    #[test]
    fn scatter_is_no_motion() {
        // The car leaves after 60 s.
        let point = |s: i32| Fix {
            quality: Quality::new(40, if s > 60 { 1_000 } else { 0 }, false),
            ..Fix::new(
                north(s % 8 * 5 + 15 * (s - 60).max(0)),
                i64::from(s) * 1_000,
            )
        };
        for until_s in [60, 80] {
            let track: Vec<TrackPoint> =
                (0..=until_s).step_by(4).map(|s| point(s).into()).collect();
            assert_eq!(meter_start_ms(&Vec::from_iter(&track)), Some(60_000));
        }
    }

    #[test]
    fn a_late_start_needs_positions_until_the_car_leaves() {
        let limits = Limits {
            previous_ms: 0,
            place: Some(north(0)),
            starts_meter: true,
        };
        for (positions, now_s, is_missed) in [
            (20, 900, true),
            (100, 900, true),
            (100, 400, false),
            (170, 900, false),
        ] {
            let track = &drive()[..positions];
            assert_eq!(
                limits.misses_departure(track, 205_000, now_s * 1_000),
                is_missed,
                "{positions}, {now_s}"
            );
        }
    }

    #[test]
    fn a_tap_is_no_earlier_than_the_track_allows() {
        let track = drive();
        for (case, starts_meter, claimed_s, track, expected_s) in [
            ("true arrival", false, 205, &track[..], Some(205)),
            ("arrival on the way", false, 20, &track, Some(172)),
            ("never there", false, 20, &track[..20], None),
            ("positions come later", false, 205, &track[..20], Some(205)),
            ("before the previous step", false, -3_600, &track, None),
            ("true start", true, 590, &track, Some(590)),
            ("start that charges the wait", true, 205, &track, Some(600)),
            ("start a minute early", true, 540, &track, Some(600)),
            (
                "start while still there",
                true,
                205,
                &track[..100],
                Some(396),
            ),
            ("forgotten start", true, 700, &track, Some(700)),
        ] {
            let limits = Limits {
                previous_ms: 0,
                place: Some(north(0)),
                starts_meter,
            };
            let at_ms = limits.apply(claimed_s * 1_000, track);
            assert_eq!(at_ms.map(|ms| ms / 1_000), expected_s, "{case}");
        }
    }
}
