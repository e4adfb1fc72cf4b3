//! Takes back a transfer that the bank has reversed, and so reopens the invoices that it paid. The
//! two can be imported in either order.
//!
//! A wrong guess would send reminders to a customer who has paid, so what is not certain stays in
//! the list for an operator.

use chrono::Days;
use hexcab_invoice::camt::mentions;
use hexcab_types::{Money, OperatorId, Timestamp, id::BankEntryId};
use sqlx::PgConnection;
use uuid::Uuid;

use super::{bank_entries, mails, payments, reads};
use crate::{
    database::StoreError,
    invoices::domain::{
        movement::{self, Counterpart, Texts},
        payment::{BankEntry, InvoicePayment, InvoicePaymentMethod, default_date},
    },
};

/// SEPA allows a recall, and the return of an unauthorised direct debit, for 13 months.
const REVERSED_WITHIN: Days = Days::new(400);

/// Looks for the other half of a new transfer or reversal, and closes both.
pub(super) async fn pair(
    conn: &mut PgConnection,
    new: BankEntryId,
    operator: OperatorId,
    now: Timestamp,
) -> Result<(), StoreError> {
    let Some(new) = bank_entries::find(conn, new).await? else {
        return Ok(());
    };
    let others = opposites(conn, &new).await?;
    let candidates: Vec<Counterpart> = others
        .iter()
        .map(|other| {
            let (transfer, reversal) = in_order(&new, other);
            Counterpart {
                id: other.id,
                texts: texts(other),
                shares_invoice: shares_invoice(transfer, reversal),
            }
        })
        .collect();
    let found = movement::counterpart(&texts(&new), &candidates);
    let Some(other) = others.iter().find(|other| Some(other.id) == found) else {
        return Ok(());
    };
    let (transfer, reversal) = in_order(&new, other);
    if !is_certain(conn, transfer, reversal).await? {
        return Ok(());
    }
    reopen_invoices(conn, transfer, reversal, operator, now).await?;
    sqlx::query("UPDATE bank_entries SET closed_as = 'reversed', dismissed_by = coalesce(dismissed_by, $2) WHERE id = ANY ($1)")
        .bind([transfer.id.uuid(), reversal.id.uuid()])
        .bind(operator.uuid())
        .execute(conn)
        .await?;
    Ok(())
}

fn shares_invoice(transfer: &BankEntry, reversal: &BankEntry) -> bool {
    transfer
        .invoice_numbers
        .iter()
        .any(|number| mentions(&reversal.remittance, number))
}

/// Only camt has the bank's own flag: in a CSV export, the fleet's refund has the same words. And a
/// negative payment that an operator has entered may already be this reversal.
async fn is_certain(
    conn: &mut PgConnection,
    transfer: &BankEntry,
    reversal: &BankEntry,
) -> Result<bool, StoreError> {
    let is_same_payer =
        !transfer.payer.is_empty() && transfer.payer.eq_ignore_ascii_case(&reversal.payer);
    if !(transfer.invoice_numbers.is_empty() || is_same_payer || shares_invoice(transfer, reversal))
    {
        return Ok(false);
    }
    let is_certain = sqlx::query_scalar(
        "SELECT EXISTS (SELECT FROM bank_reports r JOIN bank_entries e ON e.id = r.entry
                        WHERE e.id = $2 AND e.dismissed_by IS NULL AND r.source LIKE 'camt%')
            AND NOT EXISTS (SELECT FROM invoice_payments paid JOIN invoice_payments back USING (invoice)
                            WHERE paid.bank_entry = $1 AND back.bank_entry IS NULL AND back.amount_minor < 0 AND NOT back.is_moved
                              AND back.dispute IS NULL)",
    )
    .bind(transfer.id.uuid())
    .bind(reversal.id.uuid())
    .fetch_one(conn)
    .await?;
    Ok(is_certain)
}

const fn in_order<'a>(a: &'a BankEntry, b: &'a BankEntry) -> (&'a BankEntry, &'a BankEntry) {
    if a.amount.minor > 0 { (a, b) } else { (b, a) }
}

fn texts(entry: &BankEntry) -> Texts {
    Texts {
        payer: entry.payer.clone(),
        remittance: entry.remittance.clone(),
    }
}

/// The rows with the opposite amount, the nearest in time first. An operator who has dismissed a
/// reversal has dealt with it.
async fn opposites(conn: &mut PgConnection, new: &BankEntry) -> Result<Vec<BankEntry>, StoreError> {
    let is_transfer = new.amount.minor > 0;
    let day = new.booked_on;
    let days = if is_transfer {
        day..=day + REVERSED_WITHIN
    } else {
        day - REVERSED_WITHIN..=day
    };
    let ids: Vec<Uuid> = sqlx::query_scalar(
        "SELECT id FROM bank_entries
         WHERE amount_minor = $1 AND currency = $2 AND is_reversal = $3 AND booked_on BETWEEN $4 AND $5 AND closed_as IS NULL
           AND (NOT is_reversal OR dismissed_by IS NULL)
         ORDER BY abs(booked_on - $6), imported_at, id",
    )
    .bind(new.amount.minor.abs())
    .bind(new.amount.currency.code())
    .bind(is_transfer)
    .bind(days.start())
    .bind(days.end())
    .bind(day)
    .fetch_all(&mut *conn)
    .await?;
    let mut entries = Vec::new();
    for id in ids {
        entries.extend(bank_entries::find(conn, id.into()).await?);
    }
    Ok(entries)
}

async fn reopen_invoices(
    conn: &mut PgConnection,
    transfer: &BankEntry,
    reversal: &BankEntry,
    operator: OperatorId,
    now: Timestamp,
) -> Result<(), StoreError> {
    let paid: Vec<(Uuid, i64)> = sqlx::query_as(
        "SELECT invoice, sum(amount_minor)::bigint FROM invoice_payments WHERE bank_entry = $1
         GROUP BY invoice HAVING sum(amount_minor) > 0 ORDER BY invoice",
    )
    .bind(transfer.id.uuid())
    .fetch_all(&mut *conn)
    .await?;
    for (invoice, minor) in paid {
        let invoice = reads::stored(conn, invoice.into()).await?;
        let payment = InvoicePayment {
            id: Uuid::now_v7(),
            invoice: invoice.id,
            amount: Money::new(-minor, transfer.amount.currency),
            method: InvoicePaymentMethod::Bank,
            bank_entry: Some(transfer.id),
            dispute: None,
            note: "Reversed by the bank".to_owned(),
            operator: Some(operator),
            paid_on: default_date(Some(reversal.booked_on), &invoice, now),
            created_at: now,
        };
        payments::add(conn, &payment).await?;
        mails::resume_reminders(conn, &invoice, now).await?;
    }
    Ok(())
}
