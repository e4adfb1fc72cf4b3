//! The transactions that change the payment of a trip.
//!
//! - Phase A: [`IntentStore::apply_trip_updates`], [`IntentStore::refund`] and [`IntentStore::tip`]
//!   write the rows, the pending ledger transfers, the work for the workers, and the inbox row or the
//!   answer to the request in one transaction.
//! - [`IntentStore::lease_steps`] leases the steps that are due. The steps of one intent run
//!   strictly in order.
//! - Phase C: [`IntentStore::record`] writes the result, the ledger transfers and the outbox row
//!   and completes the step in one transaction, which can have the results of many steps.
//! - [`ProcessorReports`] records disputes, refunds that a bank has returned, and refunds that
//!   somebody made at the processor.
//!
//! Guarantees:
//! - Only the worker that holds the lease can record the result of a step.
//! - A change of state, its ledger transfers and its outbox row are committed together.
//! - A retried request receives the same response as the first one, even if that was a refusal.

use hexcab_types::Timestamp;

use super::domain::{Intent, Step};
use crate::{cards::domain::card::ChargedCard, database::Database};
pub use reads::IntentWithDetails;

pub(crate) use steps::StepResult;
pub use work::LeasedStep;

pub(crate) mod adopted_refunds;
pub(crate) mod charges_and_refunds;
mod confirmations;
pub(crate) mod corrections;
pub(crate) mod disputes;
pub(crate) mod due;
mod intent_rows;
pub(crate) mod intents;
mod lost_payments;
mod open_confirmation;
pub(crate) mod reads;
mod refunds_and_tips;
mod returned_refunds;
mod steps;
mod trip_events;
pub(crate) mod work;
mod writes;

pub use self::open_confirmation::Confirmation;
pub use self::trip_events::CONSUMER;
pub use adopted_refunds::ForeignRefund;
pub use charges_and_refunds::IntentDetails;
pub use disputes::DisputeEffect;

/// The intents in the database.
#[derive(Debug, Clone)]
pub struct IntentStore {
    db: Database,
}

impl IntentStore {
    pub const fn new(db: Database) -> Self {
        Self { db }
    }

    pub const fn database(&self) -> &Database {
        &self.db
    }
}

/// Records what the processor reports without being asked, for webhooks and the reconciler.
#[derive(Debug, Clone)]
pub struct ProcessorReports {
    db: Database,
}

impl ProcessorReports {
    pub const fn new(db: Database) -> Self {
        Self { db }
    }
}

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
