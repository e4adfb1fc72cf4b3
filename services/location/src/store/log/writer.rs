//! Appends the changed positions to the log of this process.

use uuid::Uuid;

use super::{CHUNK_POSITIONS_MAX, ChunkId, chunk, cql::Logs};
use crate::{
    domain::{CityNumber, FleetIndex, Position, index::SHARDS},
    store::{StoreContext, StoreError, StoredPosition, flush::Flush, offer_text},
};

pub struct LogWriter {
    context: StoreContext,
    /// The last chunk whose write has begun.
    last: ChunkId,
}

impl LogWriter {
    pub const fn new(context: StoreContext, log: Uuid) -> Self {
        Self {
            context,
            last: ChunkId { log, number: 0 },
        }
    }

    /// Writes one chunk after the other, until one fails.
    async fn append(&mut self, logs: &Logs, mut unsaved: Unsaved<'_>) -> Result<(), StoreError> {
        while !unsaved.positions.is_empty() {
            let rest = unsaved.positions.len().saturating_sub(CHUNK_POSITIONS_MAX);
            let positions = unsaved.positions[rest..]
                .iter()
                .map(|(city, position)| stored(unsaved.index, *city, position));
            let chunk = chunk::encode(positions);
            // A write that has timed out can still arrive, so its number is not used again.
            self.last.number += 1;
            logs.append(self.last, chunk).await?;
            unsaved.positions.truncate(rest);
        }
        Ok(())
    }
}

impl Flush for LogWriter {
    async fn flush(&mut self) {
        let context = self.context.clone();
        let Ok(cql) = context.connection.session() else {
            return;
        };
        let unsaved = Unsaved::take(&context.index, context.oldest_useful_ms());
        if !unsaved.positions.is_empty() {
            let appended = self.append(&cql.logs, unsaved).await;
            context.connection.record_result(&appended);
        } else if !context.connection.is_healthy() {
            // Only a request shows whether the store works again.
            let newest = cql.logs.newest_chunks().await;
            context.connection.record_result(&newest);
        }
    }
}

fn stored(index: &FleetIndex, city: CityNumber, position: &Position) -> StoredPosition {
    StoredPosition {
        city: index.city_id(city).to_owned(),
        offer: offer_text(index, city, position).into_owned(),
        position: *position,
    }
}

/// Positions that were taken from the index. Those that remain when the value is dropped return to
/// its list of unsaved positions.
struct Unsaved<'a> {
    index: &'a FleetIndex,
    positions: Vec<(CityNumber, Position)>,
}

impl<'a> Unsaved<'a> {
    fn take(index: &'a FleetIndex, oldest_ms: i64) -> Self {
        let mut positions = Vec::new();
        for shard in 0..SHARDS {
            index.take_changes(shard, |city, position| {
                if position.recorded_ms >= oldest_ms {
                    positions.push((city, *position));
                }
            });
        }
        Self { index, positions }
    }
}

impl Drop for Unsaved<'_> {
    fn drop(&mut self) {
        for (_, position) in &self.positions {
            self.index.mark_unsaved(position.driver);
        }
    }
}
