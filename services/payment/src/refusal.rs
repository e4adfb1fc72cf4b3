//! The refusals of refund, tip, payout and driver payment requests, with the reason codes that
//! clients receive. The code is also stored as the answer to the request, unless the same request
//! can succeed later.

use std::time::Duration;

use crate::{
    intents::domain::{refund::RefundRefusal, tip::TipRefusal},
    payouts::domain::{driver_payment::MoreThanOwed, payout::PayoutRefusal},
};

/// The delay before a retry that waits for an event, the processor or another clock.
const RETRY_SOON: Duration = Duration::from_secs(1);
/// The delay before a retry that waits for a bank, or for a waiting period of hours.
const RETRY_LATER: Duration = Duration::from_secs(3_600);

/// Why a request of a rider or an operator is refused.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum RequestRefusal {
    #[error(transparent)]
    Refund(#[from] RefundRefusal),
    #[error(transparent)]
    Tip(#[from] TipRefusal),
    #[error(transparent)]
    Payout(#[from] PayoutRefusal),
    #[error(transparent)]
    DriverPayment(#[from] MoreThanOwed),
}

/// What the caller can do about a refusal; it determines the gRPC status code.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RefusalKind {
    /// The request must be corrected.
    Malformed,
    /// The caller is not allowed to do this.
    NotYours,
    /// The request is not possible in the current state; it may be possible later.
    State,
}

impl RequestRefusal {
    /// The refusals that a stored answer can contain.
    pub const ALL: [Self; 21] = [
        Self::Refund(RefundRefusal::OnAccount),
        Self::Refund(RefundRefusal::NothingTaken),
        Self::Refund(RefundRefusal::MoreThanTaken),
        Self::Refund(RefundRefusal::RefundedMeanwhile),
        Self::Refund(RefundRefusal::Amount),
        Self::Refund(RefundRefusal::Disputed),
        Self::Refund(RefundRefusal::Unsettled),
        Self::Tip(TipRefusal::NotYourTrip),
        Self::Tip(TipRefusal::NotDriven),
        Self::Tip(TipRefusal::RiderOwes),
        Self::Tip(TipRefusal::AlreadyTipped),
        Self::Tip(TipRefusal::TooLate),
        Self::Tip(TipRefusal::TooLarge),
        Self::Tip(TipRefusal::Amount),
        Self::Payout(PayoutRefusal::NothingToPayOut),
        Self::Payout(PayoutRefusal::AsOfInFuture),
        Self::Payout(PayoutRefusal::Closed),
        Self::Payout(PayoutRefusal::NoSuchLine),
        Self::Payout(PayoutRefusal::Minimum),
        Self::Payout(PayoutRefusal::NoPayableAccount),
        Self::DriverPayment(MoreThanOwed),
    ];

    pub const fn reason(self) -> &'static str {
        match self {
            Self::Refund(RefundRefusal::NothingTaken) => "NOTHING_TAKEN",
            Self::Refund(RefundRefusal::OnAccount) => "RIDE_ON_ACCOUNT",
            Self::Refund(RefundRefusal::MoreThanTaken) => "MORE_THAN_TAKEN",
            Self::Refund(RefundRefusal::RefundedMeanwhile) => "REFUNDED_MEANWHILE",
            Self::Refund(RefundRefusal::Amount) => "REFUND_AMOUNT_INVALID",
            Self::Refund(RefundRefusal::Disputed) => "DISPUTED",
            Self::Refund(RefundRefusal::Unsettled) => "UNSETTLED",
            Self::Tip(TipRefusal::NotYourTrip) => "NOT_YOUR_TRIP",
            Self::Tip(TipRefusal::NotDriven | TipRefusal::Unsettled) => "NOT_DRIVEN",
            Self::Tip(TipRefusal::NoCard) => "NO_CARD",
            Self::Tip(TipRefusal::RiderOwes) => "RIDER_OWES",
            Self::Tip(TipRefusal::AlreadyTipped) => "ALREADY_TIPPED",
            Self::Tip(TipRefusal::TooLate) => "TIP_TOO_LATE",
            Self::Tip(TipRefusal::TooLarge) => "TIP_TOO_LARGE",
            Self::Tip(TipRefusal::Amount) => "TIP_AMOUNT_INVALID",
            Self::Payout(PayoutRefusal::NothingToPayOut) => "NOTHING_TO_PAY_OUT",
            Self::Payout(PayoutRefusal::AsOfInFuture) => "AS_OF_IN_FUTURE",
            Self::Payout(PayoutRefusal::Closed) => "PAYOUT_CLOSED",
            Self::Payout(PayoutRefusal::NoSuchLine) => "NO_SUCH_LINE",
            Self::Payout(PayoutRefusal::Minimum) => "MINIMUM_INVALID",
            Self::Payout(PayoutRefusal::NoPayableAccount | PayoutRefusal::AccountsChanged) => {
                "NO_PAYABLE_ACCOUNT"
            }
            Self::DriverPayment(MoreThanOwed) => "MORE_THAN_OWED",
        }
    }

    pub fn from_reason(word: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|one| one.reason() == word)
    }

    /// When to send the same request again, if waiting can end the refusal.
    pub const fn retry_after(self) -> Option<Duration> {
        match self {
            Self::Refund(RefundRefusal::Unsettled)
            | Self::Tip(TipRefusal::Unsettled)
            | Self::Payout(PayoutRefusal::AsOfInFuture) => Some(RETRY_SOON),
            Self::Refund(RefundRefusal::Disputed)
            | Self::Payout(PayoutRefusal::AccountsChanged) => Some(RETRY_LATER),
            Self::Refund(_) | Self::Tip(_) | Self::Payout(_) | Self::DriverPayment(_) => None,
        }
    }

    /// Whether the refusal is the final answer to its request id. A missing card is not, because
    /// the processor's report of a new card can arrive after the tip.
    pub const fn is_stored(self) -> bool {
        self.retry_after().is_none() && !matches!(self, Self::Tip(TipRefusal::NoCard))
    }

    /// What the caller can do about this refusal.
    pub const fn kind(self) -> RefusalKind {
        match self {
            Self::Refund(RefundRefusal::Amount)
            | Self::Tip(TipRefusal::Amount)
            | Self::Payout(
                PayoutRefusal::AsOfInFuture | PayoutRefusal::NoSuchLine | PayoutRefusal::Minimum,
            ) => RefusalKind::Malformed,
            Self::Tip(TipRefusal::NotYourTrip) => RefusalKind::NotYours,
            Self::Refund(
                RefundRefusal::NothingTaken
                | RefundRefusal::OnAccount
                | RefundRefusal::MoreThanTaken
                | RefundRefusal::RefundedMeanwhile
                | RefundRefusal::Disputed
                | RefundRefusal::Unsettled,
            )
            | Self::Tip(
                TipRefusal::NotDriven
                | TipRefusal::Unsettled
                | TipRefusal::NoCard
                | TipRefusal::RiderOwes
                | TipRefusal::AlreadyTipped
                | TipRefusal::TooLate
                | TipRefusal::TooLarge,
            )
            | Self::Payout(
                PayoutRefusal::NothingToPayOut
                | PayoutRefusal::Closed
                | PayoutRefusal::NoPayableAccount
                | PayoutRefusal::AccountsChanged,
            )
            | Self::DriverPayment(MoreThanOwed) => RefusalKind::State,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_refusal_is_found_by_its_reason_code() {
        for refused in RequestRefusal::ALL {
            assert_eq!(RequestRefusal::from_reason(refused.reason()), Some(refused));
        }
        assert_eq!(RequestRefusal::from_reason("NO_REASON"), None);
    }
}
