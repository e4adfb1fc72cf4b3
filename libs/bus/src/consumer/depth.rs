//! Counts a consumer's open dead letters by topic: those that `hexcab events dlq list` shows.
//!
//! At an interval it compares the offsets of `<topic>.dlq` with what it has read, and reads new
//! records with a short-lived client. Every replica reports the same number. A slow broker does not
//! delay the consumer.

use std::{
    collections::{BTreeMap, HashSet},
    convert::Infallible,
    future::pending,
    time::Duration,
};

use rdkafka::{
    ClientConfig, Offset, TopicPartitionList,
    consumer::{BaseConsumer, Consumer as _},
    error::KafkaError,
    message::{BorrowedMessage, Message as _},
};

use super::client::Client;
use crate::{
    BusConfig,
    detached::Detached,
    dlq, event,
    measures::{self, DLQ_DEPTH},
    topic,
};

/// Dead letters are counted once per this many measurement intervals.
const MEASUREMENTS_PER_COUNT: u32 = 3;
const BROKER_TIMEOUT: Duration = Duration::from_secs(2);

/// Partition and offset.
type RecordPosition = (i32, i64);

/// The dead letters of one topic that were read so far.
#[derive(Debug, Default)]
struct DeadLetters {
    /// By partition: the first available offset and the next offset to read.
    offsets: BTreeMap<i32, (i64, i64)>,
    /// Dead letters of this consumer.
    own: HashSet<RecordPosition>,
    /// Dead letters of any consumer that were replayed or dropped.
    settled: HashSet<RecordPosition>,
}

/// Updates the metric for as long as the consumer runs.
pub async fn watch(
    config: &BusConfig,
    consumer: &str,
    topics: &[String],
    client: &Client,
) -> Infallible {
    if config.measure_ms == 0 {
        pending::<()>().await;
    }
    let mut all: Vec<(String, DeadLetters)> = Vec::new();
    all.extend(topics.iter().map(|of| (of.clone(), DeadLetters::default())));
    loop {
        for (source, dead_letters) in &mut all {
            let shared = client.clone();
            let reader = config.reader();
            let name = consumer.to_owned();
            let mut counted = std::mem::take(dead_letters);
            let letters = topic::dead_letters(config.prefix.strip(source));
            let from = config.prefix.topic(&letters);
            // Requests to the broker block their thread.
            let updated = tokio::task::spawn_blocking(move || {
                let updated = counted.update(&shared, &reader, &name, &from);
                (counted, updated)
            });
            match updated.await {
                Ok((read, Ok(()))) => {
                    let series = [
                        measures::consumer_attribute(consumer),
                        measures::topic_attribute(source),
                    ];
                    DLQ_DEPTH.set(read.depth() as f64, &series);
                    *dead_letters = read;
                }
                // The next count continues after what was read.
                Ok((read, Err(error))) => {
                    tracing::debug!(consumer, %error, "dead letters not counted");
                    *dead_letters = read;
                }
                Err(error) => tracing::warn!(consumer, %error, "dead letters not counted"),
            }
        }
        tokio::time::sleep(
            Duration::from_millis(config.measure_ms.into()) * MEASUREMENTS_PER_COUNT,
        )
        .await;
    }
}

impl DeadLetters {
    fn depth(&self) -> usize {
        let open = self.own.difference(&self.settled);
        // Kafka may have deleted the oldest ones.
        let is_there = |(partition, offset): &&RecordPosition| {
            let offsets = self.offsets.get(partition);
            offsets.is_some_and(|(first, _)| offset >= first)
        };
        open.filter(is_there).count()
    }

    /// Reads the records that were added since the last call.
    fn update(
        &mut self,
        client: &Client,
        reader: &ClientConfig,
        consumer: &str,
        from: &str,
    ) -> Result<(), KafkaError> {
        let metadata = client.fetch_metadata(Some(from), BROKER_TIMEOUT)?;
        let partitions = metadata
            .topics()
            .iter()
            .flat_map(|topic| topic.partitions());
        let mut fresh = Vec::new();
        for partition in partitions.map(|partition| partition.id()) {
            let (first, end) = client.fetch_watermarks(from, partition, BROKER_TIMEOUT)?;
            if self.next(partition) > end {
                // The offsets went back, so this is another broker with an empty log.
                *self = Self::default();
                return self.update(client, reader, consumer, from);
            }
            let next = self.next(partition).max(first);
            self.offsets.insert(partition, (first, next));
            if next < end {
                fresh.push((partition, next, end));
            }
        }
        if fresh.is_empty() {
            Ok(())
        } else {
            self.read(reader, consumer, from, &fresh)
        }
    }

    fn next(&self, partition: i32) -> i64 {
        self.offsets.get(&partition).map_or(0, |(_, next)| *next)
    }

    /// Reads these partitions; each element is `(partition, next offset, end offset)`.
    fn read(
        &mut self,
        reader: &ClientConfig,
        consumer: &str,
        from: &str,
        fresh: &[(i32, i64, i64)],
    ) -> Result<(), KafkaError> {
        let client = Detached::<BaseConsumer>::new(reader.create()?);
        let mut start_offsets = TopicPartitionList::new();
        for (partition, next, _) in fresh {
            start_offsets.add_partition_offset(from, *partition, Offset::Offset(*next))?;
        }
        client.assign(&start_offsets)?;
        while fresh
            .iter()
            .any(|(partition, _, end)| self.next(*partition) < *end)
        {
            match client.poll(BROKER_TIMEOUT) {
                Some(record) => self.add(&record?, consumer),
                // The next count reads the rest.
                None => return Ok(()),
            }
        }
        Ok(())
    }

    fn add(&mut self, record: &BorrowedMessage<'_>, consumer: &str) {
        let partition = record.partition();
        let offset = record.offset();
        if let Some((_, next)) = self.offsets.get_mut(&partition) {
            *next = (*next).max(offset + 1);
        }
        match event::header(record, dlq::SETTLED)
            .as_deref()
            .and_then(parse_position)
        {
            Some(settled) => {
                self.settled.insert(settled);
            }
            None if event::header(record, dlq::CONSUMER).as_deref() == Some(consumer) => {
                self.own.insert((partition, offset));
            }
            None => {}
        }
    }
}

fn parse_position(text: &str) -> Option<RecordPosition> {
    let (partition, offset) = text.split_once(':')?;
    Some((partition.parse().ok()?, offset.parse().ok()?))
}
