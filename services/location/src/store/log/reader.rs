//! Reads the new chunks in the logs of other processes into the index.

use std::{
    collections::{BTreeSet, HashMap},
    time::Duration,
};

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
    progress: HashMap<Uuid, Progress>,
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
        let mut progress: Vec<Progress> = ends
            .iter()
            .map(|end| self.progress.remove(&end.log).unwrap_or_default())
            .collect();
        let reads = progress
            .iter_mut()
            .zip(&ends)
            .map(|(progress, newest)| read_log(&self.context, logs, progress, *newest));
        let results = join_all(reads).await;
        // This also forgets the logs that have expired.
        self.progress = ends.iter().map(|end| end.log).zip(progress).collect();
        results.into_iter().collect()
    }
}

/// Reads one log up to the chunk `newest`, and advances `progress`.
async fn read_log(
    context: &StoreContext,
    logs: &Logs,
    progress: &mut Progress,
    newest: ChunkId,
) -> Result<(), StoreError> {
    let log = newest.log;
    let mut chunks = stream::iter(progress.unread(newest.number))
        .map(|number| async move { (number, logs.chunk(ChunkId { log, number }).await) })
        .buffered(CONCURRENT_READS);
    while let Some((number, read)) = chunks.next().await {
        let found = read?;
        // A damaged chunk is reported once, and does not hold up those after it.
        progress.record(number, found.is_some());
        if let Some(bytes) = found {
            context.update_index(chunk::decode(&bytes)?);
        }
    }
    Ok(())
}

/// How far one log has been read.
#[derive(Debug, Default)]
struct Progress {
    last_read: i64,
    /// Chunks that the next round reads once more. Requests go to a single node, so one node can
    /// name a chunk that another has not received yet.
    missing: BTreeSet<i64>,
}

impl Progress {
    fn unread(&self, newest: i64) -> Vec<i64> {
        let new = self.last_read.max(newest - BACKLOG_MAX) + 1..=newest;
        self.missing.iter().copied().chain(new).collect()
    }

    fn record(&mut self, number: i64, is_found: bool) {
        let was_missing = self.missing.remove(&number);
        if !is_found && !was_missing {
            self.missing.insert(number);
        }
        self.last_read = self.last_read.max(number);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_reader_gets_the_chunks_after_its_last_one_up_to_the_limit() {
        let mut progress = Progress::default();
        assert_eq!(progress.unread(3), [1, 2, 3]);
        progress.record(2, true);
        assert_eq!(progress.unread(3), [3]);
        assert_eq!(progress.unread(9_000), Vec::from_iter(8_501..=9_000));
        progress.record(3, true);
        assert!(progress.unread(3).is_empty());
        // A node that has missed a write can name an older chunk as the newest.
        assert!(progress.unread(2).is_empty());
    }

    #[test]
    fn a_missing_chunk_is_read_once_more() {
        let mut progress = Progress::default();
        progress.record(1, false);
        progress.record(2, true);
        progress.record(3, false);
        assert_eq!(progress.unread(4), [1, 3, 4]);
        progress.record(1, false);
        progress.record(3, true);
        assert_eq!(progress.unread(4), [4]);
    }
}
