//! Reports the age of the newest backup and the number of damaged ones, for alerts. `hexcab backup`
//! stores both.

use std::time::Duration;

use hexcab_chassis::{Schedule, Tasks};
use hexcab_pg::Pg;
use hexcab_telemetry::metrics::Gauge;

static AGE: Gauge = Gauge::new(
    "hexcab.backup.age",
    "s",
    "time since the newest backup, or since the first days of the installation if there is none",
);

static DAMAGED: Gauge = Gauge::new(
    "hexcab.backup.damaged",
    "{backup}",
    "kept backups that did not match their checksums when the newest one was made",
);

/// How often the age is reported.
const INTERVAL: Duration = Duration::from_secs(60);

/// Without a backup, the first comparison with the processor's records shows how old the
/// installation is.
const AGE_S: &str = "SELECT extract(epoch FROM now() - coalesce(
        (SELECT max(backup_time) FROM backups), (SELECT min(started_at) FROM reconciliations)))::float8";

const DAMAGED_BACKUPS: &str =
    "SELECT damaged_backups FROM backups WHERE damaged_backups IS NOT NULL
    ORDER BY backup_time DESC LIMIT 1";

/// Reports at intervals. While Postgres is unavailable the metrics keep their last values.
pub fn start(pg: Pg, tasks: &Tasks) {
    tasks.every("backups", Schedule::every(INTERVAL), move || {
        report(pg.clone())
    });
}

async fn report(pg: Pg) {
    match age_s(&pg).await {
        Ok(Some(age)) => AGE.set(age, &[]),
        Ok(None) => {}
        Err(error) => tracing::debug!(%error, "cannot read the age of the newest backup"),
    }
    let damaged = sqlx::query_scalar::<_, i32>(DAMAGED_BACKUPS);
    match damaged.fetch_optional(pg.pool()).await {
        Ok(Some(count)) => DAMAGED.set(f64::from(count), &[]),
        Ok(None) => {}
        Err(error) => tracing::debug!(%error, "cannot read the number of damaged backups"),
    }
}

/// The age of the newest backup in seconds. `None` for an installation that has just begun.
pub async fn age_s(pg: &Pg) -> Result<Option<f64>, sqlx::Error> {
    sqlx::query_scalar(AGE_S).fetch_one(pg.pool()).await
}
