//! Drivers pay what they owe, for example the platform's part of cash fares.

use hexcab_ledger::TransferPurpose;
use hexcab_payment::{
    database::RequestError,
    payouts::{
        domain::driver_payment::{DriverPayment, MoreThanOwed},
        store::driver_payments::NewDriverPayment,
    },
    refusal::RequestRefusal,
};
use hexcab_types::{Currency, Money, Timestamp};
use uuid::Uuid;

use crate::rig::{Ride, Rig, request_key};

/// A driver who got 20.00 in cash, of which 14.00 are theirs.
async fn indebted(rig: &Rig) -> Ride {
    let ride = Ride::new();
    for event in [ride.requested(), ride.completed(2_000)] {
        rig.deliver(&Ride::in_cash(&event)).await;
    }
    assert_eq!(rig.balances(&ride).await["driver"], (-600, 0));
    ride
}

fn payment(ride: &Ride, minor: i64) -> NewDriverPayment {
    NewDriverPayment {
        driver: ride.driver,
        amount: Money::new(minor, Currency::Usd),
        note: "receipt 17".into(),
        operator: Uuid::from_u128(7).into(),
    }
}

fn is_refused(answer: &Result<DriverPayment, RequestError>) -> bool {
    let refusal = RequestRefusal::DriverPayment(MoreThanOwed);
    matches!(answer, Err(RequestError::Refused(refused)) if *refused == refusal)
}

#[tokio::test]
async fn a_driver_pays_a_debt_once_and_not_more_than_it() {
    let rig = Rig::start().await;
    let ride = indebted(&rig).await;
    let key = request_key();
    let pay = |key, minor| {
        let store = rig.payouts.clone();
        let payment = payment(&ride, minor);
        async move { store.record_driver_payment(&key, payment).await }
    };
    assert!(is_refused(&pay(request_key(), 601).await));
    let paid = pay(key, 400).await.unwrap();
    assert_eq!(pay(key, 400).await.unwrap(), paid, "a repeated request");
    assert!(is_refused(&pay(request_key(), 201).await));
    pay(request_key(), 200).await.unwrap();
    assert!(!rig.balances(&ride).await.contains_key("driver"));
    assert_eq!(rig.all_balances().await["bank"], (-600, 0));

    let epoch = Timestamp::UNIX_EPOCH;
    let statements = rig
        .payouts
        .statements(ride.driver, epoch, None)
        .await
        .unwrap();
    let lines = statements[0].lines.clone().unwrap();
    let payments: Vec<i64> = lines
        .iter()
        .filter(|line| line.code == TransferPurpose::CashCommission)
        .map(|line| line.amount.minor)
        .collect();
    assert_eq!(payments, [400, 200]);
    rig.assert_settled().await;
}

#[tokio::test]
async fn concurrent_payments_do_not_exceed_the_debt() {
    let rig = Rig::start().await;
    let ride = indebted(&rig).await;
    let payments = (0..4).map(|_| async {
        let key = request_key();
        loop {
            let payment = payment(&ride, 400);
            match rig.payouts.record_driver_payment(&key, payment).await {
                Err(RequestError::Store(_)) => {}
                answer => break answer,
            }
        }
    });
    let answers = futures::future::join_all(payments).await;
    assert_eq!(answers.iter().filter(|answer| answer.is_ok()).count(), 1);
    assert_eq!(rig.balances(&ride).await["driver"], (-200, 0));
}
