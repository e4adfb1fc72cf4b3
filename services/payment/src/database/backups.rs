//! Reports the age of the newest backup, for an alert. `hexcab backup` stores when it made one.

use std::time::Duration;

use hexcab_chassis::{Schedule, Tasks};
use hexcab_pg::Pg;
use hexcab_telemetry::metrics::Gauge;
use tokio_util::sync::CancellationToken;

static AGE: Gauge = Gauge::new(
    "hexcab.backup.age",
    "s",
    "time since the newest backup, or since the first days of the installation if there is none",
);

/// How often the age is reported.
const INTERVAL: Duration = Duration::from_secs(60);

/// Without a backup, the first comparison with the processor's records shows how old the
/// installation is.
const AGE_S: &str = "SELECT extract(epoch FROM now() - coalesce(
        (SELECT max(backup_time) FROM backups), (SELECT min(started_at) FROM reconciliations)))::float8";

/// Reports the age at intervals. While Postgres is unavailable the metric keeps its last value.
pub fn start(pg: Pg, tasks: &Tasks) {
    tasks.every("backups", Schedule::every(INTERVAL), move || {
        report(pg.clone())
    });
}

/// [`start`] until `shutdown`.
pub async fn report_age(pg: Pg, shutdown: CancellationToken) -> anyhow::Result<()> {
    Tasks::run_until(shutdown, |tasks| start(pg, tasks)).await
}

async fn report(pg: Pg) {
    match age_s(&pg).await {
        Ok(Some(age)) => AGE.set(age, &[]),
        Ok(None) => {}
        Err(error) => tracing::debug!(%error, "cannot read the age of the newest backup"),
    }
}

/// The age of the newest backup in seconds. `None` for an installation that has just begun.
pub async fn age_s(pg: &Pg) -> Result<Option<f64>, sqlx::Error> {
    sqlx::query_scalar(AGE_S).fetch_one(pg.pool()).await
}
