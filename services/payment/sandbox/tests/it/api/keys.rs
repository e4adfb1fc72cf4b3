//! Idempotency keys work as at Stripe: errors are stored, too, and a request is completed even if
//! the caller disconnects.

use hexcab_testkit::eventually;
use reqwest::Client;
use serde_json::{Value, json};

use super::{answer, capture, held, hold, payments};
use crate::fixture::RunningSandbox;

#[tokio::test]
async fn a_stored_error_is_replayed_with_a_header() {
    let sandbox = RunningSandbox::start().await;
    sandbox
        .add_fault(json!({"kind": "error_500_kept", "count": 1}))
        .await;
    let replayed = |response: &reqwest::Response| {
        let header = response.headers().get("idempotent-replayed");
        header.is_some_and(|value| value == "true")
    };
    let first = hold(&sandbox, "k", &[]).send().await.unwrap();
    assert_eq!((first.status().as_u16(), replayed(&first)), (500, false));
    let again = hold(&sandbox, "k", &[]).send().await.unwrap();
    assert_eq!((again.status().as_u16(), replayed(&again)), (500, true));
    assert_eq!(payments(&sandbox).await, 0);
    held(&sandbox, "another").await;
}

#[tokio::test]
async fn a_declined_request_is_declined_again_for_the_same_key() {
    let sandbox = RunningSandbox::start().await;
    sandbox
        .add_fault(json!({"kind": "decline", "count": 1}))
        .await;
    let first = answer(hold(&sandbox, "k", &[])).await;
    assert_eq!(first.0, 402);
    assert_eq!(answer(hold(&sandbox, "k", &[])).await, first);
    let id = held(&sandbox, "k2").await;
    let wrong = capture(&sandbox, &id, "c", "2001").await;
    assert_eq!(wrong.0, 400);
    assert_eq!(capture(&sandbox, &id, "c", "2001").await, wrong);
}

#[tokio::test]
async fn a_request_is_completed_after_the_caller_disconnects() {
    let sandbox = RunningSandbox::start().await;
    sandbox.add_fault(delayed("slow")).await;
    tokio::select! {
        answered = hold(&sandbox, "k", &[]).send() => panic!("{answered:?}"),
        () = begun(&sandbox) => {}
    }
    assert_eq!(payments(&sandbox).await, 0, "the request is still delayed");
    let (status, body) = answer(hold(&sandbox, "k", &[])).await;
    assert_eq!(status, 409);
    assert_eq!(body["error"]["code"], "idempotency_key_in_use");
    sandbox.clear_faults().await;
    eventually(|| async { (payments(&sandbox).await == 1).then_some(()) }).await;
}

/// A fault that delays the next request until the faults are cleared.
fn delayed(kind: &str) -> Value {
    json!({"kind": kind, "delay_ms": 3_600_000, "count": 1})
}

/// Waits until the fault has been applied to a request.
async fn begun(sandbox: &RunningSandbox) {
    let url = format!("{}/sandbox/faults", sandbox.url());
    eventually(|| async {
        let (_, rules) = answer(Client::new().get(&url)).await;
        (rules[0]["count"] == 0).then_some(())
    })
    .await;
}

#[tokio::test]
async fn a_timeout_can_happen_before_or_after_the_payment_is_made() {
    let sandbox = RunningSandbox::start().await;
    for (kind, status, made) in [("timeout_before", 500, 0), ("timeout_after", 200, 1)] {
        sandbox.add_fault(delayed(kind)).await;
        let goes_on = async {
            begun(&sandbox).await;
            sandbox.clear_faults().await;
        };
        let (late, ()) = tokio::join!(answer(hold(&sandbox, kind, &[])), goes_on);
        assert_eq!((late.0, payments(&sandbox).await), (status, made), "{kind}");
    }
}

#[tokio::test]
async fn an_invalid_fault_rule_is_refused() {
    let sandbox = RunningSandbox::start().await;
    let wrong = reqwest::Client::new()
        .post(format!("{}/sandbox/faults", sandbox.url()))
        .json(&json!({"kind": "decline", "on": "cancel"}))
        .send()
        .await
        .unwrap();
    assert_eq!(wrong.status(), 400);
}
