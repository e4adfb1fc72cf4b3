//! Deletes old events: creates the partitions of outbox and inbox in advance and drops the expired
//! ones.
//!
//! The work is done by database functions (migrations/0001). A partition is therefore locked
//! without network round trips, and a service needs no right to alter the tables. The functions
//! guarantee:
//! - A partition of the outbox is never dropped while it has an unpublished event.
//! - The inbox rejects an event that is older than its records, instead of treating it as new.
//! - An insert never fails because a partition is missing.
//!
//! Rows that an unhandled event needs outlast their retention (`bus_tables.needed_from`).

use std::time::Duration;

use hexcab_pg::{Pg, PgError};
use hexcab_types::Timestamp;
use uuid::Uuid;

use crate::BusConfig;

/// Highest number of rows outside of a partition that one statement deletes.
const SWEEP_MAX: i32 = 1_000;
const LOCK_NOT_AVAILABLE: &str = "55P03";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Table {
    /// Events that a service publishes.
    Outbox,
    /// Events that a service has handled.
    Inbox,
}

impl Table {
    const fn name(self) -> &'static str {
        match self {
            Self::Outbox => "outbox",
            Self::Inbox => "inbox",
        }
    }
}

/// Minimum age at which rows are deleted. A row is deleted with its partition, up to a day (outbox)
/// or a week (inbox) later.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RetentionPeriods {
    /// For published events, from their creation.
    pub outbox: Duration,
    /// For handled events, from their creation.
    pub inbox: Duration,
}

impl RetentionPeriods {
    pub fn new(config: &BusConfig) -> Self {
        let hours = |hours: u32| Duration::from_secs(u64::from(hours) * 3_600);
        Self {
            outbox: hours(config.outbox_keep_hours),
            inbox: hours(config.inbox_keep_hours),
        }
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct MaintenanceReport {
    /// Number of partitions created in advance.
    pub created: i32,
    pub dropped: Vec<String>,
    /// An expired partition of the outbox that was kept because it has unpublished events.
    pub held: Option<String>,
    /// Whether the outbox keeps expired events because their reader has not read them.
    pub has_unread: bool,
    /// Number of deleted rows that were in no regular partition.
    pub swept: i64,
}

/// Creates the partitions for this time (machine time) and the near future. Returns their number.
///
/// # Errors
/// If Postgres rejects the statement.
pub async fn prepare(pg: &Pg, now: Timestamp) -> Result<i32, PgError> {
    let created = sqlx::query_scalar("SELECT bus_prepare($1)").bind(now);
    Ok(created.fetch_one(pg.pool()).await?)
}

/// Creates partitions in advance and drops those that have expired at this time (machine time). A
/// partition that is in use is dropped by a later run.
///
/// # Errors
/// If Postgres rejects a statement.
pub async fn maintain(
    pg: &Pg,
    keep: RetentionPeriods,
    now: Timestamp,
) -> Result<MaintenanceReport, PgError> {
    let mut report = MaintenanceReport {
        created: prepare(pg, now).await?,
        ..MaintenanceReport::default()
    };
    for (table, keep) in [(Table::Outbox, keep.outbox), (Table::Inbox, keep.inbox)] {
        let expired = now - keep;
        let before = needed_from(pg, table)
            .await?
            .map_or(expired, |needed| needed.min(expired));
        report.has_unread |= table == Table::Outbox && before < expired;
        drop_old(pg, table, before, &mut report).await?;
        report.swept += sweep(pg, table, before).await?;
    }
    Ok(report)
}

async fn drop_old(
    pg: &Pg,
    table: Table,
    before: Timestamp,
    report: &mut MaintenanceReport,
) -> Result<(), PgError> {
    loop {
        // Not in a transaction: after the function gets its lock it must see all committed rows.
        let oldest = sqlx::query_as("SELECT name, dropped FROM bus_drop_oldest($1, $2)")
            .bind(table.name())
            .bind(before)
            .fetch_one(pg.pool());
        let (name, dropped): (Option<String>, Option<bool>) =
            match oldest.await.map_err(PgError::from) {
                Ok(row) => row,
                Err(error) if error.sqlstate().as_deref() == Some(LOCK_NOT_AVAILABLE) => {
                    tracing::debug!(
                        table = table.name(),
                        "an expired partition is in use; a later run drops it"
                    );
                    return Ok(());
                }
                Err(error) => return Err(error),
            };
        match (name, dropped) {
            (Some(name), Some(true)) => report.dropped.push(name),
            (name, _) => {
                report.held = report.held.take().or(name);
                return Ok(());
            }
        }
    }
}

async fn sweep(pg: &Pg, table: Table, before: Timestamp) -> Result<i64, PgError> {
    let swept = sqlx::query_scalar("SELECT bus_sweep($1, $2, $3)")
        .bind(table.name())
        .bind(before)
        .bind(SWEEP_MAX);
    Ok(swept.fetch_one(pg.pool()).await?)
}

/// The time (machine time) from which the table is complete, or none if nothing was ever dropped.
///
/// # Errors
/// If Postgres rejects the statement.
pub async fn complete_since(pg: &Pg, table: Table) -> Result<Option<Timestamp>, PgError> {
    let kept_from: Uuid = sqlx::query_scalar("SELECT kept_from FROM bus_tables WHERE name = $1")
        .bind(table.name())
        .fetch_one(pg.pool())
        .await?;
    Ok(creation_time(kept_from).filter(|at| *at > Timestamp::UNIX_EPOCH))
}

/// The time (machine time) from which rows are kept regardless of their age.
pub(crate) async fn needed_from(pg: &Pg, table: Table) -> Result<Option<Timestamp>, PgError> {
    let needed = sqlx::query_scalar("SELECT needed_from FROM bus_tables WHERE name = $1");
    Ok(needed.bind(table.name()).fetch_one(pg.pool()).await?)
}

/// The creation time in an event's id: its first 48 bits, in milliseconds.
pub(crate) fn creation_time(id: Uuid) -> Option<Timestamp> {
    let ms = i64::try_from(id.as_u128() >> 80).ok()?;
    Timestamp::from_timestamp_millis(ms)
}

/// The current time of the database server.
pub(crate) async fn clock(pg: &Pg) -> Result<Timestamp, PgError> {
    let now = sqlx::query_scalar("SELECT clock_timestamp()");
    Ok(now.fetch_one(pg.pool()).await?)
}
