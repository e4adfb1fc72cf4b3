//! Handles the events that an older version of the consumer passed over, because it did not know
//! their kind. Services can therefore be upgraded in any order.
//!
//! Before it continues at an offset that such a version committed, the consumer reads the partition
//! up to that offset again. It commits nothing meanwhile, so a crash repeats the catch-up, and the
//! handler's inbox ignores the duplicates.

use std::collections::HashMap;

use anyhow::Context as _;
use rdkafka::{
    Message as _, Offset, TopicPartitionList,
    consumer::{Consumer as _, StreamConsumer},
    error::KafkaError,
    message::BorrowedMessage,
};

use super::{
    ASSIGN_WAIT_MAX, Consumer,
    client::{Client, Partition},
    kinds,
    refused::is_constraint_violation,
    watchdog::Watchdog,
};
use crate::{
    Producer,
    detached::Detached,
    dlq::{self, DeadLetters},
    event,
    records::{self, BROKER_TIMEOUT, Record},
    topic,
};

/// How many events before the committed offset are read again. New events wait meanwhile.
const LOOKBACK_EVENTS: i64 = 1_000_000;

/// The part of a partition that an older version has consumed.
struct Backlog {
    partition: Partition,
    /// The committed offset.
    end: i64,
    unknown_kinds: Vec<&'static str>,
}

enum DeadLetter {
    Open(Record),
    /// It was replayed or dropped.
    Settled,
}

impl Consumer {
    /// Catches up on newly assigned partitions. After an error the caller retries.
    pub(super) async fn catch_up(
        &self,
        client: &Client,
        partitions: &[Partition],
        watchdog: &Watchdog,
    ) -> anyhow::Result<()> {
        for backlog in self.find_backlogs(client, partitions).await? {
            let events = self.handle_backlog(&backlog, watchdog).await?;
            tracing::info!(
                consumer = self.name,
                partition = ?backlog.partition,
                kinds = ?backlog.unknown_kinds,
                events,
                "caught up on the events that an older version may have skipped"
            );
        }
        Ok(())
    }

    async fn find_backlogs(
        &self,
        client: &Client,
        partitions: &[Partition],
    ) -> anyhow::Result<Vec<Backlog>> {
        if self.group.is_none() || !self.handler.keeps_effects() || partitions.is_empty() {
            return Ok(Vec::new());
        }
        let committed = committed_offsets(client.clone(), partitions).await?;
        let backlogs = committed.elements().into_iter().filter_map(|entry| {
            let Offset::Offset(end) = entry.offset() else {
                return None;
            };
            let topic = self.config.prefix.strip(entry.topic());
            let unknown_kinds = kinds::unknown_to(entry.metadata(), topic);
            (!unknown_kinds.is_empty()).then(|| Backlog {
                partition: (entry.topic().to_owned(), entry.partition()),
                end,
                unknown_kinds,
            })
        });
        Ok(backlogs.collect())
    }

    /// Returns the number of events that it has passed to the handler.
    async fn handle_backlog(&self, backlog: &Backlog, watchdog: &Watchdog) -> anyhow::Result<u64> {
        let letters = self.own_dead_letters(&backlog.partition.0).await?;
        let producer = Producer::connect(&self.config)?;
        let reader = self.backlog_reader(backlog)?;
        let mut handled = 0;
        while let Some(record) = next_before(&reader, backlog.end).await? {
            watchdog.reset();
            let kind = event::header(&record, "ce_type").unwrap_or_default();
            if !backlog.unknown_kinds.contains(&kind.as_str()) {
                continue;
            }
            let letter = letters.get(&format!("{}:{}", record.partition(), record.offset()));
            if matches!(letter, Some(DeadLetter::Settled)) {
                continue;
            }
            self.handle_with_retries(&producer, &record, watchdog)
                .await?;
            if let Some(DeadLetter::Open(letter)) = letter {
                dlq::mark_replayed(&producer, letter).await?;
            }
            handled += 1;
        }
        Ok(handled)
    }

    /// This consumer's newest dead letter of each event, by the event's `partition:offset`.
    async fn own_dead_letters(&self, source: &str) -> anyhow::Result<HashMap<String, DeadLetter>> {
        let topics = vec![topic::dead_letters(self.config.prefix.strip(source))];
        let all =
            records::fold_newest(&self.config, topics, usize::MAX, Vec::new(), Vec::push).await?;
        let resolved = DeadLetters::new(all.clone()).resolved;
        let own = all
            .into_iter()
            .filter(|letter| letter.header(dlq::CONSUMER) == self.name)
            .map(|letter| {
                let position = letter.header(dlq::POSITION);
                if resolved.contains_key(&letter.position()) {
                    (position, DeadLetter::Settled)
                } else {
                    (position, DeadLetter::Open(letter))
                }
            });
        Ok(own.collect())
    }

    fn backlog_reader(&self, backlog: &Backlog) -> anyhow::Result<Detached<StreamConsumer>> {
        let reader: StreamConsumer = self
            .config
            .reader()
            .set("enable.partition.eof", "true")
            // By default the client pauses for a second whenever its small queue is full.
            .set("fetch.queue.backoff.ms", "1")
            .create()?;
        let reader = Detached::new(reader);
        let (topic, number) = &backlog.partition;
        // If Kafka has deleted this offset, the reader begins at the oldest event.
        let start = Offset::Offset((backlog.end - LOOKBACK_EVENTS).max(0));
        let mut assignment = TopicPartitionList::new();
        assignment.add_partition_offset(topic, *number, start)?;
        reader.assign(&assignment)?;
        Ok(reader)
    }

    async fn handle_with_retries(
        &self,
        producer: &Producer,
        record: &BorrowedMessage<'_>,
        watchdog: &Watchdog,
    ) -> anyhow::Result<()> {
        let mut refusals = 0;
        let mut wait = self.backoff().after(None);
        while let Err(cause) = self
            .handle_or_dead_letter(producer, record, refusals)
            .await?
        {
            refusals = if is_constraint_violation(&cause) {
                refusals + 1
            } else {
                0
            };
            watchdog.reset();
            tokio::time::sleep(wait).await;
            wait = self.backoff().after(Some(wait)).min(ASSIGN_WAIT_MAX);
        }
        Ok(())
    }
}

async fn committed_offsets(
    client: Client,
    partitions: &[Partition],
) -> anyhow::Result<TopicPartitionList> {
    let mut wanted = TopicPartitionList::new();
    for (topic, number) in partitions {
        wanted.add_partition(topic, *number);
    }
    // The request blocks its thread.
    let request = tokio::task::spawn_blocking(move || {
        let committed = client.committed_offsets(wanted, BROKER_TIMEOUT)?;
        for entry in committed.elements() {
            entry.error()?;
        }
        Ok::<_, KafkaError>(committed)
    });
    request.await?.context("cannot read the committed offsets")
}

async fn next_before(
    reader: &StreamConsumer,
    end: i64,
) -> anyhow::Result<Option<BorrowedMessage<'_>>> {
    let received = tokio::time::timeout(BROKER_TIMEOUT, reader.recv())
        .await
        .context("the broker does not answer")?;
    match received {
        Ok(record) => Ok((record.offset() < end).then_some(record)),
        Err(KafkaError::PartitionEOF(_)) => Ok(None),
        Err(error) => Err(error.into()),
    }
}
