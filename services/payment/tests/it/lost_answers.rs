//! LostMessage answers of the processor. The worker looks up what happened, and never charges a
//! second time.

use std::{sync::Arc, time::Duration};

use hexcab_payment::intents::domain::{State, StepKind, Unanswered};
use hexcab_testkit::eventually;
use serde_json::json;
use tokio_util::sync::CancellationToken;

use crate::{
    faulty_processor::{FaultyProcessor, LostMessage, ProcessorFault},
    rig::{Ride, Rig, query_value},
};

async fn keys(rig: &Rig) -> i64 {
    query_value(&rig.sandbox.pg, "SELECT count(*) FROM idempotency_keys").await
}

#[tokio::test]
async fn a_hold_with_a_lost_answer_is_placed_once() {
    let rig = Rig::start().await;
    let ride = Ride::new();
    rig.lose_answer(StepKind::Hold);
    rig.deliver(&ride.requested()).await;
    assert!(rig.worker().work_once().await.unwrap());
    assert_eq!(
        rig.intent(&ride).await.state,
        State::Unknown(Unanswered::Hold)
    );
    assert!(
        rig.published_events(&ride).await.is_empty(),
        "no event is published before the result is known"
    );

    rig.run_until_held(&ride).await;
    rig.assert_payment(&ride, "requires_capture", 0).await;
    assert_eq!(keys(&rig).await, 1);
}

#[tokio::test]
async fn a_worker_is_woken_when_a_retry_is_due() {
    let rig = Rig::start().await;
    let ride = Ride::new();
    let stop = CancellationToken::new();
    rig.lose_answer(StepKind::Hold);
    rig.deliver(&ride.requested()).await;
    let running = rig.worker().run(1, Duration::from_millis(1), stop);
    let held = eventually(|| async {
        let state = rig.intent(&ride).await.state;
        matches!(state, State::Held(_)).then_some(())
    });
    tokio::select! {
        ended = running => panic!("the worker ended: {ended:?}"),
        () = held => {}
    }
}

#[tokio::test]
async fn a_capture_with_a_lost_answer_is_made_once() {
    let rig = Rig::start().await;
    let ride = Ride::new();
    rig.lose_answer(StepKind::Capture);
    rig.deliver(&ride.requested()).await;
    rig.run_until_held(&ride).await;
    rig.deliver(&ride.completed(2_000)).await;
    rig.worker().work_once().await.unwrap();
    let lost = rig.intent(&ride).await.state;
    assert!(matches!(lost, State::Unknown(Unanswered::Capture(_))));
    rig.assert_payment(&ride, "succeeded", 2_000).await;
    assert!(
        !rig.balances(&ride).await.contains_key("driver"),
        "nothing is posted before the result is known"
    );

    rig.run_until(&ride, |state| matches!(state, State::Captured { .. }))
        .await;
    rig.assert_payment(&ride, "succeeded", 2_000).await;
    assert_eq!(rig.published_kinds(&ride).await, ["HoldPlaced", "Captured"]);
    assert_eq!(rig.balances(&ride).await["processor"], (-2_000, 0));
}

#[tokio::test]
async fn a_lost_answer_is_found_after_the_processor_deleted_the_key() {
    let rig = Rig::start().await;
    let ride = Ride::new();
    rig.lose_answer(StepKind::Hold);
    rig.deliver(&ride.requested()).await;
    assert!(rig.worker().work_once().await.unwrap());
    // Stripe deletes keys after 24 hours. Sending the request again without a search would hold the
    // money twice.
    sqlx::query("DELETE FROM idempotency_keys")
        .execute(rig.sandbox.pg.pool())
        .await
        .unwrap();
    rig.run_until_held(&ride).await;
    rig.assert_payment(&ride, "requires_capture", 0).await;
}

#[tokio::test]
async fn a_hold_that_is_not_found_yet_is_sent_again_with_the_same_key() {
    let rig = Rig::start().await;
    let ride = Ride::new();
    rig.lose_answer(StepKind::Hold);
    rig.deliver(&ride.requested()).await;
    assert!(rig.worker().work_once().await.unwrap());
    let worker = rig.worker_with(Arc::new(FaultyProcessor {
        inner: rig.sandbox.processor(),
        with: ProcessorFault::FindsNothing,
    }));
    hexcab_testkit::eventually(|| async {
        rig.skip_retry_delays().await;
        worker.work_once().await.unwrap();
        matches!(rig.intent(&ride).await.state, State::Held(_)).then_some(())
    })
    .await;
    rig.assert_payment(&ride, "requires_capture", 0).await;
}

#[tokio::test]
async fn a_void_with_a_lost_answer_is_looked_up() {
    let rig = Rig::start().await;
    let ride = Ride::new();
    rig.lose_answer(StepKind::Void);
    rig.deliver(&ride.requested()).await;
    rig.run_until_held(&ride).await;
    rig.deliver(&ride.cancelled(0)).await;
    rig.worker().work_once().await.unwrap();
    let lost = rig.intent(&ride).await.state;
    assert!(matches!(lost, State::Unknown(Unanswered::Void(_))));
    rig.run_until(&ride, |state| matches!(state, State::Voided { .. }))
        .await;
    rig.assert_payment(&ride, "canceled", 0).await;
}

#[tokio::test]
async fn a_lost_hold_request_is_sent_again_with_the_same_key() {
    let rig = Rig::start().await;
    let ride = Ride::new();
    rig.losses.next(StepKind::Hold, LostMessage::Request);
    rig.sandbox
        .add_fault(json!({"kind": "error_500", "count": 2}))
        .await;
    rig.deliver(&ride.requested()).await;
    rig.run_until_held(&ride).await;
    rig.assert_payment(&ride, "requires_capture", 0).await;
    let intent = rig.intent(&ride).await;
    let key: String = query_value(&rig.sandbox.pg, "SELECT key FROM idempotency_keys").await;
    assert_eq!(key, format!("hexcab-{}-hold", intent.id));
    let attempts: i32 = query_value(&rig.pg, "SELECT attempts FROM work").await;
    assert_eq!(attempts, 4, "one lost request, two errors, one success");
}

#[tokio::test]
async fn a_trip_that_ends_during_an_unknown_hold_is_voided_afterwards() {
    let rig = Rig::start().await;
    let ride = Ride::new();
    rig.lose_answer(StepKind::Hold);
    rig.deliver(&ride.requested()).await;
    rig.worker().work_once().await.unwrap();
    rig.deliver(&ride.cancelled(0)).await;
    rig.run_until(&ride, |state| matches!(state, State::Voided { .. }))
        .await;
    rig.assert_payment(&ride, "canceled", 0).await;
    assert_eq!(rig.published_kinds(&ride).await, ["HoldPlaced", "Voided"]);
}
