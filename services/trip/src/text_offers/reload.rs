//! Keeps the drivers who get offers as text messages up to date.

use hexcab_chassis::Schedule;
use tokio_util::sync::CancellationToken;

use super::LOAD_EVERY;
use crate::store::TripStore;

/// How often old links are deleted, in rounds of [`LOAD_EVERY`]: about once an hour.
const ROUNDS_BETWEEN_CLEANUPS: u32 = 1_200;

/// Reads the drivers at intervals until shutdown, and deletes old links.
pub async fn run(trips: TripStore, shutdown: CancellationToken) -> anyhow::Result<()> {
    let mut round = 0_u32;
    Schedule::every(LOAD_EVERY).until_mut(&shutdown, async move || {
        if let Err(error) = trips.load_text_offers().await {
            tracing::warn!(%error, "cannot read which drivers get offers as text messages; retrying");
        }
        if round.is_multiple_of(ROUNDS_BETWEEN_CLEANUPS)
            && let Err(error) = trips.delete_old_links().await
        {
            tracing::warn!(%error, "cannot delete old links; retrying in an hour");
        }
round += 1;
}).await;
    Ok(())
}
