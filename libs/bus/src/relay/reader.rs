//! Keeps events in the outbox until the consumer group that moves their money has read them, and
//! publishes them again if that took so long that Kafka may have deleted them.
//!
//! The relay notes where the topic ends, and waits until the group has committed those offsets.
//! Kafka also forgets the offsets of an absent group, so nobody can tell what it has missed. After
//! a long absence the group therefore gets everything again, and inboxes ignore the duplicates.

use std::{collections::HashMap, convert::Infallible, time::Duration};

use hexcab_pg::Pg;
use hexcab_types::Timestamp;
use rdkafka::{
    Offset, TopicPartitionList,
    consumer::{BaseConsumer, Consumer as _},
};

use super::republish;
use crate::{
    BusConfig,
    detached::Detached,
    records::{self, BROKER_TIMEOUT},
    retention::{self, Table},
};

/// Every topic keeps events at least this long: Kafka's default is 7 days, and hexcab's 14.
const UNREAD_MAX: Duration = Duration::from_hours(6 * 24);
/// Events that were written this long before a checkpoint are published, or none is taken.
const PUBLISH_DELAY_MAX: Duration = Duration::from_mins(1);

/// A consumer group that must get every event of a topic. The names have no prefix of a cell.
#[derive(Debug, Clone, Copy)]
pub struct Reader {
    pub group: &'static str,
    pub topic: &'static str,
}

/// The offsets of a partition.
struct Offsets {
    first: i64,
    end: i64,
    committed: Option<i64>,
}

/// Every event that was written before `time` is before these offsets of its partition.
struct Checkpoint {
    time: Timestamp,
    ends: HashMap<i32, i64>,
}

impl Checkpoint {
    /// Whether the group has nothing left to read before the checkpoint.
    fn is_passed(&self, partitions: &HashMap<i32, Offsets>) -> bool {
        self.ends.iter().all(|(number, end)| {
            partitions.get(number).is_some_and(|now| {
                // The log of a broker that has lost its data can be shorter.
                now.committed.unwrap_or_default().max(now.first) >= now.end.min(*end)
            })
        })
    }
}

struct Progress<'a> {
    reader: Reader,
    pg: &'a Pg,
    config: &'a BusConfig,
    checkpoint: Option<Checkpoint>,
    republished_at: Option<Timestamp>,
}

/// Follows the reader at an interval, for as long as this process publishes the outbox.
pub(super) async fn follow(reader: Option<Reader>, pg: &Pg, config: &BusConfig) -> Infallible {
    let Some(reader) = reader else {
        std::future::pending().await
    };
    let mut progress = Progress {
        reader,
        pg,
        config,
        checkpoint: None,
        republished_at: None,
    };
    loop {
        tokio::time::sleep(config.keep_interval()).await;
        if let Err(error) = progress.update().await {
            tracing::warn!(
                consumer = reader.group,
                error = format!("{error:#}"),
                "cannot find out how far the consumer has read; retrying later"
            );
        }
    }
}

impl Progress<'_> {
    async fn update(&mut self) -> anyhow::Result<()> {
        let now = retention::clock(self.pg).await?;
        let delay_s: f64 = sqlx::query_scalar("SELECT age_s FROM bus_waiting(1)")
            .fetch_one(self.pg.pool())
            .await?;
        let partitions = self.offsets().await?;
        let read_until = retention::needed_from(self.pg, Table::Outbox).await?;
        // A city can run without that consumer.
        if read_until.is_none() && partitions.values().all(|it| it.committed.is_none()) {
            return Ok(());
        }
        if let Some(passed) = self.checkpoint.take_if(|it| it.is_passed(&partitions)) {
            let sent_at = read_until.max(self.republished_at);
            match read_until {
                Some(since) if sent_at < Some(now - UNREAD_MAX) => {
                    return self.publish_again(since, now).await;
                }
                Some(_) | None => self.release_outbox(passed.time).await?,
            }
        }
        if self.checkpoint.is_none()
            && !partitions.is_empty()
            && delay_s < PUBLISH_DELAY_MAX.as_secs_f64()
        {
            self.checkpoint = Some(Checkpoint {
                time: now - PUBLISH_DELAY_MAX,
                ends: partitions.iter().map(|(n, it)| (*n, it.end)).collect(),
            });
        }
        Ok(())
    }

    async fn publish_again(&mut self, since: Timestamp, now: Timestamp) -> anyhow::Result<()> {
        let events = republish(self.pg, since).await?;
        self.republished_at = Some(now);
        tracing::warn!(
            consumer = self.reader.group,
            %since,
            events,
            "the consumer was absent for so long that Kafka may have deleted events; publishing them again"
        );
        Ok(())
    }

    async fn release_outbox(&self, until: Timestamp) -> sqlx::Result<()> {
        sqlx::query("UPDATE bus_tables SET needed_from = $1 WHERE name = 'outbox'")
            .bind(until)
            .execute(self.pg.pool())
            .await?;
        Ok(())
    }

    async fn offsets(&self) -> anyhow::Result<HashMap<i32, Offsets>> {
        let prefix = &self.config.prefix;
        let topic = prefix.topic(self.reader.topic);
        let mut settings = records::settings(self.config);
        // The client does not subscribe, so it does not join the group.
        settings.set("group.id", prefix.group(self.reader.group));
        // Requests to the broker block their thread.
        tokio::task::spawn_blocking(move || read_offsets(&Detached::new(settings.create()?), topic))
            .await?
    }
}

fn read_offsets(
    client: &Detached<BaseConsumer>,
    topic: String,
) -> anyhow::Result<HashMap<i32, Offsets>> {
    let partitions = records::partitions(client, &[topic])?;
    let mut wanted = TopicPartitionList::new();
    for partition in &partitions {
        wanted.add_partition(&partition.topic, partition.number);
    }
    let committed = client.committed_offsets(wanted, BROKER_TIMEOUT)?;
    let offsets = partitions.iter().map(|partition| {
        let committed = committed
            .find_partition(&partition.topic, partition.number)
            .map(|entry| entry.offset())
            .and_then(Offset::to_raw)
            .filter(|offset| *offset >= 0);
        let offsets = Offsets {
            first: partition.first,
            end: partition.next,
            committed,
        };
        (partition.number, offsets)
    });
    Ok(offsets.collect())
}
