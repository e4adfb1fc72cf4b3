//! Cancellations before the start of a ride.

use std::{sync::Arc, time::Duration};

use hexcab_client::wire::Status;
use hexcab_e2e::{City, Driver, LatLon, TEST_TIMEOUT, eventually};
use hexcab_proto::{
    location::v1::{ListTrackPositionsRequest, location_service_client::LocationServiceClient},
    payment::v1::IntentState,
    track::fixes,
};
use hexcab_types::Point;
use serde_json::{Value, json};

use crate::{
    DROPOFF, OfferedTrip, PICKUP, offered_trip, offered_trip_with_driver_at,
    positions::{ping, send_pings},
    service_channel, start_code, wait_for_payment,
    websocket::next_message,
};

/// A little more than the time in which riders can cancel for free after the acceptance.
const FREE_CANCELLATION: Duration = Duration::from_secs(130);
const DISTANT_M: f64 = -5_000.0;

pub async fn during_an_offer_are_free(city: Arc<City>) {
    let OfferedTrip {
        rider,
        driver,
        trip,
        offer,
    } = offered_trip(&city).await;
    let mut socket = city.api.open_rider_socket(&rider.token).await;
    let cancelled = rider.cancel(&trip).await.ok();
    assert_eq!(cancelled["state"], "CANCELLED");
    assert_eq!(
        cancelled["charge"]["amount_minor"], 0,
        "cancelling before an acceptance is free"
    );
    driver
        .accept(&trip, &offer)
        .await
        .expect_error(409, "TRIP_CANCELLED");
    let notified =
        async { while next_message(&mut socket).await["trip"]["state"] != "CANCELLED" {} };
    tokio::time::timeout(TEST_TIMEOUT, notified)
        .await
        .expect("the rider's app receives the cancellation");
    let taken_away = json!({"type": "trip", "trip": {"id": trip}, "yours": false});
    driver.wait_for_message(taken_away).await;
    wait_for_payment(&city, &trip, IntentState::Voided).await;
    driver.go_offline(&city).await;
}

/// Offers a trip to a driver who is several minutes away, and who is therefore not late for a
/// while. Riders can cancel for free if their driver is late.
async fn offered_trip_with_distant_driver(city: &City) -> OfferedTrip {
    offered_trip_with_driver_at(city, PICKUP.north(DISTANT_M)).await
}

/// Waits until location has this many of the driver's positions at a place. The evidence does not
/// tell that, since it includes those that the gateway has not delivered. If the clock jumps before
/// they arrive, location takes them for current ones from a phone whose clock is slow.
async fn wait_for_track(city: &City, driver: &Driver, place: LatLon, count: usize) {
    let location = LocationServiceClient::new(service_channel(city, "location"));
    let place = Point::from_degrees(place.lat, place.lon).unwrap();
    eventually("location has the positions", || async {
        let request = ListTrackPositionsRequest {
            driver: format!("drivers/{}", driver.id),
            ..ListTrackPositionsRequest::default()
        };
        let listed = location.clone().list_track_positions(request).await.ok()?;
        let mut fixes = fixes(listed.into_inner().positions);
        fixes.retain(|fix| fix.point.distance_m(place) < 1.0);
        (fixes.len() >= count).then_some(())
    })
    .await;
}

/// Waits until the driver's positions show this.
async fn wait_for_evidence(driver: &Driver, trip: &str, shows: impl Fn(&Value) -> bool) {
    let path = format!("/v1/trips/{trip}/no-show");
    eventually("the positions have arrived", || async {
        let preview = driver.api.get(&driver.token, &path).await.ok();
        shows(&preview["evidence"]).then_some(())
    })
    .await;
}

async fn assert_fee_is_captured(city: &City, trip: &str, cancelled: &Value) {
    let fee = cancelled["charge"]["amount_minor"]
        .as_i64()
        .expect("a charge");
    assert!(fee > 0, "{cancelled}");
    let intent = wait_for_payment(city, trip, IntentState::Captured).await;
    assert_eq!(intent.captured.expect("an amount").amount_minor, fee);
}

pub async fn after_the_free_time_cost_a_fee(city: Arc<City>) {
    let OfferedTrip {
        rider,
        driver,
        trip,
        offer,
    } = offered_trip_with_distant_driver(&city).await;
    driver.accept(&trip, &offer).await.ok();
    driver.set_status("en_route");
    wait_for_track(&city, &driver, PICKUP.north(DISTANT_M), 1).await;
    city.advance_clock(FREE_CANCELLATION).await;
    let nearer = PICKUP.north(-3_500.0);
    driver.move_to(nearer);
    // They outweigh a position that was on its way when the clock jumped.
    wait_for_track(&city, &driver, nearer, 3).await;
    wait_for_evidence(&driver, &trip, |evidence| {
        evidence["finding"] == "APPROACHED"
    })
    .await;
    let cancelled = rider.cancel(&trip).await.ok();
    assert_fee_is_captured(&city, &trip, &cancelled).await;
    driver.go_offline(&city).await;
}

pub async fn by_an_operator_start_another_search(city: Arc<City>) {
    let OfferedTrip {
        rider,
        driver,
        trip,
        offer,
    } = offered_trip(&city).await;
    driver.accept(&trip, &offer).await.ok();
    let (operator, _) = city.api.sign_in("operator").await;
    let path = format!("/v1/operator/trips/{trip}/reassign");
    let note = json!({"note": "the car broke down"});
    let reassigned = city.api.post(&operator, &path, &note).await.ok();
    assert_eq!(reassigned["state"], "REQUESTED");
    driver
        .arrive(&trip, PICKUP)
        .await
        .expect_error(409, "TRIP_REASSIGNED");
    let second = Driver::new(&city, PICKUP.north(800.0)).await;
    second.take(&trip).await;
    let accepted = rider.wait_for_state(&trip, "EN_ROUTE").await;
    assert_eq!(accepted["driver"], second.id.as_str());
    assert!(
        !driver.was_offered(&trip, 1),
        "the trip was taken from this driver"
    );
    let code = start_code(&accepted);
    second.drive(&trip, &code, PICKUP, DROPOFF).await;
    Driver::all_go_offline(vec![driver, second], &city).await;
}

pub async fn after_a_no_show_cost_a_fee(city: Arc<City>) {
    let OfferedTrip {
        rider,
        driver,
        trip,
        offer,
    } = offered_trip_with_distant_driver(&city).await;
    driver.accept(&trip, &offer).await.ok();
    driver.arrive(&trip, PICKUP).await.ok();
    driver
        .command(&trip, "no-show", json!({}))
        .await
        .expect_error(409, "NO_SHOW_TOO_EARLY");
    driver.set_status("en_route");
    // A position holds for 90 s, so the clock cannot jump to the end.
    for _ in 0..city.no_show_after().as_secs() / 60 {
        city.advance_clock(Duration::from_secs(60)).await;
        send_pings(
            &city,
            &driver.token,
            &[ping(PICKUP, city.clock().now(), Status::EnRoute)],
        )
        .await;
    }
    let ended = driver.command(&trip, "no-show", json!({})).await.ok();
    assert_eq!(ended["cancellation"]["reason"], "NO_SHOW", "{ended}");
    assert_eq!(ended["evidence"]["finding"], "WAITED", "{ended}");
    let cancelled = rider.wait_for_state(&trip, "CANCELLED").await;
    assert_fee_is_captured(&city, &trip, &cancelled).await;
    driver.go_offline(&city).await;
}
