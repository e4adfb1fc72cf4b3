//! Imports the incoming transfers and the reversals in bank statements. A long statement takes
//! several transactions, so that it does not hold up the payments of trips. An import that was
//! interrupted continues when the file is sent again.
//!
//! A batch can arrive as its total, as its parts, or as both. The parts count, unless an operator
//! has already assigned some of the total. The rows that do not count are *covered*.

use std::collections::HashSet;

use chrono::NaiveDate;
use hexcab_invoice::{
    bank::Booking,
    camt::{Direction, Entry, compact},
};
use hexcab_ledger::TransferId;
use hexcab_pg::named;
use hexcab_types::{
    OperatorId, RequestId, Timestamp,
    id::{BankEntryId, InvoiceId},
};
use sqlx::PgConnection;
use uuid::Uuid;

use super::{InvoiceStore, bank_entries, payments, reads, reversals};
use crate::{
    database::StoreError,
    invoices::domain::{
        movement::{self, StoredMovement, Texts},
        payment::{
            BankEntry, InvoicePayment, InvoicePaymentMethod, default_date, paid_by_transfer,
        },
    },
};

/// The most transfers in one transaction. The payments of trips wait for it.
const TRANSACTION_TRANSFERS_MAX: usize = 100;

/// What the transfers of one transaction share.
struct Import {
    request: RequestId,
    operator: OperatorId,
    /// The invoices that were open before it.
    open: Vec<OpenInvoice>,
    now: Timestamp,
}

struct OpenInvoice {
    id: InvoiceId,
    number: String,
    compact_number: String,
}

/// A single transfer, or a part of a batch.
struct Transfer<'a> {
    /// The keys of all entries of its file.
    file_keys: &'a HashSet<&'a str>,
    booking: &'a Booking,
    entry: &'a Entry,
}

#[derive(Clone, Copy)]
struct Report<'a> {
    import: &'a Import,
    file_keys: &'a HashSet<&'a str>,
    source: &'a str,
    entry: &'a Entry,
    /// Whether a new row would be covered.
    is_covered: bool,
}

#[derive(sqlx::FromRow)]
struct MovementRow {
    id: Uuid,
    booked_on: NaiveDate,
    account: String,
    payer: String,
    remittance: String,
    keys: Vec<String>,
    sources: Vec<String>,
}

impl InvoiceStore {
    /// Imports the credits and reversals of some files, and records those that pay invoices. Returns
    /// those that no other request has imported.
    pub async fn import_bank_statements(
        &self,
        request: RequestId,
        statements: &[Vec<Booking>],
        operator: OperatorId,
    ) -> Result<Vec<BankEntry>, StoreError> {
        let keys: Vec<HashSet<&str>> = statements.iter().map(|it| file_keys(it)).collect();
        let transfers = transfers(statements, &keys);
        // A reversal can reopen an invoice that a later transfer pays, so it ends its transaction.
        let groups: Vec<&[Transfer<'_>]> = transfers
            .split_inclusive(|transfer| transfer.entry.direction == Direction::Debit)
            .flat_map(|group| group.chunks(TRANSACTION_TRANSFERS_MAX))
            .collect();
        let mut imported = Vec::new();
        for group in groups {
            let import = &Import {
                request,
                operator,
                open: open_invoices(&mut *self.db.pg.pool().acquire().await?).await?,
                now: self.db.now(),
            };
            let new = self
                .db
                .in_turn("payment.import_bank_entries", |mut tx| async move {
                    import_transfers(&mut tx, import, group).await
                });
            imported.extend(new.await?);
            hexcab_chassis::crash::point("payment.bank_entry.recorded");
        }
        let mut seen = HashSet::new();
        imported.retain(|entry| seen.insert(entry.id));
        Ok(imported)
    }
}

fn file_keys(bookings: &[Booking]) -> HashSet<&str> {
    bookings
        .iter()
        .flat_map(|booking| booking.parts.iter().chain([&booking.total]))
        .map(|entry| entry.key.as_str())
        .collect()
}

/// In the order in which they are imported.
fn transfers<'a>(
    statements: &'a [Vec<Booking>],
    keys: &'a [HashSet<&'a str>],
) -> Vec<Transfer<'a>> {
    let mut transfers = Vec::new();
    for (bookings, file_keys) in statements.iter().zip(keys) {
        // The total of a batch has no text, so the others find their rows first.
        let (singles, batches): (Vec<_>, Vec<_>) = bookings
            .iter()
            .partition(|booking| booking.parts.is_empty());
        for booking in singles.into_iter().chain(batches) {
            transfers.extend(booking.payments().iter().map(|entry| Transfer {
                file_keys,
                booking,
                entry,
            }));
        }
    }
    transfers
}

async fn open_invoices(conn: &mut PgConnection) -> Result<Vec<OpenInvoice>, StoreError> {
    let numbers = reads::open_numbers(conn).await?;
    let invoices = numbers.into_iter().map(|(id, number)| OpenInvoice {
        id,
        compact_number: compact(&number),
        number,
    });
    Ok(invoices.collect())
}

/// Returns the rows that this request has added, and that count.
async fn import_transfers(
    conn: &mut PgConnection,
    import: &Import,
    transfers: &[Transfer<'_>],
) -> Result<Vec<BankEntry>, StoreError> {
    let mut imported = Vec::new();
    for transfer in transfers {
        let booking = transfer.booking;
        let total = Report {
            import,
            file_keys: transfer.file_keys,
            source: &booking.source,
            entry: &booking.total,
            is_covered: true,
        };
        let report = Report {
            entry: transfer.entry,
            is_covered: !booking.parts.is_empty() && !cover_total(conn, total).await?,
            ..total
        };
        let id = record(conn, report).await?;
        if id == report.own_id() && !report.is_covered {
            imported.extend(bank_entries::find(conn, id).await?);
        }
    }
    Ok(imported)
}

/// Returns false if the total of the batch still counts, because some of it is used. Repeating it
/// for each part has no further effect.
async fn cover_total(conn: &mut PgConnection, total: Report<'_>) -> Result<bool, StoreError> {
    let id = record(conn, total).await?;
    let covered = sqlx::query(
        "UPDATE bank_entries SET closed_as = 'covered', dismissed_by = coalesce(dismissed_by, $2)
         WHERE id = $1 AND unassigned_minor = amount_minor AND closed_as IS DISTINCT FROM 'reversed'",
    )
    .bind(id.uuid())
    .bind(total.import.operator.uuid())
    .execute(conn)
    .await?;
    Ok(covered.rows_affected() > 0)
}

impl Report<'_> {
    /// The id of a new row. A repeated request so recognises its own rows.
    fn own_id(&self) -> BankEntryId {
        let name = format!("{}/{}", self.entry.key, self.source);
        TransferId::derive(self.import.request.uuid(), &name)
            .uuid()
            .into()
    }

    /// A credit with the flag of a reversal is money of ours that comes back, and takes nothing.
    fn takes_back(&self) -> bool {
        self.entry.direction == Direction::Debit
    }
}

/// Returns the row of the reported movement, which is added if it is new.
async fn record(conn: &mut PgConnection, report: Report<'_>) -> Result<BankEntryId, StoreError> {
    let Report { source, entry, .. } = report;
    let known: Option<Uuid> =
        sqlx::query_scalar("SELECT entry FROM bank_reports WHERE entry_key = $1 AND source = $2")
            .bind(&entry.key)
            .bind(source)
            .fetch_optional(&mut *conn)
            .await?;
    if let Some(known) = known {
        return Ok(known.into());
    }
    let stored = similar(conn, report).await?;
    let earlier = movement::reported_again(entry, source, report.file_keys, &stored);
    let id = match earlier {
        Some(id) => id,
        None => add(conn, report).await?,
    };
    sqlx::query("INSERT INTO bank_reports (source, entry_key, entry) VALUES ($1, $2, $3)")
        .bind(source)
        .bind(&entry.key)
        .bind(id.uuid())
        .execute(&mut *conn)
        .await?;
    // This file can bring the bank's flag for a reversal that an export has reported before.
    if !report.is_covered && (earlier.is_none() || report.takes_back()) {
        reversals::pair(conn, id, report.import.operator, report.import.now).await?;
    }
    Ok(id)
}

/// An entry without a date has that of its file, so the key also finds the rows of other days. Rows
/// that this kind of file has reported are other movements, and can be many.
async fn similar(
    conn: &mut PgConnection,
    report: Report<'_>,
) -> Result<Vec<StoredMovement>, StoreError> {
    let rows: Vec<MovementRow> = sqlx::query_as(
        "SELECT id, booked_on, account, payer, remittance,
                entry_key || ARRAY (SELECT entry_key FROM bank_reports WHERE entry = e.id) AS keys,
                ARRAY (SELECT source FROM bank_reports WHERE entry = e.id) AS sources
         FROM bank_entries e
         WHERE amount_minor = $1 AND currency = $2 AND is_reversal = $3
           AND (booked_on = $4 OR entry_key = $5 OR id IN (SELECT entry FROM bank_reports WHERE entry_key = $5))
           AND NOT EXISTS (SELECT FROM bank_reports WHERE entry = e.id AND source = $6)
         ORDER BY imported_at, id",
    )
    .bind(report.entry.amount.minor)
    .bind(report.entry.amount.currency.code())
    .bind(report.takes_back())
    .bind(report.entry.booked_on)
    .bind(&report.entry.key)
    .bind(report.source)
    .fetch_all(conn)
    .await?;
    let movements = rows.into_iter().map(|row| StoredMovement {
        id: row.id.into(),
        booked_on: row.booked_on,
        account: row.account,
        texts: Texts {
            payer: row.payer,
            remittance: row.remittance,
        },
        keys: row.keys,
        sources: row.sources,
    });
    Ok(movements.collect())
}

async fn add(conn: &mut PgConnection, report: Report<'_>) -> Result<BankEntryId, StoreError> {
    let Report { import, entry, .. } = report;
    let id = report.own_id();
    // The key is taken if another entry of this kind of file has claimed the row that has it.
    named!(
        query,
        "INSERT INTO bank_entries (id, entry_key, booked_on, currency, amount_minor, unassigned_minor, payer, remittance,
                                   imported_at, imported_by, account, is_reversal, closed_as, dismissed_by)
         VALUES ($id, coalesce((SELECT entry_key || '/' || $source FROM bank_entries WHERE entry_key = $key), $key), $booked_on,
                 $currency, $amount, $amount, $payer, $remittance, $now, $operator, $account, $is_reversal, $closed_as, $dismissed_by)",
        id = id.uuid(),
        key = &entry.key,
        source = report.source,
        booked_on = entry.booked_on,
        currency = entry.amount.currency.code(),
        amount = entry.amount.minor,
        payer = &entry.counterparty,
        remittance = &entry.remittance,
        now = import.now,
        operator = import.operator.uuid(),
        account = &entry.account,
        is_reversal = report.takes_back(),
        closed_as = report.is_covered.then_some("covered"),
        dismissed_by = report.is_covered.then_some(import.operator.uuid()),
    )
    .execute(&mut *conn)
    .await?;
    if report.is_covered {
        return Ok(id);
    }
    // Money of ours that comes back repeats our own text.
    if !entry.is_reversal {
        pay_named_invoices(conn, report).await?;
    }
    Ok(id)
}

async fn pay_named_invoices(conn: &mut PgConnection, report: Report<'_>) -> Result<(), StoreError> {
    let Report { import, entry, .. } = report;
    let text = compact(&entry.remittance);
    let mut ids: Vec<InvoiceId> = import
        .open
        .iter()
        .filter(|open| text.contains(&open.compact_number) && entry.mentions(&open.number))
        .map(|open| open.id)
        .collect();
    // A payer can name both an invoice and the one that it replaces.
    ids.dedup();
    let mut named = Vec::new();
    for id in ids {
        named.push(reads::stored(conn, id).await?);
    }
    for invoice in paid_by_transfer(entry.amount, &named) {
        let payment = InvoicePayment {
            id: Uuid::now_v7(),
            invoice: invoice.id,
            amount: invoice.open,
            method: InvoicePaymentMethod::Bank,
            bank_entry: Some(report.own_id()),
            dispute: None,
            note: String::new(),
            operator: Some(import.operator),
            paid_on: default_date(Some(entry.booked_on), invoice, import.now),
            created_at: import.now,
        };
        payments::add(conn, &payment).await?;
    }
    Ok(())
}
