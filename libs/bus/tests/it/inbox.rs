//! An event has one effect; outdated events and events older than the inbox's records have none.

use std::{sync::Arc, time::Duration};

use async_trait::async_trait;
use hexcab_bus::{
    BusConfig, Failure, Handler, Incoming, Producer, dlq, inbox, outbox, retention,
    retention::RetentionPeriods, topic,
};
use hexcab_pg::PgError;
use hexcab_testkit::{TEST_TIMEOUT, eventually};
use hexcab_types::Timestamp;
use tokio::sync::Notify;
use uuid::Uuid;

use crate::{
    Bench, Recorder,
    dead_letters::{dead_letters, header},
    effects::{self, Effects},
    event,
};

fn incoming(subject: &str) -> Incoming {
    Incoming {
        topic: topic::TRIP.into(),
        partition: 0,
        offset: 0,
        key: "sf".into(),
        id: outbox::new_id(),
        kind: "hexcab.trip.v1.Test".into(),
        source: "trip".into(),
        subject: subject.into(),
        time: Timestamp::UNIX_EPOCH,
        traceparent: None,
        payload: Vec::new().into(),
    }
}

async fn first_time(bench: &Bench, consumer: &str, event: &Incoming) -> Result<bool, PgError> {
    bench
        .pg
        .serializable("test.inbox", |mut tx| async move {
            inbox::first_time(&mut tx, consumer, event).await
        })
        .await
}

#[tokio::test(flavor = "multi_thread")]
async fn an_event_has_its_effect_once_per_consumer() {
    let bench = Bench::new().await;
    let event = incoming("trips/1");
    assert!(first_time(&bench, "payment", &event).await.unwrap());
    assert!(!first_time(&bench, "payment", &event).await.unwrap());
    assert!(first_time(&bench, "pricing", &event).await.unwrap());
    assert!(
        first_time(&bench, "payment", &incoming("trips/1"))
            .await
            .unwrap()
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn a_rolled_back_effect_can_be_repeated() {
    let bench = Bench::new().await;
    let event = incoming("trips/1");
    let mut undone = bench.transaction().await;
    assert!(
        inbox::first_time(&mut undone, "payment", &event)
            .await
            .unwrap()
    );
    undone.rollback().await.unwrap();
    assert!(first_time(&bench, "payment", &event).await.unwrap());
}

/// Two members handle the same event concurrently, for example because Kafka reassigned the
/// partition of a slow one.
#[tokio::test(flavor = "multi_thread")]
async fn an_event_handled_twice_concurrently_has_one_effect() {
    let bench = Bench::new().await;
    let event = incoming("trips/1");
    let mut one = bench.transaction().await;
    assert!(
        inbox::first_time(&mut one, "payment", &event)
            .await
            .unwrap()
    );
    let (other, ()) = tokio::join!(first_time(&bench, "payment", &event), async {
        eventually(|| async {
            let waits: bool = bench
                .ask(
                    "SELECT EXISTS (SELECT FROM pg_stat_activity WHERE datname = current_database() \
                     AND wait_event_type = 'Lock' AND query LIKE 'INSERT INTO inbox%')",
                )
                .await;
            waits.then_some(())
        })
        .await;
        one.commit().await.unwrap();
    });
    assert!(!other.unwrap());
}

/// Deletes all current inbox records, as maintenance does after `inbox_keep_hours`.
async fn forget_all(bench: &Bench) {
    let now: Timestamp = bench.ask("SELECT clock_timestamp()").await;
    let keep = RetentionPeriods {
        outbox: Duration::from_secs(3_600),
        inbox: Duration::from_secs(7_200),
    };
    let later = now + Duration::from_secs(30 * 86_400);
    let report = retention::maintain(&bench.pg, keep, later).await.unwrap();
    assert!(
        report.dropped.iter().any(|name| name.starts_with("inbox_")),
        "{report:?}"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn an_event_older_than_the_inbox_records_is_rejected() {
    let bench = Bench::new().await;
    let handled = incoming("trips/1");
    let missed = incoming("trips/2");
    assert!(first_time(&bench, "payment", &handled).await.unwrap());
    forget_all(&bench).await;
    for event in [handled, missed] {
        let refused = first_time(&bench, "payment", &event).await.unwrap_err();
        assert_eq!(refused.constraint(), Some("inbox_remembers"), "{refused:?}");
    }
    // An id without a time cannot be dated, so the event is accepted.
    let undated = Incoming {
        id: Uuid::from_u128(0x4000_8000_0000_0000_0000).into(),
        ..incoming("trips/3")
    };
    assert!(first_time(&bench, "payment", &undated).await.unwrap());
}

/// For example a dead letter that is replayed years later, or a topic with unlimited retention that
/// is read from its beginning.
#[tokio::test(flavor = "multi_thread")]
async fn an_event_older_than_the_inbox_becomes_a_dead_letter() {
    let bench = Bench::new().await;
    let producer = Producer::connect(&bench.config()).unwrap();
    producer.publish(event("trips/old")).await.unwrap();
    forget_all(&bench).await;
    let handler = Effects::new(&bench.pg, "payment").await;
    // The event must become a dead letter at once: a retry would come after the end of the test.
    let backoff_ms = 2 * TEST_TIMEOUT.as_millis() as u64;
    let config = BusConfig {
        backoff_ms,
        backoff_max_ms: backoff_ms,
        ..bench.config()
    };
    bench.member_with(&config, "effects", &[topic::TRIP], handler);
    eventually(|| async { (dead_letters(&bench).len() == 1).then_some(()) }).await;
    let letter = &dead_letters(&bench)[0];
    assert_eq!(header(letter, "ce_subject"), "trips/old");
    let reason = header(letter, dlq::REASON);
    assert!(
        reason.contains("older than the inbox remembers"),
        "{reason}"
    );
    assert_eq!(effects::subjects(bench.pg.pool()).await.len(), 0);
}

/// Only this failure of the inbox leads to a dead letter. Other database failures are retried.
#[tokio::test(flavor = "multi_thread")]
async fn other_database_failures_create_no_dead_letter() {
    let bench = Bench::new().await;
    let refusing = Arc::new(Refusing::default());
    bench.consume(&[topic::TRIP], refusing.clone());
    let producer = Producer::connect(&bench.config()).unwrap();
    producer.publish(event("trips/1")).await.unwrap();
    refusing.again.notified().await;
    assert_eq!(dead_letters(&bench).len(), 0);
}

/// Fails twice with a database error.
#[derive(Default)]
struct Refusing {
    handled: Recorder,
    again: Notify,
}

#[async_trait]
impl Handler for Refusing {
    async fn handle(&self, event: &Incoming) -> Result<(), Failure> {
        self.handled.handle(event).await?;
        if self.handled.events.lock().len() < 3 {
            let error = PgError::from(sqlx::Error::RowNotFound);
            return Err(Failure::Dependency(error.into()));
        }
        self.again.notify_one();
        Ok(())
    }
}
