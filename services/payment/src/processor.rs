//! The interface to the payment processor, modelled on Stripe's PaymentIntents, Refunds and
//! Disputes.
//!
//! - [`http`]: the implementation, for the sandbox and for Stripe. Only the URL and the secret key
//!   differ.
//! - [`lists`]: the processor's lists of payments, refunds and disputes, for the reconciler
//! - [`checkout`]: customers, and the pages on which they enter a card or pay
//!
//! Every implementation guarantees:
//! - A second request with the same idempotency key has no effect.
//! - Payments and refunds carry the key in their metadata and can be found by it.
//! - Each error is one [`Failure`], which says what the caller must do next.
//!
//! An idempotency key depends on the intent and the step and never on the attempt, for example
//! `hexcab-…-hold`. After the processor rejected a request as invalid, the next one uses the key
//! with the suffix `/1`, then `/2`, and so on. The metadata contains the key without the suffix.
//!
//! Implementations do not repeat a request after a timeout. The worker does, with the same key,
//! after a query for the result.

use async_trait::async_trait;
use hexcab_types::{IntentId, Money, RiderId, Timestamp, TripId};

pub use crate::intents::domain::reported::{
    Dispute, DisputeStatus, Failure, Label, Payment, PaymentStatus, Refund, RefundStatus,
};
use crate::{
    cards::domain::card::ChargedCard,
    intents::domain::{ProcessorId, Purpose},
};

pub(crate) mod balance_change;
pub mod checkout;
pub mod http;
pub mod lists;
mod wire;

pub use lists::{Page, TimeRange};

/// The parameters of a hold or a charge.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PaymentRequest {
    /// The intent, stored in the payment's metadata.
    pub intent: IntentId,
    /// The trip, stored in the payment's metadata.
    pub trip: TripId,
    pub rider: RiderId,
    /// The rider's own card; `None` uses the payment method in the configuration.
    pub card: Option<ChargedCard>,
    /// Whether the rider is at their phone, so that their bank can ask them for a confirmation.
    pub is_rider_present: bool,
    /// More than zero.
    pub amount: Money,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RefundRequest {
    pub payment: ProcessorId,
    /// What the payment was for, stored in the refund's metadata.
    pub purpose: Purpose,
    /// More than zero.
    pub amount: Money,
}

#[async_trait]
pub trait Processor: Send + Sync {
    /// Holds an amount on the rider's card. The rider may have to confirm the payment. An absent
    /// rider has to do so only if their bank declines the payment otherwise.
    async fn hold(&self, key: &str, request: &PaymentRequest) -> Result<Payment, Failure>;
    /// Charges the rider's card without a hold, for a remainder or a tip. A rider who is present
    /// may have to confirm it.
    async fn charge(&self, key: &str, request: &PaymentRequest) -> Result<Payment, Failure>;
    /// Increases the hold to `total`. After [`Failure::Declined`] the hold is unchanged.
    async fn increment_authorization(
        &self,
        key: &str,
        id: &ProcessorId,
        total: Money,
    ) -> Result<Payment, Failure>;
    /// Captures this amount from the hold and releases the remainder.
    async fn capture(&self, key: &str, id: &ProcessorId, amount: Money)
    -> Result<Payment, Failure>;
    async fn cancel(&self, key: &str, id: &ProcessorId) -> Result<Payment, Failure>;
    /// Refunds a payment, completely or in part.
    async fn refund(&self, key: &str, request: &RefundRequest) -> Result<Refund, Failure>;

    async fn get(&self, id: &ProcessorId) -> Result<Payment, Failure>;
    /// Returns the payment that [`Processor::hold`] or [`Processor::charge`] created with this key,
    /// at `since` or later. The search is complete, also for payments that were created a moment
    /// ago. `card` is that of the request.
    async fn find(
        &self,
        key: &str,
        since: Timestamp,
        card: Option<&ChargedCard>,
    ) -> Result<Option<Payment>, Failure>;
    /// Returns the refund of this payment that was created with this key. The search is complete.
    async fn find_refund(
        &self,
        payment: &ProcessorId,
        key: &str,
    ) -> Result<Option<Refund>, Failure>;
    async fn refunds_of(&self, payment: &ProcessorId) -> Result<Vec<Refund>, Failure>;
    async fn dispute(&self, id: &str) -> Result<Dispute, Failure>;

    /// Lists payments by creation time, newest first. `after` is the `next` value of the previous
    /// page.
    async fn payments(
        &self,
        within: TimeRange,
        after: Option<&str>,
    ) -> Result<Page<Payment>, Failure>;
    /// Lists the payments of trips in the same way. The default has none, so a processor without
    /// this method can charge a trip again after a restore.
    async fn trip_payments(
        &self,
        _within: TimeRange,
        _after: Option<&str>,
    ) -> Result<Page<(TripId, Payment)>, Failure> {
        Ok(Page {
            items: Vec::new(),
            next: None,
        })
    }
    /// Lists refunds in the same way.
    async fn refunds(
        &self,
        within: TimeRange,
        after: Option<&str>,
    ) -> Result<Page<Refund>, Failure>;
    /// Lists disputes in the same way.
    async fn disputes(
        &self,
        within: TimeRange,
        after: Option<&str>,
    ) -> Result<Page<Dispute>, Failure>;
}
