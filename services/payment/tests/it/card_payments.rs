//! The payment of a trip, from the request to the end of the trip.

use std::collections::BTreeMap;

use hexcab_payment::intents::domain::{
    HoldStep, ProcessorId, State, Step, decide::Command, refund::RefundTerms,
};
use hexcab_proto::payment::v1::payment_event::Event;
use hexcab_types::{Currency, Money};
use serde_json::json;

use crate::rig::{Ride, Rig, TRACEPARENT, balances, refund_terms, usd};

#[tokio::test]
async fn a_completed_trip_is_held_captured_and_posted_to_the_ledger() {
    let rig = Rig::start().await;
    let ride = rig.requested_ride().await;
    assert_eq!(
        rig.intent(&ride).await.state,
        State::RequiresHold,
        "handling the event does not call the processor"
    );
    assert_eq!(
        rig.balances(&ride).await,
        balances([("processor", (0, -2_000)), ("rider", (0, 2_000))])
    );

    rig.run_due_steps().await;
    assert!(matches!(rig.intent(&ride).await.state, State::Held(_)));
    rig.assert_payment(&ride, "requires_capture", 0).await;

    rig.deliver_and_run(&ride.completed(2_000)).await;
    assert!(
        matches!(rig.intent(&ride).await.state, State::Captured { taken, .. } if taken.captured.minor == 2_000)
    );
    rig.assert_payment(&ride, "succeeded", 2_000).await;
    let expected = balances([
        ("processor", (-2_000, 0)),
        ("driver", (1_400, 0)),
        ("platform:revenue", (450, 0)),
        ("platform:tax", (150, 0)),
    ]);
    assert_eq!(rig.balances(&ride).await, expected);

    let published = rig.published_events(&ride).await;
    assert_eq!(
        published
            .iter()
            .map(|(kind, event)| (kind.as_str(), event.version))
            .collect::<Vec<_>>(),
        [("HoldPlaced", 1), ("Captured", 2)]
    );
    let Some(Event::Captured(captured)) = published[1].1.event.clone() else {
        panic!("not a capture")
    };
    assert_eq!(
        (captured.amount, captured.driver_pay, captured.driver),
        (usd(2_000), usd(1_400), ride.driver.name())
    );
    assert_eq!(rig.unfinished_steps().await, 0);
}

#[tokio::test]
async fn only_the_charge_is_captured_when_the_hold_is_higher() {
    let rig = Rig::start().await;
    let ride = rig.completed_ride(1_800).await;
    rig.assert_payment(&ride, "succeeded", 1_800).await;
    let balances = rig.balances(&ride).await;
    assert_eq!(balances["processor"], (-1_800, 0));
    assert_eq!(balances["driver"], (1_400, 0));
    assert_eq!(balances["platform:revenue"], (250, 0));
}

#[tokio::test]
async fn a_declined_hold_is_published_and_final() {
    let rig = Rig::start().await;
    let ride = Ride::new();
    rig.sandbox.add_fault(json!({"kind": "decline", "rider": ride.rider.to_string(), "code": "insufficient_funds"})).await;
    rig.deliver_and_run(&ride.requested()).await;
    assert_eq!(
        rig.intent(&ride).await.state,
        State::Declined {
            code: "insufficient_funds".into(),
            owed: None
        }
    );
    let published = rig.published_events(&ride).await;
    let Some(Event::HoldDeclined(declined)) = &published[0].1.event else {
        panic!("{published:?}")
    };
    assert_eq!(declined.code, "insufficient_funds");

    rig.deliver_and_run(&ride.cancelled(0)).await;
    assert_eq!(
        rig.intent(&ride).await.state,
        State::Declined {
            code: "insufficient_funds".into(),
            owed: None
        }
    );
    assert_eq!(rig.published_kinds(&ride).await, ["HoldDeclined"]);
    rig.assert_payment(&ride, "requires_payment_method", 0)
        .await;
    assert_eq!(
        rig.balances(&ride).await,
        BTreeMap::new(),
        "nothing is pending or posted"
    );
    assert_eq!(rig.unfinished_steps().await, 0);
}

/// A ride whose hold is declined. `before` says whether this happens before the service learns of
/// the end of the trip.
async fn declined(end: impl Fn(&Ride) -> hexcab_bus::Incoming, before: bool) -> (Rig, Ride) {
    let rig = Rig::start().await;
    let ride = Ride::new();
    rig.sandbox
        .add_fault(json!({"kind": "decline", "rider": ride.rider.to_string()}))
        .await;
    rig.deliver(&ride.requested()).await;
    if before {
        rig.run_due_steps().await;
    }
    rig.deliver_and_run(&end(&ride)).await;
    (rig, ride)
}

#[tokio::test]
async fn after_a_declined_hold_the_driver_is_paid_and_the_rider_has_a_debt() {
    for before in [true, false] {
        let (rig, ride) = declined(|ride| ride.completed(2_000), before).await;
        assert!(matches!(
            rig.intent(&ride).await.state,
            State::Declined { .. }
        ));
        let expected = balances([
            ("rider", (-2_000, 0)),
            ("driver", (1_400, 0)),
            ("platform:revenue", (450, 0)),
            ("platform:tax", (150, 0)),
        ]);
        assert_eq!(rig.balances(&ride).await, expected, "before: {before}");
        rig.assert_published(&ride, &["HoldDeclined", "DebtIncurred"])
            .await;
        rig.assert_payment(&ride, "requires_payment_method", 0)
            .await;
        assert_eq!(rig.unfinished_steps().await, 0);
        rig.deliver_and_run(&ride.completed(2_000)).await;
        assert_eq!(
            rig.balances(&ride).await,
            expected,
            "a repeated event changes nothing"
        );
    }
}

#[tokio::test]
async fn a_cancellation_fee_after_a_declined_hold_is_a_debt() {
    let (rig, ride) = declined(|ride| ride.cancelled(500), true).await;
    let expected = balances([("rider", (-500, 0)), ("platform:revenue", (500, 0))]);
    assert_eq!(rig.balances(&ride).await, expected);
}

#[tokio::test]
async fn only_the_worker_with_the_lease_can_post_a_debt() {
    let rig = Rig::start().await;
    let ride = Ride::new();
    rig.sandbox
        .add_fault(json!({"kind": "decline", "rider": ride.rider.to_string()}))
        .await;
    rig.deliver_and_run(&ride.requested()).await;
    rig.deliver(&ride.completed(2_000)).await;
    let late = rig
        .intents
        .claim()
        .await
        .unwrap()
        .expect("the charge is due");
    rig.expire_leases().await;
    rig.run_due_steps().await;
    assert_eq!(late.step, Step::Hold(HoldStep::Capture));
    let result = rig.intents.record(&late, &Command::Owe).await;
    assert!(matches!(
        result,
        Err(hexcab_payment::database::StoreError::LeaseLost)
    ));
    assert_eq!(rig.balances(&ride).await["rider"], (-2_000, 0));
}

#[tokio::test]
async fn a_trip_that_ends_without_a_charge_releases_the_hold() {
    let rig = Rig::start().await;
    let cancelled = Ride::new();
    let expired = Ride::new();
    for (ride, end) in [
        (cancelled, cancelled.cancelled(0)),
        (expired, expired.expired()),
    ] {
        rig.deliver_and_run(&ride.requested()).await;
        rig.deliver_and_run(&end).await;
        assert!(matches!(
            rig.intent(&ride).await.state,
            State::Voided { hold: Some(_) }
        ));
        rig.assert_payment(&ride, "canceled", 0).await;
        assert_eq!(rig.published_kinds(&ride).await, ["HoldPlaced", "Voided"]);
    }
    let balances = rig.all_balances().await;
    assert!(balances.values().all(|balance| *balance == (0, 0)));
}

/// After an outage of payment, the events about a whole trip arrive at once.
#[tokio::test]
async fn a_trip_that_has_ended_without_a_charge_before_its_hold_is_never_held() {
    let rig = Rig::start().await;
    let cancelled = Ride::new();
    let waited = Ride::new();
    for event in [cancelled.requested(), cancelled.cancelled(0)] {
        rig.deliver(&event).await;
    }
    for event in [waited.requested(), waited.started(300), waited.cancelled(0)] {
        rig.deliver(&event).await;
    }
    rig.run_due_steps().await;
    assert_eq!(rig.sandbox.payments(&cancelled).await, []);
    assert_eq!(rig.published_kinds(&cancelled).await, ["Voided"]);
    // The hold is needed for its increase.
    rig.assert_payment(&waited, "canceled", 0).await;
    rig.assert_settled().await;
}

#[tokio::test]
async fn a_cancellation_fee_is_captured_for_the_platform() {
    let rig = Rig::start().await;
    let ride = rig.held().await;
    rig.deliver_and_run(&ride.cancelled(500)).await;
    rig.assert_payment(&ride, "succeeded", 500).await;
    let expected = balances([("processor", (-500, 0)), ("platform:revenue", (500, 0))]);
    assert_eq!(rig.balances(&ride).await, expected);
    let published = rig.published_events(&ride).await;
    let Some(Event::Captured(captured)) = &published[1].1.event else {
        panic!("{published:?}")
    };
    assert_eq!(captured.driver_pay, usd(0));
    assert_eq!(captured.driver.as_str(), "");
}

#[tokio::test]
async fn a_settlement_waits_until_the_hold_is_answered() {
    let rig = Rig::start().await;
    let ride = rig.requested_ride().await;
    rig.deliver(&ride.cancelled(0)).await;
    let hold = rig.intents.claim().await.unwrap().expect("the hold is due");
    assert_eq!(hold.step, Step::Hold(HoldStep::Place));
    assert_eq!(
        rig.intents.claim().await.unwrap(),
        None,
        "the void is not due while the hold is in progress"
    );
    assert_eq!(rig.intents.claim().await.unwrap(), None);

    let placed = Command::PlaceHold {
        processor_id: ProcessorId("pi_x".into()),
    };
    rig.intents.record(&hold, &placed).await.unwrap();
    assert_eq!(
        rig.intents
            .claim()
            .await
            .unwrap()
            .expect("the void is due after the hold")
            .step,
        Step::Hold(HoldStep::Void)
    );
}

#[tokio::test]
async fn concurrent_workers_hold_and_capture_each_trip_once() {
    let rig = Rig::start().await;
    let rides: Vec<Ride> = (0..30).map(|_| Ride::new()).collect();
    for ride in &rides {
        rig.deliver(&ride.requested()).await;
        rig.deliver(&ride.completed(2_000)).await;
    }
    futures::future::join_all((0..6).map(|_| rig.run_due_steps())).await;
    for ride in &rides {
        rig.run_until(ride, |state| matches!(state, State::Captured { .. }))
            .await;
        rig.assert_payment(ride, "succeeded", 2_000).await;
        assert_eq!(rig.published_kinds(ride).await, ["HoldPlaced", "Captured"]);
    }
    let sum: i64 = rig
        .all_balances()
        .await
        .values()
        .map(|(posted, _)| posted)
        .sum();
    assert_eq!(sum, 0);
}

#[tokio::test]
async fn the_steps_of_a_trip_belong_to_its_trace() {
    let rig = Rig::start().await;
    rig.requested_ride().await;
    let claim = rig.intents.claim().await.unwrap().expect("the hold is due");
    assert_eq!(claim.traceparent.as_deref(), Some(TRACEPARENT));
}

#[tokio::test]
async fn every_currency_uses_its_own_minor_units() {
    // The driver bears 70 % of a refund, and 7.5 % of it is tax. Both are rounded half to even; the
    // platform bears the rest.
    for (currency, refund, driver, tax) in [
        (Currency::Jpy, 333, 233, 25),
        (Currency::Isk, 333, 233, 25),
        (Currency::Kwd, 330, 231, 25),
    ] {
        let rig = Rig::start().await;
        let ride = Ride::new();
        for event in [ride.requested(), ride.completed(2_000)] {
            rig.deliver_and_run(&Ride::in_currency(&event, currency))
                .await;
        }
        rig.assert_payment(&ride, "succeeded", 2_000).await;
        let part = RefundTerms {
            amount: Some(Money::new(refund, currency)),
            ..refund_terms(None, true)
        };
        rig.try_refund(&ride, &part).await.unwrap();
        rig.run_due_steps().await;
        assert_eq!(
            rig.balances(&ride).await,
            balances([
                ("driver", (1_400 - driver, 0)),
                ("platform:revenue", (450 - (refund - driver - tax), 0)),
                ("platform:tax", (150 - tax, 0)),
                ("processor", (refund - 2_000, 0)),
            ])
        );
        let accounts = rig.books.trial_balance().await.unwrap();
        let foreign = |balance: &hexcab_ledger::Balance| balance.net().currency != currency;
        assert!(!accounts.iter().any(foreign), "{accounts:?}");
        rig.assert_settled().await;
    }
}
