//! The rows of the table `bank_entries`: the incoming transfers in statements of the bank.

use chrono::NaiveDate;
use hexcab_types::{Money, Timestamp, id::BankEntryId};
use sqlx::{PgConnection, QueryBuilder, types::Json};
use uuid::Uuid;

use super::{InvoiceError, unreadable};
use crate::{
    database::StoreError,
    invoices::domain::{InvoiceRefusal, payment::BankEntry},
    receipts::domain as receipt,
};

/// The numbers are those of the invoices whose payments from the transfer were not taken back.
pub(super) const SELECT: &str = "
    SELECT e.id, e.booked_on, e.currency, e.amount_minor, e.payer, e.remittance, e.imported_at, e.unassigned_minor,
           e.dismissed_by IS NOT NULL AS is_dismissed,
           (SELECT coalesce(jsonb_agg(jsonb_build_array(prefix, year, number) ORDER BY prefix, year, number), '[]') FROM invoices
            WHERE id = ANY (ARRAY (SELECT invoice FROM invoice_payments WHERE bank_entry = e.id
                                   GROUP BY invoice HAVING sum(amount_minor) > 0))) AS numbers
    FROM bank_entries e WHERE true";

#[derive(sqlx::FromRow)]
pub(super) struct Row {
    pub(super) id: Uuid,
    booked_on: NaiveDate,
    currency: String,
    amount_minor: i64,
    payer: String,
    remittance: String,
    pub(super) imported_at: Timestamp,
    unassigned_minor: i64,
    is_dismissed: bool,
    numbers: Json<Vec<(String, i32, i64)>>,
}

impl Row {
    pub(super) fn entry(self) -> Result<BankEntry, StoreError> {
        let currency = self.currency.parse().map_err(unreadable)?;
        let numbers = self.numbers.iter();
        Ok(BankEntry {
            id: self.id.into(),
            booked_on: self.booked_on,
            amount: Money::new(self.amount_minor, currency),
            invoice_numbers: numbers
                .map(|(prefix, year, number)| receipt::number(prefix, *year, *number))
                .collect(),
            payer: self.payer,
            remittance: self.remittance,
            imported_at: self.imported_at,
            unassigned: Money::new(self.unassigned_minor, currency),
            is_dismissed: self.is_dismissed,
        })
    }
}

pub(super) async fn find(
    conn: &mut PgConnection,
    id: BankEntryId,
) -> Result<Option<BankEntry>, StoreError> {
    let mut query = QueryBuilder::new(SELECT);
    query.push(" AND e.id = ").push_bind(id.uuid());
    let row: Option<Row> = query.build_query_as().fetch_optional(conn).await?;
    row.map(Row::entry).transpose()
}

pub(super) async fn required(
    conn: &mut PgConnection,
    id: BankEntryId,
) -> Result<BankEntry, InvoiceError> {
    let found = find(conn, id).await?;
    Ok(found.ok_or(InvoiceRefusal::BankEntryNotFound)?)
}

/// Uses a part of a transfer for a payment. A negative amount gives it back.
pub(super) async fn assign(
    conn: &mut PgConnection,
    id: BankEntryId,
    amount_minor: i64,
) -> Result<(), StoreError> {
    sqlx::query("UPDATE bank_entries SET unassigned_minor = unassigned_minor - $2 WHERE id = $1")
        .bind(id.uuid())
        .bind(amount_minor)
        .execute(conn)
        .await?;
    Ok(())
}
