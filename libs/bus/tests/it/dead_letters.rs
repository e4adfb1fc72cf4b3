//! Dead letters: which events become one, with which headers, and when.

use std::sync::Arc;

use async_trait::async_trait;
use hexcab_bus::{BusConfig, Consumer, Failure, Handler, Incoming, Producer, dlq, topic};
use hexcab_chassis::Readiness;
use hexcab_pg::{Pg, PgError};
use hexcab_testkit::{TEST_TIMEOUT, eventually};
use parking_lot::Mutex;
use rdkafka::{
    ClientConfig, Message as _, Offset, TopicPartitionList,
    consumer::{BaseConsumer, Consumer as _},
    message::{Headers as _, OwnedMessage},
    producer::{FutureProducer, FutureRecord},
};

use crate::{Bench, Recorder, event, unavailable};

/// Every dead letter of the trip topic.
pub fn dead_letters(bench: &Bench) -> Vec<OwnedMessage> {
    let topic = topic::dead_letters(topic::TRIP);
    let client: BaseConsumer = ClientConfig::new()
        .set("bootstrap.servers", bench.broker.brokers())
        .set("group.id", "letters")
        .create()
        .unwrap();
    let client = hexcab_bus::Detached::new(client);
    let (first, next) = client.fetch_watermarks(&topic, 0, TEST_TIMEOUT).unwrap();
    let mut list = TopicPartitionList::new();
    list.add_partition_offset(&topic, 0, Offset::Beginning)
        .unwrap();
    client.assign(&list).unwrap();
    // The client continues after an error, such as a lost connection.
    let records = std::iter::from_fn(|| client.poll(TEST_TIMEOUT)).filter_map(Result::ok);
    let letters = records.map(|record| record.detach());
    letters.take((next - first) as usize).collect()
}

pub fn header(letter: &OwnedMessage, name: &str) -> String {
    let headers = letter.headers().unwrap();
    let found = headers.iter().find(|header| header.key == name);
    let value = found.and_then(|header| header.value).unwrap_or_default();
    String::from_utf8(value.to_vec()).unwrap()
}

#[tokio::test(flavor = "multi_thread")]
async fn poison_becomes_a_dead_letter_with_its_bytes_origin_and_reason() {
    let bench = Bench::new().await;
    let recorder = Arc::new(Recorder::default());
    recorder
        .fail
        .lock()
        .push(("trips/bad", Failure::Poison("cannot be read".into())));
    bench.consume(&[topic::TRIP], recorder.clone());
    let producer = Producer::connect(&bench.config()).unwrap();
    for subject in ["trips/1", "trips/bad", "trips/2"] {
        producer.publish(event(subject)).await.unwrap();
    }
    // It fails only once: a retry would have handled it.
    assert_eq!(recorder.until(2).await, ["trips/1", "trips/2"]);
    let found = dead_letters(&bench);
    assert_eq!(found.len(), 1);
    let letter = &found[0];
    assert_eq!(letter.payload(), Some(b"trips/bad".as_slice()));
    assert_eq!(letter.key(), Some(b"sf".as_slice()));
    let headers = [
        ("ce_type", "hexcab.trip.v1.Test"),
        ("ce_subject", "trips/bad"),
        ("ce_source", "trip"),
        (dlq::REASON, "cannot be read"),
        (dlq::CONSUMER, "test"),
        (dlq::TOPIC, topic::TRIP),
        (dlq::POSITION, "0:1"),
        (dlq::TIME, "1970-01-01T00:16:40+00:00"),
    ];
    for (name, value) in headers {
        assert_eq!(header(letter, name), value, "{name}");
    }
    assert!(!header(letter, "ce_id").is_empty());
    assert!(header(letter, "traceparent").contains("0af7651916cd43dd8448eb211c80319c"));
}

/// Waiting does not resolve a constraint violation, so the event blocks its partition only for a
/// limited number of attempts.
#[tokio::test(flavor = "multi_thread")]
async fn an_event_that_the_database_keeps_rejecting_becomes_a_dead_letter() {
    let bench = Bench::new().await;
    let table =
        "CREATE TABLE ruled (subject text CONSTRAINT not_the_second CHECK (subject <> 'trips/2'))";
    sqlx::query(table).execute(bench.pg.pool()).await.unwrap();
    let ruled = Arc::new(Ruled {
        pg: bench.pg.clone(),
        handled: Mutex::default(),
    });
    let config = BusConfig {
        backoff_ms: 1,
        ..bench.config()
    };
    let component = Readiness::new().component("kafka");
    let consumer = Consumer::new(&config, "test", &[topic::TRIP], ruled.clone(), component);
    bench
        .tasks
        .spawn("consumer", consumer.run(bench.tasks.shutdown()));
    let producer = Producer::connect(&config).unwrap();
    for subject in ["trips/1", "trips/2", "trips/3"] {
        producer.publish(event(subject)).await.unwrap();
    }
    eventually(|| async { (ruled.handled.lock().len() == 8).then_some(()) }).await;
    let tries = ["trips/2"; 6];
    let expected = [&["trips/1"][..], &tries, &["trips/3"]].concat();
    assert_eq!(*ruled.handled.lock(), expected);
    let found = dead_letters(&bench);
    assert_eq!(found.len(), 1);
    assert_eq!(header(&found[0], "ce_subject"), "trips/2");
    let reason = header(&found[0], dlq::REASON);
    assert!(reason.contains("not_the_second"), "{reason}");
}

/// The database can reject an event because of a race, for example right after an outage. One such
/// failure must not count with those of the outage.
#[tokio::test(flavor = "multi_thread")]
async fn attempts_during_an_outage_do_not_count_as_rejections() {
    let bench = Bench::new().await;
    let recorder = Arc::new(Recorder::default());
    let divided = sqlx::query("SELECT 1 / 0").execute(bench.pg.pool());
    let refused = Failure::Dependency(PgError::from(divided.await.unwrap_err()).into());
    let outage = (0..8)
        .map(|_| unavailable())
        .chain([refused, unavailable()]);
    let failures = outage.map(|failure| ("trips/1", failure));
    recorder.fail.lock().extend(failures);
    let config = BusConfig {
        backoff_ms: 1,
        backoff_max_ms: 1,
        ..bench.config()
    };
    bench.member_with(&config, "test", &[topic::TRIP], recorder.clone());
    let producer = Producer::connect(&config).unwrap();
    producer.publish(event("trips/1")).await.unwrap();
    assert_eq!(recorder.until(1).await, ["trips/1"]);
    assert!(recorder.fail.lock().is_empty());
    assert!(dead_letters(&bench).is_empty());
}

/// Writes each subject to a table with a constraint.
struct Ruled {
    pg: Pg,
    handled: Mutex<Vec<String>>,
}

#[async_trait]
impl Handler for Ruled {
    async fn handle(&self, event: &Incoming) -> Result<(), Failure> {
        self.handled.lock().push(event.subject.clone());
        let insert = sqlx::query("INSERT INTO ruled VALUES ($1)").bind(&event.subject);
        let written = insert.execute(self.pg.pool()).await.map_err(PgError::from);
        written.map_err(|error| Failure::Dependency(error.into()))?;
        Ok(())
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_record_that_is_not_an_event_becomes_a_dead_letter() {
    let bench = Bench::new().await;
    let recorder = Arc::new(Recorder::default());
    bench.consume(&[topic::TRIP], recorder.clone());
    let raw: FutureProducer = ClientConfig::new()
        .set("bootstrap.servers", bench.broker.brokers())
        .create()
        .unwrap();
    let record = FutureRecord::to(topic::TRIP).key("sf").payload("?");
    raw.send(record, TEST_TIMEOUT).await.unwrap();
    let producer = Producer::connect(&bench.config()).unwrap();
    producer.publish(event("trips/1")).await.unwrap();
    assert_eq!(recorder.until(1).await, ["trips/1"]);
    let found = dead_letters(&bench);
    assert_eq!(found.len(), 1);
    assert_eq!(found[0].payload(), Some(b"?".as_slice()));
    assert_eq!(header(&found[0], dlq::REASON), "header ce_id is missing");
}
