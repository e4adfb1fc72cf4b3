//! The office settles trips, and debts, receipts, messages and the audit log follow.

use std::sync::Arc;

use hexcab_e2e::{City, Driver, Rider, eventually};
use hexcab_proto::payment::v1::IntentState;
use serde_json::{Value, json};

use crate::{
    DROPOFF, PICKUP, accepted_trip,
    customers::{Office, id},
    edits::{add_hotel, book},
    sign_in::Phone,
    start_code, wait_for_payment,
};

/// Waits until the rider's view at this path has the text.
async fn wait_for_text(rider: &Rider, path: &str, text: &str) {
    eventually(&format!("{path} has {text}"), || async {
        rider
            .api
            .get(&rider.token, path)
            .await
            .body
            .to_string()
            .contains(text)
            .then_some(())
    })
    .await;
}

pub fn usd(minor: i64) -> Value {
    json!({"amount_minor": minor, "currency": "USD"})
}

pub async fn turn_unpaid_cash_into_a_debt_that_the_office_can_correct(city: Arc<City>) {
    let office = Office::new(&city).await;
    let rider = Rider::new(&city.api).await;
    let driver = Driver::new(&city, PICKUP).await;
    let order =
        json!({"quote_token": rider.quote_token(PICKUP, DROPOFF).await, "payment_method": "CASH"});
    let ordered = city.api.post(&rider.token, "/v1/trips", &order).await.ok();
    let trip = id(&ordered);
    driver.take(trip).await;
    driver.start(trip, &start_code(&ordered)).await.ok();
    let ended = driver
        .command(
            trip,
            "complete",
            json!({"position": DROPOFF.json(), "paid_with": "UNPAID"}),
        )
        .await
        .ok();
    assert_eq!(ended["unpaid"], ended["charge"]);
    wait_for_text(&rider, "/v1/debts", &ended["charge"].to_string()).await;
    let receipt = format!("/v1/trips/{trip}/receipt");
    wait_for_text(&rider, &receipt, &format!(r#""owed":{}"#, ended["charge"])).await;

    let path = format!("/v1/operator/trips/{trip}/settle");
    let mut paid =
        json!({"fare": usd(99_900), "collected": usd(99_900), "note": "came back and paid"});
    city.api
        .post(&office.token, &path, &paid)
        .await
        .expect_error(409, "AMOUNT_IMPLAUSIBLE");
    paid["is_amount_confirmed"] = true.into();
    city.api.post(&office.token, &path, &paid).await.ok();
    wait_for_text(&rider, "/v1/debts", r#""debts":[]"#).await;
    let difference = usd(99_900 - ended["charge"]["amount_minor"].as_i64().unwrap());
    wait_for_text(&rider, &receipt, &difference.to_string()).await;
    wait_for_text(&rider, "/v1/messages", "FARE_CORRECTED").await;
    let log = office.get(&format!("audit?object=trips/{trip}")).await;
    assert!(
        log.to_string()
            .contains("fare: 999.00 USD; collected: 999.00 USD; came back and paid"),
        "{log}"
    );
    driver.go_offline(&city).await;
}

pub async fn record_a_ride_whose_trip_was_ended(city: Arc<City>) {
    let office = Office::new(&city).await;
    let ride = accepted_trip(&city).await;
    let trip = ride.trip.as_str();
    let ended = office
        .post(
            &format!("trips/{trip}/end"),
            json!({"note": "the car is silent"}),
        )
        .await;
    wait_for_payment(&city, trip, IntentState::Voided).await;

    let driven = json!({"driver": ended["driver"], "fare": ended["fare"], "note": "driven without a network"});
    office.post(&format!("trips/{trip}/settle"), driven).await;
    wait_for_payment(&city, trip, IntentState::Captured).await;
    wait_for_text(
        &ride.rider,
        &format!("/v1/trips/{trip}/receipt"),
        &ended["fare"].to_string(),
    )
    .await;

    let hotel = add_hotel(&office).await;
    let pickup_at = city.clock().now() + chrono::TimeDelta::days(2);
    let booked = book(&office, json!({"phone": Phone::new("rider").number, "billing": {"customer": hotel}, "pickup_at": pickup_at})).await;
    let on_account = id(&booked);
    office
        .post(
            &format!("trips/{on_account}/end"),
            json!({"note": "a mistake"}),
        )
        .await;
    wait_for_payment(&city, on_account, IntentState::Voided).await;
    office
        .post(
            &format!("trips/{on_account}/settle"),
            json!({"driver": ended["driver"], "note": "it was driven"}),
        )
        .await;
    let invoice = office
        .post(&format!("customers/{hotel}/invoices"), json!({}))
        .await;
    assert_eq!(invoice["total"], booked["fare"], "{invoice}");
    assert_ne!(invoice["tax"], usd(0), "{invoice}");
    ride.driver.go_offline(&city).await;
}
