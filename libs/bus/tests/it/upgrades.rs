//! A consumer takes over from an older version, which did not know some kinds of events.

use std::{sync::Arc, time::Duration};

use async_trait::async_trait;
use hexcab_bus::{BusConfig, Detached, Failure, Handler, Incoming, Outgoing, Producer, dlq, topic};
use hexcab_testkit::{TEST_TIMEOUT, eventually};
use rdkafka::{
    Offset, TopicPartitionList,
    consumer::{BaseConsumer, CommitMode, Consumer as _},
    message::{Header, OwnedHeaders},
    producer::{FutureProducer, FutureRecord},
};

use crate::{
    Bench, Recorder,
    dead_letters::{dead_letters, header},
    event, unavailable,
};

/// Publishes one event of each kind. Its subject is its offset.
async fn publish(bench: &Bench, kinds: &[&str]) {
    let producer = Producer::connect(&bench.config()).unwrap();
    for (offset, kind) in kinds.iter().enumerate() {
        let event = Outgoing {
            kind: format!("hexcab.trip.v1.{kind}"),
            ..event(&offset.to_string())
        };
        producer.publish(event).await.unwrap();
    }
}

fn group_client(bench: &Bench) -> Detached<BaseConsumer> {
    let client = bench.config().client().set("group.id", "test").create();
    Detached::new(client.unwrap())
}

fn commit(bench: &Bench, offset: i64, metadata: &str) {
    let mut offsets = TopicPartitionList::new();
    let mut entry = offsets.add_partition(topic::TRIP, 0);
    entry.set_offset(Offset::Offset(offset)).unwrap();
    entry.set_metadata(metadata);
    group_client(bench)
        .commit(&offsets, CommitMode::Sync)
        .unwrap();
}

/// Waits until the group has committed this offset with this metadata.
async fn until_committed(bench: &Bench, offset: i64, metadata: &str) {
    let client = group_client(bench);
    eventually(|| async {
        let committed = client
            .committed_offsets(bench.beginning(), TEST_TIMEOUT)
            .ok()?;
        let entry = committed.find_partition(topic::TRIP, 0)?;
        (entry.offset() == Offset::Offset(offset) && entry.metadata() == metadata).then_some(())
    })
    .await;
}

fn known_kinds() -> usize {
    include_str!("../../added-kinds.txt").lines().count()
}

async fn write_dead_letter(bench: &Bench, fields: [(&str, &str); 2]) {
    let producer = Detached::<FutureProducer>::new(bench.config().client().create().unwrap());
    let headers = fields
        .into_iter()
        .fold(OwnedHeaders::new(), |headers, (key, value)| {
            let value = Some(value);
            headers.insert(Header { key, value })
        });
    let topic = topic::dead_letters(topic::TRIP);
    let record = FutureRecord::<(), ()>::to(&topic).headers(headers);
    producer.send(record, TEST_TIMEOUT).await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn skipped_events_are_handled_in_order_before_new_ones_despite_an_outage() {
    let bench = Bench::new().await;
    let kinds = [
        "TripOverdue",
        "TripEdited",
        "OfferMade",
        "TripOverdue",
        "TripOverdue",
    ];
    publish(&bench, &kinds).await;
    commit(&bench, 4, "kinds=1");
    let recorder = Arc::new(Recorder::default());
    recorder.fail.lock().push(("0", unavailable()));

    bench.consume(&[topic::TRIP], recorder.clone());

    assert_eq!(recorder.until(3).await, ["0", "3", "4"]);
    until_committed(&bench, 5, &format!("kinds={}", known_kinds())).await;
}

/// Takes a quarter of a second for each event.
#[derive(Default)]
struct Slow(Recorder);

#[async_trait]
impl Handler for Slow {
    async fn handle(&self, event: &Incoming) -> Result<(), Failure> {
        tokio::time::sleep(Duration::from_millis(250)).await;
        self.0.handle(event).await
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_catch_up_that_is_longer_than_the_poll_timeout_ends() {
    const SKIPPED: usize = 20;
    let bench = Bench::new().await;
    publish(&bench, &["TripEdited"; SKIPPED + 1]).await;
    commit(&bench, SKIPPED as i64, "");
    let config = BusConfig {
        poll_timeout_ms: 3_000,
        ..bench.config().with_changing_members()
    };
    let slow = Arc::new(Slow::default());

    bench.member_with(&config, "test", &[topic::TRIP], slow.clone());

    let complete = format!("kinds={}", known_kinds());
    until_committed(&bench, SKIPPED as i64 + 1, &complete).await;
    assert_eq!(slow.0.distinct(), SKIPPED + 1);
}

#[tokio::test(flavor = "multi_thread")]
async fn the_next_owner_continues_an_interrupted_catch_up() {
    let bench = Bench::new().await;
    publish(&bench, &["TripEdited"; 4]).await;
    commit(&bench, 4, "");
    let config = bench.config().with_changing_members();
    let first = Arc::new(Recorder::default());
    *first.unavailable.lock() = Some("2");
    let killed = bench.member_with(&config, "test", &[topic::TRIP], first);
    until_committed(&bench, 4, &format!("kinds=0;{}@2", known_kinds())).await;

    killed.abort();
    let second = Arc::new(Recorder::default());
    bench.member_with(&config, "test", &[topic::TRIP], second.clone());

    // No new event follows, and the end of the catch-up is recorded nevertheless.
    until_committed(&bench, 4, &format!("kinds={}", known_kinds())).await;
    assert_eq!(second.subjects()[0], "2");
    assert_eq!(second.distinct(), 2);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_open_dead_letter_is_settled_and_a_dropped_one_stays_dropped() {
    let bench = Bench::new().await;
    publish(&bench, &["TripEdited", "TripEdited"]).await;
    for fields in [
        [(dlq::CONSUMER, "test"), (dlq::POSITION, "0:0")],
        [(dlq::CONSUMER, "test"), (dlq::POSITION, "0:1")],
        [(dlq::CONSUMER, "other"), (dlq::POSITION, "0:1")],
        [(dlq::SETTLED, "0:0"), (dlq::RESOLUTION, "dropped")],
    ] {
        write_dead_letter(&bench, fields).await;
    }
    commit(&bench, 2, "");
    let recorder = Arc::new(Recorder::default());

    bench.consume(&[topic::TRIP], recorder.clone());

    assert_eq!(recorder.until(1).await, ["1"]);
    let mark = eventually(|| async { dead_letters(&bench).into_iter().nth(4) }).await;
    assert_eq!(header(&mark, dlq::SETTLED), "0:1");
    assert_eq!(header(&mark, dlq::RESOLUTION), "replayed");
}
