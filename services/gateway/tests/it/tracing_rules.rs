//! Tests that all steps of a ride are in one trace, as the other services see it.

use hexcab_proto::trip::v1::State;
use hexcab_telemetry::trace_id;
use hexcab_testkit::eventually;
use serde_json::json;
use uuid::Uuid;

use crate::{
    harness::{
        Harness, HttpResponse, RIDE, RIDE_TRACE, driver, event, id, offer_made, offered, rider,
        spans_with, trip,
    },
    peers::{Call, signed_quote},
};

/// The trace context that an app sends.
const APP: &str = "00-11111111111111111111111111111111-2222222222222222-01";

fn trace_of(call: &Call) -> String {
    trace_id(call.traceparent.as_deref().expect("a traceparent"))
        .unwrap()
        .to_owned()
}

fn trace_in(answer: &HttpResponse) -> Option<&str> {
    trace_id(answer.header("traceparent").unwrap())
}

#[tokio::test]
async fn a_quote_starts_a_new_trace() {
    let harness = Harness::open().await;
    let point = json!({"lat": 37.77, "lon": -122.41});
    let body = json!({"city": "sf", "pickup": point, "dropoff": point});
    let answer = harness
        .user(&rider())
        .post_with("/v1/quotes", &[("traceparent", APP)], body)
        .await;
    let given = trace_in(&answer).unwrap();
    assert_ne!(
        Some(given),
        trace_id(APP),
        "the app's trace is linked, not continued"
    );
    assert_eq!(trace_of(&harness.peers.calls("create_quote")[0]), given);
}

#[tokio::test]
async fn a_trip_continues_the_trace_of_its_quote() {
    let harness = Harness::open().await;
    let body = json!({"quote_token": signed_quote(&json!({"traceparent": RIDE}))});
    let key = Uuid::new_v4().to_string();
    let headers = [("traceparent", APP), ("idempotency-key", key.as_str())];
    let answer = harness
        .user(&rider())
        .post_with("/v1/trips", &headers, body)
        .await;
    assert_eq!(trace_in(&answer), Some(RIDE_TRACE));
    assert_eq!(answer.body["trace_id"], RIDE_TRACE);
    let call = harness.peers.calls("create_trip").remove(0);
    assert_eq!(trace_of(&call), RIDE_TRACE);
    assert_ne!(
        call.traceparent.as_deref(),
        Some(RIDE),
        "the call has its own span"
    );
}

#[tokio::test]
async fn a_command_continues_the_trace_of_its_trip() {
    let harness = Harness::open().await;
    let ride = trip(State::Requested, 1);
    harness.peers.put(&ride);
    let cancel = format!("/v1/trips/{}/cancel", id(&ride.name));
    let me = harness.user(&ride.rider);
    for _ in 0..2 {
        let body = json!({"reason": "changed_mind"});
        let answer = me.post_with(&cancel, &[("traceparent", APP)], body).await;
        assert_eq!(answer.status, 200, "{answer:?}");
        assert_eq!(trace_in(&answer), Some(RIDE_TRACE));
    }
    assert_eq!(
        harness.peers.calls("get_trip").len(),
        3,
        "the trace is cached after the first call, and each cancellation reads the trip for its evidence"
    );
    for call in harness.peers.calls("cancel_trip") {
        assert_eq!(trace_of(&call), RIDE_TRACE);
    }
    let key = json!({"quote_token": "x"});
    let answer = harness.post(&cancel, &[], key).await;
    let refused = answer.refused(401, "TOKEN_MISSING");
    assert_ne!(
        trace_in(&refused),
        Some(RIDE_TRACE),
        "a request without a token is not in the ride's trace"
    );
}

#[tokio::test]
async fn a_refused_caller_does_not_get_the_trace_of_a_trip() {
    let harness = Harness::open().await;
    let ride = trip(State::Requested, 1);
    harness.peers.put(&ride);
    let end = format!("/v1/operator/trips/{}/end", id(&ride.name));
    let mut key = harness.user(&rider());
    "hexcab_key_status:read".clone_into(&mut key.token);
    let refused = key
        .post(&end, json!({"note": "test"}))
        .await
        .refused(403, "SCOPE_MISSING");
    assert_ne!(trace_in(&refused), Some(RIDE_TRACE));
}

#[tokio::test]
async fn a_command_in_a_session_continues_the_trace_of_its_trip() {
    let harness = Harness::open().await;
    let name = driver();
    let ride = offered(&name, 2);
    harness.peers.put(&ride);
    let mut app = harness.user(&name).ws("/v1/driver/ws?city=sf").await;
    assert_eq!(app.receive().await["traceparent"], RIDE);
    harness.publish_as(&ride, offer_made(&name)).await;
    app.send(
        json!({"type": "accept", "request_id": Uuid::new_v4(), "trip": id(&ride.name), "epoch": 1}),
    )
    .await;
    assert_eq!(app.receive().await["ok"], true);
    assert_eq!(
        trace_of(&harness.peers.calls("accept_offer")[0]),
        RIDE_TRACE
    );
    assert!(
        harness.peers.calls("get_trip").is_empty(),
        "the trip is cached from the snapshot"
    );
}

#[tokio::test]
async fn only_spans_in_the_rides_trace_have_the_trip_id() {
    let harness = Harness::open().await;
    let name = driver();
    let mut ride = offered(&name, 2);
    ride.driver = name.clone();
    harness.peers.put(&ride);
    let me = harness.user(&name);
    let trip = id(&ride.name);
    let mut app = me.ws("/v1/driver/ws?city=sf").await;
    assert_eq!(app.receive().await["type"], "offer");
    // A read is no step of the ride, whether the trip is cached or not.
    let read = me.get(&format!("/v1/trips/{trip}")).await;
    assert_eq!(read.status, 200, "{read:?}");
    assert_ne!(trace_in(&read), Some(RIDE_TRACE));
    // One event is in the ride's trace, and one has no trace.
    for (version, context) in [(3, Some(RIDE)), (4, None)] {
        ride.version = version;
        let made = offer_made(&name);
        harness.publish_in(&event(&ride, made), context).await;
        assert_eq!(app.receive().await["type"], "offer");
    }
    app.send(json!({"type": "accept", "request_id": Uuid::new_v4(), "trip": trip, "epoch": 1}))
        .await;
    assert_eq!(app.receive().await["type"], "result");
    let arrive = json!({"position": {"lat": 37.77, "lon": -122.41}});
    me.post(&format!("/v1/trips/{trip}/arrive"), arrive).await;
    // A command for an unknown trip is in no ride's trace.
    let unknown = Uuid::new_v4();
    let cancel = format!("/v1/trips/{unknown}/decline");
    me.post(&cancel, json!({"epoch": 1}))
        .await
        .refused(404, "TRIP_NOT_FOUND");
    let spans = eventually(async || {
        Some(spans_with("hexcab.trip.id", trip)).filter(|spans| spans.len() >= 3)
    })
    .await;
    let mut names: Vec<_> = spans.iter().map(|span| span.name.to_string()).collect();
    names.sort();
    assert_eq!(
        names,
        [
            "POST /v1/trips/{id}/arrive",
            "gateway.accept",
            "gateway.push"
        ]
    );
    for span in spans {
        assert_eq!(
            span.span_context.trace_id().to_string(),
            RIDE_TRACE,
            "{span:?}"
        );
    }
    assert!(spans_with("hexcab.trip.id", &unknown.to_string()).is_empty());
}
