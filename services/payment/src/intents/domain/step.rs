//! The steps that the processor carries out for an intent, and their idempotency keys.
//!
//! Invariant: all attempts of a step have the same key, and no two steps share a key.
//!
//! [`super::plan`] decides what a step requires in each state.

use hexcab_types::{IntentId, Money};

use super::{AdditionalCharge, AdditionalChargeKind, Purpose, Refund};

/// A step with its parameters, as stored in a row of the table `work`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Step {
    /// Place or change the hold.
    Hold(HoldStep),
    /// Charge a remainder or a tip, as a separate payment.
    Charge(AdditionalCharge),
    Refund(Refund),
}

/// A step that places or changes the hold.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum HoldStep {
    /// Hold the intent's amount on the rider's card.
    Place,
    /// Increase the hold by the waiting fee (Stripe: incremental authorization).
    IncrementAuthorization {
        /// The new total, more than the intent's amount.
        to: Money,
    },
    /// Capture the trip's charge, up to the held amount.
    Capture,
    Void,
}

hexcab_types::text_enum! {
    /// The name of a step in database columns, spans and crash points.
    #[derive(Hash)]
    pub enum StepKind {
        /// See [`HoldStep::Place`].
        Hold = "hold",
        /// See [`HoldStep::IncrementAuthorization`].
        IncrementAuthorization = "raise",
        /// See [`HoldStep::Capture`].
        Capture = "capture",
        /// See [`HoldStep::Void`].
        Void = "void",
        /// Charge the part of the price that exceeds the hold.
        Charge = "charge",
        Refund = "refund",
        Tip = "tip",
    }
}

impl Step {
    pub const fn kind(&self) -> StepKind {
        match self {
            Self::Hold(HoldStep::Place) => StepKind::Hold,
            Self::Hold(HoldStep::IncrementAuthorization { .. }) => StepKind::IncrementAuthorization,
            Self::Hold(HoldStep::Capture) => StepKind::Capture,
            Self::Hold(HoldStep::Void) => StepKind::Void,
            Self::Charge(charge) => match charge.kind {
                AdditionalChargeKind::Remainder => StepKind::Charge,
                AdditionalChargeKind::Tip { .. } => StepKind::Tip,
            },
            Self::Refund(_) => StepKind::Refund,
        }
    }

    /// The processor's idempotency key, which is the same for every attempt. An intent can have
    /// many refunds and tips, so their keys contain the id of the refund or tip.
    pub fn key(&self, intent: IntentId) -> String {
        let kind = self.kind().as_str();
        match self {
            Self::Refund(refund) => refund.key(Purpose::Trip(intent)),
            Self::Charge(AdditionalCharge {
                id,
                kind: AdditionalChargeKind::Tip { .. },
                ..
            }) => format!("hexcab-{intent}-{kind}-{id}"),
            Self::Hold(_) | Self::Charge(_) => format!("hexcab-{intent}-{kind}"),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::HashSet;

    use uuid::Uuid;

    use super::*;
    use crate::intents::domain::samples::{refund, remainder, tip, usd};

    #[test]
    fn an_idempotency_key_is_unique_for_a_step_and_the_same_for_its_attempts() {
        let intents = [1, 2].map(|id| IntentId::from(Uuid::from_u128(id)));
        let steps = || {
            vec![
                Step::Hold(HoldStep::Place),
                Step::Hold(HoldStep::IncrementAuthorization { to: usd(1) }),
                Step::Hold(HoldStep::Capture),
                Step::Hold(HoldStep::Void),
                Step::Charge(remainder(1)),
                Step::Refund(refund(1)),
                Step::Refund(refund(2)),
                Step::Charge(tip(1)),
                Step::Charge(tip(2)),
            ]
        };
        let keys = || {
            let for_intent = |intent| {
                steps()
                    .iter()
                    .map(|step| step.key(intent))
                    .collect::<Vec<_>>()
            };
            intents.map(for_intent)
        };
        assert_eq!(keys(), keys());
        let all: HashSet<String> = keys().into_iter().flatten().collect();
        assert_eq!(all.len(), 2 * steps().len());
        let kinds: HashSet<StepKind> = steps().iter().map(Step::kind).collect();
        assert_eq!(kinds.len(), StepKind::ALL.len());
    }

    #[test]
    fn a_step_is_parsed_from_its_own_name() {
        for kind in StepKind::ALL {
            assert_eq!(StepKind::parse(kind.as_str()), Some(kind));
        }
    }
}
