//! The rules for suggesting to idle drivers where to wait.

use hexcab_types::BasisPoints;
use serde::{Deserialize, Serialize};

/// The rules for suggesting to idle drivers where to wait. They need a forecast: the city's
/// `forecast.json` or one from the settings of dispatch.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct RepositionRules {
    /// The method: `flow`.
    pub policy: RepositionPolicy,
    /// Whether drivers get suggestions.
    pub suggestions: bool,
    /// Whether the matching policy considers the demand at a ride's destination and at a driver's
    /// location.
    pub place_values: bool,
    /// The value of a certain rider, in seconds of empty driving. A higher value leads to longer
    /// drives.
    pub rider_worth_s: u32,
    /// A driver also serves riders in nearby zones. Their weight falls with the driving time and is
    /// 0 at this value, in seconds.
    pub near_s: u32,
    /// The interval at which suggestions are computed, in seconds.
    pub every_s: u32,
    /// How long a driver has to answer a suggestion or to start driving, in seconds.
    pub answer_s: u32,
    /// How long a driver gets no new suggestion after they dismissed one, in seconds.
    pub dismissed_rest_s: u32,
    /// The share of suggestions that drivers are expected to follow. It is used until the share is
    /// measured.
    pub assumed_follow: BasisPoints,
    /// The number of answered or expired suggestions from which the measured share is used. With 0,
    /// it is never used.
    pub measured_from: u32,
}

/// The repositioning policies. They are implemented in `hexcab-matching`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RepositionPolicy {
    /// Suggests places where a driver is more likely to get a rider.
    Flow,
}

impl RepositionPolicy {
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Flow => "flow",
        }
    }
}
