//! Keeps the newest record batches of each partition, and answers the fetches that need no others.
//!
//! The mock cluster searches a partition from its first batch for every fetch, and returns only one
//! batch. Consumers nearly always want the last ones.
//!
//! Invariant: a tail is a part of the cluster's log without gaps. It can lag behind that log when a
//! producer's connection is lost before the response, so only the cluster says that there is
//! nothing to read.

use std::collections::{HashMap, VecDeque};

use tokio::sync::watch;

use super::message::{
    self, Partition, StoredBatch,
    fetch::{self, Fetch, FetchPosition, FetchedRecords},
};

/// A tail has at most this many batches, and this many bytes unless it is a single batch.
const BATCHES_MAX: usize = 64;
const SIZE_MAX_BYTES: usize = 256 * 1024;

/// The tails of all partitions that have records. Clones share them.
#[derive(Debug, Clone)]
pub struct Tails {
    leader_epoch: i32,
    tails: watch::Sender<HashMap<Partition, Tail>>,
}

impl Tails {
    pub fn new(leader_epoch: i32) -> Self {
        Self {
            leader_epoch,
            tails: watch::Sender::default(),
        }
    }

    /// Adds a producer's batch, if the cluster's response says that it was stored.
    pub fn append(&self, batch: Vec<u8>, response: &[u8]) {
        if let Some(batch) = message::stored_batch(batch, response, self.leader_epoch) {
            self.push(batch);
        }
    }

    pub fn push(&self, batch: StoredBatch) {
        self.tails.send_modify(|tails| {
            tails
                .entry(batch.partition.clone())
                .or_default()
                .push(batch)
        });
    }

    /// Returns when a fetch would get records or an error.
    pub async fn until_changed(&self, fetch: &Fetch) {
        let mut tails = self.tails.subscribe();
        // This value has a sender, so the channel is open.
        let _ = tails.wait_for(|tails| !is_at_end(tails, fetch)).await;
    }

    /// The response to a fetch. `None` if the cluster must give it.
    pub fn respond(&self, fetch: &Fetch) -> Option<Vec<u8>> {
        let tails = self.tails.borrow();
        // The cluster's error tells a client of an earlier broker that its offsets are void.
        let is_current = |position: &FetchPosition| position.leader_epoch == self.leader_epoch;
        if is_at_end(&tails, fetch) || !fetch.positions.iter().all(is_current) {
            return None;
        }
        let empty = Tail::default();
        let partitions = fetch
            .positions
            .iter()
            .map(|position| {
                tails
                    .get(&position.partition)
                    .unwrap_or(&empty)
                    .read(position)
            })
            .collect::<Option<Vec<_>>>()?;
        fetch::response(fetch.id, &partitions)
    }
}

fn is_at_end(tails: &HashMap<Partition, Tail>, fetch: &Fetch) -> bool {
    fetch
        .positions
        .iter()
        .all(|position| tails.get(&position.partition).map_or(0, Tail::end) == position.offset)
}

#[derive(Debug, Default)]
struct Tail(VecDeque<StoredBatch>);

impl Tail {
    fn end(&self) -> i64 {
        self.0.back().map_or(0, |batch| batch.offsets.end)
    }

    fn push(&mut self, batch: StoredBatch) {
        // The responses to two producers can pass the proxy in any order.
        if batch.offsets.start < self.end() {
            return;
        }
        if batch.offsets.start > self.end() {
            self.0.clear();
        }
        self.0.push_back(batch);
        while self.0.len() > BATCHES_MAX || self.0.len() > 1 && self.size_bytes() > SIZE_MAX_BYTES {
            self.0.pop_front();
        }
    }

    fn size_bytes(&self) -> usize {
        self.0.iter().map(|batch| batch.bytes.len()).sum()
    }

    /// All batches from a position on. `None` if some are missing, or the client wants fewer.
    fn read<'a>(&self, position: &'a FetchPosition) -> Option<FetchedRecords<'a>> {
        let first = self
            .0
            .partition_point(|batch| batch.offsets.start < position.offset);
        let start = self
            .0
            .get(first)
            .map_or(self.end(), |batch| batch.offsets.start);
        if start != position.offset {
            return None;
        }
        let batches: Vec<&[u8]> = self
            .0
            .range(first..)
            .map(|batch| &batch.bytes[..])
            .collect();
        let records = FetchedRecords {
            partition: &position.partition,
            log_start: self.0.back().map_or(0, |batch| batch.log_start),
            log_end: self.end(),
            batches: batches.concat(),
        };
        (records.batches.len() <= position.size_max_bytes).then_some(records)
    }
}

#[cfg(test)]
pub mod tests {
    use std::ops::Range;

    use super::*;

    pub const EPOCH: i32 = 2;

    fn partition(topic: &str) -> Partition {
        Partition {
            topic: topic.into(),
            index: 0,
        }
    }

    /// A batch whose bytes are its offsets.
    pub fn batch(topic: &str, offsets: Range<u8>) -> StoredBatch {
        StoredBatch {
            partition: partition(topic),
            offsets: offsets.start.into()..offsets.end.into(),
            log_start: 0,
            bytes: offsets.collect(),
        }
    }

    /// A fetch of the topic `t`.
    pub fn fetch(offset: i64) -> Fetch {
        let position = FetchPosition {
            partition: partition("t"),
            leader_epoch: EPOCH,
            offset,
            size_max_bytes: 100,
        };
        Fetch {
            id: [0; 4],
            positions: vec![position],
        }
    }

    fn tails(batches: impl IntoIterator<Item = Range<u8>>) -> Tails {
        let tails = Tails::new(EPOCH);
        for offsets in batches {
            tails.push(batch("t", offsets));
        }
        tails
    }

    fn answered_offsets(tails: &Tails) -> Vec<i64> {
        (0..100)
            .filter(|offset| tails.respond(&fetch(*offset)).is_some())
            .collect()
    }

    #[test]
    fn a_fetch_gets_all_batches_from_its_offset_on() {
        let tails = tails([0..2, 2..3, 3..6]);
        assert_eq!(answered_offsets(&tails), [0, 2, 3]);
        let response = tails.respond(&fetch(2)).unwrap();
        assert!(
            response.ends_with(&[0, 0, 0, 4, 2, 3, 4, 5]),
            "{response:?}"
        );
    }

    #[test]
    fn no_response_skips_a_batch_that_the_proxy_has_missed_or_seen_late() {
        assert_eq!(answered_offsets(&tails([0..2, 3..6, 2..3, 6..7])), [3, 6]);
    }

    #[test]
    fn old_batches_are_dropped() {
        let tails = tails((0..70).map(|offset| offset..offset + 1));
        assert_eq!(answered_offsets(&tails), (6..70).collect::<Vec<_>>());
        tails.push(StoredBatch {
            bytes: vec![0; SIZE_MAX_BYTES],
            ..batch("t", 70..71)
        });
        assert_eq!(tails.tails.borrow()[&partition("t")].0.len(), 1);
    }

    #[test]
    fn the_cluster_answers_another_epoch_and_a_small_size_limit() {
        let tails = tails([0..2, 2..3]);
        let mut of_earlier_broker = fetch(0);
        of_earlier_broker.positions[0].leader_epoch = EPOCH - 1;
        assert_eq!(tails.respond(&of_earlier_broker), None);
        let mut small = fetch(0);
        small.positions[0].size_max_bytes = 2;
        assert_eq!(tails.respond(&small), None);
    }
}
