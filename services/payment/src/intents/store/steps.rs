//! Leases the outstanding steps of intents, and records the processor's results (phase C).

use std::time::Duration;

use hexcab_bus::outbox;
use hexcab_pg::PgError;
use hexcab_types::{ChargeId, Money, Timestamp};
use sqlx::PgConnection;
use tokio::time::Instant;
use uuid::Uuid;

use super::{
    Claim, IntentStore, LeasedStep,
    charges_and_refunds::{self, AnswerTarget},
    intents, work,
};
use crate::{
    database::{StoreError, submit},
    intents::{
        domain::{
            AdditionalCharge, AdditionalChargeKind, AnswerState, Intent, Step,
            decide::{Command, Event, decide},
        },
        events::outgoing,
        journal,
    },
};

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
        loop {
            match self.record_once(claim, command).await {
                Err(StoreError::Pg(PgError::Contended { .. })) if Instant::now() < until => {}
                ended => return ended,
            }
        }
    }

    async fn record_once(&self, claim: &Claim, command: &Command) -> Result<(), StoreError> {
        let now = self.db.clock.now();
        // The id is made outside of the transaction, whose body can run several times.
        let charge_id = ChargeId::from(Uuid::now_v7());
        self.db
            .in_turn("payment.record", |mut tx| async move {
                // This is first, so that a worker that has lost its lease fails before it decides
                // anything.
                work::finish(&mut tx, claim).await?;
                // The intent of the claim can be outdated: the trip may have ended during the call to
                // the processor.
                let before = intents::fetch(&mut tx, claim.intent.id).await?;
                let event = decide(&before, command.clone())?;
                if let Some((target, answer)) = answered(command)? {
                    charges_and_refunds::save_answer(&mut tx, target, &answer).await?;
                }
                let after = apply_event(&mut tx, before, &event, now).await?;
                if let Event::Captured { remainder, .. } = event
                    && remainder.minor > 0
                {
                    let traceparent = claim.traceparent.as_deref();
                    charge_remainder(&mut tx, &after, charge_id, remainder, traceparent, now)
                        .await?;
                }
                Ok(())
            })
            .await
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
        work::finish(&mut *self.db.pg.pool().acquire().await?, claim).await
    }
}

/// Applies an event to an intent: updates its row, submits the ledger transfers and writes the
/// outbox row.
pub async fn apply_event(
    conn: &mut PgConnection,
    before: Intent,
    event: &Event,
    now: Timestamp,
) -> Result<Intent, StoreError> {
    let group = journal::of_event(&before, event, now)?;
    let after = Intent {
        updated_at: now,
        ..before.clone().apply(event)
    };
    if after.state == before.state && after.version == before.version {
        // An unknown result that is still unknown changes nothing.
        return Ok(before);
    }
    intents::save(conn, &before, &after).await?;
    submit(conn, &group).await?;
    if let Some(message) = outgoing::of_intent(&after, event, now) {
        outbox::append(conn, &message).await?;
    }
    Ok(after)
}
