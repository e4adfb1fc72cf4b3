//! Reads issued receipts and credit notes. Tips and credit notes belong to a receipt, but are not
//! part of its document.

use hexcab_types::{Currency, Money, Page, PageToken, RiderId, Timestamp, TripId, id::ReceiptId};
use sqlx::{AssertSqlSafe, PgConnection, types::Json};
use uuid::Uuid;

use super::ReceiptStore;
use crate::{
    database::StoreError,
    intents::domain::Method,
    receipts::domain::{self as receipt, Document, Route},
};

const SELECT: &str = "SELECT r.id, r.intent, r.issued_at, r.prefix, r.year, r.number, r.page_key, r.document, r.route, i.trip, i.rider,
        i.method, i.currency, r.refund IS NOT NULL AS is_for_refund,
        r.is_debit_note,
        (SELECT amount_minor FROM extras x
         WHERE x.intent = r.intent AND x.kind = 'TIP' AND x.state = 'DONE' AND r.refund IS NULL) AS tip_minor
    FROM receipts r JOIN intents i ON i.id = r.intent WHERE r.issued_at IS NOT NULL";

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ReceiptKey {
    Id(ReceiptId),
    /// The trip that it is for. This finds no credit notes.
    Trip(TripId),
    /// The secret part of its page's address.
    Page(String),
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ReceiptKind {
    Receipt,
    CreditNote,
    /// For a refund that the rider's bank returned.
    DebitNote,
}

/// A receipt, credit note or debit note with its number.
#[derive(Debug, Clone, PartialEq)]
pub struct IssuedReceipt {
    pub id: ReceiptId,
    /// Its number, such as `SF-2026-000042`.
    pub number: String,
    pub kind: ReceiptKind,
    /// When it was issued, city time.
    pub issued_at: Timestamp,
    pub trip: TripId,
    pub rider: RiderId,
    /// How the rider paid.
    pub method: Method,
    pub document: Document,
    /// Where the ride went. It is removed when the rider's account is erased.
    pub route: Option<Route>,
    /// The secret part of the page's address.
    pub page_key: String,
    pub tip: Option<Money>,
    /// The credit notes of a receipt, oldest first. A list does not have them.
    pub credit_notes: Vec<CreditNote>,
}

/// A credit note or debit note, as its receipt lists it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CreditNote {
    pub id: ReceiptId,
    pub number: String,
    /// Its amount: less than zero, or more for a debit note.
    pub total: Money,
    /// When it was issued, city time.
    pub issued_at: Timestamp,
    /// The secret part of its page's address.
    pub page_key: String,
}

#[derive(sqlx::FromRow)]
struct Row {
    id: Uuid,
    intent: Uuid,
    issued_at: Timestamp,
    prefix: String,
    year: i32,
    number: i64,
    page_key: String,
    document: Json<Document>,
    route: Option<Json<Route>>,
    trip: Uuid,
    rider: Uuid,
    method: String,
    currency: String,
    is_for_refund: bool,
    is_debit_note: bool,
    tip_minor: Option<i64>,
}

impl TryFrom<Row> for IssuedReceipt {
    type Error = StoreError;
    fn try_from(row: Row) -> Result<Self, StoreError> {
        let unreadable = || StoreError::Unreadable(format!("receipt {}", row.id));
        let currency: Currency = row.currency.parse().map_err(|_| unreadable())?;
        Ok(Self {
            id: row.id.into(),
            number: receipt::number(&row.prefix, row.year, row.number),
            kind: match (row.is_for_refund, row.is_debit_note) {
                (false, _) => ReceiptKind::Receipt,
                (true, false) => ReceiptKind::CreditNote,
                (true, true) => ReceiptKind::DebitNote,
            },
            issued_at: row.issued_at,
            trip: row.trip.into(),
            rider: row.rider.into(),
            method: Method::parse(&row.method).ok_or_else(unreadable)?,
            document: row.document.0,
            route: row.route.map(|route| route.0),
            page_key: row.page_key,
            tip: row.tip_minor.map(|minor| Money::new(minor, currency)),
            credit_notes: Vec::new(),
        })
    }
}

impl ReceiptStore {
    /// Returns a receipt with its credit notes, or a credit note.
    pub async fn receipt(&self, key: &ReceiptKey) -> Result<Option<IssuedReceipt>, StoreError> {
        let conn = &mut *self.db.pg.pool().acquire().await?;
        let (condition, id, page) = match key {
            ReceiptKey::Id(id) => ("r.id = $1 AND $2::text IS NULL", Some(id.uuid()), None),
            ReceiptKey::Trip(trip) => (
                "i.trip = $1 AND r.refund IS NULL AND $2::text IS NULL",
                Some(trip.uuid()),
                None,
            ),
            ReceiptKey::Page(page) => ("r.page_key = $2 AND $1::uuid IS NULL", None, Some(page)),
        };
        let row: Option<Row> = sqlx::query_as(AssertSqlSafe(format!("{SELECT} AND {condition}")))
            .bind(id)
            .bind(page)
            .fetch_optional(&mut *conn)
            .await?;
        let Some(row) = row else { return Ok(None) };
        let intent = row.intent;
        let mut found = IssuedReceipt::try_from(row)?;
        if found.kind == ReceiptKind::Receipt {
            found.credit_notes = credit_notes(conn, intent).await?;
        }
        Ok(Some(found))
    }

    /// Lists a page of a rider's receipts and credit notes, newest first, and returns the token of
    /// the next page.
    pub async fn receipts_of_rider(
        &self,
        rider: RiderId,
        page: Page,
    ) -> Result<(Vec<IssuedReceipt>, Option<PageToken>), StoreError> {
        let sql = format!(
            "{SELECT} AND i.rider = $1 AND ($2::timestamptz IS NULL OR (r.issued_at, r.id) < ($2, $3))
             ORDER BY r.issued_at DESC, r.id DESC LIMIT $4"
        );
        let rows: Vec<Row> = sqlx::query_as(AssertSqlSafe(sql))
            .bind(rider.uuid())
            .bind(page.after.map(|last| last.created_at))
            .bind(page.after.map(|last| last.id))
            .bind(page.rows())
            .fetch_all(self.db.pg.pool())
            .await?;
        let mut receipts = rows
            .into_iter()
            .map(IssuedReceipt::try_from)
            .collect::<Result<Vec<_>, _>>()?;
        let next = page.next_token(&mut receipts, |last| PageToken {
            created_at: last.issued_at,
            id: last.id.uuid(),
        });
        Ok((receipts, next))
    }
}

async fn credit_notes(conn: &mut PgConnection, of: Uuid) -> Result<Vec<CreditNote>, StoreError> {
    let sql =
        format!("{SELECT} AND r.intent = $1 AND r.refund IS NOT NULL ORDER BY r.year, r.number");
    let rows: Vec<Row> = sqlx::query_as(AssertSqlSafe(sql))
        .bind(of)
        .fetch_all(conn)
        .await?;
    let notes = rows.into_iter().map(|row| {
        let note = IssuedReceipt::try_from(row)?;
        Ok(CreditNote {
            id: note.id,
            number: note.number,
            total: note.document.total,
            issued_at: note.issued_at,
            page_key: note.page_key,
        })
    });
    notes.collect()
}
