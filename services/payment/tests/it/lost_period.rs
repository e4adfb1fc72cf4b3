//! What the processor did between a backup and its restore is not repeated, and can be adopted.

use hexcab_chassis::Clock;
use hexcab_payment::reconciler::mismatches::ResolveRequest;
use uuid::Uuid;

use crate::{
    reconcile::without_triggers,
    rig::{Ride, Rig, migrated_database},
};

/// The backup is older than the first event of every trip, as it is for a pre-booking.
async fn restore(lost: Rig) -> Rig {
    let rig = Rig::with_database(migrated_database().await, lost.sandbox, Clock::system()).await;
    rig.execute("INSERT INTO restores VALUES (now(), now() - interval '1 day')")
        .await;
    rig
}

async fn hold(rig: &Rig, ride: &Ride) {
    rig.deliver(&ride.activated()).await;
    rig.finish_all_steps().await;
}

async fn drive(rig: &Rig, ride: &Ride, charge: i64) {
    hold(rig, ride).await;
    rig.deliver(&ride.completed(charge)).await;
    rig.finish_all_steps().await;
}

async fn refund(rig: &Rig, ride: &Ride, minor: i64) {
    rig.request_refund(ride, Some(minor), false).await;
    rig.finish_all_steps().await;
}

async fn tip(rig: &Rig, ride: &Ride, minor: i64) {
    rig.tip(ride, minor).await;
    rig.finish_all_steps().await;
}

/// Adopts every mismatch twice, and returns their number.
async fn adopt_all(rig: &Rig) -> usize {
    rig.reconcile().await;
    let reconciler = rig.reconciler();
    let open = reconciler.mismatches().open(None).await.unwrap();
    for mismatch in &open {
        let request = ResolveRequest {
            id: mismatch.id,
            request: Uuid::now_v7(),
            operator: Uuid::now_v7().into(),
            reason: "lost in the restore".to_owned(),
        };
        let adopted = reconciler.adopt(&request, false).await.unwrap();
        assert_eq!(reconciler.adopt(&request, false).await.unwrap(), adopted);
    }
    assert_eq!(rig.reconcile().await.open, 0);
    open.len()
}

async fn assert_processor_and_ledger_have(rig: &Rig, minor: i64) {
    let theirs: i64 = sqlx::query_scalar(
        "SELECT ((SELECT sum(amount_received) FROM payment_intents) - (SELECT coalesce(sum(amount), 0) FROM refunds))::bigint",
    )
    .fetch_one(rig.sandbox.pg.pool())
    .await
    .unwrap();
    assert_eq!(theirs, minor);
    assert_eq!(rig.all_balances().await["processor"], (-minor, 0));
    assert_eq!(rig.ledger_violations().await, []);
}

#[tokio::test]
async fn a_hold_a_fare_its_remainder_a_tip_and_a_refund_happen_once() {
    let [held, paid] = [Ride::new(), Ride::new()];
    let day = async |rig: &Rig| {
        hold(rig, &held).await;
        drive(rig, &paid, 3_000).await;
        tip(rig, &paid, 200).await;
        refund(rig, &paid, 500).await;
    };
    let lost = Rig::start().await;
    day(&lost).await;
    let rig = restore(lost).await;
    day(&rig).await;
    rig.deliver(&held.completed(2_000)).await;
    rig.finish_all_steps().await;

    assert_eq!(rig.sandbox.payments(&held).await.len(), 1);
    assert_eq!(adopt_all(&rig).await, 0);
    assert_processor_and_ledger_have(&rig, 4_700).await;
    // This one is meant, because the operator sees the first.
    refund(&rig, &paid, 500).await;
    assert_processor_and_ledger_have(&rig, 4_200).await;
}

#[tokio::test]
async fn a_paid_trip_that_ends_differently_costs_nothing_more_and_the_difference_is_adopted() {
    let rides @ [no_show, cancelled, tipped] = [Ride::new(), Ride::new(), Ride::new()];
    let lost = Rig::start().await;
    for ride in &rides {
        drive(&lost, ride, 1_800).await;
    }
    tip(&lost, &tipped, 200).await;
    let rig = restore(lost).await;
    hold(&rig, &no_show).await;
    rig.deliver(&no_show.no_show(500, 400)).await;
    hold(&rig, &cancelled).await;
    rig.deliver(&cancelled.cancelled(0)).await;
    drive(&rig, &tipped, 2_000).await;
    tip(&rig, &tipped, 300).await;

    assert_eq!(adopt_all(&rig).await, 4);
    assert_processor_and_ledger_have(&rig, 5_600).await;
}

#[tokio::test]
async fn an_adopted_payment_is_in_the_ledger_once_even_if_its_trip_returns() {
    let [refunded, returning] = [Ride::new(), Ride::new()];
    let lost = Rig::start().await;
    drive(&lost, &refunded, 2_000).await;
    refund(&lost, &refunded, 500).await;
    drive(&lost, &returning, 2_000).await;
    let rig = restore(lost).await;

    assert_eq!(adopt_all(&rig).await, 3);
    assert_processor_and_ledger_have(&rig, 3_500).await;
    drive(&rig, &returning, 2_000).await;
    assert_processor_and_ledger_have(&rig, 3_500).await;
    drive(&rig, &refunded, 2_000).await;
    assert_eq!(
        adopt_all(&rig).await,
        1,
        "its refund now belongs to the trip"
    );
    assert_processor_and_ledger_have(&rig, 3_500).await;
}

#[tokio::test]
async fn the_first_comparison_reaches_back_to_the_backup_whatever_the_window() {
    let lost = Rig::start().await;
    drive(&lost, &Ride::new(), 3_000).await;
    let age = "UPDATE payment_intents SET created_at = now() - interval '20 days'";
    without_triggers(&lost.sandbox.pg, age).await;
    let rig = restore(lost).await;
    rig.execute("UPDATE restores SET backup_time = now() - interval '21 days'")
        .await;
    let first = rig.reconcile().await;
    assert_eq!(
        (first.tally.payments, first.open),
        (2, 2),
        "the hold and the remainder"
    );
    let second = rig.reconcile().await;
    assert_eq!((second.tally.payments, second.open), (0, 2));
}
