//! Measures the age and number of unpublished events. It runs beside the relay in every process
//! that could publish, so that the metrics continue when a relay is stuck or none is active.

use std::time::Duration;

use hexcab_chassis::{Schedule, Tasks};
use hexcab_pg::{Pg, PgError};

use crate::{
    BusConfig,
    measures::{self, OUTBOX_AGE, OUTBOX_WAITING},
};

/// Highest number of rows that are counted.
const COUNT_MAX: i64 = 100_000;

/// Measures every `measure_ms`. Zero disables the measurement. While Postgres is unavailable the
/// metrics keep their last values.
pub fn start(pg: &Pg, config: &BusConfig, tasks: &Tasks) {
    let every = Duration::from_millis(config.measure_ms.into());
    let pg = pg.clone();
    if !every.is_zero() {
        tasks.every("outbox", Schedule::every(every), move || {
            try_measure(pg.clone())
        });
    }
}

async fn try_measure(pg: Pg) {
    if let Err(error) = measure(&pg).await {
        tracing::debug!(%error, "cannot measure the outbox");
    }
}

async fn measure(pg: &Pg) -> Result<(), PgError> {
    let (age_s, waiting): (f64, i64) = sqlx::query_as("SELECT age_s, waiting FROM bus_waiting($1)")
        .bind(COUNT_MAX)
        .fetch_one(pg.pool())
        .await?;
    let attributes = [measures::database_attribute(pg.database())];
    OUTBOX_AGE.set(age_s.max(0.0), &attributes);
    OUTBOX_WAITING.set(waiting as f64, &attributes);
    Ok(())
}
