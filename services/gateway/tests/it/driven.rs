//! The price of a ride whose driven way decides it, and what else a driver says at its end.

use chrono::TimeDelta;
use hexcab_proto::{
    common::v1::LatLng,
    convert::to_timestamp,
    trip::v1::{Meter, State, Trip},
};
use hexcab_testkit::ReservedPort;
use hexcab_track::Fix;
use hexcab_types::Point;
use serde_json::json;
use tonic::Code;
use uuid::Uuid;

use crate::{
    harness::{Harness, PICKUP, driver, evening, id, rider, trip, usd},
    peers::refuse,
};

/// One kilometre north of the pickup.
const NORTH: LatLng = LatLng {
    lat_e7: PICKUP.lat_e7 + 89_932,
    ..PICKUP
};

/// A ride that began five minutes ago.
fn by_way(car: &str) -> Trip {
    Trip {
        driver: car.to_owned(),
        has_no_destination: true,
        start_time: Some(to_timestamp(evening() - TimeDelta::minutes(5))),
        meter: Some(Meter {
            is_by_way: true,
            ..Meter::default()
        }),
        ..trip(State::InProgress, 5)
    }
}

/// The track of [`by_way`]: to [`NORTH`] and back, 20 m every 3 seconds.
fn there_and_back() -> impl Iterator<Item = Fix> {
    let started_ms = (evening() - TimeDelta::minutes(5)).timestamp_millis();
    (0..=100).map(move |step: i32| {
        let lat_e7 = PICKUP.lat_e7 + (NORTH.lat_e7 - PICKUP.lat_e7) * step.min(100 - step) / 50;
        let point = Point::from_e7(lat_e7, PICKUP.lon_e7).unwrap();
        Fix::new(point, started_ms + i64::from(step) * 3_000)
    })
}

#[tokio::test]
async fn rider_and_driver_see_the_price_of_the_way_there_and_back() {
    let harness = Harness::open().await;
    let car = driver();
    let ride = by_way(&car);
    harness.peers.put(&ride);
    let positions = &harness.peers.track_positions;
    positions
        .lock()
        .insert(car.clone(), there_and_back().collect());
    let path = format!("/v1/trips/{}/driven-price", id(&ride.name));
    for user in [&car, &ride.rider] {
        let answer = harness.user(user).get(&path).await.body;
        let distance_m = answer["distance_m"].as_i64().unwrap();
        assert!((1_980..=2_020).contains(&distance_m), "{answer}");
        assert_eq!(answer["duration_s"], 300);
        assert_eq!(answer["price"]["amount_minor"], 600 + distance_m / 10);
        assert_eq!(answer["estimated_m"], 0);
    }
    let stranger = harness.user(&rider()).get(&path).await;
    stranger.refused(404, "TRIP_NOT_FOUND");
    harness.peers.put(&Trip {
        meter: None,
        ..ride
    });
    let fixed = harness.user(&car).get(&path).await;
    fixed.refused(409, "NOT_BY_WAY");
}

#[tokio::test]
async fn a_late_start_is_estimated_if_location_has_only_a_part_of_the_track() {
    let harness = Harness::open().await;
    for is_partial in [false, true] {
        let car = driver();
        let ride = by_way(&car);
        harness.peers.put(&ride);
        *harness.peers.is_track_partial.lock() = is_partial;
        let late = there_and_back().skip(6).collect();
        let positions = &harness.peers.track_positions;
        positions.lock().insert(car.clone(), late);
        let path = format!("/v1/trips/{}/driven-price", id(&ride.name));
        let answer = harness.user(&car).get(&path).await.body;
        let estimated_m = answer["estimated_m"].as_i64().unwrap();
        assert_eq!(estimated_m >= 110, is_partial, "{answer}");
    }
}

#[tokio::test]
async fn a_ride_without_a_track_costs_its_route_and_a_repetition_sends_the_same() {
    let harness = Harness::open().await;
    let car = driver();
    let mut ride = by_way(&car);
    harness.peers.put(&ride);
    let down = refuse(Code::Internal, "INTERNAL");
    harness.peers.fail_next("list_track_positions", down);
    let path = format!("/v1/trips/{}/complete", id(&ride.name));
    let key = Uuid::now_v7().to_string();
    let body = json!({
        "position": {"lat": f64::from(NORTH.lat_e7) / 1e7, "lon": f64::from(NORTH.lon_e7) / 1e7},
        "metered": {"amount_minor": 9_999, "currency": "USD"},
        "toll": {"amount_minor": 875, "currency": "USD"},
        "paid_with": "terminal",
    });
    let me = harness.user(&car);
    let headers = [("idempotency-key", key.as_str())];
    assert_eq!(
        me.post_with(&path, &headers, body.clone()).await.status,
        200
    );

    // The trip service stores the amount, and the time goes on.
    ride.set_state(State::Completed);
    ride.meter.as_mut().unwrap().shown = Some(usd(700));
    ride.start_time = Some(to_timestamp(evening() - TimeDelta::minutes(6)));
    harness.peers.put(&ride);
    assert_eq!(me.post_with(&path, &headers, body).await.status, 200);

    let calls = harness.peers.calls("complete_trip");
    let sent = &calls[0].body;
    for part in [
        "amount_minor: 700",
        "\"toll\"",
        "amount_minor: 875",
        "Terminal",
    ] {
        assert!(sent.contains(part), "{part}: {sent}");
    }
    // The trip service does not compare the tax rate of a repeated request.
    assert!(sent.contains("metered_tax_bp: Some"), "{sent}");
    let compared = |body: &str| body.split_once("metered_tax_bp").unwrap().0.to_owned();
    assert_eq!(compared(&calls[1].body), compared(sent));
    assert_eq!(harness.peers.calls("get_route").len(), 1);
}

#[tokio::test]
async fn a_session_keeps_its_order_while_location_is_down() {
    let closed = ReservedPort::reserve();
    let harness = Harness::with(|config| {
        config.peers.location = format!("http://{}", closed.addr());
        config.pings.answer_ms = 200;
    })
    .await;
    let car = driver();
    let ride = by_way(&car);
    let mut app = harness.user(&car).ws("/v1/driver/ws?city=sf").await;
    harness.peers.put(&ride);
    let started_ms = (evening() - TimeDelta::minutes(5)).timestamp_millis();
    let ping = |step: i32| {
        let lat_e7 = PICKUP.lat_e7 + (NORTH.lat_e7 - PICKUP.lat_e7) * step.min(100 - step) / 50;
        json!({
            "type": "ping", "lat": f64::from(lat_e7) / 1e7, "lon": f64::from(PICKUP.lon_e7) / 1e7,
            "recorded_at_ms": started_ms + i64::from(step) * 3_000, "status": "on_trip",
        })
    };
    for step in 0..=100 {
        app.send(ping(step)).await;
    }
    let key = Uuid::now_v7().to_string();
    let end = ping(100);
    app.send(json!({
        "type": "complete", "request_id": key, "trip": id(&ride.name),
        "lat": end["lat"], "lon": end["lon"],
    }))
    .await;
    let mut without_fix = ping(100);
    without_fix["accuracy_m"] = json!(-1);
    app.send(without_fix).await;

    let mut replies = Vec::new();
    while replies.len() < 2 {
        replies.extend(Some(app.receive().await).filter(|it| it["type"] != "trip"));
    }
    assert_eq!(replies[0]["ok"], true, "{replies:?}");
    assert_eq!(replies[1]["reason"], "POSITION_MISSING");
    let sent = &harness.peers.calls("complete_trip")[0].body;
    let (_, driven_m) = sent.split_once("driven_m: ").unwrap();
    let driven_m: i32 = driven_m.split(',').next().unwrap().parse().unwrap();
    assert!((1_980..=2_020).contains(&driven_m), "{sent}");
}

#[tokio::test]
async fn a_price_that_the_passenger_was_shown_holds_while_they_pay() {
    let harness = Harness::open().await;
    // The car has not moved. The price was 3.00 at the start, and is 6.00 after five minutes.
    for (shown, charged) in [(550, 550), (299, 600), (700, 600)] {
        let car = driver();
        let ride = by_way(&car);
        harness.peers.put(&ride);
        harness.peers.forget_calls();
        let path = format!("/v1/trips/{}/complete", id(&ride.name));
        let body = json!({"metered": {"amount_minor": shown, "currency": "USD"}});
        assert_eq!(harness.user(&car).post(&path, body).await.status, 200);
        let sent = &harness.peers.calls("complete_trip")[0].body;
        assert!(
            sent.contains(&format!("amount_minor: {charged} ")),
            "{sent}"
        );
    }
}
