//! Refunds that had succeeded, and that the rider's bank returns days later, for example because
//! the card was closed. The rider has not got the money, so everything that followed from the
//! refund is reversed.
//!
//! The caller has read the refund from the processor.

use hexcab_types::Timestamp;
use sqlx::PgConnection;

use super::{
    ProcessorReports,
    charges_and_refunds::{self, AnswerTarget},
    intents,
    writes::apply_event,
};
use crate::{
    cards::{domain::debt_payment::DebtPayment, hooks::lock_debt_payment, journal},
    database::{StoreError, submit},
    intents::domain::{
        AnswerState, FinalAnswer, Intent, ProcessorId, Refund,
        decide::{Command, decide},
    },
};

impl ProcessorReports {
    /// Records that the bank has returned this refund of a payment. It has no effect if the refund
    /// is unknown, or was recorded as returned before.
    ///
    /// # Errors
    /// Fails if the database request fails.
    pub async fn return_refund(
        &self,
        payment: &ProcessorId,
        refund: &ProcessorId,
        code: &str,
    ) -> Result<(), StoreError> {
        let now = self.db.clock.now();
        self.db
            .in_turn("payment.refund_returned", |mut tx| async move {
                if let Some(intent) = intents::lock_by_payment(&mut tx, payment).await? {
                    return return_to_trip(&mut tx, intent, refund, code, now).await;
                }
                match lock_debt_payment(&mut tx, payment).await? {
                    Some(payment) => return_to_debt(&mut tx, &payment, refund, code, now).await,
                    None => Ok(()),
                }
            })
            .await
    }
}

async fn return_to_trip(
    conn: &mut PgConnection,
    intent: Intent,
    refund: &ProcessorId,
    code: &str,
    now: Timestamp,
) -> Result<(), StoreError> {
    let refunds = charges_and_refunds::fetch(conn, &intent).await?.refunds;
    let Some(refund) = find(&refunds, refund) else {
        return Ok(());
    };
    let command = Command::ReturnRefund {
        refund: refund.clone(),
        code: code.to_owned(),
    };
    let event = decide(&intent, command)?;
    // The database compares the refunded amount of the intent with its refunds, so the refund is
    // changed first.
    let target = AnswerTarget::Refund(refund.id.uuid());
    charges_and_refunds::save_returned_refund(conn, target, code, now).await?;
    apply_event(conn, intent, &event, now).await?;
    Ok(())
}

async fn return_to_debt(
    conn: &mut PgConnection,
    payment: &DebtPayment,
    refund: &ProcessorId,
    code: &str,
    now: Timestamp,
) -> Result<(), StoreError> {
    let Some(refund) = find(&payment.refunds, refund) else {
        return Ok(());
    };
    let target = AnswerTarget::DebtRefund(refund.id.uuid());
    charges_and_refunds::save_returned_refund(conn, target, code, now).await?;
    submit(conn, &journal::returned(payment, refund, now)?).await
}

fn find<'a>(refunds: &'a [Refund], id: &ProcessorId) -> Option<&'a Refund> {
    refunds.iter().find(|refund| {
        matches!(&refund.answer, AnswerState::Final(FinalAnswer::Done { processor_id }) if processor_id == id)
    })
}
