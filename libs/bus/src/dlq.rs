//! Dead letters: events that a consumer could not read or must not retry, with their original
//! bytes, origin and reason.

use std::collections::HashMap;

use hexcab_types::Timestamp;
use rdkafka::message::{BorrowedMessage, Header, Headers as _, Message as _, OwnedHeaders};

use crate::{
    BusError, Producer,
    measures::{self, DEAD_LETTERS},
    records::Record,
    topic,
};

/// Header: why the consumer did not handle the event.
pub const REASON: &str = "dlq_reason";
/// Header: the consumer group that did not handle it.
pub const CONSUMER: &str = "dlq_consumer";
/// Header: the original topic.
pub const TOPIC: &str = "dlq_topic";
/// Header: the original `partition:offset`.
pub const POSITION: &str = "dlq_position";
/// Header: when the event became a dead letter, on the city's clock.
pub const TIME: &str = "dlq_time";

/// Header of a record that marks a dead letter as replayed or dropped: the `partition:offset` of
/// the dead letter in the same topic.
pub const SETTLED: &str = "dlq_settled";

/// Header of such a record: what was done with the dead letter.
pub const RESOLUTION: &str = "dlq_how";

/// The headers that a dead letter has in addition to the original ones.
pub const HEADERS: [&str; 5] = [REASON, CONSUMER, TOPIC, POSITION, TIME];

/// The open dead letters, and what was done with the others.
#[derive(Debug)]
pub struct DeadLetters {
    /// The open ones.
    pub open: Vec<Record>,
    /// What was done with the others, by `topic:partition:offset`.
    pub resolved: HashMap<String, String>,
}

impl DeadLetters {
    /// Sorts the records of dead-letter topics.
    pub fn new(records: Vec<Record>) -> Self {
        let mark = |record: &Record| {
            let position = record.header(SETTLED);
            (!position.is_empty()).then(|| {
                (
                    format!("{}:{position}", record.topic),
                    record.header(RESOLUTION),
                )
            })
        };
        let resolved: HashMap<String, String> = records.iter().filter_map(mark).collect();
        let is_open = |record: &Record| {
            record.header(SETTLED).is_empty() && !resolved.contains_key(&record.position())
        };
        let open = records.into_iter().filter(is_open).collect();
        Self { open, resolved }
    }
}

/// Publishes a record to `<topic>.dlq`.
pub(crate) async fn send_to_dead_letters(
    producer: &Producer,
    record: &BorrowedMessage<'_>,
    consumer: &str,
    reason: &str,
    at: Option<Timestamp>,
) -> Result<(), BusError> {
    let mut headers = OwnedHeaders::new();
    for header in record
        .headers()
        .into_iter()
        .flat_map(|headers| headers.iter())
    {
        headers = headers.insert(Header {
            key: header.key,
            value: header.value,
        });
    }
    let position = format!("{}:{}", record.partition(), record.offset());
    let time = at.map(|at| at.to_rfc3339()).unwrap_or_default();
    let own = [
        (REASON, reason),
        (CONSUMER, consumer),
        (TOPIC, record.topic()),
        (POSITION, &position),
        (TIME, &time),
    ];
    for (key, value) in own {
        headers = headers.insert(Header {
            key,
            value: Some(value),
        });
    }
    let to = topic::dead_letters(producer.prefix().strip(record.topic()));
    producer
        .publish_raw(
            &to,
            record.key().unwrap_or_default(),
            record.payload().unwrap_or_default(),
            headers,
        )
        .await?;
    let attributes = [
        measures::consumer_attribute(consumer),
        measures::topic_attribute(record.topic()),
    ];
    DEAD_LETTERS.add(1, &attributes);
    Ok(())
}

/// Marks a dead letter whose event was passed to its consumer again.
pub(crate) async fn mark_replayed(producer: &Producer, letter: &Record) -> Result<(), BusError> {
    let position = format!("{}:{}", letter.partition, letter.offset);
    let headers = OwnedHeaders::new()
        .insert(Header {
            key: SETTLED,
            value: Some(&position),
        })
        .insert(Header {
            key: RESOLUTION,
            value: Some("replayed"),
        });
    let topic = producer.prefix().strip(&letter.topic);
    producer.publish_raw(topic, &letter.key, &[], headers).await
}
