//! Payouts: batches of what drivers are owed. The money is reserved until the bank confirms the
//! batch.

use std::collections::BTreeMap;

use hexcab_payment::{
    database::RequestError,
    payouts::{
        domain::payout::{Batch, LineState, PayoutRefusal},
        store::payouts::PayoutRequest,
    },
    refusal::RequestRefusal,
};
use hexcab_proto::payment::v1::{PaymentEvent, payment_event::Event};
use hexcab_types::{Currency, DriverId, Money, PayoutId, Timestamp};
use prost::Message as _;
use sha2::{Digest as _, Sha256};
use uuid::Uuid;

use crate::rig::{ALL_DRIVERS, Ride, Rig, request_key};

fn refused(answer: Result<Batch, RequestError>) -> PayoutRefusal {
    match answer {
        Err(RequestError::Refused(RequestRefusal::Payout(refusal))) => refusal,
        other => panic!("{other:?}"),
    }
}

fn amounts(batch: &Batch) -> BTreeMap<DriverId, i64> {
    batch
        .lines
        .iter()
        .map(|line| (line.driver, line.amount.minor))
        .collect()
}

async fn ride_with_pay(rig: &Rig, due: i64) -> Ride {
    rig.completed_ride_with(2_000, due).await
}

#[tokio::test]
async fn a_preview_has_the_lines_of_the_next_batch_and_reserves_nothing() {
    let rig = Rig::start().await;
    let paid = ride_with_pay(&rig, 1_400).await;
    ride_with_pay(&rig, 900).await;
    let request = PayoutRequest {
        minimum: Some(Money::new(1_000, Currency::Usd)),
        ..ALL_DRIVERS
    };
    let preview = rig.payouts.preview_payout(request).await.unwrap();
    assert_eq!(amounts(&preview), BTreeMap::from([(paid.driver, 1_400)]));
    assert_eq!(rig.balances(&paid).await["driver"], (1_400, 0));

    let batch = rig.pay_out(request).await;
    assert_eq!(batch.lines, preview.lines);
    let afterwards = rig.payouts.preview_payout(request).await.unwrap();
    assert_eq!(afterwards.summary().unwrap().total.minor, 0);
}

#[tokio::test]
async fn every_driver_who_is_owed_money_is_paid_once() {
    let rig = Rig::start().await;
    let one = ride_with_pay(&rig, 1_400).await;
    let two = ride_with_pay(&rig, 900).await;
    let owing = Ride::new();
    // The driver keeps the cash of a second ride, and owes 6.00 of it.
    let in_cash = Ride {
        driver: two.driver,
        ..Ride::new()
    };
    for ride in [owing, in_cash] {
        for event in [ride.requested(), ride.completed(2_000)] {
            rig.deliver(&Ride::in_cash(&event)).await;
        }
    }
    let batch = rig.pay_out(ALL_DRIVERS).await;
    let expected = BTreeMap::from([(one.driver, 1_400), (two.driver, 300)]);
    assert_eq!(amounts(&batch), expected);
    assert_eq!(
        rig.balances(&one).await["driver"],
        (1_400, -1_400),
        "the amount is reserved"
    );
    assert_eq!(
        refused(rig.payouts.pay_out(&request_key(), ALL_DRIVERS).await),
        PayoutRefusal::NothingToPayOut,
        "a driver is in at most one open batch"
    );

    let failed = [(two.driver, "no such account".to_owned())];
    let confirmed = rig.confirm_payout(batch.id, &failed).await;
    let states: BTreeMap<DriverId, &LineState> = confirmed
        .lines
        .iter()
        .map(|line| (line.driver, &line.state))
        .collect();
    assert_eq!(states[&one.driver], &LineState::Paid);
    let reason = "no such account".to_owned();
    assert_eq!(states[&two.driver], &LineState::Failed { reason });
    let balances = rig.all_balances().await;
    assert_eq!(balances[&one.driver.name()], (0, 0));
    assert_eq!(
        balances[&two.driver.name()],
        (300, 0),
        "the failed payout is owed to the driver again"
    );
    assert_eq!(balances["bank"], (1_400, 0));
    assert_eq!(balances["platform:payouts"], (0, 0));
    rig.assert_settled().await;

    let next = rig.pay_out(ALL_DRIVERS).await;
    assert_eq!(amounts(&next), BTreeMap::from([(two.driver, 300)]));
}

#[tokio::test]
async fn repeating_a_request_returns_the_same_batch() {
    let rig = Rig::start().await;
    let ride = ride_with_pay(&rig, 1_400).await;
    let make = request_key();
    let confirm = request_key();
    let batch = rig.payouts.pay_out(&make, ALL_DRIVERS).await.unwrap();
    assert_eq!(
        rig.payouts.pay_out(&make, ALL_DRIVERS).await.unwrap(),
        batch
    );
    let confirmed = rig.payouts.confirm(&confirm, batch.id, &[]).await.unwrap();
    assert_eq!(
        rig.payouts.confirm(&confirm, batch.id, &[]).await.unwrap(),
        confirmed
    );
    assert_eq!(
        rig.payouts.pay_out(&make, ALL_DRIVERS).await.unwrap(),
        batch,
        "the first request still gets its first answer"
    );
    assert_eq!(
        refused(rig.payouts.confirm(&request_key(), batch.id, &[]).await),
        PayoutRefusal::Closed
    );
    assert!(!rig.balances(&ride).await.contains_key("driver"));
    let none = rig
        .payouts
        .confirm(&request_key(), PayoutId::from(Uuid::now_v7()), &[])
        .await;
    assert!(matches!(none, Err(RequestError::NoPayout)));
    rig.assert_settled().await;
}

#[tokio::test]
async fn concurrent_payout_requests_pay_each_driver_once() {
    let rig = Rig::start().await;
    let rides = [
        ride_with_pay(&rig, 1_400).await,
        ride_with_pay(&rig, 900).await,
    ];
    let requests = (0..6).map(|_| async {
        let key = request_key();
        loop {
            match rig.payouts.pay_out(&key, ALL_DRIVERS).await {
                Err(RequestError::Store(_)) => {}
                answer => break answer,
            }
        }
    });
    let answers = futures::future::join_all(requests).await;
    let batches: Vec<Batch> = answers.into_iter().filter_map(Result::ok).collect();
    let lines: Vec<DriverId> = batches
        .iter()
        .flat_map(|batch| batch.lines.iter().map(|line| line.driver))
        .collect();
    assert_eq!(lines.len(), rides.len(), "{batches:?}");
    rig.assert_settled().await;
}

#[tokio::test]
async fn earnings_after_the_cutoff_are_paid_in_the_next_batch() {
    let rig = Rig::start().await;
    let ride = ride_with_pay(&rig, 1_400).await;
    let then = hexcab_chassis::Clock::system().now();
    let later = Ride {
        driver: ride.driver,
        ..Ride::new()
    };
    rig.deliver(&later.requested()).await;
    rig.deliver_and_run(&later.completed_with(2_000, 900)).await;
    let as_of = |at: Timestamp| PayoutRequest {
        as_of: Some(at),
        ..ALL_DRIVERS
    };
    let batch = rig.pay_out(as_of(then)).await;
    assert_eq!(amounts(&batch), BTreeMap::from([(ride.driver, 1_400)]));
    let ahead = then + std::time::Duration::from_secs(3_600);
    assert_eq!(
        refused(rig.payouts.pay_out(&request_key(), as_of(ahead)).await),
        PayoutRefusal::AsOfInFuture
    );
}

#[tokio::test]
async fn a_refund_after_the_cutoff_reduces_the_payout() {
    let rig = Rig::start().await;
    let ride = ride_with_pay(&rig, 1_400).await;
    let then = hexcab_chassis::Clock::system().now();
    rig.request_refund(&ride, Some(1_000), true).await;
    rig.run_due_steps().await;
    let request = PayoutRequest {
        as_of: Some(then),
        ..ALL_DRIVERS
    };
    let batch = rig.pay_out(request).await;
    assert_eq!(
        amounts(&batch),
        BTreeMap::from([(ride.driver, 700)]),
        "the refund took back half of the driver's pay"
    );
    rig.assert_settled().await;
}

#[tokio::test]
async fn drivers_below_the_minimum_are_not_paid_yet() {
    let rig = Rig::start().await;
    let rich = ride_with_pay(&rig, 1_400).await;
    ride_with_pay(&rig, 900).await;
    let minimum = |minor, currency| PayoutRequest {
        minimum: Some(Money::new(minor, currency)),
        ..ALL_DRIVERS
    };
    let request = minimum(901, Currency::Usd);
    let batch = rig.pay_out(request).await;
    assert_eq!(amounts(&batch), BTreeMap::from([(rich.driver, 1_400)]));
    let euro = rig
        .payouts
        .pay_out(&request_key(), minimum(1, Currency::Eur))
        .await;
    assert_eq!(refused(euro), PayoutRefusal::Minimum);
    let none = PayoutRequest {
        currency: Currency::Eur,
        ..ALL_DRIVERS
    };
    assert_eq!(
        refused(rig.payouts.pay_out(&request_key(), none).await),
        PayoutRefusal::NothingToPayOut
    );
}

#[tokio::test]
async fn unknown_or_repeated_drivers_are_refused_in_a_confirmation() {
    let rig = Rig::start().await;
    let ride = ride_with_pay(&rig, 1_400).await;
    let batch = rig.pay_out(ALL_DRIVERS).await;
    let failed = |driver| (driver, "x".to_owned());
    for lines in [
        vec![failed(Ride::new().driver)],
        vec![failed(ride.driver), failed(ride.driver)],
    ] {
        let answer = rig.payouts.confirm(&request_key(), batch.id, &lines).await;
        assert_eq!(refused(answer), PayoutRefusal::NoSuchLine);
    }
    assert_eq!(rig.balances(&ride).await["driver"], (1_400, -1_400));
}

#[tokio::test]
async fn the_payout_file_never_changes() {
    let rig = Rig::start().await;
    let rides = [
        ride_with_pay(&rig, 1_400).await,
        ride_with_pay(&rig, 900).await,
    ];
    let batch = rig.pay_out(ALL_DRIVERS).await;
    let file = batch.file().unwrap();
    let hash: [u8; 32] = Sha256::digest(file.as_bytes()).into();
    assert_eq!(hash, batch.sha256);
    let failed = [(rides[1].driver, "x".to_owned())];
    rig.confirm_payout(batch.id, &failed).await;
    let read = rig.payouts.payout(batch.id).await.unwrap().unwrap();
    assert_eq!(read.file().unwrap(), file);
    assert_eq!(file.lines().count(), 4, "header, two lines, totals");
    let totals: Vec<&str> = file.lines().last().unwrap().split(',').collect();
    assert_eq!((totals[0], totals[2], totals[4]), ("total", "2", "2300"));
}

#[tokio::test]
async fn events_are_published_when_a_batch_is_created_and_confirmed() {
    let rig = Rig::start().await;
    let ride = ride_with_pay(&rig, 1_400).await;
    let batch = rig.pay_out(ALL_DRIVERS).await;
    let failed = [(ride.driver, "x".to_owned())];
    rig.confirm_payout(batch.id, &failed).await;
    let published: Vec<Vec<u8>> =
        sqlx::query_scalar("SELECT payload FROM outbox WHERE subject = $1 ORDER BY seq")
            .bind(batch.id.name())
            .fetch_all(rig.pg.pool())
            .await
            .unwrap();
    let published: Vec<PaymentEvent> = published
        .iter()
        .map(|body| PaymentEvent::decode(&**body).unwrap())
        .collect();
    let Some(Event::PayoutBatchCreated(created)) = &published[0].event else {
        panic!("{published:?}")
    };
    assert_eq!((created.lines, published[0].version), (1, 1));
    let Some(Event::PayoutBatchConfirmed(confirmed)) = &published[1].event else {
        panic!("{published:?}")
    };
    assert_eq!(confirmed.paid_lines, 0);
    assert_eq!(confirmed.failed_lines, 1);
    assert_eq!(published[1].version, 2);
}

#[tokio::test]
async fn a_batch_can_have_more_drivers_than_a_transfer_group() {
    let rig = Rig::start().await;
    let drivers = 150_i64;
    // Insert the earnings directly, because 150 rides would take too long.
    sqlx::query(
        "INSERT INTO ledger.transfers (id, kind, debit, credit, currency, amount_minor, code, reference, at, group_id, group_line, group_size)
         SELECT id, 'posted', 'platform:losses', 'drivers/' || gen_random_uuid(), 'USD', n, 'adjustment', id, now(), id, 1, 1
         FROM (SELECT gen_random_uuid() AS id, n FROM generate_series(1, $1::bigint) AS n) AS batches",
    )
    .bind(drivers)
    .execute(rig.pg.pool())
    .await
    .unwrap();
    let batch = rig.pay_out(ALL_DRIVERS).await;
    assert_eq!(batch.lines.len(), 150);
    rig.confirm_payout(batch.id, &[]).await;
    assert_eq!(
        rig.all_balances().await["bank"],
        (drivers * (drivers + 1) / 2, 0)
    );
    rig.assert_settled().await;
}
