//! The settings of the trip service.

use std::path::PathBuf;

use hexcab_bus::BusConfig;
use hexcab_chassis::{ClockConfig, ServerConfig};
use hexcab_pg::PgConfig;
use hexcab_telemetry::TelemetryConfig;
use serde::{Deserialize, Serialize};

use crate::store::CACHED_TRIPS;

/// The settings of the trip service.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Config {
    /// The address to listen on, and the limits of the server.
    pub server: ServerConfig,
    /// The database of trips.
    pub postgres: PgConfig,
    /// The Kafka brokers.
    pub kafka: BusConfig,
    /// Logs, traces and metrics.
    pub telemetry: TelemetryConfig,
    /// How many trips are cached, at about 1 kB each. A command to a cached trip takes one database
    /// round trip.
    pub trips_remembered: u64,
    /// The city's clock.
    pub clock: ClockConfig,
    /// The cities that this service serves. Each is the name of a built-in one, or a directory.
    pub cities: Vec<String>,
    /// A file with a JSON array of more cities, each the id of a built-in one or a directory. A
    /// city that is added to the file is served without a restart.
    pub city_list: Option<PathBuf>,
    /// A directory with third-party data. This service does not use it; the setting exists so that
    /// all services accept the same configuration.
    pub data: Option<PathBuf>,
    /// The PEM public key that verifies pricing's quotes. It is usually given as
    /// `quote_public_key_file`.
    pub quote_public_key: String,
}

impl Default for Config {
    fn default() -> Self {
        Self {
            server: ServerConfig::default(),
            postgres: PgConfig::default(),
            kafka: BusConfig::default(),
            telemetry: TelemetryConfig::default(),
            trips_remembered: CACHED_TRIPS,
            clock: ClockConfig::default(),
            cities: vec!["sf".to_owned()],
            city_list: None,
            data: None,
            quote_public_key: String::new(),
        }
    }
}
