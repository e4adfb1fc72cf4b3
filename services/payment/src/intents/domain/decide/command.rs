//! The commands that can change an intent, and the reasons why an intent's state does not allow
//! them.

use hexcab_types::{Money, Timestamp, id::CustomerId};

use crate::intents::domain::{AdditionalCharge, FinalAnswer, HoldStep, ProcessorId, Refund};

/// A fact about the payment that the service has learned, usually from the processor.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Command {
    /// The processor holds the intent's amount.
    PlaceHold {
        processor_id: ProcessorId,
    },
    DeclineHold {
        code: String,
    },
    /// The rider's bank wants the rider to confirm the hold.
    RequireConfirmation {
        /// The page on which the rider confirms it.
        url: String,
        /// Real time.
        until: Timestamp,
    },
    /// The processor increased the hold to this total.
    IncrementAuthorization {
        /// The new total, more than before.
        to: Money,
    },
    /// The processor refused to increase the hold, which is unchanged.
    DeclineIncrement {
        code: String,
    },
    Capture {
        /// The trip's charge, up to the held amount.
        amount: Money,
    },
    FailCapture {
        code: String,
    },
    /// The processor released the hold, or none was requested.
    Void,
    /// The processor did not respond clearly to the request for this step.
    LoseAnswer(HoldStep),
    /// The rider paid in the car, in cash or at the terminal.
    CollectInCar,
    /// A trip on account has ended, so this customer owes its charge.
    Bill {
        customer: CustomerId,
    },
    /// The trip's charge could not be collected, so the rider owes it.
    Owe,
    /// The processor answered the charge for a remainder or a tip.
    AnswerCharge(AdditionalCharge, FinalAnswer),
    AnswerRefund(Refund, FinalAnswer),
    /// The rider's bank returned a refund that had succeeded.
    ReturnRefund {
        refund: Refund,
        /// The processor's reason, such as `expired_or_canceled_card`.
        code: String,
    },
}

/// Why a command does not fit an intent's state. Each case is a bug of this service or of the
/// processor and needs an engineer.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum TransitionError {
    /// The intent, additional charge or refund is in a terminal state.
    #[error("the payment is already final")]
    Finished,
    #[error("the processor already answered the hold")]
    AlreadyHeld,
    /// There is no hold that could be increased, captured or released.
    #[error("there is no hold")]
    NotHeld,
    /// The result of another step must be known first.
    #[error("the result of another step is still unknown")]
    AnswerOutstanding,
    /// The amount is zero or less, exceeds the hold, or has another currency.
    #[error("the amount is not positive, exceeds the hold or has another currency")]
    NotWithinHold,
    #[error("no increase of the hold to this amount was requested")]
    NotIncremented,
    /// The trip has not ended, or its charge is another amount.
    #[error("the amount does not match the charge of the ended trip")]
    NotTheCharge,
    /// For example, a command for the processor although the trip is paid in the car.
    #[error("the command does not fit the trip's payment method")]
    OtherMethod,
    /// There is no payment that a remainder, a tip or a refund could follow.
    #[error("the trip has no payment yet")]
    NothingTaken,
    #[error("the refunds would exceed the payments")]
    MoreThanTaken,
}
