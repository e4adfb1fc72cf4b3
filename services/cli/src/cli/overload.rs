//! The arguments of `hexcab overload`.

use std::time::Duration;

use clap::Args;
use hexcab_simulator::config::{drivers, scale};
use hexcab_stack::settings::duration;

use super::UpArguments;

/// Arguments of `hexcab overload`.
#[derive(Debug, Args)]
pub struct OverloadArguments {
    /// The city to start.
    #[command(flatten)]
    pub up: UpArguments,
    /// Number of drivers, at most 200000
    #[arg(long, value_name = "N", default_value_t = 500, value_parser = drivers)]
    pub drivers: usize,
    /// Demand in each phase, as a multiple of the usual demand, at most 100
    #[arg(
        long,
        value_name = "X,X…",
        value_delimiter = ',',
        value_parser = scale,
        default_values_t = [1.0, 1.5, 2.0, 6.0, 6.0, 1.0, 1.0]
    )]
    pub demand: Vec<f64>,
    /// Length of each phase, in real time
    #[arg(long, value_name = "TIME", default_value = "60s", value_parser = duration)]
    pub phase: Duration,
    /// Random seed for the requests and for the decisions of riders and drivers
    #[arg(long, value_name = "N", default_value_t = 7)]
    pub seed: u64,
}
