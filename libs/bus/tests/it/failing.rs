//! Failures of the broker: it is down, deletes events before they are read, or permanently rejects
//! a producer.

use std::sync::{
    Arc,
    atomic::{AtomicBool, Ordering},
};

use async_trait::async_trait;
use hexcab_bus::{BusError, Consumer, Failure, Handler, Incoming, Outgoing, Producer, topic};
use hexcab_chassis::Readiness;
use hexcab_testkit::{Log, eventually, within_timeout};
use parking_lot::Mutex;
use rdkafka::types::{RDKafkaApiKey, RDKafkaRespErr};
use tokio::sync::Notify;
use tokio_util::sync::CancellationToken;
use tracing::Level;

use crate::{Bench, Recorder, event, subjects, unavailable};

#[tokio::test(flavor = "multi_thread")]
async fn a_permanently_failed_producer_is_replaced() {
    let bench = Bench::new().await;
    refuse_next_producer(&bench);
    let producer = Producer::connect(&bench.config()).unwrap();
    let first = producer.publish(event("trips/1")).await;
    assert!(matches!(first, Err(BusError::Client(_))), "{first:?}");
    producer.publish(event("trips/2")).await.unwrap();
}

/// The cursor moves only after the broker acknowledged every event.
#[tokio::test(flavor = "multi_thread")]
async fn events_that_the_broker_rejected_are_sent_again() {
    let bench = Bench::new().await;
    let recorder = Arc::new(Recorder::default());
    bench.read(recorder.clone());
    bench.broker.with(|cluster| {
        // The client does not retry this error itself.
        let error = RDKafkaRespErr::RD_KAFKA_RESP_ERR_TOPIC_AUTHORIZATION_FAILED;
        cluster.request_errors(RDKafkaApiKey::Produce, &[error]);
    });
    for subject in subjects(3) {
        bench.write(&subject).await;
    }
    bench.relay();
    // The client may send the batch in several requests, of which the broker rejects the first.
    eventually(|| async { recorder.subjects().ends_with(&subjects(3)).then_some(()) }).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_consumer_that_cannot_send_dead_letters_ends_with_an_error() {
    let bench = Bench::new().await;
    let producer = Producer::connect(&bench.config()).unwrap();
    producer.publish(event("trips/bad")).await.unwrap();
    let recorder = Recorder::default();
    let poison = Failure::Poison("cannot be read".into());
    recorder.fail.lock().push(("trips/bad", poison));
    refuse_next_producer(&bench);

    let component = Readiness::new().component("kafka");
    let config = bench.config();
    let consumer = Consumer::new(
        &config,
        "test",
        &[topic::TRIP],
        Arc::new(recorder),
        component,
    );
    let ended = within_timeout(consumer.run(bench.tasks.shutdown())).await;
    assert!(ended.is_err());
}

/// Makes the next request for a producer id fail with a fatal error.
fn refuse_next_producer(bench: &Bench) {
    bench.broker.with(|cluster| {
        let error = RDKafkaRespErr::RD_KAFKA_RESP_ERR_CLUSTER_AUTHORIZATION_FAILED;
        cluster.request_errors(RDKafkaApiKey::InitProducerId, &[error]);
    });
}

#[tokio::test(flavor = "multi_thread")]
async fn a_consumer_is_not_ready_while_its_brokers_are_down() {
    let bench = Bench::new().await;
    let readiness = Readiness::new();
    let component = readiness.component("kafka");
    let config = bench.config();
    let recorder = Arc::new(Recorder::default());
    let consumer = Consumer::new(&config, "test", &[topic::TRIP], recorder, component);
    bench
        .tasks
        .spawn("consumer", consumer.run(bench.tasks.shutdown()));
    let becomes = |ready| {
        let readiness = &readiness;
        eventually(move || async move { (readiness.is_ready() == ready).then_some(()) })
    };
    becomes(true).await;
    bench
        .broker
        .with(|cluster| cluster.broker_down(1).expect("take the broker down"));
    becomes(false).await;
    bench
        .broker
        .with(|cluster| cluster.broker_up(1).expect("bring the broker up"));
    // Nothing is published: a quiet topic must not keep the process unready.
    becomes(true).await;
}

/// The embedded broker keeps at most 5 MB per partition.
#[tokio::test(flavor = "multi_thread")]
async fn events_deleted_before_they_were_read_are_logged_as_an_error() {
    let bench = Bench::new().await;
    let slow = Arc::new(Slow::default());
    let log = Log::default();
    let component = Readiness::new().component("kafka");
    let config = bench.config();
    let consumer = Consumer::new(&config, "test", &[topic::TRIP], slow.clone(), component);
    let logged = log.clone();
    let shutdown = bench.tasks.shutdown();
    bench.tasks.spawn("consumer", async move {
        logged.capture(Level::ERROR, consumer.run(shutdown)).await
    });

    let producer = Producer::connect(&config).unwrap();
    producer.publish(event("trips/0")).await.unwrap();
    slow.begun.notified().await;
    for n in 1..=16 {
        let payload = vec![0; 500_000];
        let subject = format!("trips/{n}");
        let large = Outgoing {
            payload,
            ..event(&subject)
        };
        producer.publish(large).await.unwrap();
    }
    slow.go_on.notify_one();
    eventually(|| async {
        slow.handled
            .lock()
            .contains(&"trips/16".to_owned())
            .then_some(())
    })
    .await;

    // The Kafka client also logs errors, such as a lost connection.
    let mut lines = log.lines();
    lines.retain(|line| line.contains("hexcab_bus"));
    assert_eq!(lines.len(), 1, "{lines:?}");
    for part in ["deleted", "expected=0", "got=", topic::TRIP, "partition=0"] {
        assert!(lines[0].contains(part), "{part} is not in {lines:?}");
    }
}

/// The handler's dependency is unavailable when partitions are assigned. It gets no event, and it
/// must not prevent the shutdown.
#[tokio::test(flavor = "multi_thread")]
async fn a_consumer_that_cannot_accept_its_partitions_still_shuts_down() {
    let bench = Bench::new().await;
    let unable = Arc::new(Unable::default());
    let config = bench.config();
    let producer = Producer::connect(&config).unwrap();
    producer.publish(event("trips/1")).await.unwrap();
    let component = Readiness::new().component("kafka");
    let consumer = Consumer::new(&config, "unable", &[topic::TRIP], unable.clone(), component);
    let shutdown = CancellationToken::new();
    let shuts_down = async {
        unable.asked.notified().await;
        shutdown.cancel();
    };
    let both = futures::future::join(consumer.run(shutdown.clone()), shuts_down);
    let (ended, ()) = within_timeout(both).await;
    ended.unwrap();
    assert!(!unable.handled.load(Ordering::Relaxed));
}

/// Never accepts its partitions.
#[derive(Default)]
struct Unable {
    asked: Notify,
    handled: AtomicBool,
}

#[async_trait]
impl Handler for Unable {
    async fn handle(&self, _: &Incoming) -> Result<(), Failure> {
        self.handled.store(true, Ordering::Relaxed);
        Ok(())
    }

    async fn assigned(&self, _: &[(String, i32)]) -> Result<(), Failure> {
        self.asked.notify_one();
        Err(unavailable())
    }
}

/// Blocks in the first event until `go_on`, and then fails to handle it.
#[derive(Default)]
struct Slow {
    late: AtomicBool,
    begun: Notify,
    go_on: Notify,
    handled: Mutex<Vec<String>>,
}

#[async_trait]
impl Handler for Slow {
    async fn handle(&self, event: &Incoming) -> Result<(), Failure> {
        if !self.late.swap(true, Ordering::Relaxed) {
            self.begun.notify_one();
            self.go_on.notified().await;
            return Err(unavailable());
        }
        self.handled.lock().push(event.subject.clone());
        Ok(())
    }
}
