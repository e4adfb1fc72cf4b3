//! Records with each committed offset which kinds of events its consumer knew, and how far a newer
//! one has caught up on the others.

use std::fmt;

use rdkafka::{Offset, TopicPartitionList, error::KafkaResult};

use super::client::Partition;

/// The kinds of events that the oldest consumers do not know, one on each line. Committed offsets
/// count these lines, so new ones are only appended.
const ADDED_KINDS: &str = include_str!("../../added-kinds.txt");

/// The metadata of a committed offset: `kinds=4`, or `kinds=4;6@1200` while a consumer that knows
/// six kinds catches up and has reached offset 1200.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct Progress {
    /// All events before the committed offset were read with this many kinds.
    pub known: usize,
    /// The events before this offset were also read with the kinds of this version.
    pub next: Option<i64>,
}

impl Progress {
    pub fn complete() -> Self {
        Self {
            known: ADDED_KINDS.lines().count(),
            next: None,
        }
    }

    /// An offset without readable metadata counts as read with none of the added kinds.
    pub fn parse(metadata: &str) -> Self {
        let (known, catch_up) = metadata.split_once(';').unwrap_or((metadata, ""));
        // The progress of another version does not cover the same kinds.
        let own = format!("{}@", Self::complete().known);
        Self {
            known: known
                .strip_prefix("kinds=")
                .and_then(|count| count.parse().ok())
                .unwrap_or(0),
            next: catch_up
                .strip_prefix(&own)
                .and_then(|offset| offset.parse().ok()),
        }
    }

    /// The kinds in `topic` that this version knows, and the consumer that committed may not.
    pub fn unknown_kinds(self, topic: &str) -> Vec<&'static str> {
        // A topic is named after the package of its events.
        ADDED_KINDS
            .lines()
            .skip(self.known)
            .filter(|kind| kind.starts_with(topic))
            .collect()
    }

    /// The offset to commit, with this metadata.
    pub fn at(self, partition: &Partition, offset: i64) -> KafkaResult<TopicPartitionList> {
        let mut offsets = TopicPartitionList::with_capacity(1);
        let mut entry = offsets.add_partition(&partition.0, partition.1);
        entry.set_offset(Offset::Offset(offset))?;
        entry.set_metadata(self.to_string());
        Ok(offsets)
    }
}

impl fmt::Display for Progress {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "kinds={}", self.known)?;
        match self.next {
            Some(next) => write!(f, ";{}@{next}", Self::complete().known),
            None => Ok(()),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::topic;

    #[test]
    fn only_kinds_after_the_committed_count_are_unknown() {
        let first_unknown = |metadata| {
            let unknown = Progress::parse(metadata).unknown_kinds(topic::TRIP);
            unknown.first().copied()
        };
        assert_eq!(first_unknown(""), Some("hexcab.trip.v1.TripEdited"));
        assert_eq!(first_unknown("kinds=1"), Some("hexcab.trip.v1.TripOverdue"));
        assert_eq!(first_unknown("kinds=9999"), None);
        assert!(Progress::parse("").unknown_kinds(topic::SURGE).is_empty());
    }

    #[test]
    fn only_the_same_version_continues_a_catch_up() {
        let begun = Progress {
            known: 1,
            next: Some(1200),
        };
        assert_eq!(Progress::parse(&begun.to_string()), begun);
        assert_eq!(Progress::parse("kinds=1;2@1200").next, None);
    }
}
