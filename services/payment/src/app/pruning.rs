//! Deletes the steps and webhooks that were finished a month ago. `prune_finished_work` in
//! `schema.sql` has the rule.

use std::time::Duration;

use hexcab_chassis::{Schedule, Tasks};
use hexcab_pg::Pg;
use hexcab_telemetry::with_causes;

use crate::database::LONG_STATEMENTS;

/// A run reads both tables, which is cheaper than two more indexes for every ride.
const INTERVAL: Duration = Duration::from_hours(1);
const ROWS_AT_ONCE: i32 = 2_000;
const PAUSE: Duration = Duration::from_millis(200);

pub(super) fn start(pg: Pg, tasks: &Tasks) {
    tasks.every("pruning", Schedule::every(INTERVAL), move || {
        prune(pg.clone())
    });
}

async fn prune(pg: Pg) {
    loop {
        match prune_some(&pg).await {
            Ok(0) => return,
            Ok(_) => tokio::time::sleep(PAUSE).await,
            Err(error) => {
                let error = with_causes(&error);
                return tracing::warn!(
                    error,
                    "cannot delete old steps and webhooks; retrying in an hour"
                );
            }
        }
    }
}

async fn prune_some(pg: &Pg) -> sqlx::Result<i32> {
    #[expect(
        clippy::disallowed_methods,
        reason = "as SERIALIZABLE, its scans would conflict with every payment"
    )]
    let mut tx = pg.pool().begin().await?;
    sqlx::raw_sql(LONG_STATEMENTS).execute(&mut *tx).await?;
    let deleted = sqlx::query_scalar("SELECT prune_finished_work($1)")
        .bind(ROWS_AT_ONCE)
        .fetch_one(&mut *tx)
        .await?;
    tx.commit().await?;
    Ok(deleted)
}
