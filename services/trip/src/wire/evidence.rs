//! Converts the evidence of a track between its proto and the domain.

use hexcab_proto::{
    convert::{FieldError, optional_name, timestamp},
    trip::v1::{TrackEvidence, TrackFinding},
};
use hexcab_types::OperatorId;

use crate::domain::{Command, Evidence, Finding, Submission};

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

/// The command with the evidence and the time of the tap that its request has.
pub fn submission(
    command: Command,
    evidence: Option<TrackEvidence>,
    tap_time: Option<prost_types::Timestamp>,
) -> Result<Submission, FieldError> {
    Ok(Submission {
        command,
        evidence: evidence.as_ref().map(read_evidence).transpose()?,
        tapped_at: tap_time
            .map(|at| timestamp(Some(at), "tap_time"))
            .transpose()?,
    })
}

fn read_evidence(evidence: &TrackEvidence) -> Result<Evidence, FieldError> {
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
    Ok(Evidence {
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
    })
}
