//! Takes over refunds that somebody has made at the processor, for example in Stripe's dashboard.
//! They are then like other refunds of the trip or the debt payment.
//!
//! The caller has read the refund from the processor.

use hexcab_types::{Money, RefundId, Timestamp};
use sqlx::PgConnection;
use uuid::Uuid;

use super::{
    ProcessorReports,
    charges_and_refunds::{self, AnswerTarget},
    intents,
    refunds_and_tips::new_refund,
    writes::apply_event,
};
use crate::{
    cards::{
        self,
        domain::debt_payment::DebtPayment,
        hooks::{insert_debt_refund, lock_debt_payment, new_debt_refund},
    },
    database::{RequestError, StoreError, submit},
    intents::{
        domain::{
            AnswerState, FinalAnswer, Intent, ProcessorId, Refund,
            decide::{Command, decide},
            refund::{self, RefundTerms},
        },
        journal,
    },
    refusal::RequestRefusal,
};

/// A refund that somebody has made at the processor.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ForeignRefund {
    pub id: ProcessorId,
    pub payment: ProcessorId,
    pub amount: Money,
}

impl ProcessorReports {
    /// Records a refund that has succeeded at the processor. It has no effect if the refund is
    /// known. Of `terms`, the operator, the reason and `clawback` count.
    ///
    /// # Errors
    /// Fails if the payment is unknown, or if our records do not allow this refund.
    pub async fn adopt_refund(
        &self,
        foreign: &ForeignRefund,
        terms: &RefundTerms,
    ) -> Result<(), RequestError> {
        let now = self.db.clock.now();
        let id = RefundId::from(Uuid::now_v7());
        self.db
            .in_turn("payment.adopt_refund", |mut tx| async move {
                if let Some(intent) = intents::lock_by_payment(&mut tx, &foreign.payment).await? {
                    return adopt_for_trip(&mut tx, intent, foreign, terms, id, now).await;
                }
                match lock_debt_payment(&mut tx, &foreign.payment).await? {
                    Some(payment) => {
                        adopt_for_debt(&mut tx, &payment, foreign, terms, id, now).await
                    }
                    None => Err(RequestError::NoIntent),
                }
            })
            .await
    }
}

async fn adopt_for_trip(
    conn: &mut PgConnection,
    intent: Intent,
    foreign: &ForeignRefund,
    terms: &RefundTerms,
    id: RefundId,
    now: Timestamp,
) -> Result<(), RequestError> {
    let details_before = charges_and_refunds::fetch(conn, &intent).await?;
    if is_known(&details_before.refunds, foreign) {
        return Ok(());
    }
    let part = refund::adopted_part(
        &intent,
        (&details_before).into(),
        &foreign.payment,
        foreign.amount,
        terms.clawback,
    )
    .map_err(RequestRefusal::from)?;
    let refund = new_refund(id, part, terms, now);
    charges_and_refunds::insert_refund(conn, intent.id, &refund).await?;
    submit(conn, &journal::refund(&intent, &refund, now)).await?;
    let done = done(foreign);
    let command = Command::AnswerRefund(refund.clone(), done.clone());
    let event = decide(&intent, command).map_err(StoreError::from)?;
    let answer = refund.answer.resolve(&done).map_err(StoreError::from)?;
    charges_and_refunds::save_answer(conn, AnswerTarget::Refund(id.uuid()), &answer).await?;
    apply_event(conn, intent, &event, now).await?;
    Ok(())
}

async fn adopt_for_debt(
    conn: &mut PgConnection,
    payment: &DebtPayment,
    foreign: &ForeignRefund,
    terms: &RefundTerms,
    id: RefundId,
    now: Timestamp,
) -> Result<(), RequestError> {
    if is_known(&payment.refunds, foreign) {
        return Ok(());
    }
    let amount = payment
        .refundable(Some(foreign.amount), terms.earlier)
        .map_err(RequestRefusal::from)?;
    let refund = new_debt_refund(id, amount, terms, now);
    insert_debt_refund(conn, payment.id, &refund).await?;
    submit(conn, &cards::journal::refund(payment, &refund, now)).await?;
    let done = done(foreign);
    let answer = refund.answer.resolve(&done).map_err(StoreError::from)?;
    charges_and_refunds::save_answer(conn, AnswerTarget::DebtRefund(id.uuid()), &answer).await?;
    let transfers = cards::journal::refund_answered(payment, &refund, &done, now);
    submit(conn, &transfers.map_err(StoreError::from)?).await?;
    Ok(())
}

fn done(foreign: &ForeignRefund) -> FinalAnswer {
    FinalAnswer::Done {
        processor_id: foreign.id.clone(),
    }
}

fn is_known(refunds: &[Refund], foreign: &ForeignRefund) -> bool {
    refunds
        .iter()
        .any(|refund| refund.answer == AnswerState::Final(done(foreign)))
}
