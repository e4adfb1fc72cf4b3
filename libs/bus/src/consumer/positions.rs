//! Tracks the next expected offset of each partition, and logs an error when the broker deleted
//! events before the consumer read them.
//!
//! hexcab's topics are neither compacted nor transactional, so their offsets have no gaps. The
//! relay sends missing events again for a [`crate::Reader`], and [`crate::republish`] for others.

use std::collections::HashMap;

use super::client::Partition;

/// The next expected offset, for partitions from which an event was read since their assignment.
#[derive(Default)]
pub struct Positions(HashMap<Partition, i64>);

impl Positions {
    /// Records that an event was received. It stays the next one until [`Positions::handled`].
    pub fn received(&mut self, consumer: &str, partition: &Partition, offset: i64) {
        let expected = self.0.insert(partition.clone(), offset);
        if let Some(expected) = expected.filter(|expected| offset > *expected) {
            let (topic, partition) = partition;
            tracing::error!(
                consumer,
                topic,
                partition,
                expected,
                got = offset,
                "the broker deleted events before they were read; send them again with `hexcab events republish`"
            );
        }
    }

    /// Records that the event was handled.
    pub fn handled(&mut self, partition: &Partition, offset: i64) {
        self.0.insert(partition.clone(), offset + 1);
    }

    /// The next expected offset, if an event was read.
    pub fn next(&self, partition: &Partition) -> Option<i64> {
        self.0.get(partition).copied()
    }

    /// Removes the state of partitions that were assigned or revoked.
    pub fn forget(&mut self, partitions: &[Partition]) {
        self.0.retain(|key, _| !partitions.contains(key));
    }
}
