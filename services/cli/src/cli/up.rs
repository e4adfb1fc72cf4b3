//! The command line of `hexcab up`, which all commands that start a city share.

use std::path::PathBuf;

use clap::Args;
use hexcab_evaluate::PolicyChoice;
use hexcab_stack::{
    Stores, fleet::public_url::PublicUrl, services::RequestedPorts, settings::ServiceSetting,
};

use super::values::speed;

/// Arguments of `hexcab up`.
#[derive(Debug, Clone, Args)]
#[command(
    after_help = "With --dir, the options are saved in DIR/options.toml, and `hexcab up --dir DIR` is enough for the next \
start. --speed, --from and --no-fsync are not saved."
)]
pub struct UpCommand {
    /// The city to start.
    #[command(flatten)]
    pub up: UpArguments,
    /// Run a real fleet, which phones reach through a proxy at this address, such as
    /// `https://taxi.example`
    #[arg(long, value_name = "URL", requires = "dir")]
    pub public_url: Option<PublicUrl>,
    /// Remove a saved option, such as policy, or a saved setting, such as gateway.peers_timeout_ms.
    /// Repeat the flag for several
    #[arg(long, value_name = "NAME", requires = "dir")]
    pub unset: Vec<String>,
}

/// Arguments for starting a city.
#[derive(Debug, Clone, Args)]
pub struct UpArguments {
    /// Which broker and position store to run [default: embedded; with a public address: kafka]
    #[arg(long = "stack", value_name = "STACK", value_enum, env = "HEXCAB_STACK")]
    pub stores: Option<Stores>,
    /// Keep all data, logs, keys and city.json in this directory [default: a temporary directory,
    /// deleted at the end]
    #[arg(long, value_name = "DIR")]
    pub dir: Option<PathBuf>,
    /// City: a built-in city, or a directory with a city.toml [default: the city of --dir, or sf]
    #[arg(long, value_name = "CITY")]
    pub city: Option<String>,
    /// Speed of the city's clock, in city seconds per real second, from 0.01 to 1000 [default: 1;
    /// in `hexcab city`: 20]
    #[arg(long, value_name = "N", value_parser = speed)]
    pub speed: Option<f64>,
    /// Start time of the city's clock, such as 2008-05-30T17:00 in the city's time zone, or an RFC
    /// 3339 time. It cannot be before the last trip in --dir [default: now, or the end of the last
    /// run if that is later]
    #[arg(long, value_name = "TIME")]
    pub from: Option<String>,
    /// Directory with recorded rides and shifts and the street graph of the city
    #[arg(long, value_name = "DIR", env = "HEXCAB_DATA")]
    pub data: Option<PathBuf>,
    /// Forecast of ride requests for repositioning, from `hexcab city forecast` [default: the
    /// city's own forecast.json]
    #[arg(long, value_name = "FILE")]
    pub forecast: Option<PathBuf>,
    /// Dispatch policy: nearest, batched or swaps. Append +flow to also reposition idle drivers
    /// [default: the city's own rules]
    #[arg(long, value_name = "POLICY", value_parser = str::parse::<PolicyChoice>)]
    pub policy: Option<PolicyChoice>,
    /// Set a configuration value of one service, such as gateway.peers_timeout_ms=5000. Repeat the
    /// flag for several values
    #[arg(long = "set", value_name = "SERVICE.KEY=VALUE")]
    pub settings: Vec<ServiceSetting>,
    /// Also send all spans to this OpenTelemetry collector (OTLP over gRPC)
    #[arg(long, value_name = "URL", env = "OTEL_EXPORTER_OTLP_ENDPOINT")]
    pub otlp: Option<String>,
    /// Do not wait for the disk at each commit. Faster, but a crash of the machine can lose data
    #[arg(long)]
    pub no_fsync: bool,
    /// Let the control endpoint also disturb network connections, for tests
    #[arg(long, hide = true)]
    pub faults: bool,
    /// The ports.
    #[command(flatten)]
    pub ports: RequestedPorts,
}
