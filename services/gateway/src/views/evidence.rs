//! The view of what a driver's positions showed.

use hexcab_proto::{
    convert::EnumText as _,
    trip::v1::{TrackEvidence, TrackFinding},
};
use schemars::JsonSchema;
use serde::Serialize;

use super::MoneyView;
use crate::api::text::EnumName;

/// What the driver's positions show about a fee or a price.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct EvidenceView {
    /// Only APPROACHED and WAITED support a fee. ESTIMATED: a part of a metered distance has no
    /// positions. ENDED_FAR: a ride with a fixed price has ended far from its destination.
    #[schemars(with = "EnumName<TrackFinding>")]
    pub finding: &'static str,
    /// The distance with the rider, metres.
    #[schemars(example = 5_200)]
    pub driven_m: i32,
    /// The part of it without positions, for which the route along the streets counts, metres.
    #[schemars(example = 0)]
    pub estimated_m: i32,
    /// The time of the ride without positions, seconds.
    #[schemars(example = 0)]
    pub missing_s: i32,
    /// From the car to the pickup, or to the destination at the end of a ride, metres; null if
    /// unknown.
    #[schemars(example = 20)]
    pub distance_m: Option<i32>,
    /// For how long the car was at the pickup after its arrival, seconds.
    #[schemars(example = 0)]
    pub waited_s: i32,
    /// For how long it was elsewhere instead, seconds.
    #[schemars(example = 0)]
    pub away_s: i32,
    /// The number of positions that the phone marked as faked. They are not used.
    #[schemars(example = 0)]
    pub faked_positions: i32,
    /// Whether an operator has charged the fee, whatever the finding.
    pub is_overruled: bool,
    /// What the rider does not pay because of the finding.
    pub waived: Option<MoneyView>,
}

impl From<&TrackEvidence> for EvidenceView {
    fn from(evidence: &TrackEvidence) -> Self {
        Self {
            finding: evidence.finding().text(),
            driven_m: evidence.driven_m,
            estimated_m: evidence.estimated_m,
            missing_s: evidence.missing_s,
            distance_m: evidence.distance_m,
            waited_s: evidence.waited_s,
            away_s: evidence.away_s,
            faked_positions: evidence.faked_positions,
            is_overruled: !evidence.operator.is_empty(),
            waived: evidence.waived.clone().map(Into::into),
        }
    }
}
