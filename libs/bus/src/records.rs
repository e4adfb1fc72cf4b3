//! Reads Kafka records without a consumer group, for operators. It commits no offsets, so it does
//! not affect the services.

use std::time::Duration;

use anyhow::{Context as _, bail};
use rdkafka::{
    ClientConfig, Message as _, Offset, TopicPartitionList,
    consumer::{BaseConsumer, Consumer as _},
    message::{BorrowedMessage, Headers as _},
};

use crate::{BusConfig, detached::Detached};

pub const BROKER_TIMEOUT: Duration = Duration::from_secs(10);

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Record {
    pub topic: String,
    pub partition: i32,
    pub offset: i64,
    pub key: Vec<u8>,
    pub payload: Vec<u8>,
    pub headers: Vec<(String, Vec<u8>)>,
}

impl Record {
    pub fn from_message(message: &BorrowedMessage<'_>) -> Self {
        let headers = message
            .headers()
            .into_iter()
            .flat_map(|headers| headers.iter());
        Self {
            topic: message.topic().to_owned(),
            partition: message.partition(),
            offset: message.offset(),
            key: message.key().unwrap_or_default().to_vec(),
            payload: message.payload().unwrap_or_default().to_vec(),
            headers: headers
                .map(|header| {
                    (
                        header.key.to_owned(),
                        header.value.unwrap_or_default().to_vec(),
                    )
                })
                .collect(),
        }
    }

    /// Returns a header as text, or an empty string when it does not exist.
    pub fn header(&self, key: &str) -> String {
        let found = self.headers.iter().find(|(name, _)| name == key);
        found
            .map(|(_, value)| String::from_utf8_lossy(value).into_owned())
            .unwrap_or_default()
    }

    pub fn key_text(&self) -> String {
        String::from_utf8_lossy(&self.key).into_owned()
    }

    /// Returns `topic:partition:offset`.
    pub fn position(&self) -> String {
        format!("{}:{}:{}", self.topic, self.partition, self.offset)
    }
}

/// A partition, with the offset of its first record and of the next one to be written.
#[derive(Debug)]
pub struct Partition {
    pub topic: String,
    pub number: i32,
    pub(crate) first: i64,
    pub(crate) next: i64,
}

impl Partition {
    const fn is_empty(&self) -> bool {
        self.first >= self.next
    }
}

/// The partitions of these topics, which are named as on the broker.
///
/// # Errors
/// If the broker does not answer.
pub fn partitions(client: &BaseConsumer, topics: &[String]) -> anyhow::Result<Vec<Partition>> {
    let mut all = Vec::new();
    for topic in topics {
        let metadata = client
            .fetch_metadata(Some(topic), BROKER_TIMEOUT)
            .with_context(|| format!("cannot request the topic {topic} from the broker"))?;
        for partition in metadata
            .topics()
            .iter()
            .flat_map(|topic| topic.partitions())
        {
            let (first, next) = client.fetch_watermarks(topic, partition.id(), BROKER_TIMEOUT)?;
            all.push(Partition {
                topic: topic.clone(),
                number: partition.id(),
                first,
                next,
            });
        }
    }
    Ok(all)
}

/// Settings of a client that joins no group and commits nothing.
pub fn settings(config: &BusConfig) -> ClientConfig {
    let mut settings = config.client();
    // librdkafka needs a group id also for partitions that it is given without a group.
    settings.set("group.id", "hexcab-events");
    settings
        .set("enable.auto.commit", "false")
        .set("enable.auto.offset.store", "false");
    settings
        .set("fetch.wait.max.ms", "10")
        .set("auto.offset.reset", "earliest");
    settings
}

/// Passes the newest records of each partition to `each`, at most `newest` per partition, without
/// keeping them all in memory. `topics` are named without the prefix of the cell; the records have
/// it, so that a position cannot be taken for one of another cell.
///
/// # Errors
/// If the broker does not answer.
pub async fn fold_newest<T: Send + 'static>(
    config: &BusConfig,
    topics: Vec<String>,
    newest: usize,
    mut into: T,
    each: fn(&mut T, Record),
) -> anyhow::Result<T> {
    let settings = settings(config);
    let brokers = config.brokers.clone();
    let with_prefix = |topic: String| config.prefix.topic(&topic);
    let topics: Vec<String> = topics.into_iter().map(with_prefix).collect();
    let newest = i64::try_from(newest).unwrap_or(i64::MAX);
    // Calls of librdkafka block the thread.
    tokio::task::spawn_blocking(move || {
        let client: BaseConsumer = settings.create().context("cannot connect to the broker")?;
        let client = Detached::new(client);
        let mut remaining = partitions(&client, &topics)
            .with_context(|| format!("cannot read from the broker at {brokers}"))?;
        remaining.retain(|partition| !partition.is_empty());
        let mut list = TopicPartitionList::new();
        for partition in &remaining {
            let from = partition.first.max(partition.next.saturating_sub(newest));
            list.add_partition_offset(&partition.topic, partition.number, Offset::Offset(from))?;
        }
        client.assign(&list)?;
        while !remaining.is_empty() {
            let Some(message) = client.poll(BROKER_TIMEOUT) else {
                bail!("the broker at {brokers} stopped answering; check it with `hexcab status`, and try again")
            };
            let record = Record::from_message(&message?);
            remaining.retain(|partition| {
                let same_partition =
                    partition.topic == record.topic && partition.number == record.partition;
                !(same_partition && record.offset + 1 >= partition.next)
            });
            each(&mut into, record);
        }
        Ok(into)
    })
    .await?
}
