//! The services follow a car through a stop by its positions alone.

use std::sync::Arc;

use chrono::TimeDelta;
use hexcab_client::wire::Status;
use hexcab_e2e::{City, Driver, Rider, eventually};
use hexcab_proto::payment::v1::IntentState;
use hexcab_types::Timestamp;
use serde_json::json;

use crate::{
    DROPOFF, PICKUP,
    customers::id,
    positions::{ping, send_pings},
    start_code, wait_for_payment,
};

pub async fn charge_the_waiting_that_they_have_announced(city: Arc<City>) {
    let stop = PICKUP.north(50.0);
    let rider = Rider::new(&city.api).await;
    let driver = Driver::new(&city, PICKUP).await;
    let journey = json!({"city": "sf", "pickup": PICKUP.json(), "stops": [stop.json()], "dropoff": DROPOFF.json()});
    let quote = city
        .api
        .post(&rider.token, "/v1/quotes", &journey)
        .await
        .ok();
    let order = json!({"quote_token": quote["token"]});
    let ordered = city.api.post(&rider.token, "/v1/trips", &order).await.ok();
    let trip = id(&ordered);
    driver.take(trip).await;
    driver.start(trip, &start_code(&ordered)).await.ok();
    driver.set_status("on_trip");
    let paid_from = async || {
        rider.trip(trip).await.ok()["paid_waiting_at"]
            .as_str()
            .map(|at| at.parse::<Timestamp>().unwrap())
    };

    let announced = eventually("the rider is told when waiting costs money", paid_from).await;
    city.advance_clock_to(announced + TimeDelta::minutes(2))
        .await;
    let seen = ping(PICKUP, city.clock().now(), Status::OnTrip);
    send_pings(&city, &driver.token, &[seen]).await;
    driver.move_to(PICKUP.north(300.0));
    eventually("the car has left the stop", || async {
        paid_from().await.is_none().then_some(())
    })
    .await;

    let ended = driver.complete(trip, DROPOFF).await.ok();
    let minor = |field: &str| ended[field]["amount_minor"].as_i64().unwrap();
    assert!(minor("waiting_fee") > 0, "{ended}");
    assert_eq!(minor("charge"), minor("fare") + minor("waiting_fee"));
    wait_for_payment(&city, trip, IntentState::Captured).await;
    driver.go_offline(&city).await;
}
