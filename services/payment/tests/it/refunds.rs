//! Refunds: full and partial, paid by the platform or partly by the driver, and never more than was
//! captured.

use hexcab_payment::{
    database::{RequestError, StoreError},
    intents::domain::{AnswerState, FinalAnswer, State, StepKind, refund::RefundRefusal},
    refusal::RequestRefusal,
};
use hexcab_pg::PgError;
use serde_json::json;

use crate::rig::{Ride, Rig, refund_terms, request_key};

/// Returns the refunds of a trip at the processor, in order.
async fn refunds_at_processor(rig: &Rig, ride: &Ride) -> Vec<i64> {
    sqlx::query_scalar(
        "SELECT r.amount FROM refunds r JOIN payment_intents p ON p.id = r.payment_intent
         WHERE p.metadata->>'trip' = $1 AND r.status <> 'failed' ORDER BY r.seq",
    )
    .bind(ride.trip.to_string())
    .fetch_all(rig.sandbox.pg.pool())
    .await
    .unwrap()
}

fn refused(refusal: RefundRefusal) -> impl Fn(&RequestError) -> bool {
    move |error| matches!(error, RequestError::Refused(RequestRefusal::Refund(said)) if *said == refusal)
}

#[tokio::test]
async fn without_clawback_the_platform_pays_the_refund() {
    let rig = Rig::start().await;
    let ride = rig.completed_ride(2_000).await;
    let refunds = rig.request_refund(&ride, None, false).await;
    assert_eq!(refunds.len(), 1);
    assert_eq!(refunds[0].answer, AnswerState::Awaited);
    let before = rig.balances(&ride).await;
    assert_eq!(
        (before["rider"], before["processor"]),
        ((0, -2_000), (-2_000, 2_000)),
        "the refund is reserved in the ledger"
    );
    rig.run_due_steps().await;
    let balances = rig.balances(&ride).await;
    assert_eq!(balances["driver"], (1_400, 0));
    assert_eq!(balances["platform:revenue"], (-1_400, 0));
    for even in ["processor", "rider", "platform:tax"] {
        assert!(!balances.contains_key(even), "{even}: {balances:?}");
    }
    assert_eq!(refunds_at_processor(&rig, &ride).await, [2_000]);
    let state = rig.intent(&ride).await.state;
    assert_eq!(state.taken().map(|taken| taken.refunded.minor), Some(2_000));
    rig.assert_published(&ride, &["HoldPlaced", "Captured", "Refunded"])
        .await;
    rig.assert_settled().await;
}

#[tokio::test]
async fn partial_refunds_with_clawback_leave_all_balances_at_zero() {
    let rig = Rig::start().await;
    let ride = rig.completed_ride(2_000).await;
    for minor in [1, 333, 666, 999, 1] {
        rig.request_refund(&ride, Some(minor), true).await;
        rig.run_due_steps().await;
    }
    assert!(
        rig.balances(&ride).await.is_empty(),
        "all balances are zero"
    );
    assert_eq!(
        refunds_at_processor(&rig, &ride).await,
        [1, 333, 666, 999, 1]
    );
    let again = rig.try_refund(&ride, &refund_terms(None, true)).await;
    assert!(refused(RefundRefusal::NothingTaken)(&again.unwrap_err()));
    rig.assert_settled().await;
}

#[tokio::test]
async fn repeating_a_refund_request_refunds_once() {
    let rig = Rig::start().await;
    let ride = rig.completed_ride(2_000).await;
    let key = request_key();
    let terms = refund_terms(Some(500), false);
    let first = rig.intents.refund(&key, ride.trip, &terms).await.unwrap();
    rig.run_due_steps().await;
    assert_eq!(
        rig.intents.refund(&key, ride.trip, &terms).await.unwrap(),
        first
    );
    rig.run_due_steps().await;
    assert_eq!(refunds_at_processor(&rig, &ride).await, [500]);
    let other = hexcab_types::RequestKey {
        body_hash: [8; 32],
        ..key
    };
    assert!(matches!(
        rig.intents.refund(&other, ride.trip, &terms).await,
        Err(RequestError::Store(StoreError::Pg(
            PgError::RequestIdReused
        )))
    ));
}

#[tokio::test]
async fn a_refund_before_the_capture_can_be_retried_with_the_same_key() {
    let rig = Rig::start().await;
    let ride = Ride::new();
    let key = request_key();
    let terms = refund_terms(None, false);
    for event in [ride.requested(), ride.completed(2_000)] {
        rig.deliver(&event).await;
        let early = rig.intents.refund(&key, ride.trip, &terms).await;
        assert!(refused(RefundRefusal::Unsettled)(&early.unwrap_err()));
        rig.run_due_steps().await;
    }
    let refunds = rig.intents.refund(&key, ride.trip, &terms).await.unwrap();
    assert_eq!(refunds[0].amount.minor, 2_000);
}

#[tokio::test]
async fn repeating_a_refused_request_is_refused_again() {
    let rig = Rig::start().await;
    let ride = rig.completed_ride(2_000).await;
    let key = request_key();
    let too_much = refund_terms(Some(2_001), false);
    let first = rig.intents.refund(&key, ride.trip, &too_much).await;
    assert!(refused(RefundRefusal::MoreThanTaken)(&first.unwrap_err()));
    let all = refund_terms(None, false);
    rig.try_refund(&ride, &all).await.unwrap();
    let again = rig.intents.refund(&key, ride.trip, &too_much).await;
    assert!(
        refused(RefundRefusal::MoreThanTaken)(&again.unwrap_err()),
        "the first answer is repeated, although nothing is left by then"
    );
}

#[tokio::test]
async fn concurrent_refunds_cannot_exceed_the_captured_amount() {
    let rig = Rig::start().await;
    let ride = rig.completed_ride(2_000).await;
    let requests = (0..8).map(|_| async {
        let key = request_key();
        let terms = refund_terms(Some(1_200), false);
        loop {
            match rig.intents.refund(&key, ride.trip, &terms).await {
                Err(RequestError::Store(_)) => {}
                answer => break answer,
            }
        }
    });
    let answers = futures::future::join_all(requests).await;
    let (accepted, refused_requests): (Vec<_>, Vec<_>) =
        answers.into_iter().partition(Result::is_ok);
    assert_eq!((accepted.len(), refused_requests.len()), (1, 7));
    let more = refused(RefundRefusal::MoreThanTaken);
    assert!(
        refused_requests
            .into_iter()
            .all(|answer| more(&answer.unwrap_err()))
    );
    rig.run_due_steps().await;
    assert_eq!(refunds_at_processor(&rig, &ride).await, [1_200]);
    rig.assert_settled().await;
}

#[tokio::test]
async fn a_refund_above_the_hold_includes_the_remainder() {
    let rig = Rig::start().await;
    let ride = rig.completed_ride_with(2_500, 1_900).await;
    let refunds = rig.request_refund(&ride, Some(2_300), false).await;
    let amounts: Vec<i64> = refunds.iter().map(|refund| refund.amount.minor).collect();
    assert_eq!(amounts, [2_000, 300]);
    rig.run_due_steps().await;
    assert_eq!(refunds_at_processor(&rig, &ride).await, [2_000, 300]);
    assert!(matches!(
        rig.intent(&ride).await.state,
        State::Captured { taken, .. } if taken.refunded.minor == 2_300
    ));
    rig.assert_settled().await;
}

#[tokio::test]
async fn a_refund_declined_by_the_processor_changes_no_balance() {
    let rig = Rig::start().await;
    let ride = rig.completed_ride(2_000).await;
    let before = rig.balances(&ride).await;
    rig.sandbox
        .add_fault(
            json!({"kind": "decline", "on": "refund", "count": 1, "code": "lost_or_stolen_card"}),
        )
        .await;
    rig.request_refund(&ride, None, false).await;
    rig.run_due_steps().await;
    assert_eq!(rig.balances(&ride).await, before);
    let refund = &rig.intent_with_details(&ride).await.details.refunds[0];
    assert!(
        matches!(
            &refund.answer,
            AnswerState::Final(FinalAnswer::Refused { .. })
        ),
        "{refund:?}"
    );
    rig.assert_published(&ride, &["HoldPlaced", "Captured", "RefundFailed"])
        .await;
    rig.request_refund(&ride, None, false).await;
    rig.run_due_steps().await;
    assert_eq!(
        refunds_at_processor(&rig, &ride).await,
        [2_000],
        "a new request can succeed"
    );
    rig.assert_settled().await;
}

#[tokio::test]
async fn a_refund_with_a_lost_answer_is_made_once() {
    let rig = Rig::start().await;
    let ride = rig.completed_ride(2_000).await;
    rig.lose_answer(StepKind::Refund);
    rig.request_refund(&ride, Some(700), true).await;
    assert!(rig.worker().work_once().await.unwrap());
    assert_eq!(
        rig.intent_with_details(&ride).await.details.refunds[0].answer,
        AnswerState::Unknown
    );
    // Stripe deletes keys after 24 hours. Sending the request again without a search would refund
    // twice.
    sqlx::query("DELETE FROM idempotency_keys")
        .execute(rig.sandbox.pg.pool())
        .await
        .unwrap();
    let done = |state: &State| {
        state
            .taken()
            .is_some_and(|taken| taken.refunded.minor == 700)
    };
    rig.run_until(&ride, done).await;
    assert_eq!(refunds_at_processor(&rig, &ride).await, [700]);
    rig.assert_settled().await;
}

#[tokio::test]
async fn cash_rides_and_unknown_trips_cannot_be_refunded() {
    let rig = Rig::start().await;
    let cash = Ride::new();
    let unknown = Ride::new();
    for event in [cash.requested(), cash.completed(2_000)] {
        rig.deliver(&Ride::in_cash(&event)).await;
    }
    let refusal = rig.try_refund(&cash, &refund_terms(None, false)).await;
    assert!(refused(RefundRefusal::NothingTaken)(&refusal.unwrap_err()));
    assert!(matches!(
        rig.try_refund(&unknown, &refund_terms(None, false)).await,
        Err(RequestError::NoIntent)
    ));
}
