//! Decides which event a command causes in each state of an intent, or why the command is refused.
//!
//! - [`Command`], [`Event`]: what happened, and how it changes the intent; [`Intent::apply`]
//!   applies an event
//!
//! Invariants:
//! - Only refunds, tips and the remainder of the charge can change an intent in a terminal state.
//! - A hold can be increased, captured or released only after the processor has confirmed it.
//! - No more is captured than was held, and no more is refunded than was paid.
//! - When the result of a step is unknown, only a result of the same step is accepted.
//! - The charge of an ended trip is captured, owed, billed or paid in the car exactly.
//!
//! This module does not read the clock, access the database, or decide when the processor is
//! called.

use hexcab_types::Money;

use super::{
    AdditionalCharge, AdditionalChargeKind, Ending, FinalAnswer, Hold, HoldStep, Intent,
    ProcessorId, Refund, State, TakenAmounts, Unanswered,
};

mod apply;
pub(crate) mod command;
mod event;

pub use super::transition_error::TransitionError;
pub use command::Command;
pub use event::Event;

/// Returns the event that `command` causes.
///
/// # Errors
/// Returns why the intent's state does not allow the command.
pub fn decide(intent: &Intent, command: Command) -> Result<Event, TransitionError> {
    use Command as C;
    use State as S;
    use Unanswered as U;
    match (&intent.state, command) {
        (S::RequiresHold | S::Unknown(U::Hold), C::PlaceHold { processor_id }) => {
            placed(intent, processor_id)
        }
        (S::RequiresHold | S::Unknown(U::Hold), C::DeclineHold { code }) => {
            Ok(Event::HoldDeclined { code })
        }
        (S::RequiresHold | S::Unknown(U::Hold), C::RequireConfirmation { url, until }) => {
            Ok(Event::ConfirmationRequired { url, until })
        }
        (S::RequiresHold | S::Unknown(U::Hold), C::LoseAnswer(HoldStep::Place)) => {
            Ok(Event::AnswerLost(U::Hold))
        }
        // The trip ended before a hold was requested. Steps run in order, so no request for a hold
        // can be in progress.
        (S::RequiresHold | S::AwaitsPaymentInCar | S::AwaitsBilling, C::Void) => free(intent),
        (
            S::Held(hold) | S::Unknown(U::IncrementAuthorization(hold)),
            C::IncrementAuthorization { to },
        ) => incremented(intent, hold, to),
        (
            S::Held(hold) | S::Unknown(U::IncrementAuthorization(hold)),
            C::DeclineIncrement { code },
        ) => {
            let held = hold.amount;
            requested_total(intent, hold)?;
            Ok(Event::IncrementDeclined { code, held })
        }
        (S::Held(hold) | S::Unknown(U::Capture(hold)), C::Capture { amount }) => {
            captured(intent, hold, amount)
        }
        (S::Held(_) | S::Unknown(U::Capture(_)), C::FailCapture { code }) => {
            Ok(Event::CaptureFailed {
                code,
                owed: costs(intent)?.charge.amount,
            })
        }
        (S::Held(_) | S::Unknown(U::Void(_)), C::Void) => free(intent),
        (
            S::Held(hold) | S::Unknown(U::IncrementAuthorization(hold)),
            C::LoseAnswer(HoldStep::IncrementAuthorization { .. }),
        ) => Ok(Event::AnswerLost(U::IncrementAuthorization(hold.clone()))),
        (S::Held(hold) | S::Unknown(U::Capture(hold)), C::LoseAnswer(HoldStep::Capture)) => {
            Ok(Event::AnswerLost(U::Capture(hold.clone())))
        }
        (S::Held(hold) | S::Unknown(U::Void(hold)), C::LoseAnswer(HoldStep::Void)) => {
            Ok(Event::AnswerLost(U::Void(hold.clone())))
        }
        (S::AwaitsPaymentInCar, C::CollectInCar) => {
            let ending = costs(intent)?;
            if !ending.is_driven() {
                return Err(TransitionError::NotTheCharge);
            }
            Ok(Event::PaidInCar {
                amount: ending.charge.amount,
            })
        }
        (S::AwaitsPaymentInCar, C::Owe) => Ok(Event::DebtIncurred {
            owed: costs(intent)?.charge.amount,
        }),
        (S::AwaitsBilling, C::Bill { customer }) => Ok(Event::Billed {
            customer,
            amount: costs(intent)?.charge.amount,
        }),
        (S::Declined { owed: None, .. }, C::Owe) => Ok(Event::DebtIncurred {
            owed: ended(intent)?.charge.amount,
        }),
        (S::Captured { taken, .. }, C::AnswerCharge(charge, final_answer)) => match charge.kind {
            AdditionalChargeKind::Remainder => {
                answer_remainder(intent, taken, &charge, final_answer)
            }
            AdditionalChargeKind::Tip { .. } => answer_tip(charge, final_answer),
        },
        (S::PaidInCar | S::Billed, C::AnswerCharge(charge, final_answer)) => match charge.kind {
            AdditionalChargeKind::Remainder => Err(TransitionError::NothingTaken),
            AdditionalChargeKind::Tip { .. } => answer_tip(charge, final_answer),
        },
        (S::Captured { taken, .. }, C::AnswerRefund(refund, final_answer)) => {
            answer_refund(taken, refund, final_answer)
        }
        (S::Captured { taken, .. }, C::ReturnRefund { refund, code }) => {
            return_refund(taken, refund, code)
        }

        (
            S::RequiresHold,
            C::IncrementAuthorization { .. }
            | C::DeclineIncrement { .. }
            | C::Capture { .. }
            | C::FailCapture { .. }
            | C::LoseAnswer(
                HoldStep::IncrementAuthorization { .. } | HoldStep::Capture | HoldStep::Void,
            ),
        ) => Err(TransitionError::NotHeld),
        (
            S::Unknown(U::Hold),
            C::IncrementAuthorization { .. }
            | C::DeclineIncrement { .. }
            | C::Capture { .. }
            | C::FailCapture { .. }
            | C::Void
            | C::LoseAnswer(
                HoldStep::IncrementAuthorization { .. } | HoldStep::Capture | HoldStep::Void,
            ),
        )
        | (
            S::Unknown(U::IncrementAuthorization(_)),
            C::Capture { .. }
            | C::FailCapture { .. }
            | C::Void
            | C::LoseAnswer(HoldStep::Capture | HoldStep::Void),
        )
        | (
            S::Unknown(U::Capture(_)),
            C::IncrementAuthorization { .. }
            | C::DeclineIncrement { .. }
            | C::Void
            | C::LoseAnswer(HoldStep::IncrementAuthorization { .. } | HoldStep::Void),
        )
        | (
            S::Unknown(U::Void(_)),
            C::IncrementAuthorization { .. }
            | C::DeclineIncrement { .. }
            | C::Capture { .. }
            | C::FailCapture { .. }
            | C::LoseAnswer(HoldStep::IncrementAuthorization { .. } | HoldStep::Capture),
        ) => Err(TransitionError::AnswerOutstanding),
        (
            S::Held(_) | S::Unknown(U::IncrementAuthorization(_) | U::Capture(_) | U::Void(_)),
            C::PlaceHold { .. }
            | C::DeclineHold { .. }
            | C::RequireConfirmation { .. }
            | C::LoseAnswer(HoldStep::Place),
        ) => Err(TransitionError::AlreadyHeld),
        (
            S::AwaitsPaymentInCar | S::AwaitsBilling,
            C::PlaceHold { .. }
            | C::DeclineHold { .. }
            | C::RequireConfirmation { .. }
            | C::IncrementAuthorization { .. }
            | C::DeclineIncrement { .. }
            | C::Capture { .. }
            | C::FailCapture { .. }
            | C::LoseAnswer(_),
        )
        | (
            S::RequiresHold | S::Held(_) | S::Unknown(_) | S::AwaitsBilling,
            C::CollectInCar | C::Owe,
        )
        | (S::RequiresHold | S::Held(_) | S::Unknown(_) | S::AwaitsPaymentInCar, C::Bill { .. }) => {
            Err(TransitionError::OtherMethod)
        }
        (
            S::Captured { .. }
            | S::CaptureFailed { .. }
            | S::Voided { .. }
            | S::Declined { .. }
            | S::PaidInCar
            | S::Billed
            | S::Owed { .. },
            C::PlaceHold { .. }
            | C::DeclineHold { .. }
            | C::RequireConfirmation { .. }
            | C::IncrementAuthorization { .. }
            | C::DeclineIncrement { .. }
            | C::Capture { .. }
            | C::FailCapture { .. }
            | C::Void
            | C::LoseAnswer(_)
            | C::CollectInCar
            | C::Bill { .. }
            | C::Owe,
        ) => Err(TransitionError::Finished),
        (
            S::RequiresHold
            | S::Held(_)
            | S::Unknown(_)
            | S::CaptureFailed { .. }
            | S::Voided { .. }
            | S::Declined { .. }
            | S::AwaitsPaymentInCar
            | S::AwaitsBilling
            | S::Owed { .. },
            C::AnswerCharge(..) | C::AnswerRefund(..) | C::ReturnRefund { .. },
        )
        | (S::PaidInCar | S::Billed, C::AnswerRefund(..) | C::ReturnRefund { .. }) => {
            Err(TransitionError::NothingTaken)
        }
    }
}

fn ended(intent: &Intent) -> Result<&Ending, TransitionError> {
    intent.ending.as_ref().ok_or(TransitionError::NotTheCharge)
}

/// The trip's ending, if the rider has to pay something.
fn costs(intent: &Intent) -> Result<&Ending, TransitionError> {
    let ending = ended(intent)?;
    if ending.charge.amount.minor > 0 {
        Ok(ending)
    } else {
        Err(TransitionError::NotTheCharge)
    }
}

fn free(intent: &Intent) -> Result<Event, TransitionError> {
    if ended(intent)?.charge.amount.minor == 0 {
        Ok(Event::Voided)
    } else {
        Err(TransitionError::NotTheCharge)
    }
}

fn placed(intent: &Intent, id: ProcessorId) -> Result<Event, TransitionError> {
    let amount = intent.amount;
    if amount.minor <= 0 {
        return Err(TransitionError::NotWithinHold);
    }
    Ok(Event::HoldPlaced {
        hold: Hold { id, amount },
    })
}

/// The total amount to hold, while the processor has not answered the increase.
fn requested_total(intent: &Intent, hold: &Hold) -> Result<Money, TransitionError> {
    match intent.amount.plus(intent.increment) {
        Ok(to) if to.minor > hold.amount.minor => Ok(to),
        Ok(_) | Err(_) => Err(TransitionError::NotIncremented),
    }
}

fn incremented(intent: &Intent, hold: &Hold, to: Money) -> Result<Event, TransitionError> {
    if to == requested_total(intent, hold)? {
        Ok(Event::AuthorizationIncremented { to })
    } else {
        Err(TransitionError::NotIncremented)
    }
}

fn captured(intent: &Intent, hold: &Hold, amount: Money) -> Result<Event, TransitionError> {
    let held = hold.amount;
    if amount.currency != held.currency || amount.minor <= 0 || amount.minor > held.minor {
        return Err(TransitionError::NotWithinHold);
    }
    let charge = costs(intent)?.charge.amount;
    if amount.minor != charge.minor.min(held.minor) {
        return Err(TransitionError::NotTheCharge);
    }
    let remainder = charge
        .minus(amount)
        .map_err(|_| TransitionError::NotTheCharge)?;
    Ok(Event::Captured { amount, remainder })
}

fn answer_remainder(
    intent: &Intent,
    taken: &TakenAmounts,
    remainder: &AdditionalCharge,
    final_answer: FinalAnswer,
) -> Result<Event, TransitionError> {
    // Refunds begin only when the whole charge is paid or owed, so a refund proves that the
    // remainder was answered.
    let answered =
        [taken.remainder, taken.owed, taken.refunded].map(|money| money.minor) != [0, 0, 0];
    if answered {
        return Err(TransitionError::Finished);
    }
    if costs(intent)?.charge.amount.minus(taken.captured) != Ok(remainder.amount) {
        return Err(TransitionError::NotTheCharge);
    }
    remainder.answer.resolve(&final_answer)?;
    Ok(match final_answer {
        FinalAnswer::Done { .. } => Event::RemainderCharged {
            amount: remainder.amount,
        },
        FinalAnswer::Refused { code } => Event::RemainderDeclined {
            code,
            owed: remainder.amount,
        },
    })
}

fn answer_tip(tip: AdditionalCharge, final_answer: FinalAnswer) -> Result<Event, TransitionError> {
    let answer = tip.answer.resolve(&final_answer)?;
    Ok(match final_answer {
        FinalAnswer::Done { .. } => Event::TipCharged(AdditionalCharge { answer, ..tip }),
        FinalAnswer::Refused { code } => {
            Event::TipDeclined(AdditionalCharge { answer, ..tip }, code)
        }
    })
}

fn answer_refund(
    taken: &TakenAmounts,
    refund: Refund,
    final_answer: FinalAnswer,
) -> Result<Event, TransitionError> {
    let answer = refund.answer.resolve(&final_answer)?;
    match final_answer {
        FinalAnswer::Done { .. } => {
            let sums = [
                taken.refunded.plus(refund.amount),
                taken.captured.plus(taken.remainder),
            ];
            match sums {
                [Ok(given_back), Ok(taken)] if given_back.minor <= taken.minor => {
                    Ok(Event::Refunded(Refund { answer, ..refund }))
                }
                [Ok(_) | Err(_), Ok(_) | Err(_)] => Err(TransitionError::MoreThanTaken),
            }
        }
        FinalAnswer::Refused { code } => Ok(Event::RefundFailed(Refund { answer, ..refund }, code)),
    }
}

fn return_refund(
    taken: &TakenAmounts,
    refund: Refund,
    code: String,
) -> Result<Event, TransitionError> {
    if refund.amount.minor > taken.refunded.minor {
        return Err(TransitionError::MoreThanTaken);
    }
    let answer = refund.answer.give_up(&code)?;
    Ok(Event::RefundReturned(Refund { answer, ..refund }, code))
}

#[cfg(test)]
mod tests;
