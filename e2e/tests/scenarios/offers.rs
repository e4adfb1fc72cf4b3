//! Each offer goes to one driver at a time, and expires.

use std::sync::Arc;

use chrono::TimeDelta;
use hexcab_e2e::{City, Driver, Rider, eventually};
use hexcab_proto::payment::v1::IntentState;
use hexcab_types::Timestamp;
use serde_json::json;

use crate::{DROPOFF, OfferedTrip, PICKUP, offered_trip, start_code, wait_for_payment};

/// More than the second for which an acceptance still counts after the offer has expired.
const GRACE: TimeDelta = TimeDelta::seconds(2);

pub async fn a_declined_offer_goes_to_another_driver(city: Arc<City>) {
    let OfferedTrip {
        rider,
        driver,
        trip,
        offer,
    } = offered_trip(&city).await;
    let second = Driver::new(&city, PICKUP.north(800.0)).await;
    driver
        .command(&trip, "decline", json!({"epoch": offer["epoch"]}))
        .await
        .ok();
    let next = second.wait_for_offer(&trip).await;
    assert_eq!(next["epoch"], 2);
    assert!(!driver.was_offered(&trip, 1), "the driver declined");
    second.accept(&trip, &next).await.ok();
    let accepted = rider.wait_for_state(&trip, "EN_ROUTE").await;
    assert_eq!(accepted["driver"], second.id.as_str());
    let code = start_code(&accepted);
    second.drive(&trip, &code, PICKUP, DROPOFF).await;
    rider.wait_for_state(&trip, "COMPLETED").await;
    Driver::all_go_offline(vec![driver, second], &city).await;
}

pub async fn an_ignored_offer_expires_and_another_follows(city: Arc<City>) {
    let OfferedTrip {
        rider,
        driver,
        trip,
        offer,
    } = offered_trip(&city).await;
    let second = Driver::new(&city, PICKUP.north(800.0)).await;
    // The first driver may get another offer before the position of the second one arrives.
    eventually("the second driver has an offer", || async {
        let ignored = driver.wait_for_offer(&trip).await;
        let expires_at = ignored["expires_at"]
            .as_str()
            .expect("the end of the offer");
        let expires_at: Timestamp = expires_at.parse().expect("a time");
        city.advance_clock_to(expires_at + GRACE).await;
        second.was_offered(&trip, 0).then_some(())
    })
    .await;
    let next = second.wait_for_offer(&trip).await;
    assert!(next["epoch"].as_u64() > offer["epoch"].as_u64(), "{next}");
    driver
        .accept(&trip, &offer)
        .await
        .expect_error(409, "OFFER_SUPERSEDED");
    second.accept(&trip, &next).await.ok();
    rider.cancel(&trip).await.ok();
    Driver::all_go_offline(vec![driver, second], &city).await;
}

pub async fn a_trip_without_drivers_expires(city: Arc<City>) {
    let rider = Rider::new(&city.api).await;
    let trip = rider.request_unserved().await;
    city.advance_clock(city.request_ttl()).await;
    let ended = rider.wait_for_state(&trip, "EXPIRED").await;
    assert_eq!(ended["epoch"], 0, "no driver got an offer: {ended}");
    wait_for_payment(&city, &trip, IntentState::Voided).await;
}

pub async fn only_the_driver_with_the_offer_can_accept_it(city: Arc<City>) {
    let OfferedTrip {
        rider,
        driver,
        trip,
        offer,
    } = offered_trip(&city).await;
    let other = Driver::new(&city, PICKUP.north(800.0)).await;
    driver
        .command(&trip, "accept", json!({"epoch": 7}))
        .await
        .expect_error(409, "NO_OPEN_OFFER");
    // Both accept the same offer at once. Only the driver who got the offer succeeds.
    let (refused, accepted) =
        tokio::join!(other.accept(&trip, &offer), driver.accept(&trip, &offer));
    refused.expect_error(404, "TRIP_NOT_FOUND");
    assert_eq!(accepted.ok()["state"], "EN_ROUTE");
    let accepted = rider.wait_for_state(&trip, "EN_ROUTE").await;
    assert_eq!(accepted["driver"], driver.id.as_str());
    rider.cancel(&trip).await.ok();
    Driver::all_go_offline(vec![driver, other], &city).await;
}
