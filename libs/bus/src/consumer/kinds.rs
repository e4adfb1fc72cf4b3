//! Records with each committed offset which kinds of events its consumer knew.

use rdkafka::{Offset, TopicPartitionList, error::KafkaResult};

use super::client::Partition;

/// The kinds of events that release 0.1.4 does not know, one on each line. Committed offsets count
/// these lines, so new ones are only appended.
const ADDED_KINDS: &str = include_str!("../../added-kinds.txt");
const METADATA_PREFIX: &str = "kinds=";

/// The offset to commit after the record at `handled`, with the number of known kinds as metadata.
pub(super) fn offset_after(partition: &Partition, handled: i64) -> KafkaResult<TopicPartitionList> {
    let mut offsets = TopicPartitionList::with_capacity(1);
    let mut entry = offsets.add_partition(&partition.0, partition.1);
    entry.set_offset(Offset::Offset(handled + 1))?;
    entry.set_metadata(format!("{METADATA_PREFIX}{}", ADDED_KINDS.lines().count()));
    Ok(offsets)
}

/// The kinds in `topic` that this version knows, and the consumer that committed `metadata` may
/// not. Releases up to 0.1.5 commit no metadata.
pub(super) fn unknown_to(metadata: &str, topic: &str) -> Vec<&'static str> {
    let known = metadata
        .strip_prefix(METADATA_PREFIX)
        .and_then(|count| count.parse().ok())
        .unwrap_or(0);
    // A topic is named after the package of its events.
    ADDED_KINDS
        .lines()
        .skip(known)
        .filter(|kind| kind.starts_with(topic))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::topic;

    #[test]
    fn only_kinds_after_the_committed_count_are_unknown() {
        let first_unknown = |metadata| unknown_to(metadata, topic::TRIP).first().copied();
        assert_eq!(first_unknown(""), Some("hexcab.trip.v1.TripEdited"));
        assert_eq!(first_unknown("kinds=1"), Some("hexcab.trip.v1.TripOverdue"));
        assert_eq!(first_unknown("kinds=9999"), None);
        assert!(unknown_to("", topic::SURGE).is_empty());
    }
}
