//! Starts a gateway for a test, with fakes of the other services, and has clients to call it.

mod client;
mod runtime_clock;
mod spans;
mod trips;

use std::{net::SocketAddr, sync::Arc, time::Duration};

use hexcab_bus::{BusConfig, Outgoing, Producer, topic};
use hexcab_chassis::{
    Clock, ManualClock, Secret, Tasks,
    token::{Signer, USER_TOKEN_TYPE, generate_keys, user_claims},
};
use hexcab_gateway::{Config, app};
use hexcab_proto::{
    location::v1::Ping,
    trip::v1::{Trip, TripEvent, trip_event::Event},
};
use hexcab_testkit::{ReservedPort, eventually};
use hexcab_types::Timestamp;
use prost::Message as _;
use serde_json::Value;
use tokio_util::sync::CancellationToken;
use tonic::Status;

pub use self::{
    client::{HttpResponse, User, Ws, read},
    spans::spans_with,
    trips::{
        PICKUP, RIDE, RIDE_TRACE, driver, event, id, offer_made, offered, operator, ping, rider,
        then, trip, usd,
    },
};
use crate::peers::{self, Peers};

/// Maximum time to wait for a message or for the end of a connection.
pub const TEST_TIMEOUT: Duration = Duration::from_secs(90);

/// The lifetime of a token, which is longer than any test takes.
const TOKEN_TTL_S: i64 = 12 * 3_600;

/// A rate and a burst that no test reaches.
const UNLIMITED: u32 = 100_000;

/// A running gateway with fakes of the other services.
pub struct Harness {
    pub peers: Arc<Peers>,
    pub clock: ManualClock,
    pub http: SocketAddr,
    pub grpc: SocketAddr,
    pub signer: Signer,
    pub stop: CancellationToken,
    tasks: Tasks,
    producer: Producer,
    pub client: reqwest::Client,
    /// The port of the services without a fake.
    _unavailable: ReservedPort,
}

impl Harness {
    pub async fn open() -> Self {
        Self::with(|_| {}).await
    }

    /// Starts a gateway whose payment service is a fake, too.
    pub async fn with_payment() -> Self {
        // The fakes of all services have one address.
        Self::with(|config| config.peers.payment = config.peers.trip.clone()).await
    }

    pub async fn with(change: impl FnOnce(&mut Config)) -> Self {
        Self::with_peers(Arc::default(), change).await
    }

    /// Starts a gateway with fakes that already have data.
    pub async fn with_peers(peers: Arc<Peers>, change: impl FnOnce(&mut Config)) -> Self {
        let tasks = Tasks::new();
        let at = peers::serve(peers.clone(), &tasks).await;
        Self::before(peers, at, tasks, change).await
    }

    /// Starts a gateway with fakes that are already served at `at`.
    pub async fn before(
        peers: Arc<Peers>,
        at: SocketAddr,
        tasks: Tasks,
        change: impl FnOnce(&mut Config),
    ) -> Self {
        runtime_clock::skip_pauses();
        spans::keep();
        let (private, public) = generate_keys().unwrap();
        let mut config = Config::default();
        config.auth.public_key = Secret::new(public);
        config.kafka = BusConfig::for_tests(hexcab_testkit::broker().brokers());
        config.peers_token = Some(Secret::new("between-us"));
        for peer in [
            &mut config.peers.trip,
            &mut config.peers.pricing,
            &mut config.peers.location,
            &mut config.peers.identity,
            &mut config.peers.notification,
        ] {
            *peer = format!("http://{at}");
        }
        // The time limits are so long that a slow machine does not reach them. Tests of a time
        // limit set their own.
        let patience_ms = TEST_TIMEOUT.as_millis() as u64;
        config.peers_timeout_ms = patience_ms;
        config.http.deadline_ms = patience_ms;
        config.http.expected_ms = patience_ms;
        config.server.expected_ms = patience_ms;
        config.http.body_ms = patience_ms;
        config.http.head_ms = patience_ms;
        config.pings.answer_ms = patience_ms;
        config.session.idle_ms = patience_ms;
        config.session.close_ms = patience_ms;
        // A test that waits for a condition asks more often than the default rates allow.
        config.rate.per_second = UNLIMITED;
        config.rate.burst = UNLIMITED;
        config.rate.strangers_per_second = UNLIMITED;
        config.rate.strangers_burst = UNLIMITED;
        config.rate.pings_per_second = UNLIMITED;
        config.rate.pings_burst = UNLIMITED;
        // There is no load balancer that needs time to react.
        config.http.leave_ms = 0;
        // Nothing listens on this port, so these services are unavailable.
        let unavailable = ReservedPort::reserve();
        config.peers.dispatch = format!("http://{}", unavailable.addr());
        config.peers.payment = format!("http://{}", unavailable.addr());
        change(&mut config);
        let producer = Producer::connect(&config.kafka).unwrap();
        let (clock, manual) = Clock::manual(evening());
        let (app, http) = app::build(config, clock).await.unwrap();
        let grpc = app.addr();
        let stop = CancellationToken::new();
        let signal = stop.clone().cancelled_owned();
        tasks.spawn("gateway", async move { app.run(signal).await });
        let signer = Signer::from_pem(&private).unwrap();
        // Redirects are answers, too.
        let client = reqwest::Client::builder()
            .redirect(reqwest::redirect::Policy::none())
            .build()
            .unwrap();
        let harness = Self {
            peers,
            clock: manual,
            http,
            grpc,
            signer,
            stop,
            tasks,
            producer,
            client,
            _unavailable: unavailable,
        };
        eventually(async || harness.is_ready().await.then_some(())).await;
        harness
    }

    async fn is_ready(&self) -> bool {
        let answer = self.client.get(self.url("/readyz")).send().await;
        answer.is_ok_and(|answer| answer.status().is_success())
    }

    pub fn url(&self, path: &str) -> String {
        format!("http://{}{path}", self.http)
    }

    pub fn token(&self, name: &str) -> String {
        self.token_for(name, TOKEN_TTL_S)
    }

    /// A token that expires after `ttl_s` seconds. An operator whose name has no role gets that of
    /// an administrator.
    pub fn token_for(&self, name: &str, ttl_s: i64) -> String {
        let subject = if name.contains("roles/") {
            name.to_owned()
        } else {
            name.replace("operators/", "roles/administrator/operators/")
        };
        let claims = user_claims(subject, now_s(), ttl_s);
        self.signer.sign(USER_TOKEN_TYPE, &claims).unwrap()
    }

    /// A client for a user, such as `riders/…`, `drivers/…` or `operators/…`.
    pub fn user(&self, name: &str) -> User<'_> {
        User {
            harness: self,
            token: self.token(name),
        }
    }

    /// A client whose token expires after `ttl_s` seconds.
    pub fn user_for(&self, name: &str, ttl_s: i64) -> User<'_> {
        User {
            harness: self,
            token: self.token_for(name, ttl_s),
        }
    }

    /// Sends a GET request without a token.
    pub async fn get(&self, path: &str) -> HttpResponse {
        read(self.client.get(self.url(path))).await
    }

    /// Sends a POST request without a token.
    pub async fn post(
        &self,
        path: &str,
        headers: &[(&'static str, &str)],
        body: Value,
    ) -> HttpResponse {
        let request = self.client.post(self.url(path)).json(&body);
        read(client::with_headers(request, headers)).await
    }

    /// Fails the next `count` calls of a fake's method.
    pub fn fail_calls(&self, method: &'static str, count: usize, status: &Status) {
        for _ in 0..count {
            self.peers.fail_next(method, status.clone());
        }
    }

    /// Asserts that the first request to a fake's method has these parts in its debug format.
    #[track_caller]
    pub fn assert_sent(&self, method: &str, parts: &[&str]) {
        let call = self.peers.calls(method).remove(0);
        for part in parts {
            assert!(call.body.contains(part), "{part}: {call:?}");
        }
    }

    /// Waits until the location service has a ping that matches.
    pub async fn until_ping(&self, matches: impl Fn(&Ping) -> bool) {
        eventually(async || self.peers.pings.lock().iter().any(&matches).then_some(())).await;
    }

    pub async fn publish(&self, event: &TripEvent) {
        self.publish_in(event, None).await;
    }

    pub async fn publish_in(&self, event: &TripEvent, traceparent: Option<&str>) {
        let outgoing = Outgoing {
            topic: topic::TRIP,
            key: "sf".to_owned(),
            kind: "hexcab.trip.v1.Any".to_owned(),
            source: "trip",
            subject: event.trip.clone(),
            time: evening(),
            payload: event.encode_to_vec(),
            traceparent: traceparent.map(str::to_owned),
        };
        self.producer.publish(outgoing).await.unwrap();
    }

    pub async fn publish_dispatch(&self, kind: &str, driver: &str, told: &impl prost::Message) {
        let outgoing = Outgoing {
            topic: topic::DISPATCH,
            key: driver.to_owned(),
            kind: format!("hexcab.dispatch.v1.{kind}"),
            source: "dispatch",
            subject: driver.to_owned(),
            time: evening(),
            payload: told.encode_to_vec(),
            traceparent: None,
        };
        self.producer.publish(outgoing).await.unwrap();
    }

    pub async fn publish_as(&self, trip: &Trip, event_of: Event) {
        self.publish(&event(trip, event_of)).await;
    }

    /// Stops the gateway and waits for all its tasks.
    pub async fn close(self) {
        self.stop.cancel();
        eventually(async || (!self.is_ready().await).then_some(())).await;
        self.tasks.stop(TEST_TIMEOUT).await;
    }
}

pub fn evening() -> Timestamp {
    "2008-05-30T17:00:00Z".parse().unwrap()
}

#[expect(
    clippy::disallowed_methods,
    reason = "user tokens follow the machine's time"
)]
pub fn now_s() -> i64 {
    chrono::Utc::now().timestamp()
}
