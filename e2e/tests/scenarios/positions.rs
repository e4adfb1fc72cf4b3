//! Positions that decide a price or a fee.

use std::{
    sync::Arc,
    time::{Duration, Instant},
};

use chrono::TimeDelta;
use hexcab_client::{
    ride,
    wire::{Ping, Status},
};
use hexcab_e2e::{City, LatLon, eventually};
use hexcab_proto::payment::v1::IntentState;
use hexcab_types::Timestamp;
use serde_json::{Value, json};

use crate::{PICKUP, offered_trip_with_driver_at, wait_for_payment};

/// A leg has this many positions, which are 4 s and 40 m apart.
const STEPS: u32 = 30;

pub const fn ping(at: LatLon, time: Timestamp, status: Status) -> Ping {
    Ping {
        accuracy_m: Some(15),
        ..Ping::new(at, time, status)
    }
}

pub async fn send_pings(city: &City, token: &str, pings: &[Ping]) {
    city.api
        .submit(token, ride::report_pings("sf", pings))
        .await
        .ok();
}

/// Drives from one distance north of the pickup to another. The phone sends it all at the end, and
/// every tenth position is 5 km off.
async fn drive_with_bad_phone(city: &City, token: &str, from_m: f64, to_m: f64) {
    let begun = city.clock().now();
    city.advance_clock(Duration::from_secs(4) * STEPS).await;
    let pings: Vec<Ping> = (0..=STEPS)
        .map(|step| {
            let mut at =
                PICKUP.north(from_m + (to_m - from_m) * f64::from(step) / f64::from(STEPS));
            at.lon += if step % 10 == 5 {
                -0.057
            } else {
                0.000_1 * f64::from(step % 2)
            };
            ping(
                at,
                begun + TimeDelta::seconds(4 * i64::from(step)),
                Status::OnTrip,
            )
        })
        .collect();
    send_pings(city, token, &pings).await;
}

pub async fn of_a_bad_phone_give_the_distance_after_crashes(city: Arc<City>) {
    let (token, _) = city.api.sign_in("driver").await;
    let hailed = json!({"city": "sf", "position": PICKUP.json()});
    let begun = city
        .api
        .post(&token, "/v1/driver/street-rides", &hailed)
        .await
        .ok();
    let trip = begun["id"].as_str().unwrap();
    drive_with_bad_phone(&city, &token, 0.0, 1_200.0).await;
    // Location acknowledges a position when its track is saved, or after a second.
    eventually("the positions are saved", || async {
        let standing = ping(PICKUP.north(1_200.0), city.clock().now(), Status::OnTrip);
        let sent = Instant::now();
        send_pings(&city, &token, &[standing]).await;
        (sent.elapsed() < Duration::from_secs(1)).then_some(())
    })
    .await;
    for process in ["location", "gateway", "trip"] {
        city.kill(process).await;
    }
    drive_with_bad_phone(&city, &token, 1_200.0, 0.0).await;

    let path = format!("/v1/trips/{trip}/driven-price");
    eventually("both legs are measured", || async {
        let driven = city.api.get(&token, &path).await.body;
        let is_right = (2_280..=2_520).contains(&driven["distance_m"].as_i64()?);
        (is_right && driven["estimated_m"].as_i64()? < 100).then_some(())
    })
    .await;
    let end = json!({"position": PICKUP.json(), "paid_with": "cash"});
    let path = format!("/v1/trips/{trip}/complete");
    let completed = city.api.post(&token, &path, &end).await.ok();
    let driven_m = completed["evidence"]["driven_m"].as_i64().unwrap();
    assert!((2_280..=2_520).contains(&driven_m), "{completed}");
    wait_for_payment(&city, trip, IntentState::CashCollected).await;
    send_pings(
        &city,
        &token,
        &[ping(PICKUP, city.clock().now(), Status::Offline)],
    )
    .await;
}

pub async fn that_are_missing_waive_the_fee_of_a_no_show(city: Arc<City>) {
    // A distant driver is not late for a while.
    let ride = offered_trip_with_driver_at(&city, PICKUP.north(-5_000.0)).await;
    let trip = ride.trip.as_str();
    ride.driver.accept(trip, &ride.offer).await.ok();
    ride.driver.arrive(trip, PICKUP).await.ok();
    city.advance_clock(city.no_show_after()).await;
    let ended = ride.driver.command(trip, "no-show", json!({})).await.ok();
    assert_eq!(ended["evidence"]["finding"], "NO_POSITIONS", "{ended}");
    wait_for_payment(&city, trip, IntentState::Voided).await;

    let (operator, _) = city.api.sign_in("operator").await;
    eventually("operators are told", || async {
        let listed = city.api.get(&operator, "/v1/operator/alerts").await.ok();
        let is_it = |alert: &Value| alert["trip"] == trip && alert["kind"] == "FEE_WAIVED";
        listed["alerts"].as_array()?.iter().any(is_it).then_some(())
    })
    .await;
    ride.driver.go_offline(&city).await;
}
