//! A consumer without progress gives up its client and its partitions, and does not end.

use std::sync::{
    Arc,
    atomic::{AtomicBool, Ordering},
};

use async_trait::async_trait;
use hexcab_bus::{BusConfig, Consumer, Failure, Handler, Incoming, Producer, topic};
use hexcab_chassis::Readiness;
use hexcab_testkit::{eventually, within_timeout};
use rdkafka::types::{RDKafkaApiKey, RDKafkaRespErr};
use tokio::sync::Notify;
use tokio_util::sync::CancellationToken;

use crate::{Bench, event};

/// The first stall timeout in these tests, milliseconds.
const STILL_MS: u32 = 500;

/// Never finishes an event.
#[derive(Default)]
struct Stuck {
    has_begun: AtomicBool,
    is_assigned: AtomicBool,
    given_up: Notify,
}

#[async_trait]
impl Handler for Stuck {
    async fn handle(&self, _: &Incoming) -> Result<(), Failure> {
        self.has_begun.store(true, Ordering::Relaxed);
        std::future::pending().await
    }

    async fn assigned(&self, _: &[(String, i32)]) -> Result<(), Failure> {
        self.is_assigned.store(true, Ordering::Relaxed);
        Ok(())
    }

    async fn revoked(&self, _: &[(String, i32)]) {
        self.given_up.notify_one();
    }
}

fn config(bench: &Bench, stands_still_ms: u32) -> BusConfig {
    BusConfig {
        stands_still_ms,
        ..bench.config()
    }
}

async fn until_given_up(consumer: Consumer, stuck: &Stuck) {
    tokio::select! {
        ended = consumer.run(CancellationToken::new()) => panic!("it has ended: {ended:?}"),
        () = within_timeout(stuck.given_up.notified()) => {}
    }
}

/// On a slow machine the consumer may give up before it receives an event. The test then restarts it
/// with twice the timeout.
#[tokio::test(flavor = "multi_thread")]
async fn a_handler_that_never_returns_is_given_up() {
    let bench = Bench::new().await;
    let producer = Producer::connect(&bench.config()).unwrap();
    let stuck = Arc::new(Stuck::default());
    let has_begun = || stuck.has_begun.load(Ordering::Relaxed);
    let consumed = async {
        let mut still_ms = STILL_MS;
        loop {
            let config = config(&bench, still_ms);
            let component = Readiness::new().component("kafka");
            let tail = Consumer::tail(&config, "still", &[topic::TRIP], stuck.clone(), component);
            until_given_up(tail, &stuck).await;
            if has_begun() {
                return;
            }
            still_ms *= 2;
        }
    };
    // A tail receives only events that are published after its start.
    let published = eventually(|| async {
        producer.publish(event("trips/0")).await.unwrap();
        has_begun().then_some(())
    });
    within_timeout(futures::future::join(consumed, published)).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_member_that_cannot_join_its_group_starts_over() {
    let bench = Bench::new().await;
    bench.broker.with(|cluster| {
        let refused = [RDKafkaRespErr::RD_KAFKA_RESP_ERR_COORDINATOR_LOAD_IN_PROGRESS; 10_000];
        cluster.request_errors(RDKafkaApiKey::JoinGroup, &refused);
    });
    let config = config(&bench, STILL_MS);
    let component = Readiness::new().component("kafka");
    let stuck = Arc::new(Stuck::default());
    let member = Consumer::new(&config, "still", &[topic::TRIP], stuck.clone(), component);
    until_given_up(member, &stuck).await;
}

/// The consumer may also give up before it has joined. The test then restarts it with twice the timeout.
#[tokio::test(flavor = "multi_thread")]
async fn a_member_that_cannot_read_its_offsets_starts_over() {
    let bench = Bench::new().await;
    bench.broker.with(|cluster| {
        let refused = [RDKafkaRespErr::RD_KAFKA_RESP_ERR_NOT_COORDINATOR; 10_000];
        cluster.request_errors(RDKafkaApiKey::OffsetFetch, &refused);
    });
    let stuck = Arc::new(Stuck::default());
    let mut still_ms = 4 * STILL_MS;
    while !stuck.is_assigned.load(Ordering::Relaxed) {
        let config = config(&bench, still_ms);
        let component = Readiness::new().component("kafka");
        let group = format!("still-{still_ms}");
        let member = Consumer::new(&config, &group, &[topic::TRIP], stuck.clone(), component);
        until_given_up(member, &stuck).await;
        still_ms *= 2;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_tail_is_told_when_its_broker_is_silent() {
    struct Told(Notify);

    #[async_trait]
    impl Handler for Told {
        async fn handle(&self, _: &Incoming) -> Result<(), Failure> {
            Ok(())
        }

        fn interrupted(&self) {
            self.0.notify_one();
        }
    }

    let silent = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let config = BusConfig::for_tests(silent.local_addr().unwrap().to_string());
    let told = Arc::new(Told(Notify::new()));
    let component = Readiness::new().component("kafka");
    let tail = Consumer::tail(&config, "still", &[topic::TRIP], told.clone(), component);
    tokio::select! {
        ended = tail.run(CancellationToken::new()) => panic!("it has ended: {ended:?}"),
        () = within_timeout(told.0.notified()) => {}
    }
}
