//! Amounts below the minimum of a card charge. The rider owes them, the driver is paid, and the
//! hold is released.

use std::collections::BTreeMap;

use hexcab_payment::intents::domain::State;
use hexcab_types::{Currency, Money};

use crate::rig::{Ride, Rig, request_key};

fn balances<const N: usize>(all: [(&str, i64); N]) -> BTreeMap<String, (i64, i64)> {
    all.into_iter()
        .map(|(account, posted)| (account.to_owned(), (posted, 0)))
        .collect()
}

#[tokio::test]
async fn a_charge_below_the_minimum_releases_the_hold_and_is_a_debt() {
    let rig = Rig::start().await;
    let ride = Ride::new();
    let called_off = Ride::new();
    for (ride, end) in [
        (ride, ride.completed_with(30, 20)),
        (called_off, called_off.cancelled(49)),
    ] {
        rig.deliver(&ride.requested()).await;
        rig.deliver(&end).await;
        rig.run_due_steps().await;
        let State::CaptureFailed { code, owed, .. } = rig.intent(&ride).await.state else {
            panic!("the amount was captured")
        };
        assert_eq!((code.as_str(), owed.minor > 0), ("amount_too_small", true));
        let canceled = ("canceled".to_owned(), 0);
        assert_eq!(rig.sandbox.payments(&ride).await, [canceled]);
    }
    assert_eq!(rig.balances(&called_off).await["rider"], (-49, 0));
    rig.assert_settled().await;
    rig.reconcile().await;
    assert_eq!(rig.open_mismatches().await, []);
}

#[tokio::test]
async fn a_remainder_below_the_minimum_is_a_debt() {
    let rig = Rig::start().await;
    let ride = Ride::new();
    rig.deliver(&ride.requested()).await;
    rig.deliver(&ride.completed_with(2_049, 1_440)).await;
    rig.run_due_steps().await;
    let taken = ("succeeded".to_owned(), 2_000);
    assert_eq!(rig.sandbox.payments(&ride).await, [taken]);
    let expected = balances([
        ("processor", -2_000),
        ("rider", -49),
        ("driver", 1_440),
        ("platform:revenue", 459),
        ("platform:tax", 150),
    ]);
    assert_eq!(rig.balances(&ride).await, expected);
    rig.assert_settled().await;
}

#[tokio::test]
async fn a_tip_below_the_minimum_is_refused() {
    let rig = Rig::start().await;
    let ride = rig.completed_ride(2_000).await;
    let tip = async |minor| {
        let amount = Money::new(minor, Currency::Usd);
        rig.intents
            .tip(&request_key(), ride.trip, ride.rider, amount)
            .await
    };
    assert!(tip(49).await.is_err());
    assert_eq!(rig.unfinished_steps().await, 0, "no request is sent");
    tip(50).await.unwrap();
    rig.run_due_steps().await;
    assert_eq!(rig.sandbox.payments(&ride).await.len(), 2);
}
