//! The processor's fees, and its payouts to the platform's bank account.

use std::time::Duration;

use hexcab_payment::processor_balance::BalanceReader;
use serde_json::json;

use crate::rig::Rig;

fn reader(rig: &Rig, interval: Duration) -> BalanceReader {
    BalanceReader {
        store: rig.db.clone(),
        processor: rig.sandbox.processor(),
        interval,
    }
}

/// What the processor owes, what it has kept, and what is in the bank, after a reading.
async fn books(rig: &Rig) -> [i64; 3] {
    reader(rig, Duration::ZERO).read_if_due().await.unwrap();
    let balances = rig.all_balances().await;
    ["processor", "platform:fees", "bank"]
        .map(|account| balances.get(account).map_or(0, |(posted, _)| -posted))
}

async fn balance_at_processor(rig: &Rig) -> i64 {
    sqlx::query_scalar("SELECT sum(amount - fee)::bigint FROM balance_transactions")
        .fetch_one(rig.sandbox.pg.pool())
        .await
        .unwrap()
}

#[tokio::test]
async fn the_ledger_follows_the_balance_through_fees_a_chargeback_and_a_returned_payout() {
    let rig = Rig::start().await;
    let refunded = rig.completed_ride(2_000).await;
    rig.refund(&refunded, 500).await;
    rig.run_due_steps().await;
    let disputed = rig.completed_ride(2_000).await;
    rig.completed_ride(2_000).await;
    assert_eq!(books(&rig).await, [5_236, 264, 0]);
    assert_eq!(
        books(&rig).await,
        [5_236, 264, 0],
        "nothing is posted twice"
    );

    let dispute = json!({"payment_intent": rig.payment_of(&disputed).await.0});
    rig.sandbox.trigger("disputes", dispute).await;
    rig.reconcile().await;
    assert_eq!(books(&rig).await, [1_736, 1_764, 0]);
    assert_eq!(balance_at_processor(&rig).await, 1_736);

    let payout = rig
        .sandbox
        .trigger("payouts", json!({"currency": "usd"}))
        .await;
    assert_eq!(books(&rig).await, [0, 1_764, 1_736]);

    let failure = format!("payouts/{}/fail", payout["source"].as_str().unwrap());
    rig.sandbox.trigger(&failure, json!({})).await;
    assert_eq!(books(&rig).await, [1_736, 1_764, 0]);
    assert_eq!(rig.ledger_violations().await, []);
}

#[tokio::test]
async fn what_a_failed_reading_has_missed_is_posted_by_the_next_one() {
    let rig = Rig::start().await;
    // More than a page, and older than the overlap of two readings.
    sqlx::query(
        "INSERT INTO balance_transactions (category, source, currency, amount, created_at)
         SELECT 'fee', '', 'usd', -1, now() - interval '2 days' FROM generate_series(1, 101)",
    )
    .execute(rig.sandbox.pg.pool())
    .await
    .unwrap();
    assert_eq!(books(&rig).await, [0, 0, 0], "from before the installation");

    sqlx::query("UPDATE balance_reading SET first_time = now() - interval '3 days', read_until = now() - interval '3 days'")
        .execute(rig.pg.pool())
        .await
        .unwrap();
    let outage = json!({"kind": "error_403", "on": "read", "count": 1});
    rig.sandbox.add_fault(outage).await;
    assert!(reader(&rig, Duration::ZERO).read_if_due().await.is_err());
    assert_eq!(books(&rig).await, [-101, 101, 0]);
}

#[tokio::test]
async fn the_balance_is_read_once_in_an_interval() {
    let rig = Rig::start().await;
    rig.completed_ride(2_000).await;
    let hourly = reader(&rig, Duration::from_secs(3_600));
    hourly.read_if_due().await.unwrap();
    assert!(!rig.all_balances().await.contains_key("platform:fees"));
}
