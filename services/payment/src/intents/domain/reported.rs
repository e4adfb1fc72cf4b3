//! What the processor reports about payments, refunds and disputes, and why a request to it failed.
//! The names are those of Stripe's API.
//!
//! [`super::plan`] and [`super::dispute`] decide what follows from a report.

use hexcab_types::{Money, Timestamp};

use super::{ProcessorId, Purpose};

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Payment {
    pub id: ProcessorId,
    pub status: PaymentStatus,
    /// The amount of the payment, including increases of the hold.
    pub amount: Money,
    /// The metadata of this service; `None` if another application created the payment.
    pub label: Option<Label>,
    /// The processor's time, which is real time.
    pub created_at: Timestamp,
}

/// The metadata that this service attaches to each payment and refund.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Label {
    /// The trip's intent, or the payment of a debt.
    pub purpose: Purpose,
    /// The idempotency key of the step that created the object.
    pub key: String,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum PaymentStatus {
    /// The amount is held: Stripe's `requires_capture`.
    Held,
    /// The amount was taken: Stripe's `succeeded`.
    Captured {
        /// The captured amount in minor units of the payment's currency.
        amount_minor: i64,
    },
    /// The hold was released: Stripe's `canceled`.
    Canceled,
    /// The card was refused: Stripe's `requires_payment_method`.
    Declined {
        /// The decline code, such as `card_declined` or `insufficient_funds`.
        code: String,
    },
    /// The result is not known yet, for example while Stripe reports `processing`.
    Open {
        status: String,
        /// Where the rider has to confirm the payment for their bank, if that is missing.
        confirm_url: Option<String>,
    },
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Refund {
    pub id: String,
    /// The refunded payment; `None` for payments that were not made with a PaymentIntent.
    pub payment: Option<ProcessorId>,
    pub amount: Money,
    pub status: RefundStatus,
    /// The metadata of this service; `None` if another application or the processor itself created
    /// the refund.
    pub label: Option<Label>,
    /// The processor's time, which is real time.
    pub created_at: Timestamp,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum RefundStatus {
    /// The refund is in progress and succeeds unless the rider's bank refuses it.
    Pending,
    Succeeded,
    /// The amount was returned to us: Stripe's `failed` or `canceled`.
    Failed {
        reason: String,
    },
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Dispute {
    pub id: String,
    /// The disputed payment; `None` for payments that were not made with a PaymentIntent.
    pub payment: Option<ProcessorId>,
    pub amount: Money,
    pub status: DisputeStatus,
    /// The reason code, such as `fraudulent`.
    pub reason: String,
    /// Until when we can send evidence, in real time; `None` if the processor expects none.
    pub respond_by: Option<Timestamp>,
    /// The processor's time, which is real time.
    pub created_at: Timestamp,
}

hexcab_types::text_enum! {
    pub enum DisputeStatus {
        /// The bank asks for information; no money has moved.
        Inquiry = "asked about",
        /// The bank has taken the money until the dispute is decided.
        Open = "open",
        /// The money was returned to us.
        Won = "won",
        /// The rider keeps the money.
        Lost = "lost",
    }
}

/// Why a request to the processor failed. Each case requires another reaction.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Failure {
    /// The card was refused. Do not try again.
    #[error("declined: {code}")]
    Declined { code: String },
    /// The bank wants the cardholder to confirm the payment, but was told that they are absent.
    #[error("declined, because the cardholder has to confirm {payment}")]
    ConfirmationRequired { payment: ProcessorId },
    /// There was no response, or one without a clear result (timeout, 5xx, 429). Query the result
    /// later.
    #[error("no clear response: {0}")]
    Unanswered(String),
    /// An earlier request with this key is still in progress. Query the result later.
    #[error("an earlier request with this idempotency key is still in progress")]
    InFlight,
    /// The processor failed at the first request with this key and repeats that response. Query the
    /// result; if nothing was created, the step has failed.
    #[error("the processor repeats its earlier failure for this idempotency key: {0}")]
    Spent(String),
    /// The object does not exist at the processor.
    #[error("not found at the processor: {0}")]
    Missing(String),
    /// The request is invalid and had no effect. An engineer must look at it. The processor repeats
    /// this response for the same key for 24 hours.
    #[error("the processor rejected the request as invalid: {0}")]
    Rejected(String),
    /// The request had no effect, for a reason outside of it: the secret key is wrong or lacks a
    /// permission, or a service that the processor needs is down. Alert somebody and try again; the
    /// same request succeeds later.
    #[error(
        "the processor does not serve this request; check the secret key and its permissions: {0}"
    )]
    Blocked(String),
}
