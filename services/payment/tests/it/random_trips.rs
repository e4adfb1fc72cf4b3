//! Random sequences of trips, refunds, tips, faults and killed workers. At the end the ledger sums
//! to zero and agrees with the processor, and every driver is paid what they are owed.

use std::{collections::BTreeMap, sync::Arc};

use hexcab_payment::{database::RequestError, intents::domain::StepKind};
use hexcab_testkit::ChaCha8Rng;
use hexcab_types::{Currency, Money};
use rand::{RngExt as _, seq::IndexedRandom as _};
use serde_json::json;
use tokio::sync::Notify;

use crate::{
    faulty_processor::{FaultyProcessor, LostMessage, ProcessorFault},
    rig::{ALL_DRIVERS, Ride, Rig, refund_terms},
};

const TRIPS: usize = 40;

/// The money that the processor has taken for our trips, minus refunds.
async fn net_amount_at_processor(rig: &Rig) -> i64 {
    sqlx::query_scalar(
        "SELECT (SELECT coalesce(sum(amount_received), 0) FROM payment_intents)::bigint
              - (SELECT coalesce(sum(amount), 0) FROM refunds WHERE status <> 'failed')::bigint",
    )
    .fetch_one(rig.sandbox.pg.pool())
    .await
    .unwrap()
}

async fn begin(rig: &Rig, rng: &mut ChaCha8Rng) -> (Ride, bool) {
    let ride = Ride::new();
    let is_cash = rng.random_bool(0.2);
    let requested = ride.requested();
    rig.deliver(&if is_cash {
        Ride::in_cash(&requested)
    } else {
        requested
    })
    .await;
    (ride, is_cash)
}

async fn continue_trip(rig: &Rig, rng: &mut ChaCha8Rng, ride: &Ride, is_cash: bool) {
    let charge = rng.random_range(0..3_000);
    let event = match rng.random_range(0..5) {
        0 => ride.started(rng.random_range(1..800)),
        1 => ride.no_show(500, rng.random_range(0..500)),
        2 => ride.cancelled(0),
        _ => ride.completed_with(charge, rng.random_range(0..2_000)),
    };
    rig.deliver(&if is_cash {
        Ride::in_cash(&event)
    } else {
        event
    })
    .await;
}

/// Requests a refund or a tip. The service may refuse it.
async fn request_refund_or_tip(rig: &Rig, rng: &mut ChaCha8Rng, ride: &Ride) {
    let refused = if rng.random_bool(0.5) {
        let amount = rng.random_bool(0.7).then(|| rng.random_range(1..1_500));
        let request_refund_or_tip = refund_terms(amount, rng.random_bool(0.5));
        rig.try_refund(ride, &request_refund_or_tip).await.err()
    } else {
        let tip = Money::new(rng.random_range(1..500), Currency::Usd);
        rig.try_tip(ride, tip).await.err()
    };
    assert!(
        matches!(refused, None | Some(RequestError::Refused(_))),
        "{refused:?}"
    );
}

/// Starts a worker and kills it after its request has reached the processor.
async fn kill_worker(rig: &Rig) {
    let request_sent = Arc::new(Notify::new());
    let worker = rig.worker_with(Arc::new(FaultyProcessor {
        inner: rig.sandbox.processor(),
        with: ProcessorFault::KillsWorker(request_sent.clone()),
    }));
    tokio::select! {
        lived = worker.work_once() => { lived.unwrap(); }
        () = request_sent.notified() => {}
    }
}

async fn add_random_fault(rig: &Rig, rng: &mut ChaCha8Rng) {
    if rng.random_bool(0.4) {
        let lost = [LostMessage::Request, LostMessage::Answer]
            .choose(rng)
            .unwrap();
        rig.losses.next(*StepKind::ALL.choose(rng).unwrap(), *lost);
        return;
    }
    let on = ["create", "raise", "capture", "cancel", "charge", "refund"];
    let kind = ["error_500", "error_500_kept", "decline"];
    let on = on.choose(rng).unwrap();
    let kind = kind.choose(rng).unwrap();
    if (*on, *kind) != ("cancel", "decline") {
        let rule = json!({"kind": kind, "on": on, "count": 1});
        rig.sandbox.add_fault(rule).await;
    }
}

#[tokio::test]
async fn random_trips_leave_correct_balances() {
    let rig = Rig::start().await;
    let (_, mut rng) = hexcab_testkit::seeded("lives of trips");
    let rng = &mut rng;
    let mut rides: Vec<(Ride, bool)> = Vec::new();
    for _ in 0..TRIPS {
        let (ride, is_cash) = begin(&rig, rng).await;
        rides.push((ride, is_cash));
        for _ in 0..rng.random_range(1..6) {
            let (ride, is_cash) = *rides.choose(rng).unwrap();
            match rng.random_range(0..10) {
                0 => add_random_fault(&rig, rng).await,
                1 => kill_worker(&rig).await,
                2 | 3 => request_refund_or_tip(&rig, rng, &ride).await,
                4..7 => continue_trip(&rig, rng, &ride, is_cash).await,
                _ => rig.run_due_steps().await,
            }
        }
    }
    for (ride, is_cash) in &rides {
        let end = ride.completed(2_000);
        rig.deliver(&if *is_cash { Ride::in_cash(&end) } else { end })
            .await;
    }
    rig.finish_all_steps().await;
    rig.assert_settled().await;
    let balances = rig.all_balances().await;
    assert_eq!(
        balances["processor"].0,
        -net_amount_at_processor(&rig).await
    );

    let batch = rig.pay_out(ALL_DRIVERS).await;
    rig.confirm_payout(batch.id, &[]).await;
    let owed: i64 = balances
        .iter()
        .filter(|(account, balance)| account.starts_with("drivers/") && balance.0 > 0)
        .map(|(_, balance)| balance.0)
        .sum();
    let after: BTreeMap<_, _> = rig.all_balances().await;
    assert_eq!(after["bank"].0, owed);
    rig.assert_settled().await;
}
