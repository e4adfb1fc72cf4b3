//! Saves the newest position of every driver at a fixed interval, in either layout.
//!
//! The index lists the drivers whose position is not saved yet, each once, so the list does not
//! grow during an outage. When a write fails, the unwritten drivers return to the list and the
//! flush ends. A flush that takes longer than the interval delays the next one.

use std::{sync::Arc, time::Duration};

use tokio::time::{MissedTickBehavior, interval, timeout};
use tokio_util::sync::CancellationToken;

use super::connection::Connection;

/// Time limit for the flush at shutdown.
const FINAL_FLUSH_TIMEOUT: Duration = Duration::from_secs(3);

pub trait Flush {
    /// Writes the positions that have changed, and records the result in the connection.
    fn flush(&mut self) -> impl Future<Output = ()> + Send;
}

/// Flushes until `shutdown` is cancelled, and once more after that.
pub async fn run(
    mut writer: impl Flush,
    connection: Arc<Connection>,
    every: Duration,
    shutdown: CancellationToken,
) -> anyhow::Result<()> {
    let mut ticks = interval(every);
    // By default, the ticks that a slow flush has missed would follow without a pause.
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    while shutdown.run_until_cancelled(ticks.tick()).await.is_some() {
        connection.update_metrics();
        writer.flush().await;
    }
    if timeout(FINAL_FLUSH_TIMEOUT, writer.flush()).await.is_err() {
        tracing::warn!("the final flush took too long; some positions were not saved");
    }
    Ok(())
}
