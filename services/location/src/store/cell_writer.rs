//! Writes the changed positions as rows of `driver_by_cell` and `driver_last`.
//!
//! The drivers of a cell are spread over all shards of the index, so a flush takes all shards at
//! once, which fills its batches. After a failure it takes them one by one, beginning with the one
//! that failed. Then an outage costs little work, and a slow store gets to every shard.

use std::{borrow::Cow, collections::BTreeMap, ops::Range};

use futures::{StreamExt as _, future, future::BoxFuture, stream::FuturesUnordered};
use hexcab_types::DriverId;
use uuid::Uuid;

use super::{
    StoreContext, StoreError,
    cql::{BATCH_MAX, Cql, Partition},
    flush::Flush,
    offer_text,
};
use crate::domain::{FleetIndex, Position, index::SHARDS};

/// Maximum number of positions that are written at the same time. Each needs a request of its own
/// for `driver_last`. A store that answers after 2 ms can take 128,000 positions per second.
const POSITIONS_IN_FLIGHT: usize = 256;

pub struct CellWriter {
    context: StoreContext,
    next_shard: usize,
    has_failed: bool,
}

impl CellWriter {
    pub const fn new(context: StoreContext) -> Self {
        Self {
            context,
            next_shard: 0,
            has_failed: false,
        }
    }
}

impl Flush for CellWriter {
    async fn flush(&mut self) {
        let Ok(cql) = self.context.connection.session() else {
            return;
        };
        let index = &self.context.index;
        let at_once = if self.has_failed { 1 } else { SHARDS };
        let mut is_idle = true;
        for _ in 0..SHARDS / at_once {
            let shards = self.next_shard..self.next_shard + at_once;
            let batches = take_batches(index, shards, self.context.oldest_useful_ms()).await;
            // Without a request, the result would say nothing about the health of the store.
            if !batches.is_empty() {
                is_idle = false;
                let flushed = write_all(writes(&cql, batches)).await;
                self.context.connection.record_result(&flushed);
                self.has_failed = flushed.is_err();
                if self.has_failed {
                    return;
                }
            }
            self.next_shard = (self.next_shard + at_once) % SHARDS;
        }
        if is_idle && !self.context.connection.is_healthy() {
            // There was nothing to write, so send a request to find out whether the store works
            // again.
            self.context
                .connection
                .record_result(&cql.read_newest(DriverId::from(Uuid::nil())).await);
        }
    }
}

/// Takes the changed positions of these shards, in batches. Numbers above the last shard begin
/// again with the first.
async fn take_batches(index: &FleetIndex, shards: Range<usize>, oldest_ms: i64) -> Vec<Batch<'_>> {
    let mut partitions: BTreeMap<Partition<'_>, Vec<Row<'_>>> = BTreeMap::new();
    let mut changed = Vec::new();
    for shard in shards {
        // The shard is locked during this call, so cells are computed afterwards.
        index.take_changes(shard % SHARDS, |city, position| {
            if position.recorded_ms >= oldest_ms {
                changed.push((city, *position));
            }
        });
        if changed.is_empty() {
            continue;
        }
        for (city, position) in changed.drain(..) {
            let at = Partition::new(index.city_id(city), &position);
            let offer = offer_text(index, city, &position);
            partitions.entry(at).or_default().push((position, offer));
        }
        tokio::task::yield_now().await;
    }
    let mut batches = Vec::new();
    for (at, rows) in partitions {
        batches.extend(rows.chunks(BATCH_MAX).map(|rows| Batch {
            index,
            at,
            rows: rows.to_vec(),
        }));
    }
    batches
}

/// Resolves to the number of written positions.
type Written<'a> = BoxFuture<'a, Result<usize, StoreError>>;

/// A write that has not begun.
struct Write<'a> {
    positions: usize,
    done: Written<'a>,
}

fn writes<'a>(cql: &'a Cql, batches: Vec<Batch<'a>>) -> Vec<Write<'a>> {
    let write = |batch: Batch<'a>| Write {
        positions: batch.rows.len(),
        done: Box::pin(batch.write(cql)),
    };
    batches.into_iter().map(write).collect()
}

/// Runs the writes until one fails, with at most [`POSITIONS_IN_FLIGHT`] positions at a time.
fn write_all(writes: Vec<Write<'_>>) -> BoxFuture<'_, Result<(), StoreError>> {
    Box::pin(async move {
        let mut running: FuturesUnordered<Written<'_>> = FuturesUnordered::new();
        let mut in_flight = 0;
        for write in writes {
            while in_flight + write.positions > POSITIONS_IN_FLIGHT
                && let Some(written) = running.next().await
            {
                in_flight -= written?;
            }
            in_flight += write.positions;
            running.push(write.done);
        }
        while let Some(written) = running.next().await {
            written?;
        }
        Ok(())
    })
}

/// A position with the text of its column `product`.
type Row<'a> = (Position, Cow<'a, str>);

/// Rows of one partition. When the value is dropped, the drivers whose rows were not written return
/// to the list of unsaved positions.
struct Batch<'a> {
    index: &'a FleetIndex,
    at: Partition<'a>,
    rows: Vec<Row<'a>>,
}

impl Batch<'_> {
    /// Returns the number of positions.
    async fn write(mut self, cql: &Cql) -> Result<usize, StoreError> {
        self.send(cql).await?;
        Ok(std::mem::take(&mut self.rows).len())
    }

    async fn send(&self, cql: &Cql) -> Result<(), StoreError> {
        let mut all: Vec<BoxFuture<'_, Result<(), StoreError>>> = Vec::new();
        all.push(Box::pin(cql.write_by_cell(self.at, &self.rows)));
        for (position, offer) in &self.rows {
            all.push(Box::pin(cql.write_newest(self.at.city, position, offer)));
        }
        future::try_join_all(all).await.map(drop)
    }
}

impl Drop for Batch<'_> {
    fn drop(&mut self) {
        for (position, _) in &self.rows {
            self.index.mark_unsaved(position.driver);
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicUsize, Ordering};

    use hexcab_types::{Point, ProductId, Timestamp};

    use super::*;
    use crate::domain::{FeaturesNumber, PositionBatch, ProductNumber, Status};

    const NOW_MS: i64 = 1_700_000_000_000;

    /// An index with this number of drivers at one place.
    fn index(drivers: u128) -> FleetIndex {
        let products = vec![ProductId::new("standard").unwrap()];
        let index = FleetIndex::new([("sf".to_owned(), products)]);
        let mut batch = PositionBatch::default();
        for number in 1..=drivers {
            let position = Position {
                driver: DriverId::from(Uuid::from_u128(number)),
                point: Point::from_degrees(37.76, -122.44).unwrap(),
                recorded_ms: NOW_MS,
                status: Status::Available,
                product: ProductNumber(0),
                features: FeaturesNumber::NONE,
                heading_deg: 0,
                moving: false,
                inaccurate: false,
            };
            batch.push(0, position);
        }
        let now = Timestamp::from_timestamp_millis(NOW_MS).unwrap();
        index.ingest(index.city("sf").unwrap(), &mut batch, now);
        index
    }

    #[tokio::test]
    async fn drivers_of_all_shards_fill_the_batches_and_return_if_they_are_not_written() {
        let index = index(70);
        for first in [0, 5] {
            let batches = take_batches(&index, first..first + SHARDS, 0).await;
            let sizes: Vec<usize> = batches.iter().map(|batch| batch.rows.len()).collect();
            assert_eq!(sizes, [32, 32, 6]);
            assert!(take_batches(&index, 0..SHARDS, 0).await.is_empty());
        }
    }

    #[tokio::test]
    async fn the_number_of_positions_limits_concurrent_writes() {
        for positions in [1, BATCH_MAX] {
            let begun = AtomicUsize::new(0);
            let unanswered = |_| Write {
                positions,
                done: Box::pin(async {
                    begun.fetch_add(positions, Ordering::Relaxed);
                    future::pending().await
                }),
            };
            let mut writing = write_all((0..1_000).map(unanswered).collect());
            // One poll does not have to begin all writes.
            for _ in 0..1_000 {
                assert!(futures::poll!(&mut writing).is_pending());
            }
            assert_eq!(begun.load(Ordering::Relaxed), POSITIONS_IN_FLIGHT);
        }
    }
}
