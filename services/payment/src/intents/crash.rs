//! The points at which a chaos test can stop this process: between any two effects of a payment
//! step. Without the feature `crash-points` they do nothing.

use crate::intents::domain::StepKind;

/// A point between two effects of a payment step.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CrashPoint {
    /// The work is committed (phase A), and no worker has been woken yet.
    Noted,
    /// A worker has leased the step and not called the processor yet.
    Claimed,
    /// The processor has responded, and the result is not recorded yet.
    Answered,
    /// The result is committed (phase C), and the worker has not looked for the next step yet.
    Recorded,
}

/// Stops the process if the test has armed the point `payment.<step>.<point>`.
pub fn point(step: StepKind, at: CrashPoint) {
    hexcab_chassis::crash::point(name(step, at));
}

const fn name(step: StepKind, at: CrashPoint) -> &'static str {
    let [noted, claimed, answered, recorded] = match step {
        StepKind::Hold => places!("hold"),
        StepKind::IncrementAuthorization => places!("raise"),
        StepKind::Capture => places!("capture"),
        StepKind::Void => places!("void"),
        StepKind::Charge => places!("charge"),
        StepKind::Refund => places!("refund"),
        StepKind::Tip => places!("tip"),
    };
    match at {
        CrashPoint::Noted => noted,
        CrashPoint::Claimed => claimed,
        CrashPoint::Answered => answered,
        CrashPoint::Recorded => recorded,
    }
}

macro_rules! places {
    ($step:literal) => {
        [
            concat!("payment.", $step, ".noted"),
            concat!("payment.", $step, ".claimed"),
            concat!("payment.", $step, ".answered"),
            concat!("payment.", $step, ".recorded"),
        ]
    };
}
use places;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_step_has_its_named_crash_points() {
        for step in StepKind::ALL {
            for (at, place) in [
                (CrashPoint::Noted, "noted"),
                (CrashPoint::Claimed, "claimed"),
                (CrashPoint::Answered, "answered"),
                (CrashPoint::Recorded, "recorded"),
            ] {
                assert_eq!(name(step, at), format!("payment.{}.{place}", step.as_str()));
            }
        }
    }
}
