//! Handles the events that an older version of the consumer passed over, because it did not know
//! their kind. Services can therefore be upgraded in any order.
//!
//! Before it continues at an offset that such a version committed, the consumer moves back and
//! reads the partition up to that offset again. These records come through the consumer's loop like
//! all others, so it stays in its group, and other partitions continue. It commits the unchanged
//! offset with its progress, and the next owner of the partition continues there.

use std::{collections::HashMap, time::Duration};

use anyhow::Context as _;
use rdkafka::{
    Message as _, Offset, TopicPartitionList,
    consumer::{CommitMode, Consumer as _},
    error::KafkaError,
    message::BorrowedMessage,
};

use super::{
    Consumer, State,
    client::{Client, Partition},
    handling::RecordResult,
    kinds,
    paused::{SEEK_WAIT, is_ours},
};
use crate::{
    Producer,
    dlq::{self, DeadLetters},
    event,
    records::{BROKER_TIMEOUT, Record},
};

/// How many events before the committed offset are read again. New events wait meanwhile.
const LOOKBACK_EVENTS: i64 = 1_000_000;
/// Progress is committed after each handled event, and after this many others.
const COMMIT_EVENTS: i64 = 10_000;
const SEEK_RETRY_DELAY: Duration = Duration::from_millis(20);

/// The part of a partition that an older version has consumed, and this one has not.
pub(super) struct Backlog {
    next: i64,
    /// The committed offset.
    end: i64,
    /// The number of kinds that the older version knew.
    known: usize,
    unknown_kinds: Vec<&'static str>,
    /// This consumer's newest dead letter of each event, by the event's `partition:offset`.
    letters: HashMap<String, DeadLetter>,
}

enum DeadLetter {
    Open(Record),
    /// It was replayed or dropped.
    Settled,
}

impl Consumer {
    /// Moves newly assigned partitions back to their backlogs. After an error the caller retries.
    pub(super) async fn begin_catch_up(
        &self,
        client: &Client,
        partitions: &[Partition],
    ) -> anyhow::Result<HashMap<Partition, Backlog>> {
        if self.group.is_none() || !self.handler.keeps_effects() || partitions.is_empty() {
            return Ok(HashMap::new());
        }
        let mut backlogs =
            self.find_backlogs(&committed_offsets(client.clone(), partitions).await?);
        if backlogs.is_empty() {
            return Ok(backlogs);
        }
        let letters = self.dead_letters().await?;
        for (partition, backlog) in &mut backlogs {
            backlog.letters = self.own_letters(&letters, &partition.0);
            seek_when_started(client, partition, backlog.next).await?;
        }
        Ok(backlogs)
    }

    fn find_backlogs(&self, committed: &TopicPartitionList) -> HashMap<Partition, Backlog> {
        let backlogs = committed.elements().into_iter().filter_map(|entry| {
            let Offset::Offset(end) = entry.offset() else {
                return None;
            };
            let progress = kinds::Progress::parse(entry.metadata());
            let backlog = Backlog {
                next: progress.next.unwrap_or((end - LOOKBACK_EVENTS).max(0)),
                end,
                known: progress.known,
                unknown_kinds: progress.unknown_kinds(self.config.prefix.strip(entry.topic())),
                letters: HashMap::new(),
            };
            (!backlog.unknown_kinds.is_empty() && backlog.next < end)
                .then(|| ((entry.topic().to_owned(), entry.partition()), backlog))
        });
        backlogs.collect()
    }

    fn own_letters(&self, all: &[Record], source: &str) -> HashMap<String, DeadLetter> {
        let letters_topic = crate::topic::dead_letters(self.config.prefix.strip(source));
        let resolved = DeadLetters::new(all.to_vec()).resolved;
        all.iter()
            .filter(|letter| self.config.prefix.strip(&letter.topic) == letters_topic)
            .filter(|letter| letter.header(dlq::CONSUMER) == self.name)
            .map(|letter| {
                let position = letter.header(dlq::POSITION);
                if resolved.contains_key(&letter.position()) {
                    (position, DeadLetter::Settled)
                } else {
                    (position, DeadLetter::Open(letter.clone()))
                }
            })
            .collect()
    }

    /// Takes the record if its partition has a backlog. Returns false if it is a new event.
    pub(super) async fn catch_up(
        &self,
        client: &Client,
        producer: &Producer,
        partition: &Partition,
        record: &BorrowedMessage<'_>,
        state: &mut State,
    ) -> anyhow::Result<bool> {
        let Some(backlog) = state.backlogs.get_mut(partition) else {
            return Ok(false);
        };
        let offset = record.offset();
        if offset > backlog.next {
            // Either Kafka has deleted the records in between, or this one was fetched before the
            // seek.
            backlog.next = backlog.next.max(first_offset(client, partition).await);
            if offset > backlog.next && backlog.next < backlog.end {
                let next = backlog.next;
                state.paused.pause(client, partition, next, false).await?;
                return Ok(true);
            }
        }
        let is_old = offset < backlog.end;
        let kind = event::header(record, "ce_type").unwrap_or_default();
        let is_skipped = is_old && backlog.unknown_kinds.contains(&kind.as_str());
        if is_skipped {
            let refusals = state.paused.refusals(partition);
            let result = self.handle_skipped(producer, record, backlog, refusals);
            if let Err(cause) = result.await? {
                self.pause(client, partition, record, &cause, state).await?;
                return Ok(true);
            }
        }
        state.paused.forget(partition);
        state.watchdog.reset();
        backlog.next = offset + 1;
        let is_done = backlog.next >= backlog.end;
        if is_done || is_skipped || backlog.next % COMMIT_EVENTS == 0 {
            backlog.commit(client, partition);
        }
        if is_done {
            tracing::info!(
                consumer = self.name,
                ?partition,
                kinds = ?backlog.unknown_kinds,
                "caught up on the events that an older version may have skipped"
            );
            state.backlogs.remove(partition);
        }
        Ok(is_old)
    }

    async fn handle_skipped(
        &self,
        producer: &Producer,
        record: &BorrowedMessage<'_>,
        backlog: &Backlog,
        refusals: u32,
    ) -> anyhow::Result<RecordResult> {
        let position = format!("{}:{}", record.partition(), record.offset());
        let letter = match backlog.letters.get(&position) {
            Some(DeadLetter::Settled) => return Ok(Ok(())),
            Some(DeadLetter::Open(letter)) => Some(letter),
            None => None,
        };
        let handled = self
            .handle_or_dead_letter(producer, record, refusals)
            .await?;
        Ok(match (handled, letter) {
            (Ok(()), Some(letter)) => dlq::mark_replayed(producer, letter)
                .await
                .map_err(Into::into),
            (handled, _) => handled,
        })
    }
}

impl Backlog {
    /// The client commits a stored offset only if it has grown, so this one is committed explicitly.
    /// If that fails, the next owner repeats some events, which the inbox ignores.
    fn commit(&self, client: &Client, partition: &Partition) {
        let progress = if self.next < self.end {
            kinds::Progress {
                known: self.known,
                next: Some(self.next),
            }
        } else {
            kinds::Progress::complete()
        };
        let committed = progress
            .at(partition, self.end)
            .and_then(|offsets| client.commit(&offsets, CommitMode::Async));
        if let Err(error) = committed {
            tracing::debug!(%error, "the progress of the catch-up was not committed");
        }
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

/// The client refuses to seek until it has begun to fetch the partition. If it never does, the
/// watchdog replaces it.
async fn seek_when_started(
    client: &Client,
    partition: &Partition,
    offset: i64,
) -> anyhow::Result<()> {
    while is_ours(client, partition)? {
        let client = client.clone();
        let (topic, number) = partition.clone();
        // A seek blocks its thread.
        let seek = move || client.seek(&topic, number, Offset::Offset(offset), SEEK_WAIT);
        if tokio::task::spawn_blocking(seek).await?.is_ok() {
            break;
        }
        tokio::time::sleep(SEEK_RETRY_DELAY).await;
    }
    Ok(())
}

/// The oldest offset that Kafka has, or 0 if it does not answer.
async fn first_offset(client: &Client, partition: &Partition) -> i64 {
    let client = client.clone();
    let (topic, number) = partition.clone();
    // The request blocks its thread.
    let request = move || client.fetch_watermarks(&topic, number, BROKER_TIMEOUT);
    let offsets = tokio::task::spawn_blocking(request).await;
    offsets
        .ok()
        .and_then(Result::ok)
        .map_or(0, |(first, _)| first)
}
