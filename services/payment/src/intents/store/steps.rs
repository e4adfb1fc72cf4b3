//! Leases the outstanding steps of intents, and records the processor's results (phase C).

use std::{slice, time::Duration};

use hexcab_pg::{PgError, column};
use hexcab_types::{ChargeId, Money, Timestamp, TripId};
use sqlx::PgConnection;
use tokio::time::Instant;
use tracing::Span;
use uuid::Uuid;

use super::{
    Claim, IntentStore, LeasedStep,
    charges_and_refunds::{self, AnswerTarget},
    intents, work,
    writes::{Writes, apply_event},
};
use crate::{
    database::{StoreError, submit},
    intents::{
        domain::{
            AdditionalCharge, AdditionalChargeKind, AnswerState, Intent, Step,
            decide::{Command, Event, decide},
        },
        journal,
    },
};

/// What the processor has responded to a step.
pub(crate) struct StepResult {
    claim: Claim,
    command: Command,
    /// The event belongs to the trace of this step, whichever task writes it.
    span: Span,
    /// It is made outside of the transaction, whose body can run several times.
    remainder_id: ChargeId,
}

impl StepResult {
    pub fn new(claim: &Claim, command: &Command) -> Self {
        Self {
            claim: claim.clone(),
            command: command.clone(),
            span: Span::current(),
            remainder_id: Uuid::now_v7().into(),
        }
    }

    async fn apply(
        &self,
        conn: &mut PgConnection,
        writes: &mut Writes,
        before: Intent,
        now: Timestamp,
    ) -> Result<(), StoreError> {
        let event = decide(&before, self.command.clone())?;
        if let Some((target, answer)) = answered(&self.command)? {
            charges_and_refunds::save_answer(conn, target, &answer).await?;
        }
        let after = self
            .span
            .in_scope(|| writes.apply_event(before, &event, now))?;
        if let Event::Captured { remainder, .. } = event
            && remainder.minor > 0
        {
            writes.flush(conn).await?;
            let traceparent = self.claim.traceparent.as_deref();
            charge_remainder(conn, &after, self.remainder_id, remainder, traceparent, now).await?;
        }
        Ok(())
    }
}

/// Creates an additional charge for the part of the trip's price that exceeds the hold.
pub async fn charge_remainder(
    conn: &mut PgConnection,
    intent: &Intent,
    id: ChargeId,
    amount: Money,
    traceparent: Option<&str>,
    now: Timestamp,
) -> Result<(), StoreError> {
    let remainder = AdditionalCharge {
        id,
        kind: AdditionalChargeKind::Remainder,
        amount,
        answer: AnswerState::Awaited,
        created_at: now,
    };
    charges_and_refunds::insert_additional_charge(conn, intent.id, &remainder).await?;
    submit(conn, &journal::additional_charge(intent, &remainder, now)).await?;
    work::add(conn, intent.id, &Step::Charge(remainder), traceparent).await?;
    Ok(())
}

/// Returns the charge or refund that the processor answered, and its new state.
pub fn answered(command: &Command) -> Result<Option<(AnswerTarget, AnswerState)>, StoreError> {
    Ok(match command {
        Command::AnswerCharge(charge, final_answer) => Some((
            AnswerTarget::AdditionalCharge(charge.id.uuid()),
            charge.answer.resolve(final_answer)?,
        )),
        Command::AnswerRefund(refund, final_answer) => Some((
            AnswerTarget::Refund(refund.id.uuid()),
            refund.answer.resolve(final_answer)?,
        )),
        Command::PlaceHold { .. }
        | Command::DeclineHold { .. }
        | Command::RequireConfirmation { .. }
        | Command::IncrementAuthorization { .. }
        | Command::DeclineIncrement { .. }
        | Command::Capture { .. }
        | Command::FailCapture { .. }
        | Command::Void
        | Command::LoseAnswer(_)
        | Command::CollectInCar
        | Command::Bill { .. }
        | Command::Owe
        // `returned_refunds` stores it.
        | Command::ReturnRefund { .. } => None,
    })
}

impl IntentStore {
    /// Leases the steps that have been due longest.
    pub async fn lease_steps(&self, most: i64) -> Result<Vec<LeasedStep>, PgError> {
        work::lease(self.db.pg.pool(), most, self.db.rules.lease).await
    }

    pub async fn read_step(&self, step: LeasedStep) -> Result<Claim, StoreError> {
        work::read(self.db.pg.pool(), step).await
    }

    /// Leases and reads one step, if one is due.
    pub async fn claim(&self) -> Result<Option<Claim>, StoreError> {
        match self.lease_steps(1).await?.pop() {
            Some(step) => self.read_step(step).await.map(Some),
            None => Ok(None),
        }
    }

    /// When a step becomes due, in real time. `None` if none is outstanding.
    pub async fn next_step_due(&self) -> Result<Option<Timestamp>, PgError> {
        work::next_due(self.db.pg.pool()).await
    }

    /// Phase C: stores the result of a step, its ledger transfers and its event, and completes the
    /// step. After serialization failures this is repeated for up to half of the lease, because
    /// that is faster than returning the step and asking the processor again.
    ///
    /// # Errors
    /// Fails if the lease expired, the result does not fit the intent's state, or the database
    /// request fails.
    pub async fn record(&self, claim: &Claim, command: &Command) -> Result<(), StoreError> {
        let until = Instant::now() + self.db.rules.lease / 2;
        let result = StepResult::new(claim, command);
        loop {
            match self.record_together(slice::from_ref(&result)).await {
                Err(StoreError::Pg(PgError::Contended { .. })) if Instant::now() < until => {}
                ended => return ended,
            }
        }
    }

    /// Phase C for all of these steps, or for none.
    pub(crate) async fn record_together(&self, results: &[StepResult]) -> Result<(), StoreError> {
        let now = self.db.clock.now();
        let claims = &column(results, |result| &result.claim);
        self.db
            .in_turn("payment.record", |mut tx| async move {
                // This is first, so that a worker that has lost its lease fails before it decides
                // anything.
                work::finish(&mut tx, claims).await?;
                // The intent of a claim can be outdated: the trip may have ended during the call to
                // the processor.
                let ids = column(claims, |claim| claim.intent.id);
                let mut writes = Writes::default();
                for intent in intents::by_ids(&mut tx, &ids).await? {
                    let result = results
                        .iter()
                        .find(|result| result.claim.intent.id == intent.id)
                        .expect("the intents of the results were read");
                    result.apply(&mut tx, &mut writes, intent, now).await?;
                }
                writes.flush(&mut tx).await
            })
            .await
    }

    /// Lets the holds of these trips, which have a driver, overtake the others that wait.
    pub(crate) async fn prioritize_holds(&self, trips: &[TripId]) -> Result<(), PgError> {
        work::prioritize_holds(self.db.pg.pool(), trips).await
    }

    /// Phase C without a clear response: the step's result is unknown. The processor is asked for
    /// it after `delay`.
    ///
    /// # Errors
    /// Fails if the lease expired or the database request fails.
    pub async fn record_unknown(
        &self,
        claim: &Claim,
        why: &str,
        delay: Duration,
    ) -> Result<(), StoreError> {
        let now = self.db.clock.now();
        self.db
            .in_turn("payment.lose", |mut tx| async move {
                work::postpone(&mut tx, claim, why, delay).await?;
                let before = intents::fetch(&mut tx, claim.intent.id).await?;
                match &claim.step {
                    Step::Hold(step) => {
                        let event = decide(&before, Command::LoseAnswer(*step))?;
                        apply_event(&mut tx, before, &event, now).await?;
                    }
                    Step::Charge(charge) => {
                        let target = AnswerTarget::AdditionalCharge(charge.id.uuid());
                        let answer = charge.answer.mark_unknown()?;
                        charges_and_refunds::save_answer(&mut tx, target, &answer).await?;
                    }
                    Step::Refund(refund) => {
                        let target = AnswerTarget::Refund(refund.id.uuid());
                        let answer = refund.answer.mark_unknown()?;
                        charges_and_refunds::save_answer(&mut tx, target, &answer).await?;
                    }
                }
                Ok(())
            })
            .await
    }

    /// Schedules another attempt of the step after `delay`, without changing the intent.
    ///
    /// # Errors
    /// Fails if the lease expired or the database request fails.
    pub async fn postpone(
        &self,
        claim: &Claim,
        why: &str,
        delay: Duration,
    ) -> Result<(), StoreError> {
        work::postpone(&mut *self.db.pg.pool().acquire().await?, claim, why, delay).await
    }

    /// Schedules another attempt after the processor rejected the request as invalid. The next
    /// request uses a new idempotency key.
    ///
    /// # Errors
    /// Fails if the lease expired or the database request fails.
    pub async fn reject(
        &self,
        claim: &Claim,
        why: &str,
        delay: Duration,
    ) -> Result<(), StoreError> {
        let connection = &mut *self.db.pg.pool().acquire().await?;
        work::reject(connection, claim).await?;
        work::postpone(connection, claim, why, delay).await
    }

    /// Completes a step that requires no action.
    ///
    /// # Errors
    /// Fails if the lease expired or the database request fails.
    pub async fn close(&self, claim: &Claim) -> Result<(), StoreError> {
        work::finish(&mut *self.db.pg.pool().acquire().await?, &[claim]).await
    }
}
