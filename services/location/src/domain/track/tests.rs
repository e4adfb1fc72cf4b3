//! Which positions belong to a track, and at which time. `hexcab-track` tests their filter.

use hexcab_types::DriverId;
use uuid::Uuid;

use super::*;
use crate::domain::{FeaturesNumber, ProductNumber};

/// A car that drives north at 10 m/s, at a second of its drive.
fn position(second: i32, status: Status) -> Position {
    Position {
        driver: DriverId::from(Uuid::from_u128(7)),
        point: Point::from_degrees(37.77 + f64::from(second) * 10.0 / 111_195.0, -122.42).unwrap(),
        recorded_ms: 1_000_000 + i64::from(second) * 1_000,
        status,
        product: ProductNumber(0),
        features: FeaturesNumber::NONE,
        heading_deg: 0,
        moving: false,
        inaccurate: false,
    }
}

fn stored(position: &Position) -> PhoneReport {
    PhoneReport {
        quality: stored_quality(position),
        clock_lag_s: None,
    }
}

fn add(track: &mut Track, before: Option<Status>, position: &Position) {
    track.record(before, position, stored(position));
}

fn drive(seconds: impl Iterator<Item = i32>, status: Status) -> Track {
    let mut track = Track::default();
    for second in seconds {
        add(&mut track, None, &position(second, status));
    }
    track
}

/// The distance of each leg, to the nearest 10 m.
fn driven(track: &Track) -> Vec<(Status, i64)> {
    let legs = track.clone().into_legs();
    legs.iter()
        .map(|leg| (leg.status, (leg.distance_m / 10.0).round() as i64 * 10))
        .collect()
}

#[test]
fn a_trip_has_two_legs_and_the_next_trip_starts_a_new_track() {
    let mut track = drive((0..=40).step_by(4), Status::EnRoute);
    for second in (44..=100).step_by(4) {
        add(&mut track, None, &position(second, Status::OnTrip));
    }
    assert_eq!(
        driven(&track),
        [(Status::EnRoute, 400), (Status::OnTrip, 600)],
        "a leg begins where the previous one ended"
    );
    add(
        &mut track,
        Some(Status::Available),
        &position(200, Status::EnRoute),
    );
    assert_eq!(driven(&track), [(Status::EnRoute, 0)]);
    for late in [position(96, Status::OnTrip), position(190, Status::EnRoute)] {
        track.record_late(&late, stored(&late));
    }
    assert_eq!(driven(&track), [(Status::EnRoute, 100)]);
}

#[test]
fn a_street_hail_begins_a_new_track_and_a_silence_does_not() {
    for (status, before, distance_m) in [
        (Status::OnTrip, Some(Status::Available), 0),
        (Status::OnTrip, None, 3_000),
        (Status::EnRoute, None, 3_000),
    ] {
        let mut track = drive((0..40).step_by(4), status);
        add(&mut track, before, &position(300, status));
        assert_eq!(driven(&track), [(status, distance_m)]);
    }
}

#[test]
fn an_inaccurate_position_from_the_store_is_left_out() {
    let mut track = drive((0..=40).step_by(4), Status::OnTrip);
    let wild = Position {
        inaccurate: true,
        ..position(60, Status::OnTrip)
    };
    add(&mut track, Some(Status::OnTrip), &wild);
    assert_eq!(driven(&track), [(Status::OnTrip, 400)]);
}

/// Adds a position of this second, to which the index has added `clock_lag_s`.
fn add_corrected(track: &mut Track, second: i32, clock_lag_s: i32) {
    let mut corrected = position(second, Status::OnTrip);
    corrected.recorded_ms += i64::from(clock_lag_s) * 1_000;
    let report = PhoneReport {
        quality: Quality::default(),
        clock_lag_s: Some(clock_lag_s),
    };
    track.record(Some(Status::OnTrip), &corrected, report);
}

#[test]
fn a_backlog_that_arrives_one_by_one_keeps_its_times() {
    let mut track = drive((0..=40).step_by(4), Status::OnTrip);
    for second in (44..=300).step_by(4) {
        add_corrected(&mut track, second, 300 - second);
    }
    let expected = drive((0..=300).step_by(4), Status::OnTrip);
    assert!(track.fixes().eq(expected.fixes()));
}

#[test]
fn a_clock_that_is_set_back_during_a_ride_does_not_date_positions_back() {
    let mut track = drive((4_000..=4_040).step_by(4), Status::OnTrip);
    add_corrected(&mut track, 444, 3_600);
    add_corrected(&mut track, 448, 3_600);
    assert_eq!(track.end_ms(), position(4_048, Status::OnTrip).recorded_ms);
}

#[test]
fn a_long_drive_keeps_its_distance_in_limited_memory() {
    let track = drive(0..=10_000, Status::OnTrip);
    assert!(track.fixes().count() <= POSITIONS_MAX);
    assert_eq!(driven(&track), [(Status::OnTrip, 100_000)]);
}

#[test]
fn a_late_position_is_told_from_a_clock_that_was_set_back_by_its_place() {
    let track = drive((0..=200).step_by(4), Status::OnTrip);
    let late_ms = position(82, Status::OnTrip).recorded_ms;
    for (second, expected) in [(82, Some(0)), (204, None)] {
        let reported = Fix::new(position(second, Status::OnTrip).point, late_ms);
        assert_eq!(track.lag_if_covered_s(reported), expected);
    }
}
