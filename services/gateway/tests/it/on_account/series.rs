//! A series on account: the rules apply to each ride, and the limits to all of them together.

use serde_json::{Value, json};
use tonic::Code;

use super::{PHONE, of_clinic, operator, ride};
use crate::{
    access::open,
    bookings::with_key,
    harness::{Harness, HttpResponse, User},
    peers::refuse,
};

const NIGHT: &str = "ORDER_OUTSIDE_HOURS";

/// Six rides on three days. Each way back is outside of the customer's hours.
async fn priced_rides(house: &User<'_>) -> Vec<Value> {
    let mut series = ride(&of_clinic());
    series["from"] = json!("2030-07-01");
    series["until"] = json!("2030-07-03");
    series["time"] = json!("07:30");
    series["back"] = json!("22:15");
    let wanted = json!({"phone": PHONE, "series": series});
    let priced = house.post("/v1/operator/series/quotes", wanted).await;
    priced.body["rides"].as_array().unwrap().clone()
}

async fn book(house: &User<'_>, priced: &[Value]) -> HttpResponse {
    let rides: Vec<Value> = priced
        .iter()
        .map(|ride| json!({"quote_token": ride["quote"]["token"], "pickup_at": ride["pickup_at"]}))
        .collect();
    let order = json!({"phone": PHONE, "series": {"rides": rides, "billing": of_clinic()}});
    with_key(house, "/v1/operator/series", order).await
}

/// For each call of a method, the numbers of the rides whose quotes it names.
fn named_rides(harness: &Harness, method: &str, priced: &[Value]) -> Vec<Vec<usize>> {
    let quote = |number: usize| priced[number]["quote"]["id"].as_str().unwrap();
    let named = |body: &str| -> Vec<usize> {
        (0..priced.len())
            .filter(|number| body.contains(quote(*number)))
            .collect()
    };
    let calls = harness.peers.calls(method);
    calls.iter().map(|call| named(&call.body)).collect()
}

#[tokio::test]
async fn the_allowed_rides_are_reserved_in_one_call_and_only_refused_ones_are_released() {
    let harness = open().await;
    let house = harness.user(&operator());
    let rides = priced_rides(&house).await;
    let late = refuse(Code::FailedPrecondition, "QUOTE_EXPIRED");
    harness.peers.fail_next("create_trip", late);

    let booked = book(&house, &rides).await.body;
    let failed = booked["failed"].as_array().unwrap();
    let reasons: Vec<&Value> = failed.iter().map(|ride| &ride["reason"]).collect();
    assert_eq!(reasons, ["QUOTE_EXPIRED", NIGHT, NIGHT, NIGHT]);
    assert_eq!(booked["trips"][0]["billing"]["cost_centre"], "A");
    assert_eq!(named_rides(&harness, "reserve_credit", &rides), [[0, 2, 4]]);
    assert_eq!(named_rides(&harness, "release_credit", &rides), [[0]]);

    book(&house, &rides[1..2]).await.refused(409, NIGHT);
}

#[tokio::test]
async fn a_series_over_the_credit_limit_is_refused_as_a_whole() {
    let harness = open().await;
    let house = harness.user(&operator());
    let rides = priced_rides(&house).await;
    let full = refuse(Code::FailedPrecondition, "CREDIT_LIMIT_REACHED");
    harness.peers.fail_next("reserve_credit", full);

    let answer = book(&house, &rides).await;
    answer.refused(409, "CREDIT_LIMIT_REACHED");
    assert!(harness.peers.calls("create_trip").is_empty());
}

#[tokio::test]
async fn a_quote_that_a_series_names_twice_is_reserved_once_and_stays_reserved() {
    let harness = open().await;
    let house = harness.user(&operator());
    let ride = priced_rides(&house).await.remove(0);
    let used = refuse(Code::FailedPrecondition, "QUOTE_USED");
    harness.peers.fail_next("create_trip", used);

    let booked = book(&house, &[ride.clone(), ride]).await;
    assert_eq!(booked.body["failed"][0]["reason"], "QUOTE_USED");
    let reserved = harness.peers.calls("reserve_credit").remove(0);
    assert_eq!(reserved.body.matches("quotes/").count(), 1);
    assert!(harness.peers.calls("release_credit").is_empty());
}
