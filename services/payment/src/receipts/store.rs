//! The rows of the table `receipts`. Triggers add a row in the transaction that settles a charge or
//! a refund. The row gets its number in [`ReceiptStore::issue_receipts`], where only other receipts
//! can be in the way.

use std::time::Duration;

use chrono::Datelike as _;
use hexcab_bus::outbox;
use hexcab_pg::leased::millis;
use hexcab_types::{Currency, IntentId, Money, Timestamp, id::ReceiptId};
use sqlx::{PgConnection, types::Json};
use uuid::Uuid;

use super::domain::{self as receipt, Document, NewReceipt};
use crate::{
    database::{Database, StoreError, numbers::next_number},
    intents::{domain::Intent, hooks::fetch_intent},
    receipts::events::of_receipt,
};
pub use reads::{CreditNote, IssuedReceipt, ReceiptKey, ReceiptKind};

pub(crate) mod reads;

const NEXT_NUMBER: &str = next_number!("receipt_series");

/// A settled charge or refund that has no number yet.
#[derive(Debug, Clone, PartialEq)]
pub struct DueReceipt {
    /// The id of its receipt or credit note.
    pub id: ReceiptId,
    pub intent: Intent,
    /// The refund, for a credit note.
    pub refund: Option<DueRefund>,
    /// How often it was tried to issue it, this time included.
    pub attempt: i32,
}

/// A refund that needs a credit note, or a debit note because the rider's bank has returned it.
#[derive(Debug, Clone, PartialEq)]
pub struct DueRefund {
    pub amount: Money,
    pub tax: Money,
    /// Whether it needs a debit note.
    pub is_returned: bool,
    /// The number of the trip's receipt; for a debit note, that of the credit note.
    pub referred_number: String,
    /// The content of the trip's receipt.
    pub receipt: Document,
}

#[derive(sqlx::FromRow)]
struct DueRow {
    id: Uuid,
    intent: Uuid,
    attempts: i32,
    refunded_minor: Option<i64>,
    refunded_tax_minor: Option<i64>,
    is_debit_note: bool,
    prefix: Option<String>,
    year: Option<i32>,
    number: Option<i64>,
    document: Option<Json<serde_json::Value>>,
}

impl DueRow {
    async fn read(self, conn: &mut PgConnection) -> Result<DueReceipt, StoreError> {
        let intent = fetch_intent(conn, IntentId::from(self.intent)).await?;
        Ok(DueReceipt {
            id: self.id.into(),
            attempt: self.attempts,
            refund: self.refund(intent.amount.currency)?,
            intent,
        })
    }

    fn refund(self, currency: Currency) -> Result<Option<DueRefund>, StoreError> {
        let Some(amount) = self.refunded_minor else {
            return Ok(None);
        };
        let unreadable = || StoreError::Unreadable(format!("the receipt of refund {}", self.id));
        let prefix = self.prefix.as_deref();
        let year = self.year;
        let (prefix, year) = prefix.zip(year).ok_or_else(unreadable)?;
        let number = self.number.ok_or_else(unreadable)?;
        let document = self.document.ok_or_else(unreadable)?.0;
        Ok(Some(DueRefund {
            amount: Money::new(amount, currency),
            tax: Money::new(self.refunded_tax_minor.unwrap_or_default(), currency),
            is_returned: self.is_debit_note,
            referred_number: receipt::number(prefix, year, number),
            receipt: serde_json::from_value(document).map_err(|_| unreadable())?,
        }))
    }
}

/// The receipts in the database.
#[derive(Debug, Clone)]
pub struct ReceiptStore {
    db: Database,
}

impl ReceiptStore {
    pub const fn new(db: Database) -> Self {
        Self { db }
    }

    /// Returns up to `most` receipts and credit notes that are due, the oldest first. Other
    /// processes get them again after `lease`. A credit note is due when the trip's receipt has its
    /// number, and a debit note when the credit note has one. One that cannot be read does not stop
    /// the others.
    pub async fn due_receipts(
        &self,
        most: i64,
        lease: Duration,
    ) -> Result<Vec<DueReceipt>, StoreError> {
        let conn = &mut *self.db.pg.pool().acquire().await?;
        let rows: Vec<DueRow> = sqlx::query_as(
            "WITH due AS (
                 SELECT r.id FROM receipts r
                 WHERE r.issued_at IS NULL AND r.due_at <= now()
                   AND (r.refund IS NULL OR EXISTS (SELECT FROM receipts o WHERE o.intent = r.intent AND o.refund IS NULL
                                                                             AND o.issued_at IS NOT NULL))
                   AND (NOT r.is_debit_note OR NOT EXISTS (SELECT FROM receipts o WHERE o.refund = r.refund AND NOT o.is_debit_note
                                                                                AND o.issued_at IS NULL))
                 ORDER BY r.due_at LIMIT $1 FOR UPDATE SKIP LOCKED),
             claimed AS (
                 UPDATE receipts r SET attempts = attempts + 1, due_at = now() + $2 * interval '1 millisecond'
                 FROM due WHERE r.id = due.id RETURNING r.id, r.intent, r.refund, r.is_debit_note, r.attempts)
             SELECT c.id, c.intent, c.attempts, coalesce(f.amount_minor, abs(k.charge_minor - k.former_charge_minor)) AS refunded_minor,
                    coalesce(f.tax_minor, (k.tax_minor - k.former_tax_minor) * CASE WHEN c.is_debit_note THEN 1 ELSE -1 END) AS refunded_tax_minor,
                    c.is_debit_note, coalesce(n.prefix, o.prefix) AS prefix, coalesce(n.year, o.year) AS year,
                    coalesce(n.number, o.number) AS number, o.document
             FROM claimed c
             LEFT JOIN refunds f ON f.id = c.refund
             LEFT JOIN corrections k ON k.id = c.refund
             LEFT JOIN receipts o ON c.refund IS NOT NULL AND o.intent = c.intent AND o.refund IS NULL
             LEFT JOIN receipts n ON c.is_debit_note AND n.refund = c.refund AND NOT n.is_debit_note",
        )
        .bind(most)
        .bind(millis(lease))
        .fetch_all(&mut *conn)
        .await?;
        let mut due = Vec::with_capacity(rows.len());
        for row in rows {
            let id = ReceiptId::from(row.id);
            match row.read(conn).await {
                Ok(receipt) => due.push(receipt),
                Err(StoreError::Unreadable(why)) => {
                    tracing::error!(receipt.id = %id, why, "a receipt cannot be issued; retrying");
                    self.postpone_receipt(id, &why, lease).await?;
                }
                Err(error) => return Err(error),
            }
        }
        Ok(due)
    }

    /// What was not paid of a ride in the car, unless its charge was corrected, too.
    pub(super) async fn unpaid_minor(&self, intent: IntentId) -> Result<Option<i64>, StoreError> {
        let sql = "SELECT charge_minor - cash_minor - terminal_minor FROM corrections
                   WHERE intent = $1 AND number = 1 AND charge_minor = former_charge_minor";
        Ok(sqlx::query_scalar(sql)
            .bind(intent.uuid())
            .fetch_optional(self.db.pg.pool())
            .await?)
    }

    /// Whether this credit note or debit note is for a correction, and not for a refund.
    pub(super) async fn is_for_correction(&self, id: ReceiptId) -> Result<bool, StoreError> {
        let sql = "SELECT EXISTS (SELECT FROM receipts r JOIN corrections c ON c.id = r.refund WHERE r.id = $1)";
        Ok(sqlx::query_scalar(sql)
            .bind(id.uuid())
            .fetch_one(self.db.pg.pool())
            .await?)
    }

    /// Gives each receipt the next number of its series, and publishes it. Those that already have
    /// a number stay unchanged. If this fails, no number is used.
    pub async fn issue_receipts(&self, new: &[NewReceipt]) -> Result<(), StoreError> {
        let now = self.db.clock.now();
        self.db
            .pg
            .idempotent("payment.issue_receipts", |mut tx| async move {
                for receipt in new {
                    issue(&mut tx, receipt, now).await?;
                }
                Ok(())
            })
            .await
    }

    /// Tries to issue a receipt again after `delay`.
    pub async fn postpone_receipt(
        &self,
        id: ReceiptId,
        why: &str,
        delay: Duration,
    ) -> Result<(), StoreError> {
        sqlx::query(
            "UPDATE receipts SET due_at = now() + $2 * interval '1 millisecond', last_error = $3
             WHERE id = $1 AND issued_at IS NULL",
        )
        .bind(id.uuid())
        .bind(millis(delay))
        .bind(why)
        .execute(self.db.pg.pool())
        .await?;
        Ok(())
    }
}

async fn issue(
    conn: &mut PgConnection,
    new: &NewReceipt,
    now: Timestamp,
) -> Result<(), StoreError> {
    let open: Option<Uuid> = sqlx::query_scalar(
        "SELECT intent FROM receipts WHERE id = $1 AND issued_at IS NULL FOR UPDATE",
    )
    .bind(new.id.uuid())
    .fetch_optional(&mut *conn)
    .await?;
    // Another process has issued it after our lease expired, or this transaction is a repetition.
    let Some(intent) = open else {
        return Ok(());
    };
    let payer = fetch_intent(conn, IntentId::from(intent)).await?;
    // A series of numbers follows the calendar year of the city, not that of UTC.
    let year = now.with_timezone(&new.time_zone).year();
    let (prefix, number, issued_at): (String, i64, Timestamp) = sqlx::query_as(NEXT_NUMBER)
        .bind(&new.prefix)
        .bind(year)
        .bind(now)
        .fetch_one(&mut *conn)
        .await?;
    sqlx::query(
        "UPDATE receipts SET issued_at = $2, prefix = $3, year = $4, number = $5, page_key = $6, document = $7, route = $8,
                             last_error = NULL
         WHERE id = $1",
    )
    .bind(new.id.uuid())
    .bind(issued_at)
    .bind(&prefix)
    .bind(year)
    .bind(number)
    .bind(&new.page_key)
    .bind(Json(&new.document))
    .bind(new.route.as_ref().map(Json))
    .execute(&mut *conn)
    .await?;
    let number = receipt::number(&prefix, year, number);
    let message = of_receipt(new, &number, &payer, issued_at);
    outbox::append(conn, &message).await?;
    Ok(())
}
