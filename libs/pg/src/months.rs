//! Tables that are partitioned by month (ADR 34). The work is done in SQL, in
//! `migrations/0001_months.sql`.
//!
//! A service calls [`migrate`] before its own migrations. One of those divides the table:
//!
//! ```sql
//! -- no-transaction
//! CALL divide_by_month('messages', 'write_time');
//! ```
//!
//! The service then calls [`prepare`] at its start and from time to time.

use hexcab_types::Timestamp;
use sqlx::migrate::Migrator;

use crate::{Pg, PgError};

/// The migrations that create the functions for months.
pub fn migrator() -> Migrator {
    let mut migrator = sqlx::migrate!("./migrations");
    migrator.dangerous_set_table_name("_hexcab_months_migrations");
    migrator
}

/// Creates or updates the functions for months.
///
/// # Errors
/// If a migration fails, or if the database has different migrations.
pub async fn migrate(pg: &Pg) -> Result<(), PgError> {
    pg.migrate(&migrator()).await
}

/// Creates the partitions of the month of `now` and of the next two. Returns how many it created.
///
/// # Errors
/// If a lock is not free within 100 ms, so that the caller must try again later, or another error
/// of Postgres.
pub async fn prepare(pg: &Pg, table: &str, now: Timestamp) -> Result<u32, PgError> {
    let call = "SELECT prepare_months($1::text::regclass, $2)";
    count_partitions(pg, call, table, now).await
}

/// Drops the partitions that can only have rows from before `time`, and returns how many. The
/// default partition stays.
///
/// # Errors
/// As for [`prepare`], and if the user does not own the table.
pub async fn drop_before(pg: &Pg, table: &str, time: Timestamp) -> Result<u32, PgError> {
    let call = "SELECT drop_months($1::text::regclass, $2)";
    count_partitions(pg, call, table, time).await
}

async fn count_partitions(
    pg: &Pg,
    call: &'static str,
    table: &str,
    time: Timestamp,
) -> Result<u32, PgError> {
    let count: i32 = sqlx::query_scalar(call)
        .bind(table)
        .bind(time)
        .fetch_one(pg.pool())
        .await?;
    Ok(count.unsigned_abs())
}
