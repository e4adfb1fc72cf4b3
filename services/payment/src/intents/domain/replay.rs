//! Answers a step with what the processor did between a backup and its restore. The ids in the
//! idempotency keys of that time are lost, so the processor would do it again.
//!
//! Invariant: a trip whose fare or tip was taken then is not charged for it again, even if it now
//! ends with another amount. The reconciler reports the difference.

use super::{
    AdditionalChargeKind, FinalAnswer, StepKind,
    decide::Command,
    plan::ProcessorCall,
    reported::{Payment, PaymentStatus},
};

const ALREADY_TIPPED: &str = "already_tipped";

/// Whether a step of this kind has created the payment.
pub fn is_made_by(payment: &Payment, kind: StepKind) -> bool {
    let label = payment.label.as_ref();
    label.is_some_and(|label| label.key.split('-').any(|part| part == kind.as_str()))
}

/// Returns `None` if the payment does not answer the call, which is then sent as usual.
pub fn answer(call: &ProcessorCall, payment: &Payment) -> Option<Command> {
    let processor_id = payment.id.clone();
    let is_taken = matches!(payment.status, PaymentStatus::Captured { .. });
    let held_minor = if payment.status == PaymentStatus::Held {
        payment.amount.minor
    } else {
        0
    };
    match call {
        ProcessorCall::Hold { amount } => {
            (is_taken || held_minor >= amount.minor).then_some(Command::PlaceHold { processor_id })
        }
        ProcessorCall::IncrementAuthorization { to, .. } => (is_taken || held_minor >= to.minor)
            .then_some(Command::IncrementAuthorization { to: *to }),
        ProcessorCall::Capture { amount, .. } => {
            is_taken.then_some(Command::Capture { amount: *amount })
        }
        ProcessorCall::Void { .. } => is_taken.then_some(Command::Void),
        ProcessorCall::Charge(charge) => {
            let answer = if charge.kind == AdditionalChargeKind::Remainder
                || charge.amount == payment.amount
            {
                FinalAnswer::Done { processor_id }
            } else {
                FinalAnswer::Refused {
                    code: ALREADY_TIPPED.to_owned(),
                }
            };
            is_taken.then(|| Command::AnswerCharge(charge.clone(), answer))
        }
        ProcessorCall::Refund { .. } => None,
    }
}
