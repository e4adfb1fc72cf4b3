//! Reads the route that the driver of a trip drove, from location or from the recording.

use hexcab_proto::{
    location::v1::{DriverStatus, GetDriverTrackRequest, TrackLeg},
    trip::v1::Trip as TripState,
};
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

/// A part of the way.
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
    /// The way, longitude first.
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
    let mut legs: Vec<Leg> = Vec::new();
    for seen in seen {
        let with_rider = match seen.status {
            TO_RIDER => false,
            WITH_RIDER => true,
            _ => continue,
        };
        let at = [f64::from(seen.lon_e6) / 1e6, f64::from(seen.lat_e6) / 1e6];
        let before = legs.last().and_then(|leg| leg.line.last()).copied();
        if legs.last().is_none_or(|leg| leg.with_rider != with_rider) {
            legs.push(Leg {
                with_rider,
                from: seen.at,
                until: seen.at,
                distance_m: 0.0,
                // The lines of two parts touch.
                line: before.into_iter().collect(),
            });
        }
        if let Some(leg) = legs.last_mut() {
            leg.distance_m += before.map_or(0.0, |before| distance_m(before, at)).round();
            leg.until = seen.at;
            leg.line.push(at);
        }
    }
    legs
}

fn distance_m([lon, lat]: [f64; 2], to: [f64; 2]) -> f64 {
    let points = Point::from_degrees(lat, lon).and_then(|from| {
        let to = Point::from_degrees(to[1], to[0])?;
        Ok(from.distance_m(to))
    });
    points.unwrap_or_default()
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
