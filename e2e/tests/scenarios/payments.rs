//! Payments: with waiting fees, in cash, tipped, refunded, and paid out.

use std::{sync::Arc, time::Duration};

use hexcab_client::Request;
use hexcab_e2e::{City, Driver, Rider, eventually, new_key};
use hexcab_proto::payment::v1::IntentState;
use hexcab_types::{Currency, Money};
use serde_json::{Value, json};

use crate::{DROPOFF, OfferedTrip, PICKUP, offered_trip, start_code, wait_for_payment};

struct CompletedRide {
    rider: Rider,
    driver: Driver,
    trip: String,
    charge_minor: i64,
}

/// Accepts the offer and completes the ride. The driver waits at the pickup for this time.
async fn complete_ride(city: &City, offered: OfferedTrip, waiting: Duration) -> CompletedRide {
    let OfferedTrip {
        rider,
        driver,
        trip,
        offer,
    } = offered;
    driver.accept(&trip, &offer).await.ok();
    let accepted = rider.wait_for_state(&trip, "EN_ROUTE").await;
    driver.arrive(&trip, PICKUP).await.ok();
    if !waiting.is_zero() {
        city.advance_clock(waiting).await;
    }
    driver.start(&trip, &start_code(&accepted)).await.ok();
    driver.complete(&trip, DROPOFF).await.ok();
    let completed = rider.wait_for_state(&trip, "COMPLETED").await;
    CompletedRide {
        rider,
        driver,
        trip,
        charge_minor: minor(&completed["charge"]),
    }
}

pub fn minor(amount: &Value) -> i64 {
    amount["amount_minor"].as_i64().expect("an amount")
}

/// The only statement of a driver.
async fn statement(driver: &Driver) -> Value {
    let path = "/v1/driver/statement";
    let response = driver.api.get(&driver.token, path).await.ok();
    response["statements"][0].clone()
}

/// Waits until the platform owes the driver this amount. It is negative if the driver owes the
/// platform.
pub async fn wait_for_balance(driver: &Driver, minor: i64) {
    eventually(&format!("the driver is owed {minor}"), || async {
        let statement = statement(driver).await;
        (statement["closing"]["amount_minor"] == minor).then_some(())
    })
    .await;
}

pub async fn include_the_waiting_fee(city: Arc<City>) {
    let offered = offered_trip(&city).await;
    let fare = minor(&offered.rider.trip(&offered.trip).await.ok()["fare"]);
    let waiting = city.waiting_free() + Duration::from_secs(120);
    let ride = complete_ride(&city, offered, waiting).await;
    let trip = ride.rider.trip(&ride.trip).await.ok();
    assert!(minor(&trip["waiting_fee"]) > 0, "{trip}");
    assert_eq!(ride.charge_minor, fare + minor(&trip["waiting_fee"]));
    let intent = wait_for_payment(&city, &ride.trip, IntentState::Captured).await;
    // An ordinary account at the processor cannot increase a hold.
    assert_eq!(intent.captured.unwrap().amount_minor, fare);
    let path = format!("/v1/trips/{}/payment", ride.trip);
    let rest = eventually("the waiting fee is charged", || async {
        let payment = city.api.get(&ride.rider.token, &path).await.ok();
        let rest = payment["charges"][0].clone();
        (rest["state"] == "DONE").then_some(rest)
    })
    .await;
    assert_eq!(rest["amount"], trip["waiting_fee"]);
    ride.driver.go_offline(&city).await;
}

/// The driver keeps the cash, and owes the platform its part until they pay it.
pub async fn in_cash_leave_the_driver_in_debt(city: Arc<City>) {
    let driver = Driver::new(&city, PICKUP).await;
    let rider = Rider::new(&city.api).await;
    let quote = rider.quote_token(PICKUP, DROPOFF).await;
    let body = json!({"quote_token": quote, "payment_method": "cash"});
    let requested = city.api.post(&rider.token, "/v1/trips", &body).await.ok();
    assert_eq!(requested["payment_method"], "CASH");
    let trip = requested["id"].as_str().unwrap().to_owned();
    let offer = driver.wait_for_offer(&trip).await;
    let pay = minor(&offer["driver_pay"]);
    let offered = OfferedTrip {
        rider,
        driver,
        trip,
        offer,
    };
    let ride = complete_ride(&city, offered, Duration::ZERO).await;
    wait_for_payment(&city, &ride.trip, IntentState::CashCollected).await;
    assert!(pay < ride.charge_minor, "{pay} {}", ride.charge_minor);
    let debt = ride.charge_minor - pay;
    wait_for_balance(&ride.driver, -debt).await;
    let (operator, _) = city.api.sign_in("operator").await;
    let path = format!("/v1/operator/drivers/{}/payments", ride.driver.id);
    let payment =
        json!({"amount": {"amount_minor": debt, "currency": "USD"}, "note": "receipt 17"});
    city.api.post(&operator, &path, &payment).await.ok();
    wait_for_balance(&ride.driver, 0).await;
    let again = city.api.post(&operator, &path, &payment).await;
    again.expect_error(409, "MORE_THAN_OWED");
    ride.driver.go_offline(&city).await;
}

/// One ride is tipped and refunded in parts, and its driver is paid out.
pub async fn are_followed_by_tips_refunds_and_payouts(city: Arc<City>) {
    let offered = offered_trip(&city).await;
    let pay = minor(&offered.offer["driver_pay"]);
    let ride = complete_ride(&city, offered, Duration::ZERO).await;
    let api = &city.api;
    let rider = &ride.rider;
    let trip = ride.trip.as_str();
    wait_for_payment(&city, trip, IntentState::Captured).await;

    let usd = |amount_minor: i64| json!({"amount_minor": amount_minor, "currency": "USD"});
    let path = format!("/v1/trips/{trip}/tip");
    let key = new_key();
    let tip = |amount, key: String| {
        let body = json!({"amount": usd(amount)});
        let path = path.clone();
        async move { api.post_with_key(&rider.token, &path, &key, &body).await }
    };
    let tipped = tip(200, key.clone()).await.ok();
    let repeated = tip(200, key.clone()).await.ok();
    // A response has the present state of the charge, and the processor can answer between the two.
    for field in ["id", "kind", "amount", "created_at"] {
        assert!(!tipped[field].is_null(), "{field} in {tipped}");
        assert_eq!(repeated[field], tipped[field], "the same charge");
    }
    tip(300, key).await.expect_error(400, "REQUEST_ID_REUSED");
    wait_for_balance(&ride.driver, pay + 200).await;
    tip(100, new_key())
        .await
        .expect_error(409, "ALREADY_TIPPED");

    let (operator, _) = api.sign_in("operator").await;
    let path = format!("/v1/operator/trips/{trip}/refund");
    let refund = |body: Value| {
        let path = path.clone();
        let operator = operator.clone();
        async move { api.post(&operator, &path, &body).await }
    };
    refund(json!({"amount": usd(300), "reason": "a detour"}))
        .await
        .ok();
    wait_for_payment(&city, trip, IntentState::PartlyRefunded).await;
    refund(json!({"amount": usd(ride.charge_minor), "reason": "too much"}))
        .await
        .expect_error(409, "MORE_THAN_TAKEN");
    refund(json!({"reason": "the rest"})).await.ok();
    let intent = wait_for_payment(&city, trip, IntentState::Refunded).await;
    assert_eq!(intent.refunded.unwrap().amount_minor, ride.charge_minor);
    // The platform pays for the refund, because the request did not charge the driver.
    wait_for_balance(&ride.driver, pay + 200).await;
    check_receipt(&city, &ride).await;

    let path = "/v1/operator/payouts";
    let key = new_key();
    let usd = json!({"currency": "USD"});
    let batch = api.post_with_key(&operator, path, &key, &usd).await.ok();
    let repeated = api.post_with_key(&operator, path, &key, &usd).await.ok();
    assert_eq!(repeated["id"], batch["id"], "one batch per idempotency key");
    let line = batch["lines"]
        .as_array()
        .unwrap()
        .iter()
        .find(|line| line["driver"] == ride.driver.id.as_str())
        .expect("the driver is paid");
    assert_eq!(minor(&line["amount"]), pay + 200);
    let path = format!("{path}/{}/confirm", batch["id"].as_str().unwrap());
    let result = json!({"failed": [{"driver": ride.driver.id, "reason": "no such account"}]});
    let confirmed = api.post(&operator, &path, &result).await.ok();
    assert_eq!(confirmed["state"], "CONFIRMED");
    // The payout failed, so the driver is still owed the money.
    wait_for_balance(&ride.driver, pay + 200).await;
    check_printed_ledger(&city, &ride.driver, pay, 200).await;
    ride.driver.go_offline(&city).await;
}

/// The receipt has the lines of the quote, and the refunds have credit notes. Everybody can read
/// its page.
async fn check_receipt(city: &City, ride: &CompletedRide) {
    let path = format!("/v1/trips/{}/receipt", ride.trip);
    let receipt = eventually("the refunds have credit notes", || async {
        let response = city.api.get(&ride.rider.token, &path).await;
        let refunds = response.body["credit_notes"].as_array().map(Vec::len);
        (refunds == Some(2)).then_some(response.body)
    })
    .await;
    assert_eq!(minor(&receipt["total"]), ride.charge_minor, "{receipt}");
    let lines = receipt["lines"].as_array().unwrap();
    assert_eq!(lines[0]["label"], "base", "{receipt}");
    assert_eq!(receipt["tax_bp"], 325, "{receipt}");
    assert!(receipt["route"]["dropoff"].is_object(), "{receipt}");
    let page = receipt["page"].as_str().unwrap();
    let text = String::from_utf8(city.api.download(Request::get(page)).await).unwrap();
    assert!(text.contains(receipt["number"].as_str().unwrap()), "{text}");
}

/// `hexcab ledger` prints totals of zero, and the driver's earning and tip.
async fn check_printed_ledger(city: &City, driver: &Driver, pay: i64, tip: i64) {
    let usd = |minor| Money::new(minor, Currency::Usd).to_string();
    let (code, text) = city.hexcab(&["ledger", "balance"]).await;
    assert_eq!(code, 0, "{text}");
    let zero = usd(0);
    assert_eq!(row(&text, "total USD"), ["total USD", zero.as_str(), &zero]);

    let account = format!("drivers/{}", driver.id);
    let (code, text) = city.hexcab(&["ledger", "statement", &account]).await;
    assert_eq!(code, 0, "{text}");
    let both = usd(pay + tip);
    let pay = usd(pay);
    let tip = usd(tip);
    assert_eq!(
        row(&text, "opening"),
        ["", "opening", "", "", zero.as_str()]
    );
    assert_eq!(row(&text, "earning")[3..], [pay.as_str(), &pay]);
    assert_eq!(row(&text, "tip")[3..], [tip.as_str(), &both]);
    assert_eq!(
        row(&text, "closing"),
        ["", "closing", "", "", both.as_str()]
    );
    let (_, text) = city
        .hexcab(&["ledger", "statement", &account, "--json"])
        .await;
    let printed: Value = serde_json::from_str(&text).unwrap();
    let lines = printed["statements"][0]["lines"].as_array().unwrap();
    assert_eq!(lines.len(), 2, "{text}");

    let nobody = "drivers/00000000-0000-0000-0000-000000000001";
    for (account, complaint) in [
        (nobody, "has no account"),
        ("riders/1", "not a name of the form"),
    ] {
        let (code, text) = city.hexcab(&["ledger", "statement", account]).await;
        assert_ne!(code, 0, "{text}");
        assert!(text.contains(complaint), "{text}");
    }
}

/// The cells of the first row in a table that has this cell.
fn row(table: &str, cell: &str) -> Vec<String> {
    let cells = |line: &str| {
        line.trim_matches('│')
            .split('┆')
            .map(|cell| cell.trim().to_owned())
            .collect()
    };
    table
        .lines()
        .map(cells)
        .find(|row: &Vec<String>| row.iter().any(|one| one == cell))
        .unwrap_or_else(|| panic!("{cell}: {table}"))
}

pub async fn that_an_owner_enters_are_posted_once(city: Arc<City>) {
    let id = hexcab_e2e::new_key();
    for (amount, debit, credit, expected) in [
        (
            "12.50",
            "terminal",
            "bank",
            "debits bank and credits terminal",
        ),
        ("12.50", "bank", "terminal", "posted 12.50 USD"),
        ("12.50", "bank", "terminal", "posted 12.50 USD"),
        ("13.50", "bank", "terminal", "the id of another transfer"),
    ] {
        let (_, output) = city
            .hexcab(&[
                "ledger",
                "post",
                "settlement",
                amount,
                "--debit",
                debit,
                "--credit",
                credit,
                "--id",
                &id,
            ])
            .await;
        assert!(output.contains(expected), "{output}");
    }
}
