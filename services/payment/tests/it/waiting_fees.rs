//! Waiting fees. The hold is incremented when the ride starts. What exceeds the hold at the end is
//! charged separately, or the rider owes it.

use std::{collections::BTreeMap, sync::Arc};

use hexcab_chassis::Clock;
use hexcab_payment::{
    config::{Config, ProcessorConfig},
    intents::domain::{Method, State, StepKind, Unanswered},
    processor::http::HttpProcessor,
};
use hexcab_proto::payment::v1::payment_event::Event;
use serde_json::json;

use crate::rig::{Ride, Rig, Sandbox, balances, query_value, usd};

fn captured_payment(received: i64) -> (String, i64) {
    ("succeeded".to_owned(), received)
}

#[tokio::test]
async fn a_waiting_fee_increments_the_hold_and_is_captured_with_the_fare() {
    let rig = Rig::start().await;
    let ride = rig.held().await;
    rig.deliver(&ride.started(300)).await;
    assert_eq!(
        rig.balances(&ride).await,
        balances([("processor", (0, -2_300)), ("rider", (0, 2_300))]),
        "handling the event reserves the fee in the ledger"
    );
    rig.run_due_steps().await;
    let State::Held(hold) = rig.intent(&ride).await.state else {
        panic!("not held")
    };
    assert_eq!(hold.amount.minor, 2_300);
    rig.deliver_and_run(&ride.completed_with(2_300, 1_640))
        .await;
    assert_eq!(rig.sandbox.payments(&ride).await, [captured_payment(2_300)]);
    let expected = balances([
        ("processor", (-2_300, 0)),
        ("driver", (1_640, 0)),
        ("platform:revenue", (510, 0)),
        ("platform:tax", (150, 0)),
    ]);
    assert_eq!(rig.balances(&ride).await, expected);
    rig.assert_published(&ride, &["HoldPlaced", "HoldRaised", "Captured"])
        .await;
    rig.assert_settled().await;
}

#[tokio::test]
async fn an_incremented_hold_can_be_captured_partly() {
    let rig = Rig::start().await;
    let ride = rig.held().await;
    rig.deliver(&ride.started(300)).await;
    rig.deliver_and_run(&ride.completed(2_000)).await;
    assert_eq!(rig.sandbox.payments(&ride).await, [captured_payment(2_000)]);
    assert_eq!(rig.balances(&ride).await["processor"], (-2_000, 0));
    rig.assert_settled().await;
}

#[tokio::test]
async fn after_a_declined_increment_the_remainder_is_charged_separately() {
    let rig = Rig::start().await;
    let ride = rig.held().await;
    rig.sandbox
        .add_fault(json!({"kind": "decline", "on": "raise", "code": "insufficient_funds"}))
        .await;
    rig.deliver_and_run(&ride.started(300)).await;
    let intent = rig.intent(&ride).await;
    assert!(matches!(&intent.state, State::Held(hold) if hold.amount.minor == 2_000));
    rig.deliver_and_run(&ride.completed_with(2_300, 1_640))
        .await;
    assert_eq!(
        rig.sandbox.payments(&ride).await,
        [captured_payment(2_000), captured_payment(300)]
    );
    let expected = balances([
        ("processor", (-2_300, 0)),
        ("driver", (1_640, 0)),
        ("platform:revenue", (510, 0)),
        ("platform:tax", (150, 0)),
    ]);
    assert_eq!(rig.balances(&ride).await, expected);
    let published = rig.published_events(&ride).await;
    let kinds: Vec<_> = published.iter().map(|(kind, _)| kind.as_str()).collect();
    assert_eq!(
        kinds,
        ["HoldPlaced", "RaiseDeclined", "Captured", "RestCharged"]
    );
    let Some(Event::Captured(captured)) = published[2].1.event.clone() else {
        panic!("{published:?}")
    };
    assert_eq!((captured.amount, captured.rest), (usd(2_000), usd(300)));
    let keys: Vec<String> = sqlx::query_scalar("SELECT key FROM idempotency_keys ORDER BY key")
        .fetch_all(rig.sandbox.pg.pool())
        .await
        .unwrap();
    let expected = ["capture", "charge", "hold", "raise"];
    assert_eq!(
        keys,
        expected.map(|step| format!("hexcab-{}-{step}", intent.id))
    );
    rig.assert_settled().await;
}

#[tokio::test]
async fn a_declined_remainder_is_a_debt_and_the_driver_is_paid() {
    let rig = Rig::start().await;
    let ride = rig.held().await;
    rig.sandbox
        .add_fault(json!({"kind": "decline", "on": "charge"}))
        .await;
    rig.deliver_and_run(&ride.completed_with(2_500, 1_900))
        .await;
    assert_eq!(
        rig.sandbox.payments(&ride).await,
        [
            captured_payment(2_000),
            ("requires_payment_method".to_owned(), 0)
        ]
    );
    let expected = balances([
        ("processor", (-2_000, 0)),
        ("rider", (-500, 0)),
        ("driver", (1_900, 0)),
        ("platform:revenue", (450, 0)),
        ("platform:tax", (150, 0)),
    ]);
    assert_eq!(rig.balances(&ride).await, expected);
    assert_eq!(
        rig.intent(&ride).await.state.owed().map(|owed| owed.minor),
        Some(500)
    );
    rig.assert_published(&ride, &["HoldPlaced", "Captured", "RestDeclined"])
        .await;
    rig.assert_settled().await;
}

#[tokio::test]
async fn an_increment_with_a_lost_answer_is_made_once() {
    let rig = Rig::start().await;
    let ride = rig.held().await;
    rig.lose_answer(StepKind::IncrementAuthorization);
    rig.deliver(&ride.started(300)).await;
    rig.deliver(&ride.completed_with(2_300, 1_640)).await;
    assert!(rig.worker().work_once().await.unwrap());
    assert!(matches!(
        rig.intent(&ride).await.state,
        State::Unknown(Unanswered::IncrementAuthorization(_))
    ));
    rig.run_until(&ride, |state| matches!(state, State::Captured { .. }))
        .await;
    assert_eq!(rig.sandbox.payments(&ride).await, [captured_payment(2_300)]);
    rig.assert_published(&ride, &["HoldPlaced", "HoldRaised", "Captured"])
        .await;
    rig.assert_settled().await;
}

#[tokio::test]
async fn a_remainder_with_a_lost_answer_is_charged_once() {
    let rig = Rig::start().await;
    let ride = rig.held().await;
    rig.lose_answer(StepKind::Charge);
    rig.deliver(&ride.completed_with(2_500, 1_900)).await;
    rig.run_until(&ride, |state| matches!(state, State::Captured { .. }))
        .await;
    // The answer is still unknown, or the worker has already looked it up.
    assert_eq!(
        rig.intent_with_details(&ride)
            .await
            .details
            .additional_charges
            .len(),
        1
    );
    let done = |state: &State| {
        state
            .taken()
            .is_some_and(|taken| taken.remainder.minor == 500)
    };
    rig.run_until(&ride, done).await;
    assert_eq!(
        rig.sandbox.payments(&ride).await,
        [captured_payment(2_000), captured_payment(500)]
    );
    rig.assert_settled().await;
}

#[tokio::test]
async fn a_late_start_event_does_not_increment_the_hold() {
    let rig = Rig::start().await;
    let ride = Ride::new();
    rig.deliver(&ride.completed_with(2_300, 1_640)).await;
    for late in [ride.started(300), ride.requested()] {
        rig.deliver(&late).await;
    }
    rig.run_due_steps().await;
    let intent = rig.intent(&ride).await;
    assert_eq!((intent.amount.minor, intent.method), (2_300, Method::Card));
    assert_eq!(
        rig.sandbox.payments(&ride).await,
        [captured_payment(2_300)],
        "the hold covers the final price"
    );
    rig.assert_settled().await;
}

#[tokio::test]
async fn a_repeated_start_event_increments_the_hold_once() {
    let rig = Rig::start().await;
    let ride = rig.held().await;
    for _ in 0..3 {
        rig.deliver_and_run(&ride.started(300)).await;
    }
    rig.assert_published(&ride, &["HoldPlaced", "HoldRaised"])
        .await;
    assert_eq!(rig.balances(&ride).await["rider"], (0, 2_300));
}

#[tokio::test]
async fn a_ride_booked_ahead_is_held_when_it_is_activated() {
    let rig = Rig::start().await;
    let ride = Ride::new();
    rig.deliver_and_run(&ride.activated()).await;
    assert!(matches!(rig.intent(&ride).await.state, State::Held(_)));
}

#[tokio::test]
async fn a_waiting_fee_after_a_declined_hold_is_part_of_the_debt() {
    let rig = Rig::start().await;
    let ride = Ride::new();
    rig.sandbox
        .add_fault(json!({"kind": "decline", "on": "create"}))
        .await;
    rig.deliver_and_run(&ride.requested()).await;
    // The driver waited and started the ride before they learned of the declined hold.
    rig.deliver(&ride.started(300)).await;
    rig.deliver_and_run(&ride.completed(2_300)).await;
    let intent = rig.intent(&ride).await;
    assert_eq!(intent.increment.minor, 0);
    assert_eq!(intent.state.owed().map(|owed| owed.minor), Some(2_300));
    rig.assert_settled().await;
}

#[tokio::test]
async fn a_declined_hold_releases_the_hold_and_its_increment() {
    let rig = Rig::start().await;
    let ride = Ride::new();
    rig.sandbox
        .add_fault(json!({"kind": "decline", "on": "create"}))
        .await;
    rig.deliver(&ride.requested()).await;
    rig.deliver_and_run(&ride.started(300)).await;
    assert!(matches!(
        rig.intent(&ride).await.state,
        State::Declined { .. }
    ));
    assert_eq!(rig.balances(&ride).await, BTreeMap::new());
    rig.assert_settled().await;
}

#[tokio::test]
async fn a_waiting_fee_within_the_reserve_needs_no_increment_and_no_second_payment() {
    let mut rig = Rig::start().await;
    rig.use_config(&Config {
        waiting_reserve_minor: 300,
        ..Config::default()
    });
    let ride = rig.requested_ride().await;
    rig.run_due_steps().await;
    assert_eq!(rig.balances(&ride).await["rider"], (0, 2_300));
    rig.deliver(&ride.started(40)).await;
    rig.deliver_and_run(&ride.completed_with(2_040, 1_640))
        .await;
    assert_eq!(rig.sandbox.payments(&ride).await, [captured_payment(2_040)]);
    assert_eq!(rig.published_kinds(&ride).await, ["HoldPlaced", "Captured"]);
    rig.assert_settled().await;
}

#[tokio::test]
async fn by_default_an_ordinary_account_holds_the_fare_and_charges_the_fee_separately() {
    let config = Config::default();
    let sandbox = Sandbox::with_ordinary_account(config.processor.incremental_authorization).await;
    let mut rig = Rig::start_with(sandbox, Clock::system()).await;
    rig.use_config(&config);
    let ride = Ride::new();
    for event in [
        ride.requested(),
        ride.started(300),
        ride.completed_with(2_300, 1_640),
    ] {
        rig.deliver_and_run(&event).await;
    }
    assert_eq!(
        rig.sandbox.payments(&ride).await,
        [captured_payment(2_000), captured_payment(300)]
    );
    rig.assert_published(&ride, &["HoldPlaced", "Captured", "RestCharged"])
        .await;
    rig.assert_settled().await;
}

#[tokio::test]
async fn a_hold_that_asks_for_a_missing_feature_is_not_declined_and_waits_for_the_repair() {
    let sandbox = Sandbox::with_ordinary_account(true).await;
    let rig = Rig::start_with(sandbox, Clock::system()).await;
    let ride = rig.requested_ride().await;
    for _ in 0..2 {
        assert!(rig.worker().work_once().await.unwrap());
        assert_eq!(rig.intent(&ride).await.state, State::RequiresHold);
        rig.skip_retry_delays().await;
    }
    let error: String = query_value(&rig.pg, "SELECT last_error FROM work").await;
    assert!(
        error.contains("processor.incremental_authorization"),
        "{error}"
    );

    let repaired = HttpProcessor::new(&ProcessorConfig {
        url: rig.sandbox.url(),
        ..ProcessorConfig::for_tests()
    });
    let worker = rig.worker_with(Arc::new(repaired.unwrap()));
    assert!(worker.work_once().await.unwrap());
    assert!(matches!(rig.intent(&ride).await.state, State::Held(_)));
    assert_eq!(rig.reconcile().await.open, 0);
}
