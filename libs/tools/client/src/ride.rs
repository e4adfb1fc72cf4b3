//! The REST requests of a ride, in their order. The caller adds the token and the idempotency key.

use std::fmt::Display;

use serde_json::{Value, json};

use crate::{
    Request,
    wire::{LatLon, Ping},
};

pub fn nearby(city: &str, LatLon { lat, lon }: LatLon) -> Request {
    Request::get(format!("/v1/nearby?city={city}&lat={lat}&lon={lon}"))
}

pub fn quote(city: &str, pickup: LatLon, dropoff: LatLon) -> Request {
    let body = json!({"city": city, "pickup": pickup, "dropoff": dropoff});
    Request::post("/v1/quotes", body)
}

pub fn order(quote_token: &str) -> Request {
    Request::post("/v1/trips", json!({"quote_token": quote_token}))
}

pub fn get_trip(trip: impl Display) -> Request {
    Request::get(format!("/v1/trips/{trip}"))
}

/// Any command of the rider or the driver for a trip, such as `tip`.
pub fn command(trip: impl Display, name: &str, body: Value) -> Request {
    Request::post(format!("/v1/trips/{trip}/{name}"), body)
}

pub fn cancel(trip: impl Display, reason: &str) -> Request {
    command(trip, "cancel", json!({"reason": reason}))
}

pub fn arrive(trip: impl Display, position: LatLon) -> Request {
    command(trip, "arrive", json!({"position": position}))
}

pub fn start(trip: impl Display, code: &str) -> Request {
    command(trip, "start", json!({"code": code}))
}

pub fn complete(trip: impl Display, position: LatLon) -> Request {
    command(trip, "complete", json!({"position": position}))
}

/// Unlike a ping in a session, this returns when the platform has the positions.
pub fn report_pings(city: &str, pings: &[Ping]) -> Request {
    Request::post("/v1/driver/pings", json!({"city": city, "pings": pings}))
}
