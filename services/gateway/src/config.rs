//! The settings of the gateway. Every limit has its name and unit here.

mod origins;

use std::{net::SocketAddr, path::PathBuf, time::Duration};

use hexcab_bus::BusConfig;
use hexcab_chassis::{ClockConfig, Secret, ServerConfig, client::ClientConfig};
use hexcab_telemetry::TelemetryConfig;
use serde::{Deserialize, Serialize};

pub use self::origins::Origins;

/// The gateway's configuration.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Config {
    /// The public gRPC server, for apps. Leave `server.service_token` unset: callers are users and
    /// send a user token.
    pub server: ServerConfig,
    /// The server for REST and WebSockets.
    pub http: HttpConfig,
    /// How user tokens are verified.
    pub auth: AuthConfig,
    /// The web apps.
    pub web: WebConfig,
    /// The recording of the live map, for replays.
    pub recording: RecordingConfig,
    /// Simulations with changed rules of a city.
    pub dry_run: DryRunConfig,
    /// The Unix socket of `hexcab service gateway learn SOCKET`, which must see the cities under the
    /// same paths. Without it, the gateway starts a child process for each night's learning.
    pub learning_socket: Option<PathBuf>,
    /// Where the spans of trips are.
    pub traces: TracesConfig,
    /// Certificates whose end is reported, for an alert: addresses such as `https://rides.example`,
    /// and PEM files.
    pub certificates: Vec<String>,
    /// The file in which `hexcab up` lists the problems of a fleet's server, for the console.
    pub problems_file: Option<PathBuf>,
    /// Rate limits per user, driver and address.
    pub rate: RateConfig,
    /// Limits and timeouts of sessions.
    pub session: SessionConfig,
    /// The queue of pings for location.
    pub pings: PingConfig,
    /// Endpoints of the other services.
    pub peers: PeersConfig,
    /// The gateway's credential for calls to other services.
    pub peers_token: Option<Secret>,
    /// Timeout of a call to another service, milliseconds.
    pub peers_timeout_ms: u64,
    /// Number of connections to each other service, which calls use in turn. Use several where one
    /// address stands for several replicas, as in Kubernetes.
    pub peers_connections: usize,
    /// The Kafka cluster with trip and dispatch events.
    pub kafka: BusConfig,
    /// Traces and logs.
    pub telemetry: TelemetryConfig,
    /// The city's clock.
    pub clock: ClockConfig,
    /// Whether this installation is a trial. Set the same value as for pricing, so that the console
    /// says whether orders are refused.
    pub trial: bool,
    /// Ids of the cities that this gateway serves.
    pub cities: Vec<String>,
    /// A file with a JSON array of more cities, each the id of a built-in one or a directory. A
    /// city that is added to the file is served without a restart.
    pub city_list: Option<PathBuf>,
    /// A data directory with a street graph, if the cities' own directories have none. Set the same
    /// one as for pricing and dispatch.
    pub data: Option<PathBuf>,
    /// The cell of these cities, and where the other cells are.
    pub cell: CellConfig,
    /// Maximum number of trips in the cache. The gateway asks the trip service for others.
    pub rides_remembered: u64,
    /// Whether riders can pay by card in the app. Turn it off while a fleet has no payment
    /// processor: riders then pay in the car.
    pub takes_cards: bool,
}

impl Default for Config {
    fn default() -> Self {
        Self {
            server: ServerConfig::default(),
            http: HttpConfig::default(),
            auth: AuthConfig::default(),
            web: WebConfig::default(),
            recording: RecordingConfig::default(),
            dry_run: DryRunConfig::default(),
            learning_socket: None,
            traces: TracesConfig::default(),
            certificates: Vec::new(),
            problems_file: None,
            rate: RateConfig::default(),
            session: SessionConfig::default(),
            pings: PingConfig::default(),
            peers: PeersConfig::default(),
            peers_token: None,
            peers_timeout_ms: 2_000,
            peers_connections: 1,
            kafka: BusConfig::default(),
            telemetry: TelemetryConfig::default(),
            clock: ClockConfig::default(),
            trial: false,
            cities: vec!["sf".to_owned()],
            city_list: None,
            data: None,
            cell: CellConfig::default(),
            rides_remembered: 20_000,
            takes_cards: true,
        }
    }
}

impl Config {
    /// Settings of the clients for the other services.
    pub fn client(&self) -> ClientConfig {
        ClientConfig {
            timeout_ms: self.peers_timeout_ms,
            service_token: self.peers_token.clone(),
        }
    }
}

/// Settings for an installation with several cells.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct CellConfig {
    /// The name of this gateway's cell. Paths and the directory call the cell without a name
    /// `default`.
    pub name: String,
    /// The JSON file with the addresses of all cells. Without one, there are no other cells.
    pub directory: Option<PathBuf>,
    /// How often the directory and the cities of the other cells are read, milliseconds.
    pub interval_ms: u64,
    /// The secret by which the gateways of all cells recognise each other. By default it is derived
    /// from `peers_token`. With service credentials, set `key_file` to the file `cell-key`.
    pub key: Option<Secret>,
}

impl Default for CellConfig {
    fn default() -> Self {
        Self {
            name: String::new(),
            directory: None,
            key: None,
            interval_ms: 10_000,
        }
    }
}

/// Settings of the HTTP server.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct HttpConfig {
    /// Address and port. Port 0 selects any free port.
    pub listen: SocketAddr,
    /// Maximum size of a request body, bytes.
    pub max_body_bytes: usize,
    /// Maximum number of requests in progress. More are rejected with 503 OVERLOADED. A request
    /// counts once its body has arrived, and not while it waits for an event.
    pub max_concurrent: usize,
    /// Milliseconds within which most requests should be answered. When more than a tenth take
    /// longer, the platform has too much work, and the least important requests are rejected with
    /// 503 OVERLOADED.
    pub expected_ms: u64,
    /// Maximum number of concurrent requests of one user. More are rejected with 429 RATE_LIMITED.
    /// Long polls and watches count apart, and a user may have eight times as many.
    pub max_per_user: usize,
    /// Maximum number of connections from one address to each port. More are rejected with 429 RATE_LIMITED. 0
    /// means no limit.
    pub connections_per_address: usize,
    /// Number of proxies in front of this gateway that append their caller's address to
    /// `X-Forwarded-For`. With one or more, limits per address use the address in that header, and
    /// `connections_per_address` does not apply.
    pub proxies: usize,
    /// Timeout for the head of a request, from its first byte to its last, and for the greeting of a
    /// gRPC client, milliseconds.
    pub head_ms: u64,
    /// Timeout for the body of a request, milliseconds.
    pub body_ms: u64,
    /// How long a connection may stay open without a request, milliseconds. This must be longer
    /// than a proxy in front of the gateway keeps unused connections. Otherwise the proxy sends
    /// requests on connections that the gateway is closing.
    pub idle_ms: u64,
    /// Timeout for handling a request that has arrived, milliseconds. With a longer one, the
    /// gateway also waits proportionally longer for positions, names, routes, cards and alerts.
    pub deadline_ms: u64,
    /// Origins of web apps that may call this API, such as `https://rides.example`; `*` allows all.
    /// The default allows none. In the environment variable, separate several with commas.
    pub allowed_origins: Origins,
    /// How long new connections are accepted after SIGTERM, milliseconds. Every response in this
    /// time closes its connection. Set it to the time after which your load balancer sends all new
    /// connections elsewhere.
    pub leave_ms: u64,
}

impl Default for HttpConfig {
    fn default() -> Self {
        Self {
            listen: SocketAddr::from(([127, 0, 0, 1], 0)),
            max_body_bytes: 256 * 1024,
            max_concurrent: 1024,
            expected_ms: 500,
            max_per_user: 32,
            connections_per_address: 20_000,
            proxies: 0,
            head_ms: 10_000,
            body_ms: 10_000,
            idle_ms: 120_000,
            deadline_ms: 10_000,
            allowed_origins: Origins::default(),
            leave_ms: 1_000,
        }
    }
}

/// Settings of the web apps, such as the console for operators.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct WebConfig {
    /// The directory with the built web apps. By default the gateway serves those that are in its
    /// binary.
    pub dir: Option<PathBuf>,
    /// The cities on the live map, as ids of built-in cities or as directories with a `city.toml`.
    /// By default the built-in ones of `cities`.
    pub cities: Vec<String>,
    /// A map of these cities as a PMTiles file with the Protomaps basemap schema. By default each
    /// city has its own: the built-in one, or `basemap.pmtiles` in its directory.
    pub map: Option<PathBuf>,
    /// The address of the sign-in server of a test city, which `hexcab up` sets. Pages on the same
    /// computer then show sign-in codes, and can start simulated drivers. An address that is not a
    /// loopback address has no effect.
    pub test_city: Option<SocketAddr>,
}

/// How user tokens and API keys are verified.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct AuthConfig {
    /// Ed25519 public key in PEM. It is usually given as `public_key_file`.
    pub public_key: Secret,
    /// How long an API key is accepted without asking identity again, milliseconds. It works for
    /// this time while identity is down. A revocation takes effect within seconds.
    pub api_key_cache_ms: u64,
    /// How long a browser's session is accepted without asking identity again, milliseconds. It
    /// works for this time while identity is down. A sign-out takes effect within seconds.
    pub session_cache_ms: u64,
    /// How often the gateway asks identity for new keys of access tokens, milliseconds. A key is
    /// published 10 minutes before it signs.
    pub keys_interval_ms: u64,
}

impl Default for AuthConfig {
    fn default() -> Self {
        Self {
            public_key: Secret::default(),
            api_key_cache_ms: 60_000,
            session_cache_ms: 60_000,
            keys_interval_ms: 60_000,
        }
    }
}

/// Rate limits: requests per user, positions per driver, and requests per address for callers
/// without a valid token.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct RateConfig {
    /// Sustained requests per second of one user.
    pub per_second: u32,
    /// Requests that a user may send at once after a pause.
    pub burst: u32,
    /// Sustained requests per second from one address to sign in, or without a valid token.
    pub strangers_per_second: u32,
    /// Requests to sign in, or without a valid token, that an address may send at once after a
    /// pause.
    pub strangers_burst: u32,
    /// Sustained positions per second of one driver.
    pub pings_per_second: u32,
    /// Positions that a driver may send at once after a pause. A phone stores positions while it
    /// has no network.
    pub pings_burst: u32,
}

impl Default for RateConfig {
    fn default() -> Self {
        Self {
            per_second: 50,
            burst: 100,
            strangers_per_second: 50,
            strangers_burst: 500,
            pings_per_second: 100,
            pings_burst: 5_000,
        }
    }
}

/// Limits and timeouts of a session.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct SessionConfig {
    /// Maximum number of messages that wait for one app. An app with more is disconnected.
    pub queue_max: usize,
    /// Maximum number of sessions of one user. A further session closes the oldest one.
    pub per_user_max: usize,
    /// Maximum number of commands in progress in one session.
    pub commands_max: usize,
    /// Maximum size of a message from an app, bytes.
    pub message_max_bytes: usize,
    /// Interval between WebSocket pings, and between the heartbeats of a quiet gRPC session,
    /// milliseconds.
    pub keepalive_ms: u64,
    /// Time after which a session without any message or pong is closed, milliseconds.
    pub idle_ms: u64,
    /// How long an app may take to read the close frame of its WebSocket, and again to answer it,
    /// milliseconds.
    pub close_ms: u64,
}

impl Default for SessionConfig {
    fn default() -> Self {
        Self {
            queue_max: 256,
            per_user_max: 4,
            commands_max: 8,
            message_max_bytes: 16 * 1024,
            keepalive_ms: 20_000,
            idle_ms: 60_000,
            close_ms: 5_000,
        }
    }
}

impl SessionConfig {
    /// Interval between WebSocket pings.
    pub fn keepalive(&self) -> Duration {
        Duration::from_millis(self.keepalive_ms)
    }

    /// Time after which a silent session is closed.
    pub fn idle(&self) -> Duration {
        Duration::from_millis(self.idle_ms)
    }

    /// Timeout for sending the close frame, and for receiving its answer.
    pub fn close(&self) -> Duration {
        Duration::from_millis(self.close_ms)
    }
}

/// Settings of the queue of pings for location.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct PingConfig {
    /// Maximum number of pings in a city's queue. A full queue drops its oldest pings.
    pub queue_max: usize,
    /// Maximum number of pings in one batch. Location accepts at most 1000.
    pub batch_max: usize,
    /// How long the gateway collects pings for a batch, milliseconds.
    pub linger_ms: u64,
    /// Maximum number of batches without an answer from location. No more are sent until one is
    /// answered.
    pub in_flight_max: usize,
    /// Time after which an unanswered batch means that the stream is broken, milliseconds.
    pub answer_ms: u64,
    /// Time after which a stream is replaced by one on a new connection, so that new replicas of
    /// location get pings, milliseconds. 0 means never.
    pub stream_ms: u64,
    /// Every n-th ping gets a span of its own. 0 means none.
    pub span_one_in: u64,
}

impl Default for PingConfig {
    fn default() -> Self {
        Self {
            queue_max: 20_000,
            batch_max: 1_000,
            linger_ms: 100,
            in_flight_max: 8,
            answer_ms: 5_000,
            stream_ms: 300_000,
            span_one_in: 100,
        }
    }
}

/// Endpoints of the other services.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct PeersConfig {
    /// The trip service.
    pub trip: String,
    /// The pricing service.
    pub pricing: String,
    /// The location service.
    pub location: String,
    /// The dispatch service.
    pub dispatch: String,
    /// The payment service.
    pub payment: String,
    /// The identity service. If it is empty, nobody can sign in here, and apps get their tokens
    /// elsewhere.
    pub identity: String,
    /// The notification service. If it is empty, users have no messages, devices or webhooks.
    pub notification: String,
}

impl Default for PeersConfig {
    fn default() -> Self {
        Self {
            trip: "http://127.0.0.1:7001".to_owned(),
            pricing: "http://127.0.0.1:7002".to_owned(),
            location: "http://127.0.0.1:7003".to_owned(),
            dispatch: "http://127.0.0.1:7004".to_owned(),
            payment: "http://127.0.0.1:7005".to_owned(),
            identity: String::new(),
            notification: String::new(),
        }
    }
}

#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct DryRunConfig {
    /// The directories with recorded days and the street graph. Without one, rules cannot be tried.
    pub data: Vec<PathBuf>,
    /// The binary `hexcab`. The gateway's image does not have it: `hexcab cluster program` copies
    /// it to a volume, as the Helm chart does.
    pub program: PathBuf,
    /// Time limit of a dry run, seconds.
    pub max_s: u64,
}

impl Default for DryRunConfig {
    fn default() -> Self {
        Self {
            data: Vec::new(),
            program: PathBuf::from("hexcab"),
            max_s: 900,
        }
    }
}

/// Settings of the recording for replays.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct RecordingConfig {
    /// The directory for recordings. Without one, nothing is recorded. Replicas can share it.
    pub dir: Option<PathBuf>,
    /// Interval between positions, on the city's clock, milliseconds. A car drives about 50 m in
    /// five seconds.
    pub interval_ms: u64,
    /// Parts that are older than this are deleted, in days of the city's clock. With 0, nothing is
    /// recorded, and what exists is deleted.
    pub max_days: u32,
    /// Maximum size of a city's recording, megabytes. The oldest parts are deleted first.
    pub max_mb: u64,
}

impl Default for RecordingConfig {
    fn default() -> Self {
        Self {
            dir: None,
            interval_ms: 5_000,
            max_days: 7,
            max_mb: 2_000,
        }
    }
}

#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct TracesConfig {
    /// The address of Jaeger's HTTP API, such as `http://jaeger:16686`. Without one, the console
    /// shows no traces.
    pub jaeger: String,
}
