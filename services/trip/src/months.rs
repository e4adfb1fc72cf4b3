//! The task that moves trips into their tables by month, some at a time.

use std::time::Duration;

use tokio_util::sync::CancellationToken;

use crate::store::TripStore;

/// Pause when no trip is due, or after a failure, by the machine's clock.
const IDLE_PAUSE: Duration = Duration::from_secs(60);
/// Pause between two batches, which leaves most of the server's time to requests.
const BATCH_PAUSE: Duration = Duration::from_millis(250);

/// Moves trips until shutdown.
pub async fn run(trips: TripStore, shutdown: CancellationToken) -> anyhow::Result<()> {
    let mut pause = IDLE_PAUSE;
    loop {
        tokio::select! {
            () = tokio::time::sleep(pause) => {}
            () = shutdown.cancelled() => return Ok(()),
        }
        pause = match trips.move_ended_trips().await {
            Ok(0) => IDLE_PAUSE,
            Ok(_) => BATCH_PAUSE,
            Err(error) => {
                tracing::warn!(%error, "cannot move ended trips into their month; retrying in a minute");
                IDLE_PAUSE
            }
        };
    }
}
