//! Reads the new chunks in the logs of other processes into the index, each once and in order.

use std::{collections::HashMap, ops::RangeInclusive, time::Duration};

use futures::{StreamExt as _, future::join_all, stream};
use tokio::time::{MissedTickBehavior, interval};
use tokio_util::sync::CancellationToken;
use uuid::Uuid;

use super::{ChunkId, chunk, cql::Logs};
use crate::store::{StoreContext, StoreError};

/// How many chunks of a log are read after the start or an outage. They contain the last 70 s of a
/// replica with 25,000 drivers, and all that has not expired with up to 8,000.
const BACKLOG_MAX: i64 = 500;
/// Maximum number of chunks of a log that are read at the same time.
const CONCURRENT_READS: usize = 4;

pub struct LogReader {
    context: StoreContext,
    own_log: Uuid,
    /// The number of the last chunk that was read, for each log.
    progress: HashMap<Uuid, i64>,
}

impl LogReader {
    pub fn new(context: StoreContext, own_log: Uuid) -> Self {
        Self {
            context,
            own_log,
            progress: HashMap::new(),
        }
    }

    /// Reads the logs at this interval until `shutdown` is cancelled. Without `keeps_following` it
    /// ends when it has reached their ends once.
    pub async fn run(
        mut self,
        every: Duration,
        keeps_following: bool,
        shutdown: CancellationToken,
    ) -> anyhow::Result<()> {
        let following = async {
            let cql = self.context.connection.connected().await;
            let mut ticks = interval(every);
            ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
            loop {
                ticks.tick().await;
                let read = self.read_all(&cql.logs).await;
                self.context.connection.record_result(&read);
                if read.is_ok() && !keeps_following {
                    return;
                }
            }
        };
        shutdown.run_until_cancelled(following).await;
        Ok(())
    }

    async fn read_all(&mut self, logs: &Logs) -> Result<(), StoreError> {
        let mut ends = logs.newest_chunks().await?;
        ends.retain(|newest| newest.log != self.own_log);
        let mut progress: Vec<ChunkId> = ends.iter().map(|end| self.last_read(end.log)).collect();
        let mut reads = Vec::new();
        for (last_read, newest) in progress.iter_mut().zip(&ends) {
            reads.push(read_log(&self.context, logs, last_read, newest.number));
        }
        let results = join_all(reads).await;
        // This also forgets the logs that have expired.
        self.progress = progress.iter().map(|id| (id.log, id.number)).collect();
        results.into_iter().collect()
    }

    fn last_read(&self, log: Uuid) -> ChunkId {
        let number = self.progress.get(&log).copied().unwrap_or(0);
        ChunkId { log, number }
    }
}

/// Reads one log up to the chunk `newest`, and advances `last_read`.
async fn read_log(
    context: &StoreContext,
    logs: &Logs,
    last_read: &mut ChunkId,
    newest: i64,
) -> Result<(), StoreError> {
    let log = last_read.log;
    let mut chunks = stream::iter(unread(last_read.number, newest))
        .map(|number| async move { (number, logs.chunk(ChunkId { log, number }).await) })
        .buffered(CONCURRENT_READS);
    while let Some((number, read)) = chunks.next().await {
        let found = read?;
        // A damaged chunk is reported once, and does not hold up those after it.
        last_read.number = number;
        if let Some(bytes) = found {
            context.update_index(chunk::decode(&bytes)?);
        }
    }
    Ok(())
}

fn unread(last_read: i64, newest: i64) -> RangeInclusive<i64> {
    last_read.max(newest - BACKLOG_MAX) + 1..=newest
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_reader_gets_the_chunks_after_its_last_one_up_to_the_limit() {
        assert_eq!(unread(0, 3), 1..=3);
        assert_eq!(unread(2, 3), 3..=3);
        assert_eq!(unread(2, 9_000), 8_501..=9_000);
        assert!(unread(3, 3).is_empty());
        // A node that has missed a write can name an older chunk as the newest.
        assert!(unread(3, 2).is_empty());
    }
}
