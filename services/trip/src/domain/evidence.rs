//! Lets the driver's positions decide whether the rider owes a fee. The gateway measures the track
//! and sends its finding with the command; the trip keeps it.
//!
//! A fee for a no-show or a cancellation is due only if the finding supports it, or if an operator
//! charges it. Waiting is not charged for the time in which the car was elsewhere.

use chrono::TimeDelta;
use hexcab_types::{Money, OperatorId, Timestamp};
use serde::{Deserialize, Serialize};

use super::{Cancellation, Event, Refusal, Rules, Trip, waiting};

/// The proto `TrackFinding` describes each one.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
pub enum Finding {
    #[default]
    NoPositions,
    Approached,
    DidNotApproach,
    Waited,
    DidNotWait,
    Measured,
    Estimated,
    EndedFar,
}

/// The proto `TrackEvidence` describes each field.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Evidence {
    pub finding: Finding,
    pub driven_m: i32,
    pub estimated_m: i32,
    pub missing_s: i32,
    pub distance_m: Option<i32>,
    pub waited_s: i32,
    pub away_s: i32,
    pub faked_positions: i32,
    pub operator: Option<OperatorId>,
    pub waived: Option<Money>,
}

impl Evidence {
    const fn supports_fee(&self) -> bool {
        self.operator.is_some() || matches!(self.finding, Finding::Approached | Finding::Waited)
    }
}

/// Changes the event of a command by its evidence. Evidence that decides nothing is not kept.
pub(super) fn weigh(
    trip: &Trip,
    mut event: Event,
    evidence: Evidence,
    rules: &Rules,
    now: Timestamp,
) -> Result<Event, Refusal> {
    if let Event::Cancelled {
        cancellation,
        evidence: kept,
        ..
    } = &mut event
    {
        *kept = waive_fee(cancellation, evidence);
    } else if let Event::Started {
        arrival,
        waiting_fee,
        evidence: kept,
        ..
    } = &mut event
        && waiting_fee.minor > 0
        && evidence.away_s > 0
    {
        let away = TimeDelta::seconds(evidence.away_s.into());
        let due = waiting::fee(trip, arrival, rules, now - away)?;
        let waived = Money::new(waiting_fee.minor - due.minor, due.currency);
        *waiting_fee = due;
        *kept = Some(Evidence {
            waived: Some(waived),
            ..evidence
        });
    } else if let Event::Completed { evidence: kept, .. } = &mut event {
        let at_start = trip.evidence.unwrap_or_default();
        *kept = Some(Evidence {
            waited_s: at_start.waited_s,
            away_s: at_start.away_s,
            waived: at_start.waived,
            ..evidence
        });
    }
    Ok(event)
}

fn waive_fee(cancellation: &mut Cancellation, evidence: Evidence) -> Option<Evidence> {
    let fee = cancellation.fee;
    if fee.minor == 0 {
        return None;
    }
    if evidence.supports_fee() {
        return Some(evidence);
    }
    cancellation.fee = Money::zero(fee.currency);
    cancellation.driver_due = cancellation.fee;
    Some(Evidence {
        waived: Some(fee),
        ..evidence
    })
}
