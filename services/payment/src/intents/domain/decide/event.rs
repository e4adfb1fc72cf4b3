//! The changes of an intent.

use hexcab_types::{Money, Timestamp, id::CustomerId};

use crate::intents::domain::{AdditionalCharge, Hold, Refund, Unanswered, dispute::Dispute};

/// A change of an intent. All events except [`Event::AnswerLost`] are published and increase the
/// intent's version.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Event {
    HoldPlaced {
        hold: Hold,
    },
    HoldDeclined {
        code: String,
    },
    /// The rider has to confirm the hold for their bank. Until then it is unknown whether the
    /// amount will be held.
    ConfirmationRequired {
        /// The page on which the rider confirms it.
        url: String,
        /// Real time.
        until: Timestamp,
    },
    /// The hold was increased.
    AuthorizationIncremented {
        /// The new total.
        to: Money,
    },
    /// The processor refused to increase the hold.
    IncrementDeclined {
        code: String,
        /// The amount that is still held.
        held: Money,
    },
    Captured {
        /// The captured amount: more than zero and at most the held amount.
        amount: Money,
        /// The part of the trip's charge that exceeds the hold; it is charged next.
        remainder: Money,
    },
    /// The processor refused the capture although the amount was held.
    CaptureFailed {
        code: String,
        owed: Money,
    },
    /// The hold was released; the rider pays nothing.
    Voided,
    /// The processor did not respond clearly. This event is internal and not published.
    AnswerLost(Unanswered),
    /// The rider paid in the car, with the intent's method.
    PaidInCar {
        /// More than zero.
        amount: Money,
    },
    /// A customer owes the charge of a trip on account.
    Billed {
        customer: CustomerId,
        /// More than zero.
        amount: Money,
    },
    /// The trip has a charge that cannot be collected.
    DebtIncurred {
        /// The amount that the rider owes. Zero if only the driver is owed something.
        owed: Money,
    },
    RemainderCharged {
        /// More than zero.
        amount: Money,
    },
    /// The processor refused the charge for the remainder.
    RemainderDeclined {
        code: String,
        owed: Money,
    },
    Refunded(Refund),
    RefundFailed(Refund, String),
    /// The rider's bank returned a refund that had succeeded, with the processor's reason. The
    /// rider has not got the money.
    RefundReturned(Refund, String),
    TipCharged(AdditionalCharge),
    /// A tip was refused, with the processor's decline code.
    TipDeclined(AdditionalCharge, String),
    /// The rider's bank opened a dispute and took the payment back until it decides.
    ChargebackOpened(Dispute),
    ChargebackClosed(Dispute),
}

impl Event {
    /// Whether the event is published and increases the intent's version.
    pub const fn is_published(&self) -> bool {
        match self {
            Self::HoldPlaced { .. }
            | Self::HoldDeclined { .. }
            | Self::ConfirmationRequired { .. }
            | Self::AuthorizationIncremented { .. }
            | Self::IncrementDeclined { .. }
            | Self::Captured { .. }
            | Self::CaptureFailed { .. }
            | Self::Voided
            | Self::PaidInCar { .. }
            | Self::Billed { .. }
            | Self::DebtIncurred { .. }
            | Self::RemainderCharged { .. }
            | Self::RemainderDeclined { .. }
            | Self::Refunded(_)
            | Self::RefundFailed(..)
            | Self::RefundReturned(..)
            | Self::TipCharged(_)
            | Self::TipDeclined(..)
            | Self::ChargebackOpened(_)
            | Self::ChargebackClosed(_) => true,
            Self::AnswerLost(_) => false,
        }
    }
}
