//! Tests that a member of a group gets the events of a new broker in their order, although that
//! broker's log is longer than the member's offset when it connects.

use std::sync::Arc;

use async_trait::async_trait;
use hexcab_bus::{BusConfig, Consumer, Failure, Handler, Incoming, Outgoing, Producer, topic};
use hexcab_chassis::{Readiness, Tasks};
use hexcab_testkit::{TEST_TIMEOUT, eventually};
use hexcab_types::Timestamp;
use parking_lot::Mutex;

use super::{Broker, BrokerProxy};
use crate::machine::ports::Ports;

#[tokio::test(flavor = "multi_thread")]
async fn a_member_that_has_handled_everything_begins_with_the_first_new_event() {
    replace_the_broker(None).await;
}

/// After a seek, the client knows no leader epoch for its offset.
#[tokio::test(flavor = "multi_thread")]
async fn a_member_that_retries_an_event_begins_with_the_first_new_event() {
    replace_the_broker(Some("old/4")).await;
}

async fn replace_the_broker(failing: Option<&'static str>) {
    let mut ports = Ports::default();
    let port = ports.take(None).unwrap();
    let old = Broker::start(port, 0).await.unwrap();
    let new = Broker::start(0, 1).await.unwrap();
    let old_subjects = publish(&old, "old", 5).await;
    let new_subjects = publish(&new, "new", 10).await;
    let recorder = Arc::new(Recorder {
        subjects: Mutex::default(),
        failing,
    });
    let component = Readiness::new().component("kafka");
    let topics = [topic::TRIP];
    let consumer = Consumer::new(&config(&old), "it", &topics, recorder.clone(), component);
    let tasks = Tasks::new();
    tasks.spawn("consumer", consumer.run(tasks.shutdown()));
    recorder.until(old_subjects.last().unwrap()).await;

    let address = old.address();
    drop(old);
    let forward = || async { BrokerProxy::start(address, new.address(), 0).await.ok() };
    let _new_at_old_address = eventually(forward).await;
    let mut subjects = recorder.until(new_subjects.last().unwrap()).await;
    subjects.retain(|subject| new_subjects.contains(subject));
    assert_eq!(subjects, new_subjects);
    tasks.stop(TEST_TIMEOUT).await;
}

fn config(broker: &Broker) -> BusConfig {
    BusConfig::for_tests(broker.address().to_string())
}

/// Publishes events to one partition, and returns their subjects.
async fn publish(broker: &Broker, name: &str, count: usize) -> Vec<String> {
    let producer = Producer::connect(&config(broker)).unwrap();
    let subjects: Vec<String> = (0..count).map(|n| format!("{name}/{n}")).collect();
    for subject in &subjects {
        let event = Outgoing {
            topic: topic::TRIP,
            key: "sf".into(),
            kind: "hexcab.trip.v1.Test".into(),
            source: "trip",
            subject: subject.clone(),
            time: Timestamp::UNIX_EPOCH,
            payload: Vec::new(),
            traceparent: None,
        };
        producer.publish(event).await.unwrap();
    }
    subjects
}

struct Recorder {
    /// Each subject once, in the order of its first delivery.
    subjects: Mutex<Vec<String>>,
    failing: Option<&'static str>,
}

impl Recorder {
    /// Returns all subjects once this one is among them.
    async fn until(&self, subject: &String) -> Vec<String> {
        eventually(|| async {
            let subjects = self.subjects.lock();
            subjects.contains(subject).then(|| subjects.clone())
        })
        .await
    }
}

#[async_trait]
impl Handler for Recorder {
    async fn handle(&self, event: &Incoming) -> Result<(), Failure> {
        let mut subjects = self.subjects.lock();
        if !subjects.contains(&event.subject) {
            subjects.push(event.subject.clone());
        }
        if self.failing == Some(event.subject.as_str()) {
            let cause = anyhow::Error::msg("postgres is unavailable");
            return Err(Failure::Dependency(cause));
        }
        Ok(())
    }
}
