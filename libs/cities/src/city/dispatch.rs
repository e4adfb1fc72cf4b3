//! The rules for finding drivers: matching, offers, experiments, and exchanges of trips.

use hexcab_types::BasisPoints;
use serde::{Deserialize, Serialize};

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct DispatchRules {
    /// `nearest`: each request gets its nearest driver. `batched`: the requests of a window are
    /// matched together, for the least waiting in total. `swaps`: also swaps trips between drivers
    /// who are on their way. `chained` is the same as `batched`, except in `hexcab evaluate`, where
    /// it includes drivers who finish a ride soon.
    pub policy: DispatchPolicy,
    /// How long requests are collected before they are matched together, in milliseconds. With 0,
    /// each request is matched immediately.
    pub window_ms: u32,
    /// How long a driver can accept an offer, in seconds.
    pub offer_ttl_s: u32,
    /// The same for a driver who gets offers by SMS. If `offer_ttl_s` is longer, it applies
    /// instead.
    #[serde(default = "text_offer_ttl_s")]
    pub text_offer_ttl_s: u32,
    /// How long a request waits for a driver before it expires, in seconds.
    pub request_ttl_s: u32,
    /// The maximum number of candidate drivers per request.
    pub max_candidates: u32,
    /// The maximum great-circle distance between a driver and the pickup, in metres. Beyond 6 km,
    /// a driver is considered only among the three nearest free ones.
    pub radius_m: u32,
    /// The maximum age of a driver's position, in seconds; at most 180.
    pub max_position_age_s: u32,
    /// How long riders typically wait for the pickup before they give up, in seconds. Drivers who
    /// would arrive later get no offer. Without a value, dispatch learns this from cancellations,
    /// and applies it only while cars are scarce.
    #[serde(default)]
    pub patience_s: Option<u32>,
    /// The seconds that each second of waiting subtracts from the cost of a pair. A higher value
    /// serves long-waiting riders sooner but increases the average waiting time.
    #[serde(default = "whole")]
    pub waiting_credit: BasisPoints,
    /// The seconds that each second of the expected ride adds to the cost of a pair. When drivers
    /// are scarce, short rides are then served first, and more riders are served in total.
    #[serde(default = "nothing")]
    pub ride_weight: BasisPoints,
    /// Swaps, for the policy `swaps`. The new driver gets an offer, and never arrives later. A
    /// locked driver keeps the trip.
    #[serde(default)]
    pub exchange: ExchangeRules,
    /// A switchback experiment that compares two policies in the running city. It replaces
    /// `policy`.
    #[serde(default)]
    pub experiment: Option<ExperimentRules>,
}

/// A switchback experiment. Each cell group alternates between two policies in a pseudo-random
/// order; see `switchback` in `hexcab-matching`. A request keeps the policy that applied when it
/// was made.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ExperimentRules {
    /// The id of the experiment in decisions and logs: lower-case letters, digits and dashes. Use a
    /// new id for each experiment.
    pub id: String,
    /// The policies of arm A and arm B. Use the same policy twice to check that the experiment
    /// finds no difference.
    pub arms: [DispatchPolicy; 2],
    /// The length of a period in seconds.
    pub period_s: u32,
    /// The H3 resolution of the cell groups, 3 to 9; 6 is about 36 km². The pickup decides the
    /// group of a request.
    pub cell_resolution: u8,
    /// The seed for the order of the policies.
    pub seed: u32,
}

/// One and a half minutes.
const fn text_offer_ttl_s() -> u32 {
    90
}

const fn whole() -> BasisPoints {
    BasisPoints::ONE
}

const fn nothing() -> BasisPoints {
    BasisPoints(0)
}

/// The rules for giving a trip to another driver while its driver is on the way. Exchanges are off
/// by default.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct ExchangeRules {
    /// Whether trips are swapped.
    pub on: bool,
    /// Whether an available driver may take over another driver's trip. If false, only drivers who
    /// are both on the way swap trips.
    pub takeover: bool,
    /// A trip is not swapped when the pickup is less than this many seconds away.
    pub until_s: u32,
    /// The minimum gain of each swap, in seconds of waiting. In San Francisco's recorded days, 120
    /// does better than the default.
    pub min_gain_s: u32,
    /// The compensation for a driver who loses a trip and gets no other, in minor units of the
    /// city's currency.
    pub lost_minor: i64,
    /// The compensation for a driver who gets another trip instead.
    pub turned_minor: i64,
    /// Has no effect: a trip is taken from a driver once at most.
    pub max_per_trip: u32,
}

impl Default for ExchangeRules {
    fn default() -> Self {
        Self {
            on: false,
            takeover: false,
            until_s: 30,
            min_gain_s: 10,
            lost_minor: 0,
            turned_minor: 0,
            max_per_trip: 1,
        }
    }
}

/// The matching policies. They are implemented in `hexcab-matching`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum DispatchPolicy {
    /// Each request gets the nearest driver, in the order of waiting time.
    Nearest,
    /// Finds the assignment with the lowest total cost for all requests of a window.
    Batched,
    /// Like `batched`, but trips may be exchanged until the pickup.
    Swaps,
    /// Like `batched`, but drivers whose rides end soon are candidates, too.
    Chained,
}

impl DispatchPolicy {
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Nearest => "nearest",
            Self::Batched => "batched",
            Self::Swaps => "swaps",
            Self::Chained => "chained",
        }
    }
}
