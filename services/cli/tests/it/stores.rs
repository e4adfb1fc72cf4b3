//! The stores of a city with a relay and two consumers: the parts of a city that handle events.

use std::{
    collections::BTreeSet,
    path::{Path, PathBuf},
    sync::{
        Arc,
        atomic::{AtomicU32, Ordering},
    },
    time::Duration,
};

use async_trait::async_trait;
use hexcab_bus::{BusConfig, Consumer, Failure, Handler, Incoming, Outgoing, Relay, topic};
use hexcab_chassis::{Readiness, Secret, Tasks};
use hexcab_pg::{Pg, PgConfig, PgError, embedded::Durability};
use hexcab_stack::{
    child::Child,
    database::Database,
    health,
    kafka::{Kafka, Topics},
    ports::Ports,
    process::{Process, ProcessStatus},
    stop::Stop,
};
use hexcab_types::Timestamp;
use parking_lot::Mutex;

/// The longest time for any step. Java starts slowly on a busy machine.
const STEP_TIMEOUT: Duration = hexcab_testkit::TEST_TIMEOUT;
/// The longest time for a graceful stop.
const STOP_TIMEOUT: Duration = hexcab_testkit::TEST_TIMEOUT;

/// Waits until the closure returns a value.
async fn eventually<T, F: Future<Output = Option<T>>>(what: &str, look: impl FnMut() -> F) -> T {
    hexcab_testkit::within(STEP_TIMEOUT, || what, look).await
}

/// Postgres and Kafka, with the clients that use them.
pub struct StoresUnderTest {
    _dir: tempfile::TempDir,
    pub database: Database,
    pub kafka: Kafka,
    pub pg: Pg,
    config: BusConfig,
    clients: Tasks,
    supervisors: Tasks,
    _ports: Ports,
}

impl StoresUnderTest {
    /// Starts Postgres with an outbox, and the Kafka process that `kafka` creates from the folder,
    /// the ports, the URL of Postgres and the path of the log.
    pub async fn new(
        kafka: impl FnOnce(&Path, &mut Ports, &str, &Path) -> (Child, Topics, u16),
    ) -> Self {
        hexcab_testkit::telemetry();
        let dir = tempfile::tempdir().unwrap();
        let mut ports = Ports::default();
        let home = dir.path().join("postgres");
        let port = ports.take(None).unwrap();
        let stop = Stop::default();
        let database = Database::start(home, port, Durability::Test, Vec::new(), &stop)
            .await
            .unwrap();
        let log = dir.path().join("kafka.log");
        let (child, topics, port) = kafka(dir.path(), &mut ports, database.url(), &log);
        let supervisors = Tasks::new();
        let address = format!("127.0.0.1:{port}");
        let kafka = Kafka::start(child, topics, address.clone(), None, &supervisors);
        let healthy = || async {
            health::problem(&kafka.probe())
                .await
                .is_none()
                .then_some(())
        };
        eventually("kafka is healthy", healthy).await;
        kafka.create_topics().await.unwrap();
        let timeout_ms = u64::try_from(STEP_TIMEOUT.as_millis()).unwrap();
        let config = PgConfig {
            url: Secret::new(format!("{}trip", database.url())),
            acquire_timeout_ms: timeout_ms,
            statement_timeout_ms: timeout_ms,
            lock_timeout_ms: timeout_ms,
            idle_in_transaction_timeout_ms: timeout_ms,
            ..PgConfig::default()
        };
        let pg = Pg::connect(&config, "test").await.unwrap();
        hexcab_bus::migrate(&pg).await.unwrap();
        Self {
            _dir: dir,
            database,
            kafka,
            pg,
            config: BusConfig {
                brokers: address,
                // In a service, a consumer that makes no progress is restarted. Here it gets as
                // long as the test.
                stands_still_ms: u32::MAX,
                ..BusConfig::default()
            },
            clients: Tasks::new(),
            supervisors,
            _ports: ports,
        }
    }

    pub fn relay(&self) {
        let relay = Relay::new(self.pg.clone(), &self.config);
        self.clients
            .spawn("relay", relay.run(self.clients.shutdown()));
    }

    /// Starts a consumer in a group.
    pub fn consume(&self) -> Arc<ReceivedEvents> {
        self.consume_as("it")
    }

    pub fn consume_as(&self, group: &str) -> Arc<ReceivedEvents> {
        let received = Arc::new(ReceivedEvents::default());
        let component = Readiness::new().component("kafka");
        let consumer = Consumer::new(
            &self.config,
            group,
            &[topic::TRIP],
            received.clone(),
            component,
        );
        self.clients
            .spawn("consumer", consumer.run(self.clients.shutdown()));
        received
    }

    /// Starts a consumer without a group, which receives only new events. Returns when it is ready.
    pub async fn tail(&self) -> Arc<ReceivedEvents> {
        let received = Arc::new(ReceivedEvents::default());
        let component = Readiness::new().component("kafka");
        let consumer = Consumer::tail(
            &self.config,
            "it",
            &[topic::TRIP],
            received.clone(),
            component,
        );
        self.clients
            .spawn("tail", consumer.run(self.clients.shutdown()));
        eventually("the consumer without a group is ready", || async {
            (received.assignments() > 0).then_some(())
        })
        .await;
        received
    }

    /// Writes each event to the outbox in its own transaction.
    pub async fn write(&self, numbers: std::ops::Range<u32>) {
        for number in numbers {
            let event = &event(number);
            self.pg
                .serializable("test.write", |mut tx| async move {
                    hexcab_bus::outbox::append(&mut tx, event).await?;
                    Ok::<_, PgError>(())
                })
                .await
                .unwrap();
        }
    }

    /// Deletes the events from the outbox, so that only Kafka has them.
    pub async fn forget_outbox(&self) {
        sqlx::query("DELETE FROM outbox")
            .execute(self.pg.pool())
            .await
            .unwrap();
    }

    /// Waits until Kafka was restarted this often.
    pub async fn until_restarts(&self, restarts: u32) -> ProcessStatus {
        eventually("kafka was restarted", || async {
            let status = self.kafka.child().status();
            (status.restarts >= restarts && status.pid.is_some()).then_some(status)
        })
        .await
    }

    /// Stops everything, and checks that no process remains.
    pub async fn stop(self) {
        let pids = [self.kafka.child().status().pid, self.database.status().pid];
        self.clients.stop(STOP_TIMEOUT).await;
        self.kafka.child().stop().await;
        self.supervisors.stop(STOP_TIMEOUT).await;
        self.pg.pool().close().await;
        self.database.stop().await;
        for pid in pids.into_iter().flatten() {
            let there = PathBuf::from(format!("/proc/{pid}")).exists();
            assert!(!there, "process {pid} is still running");
        }
    }
}

fn event(number: u32) -> Outgoing {
    Outgoing {
        topic: topic::TRIP,
        key: "sf".into(),
        kind: "hexcab.trip.v1.Test".into(),
        source: "trip",
        subject: format!("trips/{number}"),
        time: Timestamp::from_timestamp(1_000, 0).unwrap(),
        payload: number.to_be_bytes().to_vec(),
        traceparent: None,
    }
}

#[derive(Default)]
pub struct ReceivedEvents {
    numbers: Mutex<BTreeSet<u32>>,
    assignments: AtomicU32,
}

impl ReceivedEvents {
    /// Returns how often the consumer got its partitions. After each time except the first, it may
    /// have missed events.
    pub fn assignments(&self) -> u32 {
        self.assignments.load(Ordering::Relaxed)
    }

    pub async fn until(&self, numbers: std::ops::Range<u32>) {
        let all: BTreeSet<u32> = numbers.collect();
        let missing = || -> Vec<u32> { all.difference(&self.numbers.lock()).copied().collect() };
        hexcab_testkit::within(
            STEP_TIMEOUT,
            || format!("the events {:?} were received", missing()),
            || async { missing().is_empty().then_some(()) },
        )
        .await;
    }
}

#[async_trait]
impl Handler for ReceivedEvents {
    async fn handle(&self, event: &Incoming) -> Result<(), Failure> {
        let bytes = event.payload[..].try_into();
        let number = u32::from_be_bytes(bytes.map_err(|_| Failure::Poison("no number".into()))?);
        self.numbers.lock().insert(number);
        Ok(())
    }

    async fn assigned(&self, _partitions: &[(String, i32)]) -> Result<(), Failure> {
        self.assignments.fetch_add(1, Ordering::Relaxed);
        Ok(())
    }
}
