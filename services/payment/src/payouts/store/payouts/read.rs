//! Reads payout batches.

use hexcab_types::{Currency, Money, Page, PayoutId, Timestamp};
use sqlx::PgConnection;
use uuid::Uuid;

use crate::{
    database::StoreError,
    payouts::{
        domain::payout::{
            AccountRule, Batch, BatchSummary, LeftOut, LeftOutReason, Line, LineState,
        },
        store::payout_accounts,
    },
};

#[derive(sqlx::FromRow)]
struct BatchRow {
    id: Uuid,
    currency: String,
    as_of: Timestamp,
    line_count: i32,
    total_minor: i64,
    sha256: Vec<u8>,
    created_at: Timestamp,
    confirmed_at: Option<Timestamp>,
    accounts: Option<String>,
}

#[derive(sqlx::FromRow)]
struct LineRow {
    number: i32,
    driver: Uuid,
    amount_minor: i64,
    state: String,
    failure: Option<String>,
    account: Option<Uuid>,
}

fn unreadable(id: PayoutId) -> StoreError {
    StoreError::Unreadable(format!("payout {id}"))
}

impl TryFrom<BatchRow> for BatchSummary {
    type Error = StoreError;
    fn try_from(row: BatchRow) -> Result<Self, StoreError> {
        let id = row.id.into();
        let currency = row.currency.parse().map_err(|_| unreadable(id))?;
        let rule = |text: &str| AccountRule::parse(text).ok_or_else(|| unreadable(id));
        Ok(Self {
            id,
            total: Money::new(row.total_minor, currency),
            count: row.line_count,
            as_of: row.as_of,
            created_at: row.created_at,
            confirmed_at: row.confirmed_at,
            sha256: row.sha256.try_into().map_err(|_| unreadable(id))?,
            accounts: row.accounts.as_deref().map(rule).transpose()?,
        })
    }
}

/// Returns a page of batches and the first one after it, newest first.
pub async fn list(conn: &mut PgConnection, page: Page) -> Result<Vec<BatchSummary>, StoreError> {
    let rows: Vec<BatchRow> = sqlx::query_as(
        "SELECT id, currency, as_of, line_count, total_minor, sha256, created_at, confirmed_at, accounts FROM payouts
         WHERE $1::timestamptz IS NULL OR (created_at, id) < ($1, $2)
         ORDER BY created_at DESC, id DESC LIMIT $3",
    )
    .bind(page.after.map(|last| last.created_at))
    .bind(page.after.map(|last| last.id))
    .bind(page.rows())
    .fetch_all(conn)
    .await?;
    rows.into_iter().map(BatchSummary::try_from).collect()
}

/// Locks a batch until the transaction ends, if it exists.
pub async fn lock(conn: &mut PgConnection, id: PayoutId) -> Result<(), StoreError> {
    sqlx::query("SELECT FROM payouts WHERE id = $1 FOR UPDATE")
        .bind(id.uuid())
        .execute(conn)
        .await?;
    Ok(())
}

pub async fn batch(conn: &mut PgConnection, id: PayoutId) -> Result<Option<Batch>, StoreError> {
    let row: Option<BatchRow> = sqlx::query_as(
        "SELECT id, currency, as_of, line_count, total_minor, sha256, created_at, confirmed_at, accounts FROM payouts
         WHERE id = $1",
    )
        .bind(id.uuid())
        .fetch_optional(&mut *conn)
        .await?;
    let Some(row) = row else { return Ok(None) };
    let summary = BatchSummary::try_from(row)?;
    let currency = summary.total.currency;
    Ok(Some(Batch {
        id,
        currency,
        as_of: summary.as_of,
        created_at: summary.created_at,
        confirmed_at: summary.confirmed_at,
        sha256: summary.sha256,
        lines: lines(conn, id, currency).await?,
        accounts: summary.accounts,
        left_out: left_out(conn, id, currency).await?,
    }))
}

async fn lines(
    conn: &mut PgConnection,
    id: PayoutId,
    currency: Currency,
) -> Result<Vec<Line>, StoreError> {
    let rows: Vec<LineRow> = sqlx::query_as(
        "SELECT number, driver, amount_minor, state, failure, account FROM payout_lines WHERE payout = $1 ORDER BY number",
    )
    .bind(id.uuid())
    .fetch_all(&mut *conn)
    .await?;
    let accounts: Vec<Uuid> = rows.iter().filter_map(|row| row.account).collect();
    let mut accounts = payout_accounts::by_ids(conn, &accounts).await?;
    let line = |row: LineRow| {
        let state = match (row.state.as_str(), row.failure) {
            ("PENDING", None) => LineState::Pending,
            ("PAID", None) => LineState::Paid,
            ("FAILED", Some(reason)) => LineState::Failed { reason },
            _ => return Err(unreadable(id)),
        };
        Ok(Line {
            number: row.number,
            driver: row.driver.into(),
            amount: Money::new(row.amount_minor, currency),
            state,
            account: row.account.and_then(|account| accounts.remove(&account)),
        })
    };
    rows.into_iter().map(line).collect()
}

async fn left_out(
    conn: &mut PgConnection,
    id: PayoutId,
    currency: Currency,
) -> Result<Vec<LeftOut>, StoreError> {
    let rows: Vec<(Uuid, i64, String)> = sqlx::query_as(
        "SELECT driver, amount_minor, reason FROM payout_left_out WHERE payout = $1 ORDER BY driver",
    )
    .bind(id.uuid())
    .fetch_all(conn)
    .await?;
    let left_out = |(driver, minor, reason): (Uuid, i64, String)| {
        Ok(LeftOut {
            driver: driver.into(),
            amount: Money::new(minor, currency),
            reason: LeftOutReason::parse(&reason).ok_or_else(|| unreadable(id))?,
        })
    };
    rows.into_iter().map(left_out).collect()
}
