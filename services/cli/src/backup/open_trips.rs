//! The trips that were open in a backup. They can have ended since, so the trip service puts them in
//! doubt at its next start, and the owner gets their list.

use anyhow::Context as _;
use hexcab_verify::has_table;
use sqlx::{Connection as _, PgConnection};

use super::server::Server;

/// The backup can be older than the migration with this table.
const MARK: &str = "CREATE TABLE IF NOT EXISTS restored_trips (trip uuid PRIMARY KEY);
    INSERT INTO restored_trips SELECT id FROM ONLY trips WHERE state NOT IN ('COMPLETED', 'CANCELLED', 'EXPIRED')
    ON CONFLICT DO NOTHING";
/// A backup can lack the column `pickup_time`.
const LIST: &str = "SELECT format(E'  trip %s in %s, %s, pickup at %s UTC\n', id, city, state, to_char(pickup AT TIME ZONE 'UTC', 'YYYY-MM-DD HH24:MI'))
    FROM restored_trips JOIN ONLY trips t ON id = trip, coalesce((to_jsonb(t) ->> 'pickup_time')::timestamptz, created_at) AS pickup
    ORDER BY pickup, id";

pub(super) async fn mark(server: &Server) -> anyhow::Result<()> {
    let Some(mut trip) = connect(server).await? else {
        return Ok(());
    };
    sqlx::raw_sql(MARK)
        .execute(&mut trip)
        .await
        .context("cannot mark the open trips")?;
    Ok(trip.close().await?)
}

/// A part of the checklist; empty if no trip is marked.
pub(super) async fn list(server: &Server) -> anyhow::Result<String> {
    let Some(mut trip) = connect(server).await? else {
        return Ok(String::new());
    };
    if !has_table(&mut trip, "restored_trips").await? {
        return Ok(String::new());
    }
    let lines: Vec<String> = sqlx::query_scalar(LIST)
        .fetch_all(&mut trip)
        .await
        .context("cannot list the open trips")?;
    trip.close().await?;
    if lines.is_empty() {
        return Ok(String::new());
    }
    Ok(format!(
        "These trips are in doubt: they may have been driven or cancelled since. Only future bookings get a car by themselves:\n{}",
        lines.concat()
    ))
}

async fn connect(server: &Server) -> anyhow::Result<Option<PgConnection>> {
    if !server.databases().await?.contains(&"trip") {
        return Ok(None);
    }
    let mut trip = server.connect("trip").await?;
    Ok(has_table(&mut trip, "trips").await?.then_some(trip))
}
