//! Partitions that are paused because a dependency is unavailable. They resume with the same event.
//!
//! If the client cannot seek back to that event, the consumer ends with an error: the next event
//! would otherwise overtake it.

use std::{collections::HashMap, time::Duration};

use anyhow::Context as _;
use backon::{BackoffBuilder as _, ExponentialBackoff, ExponentialBuilder};
use rdkafka::{
    Offset, TopicPartitionList,
    consumer::{Consumer as _, StreamConsumer},
    error::KafkaError,
};
use tokio::time::Instant;

use super::client::{Client, Partition, Rebalances};
use crate::measures::{self, CONSUMER_PAUSED};

pub const SEEK_WAIT: Duration = Duration::from_secs(5);

/// The latest pause of each partition, and the time at which it ends.
pub struct PausedPartitions {
    consumer: String,
    backoff: ExponentialBuilder,
    last: HashMap<Partition, Pause>,
}

struct Pause {
    /// Consecutive constraint violations of the same event.
    refusals: u32,
    waits: ExponentialBackoff,
    until: Option<Instant>,
}

impl PausedPartitions {
    /// Starts without paused partitions.
    pub fn new(consumer: &str, backoff: ExponentialBuilder) -> Self {
        Self {
            consumer: consumer.to_owned(),
            backoff,
            last: HashMap::new(),
        }
    }

    /// Pauses a partition and moves it back to this offset. Returns the length of the pause, which
    /// is zero if the partition was reassigned in the meantime.
    ///
    /// # Errors
    /// If the client cannot seek although the partition is still assigned to this process. Only a
    /// restart at the stored offset then keeps the order.
    pub async fn pause(
        &mut self,
        client: &Client,
        partition: &Partition,
        offset: i64,
        is_constraint_violation: bool,
    ) -> anyhow::Result<Duration> {
        let moving = client.clone();
        let which = partition.clone();
        // A seek blocks its thread.
        let is_moved = tokio::task::spawn_blocking(move || move_back(&moving, &which, offset))
            .await
            .context("cannot seek in a paused partition")??;
        if !is_moved {
            // If the partition is assigned again, its pauses start with the shortest one.
            self.forget(partition);
            return Ok(Duration::ZERO);
        }
        let pause = self.last.entry(partition.clone()).or_insert_with(|| Pause {
            refusals: 0,
            waits: self.backoff.build(),
            until: None,
        });
        let wait = pause.waits.next().expect("the backoff has no end");
        pause.until = Some(Instant::now() + wait);
        pause.refusals = if is_constraint_violation {
            pause.refusals + 1
        } else {
            0
        };
        self.record_metric(partition, 1.0);
        Ok(wait)
    }

    /// Consecutive constraint violations of the partition's next event. Any other failure resets
    /// the number.
    pub fn refusals(&self, partition: &Partition) -> u32 {
        self.last.get(partition).map_or(0, |last| last.refusals)
    }

    /// Whether the partition's pause has not ended yet.
    pub fn is_paused(&self, partition: &Partition) -> bool {
        let pause = self.last.get(partition);
        pause.is_some_and(|pause| pause.until.is_some())
    }

    /// Removes the state of a partition, because its event was handled.
    pub fn forget(&mut self, partition: &Partition) {
        if self.last.remove(partition).is_some() {
            self.record_metric(partition, 0.0);
        }
    }

    /// Removes the state of partitions that were revoked.
    pub fn revoked(&mut self, partitions: &[Partition]) {
        partitions
            .iter()
            .for_each(|partition| self.forget(partition));
    }

    /// Reports newly assigned partitions as not paused.
    pub fn assigned(&self, partitions: &[Partition]) {
        for partition in partitions.iter().filter(|it| !self.is_paused(it)) {
            self.record_metric(partition, 0.0);
        }
    }

    fn record_metric(&self, (topic, number): &Partition, paused: f64) {
        let attributes = measures::partition_attributes(&self.consumer, topic, *number);
        CONSUMER_PAUSED.set(paused, &attributes);
    }

    /// Returns when the next pause ends, or never if there is none.
    pub async fn next_due(&self) {
        match self.last.values().filter_map(|pause| pause.until).min() {
            Some(until) => tokio::time::sleep_until(until).await,
            None => std::future::pending().await,
        }
    }

    pub fn resume_due(&mut self, client: &StreamConsumer<Rebalances>) {
        let now = Instant::now();
        for (partition, pause) in &mut self.last {
            if pause.until.is_some_and(|until| until <= now) {
                // The entry stays until an event is handled, so that the next failure waits longer.
                pause.until = None;
                if let Err(error) = client.resume(&partition_list(partition)) {
                    tracing::debug!(%error, "cannot resume the partition, because it was reassigned");
                }
            }
        }
    }
}

/// Pauses the partition and seeks to the offset. Blocks. Returns false if the partition was
/// reassigned: its new owner starts at the stored offset.
fn move_back(
    client: &StreamConsumer<Rebalances>,
    partition: &Partition,
    offset: i64,
) -> anyhow::Result<bool> {
    let moved = client
        .pause(&partition_list(partition))
        .and_then(|()| client.seek(&partition.0, partition.1, Offset::Offset(offset), SEEK_WAIT));
    let Err(error) = moved else { return Ok(true) };
    // If the assignment is unknown, ending is safe and continuing could reorder events.
    if is_ours(client, partition).unwrap_or(true) {
        let (topic, number) = partition;
        return Err(anyhow::Error::new(error).context(format!(
            "cannot seek back to offset {offset} in partition {number} of {topic}"
        )));
    }
    tracing::info!(%error, "partition not paused, because it was reassigned");
    Ok(false)
}

pub fn is_ours(
    client: &StreamConsumer<Rebalances>,
    partition: &Partition,
) -> Result<bool, KafkaError> {
    let assigned = client.assignment()?;
    Ok(assigned.find_partition(&partition.0, partition.1).is_some())
}

fn partition_list(partition: &Partition) -> TopicPartitionList {
    let mut list = TopicPartitionList::new();
    list.add_partition(&partition.0, partition.1);
    list
}

#[cfg(test)]
mod tests {
    use tokio::sync::mpsc;

    use super::*;
    use crate::{
        BusConfig,
        consumer::{client::Client, watchdog::Watchdog},
    };

    /// The partition is assigned, but the seek fails because the topic has no such partition.
    #[tokio::test]
    async fn a_failed_seek_in_an_assigned_partition_is_an_error() {
        let (_broker, client, partition) = client_without_its_partition();
        client.assign(&partition_list(&partition)).unwrap();
        let mut paused = paused();
        let moved = paused.pause(&client, &partition, 3, false).await;
        assert!(moved.is_err(), "the next event would overtake this one");
    }

    #[tokio::test]
    async fn a_failed_seek_in_a_reassigned_partition_is_ignored() {
        let (_broker, client, partition) = client_without_its_partition();
        let mut paused = paused();
        let moved = paused.pause(&client, &partition, 3, false).await;
        assert!(moved.is_ok(), "{moved:?}");
        assert!(
            !paused.is_paused(&partition),
            "it must not be paused if it is assigned again"
        );
    }

    fn paused() -> PausedPartitions {
        PausedPartitions::new("narrow", BusConfig::default().backoff())
    }

    fn client_without_its_partition() -> (hexcab_testkit::Broker, Client, Partition) {
        let broker = hexcab_testkit::Broker::start();
        broker.create_topic("narrow", 1);
        let config = BusConfig::for_tests(broker.brokers());
        let (changes, _) = mpsc::unbounded_channel();
        let client = Client::create(
            &config.consumer("narrow"),
            "narrow",
            changes,
            Watchdog::new(true),
        )
        .unwrap();
        (broker, client, ("narrow".to_owned(), 7))
    }
}
