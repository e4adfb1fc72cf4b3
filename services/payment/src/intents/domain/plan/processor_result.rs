//! Interprets the processor's response to a request, or to a query about an earlier request.
//!
//! Invariants:
//! - A response that does not clearly say what happened is never treated as a refusal.
//! - A response with an unexpected amount is never treated as success.
//!
//! [`crate::intents::domain::decide`] decides what follows from the result.

use hexcab_stripe::card;

use super::ProcessorCall;
use crate::intents::domain::{
    AdditionalCharge, FinalAnswer, ProcessorId, Refund,
    decide::Command,
    reported::{self, Failure, Payment, PaymentStatus, RefundStatus},
};

/// The decline code for a request that failed because of an error at the processor and cannot be
/// repeated with the same key.
const PROCESSING_ERROR: &str = "processing_error";
/// The decline code for a hold that the processor released by itself because it was not captured in
/// time.
const CANCELED: &str = "canceled";

/// What a response of the processor says about a request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ProcessorResult {
    Known(Command),
    /// The processor has not carried out the request. Send it with the same idempotency key.
    NotYet,
    /// The result is unknown.
    Lost(String),
    /// The rider has to confirm the hold or the tip for their bank.
    Unconfirmed {
        payment: ProcessorId,
        /// The page on which the rider confirms it.
        url: String,
    },
    /// The processor is still working on the request.
    Pending(String),
    /// The processor did nothing, because the request is invalid or because of the secret key. An
    /// engineer must look at it. The next request needs a new idempotency key, because the
    /// processor repeats its answer to the old key for 24 hours.
    Rejected(String),
    /// The response contradicts our records. An engineer must look at it.
    Wrong(String),
}

impl ProcessorCall {
    /// Interprets a response that contains a payment; for all requests except refunds.
    pub fn of_payment(&self, answer: Result<Payment, Failure>) -> ProcessorResult {
        match answer {
            Ok(payment) => self.interpret_payment(&payment),
            Err(failure) => self.interpret_failure(failure),
        }
    }

    /// Interprets a response that contains a refund.
    pub fn of_refund(&self, answer: Result<reported::Refund, Failure>) -> ProcessorResult {
        let Self::Refund { refund, .. } = self else {
            return ProcessorResult::Wrong(
                "the processor returned a refund for a request that was not a refund".to_owned(),
            );
        };
        match answer {
            Ok(reported) if reported.amount != refund.amount => ProcessorResult::Wrong(format!(
                "refund {} is {} at the processor instead of {}",
                reported.id, reported.amount, refund.amount
            )),
            Ok(reported) => match reported.status {
                RefundStatus::Succeeded => {
                    let processor_id = ProcessorId(reported.id);
                    refunded(refund, FinalAnswer::Done { processor_id })
                }
                RefundStatus::Pending => {
                    ProcessorResult::Pending(format!("{} is pending", reported.id))
                }
                RefundStatus::Failed { reason } => {
                    refunded(refund, FinalAnswer::Refused { code: reason })
                }
            },
            Err(failure) => self.interpret_failure(failure),
        }
    }

    fn interpret_payment(&self, payment: &Payment) -> ProcessorResult {
        use PaymentStatus as P;
        let wrong = || {
            ProcessorResult::Wrong(format!(
                "payment {} has the unexpected state {:?} with the amount {} at the processor",
                payment.id, payment.status, payment.amount
            ))
        };
        match (self, &payment.status) {
            (
                Self::Hold { .. } | Self::Charge(_),
                P::Open {
                    confirm_url: Some(url),
                    ..
                },
            ) => ProcessorResult::Unconfirmed {
                payment: payment.id.clone(),
                url: url.clone(),
            },
            (_, P::Open { status, .. }) => {
                ProcessorResult::Lost(format!("{} is {status} at the processor", payment.id))
            }
            (Self::Hold { amount }, P::Held) if payment.amount == *amount => {
                ProcessorResult::Known(Command::PlaceHold {
                    processor_id: payment.id.clone(),
                })
            }
            // The request also asks the rider, if it is sent again.
            (Self::Hold { .. }, P::Declined { code }) if code == card::AUTHENTICATION_REQUIRED => {
                ProcessorResult::NotYet
            }
            (Self::Hold { .. }, P::Declined { code }) => {
                ProcessorResult::Known(Command::DeclineHold { code: code.clone() })
            }
            (Self::Hold { .. }, P::Canceled) => ProcessorResult::Known(Command::DeclineHold {
                code: CANCELED.to_owned(),
            }),
            (Self::IncrementAuthorization { to, .. }, P::Held) if payment.amount == *to => {
                ProcessorResult::Known(Command::IncrementAuthorization { to: *to })
            }
            (Self::IncrementAuthorization { to, .. }, P::Held)
                if payment.amount.minor < to.minor =>
            {
                ProcessorResult::NotYet
            }
            (Self::IncrementAuthorization { .. }, P::Canceled | P::Declined { .. }) => {
                ProcessorResult::Known(Command::DeclineIncrement {
                    code: CANCELED.to_owned(),
                })
            }
            (Self::Capture { amount, .. }, P::Captured { amount_minor })
                if *amount_minor == amount.minor =>
            {
                ProcessorResult::Known(Command::Capture { amount: *amount })
            }
            // The worker releases a hold itself if the amount is too small to capture. Otherwise
            // the processor has let it expire.
            (Self::Capture { amount, .. }, P::Canceled) => {
                let is_released = card::is_too_small(*amount);
                let code = if is_released {
                    card::TOO_SMALL
                } else {
                    CANCELED
                };
                ProcessorResult::Known(Command::FailCapture {
                    code: code.to_owned(),
                })
            }
            (Self::Capture { .. }, P::Declined { code }) => {
                ProcessorResult::Known(Command::FailCapture { code: code.clone() })
            }
            (Self::Void { .. }, P::Canceled) => ProcessorResult::Known(Command::Void),
            // The hold is unchanged, so an earlier attempt had no effect.
            (Self::Capture { .. } | Self::Void { .. }, P::Held) => ProcessorResult::NotYet,
            (Self::Charge(charge), P::Captured { amount_minor })
                if *amount_minor == charge.amount.minor =>
            {
                let processor_id = payment.id.clone();
                charged(charge, FinalAnswer::Done { processor_id })
            }
            (Self::Charge(charge), P::Declined { code }) => {
                charged(charge, FinalAnswer::Refused { code: code.clone() })
            }
            (Self::Charge(charge), P::Canceled) => {
                let code = CANCELED.to_owned();
                charged(charge, FinalAnswer::Refused { code })
            }
            (
                Self::Hold { .. } | Self::IncrementAuthorization { .. },
                P::Held | P::Captured { .. },
            )
            | (Self::Capture { .. } | Self::Charge(_), P::Captured { .. })
            | (Self::Void { .. }, P::Captured { .. } | P::Declined { .. })
            | (Self::Charge(_), P::Held)
            | (Self::Refund { .. }, _) => wrong(),
        }
    }

    fn interpret_failure(&self, failure: Failure) -> ProcessorResult {
        let message = failure.to_string();
        match failure {
            Failure::Unanswered(_) | Failure::InFlight => ProcessorResult::Lost(message),
            Failure::Missing(_) | Failure::Blocked(_) => ProcessorResult::Rejected(message),
            Failure::Declined { code } => self
                .refused(code)
                .map_or(ProcessorResult::Wrong(message), ProcessorResult::Known),
            Failure::ConfirmationRequired { .. } => self
                .refused(card::AUTHENTICATION_REQUIRED.to_owned())
                .map_or(ProcessorResult::Wrong(message), ProcessorResult::Known),
            // The worker has asked for the result before it repeated the request, so nothing was
            // created.
            Failure::Spent(_) => self
                .refused(PROCESSING_ERROR.to_owned())
                .map_or(ProcessorResult::Wrong(message), ProcessorResult::Known),
            // A rejected refund is final. An operator can request a new one after fixing the cause.
            Failure::Rejected(why) => match self {
                Self::Refund { refund, .. } => {
                    tracing::error!(refund.id = %refund.id, why, "the processor rejected a refund; fix the cause and request the refund again");
                    refunded(refund, FinalAnswer::Refused { code: why })
                }
                Self::Hold { .. }
                | Self::IncrementAuthorization { .. }
                | Self::Capture { .. }
                | Self::Void { .. }
                | Self::Charge(_) => ProcessorResult::Rejected(message),
            },
        }
    }

    /// The command that records a refusal. `None` for releasing a hold, which a processor cannot
    /// refuse.
    fn refused(&self, code: String) -> Option<Command> {
        match self {
            Self::Hold { .. } => Some(Command::DeclineHold { code }),
            Self::IncrementAuthorization { .. } => Some(Command::DeclineIncrement { code }),
            Self::Capture { .. } => Some(Command::FailCapture { code }),
            Self::Void { .. } => None,
            Self::Charge(charge) => {
                let refused = FinalAnswer::Refused { code };
                Some(Command::AnswerCharge(charge.clone(), refused))
            }
            Self::Refund { refund, .. } => Some(Command::AnswerRefund(
                refund.clone(),
                FinalAnswer::Refused { code },
            )),
        }
    }
}

fn charged(charge: &AdditionalCharge, final_answer: FinalAnswer) -> ProcessorResult {
    ProcessorResult::Known(Command::AnswerCharge(charge.clone(), final_answer))
}

fn refunded(refund: &Refund, final_answer: FinalAnswer) -> ProcessorResult {
    ProcessorResult::Known(Command::AnswerRefund(refund.clone(), final_answer))
}
