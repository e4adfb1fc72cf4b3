//! Integration tests: the real dispatcher with an embedded Kafka, and fakes of the trip and
//! location services.

#![expect(clippy::unwrap_used, reason = "a test that cannot go on panics")]

mod api;
mod exchanges;
mod experiments;
mod fairness;
mod fakes;
mod faults;
mod matching;
mod moves;
mod owners;
mod published;
mod queues;
mod replicas;
mod tracing;

use std::{net::SocketAddr, time::Duration};

use hexcab_bus::{BusConfig, Producer, topic};
use hexcab_chassis::{Clock, Tasks, client};
use hexcab_dispatch::{
    app,
    config::{Config, Peers},
};
use hexcab_proto::dispatch::v1::{self as pb, dispatch_service_client::DispatchServiceClient};
use hexcab_testkit::{Broker, ReservedPort, eventually, within_timeout};
use hexcab_types::{Point, Timestamp, TripId};
use tokio_util::sync::CancellationToken;
use tonic::Status;

use crate::fakes::{FakeLocation, FakeTrip};

/// After every pause of the first duration, the city's clock advances by the second, so a window of
/// 2 s takes 100 ms. On a busy machine it advances less often, so that no offer or request expires
/// while the test waits for a processor.
const TICK: (Duration, Duration) = (Duration::from_millis(5), Duration::from_millis(100));
/// A timeout that no response reaches.
const TIMEOUT: Duration = Duration::from_secs(60);

struct Harness {
    broker: Broker,
    /// Refuses connections, for a dispatcher that must not reach Kafka.
    closed_port: ReservedPort,
    clock: Clock,
    tasks: Tasks,
    trip: FakeTrip,
    location: FakeLocation,
    peers: Peers,
    cities: Vec<String>,
    /// San Francisco without streets, so that driving times grow with the steps of [`place`].
    _city: tempfile::TempDir,
    policy: Option<String>,
    /// Whether dispatchers join, leave or restart in this test.
    members_change: bool,
    /// Maximum interval between comparisons with the trip service, seconds of real time.
    resync_s: u32,
    dispatch: Running,
}

struct Running {
    stop: CancellationToken,
    /// Cancelled when the server and all tasks of the dispatcher have ended.
    ended: CancellationToken,
    addr: SocketAddr,
    client: DispatchServiceClient<client::Channel>,
}

impl Harness {
    async fn new() -> Self {
        let mut harness = Self::without_dispatch().await;
        harness.start().await;
        harness
    }

    /// Starts a dispatcher with a clock that the test advances.
    async fn at(clock: Clock) -> Self {
        let mut harness = Self::with_clock(clock).await;
        harness.start().await;
        harness
    }

    /// Starts a dispatcher with a policy that replaces the city's.
    async fn with_policy(policy: &str) -> Self {
        let mut harness = Self::without_dispatch().await;
        harness.policy = Some(policy.to_owned());
        harness.start().await;
        harness
    }

    async fn without_dispatch() -> Self {
        let (clock, hand) = Clock::manual(begin());
        let harness = Self::with_clock(clock).await;
        let shutdown = harness.tasks.shutdown();
        harness.tasks.spawn("clock", async move {
            let pause = || tokio::time::sleep(TICK.0);
            while shutdown.run_until_cancelled(pause()).await.is_some() {
                hand.advance(TICK.1);
            }
            Ok(())
        });
        harness
    }

    async fn with_clock(clock: Clock) -> Self {
        tracing::install();
        let broker = start_broker();
        let tasks = Tasks::new();
        let location = FakeLocation::default();
        let config = BusConfig::for_tests(broker.brokers());
        let trip = FakeTrip::new(Producer::connect(&config).unwrap(), clock.clone());
        let (at_trip, at_location) = fakes::serve(&tasks, trip.clone(), location.clone()).await;
        let peers = Peers {
            trip: format!("http://{at_trip}"),
            location: format!("http://{at_location}"),
            dispatch: String::new(),
        };
        let nobody = Running {
            stop: CancellationToken::new(),
            ended: CancellationToken::new(),
            addr: at_trip,
            client: connect(at_trip),
        };
        let city = experiments::city_with("");
        Self {
            broker,
            closed_port: ReservedPort::reserve(),
            clock,
            tasks,
            trip,
            location,
            peers,
            cities: vec![city.path().display().to_string()],
            _city: city,
            policy: None,
            members_change: false,
            resync_s: 1,
            dispatch: nobody,
        }
    }

    /// Starts a dispatcher after the previous one was stopped, and waits until it owns the city.
    async fn start(&mut self) {
        self.start_early().await;
        self.until_owned().await;
    }

    /// Starts a dispatcher without waiting until it owns the city.
    async fn start_early(&mut self) {
        self.dispatch = self.run(self.config()).await;
    }

    fn config(&self) -> Config {
        Config {
            kafka: self.bus(),
            peers: self.peers.clone(),
            cities: self.cities.clone(),
            policy: self.policy.clone(),
            trip_timeout_ms: TIMEOUT.as_millis() as u64,
            location_timeout_ms: TIMEOUT.as_millis() as u64,
            dispatch_timeout_ms: TIMEOUT.as_millis() as u64,
            resync_s: self.resync_s,
            ..Config::default()
        }
    }

    async fn run(&self, config: Config) -> Running {
        let app = app::build(config, self.clock.clone()).await.unwrap();
        let stop = CancellationToken::new();
        let running = Running {
            stop: stop.clone(),
            ended: CancellationToken::new(),
            addr: app.addr(),
            client: connect(app.addr()),
        };
        let ended = running.ended.clone();
        self.tasks.spawn("dispatch", async move {
            let result = app.run(stop.cancelled_owned()).await;
            ended.cancel();
            result
        });
        running
    }

    fn bus(&self) -> BusConfig {
        let config = BusConfig::for_tests(self.broker.brokers());
        if self.members_change {
            config.with_changing_members()
        } else {
            config
        }
    }

    async fn until_owned(&self) {
        eventually(|| async {
            self.status()
                .await
                .ok()
                .filter(|status| status.rebuild_time.is_some())
        })
        .await;
    }

    /// Stops the dispatcher and waits until it has ended. Its port can close while a window runs.
    async fn stop(&self) {
        self.dispatch.stop.cancel();
        within_timeout(self.dispatch.ended.cancelled()).await;
    }

    async fn status(&self) -> Result<pb::GetCityStatusResponse, Status> {
        let request = pb::GetCityStatusRequest { city: "sf".into() };
        Ok(self
            .dispatch
            .client
            .clone()
            .get_city_status(request)
            .await?
            .into_inner())
    }

    async fn explain(
        &self,
        what: pb::explain_offer_request::What,
    ) -> Result<pb::DecisionMade, Status> {
        let request = pb::ExplainOfferRequest { what: Some(what) };
        Ok(self
            .dispatch
            .client
            .clone()
            .explain_offer(request)
            .await?
            .into_inner()
            .decision
            .unwrap())
    }

    /// The explanation of the latest decision about a trip.
    async fn words(&self, trip: TripId) -> String {
        let what = Some(pb::explain_offer_request::What::Trip(trip.name()));
        let mut client = self.dispatch.client.clone();
        let explained = client.explain_offer(pb::ExplainOfferRequest { what }).await;
        explained.unwrap().into_inner().words.join("\n")
    }

    /// Waits until exactly these requests are open in dispatch.
    async fn until_open(&self, trips: &[TripId]) {
        let mut names: Vec<_> = trips.iter().map(|trip| trip.name()).collect();
        names.sort();
        eventually(|| async {
            let mut open: Vec<_> = self
                .status()
                .await
                .ok()?
                .open_requests
                .into_iter()
                .map(|open| open.trip)
                .collect();
            open.sort();
            (open == names).then_some(())
        })
        .await;
    }

    /// Waits until the trip has its offer with this number, and returns the driver's name.
    async fn until_offered(&self, trip: TripId, epoch: i32) -> String {
        eventually(|| async {
            let trip = self.trip.trip(trip);
            trip.offer
                .filter(|_| trip.epoch == epoch)
                .map(|offer| offer.driver)
        })
        .await
    }

    /// Waits until this many further windows were closed.
    async fn windows(&self, more: i64) {
        let now = self.status().await.unwrap().windows;
        eventually(|| async { (self.status().await.unwrap().windows >= now + more).then_some(()) })
            .await;
    }
}

impl Drop for Harness {
    fn drop(&mut self) {
        self.dispatch.stop.cancel();
        self.tasks.shutdown().cancel();
    }
}

fn start_broker() -> Broker {
    let broker = Broker::for_consumers();
    broker.create_topic(topic::TRIP, 2);
    broker.create_topic(topic::DISPATCH, 1);
    broker
}

fn connect(to: SocketAddr) -> DispatchServiceClient<client::Channel> {
    let config = client::ClientConfig::default().with_timeout(TIMEOUT);
    DispatchServiceClient::new(client::channel(&format!("http://{to}"), &config).unwrap())
}

/// The start time of the clocks in tests.
fn begin() -> Timestamp {
    Timestamp::from_timestamp(1_212_192_000, 0).unwrap()
}

/// A point in San Francisco north of Union Square, in steps of about 100 m.
fn place(steps: i32) -> Point {
    Point::from_degrees(37.7879 + f64::from(steps) * 0.0009, -122.4075).unwrap()
}
