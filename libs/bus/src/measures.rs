//! The metrics of this crate. docs/reference/metrics.md lists them.

use hexcab_telemetry::metrics::{Counter, Gauge, KeyValue};

/// Age of the oldest unpublished event.
pub static OUTBOX_AGE: Gauge = Gauge::new(
    "hexcab.outbox.age",
    "s",
    "age of the oldest unpublished event",
);
pub static OUTBOX_WAITING: Gauge = Gauge::new(
    "hexcab.outbox.waiting",
    "{event}",
    "unpublished events; the count stops at 100,000",
);
/// 1 while an expired partition of the outbox cannot be dropped.
pub static OUTBOX_HELD: Gauge = Gauge::new(
    "hexcab.outbox.held",
    "{partition}",
    "1 while expired events are kept because they are unpublished, or unread by payment or the trip service",
);
pub static RELAY_PUBLISHED: Counter = Counter::new(
    "hexcab.relay.published",
    "{event}",
    "events published from the outbox, by type, including repetitions",
);
/// Events that a consumer has not handled yet.
pub static CONSUMER_LAG: Gauge = Gauge::new(
    "hexcab.consumer.lag",
    "{event}",
    "events that the consumer has not handled yet",
);
pub static CONSUMER_OFFSET: Gauge = Gauge::new(
    "hexcab.consumer.offset",
    "{event}",
    "offset of the next event that the consumer handles; with the lag, its growth says how long an event waits",
);
/// 1 while a partition is paused.
pub static CONSUMER_PAUSED: Gauge = Gauge::new(
    "hexcab.consumer.paused",
    "{partition}",
    "1 while a partition is paused because a dependency is unavailable",
);
/// Dead letters that were neither replayed nor dropped.
pub static DLQ_DEPTH: Gauge = Gauge::new(
    "hexcab.dlq.depth",
    "{event}",
    "dead letters that were neither replayed nor dropped, by consumer; every replica reports the same number",
);
pub static DEAD_LETTERS: Counter = Counter::new(
    "hexcab.dlq.letters",
    "{event}",
    "events that became dead letters",
);

pub fn database_attribute(name: &str) -> KeyValue {
    KeyValue::new("db.namespace", name.to_owned())
}

pub fn topic_attribute(name: &str) -> KeyValue {
    KeyValue::new("messaging.destination.name", name.to_owned())
}

/// The event type attribute, such as `hexcab.trip.v1.OfferMade`.
pub fn event_type_attribute(name: &str) -> KeyValue {
    KeyValue::new("hexcab.event.type", name.to_owned())
}

pub fn consumer_attribute(name: &str) -> KeyValue {
    KeyValue::new("messaging.consumer.group.name", name.to_owned())
}

pub fn partition_attributes(group: &str, topic: &str, partition: i32) -> [KeyValue; 3] {
    let number = KeyValue::new("messaging.destination.partition.id", partition.to_string());
    [consumer_attribute(group), topic_attribute(topic), number]
}
