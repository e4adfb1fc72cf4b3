//! Holds and tips that a rider has to confirm for their bank (3-D Secure). All times are real time
//! from the database's clock.

use std::time::Duration;

use hexcab_types::Timestamp;

use super::{
    Claim, IntentStore,
    charges_and_refunds::{self, AnswerTarget},
    intents, work,
    writes::apply_event,
};
use crate::{
    database::StoreError,
    intents::domain::{
        AdditionalCharge, Step,
        decide::{Command, decide},
    },
};

impl IntentStore {
    /// Stores that the rider has to confirm a hold or a tip, and schedules the next check after
    /// `delay`. Returns false if the time for the confirmation is over; then nothing is stored.
    ///
    /// # Errors
    /// Fails if the lease expired or the database request fails.
    pub async fn await_confirmation(
        &self,
        claim: &Claim,
        url: &str,
        delay: Duration,
    ) -> Result<bool, StoreError> {
        match &claim.step {
            Step::Charge(charge) => {
                self.await_confirmation_of_charge(claim, charge, url, delay)
                    .await
            }
            Step::Hold(_) | Step::Refund(_) => {
                self.await_confirmation_of_hold(claim, url, delay).await
            }
        }
    }

    async fn await_confirmation_of_hold(
        &self,
        claim: &Claim,
        url: &str,
        delay: Duration,
    ) -> Result<bool, StoreError> {
        let now = self.db.clock.now();
        let within_s = self.db.rules.confirm_within.as_secs_f64();
        self.db
            .pg
            .serializable("payment.await_confirmation", |mut tx| async move {
                let intent = claim.intent.id.uuid();
                let is_over: Option<bool> = sqlx::query_scalar(
                    "SELECT expires_at <= now() FROM confirmations WHERE intent = $1",
                )
                .bind(intent)
                .fetch_optional(&mut *tx)
                .await?;
                if is_over == Some(true) {
                    return Ok(false);
                }
                work::postpone(&mut tx, claim, "the rider has to confirm the hold", delay).await?;
                // Only the first check sets the deadline and publishes the event. Later checks must
                // not extend it.
                if is_over.is_none() {
                    let until: Timestamp = sqlx::query_scalar(
                        "INSERT INTO confirmations (intent, url, expires_at)
                         VALUES ($1, $2, now() + $3 * interval '1 second') RETURNING expires_at",
                    )
                    .bind(intent)
                    .bind(url)
                    .bind(within_s)
                    .fetch_one(&mut *tx)
                    .await?;
                    let before = intents::fetch(&mut tx, claim.intent.id).await?;
                    let url = url.to_owned();
                    let event = decide(&before, Command::RequireConfirmation { url, until })?;
                    apply_event(&mut tx, before, &event, now).await?;
                }
                Ok(true)
            })
            .await
    }

    /// The rider is in the app when they tip, so there is no event that notifies them.
    async fn await_confirmation_of_charge(
        &self,
        claim: &Claim,
        charge: &AdditionalCharge,
        url: &str,
        delay: Duration,
    ) -> Result<bool, StoreError> {
        let within_s = self.db.rules.confirm_within.as_secs_f64();
        self.db
            .pg
            .serializable("payment.await_tip_confirmation", |mut tx| async move {
                let is_over: Option<bool> = sqlx::query_scalar(
                    "SELECT expires_at <= now() FROM charge_confirmations WHERE extra = $1",
                )
                .bind(charge.id.uuid())
                .fetch_optional(&mut *tx)
                .await?;
                if is_over == Some(true) {
                    return Ok(false);
                }
                work::postpone(&mut tx, claim, "the rider has to confirm the tip", delay).await?;
                if is_over.is_none() {
                    sqlx::query(
                        "INSERT INTO charge_confirmations (extra, url, expires_at)
                         VALUES ($1, $2, now() + $3 * interval '1 second')",
                    )
                    .bind(charge.id.uuid())
                    .bind(url)
                    .bind(within_s)
                    .execute(&mut *tx)
                    .await?;
                    let target = AnswerTarget::AdditionalCharge(charge.id.uuid());
                    let answer = charge.answer.mark_unknown()?;
                    charges_and_refunds::save_answer(&mut tx, target, &answer).await?;
                }
                Ok(true)
            })
            .await
    }
}
