//! A reception desk orders with its secret link.

use std::time::Duration;

use hexcab_proto::{convert::to_timestamp, trip::v1::State};
use serde_json::{Value, json};

use super::{assert_last_call, ride};
use crate::{
    access::open,
    harness::{evening, id, read, trip},
    peers::{CUSTOMER, DESK, DESK_KEY},
};

#[tokio::test]
async fn a_desk_orders_sees_and_cancels_only_its_own_trips() {
    let harness = open().await;
    let post = async |action: &str, body: Value| {
        harness
            .post(&format!("/v1/desks/{DESK_KEY}/{action}"), &[], body)
            .await
    };
    let listed = async || {
        let url = harness.url(&format!("/v1/desks/{DESK_KEY}/trips"));
        let page = read(harness.client.get(url)).await.body;
        let trips = page["trips"].as_array().unwrap();
        trips
            .iter()
            .map(|trip| trip["id"].clone())
            .collect::<Value>()
    };
    let priced = post("quotes", ride(&Value::Null)).await.body;
    assert_last_call(&harness, "create_quote", &[CUSTOMER, id(DESK)]);
    let mut order =
        json!({"quote_token": priced["token"], "fields": [{"label": "Patient", "value": "P-17"}]});
    assert_eq!(
        post("trips", order.clone()).await.body["field"],
        "passenger"
    );
    order["passenger"] = json!({"name": "Maria Gruber"});
    let made = post("trips", order).await.body;
    assert_eq!(made["billing"]["desk"], id(DESK), "{made}");
    assert_last_call(
        &harness,
        "authorize_order",
        &["is_for_other_passenger: true", "P-17"],
    );
    assert_eq!(harness.peers.calls("reserve_credit").len(), 1);

    let foreign = trip(State::Requested, 1);
    harness.peers.put(&foreign);
    assert_eq!(listed().await, json!([made["id"]]));
    post("cancel", json!({"trip": id(&foreign.name)}))
        .await
        .refused(404, "TRIP_NOT_FOUND");
    assert_eq!(
        post("cancel", json!({"trip": made["id"]})).await.body["state"],
        "CANCELLED"
    );

    // The names of guests leave the list a day after their rides.
    for trip in harness.peers.trips.lock().values_mut() {
        trip.set_state(State::Completed);
        trip.end_time = Some(to_timestamp(evening()));
    }
    assert_eq!(listed().await, json!([made["id"]]));
    harness.clock.advance(Duration::from_secs(24 * 3_600));
    assert_eq!(listed().await, json!([]));
}

#[tokio::test]
async fn nothing_works_with_a_wrong_key() {
    let harness = open().await;
    let get = async |path: &str| read(harness.client.get(harness.url(path))).await;
    let page = get(&format!("/desk/{DESK_KEY}")).await;
    assert!(
        page.body.as_str().unwrap().contains("Bay Clinic"),
        "{page:?}"
    );
    assert_eq!(page.header("referrer-policy"), Some("no-referrer"));
    assert_eq!(get("/desk/wrong").await.status, 404);
    for path in ["/v1/desks/wrong", "/v1/desks/wrong/trips"] {
        get(path).await.refused(404, "DESK_NOT_FOUND");
    }
    for (action, body) in [
        ("places", json!({"query": "Valencia"})),
        ("quotes", ride(&Value::Null)),
        (
            "trips",
            json!({"quote_token": "x", "passenger": {"name": "Maria"}}),
        ),
        ("cancel", json!({"trip": id(DESK)})),
    ] {
        let answer = harness
            .post(&format!("/v1/desks/wrong/{action}"), &[], body)
            .await;
        answer.refused(404, "DESK_NOT_FOUND");
    }
}
