//! Converts the service's errors to [`tonic::Status`], each with a reason in the error domain
//! `payment.hexcab`.

use std::time::Duration;

use hexcab_chassis::status;
use hexcab_ledger::LedgerError;
use hexcab_stripe::card;
use hexcab_types::{Currency, Money};
use tonic::{Code, Status};

use crate::{
    cards::checkout::CheckoutError,
    database::{RequestError, StoreError},
    intents::domain::tip::TipRefusal,
    on_account::domain::credit::CreditRefusal,
    payouts::domain::pain001::Pain001Error,
    processor::Failure,
    refusal::{RefusalKind, RequestRefusal},
};

/// The `domain` field of `ErrorInfo`.
pub const DOMAIN: &str = "payment.hexcab";
/// The delay before a retry for a trip whose first event may not have been consumed yet.
const RETRY_WITHOUT_INTENT: Duration = Duration::from_secs(1);

impl From<StoreError> for Status {
    fn from(error: StoreError) -> Self {
        match error {
            StoreError::Pg(error) | StoreError::Ledger(LedgerError::Pg(error)) => {
                error.status(DOMAIN)
            }
            StoreError::LeaseLost
            | StoreError::Refused(_)
            | StoreError::Settlement(_)
            | StoreError::Amount(_)
            | StoreError::Ledger(LedgerError::Refused(_) | LedgerError::Unreadable(_))
            | StoreError::Unreadable(_) => {
                tracing::error!(
                    error = format!("{:#}", anyhow::Error::from(error)),
                    "an internal error failed a request"
                );
                status::internal(DOMAIN)
            }
        }
    }
}

impl From<RequestError> for Status {
    fn from(error: RequestError) -> Self {
        let message = error.to_string();
        let retry_after = match &error {
            RequestError::Refused(refused) => refused.retry_after(),
            RequestError::NoIntent => Some(RETRY_WITHOUT_INTENT),
            RequestError::NoPayout
            | RequestError::NoDebtPayment
            | RequestError::NoCard
            | RequestError::Store(_) => None,
        };
        let (code, reason) = match error {
            RequestError::Store(error) => return error.into(),
            RequestError::Refused(refused) => {
                let code = match refused.kind() {
                    RefusalKind::Malformed => Code::InvalidArgument,
                    RefusalKind::NotYours => Code::PermissionDenied,
                    RefusalKind::State => Code::FailedPrecondition,
                };
                (code, refused.reason())
            }
            RequestError::NoIntent => (Code::NotFound, "INTENT_NOT_FOUND"),
            RequestError::NoPayout => (Code::NotFound, "PAYOUT_NOT_FOUND"),
            RequestError::NoDebtPayment => (Code::NotFound, "DEBT_PAYMENT_NOT_FOUND"),
            RequestError::NoCard => (Code::NotFound, "CARD_NOT_FOUND"),
        };
        let error = status::error(code, reason, DOMAIN, message);
        match retry_after {
            Some(after) => status::with_retry(&error, after),
            None => error,
        }
    }
}

impl From<CheckoutError> for Status {
    fn from(error: CheckoutError) -> Self {
        let message = error.to_string();
        let (code, reason) = match error {
            CheckoutError::Request(error) => return error.into(),
            CheckoutError::TooManyCards => (Code::FailedPrecondition, "TOO_MANY_CARDS"),
            CheckoutError::CardRemoved => (Code::FailedPrecondition, "CARD_REMOVED"),
            CheckoutError::CardExpired => (Code::FailedPrecondition, "CARD_EXPIRED"),
            CheckoutError::NoDebt => (Code::FailedPrecondition, "NO_DEBT"),
            CheckoutError::DebtTooSmall(_) => (Code::FailedPrecondition, "DEBT_TOO_SMALL"),
            CheckoutError::NoInvoice => (Code::NotFound, "INVOICE_NOT_FOUND"),
            CheckoutError::InvoicePaid => (Code::FailedPrecondition, "INVOICE_ALREADY_PAID"),
            CheckoutError::Processor(
                Failure::Unanswered(_)
                | Failure::InFlight
                | Failure::Spent(_)
                | Failure::Blocked(_),
            ) => {
                tracing::warn!(
                    message,
                    "the processor did not respond to a rider's request"
                );
                (Code::Unavailable, "PROCESSOR_UNAVAILABLE")
            }
            CheckoutError::Processor(
                Failure::Declined { .. }
                | Failure::ConfirmationRequired { .. }
                | Failure::Missing(_)
                | Failure::Rejected(_),
            ) => {
                tracing::error!(message, "the processor refused a rider's request");
                return status::internal(DOMAIN);
            }
        };
        status::error(code, reason, DOMAIN, message)
    }
}

impl From<CreditRefusal> for Status {
    fn from(refusal: CreditRefusal) -> Self {
        let reason = match refusal {
            CreditRefusal::CreditLimit => "CREDIT_LIMIT_REACHED",
            CreditRefusal::VoucherUsedUp => "VOUCHER_USED_UP",
            CreditRefusal::VoucherBudget => "VOUCHER_BUDGET_EXCEEDED",
        };
        status::error(
            Code::FailedPrecondition,
            reason,
            DOMAIN,
            refusal.to_string(),
        )
    }
}

/// The error for a refused tip. If the amount is the problem, the message contains the minimum tip.
pub fn tip_error(error: RequestError, currency: Currency) -> Status {
    if !matches!(
        error,
        RequestError::Refused(RequestRefusal::Tip(TipRefusal::Amount))
    ) {
        return error.into();
    }
    let least = card::minimum_charge(currency);
    let reason = RequestRefusal::Tip(TipRefusal::Amount).reason();
    let message = match currency.payable_step() {
        1 => format!("amount: a tip must be at least {least}, in the trip's currency"),
        step => {
            let step = Money::new(step, currency);
            format!(
                "amount: a tip must be at least {least} and a multiple of {step}, in the trip's currency"
            )
        }
    };
    status::error(Code::InvalidArgument, reason, DOMAIN, message)
}

/// NOT_FOUND: the trip has no payment intent, or its event has not been consumed yet.
pub fn intent_not_found(trip: &str) -> Status {
    status::error(
        Code::NotFound,
        "INTENT_NOT_FOUND",
        DOMAIN,
        format!("{trip} has no payment intent"),
    )
}

/// NOT_FOUND: the payout batch does not exist.
pub fn payout_not_found(name: &str) -> Status {
    status::error(
        Code::NotFound,
        "PAYOUT_NOT_FOUND",
        DOMAIN,
        format!("payout batch {name} does not exist"),
    )
}

/// NOT_FOUND: no bank account is stored for the driver.
pub fn payout_account_not_found(driver: &str) -> Status {
    status::error(
        Code::NotFound,
        "PAYOUT_ACCOUNT_NOT_FOUND",
        DOMAIN,
        format!("{driver} has no payout account"),
    )
}

/// FAILED_PRECONDITION: the account from which drivers are paid is not configured.
pub fn debtor_not_configured() -> Status {
    status::error(
        Code::FailedPrecondition,
        "DEBTOR_NOT_CONFIGURED",
        DOMAIN,
        "SEPA payouts need the account that pays them; set payouts.debtor_name and payouts.debtor_iban of the payment service",
    )
}

impl From<Pain001Error> for Status {
    fn from(error: Pain001Error) -> Self {
        match error {
            Pain001Error::NotSepa => {
                let code = Code::FailedPrecondition;
                let reason = "NOT_A_SEPA_BATCH";
                status::error(code, reason, DOMAIN, error.to_string())
            }
            Pain001Error::Unwritable(_) => {
                tracing::error!(%error, "an internal error failed a request");
                status::internal(DOMAIN)
            }
        }
    }
}

/// FAILED_PRECONDITION: the statement has more lines than one response can contain.
pub fn statement_too_long() -> Status {
    status::error(
        Code::FailedPrecondition,
        "STATEMENT_TOO_LONG",
        DOMAIN,
        "the statement has too many lines; request a shorter period",
    )
}

pub fn payouts_paused() -> Status {
    status::error(
        Code::FailedPrecondition,
        "PAYOUTS_PAUSED",
        DOMAIN,
        "payouts are paused after a restore; check your bank for later payouts, and drivers' accounts for later changes, \
         then run `hexcab paused resume payouts`",
    )
}

/// DATA_LOSS: the hash of a payout's file differs from the stored hash.
pub fn file_changed(name: &str) -> Status {
    tracing::error!(
        payout = name,
        "the hash of a payout's file differs from the stored hash"
    );
    status::error(
        Code::DataLoss,
        "FILE_CHANGED",
        DOMAIN,
        "the file's hash differs from the one stored when the batch was created; do not send the file to the bank",
    )
}
