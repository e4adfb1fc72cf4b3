//! Converts the evidence of a track between its proto and the domain.

use hexcab_proto::{
    convert::{FieldError, optional_name, timestamp},
    trip::v1::{TrackEvidence, TrackFinding},
};
use hexcab_types::OperatorId;

use crate::domain::{Command, Evidence, Finding};

impl From<Evidence> for TrackEvidence {
    fn from(evidence: Evidence) -> Self {
        let finding = match evidence.finding {
            Finding::NoPositions => TrackFinding::NoPositions,
            Finding::Approached => TrackFinding::Approached,
            Finding::DidNotApproach => TrackFinding::DidNotApproach,
            Finding::Waited => TrackFinding::Waited,
            Finding::DidNotWait => TrackFinding::DidNotWait,
            Finding::Measured => TrackFinding::Measured,
            Finding::Estimated => TrackFinding::Estimated,
            Finding::EndedFar => TrackFinding::EndedFar,
        };
        Self {
            finding: finding.into(),
            driven_m: evidence.driven_m,
            estimated_m: evidence.estimated_m,
            missing_s: evidence.missing_s,
            distance_m: evidence.distance_m,
            waited_s: evidence.waited_s,
            away_s: evidence.away_s,
            faked_positions: evidence.faked_positions,
            operator: evidence.operator.map(OperatorId::name).unwrap_or_default(),
            waived: evidence.waived.map(Into::into),
        }
    }
}

/// The command with the evidence of its request, if that has some.
pub fn with_evidence(
    command: Command,
    evidence: Option<TrackEvidence>,
) -> Result<Command, FieldError> {
    let Some(evidence) = evidence else {
        return Ok(command);
    };
    let finding = match evidence.finding() {
        TrackFinding::Unspecified => {
            return Err(FieldError::new("evidence.finding", "is required"));
        }
        TrackFinding::NoPositions => Finding::NoPositions,
        TrackFinding::Approached => Finding::Approached,
        TrackFinding::DidNotApproach => Finding::DidNotApproach,
        TrackFinding::Waited => Finding::Waited,
        TrackFinding::DidNotWait => Finding::DidNotWait,
        TrackFinding::Measured => Finding::Measured,
        TrackFinding::Estimated => Finding::Estimated,
        TrackFinding::EndedFar => Finding::EndedFar,
    };
    Ok(Command::WithEvidence {
        command: Box::new(command),
        evidence: Evidence {
            finding,
            driven_m: evidence.driven_m,
            estimated_m: evidence.estimated_m,
            missing_s: evidence.missing_s,
            distance_m: evidence.distance_m,
            waited_s: evidence.waited_s,
            away_s: evidence.away_s,
            faked_positions: evidence.faked_positions,
            operator: optional_name(&evidence.operator, "evidence.operator")?,
            waived: None,
        },
    })
}

/// The command with the time of the driver's tap, if its request has one.
pub(crate) fn with_tap(
    command: Command,
    tap_time: Option<prost_types::Timestamp>,
) -> Result<Command, FieldError> {
    if tap_time.is_none() {
        return Ok(command);
    }
    Ok(Command::Tapped {
        command: Box::new(command),
        at: timestamp(tap_time, "tap_time")?,
    })
}
