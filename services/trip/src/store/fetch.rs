//! Reads a trip in the transaction that will change it.

use hexcab_types::{DriverId, RequestKey, Timestamp, TripId};
use sqlx::{FromRow as _, PgConnection, Row as _};

use super::{
    ExecuteError, requests,
    row::{TripRow, columns},
};
use crate::domain::Trip;

/// Claims the request and reads the trip, in one statement. The first value is false if the request
/// was claimed before.
pub async fn claim_and_fetch(
    conn: &mut PgConnection,
    key: &RequestKey,
    id: TripId,
    now: Timestamp,
) -> Result<(bool, Option<Trip>), ExecuteError> {
    // The LEFT JOIN gives a row also for an unknown trip, so that `claimed` is always known.
    let row = sqlx::query(concat!(
        "WITH claim AS (
            INSERT INTO requests (request_id, body_hash, asked_at) VALUES ($1, $2, $3)
            ON CONFLICT (request_id) DO NOTHING RETURNING request_id)
        SELECT EXISTS (SELECT FROM claim) AS claimed, t.id IS NOT NULL AS there, ",
        columns!(),
        " FROM (SELECT $4::uuid AS id) AS asked LEFT JOIN ONLY trips t ON t.id = asked.id"
    ))
    .bind(key.id.uuid())
    .bind(key.body_hash.as_slice())
    .bind(now)
    .bind(id.uuid())
    .fetch_one(&mut *conn)
    .await
    .map_err(requests::claim_error)?;
    let there = row.try_get("there")?;
    let trip = if there {
        Some(TripRow::from_row(&row)?.trip()?)
    } else {
        fetch_from_any_month(conn, id).await?
    };
    Ok((row.try_get("claimed")?, trip))
}

/// Reads a trip without a lock.
pub async fn fetch(conn: &mut PgConnection, id: TripId) -> Result<Option<Trip>, ExecuteError> {
    let row: Option<TripRow> = sqlx::query_as(concat!(
        "SELECT ",
        columns!(),
        " FROM ONLY trips t WHERE t.id = $1"
    ))
    .bind(id.uuid())
    .fetch_optional(&mut *conn)
    .await?;
    match row {
        Some(row) => row.trip().map(Some),
        None => fetch_from_any_month(conn, id).await,
    }
}

async fn fetch_from_any_month(
    conn: &mut PgConnection,
    id: TripId,
) -> Result<Option<Trip>, ExecuteError> {
    let row: Option<TripRow> = sqlx::query_as(concat!(
        "SELECT ",
        columns!(),
        " FROM trips t WHERE t.id = $1"
    ))
    .bind(id.uuid())
    .fetch_optional(conn)
    .await?;
    row.map(TripRow::trip).transpose()
}

/// Reads the trip that a driver has, or has an offer for.
pub async fn engagement(
    conn: &mut PgConnection,
    driver: DriverId,
) -> Result<Option<Trip>, ExecuteError> {
    let row: Option<TripRow> = sqlx::query_as(concat!(
        "SELECT ",
        columns!(),
        " FROM ONLY trips t WHERE t.engaged_driver = $1"
    ))
    .bind(driver.uuid())
    .fetch_optional(conn)
    .await?;
    row.map(TripRow::trip).transpose()
}

/// Locks and returns these trips in the order of their ids. Unknown ids are left out, and so are
/// trips that have moved into their month.
pub async fn lock_all(conn: &mut PgConnection, ids: &[TripId]) -> Result<Vec<Trip>, ExecuteError> {
    let ids: Vec<uuid::Uuid> = ids.iter().map(|id| id.uuid()).collect();
    let rows: Vec<TripRow> = sqlx::query_as(concat!(
        "SELECT ",
        columns!(),
        " FROM ONLY trips t WHERE t.id = ANY ($1) ORDER BY t.id FOR UPDATE"
    ))
    .bind(ids)
    .fetch_all(conn)
    .await?;
    rows.into_iter().map(TripRow::trip).collect()
}

/// Locks and returns a trip whose deadline has passed. Returns `None` if it is not due or another
/// transaction has locked it.
pub async fn lock_due(
    conn: &mut PgConnection,
    id: TripId,
    now: Timestamp,
) -> Result<Option<Trip>, ExecuteError> {
    let row: Option<TripRow> = sqlx::query_as(concat!(
        "SELECT ",
        columns!(),
        " FROM ONLY trips t WHERE t.id = $1 AND (t.due_at < $2 OR (t.state = 'SCHEDULED' AND NOT t.waits_for_call
            AND trip_booking_due_at(t.activates_at, t.reminded, t.promised_driver, t.promise_confirmed) < $2))
          FOR UPDATE SKIP LOCKED"
    ))
    .bind(id.uuid())
    .bind(now)
    .fetch_optional(conn)
    .await?;
    row.map(TripRow::trip).transpose()
}
