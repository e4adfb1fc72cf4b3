//! Decides which request to the processor a step requires in each state of an intent.
//!
//! - [`processor_result`]: interprets the processor's responses
//!
//! A step that the intent's state has already passed requires no request. This module does not call
//! the processor itself.

use hexcab_stripe::card;
use hexcab_types::Money;

use super::{
    AdditionalCharge, AdditionalChargeKind, AnswerState, FinalAnswer, HoldStep, Intent,
    ProcessorId, Refund, State, Step, Unanswered, decide::Command, refund::RefundSource,
};

pub mod processor_result;

pub use processor_result::ProcessorResult;

/// What the worker has to do for a step.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum NextAction {
    Call(ProcessorCall),
    /// Record this command; no request is necessary.
    Record(Command),
    /// Nothing: the step is already done, or it is not needed, such as releasing a hold that was
    /// refused.
    Close,
    /// The step is not possible in this state. Steps ran in the wrong order, which is a bug of this
    /// service.
    Stuck,
}

/// The request that a step requires, with the amount and the payment that follow from the intent's
/// state.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ProcessorCall {
    Hold {
        amount: Money,
    },
    /// Increase the hold to this total.
    IncrementAuthorization {
        id: ProcessorId,
        /// The new total, more than is held.
        to: Money,
    },
    /// Capture this amount. If it is below the minimum charge, the hold is released instead.
    Capture {
        id: ProcessorId,
        /// More than zero.
        amount: Money,
    },
    Void {
        id: ProcessorId,
    },
    /// Charge a remainder or a tip, without a hold.
    Charge(AdditionalCharge),
    Refund {
        refund: Refund,
        payment: ProcessorId,
    },
}

/// Returns what the worker has to do for `step` in the current state of `intent`.
pub fn next(intent: &Intent, step: &Step) -> NextAction {
    match step {
        Step::Hold(HoldStep::Place) => hold(intent),
        Step::Hold(HoldStep::IncrementAuthorization { to }) => increment_authorization(intent, *to),
        Step::Hold(HoldStep::Capture) => capture(intent),
        Step::Hold(HoldStep::Void) => void(intent),
        Step::Charge(additional_charge) => charge(intent, additional_charge),
        Step::Refund(refund) => refund_payment(intent, refund),
    }
}

/// Whether a hold that was never requested has no purpose, because the trip has ended without a
/// charge. This happens after an outage of this service.
pub fn is_needless(intent: &Intent, step: &Step) -> bool {
    let is_free = intent
        .ending
        .is_some_and(|ending| ending.charge.amount.minor == 0);
    // The increase of a hold needs the hold.
    *step == Step::Hold(HoldStep::Place) && is_free && intent.increment.minor == 0
}

fn hold(intent: &Intent) -> NextAction {
    match &intent.state {
        State::RequiresHold | State::Unknown(Unanswered::Hold) => {
            NextAction::Call(ProcessorCall::Hold {
                amount: intent.amount,
            })
        }
        State::Held(_)
        | State::Unknown(
            Unanswered::IncrementAuthorization(_) | Unanswered::Capture(_) | Unanswered::Void(_),
        )
        | State::Captured { .. }
        | State::CaptureFailed { .. }
        | State::Voided { .. }
        | State::Declined { .. } => NextAction::Close,
        State::AwaitsPaymentInCar
        | State::PaidInCar
        | State::Owed { .. }
        | State::AwaitsBilling
        | State::Billed => NextAction::Stuck,
    }
}

fn increment_authorization(intent: &Intent, to: Money) -> NextAction {
    match &intent.state {
        State::Held(hold) | State::Unknown(Unanswered::IncrementAuthorization(hold)) => {
            if to.minor > hold.amount.minor {
                let id = hold.id.clone();
                NextAction::Call(ProcessorCall::IncrementAuthorization { id, to })
            } else {
                NextAction::Close
            }
        }
        State::Captured { .. }
        | State::CaptureFailed { .. }
        | State::Voided { .. }
        | State::Declined { .. } => NextAction::Close,
        State::RequiresHold
        | State::Unknown(Unanswered::Hold | Unanswered::Capture(_) | Unanswered::Void(_))
        | State::AwaitsPaymentInCar
        | State::PaidInCar
        | State::Owed { .. }
        | State::AwaitsBilling
        | State::Billed => NextAction::Stuck,
    }
}

fn capture(intent: &Intent) -> NextAction {
    let Some(ending) = &intent.ending else {
        return NextAction::Stuck;
    };
    match &intent.state {
        State::Held(hold) | State::Unknown(Unanswered::Capture(hold)) => {
            let charge = ending.charge.amount;
            // What exceeds the hold is charged as a remainder after the capture.
            let minor = charge.minor.min(hold.amount.minor);
            NextAction::Call(ProcessorCall::Capture {
                id: hold.id.clone(),
                amount: Money { minor, ..charge },
            })
        }
        State::Declined { owed: None, .. } => NextAction::Record(Command::Owe),
        State::Declined { owed: Some(_), .. }
        | State::Captured { .. }
        | State::CaptureFailed { .. }
        | State::Voided { .. } => NextAction::Close,
        State::RequiresHold
        | State::Unknown(
            Unanswered::Hold | Unanswered::IncrementAuthorization(_) | Unanswered::Void(_),
        )
        | State::AwaitsPaymentInCar
        | State::PaidInCar
        | State::Owed { .. }
        | State::AwaitsBilling
        | State::Billed => NextAction::Stuck,
    }
}

fn void(intent: &Intent) -> NextAction {
    let Some(ending) = &intent.ending else {
        return NextAction::Stuck;
    };
    match &intent.state {
        State::RequiresHold => NextAction::Record(Command::Void),
        State::Held(hold) | State::Unknown(Unanswered::Void(hold)) => {
            let id = hold.id.clone();
            NextAction::Call(ProcessorCall::Void { id })
        }
        // The rider pays nothing, but the driver may still be owed something.
        State::Declined { owed: None, .. } if ending.charge.driver_due().minor > 0 => {
            NextAction::Record(Command::Owe)
        }
        State::Declined { .. }
        | State::Captured { .. }
        | State::CaptureFailed { .. }
        | State::Voided { .. } => NextAction::Close,
        State::Unknown(
            Unanswered::Hold | Unanswered::IncrementAuthorization(_) | Unanswered::Capture(_),
        )
        | State::AwaitsPaymentInCar
        | State::PaidInCar
        | State::Owed { .. }
        | State::AwaitsBilling
        | State::Billed => NextAction::Stuck,
    }
}

fn charge(intent: &Intent, additional_charge: &AdditionalCharge) -> NextAction {
    let follows = match (&intent.state, additional_charge.kind) {
        (
            State::Captured { .. },
            AdditionalChargeKind::Remainder | AdditionalChargeKind::Tip { .. },
        )
        | (State::PaidInCar | State::Billed, AdditionalChargeKind::Tip { .. }) => true,
        (State::PaidInCar | State::Billed, AdditionalChargeKind::Remainder)
        | (
            State::RequiresHold
            | State::Held(_)
            | State::Unknown(_)
            | State::CaptureFailed { .. }
            | State::Voided { .. }
            | State::Declined { .. }
            | State::AwaitsPaymentInCar
            | State::Owed { .. }
            | State::AwaitsBilling,
            AdditionalChargeKind::Remainder | AdditionalChargeKind::Tip { .. },
        ) => false,
    };
    let next = call_unless_answered(&additional_charge.answer, follows, || {
        ProcessorCall::Charge(additional_charge.clone())
    });
    // The amount is below the minimum charge of cards, so the rider owes it and the processor is
    // not called.
    let is_owed = additional_charge.kind == AdditionalChargeKind::Remainder
        && card::is_too_small(additional_charge.amount);
    if is_owed && matches!(next, NextAction::Call(_)) {
        let code = card::TOO_SMALL.to_owned();
        return NextAction::Record(Command::AnswerCharge(
            additional_charge.clone(),
            FinalAnswer::Refused { code },
        ));
    }
    next
}

fn refund_payment(intent: &Intent, refund: &Refund) -> NextAction {
    let payment = match (&intent.state, &refund.source) {
        (State::Captured { hold, .. }, RefundSource::Capture) => Some(hold.id.clone()),
        (State::Captured { .. }, RefundSource::Remainder { processor_id, .. }) => {
            Some(processor_id.clone())
        }
        (
            State::RequiresHold
            | State::Held(_)
            | State::Unknown(_)
            | State::CaptureFailed { .. }
            | State::Voided { .. }
            | State::Declined { .. }
            | State::AwaitsPaymentInCar
            | State::PaidInCar
            | State::Owed { .. }
            | State::AwaitsBilling
            | State::Billed,
            RefundSource::Capture | RefundSource::Remainder { .. },
        ) => None,
    };
    let Some(payment) = payment else {
        return NextAction::Stuck;
    };
    call_unless_answered(&refund.answer, true, || ProcessorCall::Refund {
        refund: refund.clone(),
        payment,
    })
}

fn call_unless_answered(
    answer: &AnswerState,
    follows: bool,
    call: impl FnOnce() -> ProcessorCall,
) -> NextAction {
    match answer {
        AnswerState::Awaited | AnswerState::Unknown if follows => NextAction::Call(call()),
        AnswerState::Awaited | AnswerState::Unknown => NextAction::Stuck,
        AnswerState::Final(_) => NextAction::Close,
    }
}

#[cfg(test)]
mod tests;
