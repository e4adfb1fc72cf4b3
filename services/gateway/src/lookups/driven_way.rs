//! Reads the route that the driver of a trip drove, from location or from the recording.

use hexcab_proto::{
    location::v1::{DriverStatus, GetDriverTrackRequest, TrackLeg},
    trip::v1::Trip as TripState,
};
use hexcab_track::{Fix, Track};
use hexcab_types::{Point, Timestamp, TripId};
use schemars::JsonSchema;
use serde::Serialize;

use crate::{
    call,
    console::recording::{self, route},
    gateway::Gateway,
    views::{instant, resource_id},
};

/// A position on the way to the rider can be this much older than the acceptance of the trip, in
/// seconds.
const EARLY_S: i64 = 30;

/// A part of the route.
#[derive(Debug, PartialEq, Serialize, JsonSchema)]
pub struct Leg {
    /// Whether the rider was in the car.
    pub with_rider: bool,
    /// When it began, by the city's clock.
    pub from: Timestamp,
    /// When it ended.
    pub until: Timestamp,
    /// Its length in metres.
    #[schemars(example = 3_250.0)]
    pub distance_m: f64,
    /// The route, longitude first.
    #[schemars(example = [[-122.42, 37.77], [-122.41, 37.78]])]
    pub line: Vec<[f64; 2]>,
}

/// The way of a trip's driver; empty if it is unknown.
pub async fn driven_legs(gateway: &Gateway, id: TripId, trip: &TripState) -> Vec<Leg> {
    let Some(accepted_at) = instant(trip.accept_time).filter(|_| !trip.driver.is_empty()) else {
        return Vec::new();
    };
    let from = accepted_at - chrono::TimeDelta::seconds(EARLY_S);
    let until = instant(trip.end_time).unwrap_or_else(|| gateway.clock.now());
    let mut legs = newest_track(gateway, trip).await;
    legs.retain(|leg| leg.from >= from && leg.from <= until);
    if legs.is_empty() {
        legs = recorded(gateway, id, trip, from..until).await;
    }
    legs
}

/// The driver's track since they last accepted a trip. Without an answer, the recording may have
/// the way.
async fn newest_track(gateway: &Gateway, trip: &TripState) -> Vec<Leg> {
    let request = GetDriverTrackRequest {
        driver: trip.driver.clone(),
    };
    let track = call!(gateway.peers.location, get_driver_track(request));
    let legs = track.await.map(|track| track.legs).unwrap_or_default();
    legs.iter().filter_map(leg).collect()
}

async fn recorded(
    gateway: &Gateway,
    id: TripId,
    trip: &TripState,
    time: std::ops::Range<Timestamp>,
) -> Vec<Leg> {
    let city = gateway.shown_cities.get(&trip.city);
    let Some(folder) = city.and_then(|city| gateway.recorder.recording(city)) else {
        return Vec::new();
    };
    let driver = resource_id(&trip.driver);
    let seen = recording::blocking(move || route::of_driver(&folder, &driver, &time)).await;
    match seen {
        Ok(seen) => legs(&seen),
        Err(error) => {
            tracing::warn!(%error, trip = %id, "cannot read the way of a trip from the recording");
            Vec::new()
        }
    }
}

/// Divides a way by the driver's status. The time before the driver's app knew of the trip is left
/// out.
pub fn legs(seen: &[route::RecordedPosition]) -> Vec<Leg> {
    const TO_RIDER: i32 = DriverStatus::EnRoute as i32;
    const WITH_RIDER: i32 = DriverStatus::OnTrip as i32;
    let mut legs = Vec::new();
    let mut from = None;
    let on_trip: Vec<_> = seen
        .iter()
        .filter(|seen| [TO_RIDER, WITH_RIDER].contains(&seen.status))
        .collect();
    for part in on_trip.chunk_by(|a, b| a.status == b.status) {
        let fixes = part.iter().filter_map(|seen| {
            let point = Point::from_e7(
                seen.lat_e6.saturating_mul(10),
                seen.lon_e6.saturating_mul(10),
            );
            Some(Fix::new(point.ok()?, seen.at.timestamp_millis()))
        });
        // The lines of two parts touch.
        let track = Track::new(from.into_iter().chain(fixes));
        from = track
            .points
            .last()
            .map(|end| Fix::new(end.point, end.recorded_ms));
        legs.push(Leg {
            with_rider: part[0].status == WITH_RIDER,
            from: part[0].at,
            until: part[part.len() - 1].at,
            distance_m: track.distance_m.round(),
            line: track
                .line()
                .points
                .iter()
                .map(|at| [at.lon(), at.lat()])
                .collect(),
        });
    }
    legs
}

pub fn leg(leg: &TrackLeg) -> Option<Leg> {
    let degrees = |e7: i32| f64::from(e7) / 1e7;
    let line = leg.line.iter();
    Some(Leg {
        with_rider: leg.status() == DriverStatus::OnTrip,
        from: instant(leg.start_time)?,
        until: instant(leg.end_time)?,
        distance_m: leg.distance_m.round(),
        line: line
            .map(|at| [degrees(at.lon_e7), degrees(at.lat_e7)])
            .collect(),
    })
}
