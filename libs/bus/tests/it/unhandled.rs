//! An event that is not handled yet outlasts the retention of Kafka, the outbox and the inbox.
//! The embedded broker deletes nothing by age, so an empty broker stands for an expired topic.

use std::{sync::Arc, time::Duration};

use futures::future::AbortHandle;
use hexcab_bus::{
    BusConfig, Consumer, Detached, Failure, Handler, Producer, Reader, Relay, dlq,
    retention::{self, MaintenanceReport, RetentionPeriods},
    topic,
};
use hexcab_chassis::Readiness;
use hexcab_testkit::{Broker, TEST_TIMEOUT, eventually};
use hexcab_types::Timestamp;
use rdkafka::{
    Message as _,
    message::{Header, OwnedHeaders},
    producer::{FutureProducer, FutureRecord},
};

use crate::{
    Bench, Recorder,
    dead_letters::{dead_letters, header},
    event,
};

const DAY: Duration = Duration::from_hours(24);

impl Bench {
    fn keeping_config(&self) -> BusConfig {
        BusConfig {
            keep_interval_ms: 100,
            ..self.config()
        }
    }

    fn keeping_consumer(&self, handler: Arc<dyn Handler>) -> AbortHandle {
        let component = Readiness::new().component("kafka");
        let config = self.keeping_config();
        let consumer = Consumer::new(&config, "test", &[topic::TRIP], handler, component)
            .keep_dead_letters(self.pg.clone());
        self.killable("consumer", consumer.run(self.tasks.shutdown()))
    }

    fn keeping_relay(&self) -> AbortHandle {
        let reader = Reader {
            group: "test",
            topic: topic::TRIP,
        };
        let relay = Relay::new(self.pg.clone(), &self.keeping_config()).keep_for(reader);
        self.killable("relay", relay.run(self.tasks.shutdown()))
    }

    fn expire_topics(&mut self) {
        self.broker = Broker::start();
        self.broker.create_topic(topic::TRIP, 1);
        self.broker
            .create_topic(&topic::dead_letters(topic::TRIP), 1);
    }

    async fn until(&self, condition: &'static str) {
        eventually(|| async { self.ask::<bool>(condition).await.then_some(()) }).await;
    }

    async fn execute(&self, sql: &'static str) {
        sqlx::query(sql).execute(self.pg.pool()).await.unwrap();
    }

    async fn maintain_in_a_year(&self) -> MaintenanceReport {
        let now: Timestamp = self.ask("SELECT clock_timestamp()").await;
        let keep = RetentionPeriods::new(&self.config());
        retention::maintain(&self.pg, keep, now + 365 * DAY)
            .await
            .unwrap()
    }

    async fn drop_first_letter(&self) {
        let producer = Detached::<FutureProducer>::new(self.config().client().create().unwrap());
        let headers = OwnedHeaders::new().insert(Header {
            key: dlq::SETTLED,
            value: Some("0:0"),
        });
        let topic = topic::dead_letters(topic::TRIP);
        let record = FutureRecord::<(), ()>::to(&topic).headers(headers);
        producer.send(record, TEST_TIMEOUT).await.unwrap();
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_dead_letter_is_kept_until_it_is_settled() {
    let mut bench = Bench::new().await;
    let producer = Producer::connect(&bench.config()).unwrap();
    producer.publish(event("trips/1")).await.unwrap();
    let recorder = Arc::new(Recorder::default());
    let poison = Failure::Poison("unknown fare".into());
    recorder.fail.lock().push(("trips/1", poison));
    let consumer = bench.keeping_consumer(recorder.clone());
    bench
        .until("SELECT count(*) = 1 FROM bus_dead_letters")
        .await;
    let before = dead_letters(&bench).remove(0);

    consumer.abort();
    bench.expire_topics();
    bench.keeping_consumer(recorder);

    let after = eventually(|| async { dead_letters(&bench).pop() }).await;
    assert_eq!(after.payload(), before.payload());
    assert_eq!(after.key(), before.key());
    for name in dlq::HEADERS.into_iter().chain(["ce_id", "ce_type"]) {
        assert_eq!(header(&after, name), header(&before, name));
    }
    bench.drop_first_letter().await;
    bench
        .until("SELECT count(*) = 0 FROM bus_dead_letters")
        .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn the_inbox_remembers_as_far_back_as_a_dead_letter() {
    let bench = Bench::new().await;
    let now: Timestamp = bench.ask("SELECT clock_timestamp()").await;
    let written_s = (now - 100 * DAY).timestamp().cast_unsigned();
    let id = uuid::Uuid::new_v7(uuid::Timestamp::from_unix(uuid::NoContext, written_s, 0));
    let producer = Producer::connect(&bench.config()).unwrap();
    producer
        .publish_as(id.into(), event("trips/1"))
        .await
        .unwrap();
    let recorder = Arc::new(Recorder::default());
    let poison = Failure::Poison("unknown fare".into());
    recorder.fail.lock().push(("trips/1", poison));

    bench.keeping_consumer(recorder);

    bench
        .until("SELECT count(*) = 1 FROM bus_tables WHERE name = 'inbox' AND needed_from < now() - interval '100 days'")
        .await;
    let dropped = bench.maintain_in_a_year().await.dropped;
    assert!(dropped.iter().all(|name| name.starts_with("outbox_")));
    assert!(!dropped.is_empty());
}

#[tokio::test(flavor = "multi_thread")]
async fn a_reader_gets_the_events_that_kafka_deleted_during_its_absence() {
    let mut bench = Bench::new().await;
    let relay = bench.keeping_relay();
    let consumer = bench.consume(&[topic::TRIP], Arc::new(Recorder::default()));
    bench.write("trips/read").await;
    bench
        .until("SELECT needed_from IS NOT NULL FROM bus_tables WHERE name = 'outbox'")
        .await;
    consumer.abort();
    bench.write("trips/unread").await;
    bench.until_all_sent().await;
    relay.abort();
    // The relay's session has ended, so it does not write the time below.
    bench
        .until(
            "SELECT count(*) = 0 FROM pg_locks l JOIN pg_database d ON d.oid = l.database
             WHERE locktype = 'advisory' AND datname = current_database()",
        )
        .await;

    let report = bench.maintain_in_a_year().await;
    assert!(report.has_unread);
    assert_eq!(bench.ask::<i64>("SELECT count(*) FROM outbox").await, 2);
    bench
        .execute(
            "UPDATE bus_tables SET needed_from = now() - interval '20 days' WHERE name = 'outbox'",
        )
        .await;
    bench.expire_topics();
    bench.keeping_relay();
    let recorder = Arc::new(Recorder::default());
    bench.consume(&[topic::TRIP], recorder.clone());

    assert_eq!(recorder.until(2).await[..2], ["trips/read", "trips/unread"]);
    bench
        .until(
            "SELECT needed_from > now() - interval '1 day' FROM bus_tables WHERE name = 'outbox'",
        )
        .await;
    assert_eq!(bench.sent(), 2);
}
