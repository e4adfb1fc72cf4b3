//! Cash rides: the driver keeps the cash and owes the platform its share.

use std::collections::BTreeMap;

use hexcab_payment::intents::domain::{Method, State};

use crate::rig::{Ride, Rig};

async fn cash(rig: &Rig, ride: &Ride, events: &[hexcab_bus::Incoming]) {
    for event in events {
        rig.deliver(&Ride::in_cash(event)).await;
    }
    rig.run_due_steps().await;
    assert_eq!(
        rig.sandbox.payments(ride).await,
        [],
        "the processor gets no request"
    );
}

#[tokio::test]
async fn after_a_cash_ride_the_driver_owes_commission_and_tax() {
    let rig = Rig::start().await;
    let ride = Ride::new();
    cash(&rig, &ride, &[ride.requested()]).await;
    let intent = rig.intent(&ride).await;
    assert_eq!(
        (intent.method, intent.state),
        (Method::Cash, State::AwaitsPaymentInCar)
    );
    assert_eq!(
        rig.balances(&ride).await,
        BTreeMap::new(),
        "no money is held"
    );
    cash(&rig, &ride, &[ride.started(0), ride.completed(2_000)]).await;
    assert_eq!(rig.intent(&ride).await.state, State::PaidInCar);
    let expected = [
        ("driver", (-600, 0)),
        ("platform:revenue", (450, 0)),
        ("platform:tax", (150, 0)),
    ];
    let expected: BTreeMap<String, (i64, i64)> = expected
        .into_iter()
        .map(|(name, of)| (name.to_owned(), of))
        .collect();
    assert_eq!(rig.balances(&ride).await, expected);
    assert_eq!(rig.published_kinds(&ride).await, ["CashCollected"]);
    rig.assert_settled().await;
    cash(&rig, &ride, &[ride.completed(2_000)]).await;
    assert_eq!(
        rig.balances(&ride).await,
        expected,
        "a repeated event changes nothing"
    );
}

#[tokio::test]
async fn the_driver_collects_the_waiting_fee_of_a_cash_ride() {
    let rig = Rig::start().await;
    let ride = Ride::new();
    let events = [
        ride.requested(),
        ride.started(300),
        ride.completed_with(2_300, 1_640),
    ];
    cash(&rig, &ride, &events).await;
    assert_eq!(rig.balances(&ride).await["driver"], (-660, 0));
    rig.assert_settled().await;
}

#[tokio::test]
async fn a_cancelled_cash_ride_is_voided_or_its_fee_is_a_debt() {
    let rig = Rig::start().await;
    let free = Ride::new();
    let fee = Ride::new();
    cash(&rig, &free, &[free.requested(), free.cancelled(0)]).await;
    assert_eq!(rig.intent(&free).await.state, State::Voided { hold: None });
    cash(&rig, &fee, &[fee.requested(), fee.no_show(500, 350)]).await;
    let State::Owed { owed } = rig.intent(&fee).await.state else {
        panic!("not owed")
    };
    assert_eq!(owed.minor, 500);
    let balances = rig.balances(&fee).await;
    assert_eq!(
        (
            balances["rider"],
            balances["driver"],
            balances["platform:revenue"]
        ),
        ((-500, 0), (350, 0), (150, 0)),
        "the platform pays the driver"
    );
    assert_eq!(rig.published_kinds(&fee).await, ["DebtIncurred"]);
    rig.assert_settled().await;
}

#[tokio::test]
async fn a_cash_ride_is_collected_even_if_its_request_arrives_last() {
    let rig = Rig::start().await;
    let ride = Ride::new();
    cash(&rig, &ride, &[ride.completed(2_000), ride.requested()]).await;
    assert_eq!(rig.intent(&ride).await.state, State::PaidInCar);
    rig.assert_settled().await;
}
