//! Reopens an invoice whose payment by card the customer's bank has taken back.
//!
//! The dispute's own transfers charge the loss to the platform, as for any payment. A negative
//! payment of the invoice passes it on to the customer.

use hexcab_types::{Money, Timestamp, id::InvoiceId};
use sqlx::PgConnection;
use uuid::Uuid;

use super::{mails, payments, reads};
use crate::{
    database::StoreError,
    intents::domain::dispute::{Dispute, DisputeState},
    invoices::domain::payment::{InvoicePayment, InvoicePaymentMethod, default_date},
};

/// Takes the payment back if the dispute is lost, and restores it if the bank changes its decision.
pub async fn follow_dispute(
    conn: &mut PgConnection,
    invoice: InvoiceId,
    dispute: &Dispute,
    now: Timestamp,
) -> Result<(), StoreError> {
    // A correction has moved the payment to the replacement.
    let mut invoice = reads::stored(conn, invoice).await?;
    while let Some(replacement) = invoice.replaced_by {
        invoice = reads::stored(conn, replacement).await?;
    }
    let (amount_minor, note) = match dispute.state {
        DisputeState::Open => return Ok(()),
        DisputeState::Lost => {
            // An operator can have recorded already that the money is gone.
            let earlier = reads::payments(conn, &invoice).await?;
            let paid: i64 = earlier.iter().map(|payment| payment.amount.minor).sum();
            (-paid.clamp(0, dispute.amount.minor), "Chargeback lost")
        }
        DisputeState::Won => (taken_back(conn, dispute).await?, "Chargeback won"),
    };
    if amount_minor == 0 {
        return Ok(());
    }
    let payment = InvoicePayment {
        id: Uuid::now_v7(),
        invoice: invoice.id,
        amount: Money::new(amount_minor, dispute.amount.currency),
        method: InvoicePaymentMethod::Card,
        bank_entry: None,
        dispute: Some(dispute.id.clone()),
        note: note.to_owned(),
        operator: None,
        paid_on: default_date(None, &invoice, now),
        created_at: now,
    };
    payments::add(conn, &payment).await?;
    mails::resume_reminders(conn, &invoice, now).await
}

/// What the dispute has taken back so far, in minor units.
async fn taken_back(conn: &mut PgConnection, dispute: &Dispute) -> Result<i64, StoreError> {
    let minor = sqlx::query_scalar(
        "SELECT -coalesce(sum(amount_minor), 0)::bigint FROM invoice_payments WHERE dispute = $1",
    )
    .bind(&dispute.id)
    .fetch_one(conn)
    .await?;
    Ok(minor)
}
