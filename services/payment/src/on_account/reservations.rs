//! Deletes the credit reservations that have expired without a trip. The reservation of a trip
//! stays with it: it recognises a repeated order, and has the limits for `hexcab verify`.

use std::time::Duration;

use hexcab_chassis::{Schedule, Tasks};
use hexcab_pg::Pg;
use hexcab_telemetry::with_causes;

/// Pause between two deletions, in machine time.
const INTERVAL: Duration = Duration::from_secs(60);
/// How many rows one statement deletes.
const BATCH: i64 = 10_000;

/// Returns the number of deleted rows. A row stays for an hour after it has expired, so that a
/// delayed event of its trip still finds it. Only the owner of the tables may delete.
pub async fn delete_expired(owner: &Pg) -> sqlx::Result<u64> {
    let deleted = sqlx::query(
        "DELETE FROM credit_reservations WHERE quote IN (
             SELECT quote FROM credit_reservations WHERE NOT has_trip AND expires_at < now() - interval '1 hour'
             LIMIT $1 FOR UPDATE SKIP LOCKED)",
    )
    .bind(BATCH)
    .execute(owner.pool())
    .await?;
    Ok(deleted.rows_affected())
}

/// Calls [`delete_expired`] after each pause.
pub(crate) fn start_cleanup(owner: Pg, tasks: &Tasks) {
    let schedule = Schedule::every(INTERVAL).delayed();
    tasks.every("credit reservations", schedule, move || {
        clean_up(owner.clone())
    });
}

async fn clean_up(owner: Pg) {
    if let Err(error) = delete_expired(&owner).await {
        let error = with_causes(&error);
        tracing::warn!(error, "cannot delete expired credit reservations; retrying");
    }
}
