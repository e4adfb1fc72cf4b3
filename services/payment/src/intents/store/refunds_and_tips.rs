//! Refunds and tips that people request (phase A). One transaction decides the request, writes the
//! pending ledger transfers and the work, and stores the answer under the request id. The processor
//! is not called here.

use hexcab_types::{ChargeId, Money, RefundId, RequestKey, RiderId, TripId};
use sqlx::PgConnection;
use uuid::Uuid;

use super::{
    IntentStore,
    charges_and_refunds::{self, IntentDetails},
    intents, work,
};
use crate::{
    cards::hooks::can_pay_tip,
    database::{RequestError, StoreError, requests, submit},
    intents::{
        crash,
        domain::{
            AdditionalCharge, AdditionalChargeKind, AnswerState, Intent, Refund, Step, StepKind,
            refund::{self, PaymentHistory, RefundPart, RefundTerms},
            tip::{self, TipRefusal},
        },
        journal,
    },
};

impl IntentStore {
    /// Starts a refund of a trip. A repeated request returns the refunds of the first one.
    ///
    /// # Errors
    /// See [`RequestError`]. Final refusals are stored as the answer to the request.
    pub async fn refund(
        &self,
        key: &RequestKey,
        trip: TripId,
        terms: &RefundTerms,
    ) -> Result<Vec<Refund>, RequestError> {
        let now = self.db.clock.now();
        // A refund has at most two parts: one from the captured hold and one from the remainder.
        let ids = [Uuid::now_v7(), Uuid::now_v7()];
        let current_trace = hexcab_telemetry::current_traceparent();
        let traceparent = current_trace.as_deref();
        let answer = self
            .db
            .pg
            .idempotent("payment.refund", |mut tx| async move {
                let intent = intents::lock_by_trip(&mut tx, trip)
                    .await?
                    .ok_or(RequestError::NoIntent)?;
                let details_before = charges_and_refunds::fetch(&mut tx, &intent).await?;
                if !requests::claim(&mut tx, key, now).await? {
                    let created = requests::replay(&mut tx, key).await?;
                    return Ok(created.map(|created| refunds_of(details_before, &created)));
                }
                let parts = match refund::parts(&intent, (&details_before).into(), terms) {
                    Ok(parts) => parts,
                    Err(refusal) => return requests::refuse(&mut tx, key, refusal).await,
                };
                let refunds: Vec<Refund> = parts
                    .into_iter()
                    .zip(ids)
                    .map(|(part, id)| new_refund(id.into(), part, terms, now))
                    .collect();
                for refund in &refunds {
                    begin_refund(&mut tx, &intent, refund, traceparent).await?;
                }
                let ids: Vec<Uuid> = refunds.iter().map(|refund| refund.id.uuid()).collect();
                requests::store_created(&mut tx, key, &ids).await?;
                Ok(Ok(refunds))
            })
            .await?;
        crash::point(StepKind::Refund, crash::CrashPoint::Noted);
        // A refusal is the inner error, so that the transaction commits and stores it as the
        // answer.
        Ok(answer?)
    }

    /// Starts the charge for a tip. A repeated request returns the tip of the first one.
    ///
    /// # Errors
    /// See [`RequestError`]. Final refusals are stored as the answer to the request.
    pub async fn tip(
        &self,
        key: &RequestKey,
        trip: TripId,
        rider: RiderId,
        amount: Money,
    ) -> Result<AdditionalCharge, RequestError> {
        let now = self.db.clock.now();
        let id = ChargeId::from(Uuid::now_v7());
        let current_trace = hexcab_telemetry::current_traceparent();
        let traceparent = current_trace.as_deref();
        let rules = self.db.rules.tip;
        let answer = self
            .db
            .pg
            .idempotent("payment.tip", |mut tx| async move {
                let intent = intents::lock_by_trip(&mut tx, trip)
                    .await?
                    .ok_or(RequestError::NoIntent)?;
                let details_before = charges_and_refunds::fetch(&mut tx, &intent).await?;
                if !requests::claim(&mut tx, key, now).await? {
                    let created = requests::replay(&mut tx, key).await?;
                    return Ok(match created {
                        Ok(created) => Ok(tip_of(details_before, &created)?),
                        Err(refusal) => Err(refusal),
                    });
                }
                let driver = match tip::tip(
                    &intent,
                    &details_before.additional_charges,
                    rider,
                    amount,
                    rules,
                    now,
                ) {
                    Ok(driver) => driver,
                    Err(refusal) => return requests::refuse(&mut tx, key, refusal).await,
                };
                if !can_pay_tip(&mut tx, &intent).await? {
                    return requests::refuse(&mut tx, key, TipRefusal::NoCard).await;
                }
                let tip = AdditionalCharge {
                    id,
                    kind: AdditionalChargeKind::Tip { driver },
                    amount,
                    answer: AnswerState::Awaited,
                    created_at: now,
                };
                begin_tip(&mut tx, &intent, &tip, traceparent, now).await?;
                requests::store_created(&mut tx, key, &[tip.id.uuid()]).await?;
                Ok(Ok(tip))
            })
            .await?;
        crash::point(StepKind::Tip, crash::CrashPoint::Noted);
        Ok(answer?)
    }
}

impl<'a> From<&'a IntentDetails> for PaymentHistory<'a> {
    fn from(details: &'a IntentDetails) -> Self {
        Self {
            additional_charges: &details.additional_charges,
            refunds: &details.refunds,
            disputes: &details.disputes,
        }
    }
}

pub(super) async fn begin_refund(
    conn: &mut PgConnection,
    intent: &Intent,
    refund: &Refund,
    traceparent: Option<&str>,
) -> Result<(), StoreError> {
    charges_and_refunds::insert_refund(conn, intent.id, refund).await?;
    submit(conn, &journal::refund(intent, refund, refund.created_at)).await?;
    work::add(conn, intent.id, &Step::Refund(refund.clone()), traceparent).await?;
    Ok(())
}

async fn begin_tip(
    conn: &mut PgConnection,
    intent: &Intent,
    tip: &AdditionalCharge,
    traceparent: Option<&str>,
    now: hexcab_types::Timestamp,
) -> Result<(), StoreError> {
    charges_and_refunds::insert_additional_charge(conn, intent.id, tip).await?;
    submit(conn, &journal::additional_charge(intent, tip, now)).await?;
    work::add(conn, intent.id, &Step::Charge(tip.clone()), traceparent).await?;
    Ok(())
}

pub(super) fn new_refund(
    id: RefundId,
    part: RefundPart,
    terms: &RefundTerms,
    now: hexcab_types::Timestamp,
) -> Refund {
    Refund {
        id,
        source: part.source,
        amount: part.amount,
        driver_part: part.driver_part,
        tax_part: part.tax_part,
        clawback: terms.clawback,
        reason: terms.reason.clone(),
        operator: terms.operator,
        answer: AnswerState::Awaited,
        created_at: now,
    }
}

/// Returns the refunds that an earlier request created, in their initial state.
fn refunds_of(details: IntentDetails, created: &[Uuid]) -> Vec<Refund> {
    details
        .refunds
        .into_iter()
        .filter(|refund| created.contains(&refund.id.uuid()))
        .map(|refund| Refund {
            answer: AnswerState::Awaited,
            ..refund
        })
        .collect()
}

/// Returns the tip that an earlier request created, in its initial state.
fn tip_of(details: IntentDetails, created: &[Uuid]) -> Result<AdditionalCharge, StoreError> {
    details
        .additional_charges
        .into_iter()
        .find(|additional_charge| created.contains(&additional_charge.id.uuid()))
        .map(|tip| AdditionalCharge {
            answer: AnswerState::Awaited,
            ..tip
        })
        .ok_or_else(|| StoreError::Unreadable(format!("tip {created:?}")))
}
