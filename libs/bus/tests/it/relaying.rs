//! Publishing the outbox to the broker.

use std::sync::Arc;

use hexcab_bus::{outbox, topic};
use hexcab_testkit::{eventually, until_older_transactions_end};
use hexcab_types::Timestamp;

use crate::{
    Bench, Recorder,
    effects::{self, Effects},
    event, subjects,
};

#[tokio::test(flavor = "multi_thread")]
async fn events_arrive_in_order_with_their_headers() {
    let bench = Bench::new().await;
    let recorder = Arc::new(Recorder::default());
    bench.read(recorder.clone());
    bench.relay();
    let subjects = subjects(20);
    for subject in &subjects {
        bench.write(subject).await;
    }
    assert_eq!(recorder.until(20).await, subjects);
    let first = recorder.events.lock()[0].clone();
    assert_eq!(
        (
            first.kind.as_str(),
            first.source.as_str(),
            first.key.as_str()
        ),
        ("hexcab.trip.v1.Test", "trip", "sf")
    );
    assert_eq!(first.time, Timestamp::from_timestamp(1_000, 0).unwrap());
    assert_eq!(&first.payload[..], b"trips/0");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_rolled_back_change_publishes_nothing() {
    let bench = Bench::new().await;
    let recorder = Arc::new(Recorder::default());
    bench.read(recorder.clone());
    bench.relay();
    let mut undone = bench.transaction().await;
    outbox::append(&mut undone, &event("trips/undone"))
        .await
        .unwrap();
    undone.rollback().await.unwrap();
    bench.write("trips/done").await;
    assert_eq!(recorder.until(1).await, ["trips/done"]);
}

/// The relay is killed after the broker received the batch and before the cursor moved. The next
/// relay sends the batch again with the same ids, and the inbox ignores it.
#[tokio::test(flavor = "multi_thread")]
async fn a_relay_killed_between_send_and_cursor_loses_and_repeats_no_effect() {
    let bench = Bench::new().await;
    let recorder = Arc::new(Recorder::default());
    let handler = Effects::new(&bench.pg, "payment").await;
    bench.read(recorder.clone());
    bench.member("effects", &[topic::TRIP], handler);
    for subject in subjects(3) {
        bench.write(&subject).await;
    }
    until_older_transactions_end(&bench.pg).await;
    let hold = bench.hold_cursor().await;
    let killed = bench.relay();
    bench.until_waiting_for_cursor(1).await;
    recorder.until(3).await;
    killed.abort();
    let gone: bool = bench
        .ask(
            "SELECT bool_and(pg_terminate_backend(pid, 300000)) FROM pg_stat_activity \
             WHERE datname = current_database() AND query LIKE 'UPDATE outbox_cursor%'",
        )
        .await;
    assert!(gone);
    hold.rollback().await.unwrap();
    let cursor: i64 = bench.ask("SELECT seq FROM outbox_cursor").await;
    assert_eq!(
        cursor, 0,
        "the relay must be killed before the cursor moves"
    );

    bench.relay();
    bench.write("trips/3").await;
    let twice = [subjects(3), subjects(4)].concat();
    assert_eq!(recorder.until(7).await, twice);
    assert_eq!(recorder.distinct(), 4, "a repeated event keeps its id");
    effects::until(bench.pg.pool(), 4).await;
    assert_eq!(effects::subjects(bench.pg.pool()).await, subjects(4));
}

#[tokio::test(flavor = "multi_thread")]
async fn of_two_relays_one_publishes_each_event_once() {
    let bench = Bench::new().await;
    let recorder = Arc::new(Recorder::default());
    bench.read(recorder.clone());
    for subject in subjects(3) {
        bench.write(&subject).await;
    }
    let hold = bench.hold_cursor().await;
    bench.relay();
    bench.relay();
    // One relay has sent the batch; the other one has tried to get the lock twice.
    bench.until_waiting_for_cursor(1).await;
    let asked = parking_lot::Mutex::new(std::collections::BTreeSet::new());
    eventually(|| async {
        let at: Option<String> = bench
            .ask(
                "SELECT max(query_start)::text FROM pg_stat_activity WHERE datname = current_database() \
                 AND query LIKE 'SELECT pg_try_advisory_lock%'",
            )
            .await;
        let mut asked = asked.lock();
        asked.extend(at);
        (asked.len() >= 2).then_some(())
    })
    .await;
    bench.until_waiting_for_cursor(1).await;
    hold.rollback().await.unwrap();
    for n in 3..30 {
        bench.write(&format!("trips/{n}")).await;
    }
    recorder.until(30).await;
    bench.until_polled().await;
    assert_eq!(recorder.subjects(), subjects(30));
}

#[tokio::test(flavor = "multi_thread")]
async fn when_the_active_relay_dies_another_one_continues() {
    let bench = Bench::new().await;
    let recorder = Arc::new(Recorder::default());
    bench.read(recorder.clone());
    let leader = bench.relay();
    bench.write("trips/0").await;
    recorder.until(1).await;
    bench.relay();
    bench.until_polled().await;
    leader.abort();
    for n in 1..20 {
        bench.write(&format!("trips/{n}")).await;
    }
    assert_eq!(recorder.until(20).await, subjects(20));
}

/// The cursor is set back, as `republish` does, in a transaction that commits after the relay has
/// published a batch and before it moves the cursor. A relay that moved the cursor unconditionally
/// would undo the republish.
#[tokio::test(flavor = "multi_thread")]
async fn a_republish_during_a_batch_is_not_undone() {
    let bench = Bench::new().await;
    let recorder = Arc::new(Recorder::default());
    bench.read(recorder.clone());
    bench.write("trips/0").await;
    bench.write("trips/1").await;
    until_older_transactions_end(&bench.pg).await;

    let mut back = bench.pg.pool().begin_with("BEGIN").await.unwrap();
    sqlx::query(
        "UPDATE outbox_cursor SET tx_id = first.tx_id, seq = first.seq - 1 \
         FROM (SELECT tx_id, seq FROM outbox ORDER BY tx_id, seq LIMIT 1) first",
    )
    .execute(&mut *back)
    .await
    .unwrap();
    bench.relay();
    bench.until_waiting_for_cursor(1).await;
    back.commit().await.unwrap();

    let subjects = recorder.until(4).await;
    assert_eq!(subjects, ["trips/0", "trips/1", "trips/0", "trips/1"]);
}

/// The second event is published within a second after the first, so the stored cursor is before it.
#[tokio::test(flavor = "multi_thread")]
async fn a_republish_repeats_events_that_are_ahead_of_the_stored_cursor() {
    let bench = Bench::new().await;
    let recorder = Arc::new(Recorder::default());
    bench.read(recorder.clone());
    bench.write("trips/0").await;
    bench.relay();
    bench.until_all_sent().await;
    let since = bench.ask("SELECT now()").await;
    bench.write("trips/1").await;
    recorder.until(2).await;
    assert_eq!(hexcab_bus::republish(&bench.pg, since).await.unwrap(), 1);
    assert_eq!(recorder.until(3).await, ["trips/0", "trips/1", "trips/1"]);
}
