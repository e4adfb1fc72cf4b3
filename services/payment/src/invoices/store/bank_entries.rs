//! The rows of the table `bank_entries`: the incoming transfers in statements of the bank.

use chrono::NaiveDate;
use hexcab_pg::push_page;
use hexcab_types::{Money, OperatorId, Page, PageToken, RequestKey, Timestamp, id::BankEntryId};
use sqlx::{PgConnection, QueryBuilder, types::Json};
use uuid::Uuid;

use super::{InvoiceError, InvoiceStore, earlier_answer, store_answer, unreadable};
use crate::{
    database::StoreError,
    invoices::domain::{InvoiceRefusal, payment::BankEntry},
    receipts::domain as receipt,
};

/// The numbers are those of the invoices whose payments from the transfer were not taken back.
const SELECT: &str = "
    SELECT e.id, e.booked_on, e.currency, e.amount_minor, e.payer, e.remittance, e.imported_at, e.unassigned_minor,
           e.dismissed_by IS NOT NULL AS is_dismissed, e.is_reversal, e.closed_as IS NOT NULL AS is_closed,
           (SELECT coalesce(jsonb_agg(jsonb_build_array(prefix, year, number) ORDER BY prefix, year, number), '[]') FROM invoices
            WHERE id = ANY (ARRAY (SELECT invoice FROM invoice_payments WHERE bank_entry = e.id
                                   GROUP BY invoice HAVING sum(amount_minor) > 0))) AS numbers
    FROM bank_entries e WHERE true";

#[derive(sqlx::FromRow)]
struct Row {
    id: Uuid,
    booked_on: NaiveDate,
    currency: String,
    amount_minor: i64,
    payer: String,
    remittance: String,
    imported_at: Timestamp,
    unassigned_minor: i64,
    is_dismissed: bool,
    is_reversal: bool,
    is_closed: bool,
    numbers: Json<Vec<(String, i32, i64)>>,
}

impl Row {
    fn entry(self) -> Result<BankEntry, StoreError> {
        let currency = self.currency.parse().map_err(unreadable)?;
        let numbers = self.numbers.iter();
        let sign = if self.is_reversal { -1 } else { 1 };
        let unassigned_minor = if self.is_closed {
            0
        } else {
            self.unassigned_minor
        };
        Ok(BankEntry {
            id: self.id.into(),
            booked_on: self.booked_on,
            amount: Money::new(sign * self.amount_minor, currency),
            invoice_numbers: numbers
                .map(|(prefix, year, number)| receipt::number(prefix, *year, *number))
                .collect(),
            payer: self.payer,
            remittance: self.remittance,
            imported_at: self.imported_at,
            unassigned: Money::new(sign * unassigned_minor, currency),
            is_dismissed: self.is_dismissed && !self.is_closed,
        })
    }
}

impl InvoiceStore {
    /// # Errors
    /// A refusal if there is no such transfer.
    pub async fn bank_entry(&self, id: BankEntryId) -> Result<BankEntry, InvoiceError> {
        required(&mut *self.db.pg.pool().acquire().await?, id).await
    }

    pub async fn bank_entries(
        &self,
        only_unmatched: bool,
        page: Page,
    ) -> Result<(Vec<BankEntry>, Option<PageToken>), StoreError> {
        let mut query = QueryBuilder::new(SELECT);
        query.push(" AND e.closed_as IS DISTINCT FROM 'covered'");
        if only_unmatched {
            query.push(" AND e.unassigned_minor > 0 AND e.dismissed_by IS NULL");
        }
        push_page(&mut query, &page, "e.imported_at", "e.id");
        let mut rows: Vec<Row> = query.build_query_as().fetch_all(self.db.pg.pool()).await?;
        let next = page.next_token(&mut rows, |last| PageToken {
            created_at: last.imported_at,
            id: last.id,
        });
        let entries: Result<_, _> = rows.into_iter().map(Row::entry).collect();
        Ok((entries?, next))
    }

    /// Records that the rest of a transfer pays no invoice.
    ///
    /// # Errors
    /// A refusal if there is no such transfer.
    pub async fn dismiss_bank_entry(
        &self,
        key: &RequestKey,
        id: BankEntryId,
        operator: OperatorId,
    ) -> Result<BankEntry, InvoiceError> {
        let now = self.db.now();
        let answer = self.db.in_turn("payment.dismiss_bank_entry", |mut tx| async move {
            if let Some(answer) = earlier_answer(&mut tx, key, now).await? {
                return Ok(answer);
            }
            let dismissed: Option<Uuid> = sqlx::query_scalar(
                "UPDATE bank_entries SET dismissed_by = coalesce(dismissed_by, $2) WHERE id = $1 RETURNING id",
            )
            .bind(id.uuid())
            .bind(operator.uuid())
            .fetch_optional(&mut *tx)
            .await?;
            let result = dismissed.ok_or(InvoiceRefusal::BankEntryNotFound.into());
            store_answer(&mut tx, key, result).await
        });
        answer.await??;
        self.bank_entry(id).await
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
