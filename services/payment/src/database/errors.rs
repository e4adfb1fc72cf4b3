//! Why a change was not stored.

use hexcab_ledger::LedgerError;
use hexcab_pg::{PgError, PgFailure};
use hexcab_types::MoneyError;

use crate::{
    intents::domain::{decide::TransitionError, settlement::SettlementError},
    refusal::RequestRefusal,
};

/// Why a change was not stored.
#[derive(Debug, thiserror::Error)]
pub enum StoreError {
    /// The database request failed; it can be retried.
    #[error(transparent)]
    Pg(#[from] PgError),
    /// The ledger refused the transfers, or its database request failed.
    #[error(transparent)]
    Ledger(#[from] LedgerError),
    /// The lease expired, and another worker has taken over the step.
    #[error("the lease of the payment step expired")]
    LeaseLost,
    /// The command does not fit the intent's state. An engineer must look at it.
    #[error("the result does not fit the payment's state")]
    Refused(#[from] TransitionError),
    /// The trip event contains impossible values.
    #[error("the trip event is invalid")]
    Settlement(#[from] SettlementError),
    /// The amounts of a transfer do not add up, which is a bug of this service.
    #[error("the amounts cannot be entered in the ledger")]
    Amount(#[from] MoneyError),
    /// A row has a value that this version of the service does not know.
    #[error("unexpected data: {0}")]
    Unreadable(String),
}

impl StoreError {
    /// The name of the violated constraint, if there is one.
    pub(crate) fn constraint(&self) -> Option<&str> {
        self.pg().and_then(PgError::constraint)
    }
}

impl From<sqlx::Error> for StoreError {
    fn from(error: sqlx::Error) -> Self {
        Self::Pg(PgError::from(error))
    }
}

impl PgFailure for StoreError {
    fn pg(&self) -> Option<&PgError> {
        match self {
            Self::Pg(error) => Some(error),
            Self::Ledger(error) => error.pg(),
            Self::LeaseLost
            | Self::Refused(_)
            | Self::Settlement(_)
            | Self::Amount(_)
            | Self::Unreadable(_) => None,
        }
    }
}

/// Why a request of a rider or an operator failed.
#[derive(Debug, thiserror::Error)]
pub enum RequestError {
    /// The rules forbid it. A repeated request is refused in the same way if
    /// [`RequestRefusal::is_stored`].
    #[error(transparent)]
    Refused(#[from] RequestRefusal),
    /// The trip has no payment intent, or its event has not been consumed yet.
    #[error("the trip has no payment intent")]
    NoIntent,
    #[error("the payout batch does not exist")]
    NoPayout,
    #[error("the debt payment does not exist")]
    NoDebtPayment,
    /// The rider has no such card.
    #[error("the card does not exist")]
    NoCard,
    #[error(transparent)]
    Store(#[from] StoreError),
}

impl From<PgError> for RequestError {
    fn from(error: PgError) -> Self {
        Self::Store(StoreError::Pg(error))
    }
}

impl From<sqlx::Error> for RequestError {
    fn from(error: sqlx::Error) -> Self {
        Self::Store(error.into())
    }
}

impl PgFailure for RequestError {
    fn pg(&self) -> Option<&PgError> {
        match self {
            Self::Store(error) => error.pg(),
            Self::Refused(_)
            | Self::NoIntent
            | Self::NoPayout
            | Self::NoDebtPayment
            | Self::NoCard => None,
        }
    }
}
