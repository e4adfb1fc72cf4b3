//! Cells on one Kafka cluster: what their prefix separates, and what they share.

use std::sync::Arc;

use async_trait::async_trait;
use hexcab_bus::{
    BusConfig, Failure, Handler, Incoming, Outgoing, Prefix, Producer, dlq, records, topic,
};
use hexcab_testkit::eventually;
use parking_lot::Mutex;

use crate::{Bench, Recorder, event};

#[test]
fn every_name_but_that_of_the_identity_topic_gets_the_prefix() {
    let identity_letters = topic::dead_letters(topic::IDENTITY);
    for (prefix, name, on_broker) in [
        ("", topic::TRIP, "hexcab.trip.v1"),
        ("north", topic::TRIP, "north.hexcab.trip.v1"),
        ("north", topic::IDENTITY, "hexcab.identity.v1"),
        (
            "north",
            identity_letters.as_str(),
            "north.hexcab.identity.v1.dlq",
        ),
        ("hexcab", topic::TRIP, "hexcab.hexcab.trip.v1"),
        ("hexcab", topic::IDENTITY, "hexcab.identity.v1"),
    ] {
        let prefix: Prefix = prefix.parse().unwrap();
        assert_eq!(prefix.topic(name), on_broker);
        assert_eq!(prefix.strip(on_broker), name);
    }
    assert_eq!(Prefix::default().group("payment"), "payment");
}

#[test]
fn a_prefix_has_only_lower_case_letters_digits_and_hyphens() {
    let read = |prefix: &str| {
        let environment = [("HEXCAB_PREFIX".to_owned(), prefix.to_owned())];
        hexcab_chassis::config::read::<BusConfig>(None, &environment, &[])
    };
    for prefix in ["", "north-2", "7"] {
        assert_eq!(read(prefix).unwrap().prefix.as_str(), prefix);
    }
    for prefix in ["north.", "North", "a_b", "a".repeat(64).as_str()] {
        let refused = format!("{:#}", read(prefix).unwrap_err());
        assert!(refused.contains("lower-case letters"), "{refused}");
    }
}

/// Records the topics of its partitions, too.
#[derive(Default)]
struct Member {
    recorder: Recorder,
    topics: Mutex<Vec<String>>,
}

#[async_trait]
impl Handler for Member {
    async fn handle(&self, event: &Incoming) -> Result<(), Failure> {
        self.recorder.handle(event).await
    }

    async fn assigned(&self, partitions: &[(String, i32)]) -> Result<(), Failure> {
        let topics = partitions.iter().map(|(topic, _)| topic.clone());
        self.topics.lock().extend(topics);
        Ok(())
    }
}

async fn identity_letters(config: &BusConfig) -> Vec<records::Record> {
    eventually(|| async {
        let topics = vec![topic::dead_letters(topic::IDENTITY)];
        let read = records::fold_newest(config, topics, usize::MAX, Vec::new(), Vec::push);
        read.await.ok()
    })
    .await
}

#[tokio::test(flavor = "multi_thread")]
async fn a_cell_gets_its_own_trips_and_all_events_of_identity() {
    let bench = Bench::new().await;
    let unnamed = bench.config();
    let north = BusConfig {
        prefix: "north".parse().unwrap(),
        ..bench.config()
    };
    bench.broker.create_topic("north.hexcab.trip.v1", 2);
    for name in [
        "hexcab.identity.v1",
        "hexcab.identity.v1.dlq",
        "north.hexcab.identity.v1.dlq",
        "north.hexcab.trip.v1.dlq",
    ] {
        bench.broker.create_topic(name, 1);
    }
    let topics = [topic::TRIP, topic::IDENTITY];
    let in_unnamed = Arc::new(Member::default());
    let in_north = Arc::new(Member::default());
    let poison = Failure::Poison("cannot be read".into());
    in_north.recorder.fail.lock().push(("riders/bad", poison));
    bench.member_with(&unnamed, "test", &topics, in_unnamed.clone());
    bench.member_with(&north, "test", &topics, in_north.clone());

    let from_unnamed = Producer::connect(&unnamed).unwrap();
    let from_north = Producer::connect(&north).unwrap();
    from_unnamed.publish(event("trips/1")).await.unwrap();
    from_north.publish(event("trips/2")).await.unwrap();
    for subject in ["riders/bad", "riders/1"] {
        let account = Outgoing {
            topic: topic::IDENTITY,
            ..event(subject)
        };
        from_unnamed.publish(account).await.unwrap();
    }

    let mut subjects = in_unnamed.recorder.until(3).await;
    subjects.sort_unstable();
    assert_eq!(subjects, ["riders/1", "riders/bad", "trips/1"]);
    let mut subjects = in_north.recorder.until(2).await;
    subjects.sort_unstable();
    assert_eq!(subjects, ["riders/1", "trips/2"]);

    // Handlers compare topics with the constants.
    let events = in_north.recorder.events.lock().clone();
    let mut seen = in_north.topics.lock().clone();
    seen.extend(events.into_iter().map(|event| event.topic));
    seen.sort_unstable();
    seen.dedup();
    assert_eq!(seen, [topic::IDENTITY, topic::TRIP]);

    // The CRC-32 of "a" is odd, and only the topic of north has a second partition.
    assert_eq!(bench.partition_of(&from_north, "a").await, 1);

    assert!(identity_letters(&unnamed).await.is_empty());
    let letters = identity_letters(&north).await;
    assert_eq!(letters.len(), 1);
    assert_eq!(letters[0].position(), "north.hexcab.identity.v1.dlq:0:0");
    assert_eq!(letters[0].header(dlq::CONSUMER), "north.test");
}
