//! The interface to the payment service's database. [`Store`] implements it with Postgres.
//!
//! - Phase A: [`Store::apply_trip_updates`], [`Store::refund`] and [`Store::tip`] write the rows,
//!   the pending ledger transfers, the work for the workers, and the inbox row or the answer to the
//!   request in one transaction.
//! - [`Store::lease_steps`] leases the steps that are due. The steps of one intent run strictly in
//!   order.
//! - Phase C: [`Store::record`] writes the result, the ledger transfers and the outbox row and
//!   completes the step in one transaction.
//! - [`Store::dispute`] records disputes, and [`Store::return_refund`] refunds that a bank has
//!   returned; [`Store::adopt_refund`] records refunds that somebody made at the processor;
//!   [`Store::refund_debt_payment`] refunds the payment of a debt; [`Store::pay_out`] and
//!   [`Store::confirm`] create and confirm payout batches; [`Store::set_payout_account`] stores a
//!   driver's bank account, and [`Store::record_driver_payment`] what a driver pays to the
//!   platform.
//!
//! - [`Store::due_receipts`] and [`Store::issue_receipts`] give receipts and credit notes their
//!   numbers.
//! - [`Store::reserve_credit`] counts a ride on account against its limits before it is ordered.
//! - [`invoices`] has the invoices of customers, with their credit notes and payments.
//! - [`Store::erase_rider`] and [`Store::erase_driver`] remove personal data of people whose
//!   accounts were erased.
//! - [`Store::set_default_card`] and [`Store::remove_card`] change a rider's cards;
//!   [`Store::apply_session`] records what a rider did on a page of the processor.
//!
//! Guarantees:
//! - Only the worker that holds the lease can record the result of a step.
//! - A change of state, its ledger transfers and its outbox row are committed together.
//! - A repeated request receives the same answer as the first one, also if that was a refusal.

use hexcab_ledger::LedgerError;
use hexcab_pg::{PgError, PgFailure};
use hexcab_types::{MoneyError, Timestamp};

use crate::domain::{
    Intent, RequestRefusal, Step, card::ChargedCard, decide::TransitionError,
    settlement::SettlementError,
};

mod account_rides;
mod adopted_refunds;
mod balance_changes;
pub mod books;
pub mod cards;
mod charges_and_refunds;
mod checkout;
pub mod commissions;
mod compensations;
mod confirmations;
mod credit;
mod debt_payments;
mod debts;
mod disputes;
mod driver_payments;
mod due;
mod erasure;
pub(crate) mod intents;
pub mod invoices;
mod payout_accounts;
mod payouts;
mod postgres;
mod reads;
mod receipts;
mod refunds_and_tips;
mod requests;
mod returned_refunds;
mod trip_events;
mod work;

pub use adopted_refunds::ForeignRefund;
pub use charges_and_refunds::IntentDetails;
pub use checkout::StartedSession;
pub use confirmations::Confirmation;
pub use disputes::DisputeEffect;
pub use driver_payments::NewDriverPayment;
pub use payouts::PayoutRequest;
pub use postgres::{CONSUMER, Rules, Store};
pub use reads::{IntentWithDetails, Statement, StatementLine, StatementSubject};
pub use receipts::{
    CreditNote, DueReceipt, DueRefund, IssuedReceipt, NewReceipt, ReceiptKey, ReceiptKind,
};
pub use work::LeasedStep;

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Claim {
    pub intent: Intent,
    pub step: Step,
    /// The position of the step among the steps of the intent.
    pub ordinal: i16,
    /// The number of the attempt; the first is 1. From the second attempt on, the processor may
    /// already have received the request. The number is also the fencing token of the lease.
    pub attempt: i32,
    /// When the first attempt started, by the database's clock.
    pub begun_at: Timestamp,
    /// How many requests for this step the processor rejected as invalid.
    pub rejections: i32,
    /// The rider's own card that pays; `None` for the payment method in the configuration.
    pub card: Option<ChargedCard>,
    /// Whether the rider is at their phone and can confirm the payment for their bank.
    pub is_rider_present: bool,
    pub traceparent: Option<String>,
}

impl Claim {
    /// The step's idempotency key. Payments and refunds at the processor carry it in their
    /// metadata, so that they can be found.
    pub fn key(&self) -> String {
        self.step.key(self.intent.id)
    }

    /// The idempotency key of the next request. It changes after each rejected request, because the
    /// processor repeats the answer to a used key for 24 hours.
    pub fn request_key(&self) -> String {
        match self.rejections {
            0 => self.key(),
            rejections => format!("{}/{rejections}", self.key()),
        }
    }
}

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
