//! The messages of a dry run of changed rules.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::views::message::ErrorView;

/// A message about a dry run.
#[derive(Debug, Clone, PartialEq, Serialize, JsonSchema)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum DryRunMessage {
    /// What the simulation is doing.
    Progress {
        /// In words.
        #[schemars(example = &"before: 2008-05-30 fleet 100 % seed 0 swaps+flow: 99.8 % served, 58 s")]
        text: String,
    },
    /// The result. The client then closes the WebSocket.
    Result {
        /// With the rules of the city.
        before: FiguresView,
        /// With the changed rules.
        after: FiguresView,
    },
    /// The dry run is not possible or has failed. The client then closes the WebSocket.
    Error(ErrorView),
}

/// The figures of a simulated day.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct FiguresView {
    /// The number of requests.
    #[schemars(example = 913)]
    pub requests: u64,
    /// The share of requests that were served.
    #[schemars(example = 0.998)]
    pub served_share: f64,
    /// The mean time from the request to the pickup, in seconds.
    #[schemars(example = 72.4)]
    pub wait_mean_s: f64,
    /// The 95th percentile of this time, in seconds.
    #[schemars(example = 163.0)]
    pub wait_p95_s: f64,
    /// The share of requests with a pickup within five minutes.
    #[schemars(example = 0.97)]
    pub within_5_min_share: f64,
    /// The metres that drivers drive without a rider, per ride.
    #[schemars(example = 1_410.0)]
    pub empty_m_a_ride: f64,
    /// What riders pay, in minor units, with surge.
    #[schemars(example = 1_412_300.0)]
    pub fares_minor: f64,
    /// The drivers' part of it, and their compensations for swaps.
    #[schemars(example = 903_000.0)]
    pub driver_pay_minor: f64,
}
