//! A processor that gets more requests than it allows: which steps come first, and that payment
//! does not add requests.

use std::sync::Arc;

use axum::{Json, Router, extract::RawQuery, http::StatusCode, routing::get};
use hexcab_payment::{
    config::ProcessorConfig,
    intents::domain::{State, StepKind},
    processor::{Failure, Processor as _, http::HttpProcessor},
};
use hexcab_proto::trip::v1 as trip;
use hexcab_types::Timestamp;
use parking_lot::Mutex;
use serde_json::json;
use tokio::net::TcpListener;

use crate::{
    cards::VISA,
    rig::{Ride, Rig, TIMEOUT_MS, incoming},
};

/// A client for a processor with these routes.
async fn client_for(routes: Router, config: ProcessorConfig) -> HttpProcessor {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    #[expect(clippy::disallowed_methods, reason = "it ends with the test's runtime")]
    let _server = tokio::spawn(async move { axum::serve(listener, routes).await });
    HttpProcessor::new(&ProcessorConfig { url, ..config }).unwrap()
}

#[tokio::test]
async fn a_request_that_is_refused_for_the_rate_is_sent_again_in_the_same_attempt() {
    let rig = Rig::start().await;
    let ride = Ride::new();
    let fault = json!({"kind": "error_429", "on": "create", "count": 2});
    rig.sandbox.add_fault(fault).await;
    rig.deliver(&ride.requested()).await;
    assert!(rig.worker().work_once().await.unwrap());
    assert!(matches!(rig.intent(&ride).await.state, State::Held(_)));
    let held = ("requires_capture".to_owned(), 0);
    assert_eq!(rig.sandbox.payments(&ride).await, [held]);
}

#[tokio::test]
async fn a_request_that_is_always_refused_for_the_rate_ends_with_an_unknown_result() {
    let routes = Router::new().fallback(async || StatusCode::TOO_MANY_REQUESTS);
    let config = ProcessorConfig {
        timeout_ms: 300,
        ..ProcessorConfig::for_tests()
    };
    let processor = client_for(routes, config).await;
    let found = processor.find("k", Timestamp::UNIX_EPOCH, None).await;
    assert!(matches!(found, Err(Failure::Unanswered(_))), "{found:?}");
}

#[tokio::test]
async fn requests_wait_for_the_configured_rate() {
    let empty = async || Json(json!({"data": [], "has_more": false}));
    let config = ProcessorConfig {
        requests_per_s: 4,
        timeout_ms: TIMEOUT_MS,
        ..ProcessorConfig::for_tests()
    };
    let processor = client_for(Router::new().fallback(empty), config).await;
    let began = tokio::time::Instant::now();
    for _ in 0..3 {
        let found = processor.find("k", Timestamp::UNIX_EPOCH, None).await;
        assert_eq!(found, Ok(None));
    }
    assert!(began.elapsed().as_millis() >= 500);
}

#[tokio::test]
async fn the_hold_of_a_trip_with_a_driver_overtakes_those_that_wait() {
    let rig = Rig::start().await;
    let [waiting, assigned] = [(); 2].map(|()| Ride::new());
    rig.deliver(&waiting.requested()).await;
    let wait = "UPDATE work SET due_at = due_at - interval '8 minutes'";
    sqlx::query(wait).execute(rig.pg.pool()).await.unwrap();
    let after = trip::Trip {
        state: trip::State::EnRoute.into(),
        ..assigned.driven()
    };
    let accepted = incoming(
        after,
        trip::trip_event::Event::OfferAccepted(trip::OfferAccepted::default()),
    );
    rig.deliver_together(&[assigned.requested(), accepted])
        .await
        .unwrap();
    for expected in [assigned.trip, waiting.trip] {
        assert_eq!(
            rig.intents.claim().await.unwrap().unwrap().intent.trip,
            expected
        );
    }
}

#[tokio::test]
async fn a_hold_comes_before_older_steps_unless_they_have_waited_for_minutes() {
    let rig = Rig::start().await;
    let overdue = Ride::new();
    let recent = Ride::new();
    for ride in [&overdue, &recent] {
        rig.deliver(&ride.requested()).await;
    }
    rig.run_due_steps().await;
    rig.deliver(&overdue.completed(2_000)).await;
    let wait = "UPDATE work SET due_at = due_at - interval '10 minutes' WHERE step = 'capture'";
    sqlx::query(wait).execute(rig.pg.pool()).await.unwrap();
    rig.deliver(&recent.completed(2_000)).await;
    let new = Ride::new();
    rig.deliver(&new.requested()).await;
    for expected in [
        (overdue.trip, StepKind::Capture),
        (new.trip, StepKind::Hold),
        (recent.trip, StepKind::Capture),
    ] {
        let claim = rig.intents.claim().await.unwrap().unwrap();
        assert_eq!((claim.intent.trip, claim.step.kind()), expected);
    }
}

#[tokio::test]
async fn a_hold_without_an_answer_is_searched_only_among_the_payments_of_its_rider() {
    let rig = Rig::start().await;
    let ride = Ride::new();
    rig.add_card(ride.rider, VISA).await;
    let searches = Arc::new(Mutex::new(Vec::new()));
    let received = searches.clone();
    let list = move |RawQuery(query): RawQuery| {
        received.lock().extend(query);
        std::future::ready(StatusCode::BAD_GATEWAY)
    };
    let payments = get(list).post(async || StatusCode::BAD_GATEWAY);
    let routes = Router::new().route("/v1/payment_intents", payments);
    let processor = client_for(routes, ProcessorConfig::for_tests()).await;
    let worker = rig.worker_with(Arc::new(processor));
    rig.deliver(&ride.requested()).await;
    for _ in 0..2 {
        rig.skip_retry_delays().await;
        assert!(worker.work_once().await.unwrap());
    }
    let customer: String = sqlx::query_scalar("SELECT processor_id FROM customers")
        .fetch_one(rig.pg.pool())
        .await
        .unwrap();
    let searches = searches.lock();
    let filter = format!("customer={customer}");
    assert!(
        matches!(&searches[..], [only] if only.contains(&filter)),
        "{searches:?}"
    );
}
