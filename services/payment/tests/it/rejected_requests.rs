//! Requests that the processor rejects as invalid, or because of the secret key. It can repeat this
//! answer for the same idempotency key for a day, so the next attempt uses a new one.

use hexcab_payment::intents::domain::{State, StepKind};
use serde_json::json;

use crate::{
    cards::VISA,
    rig::{Ride, Rig, refund_terms, request_key},
};

async fn keys(rig: &Rig) -> Vec<String> {
    sqlx::query_scalar("SELECT key FROM idempotency_keys ORDER BY created_at")
        .fetch_all(rig.sandbox.pg.pool())
        .await
        .unwrap()
}

#[tokio::test]
async fn a_rejected_step_is_retried_with_a_new_key() {
    let rig = Rig::start().await;
    let ride = Ride::new();
    for on in ["create", "capture"] {
        let wrong = json!({"kind": "error_400_kept", "on": on, "count": 2});
        rig.sandbox.add_fault(wrong).await;
    }
    rig.deliver(&ride.requested()).await;
    assert!(rig.worker().work_once().await.unwrap());
    assert_eq!(rig.intent(&ride).await.state, State::RequiresHold);
    rig.run_until(&ride, |state| matches!(state, State::Held(_)))
        .await;
    rig.deliver(&ride.completed(2_000)).await;
    rig.run_until(&ride, |state| matches!(state, State::Captured { .. }))
        .await;
    let taken = ("succeeded".to_owned(), 2_000);
    assert_eq!(rig.sandbox.payments(&ride).await, [taken]);
    let intent = rig.intent(&ride).await.id;
    let steps = [
        "hold",
        "hold/1",
        "hold/2",
        "capture",
        "capture/1",
        "capture/2",
    ];
    let expected = steps.map(|step| format!("hexcab-{intent}-{step}"));
    assert_eq!(keys(&rig).await, expected);
    rig.reconcile().await;
    assert_eq!(
        rig.open_mismatches().await,
        [],
        "the payment is found by the step's own key"
    );
}

#[tokio::test]
async fn after_a_rejection_a_lost_answer_does_not_cause_a_second_hold() {
    let rig = Rig::start().await;
    let ride = Ride::new();
    let wrong = json!({"kind": "error_400_kept", "on": "create", "count": 1});
    rig.sandbox.add_fault(wrong).await;
    rig.deliver(&ride.requested()).await;
    assert!(rig.worker().work_once().await.unwrap());
    rig.lose_answer(StepKind::Hold);
    rig.skip_retry_delays().await;
    rig.run_due_steps().await;
    assert!(matches!(rig.intent(&ride).await.state, State::Unknown(_)));
    rig.run_until(&ride, |state| matches!(state, State::Held(_)))
        .await;
    let held = ("requires_capture".to_owned(), 0);
    assert_eq!(rig.sandbox.payments(&ride).await, [held]);
}

#[tokio::test]
async fn nothing_is_refused_because_of_the_secret_key_or_an_outage_outside_of_stripe() {
    let rig = Rig::start().await;
    for kind in ["error_401", "error_403", "error_424"] {
        let ride = Ride::new();
        for on in ["create", "raise", "capture", "refund"] {
            let fault = json!({"kind": kind, "on": on, "count": 2});
            rig.sandbox.add_fault(fault).await;
        }
        rig.deliver(&ride.requested()).await;
        rig.deliver(&ride.started(300)).await;
        rig.deliver(&ride.completed(2_300)).await;
        rig.run_until(&ride, |state| matches!(state, State::Captured { .. }))
            .await;
        let key = request_key();
        let terms = refund_terms(None, false);
        rig.intents.refund(&key, ride.trip, &terms).await.unwrap();
        let is_refunded = |state: &State| {
            let taken = state.taken();
            taken.is_some_and(|taken| taken.refunded.minor == 2_300)
        };
        rig.run_until(&ride, is_refunded).await;
        let payments = rig.sandbox.payments(&ride).await;
        assert_eq!(payments, [("succeeded".to_owned(), 2_300)], "{kind}");
    }
    rig.assert_settled().await;
}

#[tokio::test]
async fn a_removed_card_counts_as_detached_only_when_the_processor_has_detached_it() {
    let rig = Rig::start().await;
    let ride = Ride::new();
    let card = rig.add_card(ride.rider, VISA).await.remove(0);
    let key = request_key();
    rig.cards
        .remove_card(&key, ride.rider, card.id)
        .await
        .unwrap();
    let later = "UPDATE cards SET removed_at = removed_at - interval '1 hour'";
    sqlx::query(later).execute(rig.pg.pool()).await.unwrap();
    let checkout = rig.checkout();
    for kind in ["error_401", "error_403", "error_424", "error_400_kept"] {
        let fault = json!({"kind": kind, "on": "checkout", "count": 1});
        rig.sandbox.add_fault(fault).await;
        checkout.detach_one().await.unwrap_err();
    }
    // Somebody detaches the card at the processor.
    let detached = "UPDATE payment_methods SET customer = NULL";
    let sandbox = rig.sandbox.pg.pool();
    sqlx::query(detached).execute(sandbox).await.unwrap();
    assert!(checkout.detach_one().await.unwrap());
    assert!(!checkout.detach_one().await.unwrap());
}
