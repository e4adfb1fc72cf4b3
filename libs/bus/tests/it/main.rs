//! Tests outbox, relay, inbox, consumer and dead letters with a real Postgres and the embedded
//! broker.

#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

mod broker_lost;
mod cells;
mod consuming;
mod dead_letters;
mod effects;
mod failing;
mod inbox;
mod late_commits;
mod measuring;
mod partitions;
mod rebalancing;
mod relaying;
mod retention;
mod stalled;
mod together;
mod unhandled;
mod upgrades;

use std::sync::Arc;

use async_trait::async_trait;
use futures::future::{AbortHandle, abortable};
use hexcab_bus::{
    BusConfig, Consumer, Detached, Failure, Handler, Incoming, Outgoing, Producer, topic,
};
use hexcab_chassis::{Readiness, Tasks};
use hexcab_pg::Pg;
use hexcab_testkit::{Broker, TEST_TIMEOUT, TestDb, eventually};
use hexcab_types::Timestamp;
use parking_lot::Mutex;
use rdkafka::{
    ClientConfig, Message as _, Offset, TopicPartitionList,
    consumer::{BaseConsumer, Consumer as _, StreamConsumer},
    message::{BorrowedMessage, Headers as _},
};
use sqlx::{Postgres, Transaction};

/// A database with the bus's tables, and a separate broker.
struct Bench {
    db: TestDb,
    pg: Pg,
    broker: Broker,
    partitions: i32,
    tasks: Tasks,
}

impl Bench {
    async fn new() -> Self {
        Self::with_partitions(1).await
    }

    /// Creates the trip topic with this many partitions.
    async fn with_partitions(count: i32) -> Self {
        hexcab_testkit::telemetry();
        hexcab_telemetry::metrics::in_memory();
        let db = TestDb::create("bus").await;
        let pg = db.connect().await;
        hexcab_bus::migrate(&pg).await.unwrap();
        let broker = Broker::start();
        broker.create_topic(topic::TRIP, count);
        broker.create_topic(&topic::dead_letters(topic::TRIP), 1);
        Self {
            db,
            pg,
            broker,
            partitions: count,
            tasks: Tasks::new(),
        }
    }

    fn config(&self) -> BusConfig {
        BusConfig {
            relay_idle_ms: 5,
            relay_batch_max: 7,
            measure_ms: 50,
            ..BusConfig::for_tests(self.broker.brokers())
        }
    }

    /// The partition of a key in the trip topic. Tries again if a slow broker does not answer in
    /// time.
    async fn partition_of(&self, producer: &Producer, key: &str) -> i32 {
        eventually(|| async { producer.partition_of(topic::TRIP, key).await.ok() }).await
    }

    /// Starts a relay. Aborting it has the same effect for others as killing its process.
    fn relay(&self) -> AbortHandle {
        let relay = hexcab_bus::Relay::new(self.pg.clone(), &self.config());
        self.killable("relay", relay.run(self.tasks.shutdown()))
    }

    fn consume(&self, topics: &[&str], handler: Arc<dyn Handler>) -> AbortHandle {
        self.member("test", topics, handler)
    }

    /// Reads all present and future events of the trip topic. It uses no consumer group, because a
    /// group takes 3 s to form.
    fn read(&self, recorder: Arc<Recorder>) {
        let client = self.reader::<StreamConsumer>();
        client.assign(&self.beginning()).unwrap();
        let shutdown = self.tasks.shutdown();
        self.killable("reader", async move {
            while let Some(received) = shutdown.run_until_cancelled(client.recv()).await {
                // The client continues after an error.
                if let Ok(record) = received {
                    recorder.events.lock().push(incoming(&record));
                }
            }
            Ok(())
        });
    }

    /// Number of events that were ever sent to the trip topic.
    fn sent(&self) -> i64 {
        let client = self.reader::<BaseConsumer>();
        let partitions = self.beginning();
        let ends = partitions.elements().into_iter().map(|partition| {
            let topic = partition.topic();
            let number = partition.partition();
            client
                .fetch_watermarks(topic, number, TEST_TIMEOUT)
                .unwrap()
                .1
        });
        ends.sum()
    }

    fn reader<C: rdkafka::config::FromClientConfig + Send>(&self) -> Detached<C> {
        let mut settings = ClientConfig::new();
        settings
            .set("bootstrap.servers", self.broker.brokers())
            .set("group.id", "reader")
            .set("enable.auto.commit", "false")
            .set("fetch.wait.max.ms", "10");
        Detached::new(settings.create().unwrap())
    }

    fn beginning(&self) -> TopicPartitionList {
        let mut all = TopicPartitionList::new();
        for number in 0..self.partitions {
            all.add_partition_offset(topic::TRIP, number, Offset::Beginning)
                .unwrap();
        }
        all
    }

    fn member(&self, group: &str, topics: &[&str], handler: Arc<dyn Handler>) -> AbortHandle {
        self.member_with(&self.config(), group, topics, handler)
    }

    fn member_with(
        &self,
        config: &BusConfig,
        group: &str,
        topics: &[&str],
        handler: Arc<dyn Handler>,
    ) -> AbortHandle {
        let component = Readiness::new().component("kafka");
        let consumer = Consumer::new(config, group, topics, handler, component);
        self.killable("consumer", consumer.run(self.tasks.shutdown()))
    }

    fn killable(
        &self,
        name: &'static str,
        work: impl Future<Output = anyhow::Result<()>> + Send + 'static,
    ) -> AbortHandle {
        let (work, handle) = abortable(work);
        self.tasks.spawn(name, async move {
            match work.await {
                Ok(ended) => ended,
                Err(_killed) => Ok(()),
            }
        });
        handle
    }

    async fn write(&self, subject: &str) {
        self.write_all(&[event(subject)]).await;
    }

    /// Writes each event in its own transaction.
    async fn write_all(&self, events: &[Outgoing]) {
        for event in events {
            self.pg
                .serializable("test.write", |mut tx| async move {
                    hexcab_bus::outbox::append(&mut tx, event).await?;
                    Ok::<_, hexcab_pg::PgError>(())
                })
                .await
                .unwrap();
        }
    }

    /// Opens a transaction that the test ends itself.
    async fn transaction(&self) -> Transaction<'static, Postgres> {
        let begin = "BEGIN ISOLATION LEVEL SERIALIZABLE";
        self.pg.pool().begin_with(begin).await.unwrap()
    }

    async fn ask<T>(&self, sql: &'static str) -> T
    where
        T: for<'r> sqlx::Decode<'r, Postgres> + sqlx::Type<Postgres> + Send + Unpin,
    {
        let asked = sqlx::query_scalar(sql);
        asked.fetch_one(self.pg.pool()).await.unwrap()
    }

    /// When each session began its latest statement, if that contains this text. The text is a
    /// parameter, or this query would find itself on the other connections of the pool.
    async fn query_starts(&self, text: &str) -> Vec<String> {
        sqlx::query_scalar(
            "SELECT query_start::text FROM pg_stat_activity \
             WHERE datname = current_database() AND strpos(query, $1) > 0",
        )
        .bind(text)
        .fetch_all(self.pg.pool())
        .await
        .unwrap()
    }

    /// Waits until the relay has started two more reads, so that one complete read happened in the
    /// meantime.
    async fn until_polled(&self) {
        let began = Mutex::new(std::collections::BTreeSet::new());
        eventually(|| async {
            let polls = self.query_starts("FROM outbox_cursor c").await;
            let mut began = began.lock();
            began.extend(polls);
            (began.len() >= 3).then_some(())
        })
        .await;
    }

    /// Waits until the relay's cursor is after all events.
    async fn until_all_sent(&self) {
        eventually(|| async {
            let waiting: i64 = self.ask("SELECT waiting FROM bus_waiting(1)").await;
            (waiting == 0).then_some(())
        })
        .await;
    }

    /// Locks the relay's cursor: a relay publishes its batch and then waits until this transaction
    /// ends.
    async fn hold_cursor(&self) -> Transaction<'static, Postgres> {
        let mut hold = self.pg.pool().begin_with("BEGIN").await.unwrap();
        sqlx::query("SELECT FROM outbox_cursor FOR UPDATE")
            .execute(&mut *hold)
            .await
            .unwrap();
        hold
    }

    /// Waits until this many relays have published a batch and wait for the cursor.
    async fn until_waiting_for_cursor(&self, count: i64) {
        eventually(|| async {
            let waiting: i64 = self
                .ask(
                    "SELECT count(*) FROM pg_stat_activity WHERE datname = current_database() \
                     AND wait_event_type = 'Lock' AND query LIKE 'UPDATE outbox_cursor%'",
                )
                .await;
            (waiting == count).then_some(())
        })
        .await;
    }
}

fn event(subject: &str) -> Outgoing {
    Outgoing {
        topic: topic::TRIP,
        key: "sf".into(),
        kind: "hexcab.trip.v1.Test".into(),
        source: "trip",
        subject: subject.into(),
        time: Timestamp::from_timestamp(1_000, 0).unwrap(),
        payload: subject.as_bytes().to_vec(),
        traceparent: Some("00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01".into()),
    }
}

/// Converts a record as the consumer does.
fn incoming(record: &BorrowedMessage<'_>) -> Incoming {
    let header = |name: &str| {
        let headers = record.headers().unwrap();
        let found = headers.iter().find(|header| header.key == name);
        let value = found.unwrap_or_else(|| panic!("no header {name}")).value;
        String::from_utf8(value.unwrap().to_vec()).unwrap()
    };
    Incoming {
        topic: record.topic().to_owned(),
        partition: record.partition(),
        offset: record.offset(),
        key: String::from_utf8(record.key().unwrap().to_vec()).unwrap(),
        id: header("ce_id").parse::<uuid::Uuid>().unwrap().into(),
        kind: header("ce_type"),
        source: header("ce_source"),
        subject: header("ce_subject"),
        time: header("ce_time").parse().unwrap(),
        traceparent: None,
        payload: record.payload().unwrap_or_default().to_vec().into(),
    }
}

/// The subjects `trips/0` to `trips/{count - 1}`.
fn subjects(count: usize) -> Vec<String> {
    (0..count).map(|n| format!("trips/{n}")).collect()
}

/// The failure of a handler whose dependency is unavailable.
fn unavailable() -> Failure {
    Failure::Dependency(anyhow::Error::msg("postgres is unavailable"))
}

/// Records the events that it handles, and fails as configured.
#[derive(Default)]
struct Recorder {
    events: Mutex<Vec<Incoming>>,
    /// Subjects that fail once.
    fail: Mutex<Vec<(&'static str, Failure)>>,
    /// A subject that fails for as long as it is set.
    unavailable: Mutex<Option<&'static str>>,
}

impl Recorder {
    fn subjects(&self) -> Vec<String> {
        self.events
            .lock()
            .iter()
            .map(|event| event.subject.clone())
            .collect()
    }

    async fn until(&self, count: usize) -> Vec<String> {
        eventually(|| async { Some(self.subjects()).filter(|recorder| recorder.len() >= count) })
            .await
    }

    fn distinct(&self) -> usize {
        let ids: std::collections::BTreeSet<_> =
            self.events.lock().iter().map(|event| event.id).collect();
        ids.len()
    }
}

#[async_trait]
impl Handler for Recorder {
    async fn handle(&self, event: &Incoming) -> Result<(), Failure> {
        if self
            .unavailable
            .lock()
            .is_some_and(|unavailable| unavailable == event.subject)
        {
            return Err(unavailable());
        }
        let mut fail = self.fail.lock();
        if let Some(at) = fail
            .iter()
            .position(|(subject, _)| *subject == event.subject)
        {
            return Err(fail.remove(at).1);
        }
        self.events.lock().push(event.clone());
        Ok(())
    }
}
