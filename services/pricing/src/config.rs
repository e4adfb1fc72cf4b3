//! The configuration of pricing. Only the key that signs quotes has no default.

use std::path::PathBuf;

use hexcab_bus::BusConfig;
use hexcab_chassis::{ClockConfig, Secret, ServerConfig};
use hexcab_pg::PgConfig;
use hexcab_telemetry::TelemetryConfig;
use serde::{Deserialize, Serialize};

/// The configuration of pricing.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Config {
    /// The address and limits of the gRPC server.
    pub server: ServerConfig,
    /// The Postgres database.
    pub postgres: PgConfig,
    /// The Kafka brokers.
    pub kafka: BusConfig,
    /// Traces, metrics and logs.
    pub telemetry: TelemetryConfig,
    /// The clock of the city.
    pub clock: ClockConfig,
    /// Whether this installation is a trial, which also sells rides without a company and at example
    /// fares.
    pub trial: bool,
    /// The cities that this process prices: built-in ids or directories.
    pub cities: Vec<String>,
    /// A file with a JSON array of more cities, each the id of a built-in one or a directory. A
    /// city that is added to the file is served without a restart.
    pub city_list: Option<PathBuf>,
    /// A data directory. If it has a street graph, drive times come from it; they are more accurate
    /// than the city's profile.
    pub data: Option<PathBuf>,
    /// The Ed25519 private key that signs quotes, as PEM (PKCS #8). Prefer
    /// `quote_private_key_file`, which reads it from a file.
    pub quote_private_key: Secret,
}

impl Default for Config {
    fn default() -> Self {
        Self {
            server: ServerConfig::default(),
            postgres: PgConfig::default(),
            kafka: BusConfig::default(),
            telemetry: TelemetryConfig::default(),
            clock: ClockConfig::default(),
            trial: false,
            cities: vec!["sf".to_owned()],
            city_list: None,
            data: None,
            quote_private_key: Secret::default(),
        }
    }
}
