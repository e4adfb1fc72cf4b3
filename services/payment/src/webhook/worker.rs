//! Processes webhook events: reads the object from the processor and starts the work that depends
//! on it.
//!
//! Invariants: the effect of an event is the same as if the reconciler had compared the object at
//! that time; an event that could not be processed is processed again later.
//!
//! The result of a payment is recorded by its outstanding step, not here.

use std::{ops::RangeInclusive, sync::Arc, time::Duration};

use hexcab_chassis::{Clock, crash};
use hexcab_pg::{
    PgError,
    leased::{LeasedWork, Round, Runner, retry_delay},
};
use hexcab_types::Timestamp;
use tokio::sync::Notify;
use tokio_util::sync::CancellationToken;
use tracing::Instrument as _;

use super::{
    event::WebhookSubject,
    inbox::{Claim, EventEffect, WebhookInbox},
};
use crate::{
    cards::checkout::{Checkout, CheckoutError},
    database::{Database, StoreError},
    intents::{
        domain::{ProcessorId, Purpose},
        hooks::{DisputeEffect, ProcessorReports},
    },
    processor::{Dispute, Failure, Processor},
    reconciler::{ReconcileError, Reconciler},
};

/// How long a worker may take for an event before another worker takes it over.
const LEASE: Duration = Duration::from_secs(60);
const BACKOFF: RangeInclusive<Duration> = Duration::from_millis(500)..=Duration::from_secs(60);
/// The shortest and the longest interval between two checks of the database for retries and expired
/// leases.
const POLL_INTERVAL_MIN: Duration = Duration::from_secs(1);
const POLL_INTERVAL_MAX: Duration = Duration::from_secs(10);

#[derive(Clone)]
pub struct WebhookWorker {
    inbox: WebhookInbox,
    store: ProcessorReports,
    processor: Arc<dyn Processor>,
    reconciler: Reconciler,
    checkout: Checkout,
    /// Notified when an event was stored.
    event_stored: Arc<Notify>,
    /// Wakes the workers that carry out payment steps.
    work: Arc<Notify>,
}

/// Why an event could not be processed.
#[derive(Debug, thiserror::Error)]
enum ProcessingError {
    #[error("cannot read the object from the processor: {0}")]
    Processor(Failure),
    #[error("cannot access the database")]
    Store(#[from] StoreError),
    #[error("cannot compare the payment with the processor's records")]
    Look(#[from] ReconcileError),
    #[error("cannot apply what a rider did on a page")]
    Checkout(#[from] CheckoutError),
}

impl WebhookWorker {
    pub const fn new(
        inbox: WebhookInbox,
        store: Database,
        processor: Arc<dyn Processor>,
        reconciler: Reconciler,
        checkout: Checkout,
        event_stored: Arc<Notify>,
        work: Arc<Notify>,
    ) -> Self {
        Self {
            inbox,
            store: ProcessorReports::new(store),
            processor,
            reconciler,
            checkout,
            event_stored,
            work,
        }
    }

    /// Processes events until `shutdown` is cancelled.
    pub async fn run(self, at_once: u32, shutdown: CancellationToken) -> anyhow::Result<()> {
        let runner = Runner {
            at_once,
            pause_min: POLL_INTERVAL_MIN,
            poll_interval: POLL_INTERVAL_MAX,
            clock: Clock::system(),
            wake: self.event_stored.clone(),
        };
        runner.run(&self, &shutdown).await;
        Ok(())
    }

    /// Processes one event. Returns false if none is due.
    pub async fn process_once(&self) -> Result<bool, PgError> {
        let Some(claim) = self.inbox.claim(1, LEASE).await?.pop() else {
            return Ok(false);
        };
        self.process_and_record(claim).await?;
        Ok(true)
    }

    async fn process_and_record(&self, claim: Claim) -> Result<(), PgError> {
        let span =
            tracing::info_span!("payment.hint", event.id = claim.id, event.kind = claim.kind);
        match self.process(&claim).instrument(span).await {
            Ok(outcome) => {
                if !self.inbox.mark_processed(&claim, outcome).await? {
                    tracing::debug!(
                        event.id = claim.id,
                        "the lease expired; another worker processes the event"
                    );
                }
            }
            Err(why) => {
                let why = format!("{:#}", anyhow::Error::from(why));
                tracing::warn!(
                    event.id = claim.id,
                    why,
                    "a webhook event could not be processed; retrying later"
                );
                self.inbox
                    .postpone(&claim, &why, retry_delay(&BACKOFF, claim.attempt))
                    .await?;
            }
        }
        Ok(())
    }

    async fn process(&self, claim: &Claim) -> Result<EventEffect, ProcessingError> {
        match &claim.about {
            WebhookSubject::Payment(id) => {
                let id = ProcessorId(id.clone());
                // Stripe limits the number of reads.
                if self.store.is_recorded(&id, &claim.kind).await? {
                    return Ok(EventEffect::Nothing);
                }
                self.payment(&id).await
            }
            WebhookSubject::Dispute(id) => match self.processor.dispute(id).await {
                Ok(dispute) => self.dispute(&dispute).await,
                Err(Failure::Missing(_)) => Ok(EventEffect::Missing),
                Err(failure) => Err(ProcessingError::Processor(failure)),
            },
            WebhookSubject::Session(id) => match self.checkout.refresh(id).await {
                Ok(true) => Ok(EventEffect::Applied),
                Ok(false) => Ok(EventEffect::Nothing),
                Err(CheckoutError::Processor(Failure::Missing(_))) => Ok(EventEffect::Missing),
                Err(error) => Err(error.into()),
            },
            WebhookSubject::Card(id) => match self.checkout.refresh_card(id).await {
                Ok(true) => Ok(EventEffect::Applied),
                Ok(false) => Ok(EventEffect::Nothing),
                Err(CheckoutError::Processor(Failure::Missing(_))) => Ok(EventEffect::Missing),
                Err(error) => Err(error.into()),
            },
        }
    }

    /// Makes the outstanding steps of the payment's intent due immediately. If there are none,
    /// compares the payment with our records.
    async fn payment(&self, id: &ProcessorId) -> Result<EventEffect, ProcessingError> {
        // Webhooks arrive late and in any order, so the payment is read instead of taken from the
        // event.
        let payment = match self.processor.get(id).await {
            Ok(payment) => payment,
            Err(Failure::Missing(_)) => return Ok(EventEffect::Missing),
            Err(failure) => return Err(ProcessingError::Processor(failure)),
        };
        crash::point("payment.hint.read");
        let Some(intent) = payment.label.and_then(|label| label.purpose.intent()) else {
            return Ok(EventEffect::Nothing);
        };
        if self.store.make_due(intent).await? {
            self.work.notify_one();
            return Ok(EventEffect::Applied);
        }
        let purpose = Some(Purpose::Trip(intent));
        self.reconciler.examine(id, purpose).await?;
        Ok(EventEffect::Nothing)
    }

    async fn dispute(&self, dispute: &Dispute) -> Result<EventEffect, ProcessingError> {
        crash::point("payment.hint.read");
        match self.store.dispute(dispute).await? {
            DisputeEffect::Changed => Ok(EventEffect::Applied),
            DisputeEffect::NotOurs | DisputeEffect::Unchanged => Ok(EventEffect::Nothing),
        }
    }
}

impl LeasedWork for WebhookWorker {
    type Row = Claim;

    const ROWS: &'static str = "webhook events";

    async fn claim(&self, round: Round<'_>) -> anyhow::Result<Vec<Claim>> {
        Ok(self.inbox.claim(round.room, LEASE).await?)
    }

    async fn next_due(&self, _: Round<'_>) -> anyhow::Result<Option<Timestamp>> {
        Ok(self.inbox.next_due().await?)
    }

    async fn handle(&self, claim: Claim) {
        if let Err(error) = self.process_and_record(claim).await {
            tracing::warn!(%error, "cannot record the result of a webhook event; it is retried when its lease expires");
        }
    }
}
