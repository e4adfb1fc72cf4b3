//! What a payment at the processor is for.

use hexcab_types::{DebtPaymentId, IntentId};
use uuid::Uuid;

/// What a rider paid with a payment.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Purpose {
    /// A trip: the hold, an additional charge or a tip.
    Trip(IntentId),
    Debt(DebtPaymentId),
}

impl Purpose {
    pub const fn intent(self) -> Option<IntentId> {
        match self {
            Self::Trip(intent) => Some(intent),
            Self::Debt(_) => None,
        }
    }

    /// The id of the intent or the debt payment, to which the transfers in the ledger refer.
    pub const fn uuid(self) -> Uuid {
        match self {
            Self::Trip(intent) => intent.uuid(),
            Self::Debt(payment) => payment.uuid(),
        }
    }
}
