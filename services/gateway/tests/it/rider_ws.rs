//! Tests of a rider's session: updates of the rider's trip, and the driver's position.

use std::time::Duration;

use hexcab_proto::{
    location::v1::GetDriverPositionResponse,
    trip::v1::{State, TripCompleted, trip_event::Event},
};
use hexcab_testkit::eventually;
use serde_json::json;

use crate::harness::{
    Harness, PICKUP, driver, evening, id, offer_made, offered, ping, rider, then, trip,
};

fn completed() -> Event {
    Event::Completed(TripCompleted::default())
}

#[tokio::test]
async fn a_rider_gets_their_trip_and_every_change_once() {
    let harness = Harness::open().await;
    let driver = driver();
    let requested = trip(State::Requested, 1);
    harness.peers.put(&requested);
    let mut app = harness.user(&requested.rider).ws("/v1/rider/ws").await;
    let first = app.receive().await;
    assert_eq!(first["type"], "trip");
    assert_eq!(first["trip"]["state"], "REQUESTED");
    assert_eq!(first["trip"]["start_code"], "1234");
    let mut offer = offered(&driver, 2);
    offer.name.clone_from(&requested.name);
    offer.rider.clone_from(&requested.rider);
    let taken = then(&offer, State::EnRoute, &driver);
    let done = then(&taken, State::Completed, &driver);
    for trip in [&requested, &offer, &offer, &taken, &offer, &taken, &done] {
        harness.publish_as(trip, offer_made(&driver)).await;
    }
    let mut received = Vec::new();
    while received.len() < 3 {
        received.push(app.receive().await["trip"]["version"].as_i64().unwrap());
    }
    assert_eq!(received, [2, 3, 4]);
}

#[tokio::test]
async fn a_rider_is_notified_only_of_their_own_trips() {
    let harness = Harness::open().await;
    let mine = trip(State::Requested, 1);
    let others = trip(State::Requested, 1);
    let mut app = harness.user(&mine.rider).ws("/v1/rider/ws").await;
    for trip in [&others, &mine] {
        harness.publish_as(trip, completed()).await;
    }
    assert_eq!(app.receive().await["trip"]["id"], id(&mine.name));
    app.send_text("hello").await;
    assert_eq!(app.receive().await["type"], "error");
}

#[tokio::test]
async fn all_sessions_of_a_rider_are_notified() {
    let harness = Harness::open().await;
    let mine = trip(State::Requested, 1);
    let me = harness.user(&mine.rider);
    let mut apps = [me.ws("/v1/rider/ws").await, me.ws("/v1/rider/ws").await];
    harness.publish_as(&mine, completed()).await;
    for app in &mut apps {
        assert_eq!(app.receive().await["trip"]["id"], id(&mine.name));
    }
}

#[tokio::test]
async fn a_rider_gets_the_drivers_position_until_the_trip_ends() {
    let harness = Harness::open().await;
    let driver = driver();
    let taken = then(&offered(&driver, 2), State::EnRoute, &driver);
    harness.peers.put(&taken);
    let known = GetDriverPositionResponse {
        position: Some(PICKUP),
        age_ms: 700,
        heading_deg: 90,
        ..GetDriverPositionResponse::default()
    };
    harness.peers.put_position(&driver, known);
    let mut app = harness.user(&taken.rider).ws("/v1/rider/ws").await;
    assert_eq!(app.receive().await["trip"]["state"], "EN_ROUTE");
    let seen = async {
        loop {
            let message = app.receive().await;
            if message["type"] == "driver_position" {
                return message;
            }
        }
    };
    let ticking = async {
        loop {
            harness.clock.advance(Duration::from_secs(1));
            tokio::task::yield_now().await;
            eventually(async || Some(())).await;
        }
    };
    let message = tokio::select! { message = seen => message, () = ticking => unreachable!() };
    assert_eq!(message["trip"], id(&taken.name));
    assert_eq!(message["heading_deg"], 90);
    assert_eq!(message["age_ms"], 700);
    let shown = harness
        .user(&taken.rider)
        .get(&format!("/v1/trips/{}", id(&taken.name)))
        .await;
    assert_eq!(
        shown.body["driver_position"]["heading_deg"], 90,
        "{shown:?}"
    );

    // After the end of the trip, the gateway no longer asks for the position.
    let done = then(&taken, State::Completed, &driver);
    harness.publish_as(&done, completed()).await;
    while app.receive().await["trip"]["state"] != "COMPLETED" {}
    let asked = harness.peers.calls("get_driver_positions").len();
    for _ in 0..20 {
        harness.clock.advance(Duration::from_secs(2));
        eventually(async || Some(())).await;
        // Each request gives the gateway's loop time to run.
        assert_eq!(harness.user(&rider()).get("/v1/trips").await.status, 200);
    }
    assert!(harness.peers.calls("get_driver_positions").len() <= asked + 1);
}

#[tokio::test]
async fn without_events_a_rider_gets_no_position_after_the_office_has_ended_the_trip() {
    let harness = Harness::open().await;
    let name = rider();
    let [ended, running] = [driver(), driver()].map(|driver| {
        let mut taken = then(&offered(&driver, 2), State::InProgress, &driver);
        taken.rider.clone_from(&name);
        harness.peers.put(&taken);
        let known = GetDriverPositionResponse {
            position: Some(PICKUP),
            ..GetDriverPositionResponse::default()
        };
        harness.peers.put_position(&driver, known);
        taken
    });
    let mut app = harness.user(&name).ws("/v1/rider/ws").await;
    for _ in 0..2 {
        assert_eq!(app.receive().await["type"], "trip");
    }
    harness
        .peers
        .put(&then(&ended, State::Cancelled, &ended.driver));
    let followed = async {
        let mut trips = Vec::new();
        while trips.len() < 2 {
            let message = app.receive().await;
            if message["type"] == "driver_position" {
                trips.push(message["trip"].clone());
            }
        }
        trips
    };
    let ticking = async {
        loop {
            harness.clock.advance(Duration::from_secs(2));
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
    };
    let trips = tokio::select! { trips = followed => trips, () = ticking => unreachable!() };
    assert_eq!(trips, [id(&running.name); 2]);
}

#[tokio::test]
async fn during_an_outage_of_location_the_rider_gets_the_last_ping() {
    let harness = Harness::open().await;
    let driver = driver();
    let taken = then(&offered(&driver, 2), State::EnRoute, &driver);
    harness.peers.put(&taken);
    let mut car = harness.user(&driver).ws("/v1/driver/ws?city=sf").await;
    assert_eq!(car.receive().await["type"], "trip");
    let mut driving = ping(evening().timestamp_millis());
    driving["status"] = json!("en_route");
    car.send(driving).await;
    harness.until_ping(|ping| ping.driver == driver).await;
    let mut app = harness.user(&taken.rider).ws("/v1/rider/ws").await;
    assert_eq!(app.receive().await["type"], "trip");
    let away = tonic::Status::unavailable("away");
    harness.peers.fail_next("get_driver_positions", away);
    harness.clock.advance(Duration::from_secs(2));
    let at = app.receive().await;
    assert_eq!(at["type"], "driver_position");
    assert_eq!(at["lat"], json!(37.77));
    assert_eq!(at["age_ms"], 2_000);
}
