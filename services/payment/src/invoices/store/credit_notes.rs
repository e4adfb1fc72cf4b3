//! Issues credit notes for rides of an invoice.

use hexcab_types::{OperatorId, RequestKey, Timestamp, id::InvoiceId};
use sqlx::PgConnection;
use uuid::Uuid;

use super::{
    InvoiceError, InvoiceStore, earlier_answer, mails, numbers::CountedNumber, payments, reads,
    store_answer, unreadable,
};
use crate::{
    database::{StoreError, submit},
    invoices::{
        domain::{
            credit::{self, CreditScope, RideAmounts},
            draft::Parties,
        },
        events::MailOccasion,
        journal,
    },
};

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct NewCreditNote {
    pub invoice: InvoiceId,
    pub scope: CreditScope,
    pub reason: String,
    pub operator: OperatorId,
}

impl InvoiceStore {
    /// Issues a credit note. It lowers what is open of its invoice, also below zero.
    ///
    /// # Errors
    /// The refusals of [`credit::decide`].
    pub async fn issue_credit_note(
        &self,
        key: &RequestKey,
        new: &NewCreditNote,
        parties: &Parties,
    ) -> Result<InvoiceId, InvoiceError> {
        let now = self.db.now();
        let answer = self
            .db
            .in_turn("payment.issue_credit_note", |mut tx| async move {
                if let Some(answer) = earlier_answer(&mut tx, key, now).await? {
                    return Ok(answer);
                }
                let result = issue(&mut tx, new, parties, now).await;
                store_answer(&mut tx, key, result).await
            });
        Ok(answer.await??.into())
    }
}

pub(super) async fn issue(
    conn: &mut PgConnection,
    new: &NewCreditNote,
    parties: &Parties,
    now: Timestamp,
) -> Result<Uuid, InvoiceError> {
    reads::required(conn, new.invoice)
        .await?
        .require_invoice()?;
    let invoice = reads::document(conn, new.invoice).await?;
    let credited = reads::credited(conn, new.invoice).await?;
    let amounts = credit::decide(&invoice, &credited, &new.scope)?;
    let items = credit::items(&invoice, &credited, &amounts);
    let number = CountedNumber::next(conn, parties, now).await?;
    let document = credit::document(&invoice.header, items, &new.reason, number.numbering())
        .map_err(unreadable)?;
    let id = number
        .insert(conn, &document, Some(new.invoice), Some(new.operator))
        .await?;
    insert_rides(conn, id, &amounts).await?;
    payments::lower_open_amount(conn, new.invoice, document.gross_minor).await?;
    let note = reads::stored(conn, id).await?;
    submit(conn, &journal::credited(&note)).await?;
    mails::request(conn, &note, MailOccasion::Document, parties, now).await?;
    Ok(id.uuid())
}

async fn insert_rides(
    conn: &mut PgConnection,
    note: InvoiceId,
    amounts: &RideAmounts,
) -> Result<(), StoreError> {
    let (trips, amounts): (Vec<Uuid>, Vec<i64>) = amounts
        .iter()
        .map(|(trip, amount)| (trip.uuid(), *amount))
        .unzip();
    sqlx::query(
        "INSERT INTO credited_rides (credit_note, trip, amount_minor) SELECT $1, * FROM unnest($2::uuid[], $3::bigint[])",
    )
    .bind(note.uuid())
    .bind(trips)
    .bind(amounts)
    .execute(conn)
    .await?;
    Ok(())
}
