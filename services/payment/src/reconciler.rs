//! Compares the processor's records with our intents, and our intents with the ledger. A difference
//! is stored as a mismatch, which an operator must resolve.
//!
//! - [`compare`]: compares one payment, refund or dispute; [`finding`]: describes a difference
//! - [`our_records`], [`debt_payments`]: read our side; [`unlisted`]: finds our payments that the
//!   processor's lists do not contain, and steps and holds that make no progress
//! - [`full_comparison`]: compares everything once, [`listed`] each object in the processor's
//!   lists; [`recheck`]: compares a single payment again before a difference is reported
//! - [`mismatches`], [`runs`]: the stored results; [`job`]: the schedule; [`grpc`]: the API for
//!   operators
//!
//! Invariants:
//! - A payment with an unfinished step is never reported. Before a difference counts, the payment
//!   is compared again, and our side must not have changed in the meantime.
//! - A mismatch is closed automatically only after a comparison that no longer finds it.
//! - If the processor or the database could not be read, no mismatch is closed.
//!
//! The reconciler does not correct payments. It only records disputes for which no webhook arrived.

use std::{sync::Arc, time::Duration};

use hexcab_chassis::{Clock, GrpcServer};
use hexcab_ledger::Balance;
use hexcab_pg::{Pg, PgError};
use hexcab_proto::payment::v1::reconciliation_service_server::ReconciliationServiceServer;
use hexcab_telemetry::metrics::{Counter, Gauge, KeyValue};
use uuid::Uuid;

use self::grpc::Reconciliations;
use crate::{
    config::ReconcilerConfig,
    context::Context,
    database::{Database, StoreError},
    intents::{
        domain::{ProcessorId, Purpose},
        hooks::ProcessorReports,
    },
    processor::{Failure, Processor},
};
pub use mismatches::{Mismatch, Mismatches};
pub use runs::{Run, RunCounts, RunStart, Runs};

pub mod adopt;
pub(crate) mod compare;
mod debt_payments;
pub mod finding;
mod full_comparison;
pub(crate) mod grpc;
pub(crate) mod job;
mod listed;
pub mod mismatches;
pub mod our_records;
mod recheck;
pub(crate) mod runs;
pub(crate) mod unlisted;

static OPEN: Gauge = Gauge::new(
    "hexcab.reconciler.mismatches",
    "{mismatch}",
    "Open mismatches between the processor, the intents and the ledger, by kind; must be 0",
);
static RUNS: Counter = Counter::new(
    "hexcab.reconciler.runs",
    "{run}",
    "Comparisons with the processor's records, by result",
);

static HELD: Gauge = Gauge::new(
    "hexcab.money.held",
    "{minor_unit}",
    "Money on hold for trips, by currency, in minor units",
);
static CAPTURED: Gauge = Gauge::new(
    "hexcab.money.captured",
    "{minor_unit}",
    "Money charged to riders since the beginning, by currency, in minor units",
);

static FIRST_DEADLINE: Gauge = Gauge::new(
    "hexcab.disputes.first_deadline",
    "s",
    "Unix time until which the next chargeback must be answered; 0 if none is open",
);

pub(crate) fn start(context: &Context, server: GrpcServer) -> (GrpcServer, Reconciler) {
    let Context { db, tasks, .. } = context;
    let reconciler = Reconciler::new(
        db.pg.clone(),
        db.clone(),
        context.processor.clone(),
        &context.config.reconciler,
        db.clock.clone(),
    );
    reconciler.clone().start_job(tasks);
    let service = Reconciliations::new(reconciler.clone(), tasks.clone());
    (
        server.add(ReconciliationServiceServer::new(service)),
        reconciler,
    )
}

/// Compares the processor's records with ours.
#[derive(Clone)]
pub struct Reconciler {
    books: our_records::Books,
    mismatches: Mismatches,
    runs: Runs,
    store: ProcessorReports,
    processor: Arc<dyn Processor>,
    config: ReconcilerConfig,
    /// Real time.
    clock: Clock,
}

/// Why a comparison did not finish.
#[derive(Debug, thiserror::Error)]
pub enum ReconcileError {
    /// The processor's records could not be read.
    #[error("cannot read the processor's records: {0}")]
    Processor(Failure),
    /// Our records could not be read, or the result could not be stored.
    #[error(transparent)]
    Store(#[from] StoreError),
    /// The comparison made no progress for so long that its lease expired.
    #[error("the lease of the comparison expired")]
    LeaseExpired,
}

impl From<PgError> for ReconcileError {
    fn from(error: PgError) -> Self {
        Self::Store(StoreError::Pg(error))
    }
}

impl From<Failure> for ReconcileError {
    fn from(failure: Failure) -> Self {
        Self::Processor(failure)
    }
}

impl Reconciler {
    /// Creates a reconciler. `city` is the city's clock, which is only used for events; leases and
    /// limits are real time.
    pub fn new(
        pg: Pg,
        store: Database,
        processor: Arc<dyn Processor>,
        config: &ReconcilerConfig,
        city: Clock,
    ) -> Self {
        Self {
            books: our_records::Books::new(pg.clone()),
            mismatches: Mismatches::new(pg.clone(), city),
            runs: Runs::new(pg),
            store: ProcessorReports::new(store),
            processor,
            config: config.clone(),
            clock: Clock::system(),
        }
    }

    pub const fn mismatches(&self) -> &Mismatches {
        &self.mismatches
    }

    pub const fn runs(&self) -> &Runs {
        &self.runs
    }

    /// Compares all records now. Returns `None` if another comparison is running.
    ///
    /// # Errors
    /// Fails if the database request fails. If the comparison does not finish, the returned run
    /// contains the error.
    pub async fn run(&self, id: Uuid) -> Result<Option<Run>, PgError> {
        match self.runs.begin(id).await? {
            RunStart::Started(run) => self.carry_out(&run).await.map(Some),
            RunStart::Existing(run) => Ok(Some(run)),
            RunStart::AnotherRuns => Ok(None),
        }
    }

    /// Carries out a comparison that was started with [`Runs::begin`].
    pub async fn carry_out(&self, run: &Run) -> Result<Run, PgError> {
        let mut tally = RunCounts::default();
        let ended = self.compare_all(run, &mut tally).await;
        let error = ended
            .err()
            .map(|error| format!("{:#}", anyhow::Error::from(error)));
        match &error {
            None => tracing::info!(?tally, "the books were compared"),
            Some(error) => tracing::warn!(error, ?tally, "the books could not be compared"),
        }
        let outcome = if error.is_some() { "failed" } else { "done" };
        RUNS.add(1, &[KeyValue::new("outcome", outcome)]);
        let kept = self.runs.end(run.id, &tally, error.as_deref()).await?;
        self.update_metrics().await;
        Ok(match kept {
            Some(run) => run,
            None => self.runs.get(run.id).await?.unwrap_or_else(|| run.clone()),
        })
    }

    /// Compares a single payment, after a webhook about it.
    ///
    /// # Errors
    /// Fails if the records of either side cannot be read, or the result cannot be stored.
    pub async fn examine(
        &self,
        payment: &ProcessorId,
        purpose: Option<Purpose>,
    ) -> Result<(), ReconcileError> {
        let mut tally = RunCounts::default();
        self.recheck_payment(&payment.0, purpose, &mut tally)
            .await?;
        if tally != RunCounts::default() {
            self.update_metrics().await;
        }
        Ok(())
    }

    /// Updates the metrics: open mismatches, the next deadline of a chargeback, money on hold and
    /// money charged.
    pub async fn update_metrics(&self) {
        match self.books.processor_balances().await {
            Ok(balances) => {
                for Balance {
                    currency, totals, ..
                } in balances
                {
                    let currency = [KeyValue::new("hexcab.currency", currency.code())];
                    HELD.set(totals.debits_pending as f64, &currency);
                    CAPTURED.set(totals.debits_posted as f64, &currency);
                }
            }
            Err(error) => tracing::warn!(%error, "cannot read the balances for the metrics"),
        }
        match self.books.first_deadline().await {
            Ok(deadline) => FIRST_DEADLINE.set(deadline.unwrap_or_default(), &[]),
            Err(error) => {
                tracing::warn!(%error, "cannot read the deadlines of chargebacks for the metrics")
            }
        }
        match self.mismatches.open_by_kind().await {
            Ok(kinds) => {
                for (kind, count) in kinds {
                    let count = u32::try_from(count).unwrap_or(u32::MAX);
                    OPEN.set(count.into(), &[KeyValue::new("kind", kind.as_str())]);
                }
            }
            Err(error) => {
                tracing::warn!(%error, "cannot count the open mismatches for the metrics")
            }
        }
    }

    /// The minimum age of a payment that only the processor knows before it is reported.
    fn grace(&self) -> Duration {
        Duration::from_secs(self.config.grace_s.into())
    }
}
