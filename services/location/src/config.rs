//! The settings. By default the service runs for San Francisco, on a free port and with the
//! machine's clock.

use std::path::PathBuf;

use hexcab_bus::BusConfig;
use hexcab_chassis::{ClockConfig, ServerConfig};
use hexcab_telemetry::TelemetryConfig;
use serde::{Deserialize, Serialize};

use crate::store::StoreConfig;

/// The configuration of the location service.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Config {
    /// The address on which the service listens, and its limits.
    pub server: ServerConfig,
    /// The ScyllaDB or Cassandra cluster that stores positions.
    pub store: StoreConfig,
    /// The Kafka broker to which supply counts are published.
    pub kafka: BusConfig,
    /// Traces and logs.
    pub telemetry: TelemetryConfig,
    /// The city's clock.
    pub clock: ClockConfig,
    /// The cities whose drivers this process accepts, as ids or directories.
    pub cities: Vec<String>,
    /// A file with a JSON array of more cities, each the id of a built-in one or a directory. A
    /// city that is added to the file is served without a restart.
    pub city_list: Option<PathBuf>,
    /// Time between two supply counts in milliseconds of the city's clock; 0 turns them off.
    pub supply_interval_ms: u64,
    /// Maximum age of a driver's position to count as supply, in milliseconds of the city's clock.
    pub supply_max_age_ms: i64,
}

impl Default for Config {
    fn default() -> Self {
        Self {
            server: ServerConfig::default(),
            store: StoreConfig::default(),
            kafka: BusConfig::default(),
            telemetry: TelemetryConfig::default(),
            clock: ClockConfig::default(),
            cities: vec!["sf".to_owned()],
            city_list: None,
            supply_interval_ms: 5_000,
            supply_max_age_ms: 15_000,
        }
    }
}

impl Config {
    /// The telemetry settings, with the log of the `scylla` crate turned off unless `telemetry.log`
    /// names it (`info,scylla=warn`). While the store is unavailable that crate logs every second;
    /// [`crate::store`] logs it once.
    pub fn telemetry(&self) -> TelemetryConfig {
        let mut telemetry = self.telemetry.clone();
        if !telemetry.log.contains("scylla") {
            telemetry.log.push_str(",scylla=off");
        }
        telemetry
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_scylla_crate_logs_only_when_the_filter_names_it() {
        let mut config = Config::default();
        assert_eq!(config.telemetry().log, "info,scylla=off");
        config.telemetry.log = "debug,scylla=warn".to_owned();
        assert_eq!(config.telemetry().log, "debug,scylla=warn");
    }
}
