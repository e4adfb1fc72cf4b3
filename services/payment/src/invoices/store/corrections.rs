//! Corrects an invoice. One transaction cancels it with a credit note, issues its replacement and
//! moves its payments, so what the customer owes is right at every moment.

use std::collections::BTreeSet;

use hexcab_invoice::Document;
use hexcab_types::{OperatorId, RequestKey, Timestamp, id::InvoiceId};
use sqlx::PgConnection;
use uuid::Uuid;

use super::{
    InvoiceError, InvoiceStore, NewCreditNote, credit_notes, earlier_answer, issue::open_balance,
    mails, numbers::CountedNumber, payments, reads, store_answer, unreadable,
};
use crate::{
    database::{StoreError, submit},
    invoices::{
        domain::{
            InvoiceRefusal, IssuedInvoice, correction,
            credit::{self, CreditScope},
            draft::Parties,
            reminder::ReminderSteps,
        },
        events::MailOccasion,
        journal,
    },
};

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NewCorrection {
    pub invoice: InvoiceId,
    /// Earlier credit notes whose amounts are billed again.
    pub rebilled: BTreeSet<InvoiceId>,
    pub reason: String,
    pub operator: OperatorId,
}

impl InvoiceStore {
    /// Corrects an invoice, and returns its replacement.
    ///
    /// # Errors
    /// The refusals of [`correction::check`], and one for a credit note of another invoice.
    pub async fn correct_invoice(
        &self,
        key: &RequestKey,
        new: &NewCorrection,
        parties: &Parties,
        reminders: &ReminderSteps,
    ) -> Result<InvoiceId, InvoiceError> {
        let now = self.db.now();
        let answer = self
            .db
            .in_turn("payment.correct_invoice", |mut tx| async move {
                if let Some(answer) = earlier_answer(&mut tx, key, now).await? {
                    return Ok(answer);
                }
                let result = correct(&mut tx, new, parties, reminders, now).await;
                store_answer(&mut tx, key, result).await
            });
        Ok(answer.await??.into())
    }
}

async fn correct(
    conn: &mut PgConnection,
    new: &NewCorrection,
    parties: &Parties,
    reminders: &ReminderSteps,
    now: Timestamp,
) -> Result<Uuid, InvoiceError> {
    let invoice = reads::required(conn, new.invoice).await?;
    let document = reads::document(conn, new.invoice).await?;
    let mut notes = rebilled_notes(conn, new).await?;
    let credited = reads::credited(conn, new.invoice).await?;
    let is_fully_credited = credited == credit::ride_amounts(&document);
    correction::check(&invoice, &document, is_fully_credited, &notes, parties)?;
    if !is_fully_credited {
        notes.push(cancel(conn, new, parties, now).await?);
    }

    let items = correction::items(&document, &notes, parties);
    let number = CountedNumber::next(conn, parties, now).await?;
    let replacement = parties
        .document(items, invoice.total.currency, number.numbering())
        .map_err(unreadable)?;
    let id = number
        .insert(conn, &replacement, Some(new.invoice), Some(new.operator))
        .await?;
    post(conn, id, reminders).await?;
    payments::move_to_replacement(conn, new.invoice, Some(new.operator), now).await?;
    let issued = reads::stored(conn, id).await?;
    mails::request(conn, &issued, MailOccasion::Document, parties, now).await?;
    Ok(id.uuid())
}

async fn rebilled_notes(
    conn: &mut PgConnection,
    new: &NewCorrection,
) -> Result<Vec<Document>, InvoiceError> {
    let known = reads::credit_notes(conn, new.invoice).await?;
    let mut documents = Vec::new();
    for id in &new.rebilled {
        if !known.iter().any(|note| note.id == *id) {
            return Err(InvoiceRefusal::CreditNoteNotOfInvoice.into());
        }
        documents.push(reads::document(conn, *id).await?);
    }
    Ok(documents)
}

/// Issues the credit note for what is left of the invoice.
async fn cancel(
    conn: &mut PgConnection,
    new: &NewCorrection,
    parties: &Parties,
    now: Timestamp,
) -> Result<Document, InvoiceError> {
    let note = NewCreditNote {
        invoice: new.invoice,
        scope: CreditScope::WholeInvoice,
        reason: new.reason.clone(),
        operator: new.operator,
    };
    let id = credit_notes::issue(conn, &note, parties, now).await?;
    Ok(reads::document(conn, id.into()).await?)
}

/// Adds the total of a replacement to what its customer owes.
async fn post(
    conn: &mut PgConnection,
    id: InvoiceId,
    reminders: &ReminderSteps,
) -> Result<(), StoreError> {
    let stored = reads::stored(conn, id).await?;
    let invoice = IssuedInvoice {
        open: stored.total,
        ..stored
    };
    open_balance(conn, &invoice, reminders).await?;
    submit(conn, &journal::rebilled(&invoice)).await
}
