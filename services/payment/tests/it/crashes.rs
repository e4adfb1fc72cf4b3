//! Workers that are killed between the processor's answer and its storage, and leases that expire.

use std::sync::Arc;

use hexcab_payment::{
    database::StoreError,
    intents::domain::{ProcessorId, State, StepKind, decide::Command},
    processor::http::HttpProcessor,
};
use hexcab_testkit::ReservedPort;
use tokio::sync::Notify;

use crate::{
    faulty_processor::{FaultyProcessor, ProcessorFault},
    rig::{Ride, Rig, refund_terms},
};

/// Kills a worker after the processor has carried out the step, and before the answer is stored.
async fn kill_before_storing_the_answer(rig: &Rig) {
    let done = Arc::new(Notify::new());
    let worker = rig.worker_with(Arc::new(FaultyProcessor {
        inner: rig.sandbox.processor(),
        with: ProcessorFault::AnswersNever(done.clone()),
    }));
    tokio::select! {
        ended = worker.work_once() => panic!("the worker was not killed: {ended:?}"),
        () = done.notified() => {}
    }
}

#[tokio::test]
async fn another_worker_completes_the_step_of_a_killed_one_without_a_second_charge() {
    let rig = Rig::start().await;
    let driven = Ride::new();
    let cancelled = Ride::new();
    for (ride, end, status, received) in [
        (driven, driven.completed(2_000), "succeeded", 2_000),
        (cancelled, cancelled.cancelled(0), "canceled", 0),
    ] {
        rig.deliver(&ride.requested()).await;
        kill_before_storing_the_answer(&rig).await;
        rig.run_due_steps().await;
        assert_eq!(
            rig.intent(&ride).await.state,
            State::RequiresHold,
            "the lease of the killed worker has not expired"
        );
        rig.expire_leases().await;
        rig.run_due_steps().await;
        assert!(matches!(rig.intent(&ride).await.state, State::Held(_)));

        rig.deliver(&end).await;
        kill_before_storing_the_answer(&rig).await;
        rig.expire_leases().await;
        rig.run_due_steps().await;
        assert!(rig.intent(&ride).await.state.is_terminal());
        assert_eq!(
            rig.sandbox.payments(&ride).await,
            [(status.to_owned(), received)]
        );
        assert_eq!(rig.published_kinds(&ride).await.len(), 2);
    }
    assert_eq!(rig.unfinished_steps().await, 0);
}

#[derive(Debug, Clone, Copy)]
enum KillTime {
    /// After it got the lease, before it sent the request.
    Claimed,
    /// After the processor carried out the step, before the answer was stored.
    Answered,
}

async fn ride_before(rig: &Rig, step: StepKind) -> Ride {
    let ride = rig.requested_ride().await;
    if step == StepKind::Hold {
        return ride;
    }
    rig.run_due_steps().await;
    match step {
        StepKind::Hold => {}
        StepKind::IncrementAuthorization => rig.deliver(&ride.started(300)).await,
        StepKind::Capture => rig.deliver(&ride.completed(2_000)).await,
        StepKind::Void => rig.deliver(&ride.cancelled(0)).await,
        StepKind::Charge => {
            rig.deliver(&ride.completed_with(2_500, 1_900)).await;
            assert!(rig.worker().work_once().await.unwrap());
        }
        StepKind::Refund | StepKind::Tip => {
            rig.deliver_and_run(&ride.completed(2_000)).await;
            if step == StepKind::Refund {
                let terms = refund_terms(Some(700), true);
                rig.try_refund(&ride, &terms).await.unwrap();
            } else {
                rig.tip(&ride, 200).await;
            }
        }
    }
    ride
}

/// Counts the payments and refunds at the processor, and their distinct keys.
async fn payments_made(rig: &Rig) -> (i64, i64) {
    sqlx::query_as(
        "SELECT count(*), count(DISTINCT key) FROM (SELECT metadata->>'key' AS key FROM payment_intents
         UNION ALL SELECT metadata->>'key' FROM refunds) AS payments_made",
    )
    .fetch_one(rig.sandbox.pg.pool())
    .await
    .unwrap()
}

#[tokio::test]
async fn a_worker_can_be_killed_at_any_step_without_a_second_payment() {
    let rig = Rig::start().await;
    for step in StepKind::ALL {
        for killed in [KillTime::Claimed, KillTime::Answered] {
            let context = format!("{step:?}, {killed:?}");
            let ride = ride_before(&rig, step).await;
            let before = rig.published_kinds(&ride).await.len();
            match killed {
                KillTime::Claimed => {
                    let claim = rig.intents.claim().await.unwrap().expect("the step is due");
                    assert_eq!(claim.step.kind(), step, "{context}");
                }
                KillTime::Answered => kill_before_storing_the_answer(&rig).await,
            }
            assert_eq!(rig.published_kinds(&ride).await.len(), before, "{context}");
            assert!(
                !rig.worker().work_once().await.unwrap(),
                "{context}: the lease has not expired"
            );
            rig.expire_leases().await;
            rig.run_due_steps().await;
            assert_eq!(
                rig.published_kinds(&ride).await.len(),
                before + 1,
                "{context}"
            );
            let (payments_made, keys) = payments_made(&rig).await;
            assert_eq!(payments_made, keys, "{context}");
            rig.assert_settled().await;
        }
    }
}

#[tokio::test]
async fn a_worker_with_an_expired_lease_stores_nothing() {
    let rig = Rig::start().await;
    let ride = rig.requested_ride().await;
    let slow = rig.intents.claim().await.unwrap().expect("the hold is due");
    rig.expire_leases().await;
    let quick = rig
        .intents
        .claim()
        .await
        .unwrap()
        .expect("the hold is due again");
    assert_eq!((slow.attempt, quick.attempt), (1, 2));

    let placed = Command::PlaceHold {
        processor_id: ProcessorId("pi_1".into()),
    };
    assert!(matches!(
        rig.intents.record(&slow, &placed).await,
        Err(StoreError::LeaseLost)
    ));
    let pause = std::time::Duration::ZERO;
    assert!(matches!(
        rig.intents.record_unknown(&slow, "late", pause).await,
        Err(StoreError::LeaseLost)
    ));
    assert!(matches!(
        rig.intents.postpone(&slow, "late", pause).await,
        Err(StoreError::LeaseLost)
    ));
    assert!(matches!(
        rig.intents.close(&slow).await,
        Err(StoreError::LeaseLost)
    ));
    rig.intents.record(&quick, &placed).await.unwrap();
    assert!(
        matches!(
            rig.intents.record(&quick, &placed).await,
            Err(StoreError::LeaseLost)
        ),
        "an answer can be stored only once"
    );
    assert_eq!(rig.published_kinds(&ride).await, ["HoldPlaced"]);
}

#[tokio::test]
async fn an_unavailable_processor_only_delays_a_hold() {
    let rig = Rig::start().await;
    let ride = rig.requested_ride().await;
    let closed = ReservedPort::reserve();
    let nowhere = hexcab_payment::config::ProcessorConfig {
        url: format!("http://{}", closed.addr()),
        ..hexcab_payment::config::ProcessorConfig::for_tests()
    };
    let worker = rig.worker_with(Arc::new(HttpProcessor::new(&nowhere).unwrap()));
    assert!(worker.work_once().await.unwrap());
    assert!(matches!(rig.intent(&ride).await.state, State::Unknown(_)));
    rig.run_until_held(&ride).await;
}
