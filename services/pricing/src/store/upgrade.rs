//! Migrations of a database that replicas of an earlier release still use.
//!
//! Release 0.1.1 reads quotes with `SELECT *`. After a migration has added a
//! column, Postgres refuses this statement in each session that has prepared it ("cached plan must
//! not change result type"), until the session ends. So the migrations and the end of these
//! sessions are one transaction. A call that loses its session fails with `UNAVAILABLE`, and the
//! gateway repeats it.

use std::time::Duration;

use hexcab_pg::{Pg, PgConfig, PgError};
use sqlx::Connection as _;

use super::DATABASE;

/// The name of the sessions that migrate. Those of the service have its name.
const APPLICATION: &str = "pricing-upgrade";
/// The key of the advisory lock that makes other replicas wait: "hexprice" in ASCII.
const LOCK: i64 = 0x6865_7870_7269_6365;
/// How often the migrations are tried while sessions of earlier replicas hold locks. After that,
/// they run without ending these sessions.
const ATTEMPTS_MAX: usize = 40;
/// Pause between two attempts.
const PAUSE: Duration = Duration::from_millis(250);

/// Connects the service at its start. Depending on `migrate_at_start`, creates or updates the
/// tables, or waits until another process has done so.
///
/// # Errors
/// If the database is not available or a migration fails.
pub async fn connect(config: &PgConfig) -> Result<Pg, PgError> {
    if config.migrate_at_start {
        upgrade(Pg::connect(config, APPLICATION).await?).await?;
    }
    DATABASE.connect(config).await
}

/// Creates or updates the tables, for the command `hexcab-pricing migrate`.
///
/// # Errors
/// If the database is not available or a migration fails.
pub async fn migrate(config: &PgConfig) -> Result<(), PgError> {
    upgrade(Pg::connect_to_migrate(config, APPLICATION).await?).await?;
    DATABASE.connect_and_migrate(config).await
}

/// Updates the tables of an earlier release. A new database is left to [`DATABASE`].
async fn upgrade(pg: Pg) -> Result<(), PgError> {
    for _ in 0..ATTEMPTS_MAX {
        match try_upgrade(&pg).await {
            Err(error) if error.is_lock_timeout() => tokio::time::sleep(PAUSE).await,
            done => return done,
        }
    }
    tracing::warn!(
        "the tables are in use, so earlier replicas of pricing may refuse quotes until they are replaced"
    );
    Ok(())
}

async fn try_upgrade(pg: &Pg) -> Result<(), PgError> {
    let mut connection = pg.pool().acquire().await?.detach();
    let mut transaction = connection.begin().await?;
    // Building an index and waiting for another replica can take long.
    sqlx::raw_sql("SET LOCAL statement_timeout = 0")
        .execute(&mut *transaction)
        .await?;
    sqlx::query("SELECT pg_advisory_xact_lock($1)")
        .bind(LOCK)
        .execute(&mut *transaction)
        .await?;
    if !is_outdated(&mut transaction).await? {
        return Ok(());
    }
    DATABASE
        .migrations
        .run_direct(None, &mut *transaction, false)
        .await?;
    let ended: i64 = sqlx::query_scalar(
        "SELECT count(pg_terminate_backend(pid)) FROM pg_stat_activity \
         WHERE datname = current_database() AND usename = current_user AND application_name = $1",
    )
    .bind(DATABASE.service)
    .fetch_one(&mut *transaction)
    .await?;
    transaction.commit().await?;
    tracing::info!(
        ended,
        "updated the tables, and ended the sessions of earlier replicas"
    );
    Ok(())
}

/// Whether there are tables, and migrations that they lack.
async fn is_outdated(connection: &mut sqlx::PgConnection) -> Result<bool, PgError> {
    let exists: bool = sqlx::query_scalar("SELECT to_regclass('quotes') IS NOT NULL")
        .fetch_one(&mut *connection)
        .await?;
    if !exists {
        return Ok(false);
    }
    let applied: Option<i64> = sqlx::query_scalar("SELECT max(version) FROM _sqlx_migrations")
        .fetch_one(&mut *connection)
        .await?;
    let newest = DATABASE.migrations.iter().map(|known| known.version).max();
    Ok(applied < newest)
}
