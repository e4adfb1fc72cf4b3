//! Carries out outstanding payment steps. A worker leases a step, calls the processor outside of
//! any transaction (phase B), and records the result (phase C). If an earlier attempt of the step
//! was started, the worker first asks the processor for its result. This also completes steps of
//! workers that crashed.
//!
//! Invariants:
//! - All attempts of a step use the same idempotency key, until the processor rejects the request
//!   as invalid and confirms that it did nothing.
//! - An unknown result is never treated as a refusal.
//! - If a result cannot be recorded, the next attempt asks the processor for it again.
//!
//! [`super::domain::plan`] decides what a response of the processor means.

mod lost_period;
mod recorder;

use std::{ops::RangeInclusive, sync::Arc, time::Duration};

use hexcab_chassis::Clock;
use hexcab_pg::leased::{LeasedWork, Round, Runner, retry_delay};
use hexcab_stripe::card;
use hexcab_types::Timestamp;
use tokio::sync::{Notify, OnceCell, Semaphore};
use tokio_util::sync::CancellationToken;
use tracing::{Instrument as _, Span};

use self::{lost_period::LostPeriod, recorder::Recorder};
use super::{
    crash,
    domain::{
        FinalAnswer, ProcessorId, Purpose,
        decide::Command,
        plan::{self, NextAction, ProcessorCall, ProcessorResult},
    },
    store::{Claim, IntentStore, LeasedStep},
};
use crate::{
    database::{Database, StoreError},
    processor::{PaymentRequest, Processor, RefundRequest},
};

const BACKOFF: RangeInclusive<Duration> = Duration::from_millis(100)..=Duration::from_secs(30);
/// The delay before the next check when the processor reports that the operation is still pending,
/// which can take days.
const PENDING_CHECK_DELAY: Duration = Duration::from_secs(300);
/// The delay before the next check when the rider has to confirm a hold or a tip. A webhook usually
/// reports it earlier.
const CONFIRMATION_CHECK_DELAY: Duration = Duration::from_secs(10);
/// The decline code for a hold or a tip that the rider did not confirm in time.
pub(super) const NOT_CONFIRMED: &str = "not_confirmed";
/// The maximum difference that is assumed between the processor's clock and the database's clock.
const CLOCK_SKEW_MAX: Duration = Duration::from_secs(60);
/// How often the database is checked for steps of processes that stopped before they could carry
/// them out.
const IDLE_POLL_INTERVAL: Duration = Duration::from_secs(5);
/// How many leased steps are read at the same time. After an outage all workers get a step at once,
/// and would take every connection to Postgres from the requests of riders.
const READS_AT_ONCE: usize = 4;

#[derive(Clone)]
pub struct Worker {
    store: IntentStore,
    recorder: Arc<Recorder>,
    processor: Arc<dyn Processor>,
    wake: Arc<Notify>,
    reads: Arc<Semaphore>,
    lost_period: Arc<OnceCell<LostPeriod>>,
}

impl Worker {
    /// Creates a worker that looks for due steps whenever `wake` is notified.
    pub fn new(store: Database, processor: Arc<dyn Processor>, wake: Arc<Notify>) -> Self {
        let store = IntentStore::new(store);
        Self {
            recorder: Arc::new(Recorder::new(store.clone())),
            store,
            processor,
            wake,
            reads: Arc::new(Semaphore::new(READS_AT_ONCE)),
            lost_period: Arc::default(),
        }
    }

    /// Carries out steps until `shutdown` is cancelled. Steps in progress are completed first.
    pub async fn run(
        self,
        at_once: u32,
        pause_min: Duration,
        shutdown: CancellationToken,
    ) -> anyhow::Result<()> {
        let runner = Runner {
            at_once,
            pause_min,
            poll_interval: IDLE_POLL_INTERVAL,
            clock: Clock::system(),
            wake: self.wake.clone(),
        };
        runner.run(&self, &shutdown).await;
        Ok(())
    }

    /// Carries out one step. Returns false if no step is due.
    ///
    /// # Errors
    /// Fails if the database request for the next step fails.
    pub async fn work_once(&self) -> Result<bool, StoreError> {
        let Some(claim) = self.store.claim().await? else {
            return Ok(false);
        };
        self.carry_out_traced(claim).await;
        Ok(true)
    }

    async fn read(&self, step: LeasedStep) -> Result<Claim, StoreError> {
        let _permit = self.reads.acquire().await.expect("it is never closed");
        self.store.read_step(step).await
    }

    async fn carry_out_traced(&self, claim: Claim) {
        let span = span(&claim);
        if let Some(parent) = &claim.traceparent {
            hexcab_telemetry::set_parent(&span, parent);
        }
        self.carry_out(&claim).instrument(span).await;
    }

    async fn carry_out(&self, claim: &Claim) {
        crash::point(claim.step.kind(), crash::CrashPoint::Claimed);
        // From the second attempt on, the processor may have placed the hold, so it cannot be
        // skipped.
        let next = if claim.attempt == 1 && plan::is_needless(&claim.intent, &claim.step) {
            NextAction::Close
        } else {
            plan::next(&claim.intent, &claim.step)
        };
        let recorded = match next {
            NextAction::Call(call) => self.call(claim, &call).await,
            NextAction::Record(command) => self.recorder.record(claim, &command).await,
            NextAction::Close => self.store.close(claim).await,
            NextAction::Stuck => {
                self.retry_after_error(claim, "this step is not possible in the intent's state")
                    .await
            }
        };
        crash::point(claim.step.kind(), crash::CrashPoint::Recorded);
        match recorded {
            Ok(()) => {}
            Err(StoreError::LeaseLost) => {
                tracing::warn!("the lease expired; another worker completes this step")
            }
            Err(error) => self.recording_failed(claim, error).await,
        }
    }

    /// Phases B and C: calls the processor and records the result.
    async fn call(&self, claim: &Claim, call: &ProcessorCall) -> Result<(), StoreError> {
        let result = self.query_or_send(claim, call).await;
        crash::point(claim.step.kind(), crash::CrashPoint::Answered);
        match result {
            ProcessorResult::Known(command) => {
                tracing::info!(?command, "the processor responded");
                self.recorder.record(claim, &command).await
            }
            ProcessorResult::Lost(why) => {
                tracing::warn!(
                    why,
                    "no clear response from the processor; its state will be queried"
                );
                self.store
                    .record_unknown(claim, &why, retry_delay(&BACKOFF, claim.attempt))
                    .await
            }
            ProcessorResult::Unconfirmed { payment, url } => {
                let delay = CONFIRMATION_CHECK_DELAY;
                if self.store.await_confirmation(claim, &url, delay).await? {
                    return Ok(());
                }
                self.give_up_confirmation(claim, call, &payment).await
            }
            ProcessorResult::Pending(why) => {
                tracing::info!(
                    why,
                    "the processor has not finished the operation; checking again later"
                );
                self.store
                    .record_unknown(claim, &why, PENDING_CHECK_DELAY)
                    .await
            }
            ProcessorResult::NotYet => {
                self.retry_after_error(
                    claim,
                    "the processor accepted the request but did not carry it out",
                )
                .await
            }
            // Only `reject` changes the idempotency key. With the old key, the processor would
            // repeat its rejection.
            ProcessorResult::Rejected(why) => {
                self.report(claim, &why);
                self.store
                    .reject(claim, &why, retry_delay(&BACKOFF, claim.attempt))
                    .await
            }
            ProcessorResult::Wrong(why) => self.retry_after_error(claim, &why).await,
        }
    }

    /// Cancels a hold or a tip that the rider did not confirm in time. If they confirm it at this
    /// moment, it is released.
    async fn give_up_confirmation(
        &self,
        claim: &Claim,
        call: &ProcessorCall,
        payment: &ProcessorId,
    ) -> Result<(), StoreError> {
        // The key of the step belongs to the request for the payment, and the processor refuses a
        // key that comes with other parameters.
        let key = format!("{}.unconfirmed", claim.key());
        let canceled = self.processor.cancel(&key, payment).await;
        let result = call.of_payment(canceled);
        let code = NOT_CONFIRMED.to_owned();
        let declined = if let ProcessorResult::Known(Command::DeclineHold { .. }) = result {
            Some(Command::DeclineHold { code })
        } else if let ProcessorResult::Known(Command::AnswerCharge(
            charge,
            FinalAnswer::Refused { .. },
        )) = &result
        {
            let refused = FinalAnswer::Refused { code };
            Some(Command::AnswerCharge(charge.clone(), refused))
        } else {
            None
        };
        if let Some(declined) = declined {
            tracing::info!("the rider did not confirm the payment in time");
            return self.recorder.record(claim, &declined).await;
        }
        let why = format!("the unconfirmed payment could not be cancelled: {result:?}");
        self.store
            .record_unknown(claim, &why, retry_delay(&BACKOFF, claim.attempt))
            .await
    }

    /// Asks the processor for the result of an earlier attempt, and sends the request if there was
    /// none.
    async fn query_or_send(&self, claim: &Claim, call: &ProcessorCall) -> ProcessorResult {
        match self.replay(claim, call).await {
            Ok(ProcessorResult::NotYet) => {}
            Ok(replayed) => return replayed,
            Err(error) => {
                return ProcessorResult::Lost(format!(
                    "cannot tell what happened before a restore: {error:#}"
                ));
            }
        }
        if claim.attempt > 1 {
            let earlier = self.query(claim, call).await;
            // The query was rejected, not the payment request, so nothing is known about the
            // payment.
            if let ProcessorResult::Rejected(why) = earlier {
                return ProcessorResult::Wrong(why);
            }
            if earlier != ProcessorResult::NotYet {
                return earlier;
            }
        }
        self.send(claim, &claim.request_key(), call).await
    }

    async fn query(&self, claim: &Claim, call: &ProcessorCall) -> ProcessorResult {
        let key = &claim.key();
        let found = match call {
            ProcessorCall::Hold { .. } | ProcessorCall::Charge(_) => {
                // `begun_at` is from the database's clock, but the processor filters by its own.
                let since = claim.begun_at - CLOCK_SKEW_MAX;
                let card = claim.card.as_ref();
                self.processor.find(key, since, card).await.transpose()
            }
            ProcessorCall::IncrementAuthorization { id, .. }
            | ProcessorCall::Capture { id, .. }
            | ProcessorCall::Void { id } => Some(self.processor.get(id).await),
            ProcessorCall::Refund { payment, .. } => {
                let found = self.processor.find_refund(payment, key).await.transpose();
                return found.map_or(ProcessorResult::NotYet, |answer| call.of_refund(answer));
            }
        };
        found.map_or(ProcessorResult::NotYet, |answer| call.of_payment(answer))
    }

    async fn send(&self, claim: &Claim, key: &str, call: &ProcessorCall) -> ProcessorResult {
        let intent = &claim.intent;
        let request = |amount| PaymentRequest {
            intent: intent.id,
            trip: intent.trip,
            rider: intent.rider,
            card: claim.card.clone(),
            is_rider_present: claim.is_rider_present,
            amount,
        };
        let answer = match call {
            ProcessorCall::Hold { amount } => self.processor.hold(key, &request(*amount)).await,
            ProcessorCall::Charge(charge) => {
                self.processor.charge(key, &request(charge.amount)).await
            }
            ProcessorCall::IncrementAuthorization { id, to } => {
                self.processor.increment_authorization(key, id, *to).await
            }
            // The processor refuses a capture below its minimum charge, so the hold is released.
            ProcessorCall::Capture { id, amount } if card::is_too_small(*amount) => {
                self.processor.cancel(key, id).await
            }
            ProcessorCall::Capture { id, amount } => self.processor.capture(key, id, *amount).await,
            ProcessorCall::Void { id } => self.processor.cancel(key, id).await,
            ProcessorCall::Refund { refund, payment } => {
                let request = RefundRequest {
                    payment: payment.clone(),
                    purpose: Purpose::Trip(intent.id),
                    amount: refund.amount,
                };
                return call.of_refund(self.processor.refund(key, &request).await);
            }
        };
        call.of_payment(answer)
    }

    /// Logs the problem for an engineer and retries the step later, when it may be fixed.
    async fn retry_after_error(&self, claim: &Claim, why: &str) -> Result<(), StoreError> {
        self.report(claim, why);
        self.store
            .postpone(claim, why, retry_delay(&BACKOFF, claim.attempt))
            .await
    }

    fn report(&self, claim: &Claim, why: &str) {
        Span::current().record("otel.status_code", "ERROR");
        tracing::error!(intent.id = %claim.intent.id, step = claim.step.kind().as_str(), why, "a payment step failed and needs attention");
    }

    /// Handles a result that could not be recorded. The step is retried soon and begins with a
    /// query to the processor. If the retry cannot be scheduled either, another worker takes over
    /// when the lease expires.
    async fn recording_failed(&self, claim: &Claim, error: StoreError) {
        Span::current().record("otel.status_code", "ERROR");
        let error = format!("{:#}", anyhow::Error::from(error));
        tracing::error!(intent.id = %claim.intent.id, error, "the result of a payment step could not be recorded; retrying");
        if let Err(error) = self
            .store
            .postpone(claim, &error, retry_delay(&BACKOFF, claim.attempt))
            .await
        {
            tracing::warn!(error = %error, "the retry could not be scheduled; it starts when the lease expires");
        }
    }
}

impl LeasedWork for Worker {
    type Row = LeasedStep;

    const ROWS: &'static str = "payment steps";

    async fn claim(&self, round: Round<'_>) -> anyhow::Result<Vec<LeasedStep>> {
        Ok(self.store.lease_steps(round.room).await?)
    }

    async fn next_due(&self, _: Round<'_>) -> anyhow::Result<Option<Timestamp>> {
        Ok(self.store.next_step_due().await?)
    }

    async fn handle(&self, step: LeasedStep) {
        // The intent is read here and not in the claim, so that the reads of several steps overlap.
        match self.read(step).await {
            Ok(claim) => self.carry_out_traced(claim).await,
            Err(error) => tracing::warn!(
                error = format!("{:#}", anyhow::Error::from(error)),
                "cannot read a payment step; it is retried when its lease expires"
            ),
        }
    }
}

fn span(claim: &Claim) -> Span {
    let step = claim.step.kind().as_str();
    tracing::info_span!(
        "payment.step",
        otel.name = %format!("payment.{step}"),
        otel.status_code = tracing::field::Empty,
        hexcab.trip.id = %claim.intent.trip,
        hexcab.intent.id = %claim.intent.id,
        hexcab.payment.attempt = claim.attempt,
    )
}
