//! Rides booked in advance.

use std::{sync::Arc, time::Duration};

use chrono::{SecondsFormat, TimeDelta};
use hexcab_e2e::{City, Driver, Rider};
use hexcab_types::Timestamp;
use serde_json::{Value, json};

use crate::{DROPOFF, PICKUP, payment_intent, start_code};

/// The search for a driver begins this long before the pickup.
pub const SEARCH_TIME: TimeDelta = TimeDelta::seconds(900);
/// How long the trip stays booked before the search begins, in real time. The checks in between
/// must be done by then.
const BOOKED_FOR: Duration = Duration::from_secs(60);

pub async fn book(rider: &Rider, pickup_at: Timestamp) -> Value {
    let quote = rider.quote_token(PICKUP, DROPOFF).await;
    let body = json!({
        "quote_token": quote,
        "pickup_at": pickup_at.to_rfc3339_opts(SecondsFormat::Millis, true),
    });
    rider.api.post(&rider.token, "/v1/trips", &body).await.ok()
}

pub async fn start_at_their_time(city: Arc<City>) {
    let rider = Rider::new(&city.api).await;
    let search_at = city.clock().now() + city.clock().to_city(BOOKED_FOR);
    let booked = book(&rider, search_at + SEARCH_TIME).await;
    assert_eq!(booked["state"], "SCHEDULED", "{booked}");
    let trip = booked["id"].as_str().unwrap();
    assert!(
        payment_intent(&city, trip).await.is_none(),
        "no payment is authorized yet"
    );

    let driver = Driver::new(&city, PICKUP).await;
    city.advance_clock_to(search_at).await;
    driver.take(trip).await;
    let accepted = rider.wait_for_state(trip, "EN_ROUTE").await;
    assert_eq!(accepted["pickup_at"], booked["pickup_at"]);
    let code = start_code(&accepted);
    driver.drive(trip, &code, PICKUP, DROPOFF).await;
    rider.wait_for_state(trip, "COMPLETED").await;
    driver.go_offline(&city).await;
}

pub async fn can_be_cancelled_for_free_and_allow_another_trip(city: Arc<City>) {
    let rider = Rider::new(&city.api).await;
    let tomorrow = city.clock().now() + TimeDelta::days(1);
    let booked = book(&rider, tomorrow).await;
    let other = rider.request_unserved().await;
    rider.cancel(&other).await.ok();
    let cancelled = rider.cancel(booked["id"].as_str().unwrap()).await.ok();
    assert_eq!(cancelled["state"], "CANCELLED");
    assert_eq!(cancelled["charge"]["amount_minor"], 0);
}
