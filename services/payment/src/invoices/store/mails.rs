//! Writes the events with which customers get their documents and reminders by e-mail.

use chrono::Days;
use hexcab_bus::outbox;
use hexcab_types::{
    RequestKey, Timestamp,
    id::{CustomerId, InvoiceId},
};
use sqlx::PgConnection;
use uuid::Uuid;

use super::{InvoiceError, InvoiceStore, earlier_answer, reads, store_answer};
use crate::{
    database::StoreError,
    invoices::{
        domain::{
            InvoiceRefusal, IssuedInvoice,
            draft::Parties,
            local_date,
            reminder::{self, ReminderSteps},
        },
        events::{MailOccasion, mail},
    },
};

/// The invoices whose next reminder is due at $1. Money that has arrived since an invoice and is
/// not assigned may be its payment, so it holds the reminder.
macro_rules! due_reminders {
    () => {
        "SELECT i.id, i.customer FROM invoice_balances b JOIN invoices i ON i.id = b.invoice
         WHERE b.open_minor > 0 AND b.remind_at <= $1
           AND NOT EXISTS (SELECT FROM bank_entries e
                           WHERE e.unassigned_minor > 0 AND e.dismissed_by IS NULL AND NOT e.is_reversal AND e.currency = i.currency
                             AND e.booked_on >= (i.issued_at AT TIME ZONE i.time_zone)::date - 1)"
    };
}

impl InvoiceStore {
    /// Sends an invoice or a credit note again.
    ///
    /// # Errors
    /// A refusal if the customer has no e-mail address.
    pub async fn send_invoice(
        &self,
        key: &RequestKey,
        invoice: &IssuedInvoice,
        parties: &Parties,
    ) -> Result<(), InvoiceError> {
        let now = self.db.now();
        let answer = self
            .db
            .in_turn("payment.send_invoice", |mut tx| async move {
                if let Some(answer) = earlier_answer(&mut tx, key, now).await? {
                    return Ok(answer);
                }
                let result =
                    if request(&mut tx, invoice, MailOccasion::Document, parties, now).await? {
                        Ok(invoice.id.uuid())
                    } else {
                        Err(InvoiceRefusal::NoEmail.into())
                    };
                store_answer(&mut tx, key, result).await
            });
        answer.await??;
        Ok(())
    }

    /// The open invoices whose next reminder is due, with their customers.
    pub async fn due_reminders(&self) -> Result<Vec<(InvoiceId, CustomerId)>, StoreError> {
        let rows: Vec<(Uuid, Uuid)> = sqlx::query_as(concat!(
            due_reminders!(),
            " ORDER BY b.remind_at, i.issued_at"
        ))
        .bind(self.db.now())
        .fetch_all(self.db.pg.pool())
        .await?;
        let due = rows
            .into_iter()
            .map(|(invoice, customer)| (invoice.into(), customer.into()));
        Ok(due.collect())
    }

    /// Sends the next reminder, unless the invoice was paid or another replica has sent it.
    pub async fn remind(
        &self,
        id: InvoiceId,
        parties: &Parties,
        steps: &ReminderSteps,
    ) -> Result<(), StoreError> {
        let now = self.db.now();
        self.db
            .in_turn("payment.remind", |mut tx| async move {
                let due = sqlx::query(concat!(due_reminders!(), " AND i.id = $2"))
                    .bind(now)
                    .bind(id.uuid())
                    .fetch_optional(&mut *tx)
                    .await?;
                if due.is_none() {
                    return Ok(());
                }
                let invoice = reads::stored(&mut tx, id).await?;
                remind(&mut tx, invoice, parties, steps, now).await
            })
            .await
    }
}

async fn remind(
    conn: &mut PgConnection,
    invoice: IssuedInvoice,
    parties: &Parties,
    steps: &ReminderSteps,
    now: Timestamp,
) -> Result<(), StoreError> {
    let today = local_date(now, invoice.time_zone);
    let sent = usize::from(invoice.reminders.unsigned_abs());
    // The setting can have fewer steps than when this one was planned.
    if steps.next(sent, today, invoice.time_zone).is_none() {
        return plan_reminder(conn, &invoice, None).await;
    }
    let next = steps.next(sent + 1, today, invoice.time_zone);
    let reminded = IssuedInvoice {
        reminders: invoice.reminders.saturating_add(1),
        ..invoice.clone()
    };
    let occasion = MailOccasion::Reminder {
        is_last: next.is_none(),
    };
    if request(conn, &reminded, occasion, parties, now).await? {
        return plan_reminder(conn, &reminded, next).await;
    }
    // Only reminders that were sent count. The customer may have an address tomorrow.
    let tomorrow = reminder::time_on(today + Days::new(1), invoice.time_zone);
    plan_reminder(conn, &invoice, Some(tomorrow)).await
}

/// Plans the last reminder again if all were sent before a payment that a bank has taken back.
pub(super) async fn resume_reminders(
    conn: &mut PgConnection,
    invoice: &IssuedInvoice,
    now: Timestamp,
) -> Result<(), StoreError> {
    let tomorrow = local_date(now, invoice.time_zone) + Days::new(1);
    sqlx::query(
        "UPDATE invoice_balances SET reminders = reminders - 1, remind_at = $2
         WHERE invoice = $1 AND open_minor > 0 AND reminders > 0 AND remind_at IS NULL",
    )
    .bind(invoice.id.uuid())
    .bind(reminder::time_on(tomorrow, invoice.time_zone))
    .execute(conn)
    .await?;
    Ok(())
}

async fn plan_reminder(
    conn: &mut PgConnection,
    invoice: &IssuedInvoice,
    remind_at: Option<Timestamp>,
) -> Result<(), StoreError> {
    sqlx::query("UPDATE invoice_balances SET reminders = $2, remind_at = $3 WHERE invoice = $1")
        .bind(invoice.id.uuid())
        .bind(invoice.reminders)
        .bind(remind_at)
        .execute(conn)
        .await?;
    Ok(())
}

/// Writes the event for an e-mail. Returns false if the customer has no address.
pub(super) async fn request(
    conn: &mut PgConnection,
    invoice: &IssuedInvoice,
    occasion: MailOccasion,
    parties: &Parties,
    now: Timestamp,
) -> Result<bool, StoreError> {
    let Some(message) = mail(invoice, occasion, parties, now) else {
        return Ok(false);
    };
    outbox::append(conn, &message).await?;
    Ok(true)
}
