//! The commands that can change an intent.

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
