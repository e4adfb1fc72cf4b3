//! The settings of the dispatch service.

use std::path::PathBuf;

use hexcab_bus::BusConfig;
use hexcab_chassis::{ClockConfig, Secret, ServerConfig};
use hexcab_telemetry::TelemetryConfig;
use serde::{Deserialize, Serialize};

/// The settings of the dispatch service.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Config {
    /// The gRPC server.
    pub server: ServerConfig,
    /// The Kafka cluster for trip events and decisions.
    pub kafka: BusConfig,
    /// Traces and logs.
    pub telemetry: TelemetryConfig,
    /// The city's clock.
    pub clock: ClockConfig,
    /// Cities to dispatch: names of built-in cities, or directories.
    pub cities: Vec<String>,
    /// A file with a JSON array of more cities, each the id of a built-in one or a directory. A
    /// city that is added to the file is served without a restart.
    pub city_list: Option<PathBuf>,
    /// A policy that replaces the policies and experiments of all cities, such as `swaps+flow`,
    /// `batched` or `nearest`. Without `+flow`, idle drivers get no suggestions where to wait.
    pub policy: Option<String>,
    /// A directory with third-party data. If it has a street graph, driving times use it.
    pub data: Option<PathBuf>,
    /// A forecast file (`hexcab city forecast`) that replaces the one in its city's directory.
    pub forecast: Option<PathBuf>,
    /// Endpoints of the other services.
    pub peers: Peers,
    /// The credential of dispatch for calls to other services.
    pub peers_token: Option<Secret>,
    /// Timeout of a call to the trip service, milliseconds of real time.
    pub trip_timeout_ms: u64,
    /// Timeout of a search for drivers, milliseconds of real time.
    pub location_timeout_ms: u64,
    /// Timeout for the DNS lookup of the other dispatch replicas, and then for a call to each of
    /// them, milliseconds of real time.
    pub dispatch_timeout_ms: u64,
    /// Maximum interval between comparisons with the trip service, seconds of real time. The
    /// interval is at most an eighth of the city's request TTL, so that a lost event never costs a
    /// rider the whole search.
    pub resync_s: u32,
    /// Maximum number of decisions per city that can be explained later.
    pub decisions_kept: usize,
    /// Maximum memory for these decisions per city, bytes.
    pub decisions_kept_bytes: usize,
}

/// Endpoints of the other services.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Peers {
    /// The trip service.
    pub trip: String,
    /// The location service.
    pub location: String,
    /// A host name that resolves to the addresses of all dispatch replicas, this one included, such
    /// as a headless service. Dispatch forwards requests about cities that it does not own to them.
    /// Leave it empty for a single replica.
    pub dispatch: String,
}

impl Default for Config {
    fn default() -> Self {
        Self {
            server: ServerConfig::default(),
            kafka: BusConfig::default(),
            telemetry: TelemetryConfig::default(),
            clock: ClockConfig::default(),
            cities: vec!["sf".to_owned()],
            city_list: None,
            policy: None,
            data: None,
            forecast: None,
            peers: Peers::default(),
            peers_token: None,
            trip_timeout_ms: 1_000,
            location_timeout_ms: 150,
            dispatch_timeout_ms: 500,
            resync_s: 30,
            decisions_kept: 50_000,
            decisions_kept_bytes: 4 << 20,
        }
    }
}

impl Default for Peers {
    fn default() -> Self {
        Self {
            trip: "http://127.0.0.1:7001".to_owned(),
            location: "http://127.0.0.1:7003".to_owned(),
            dispatch: String::new(),
        }
    }
}
