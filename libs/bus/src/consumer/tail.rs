//! A tail reads every partition from its end without a consumer group, and survives the loss of the
//! broker.
//!
//! While no broker is available, the tail has no partitions assigned. When the same cluster answers
//! again, it continues at its last offsets. When another cluster answers, it starts at the
//! beginning: the embedded broker loses its data in a crash, and the relays send the lost events
//! again. The handler then gets a new assignment, because it cannot rely on earlier events.
//!
//! librdkafka 2.12 cannot do this itself. It knows no leader epoch for an offset at which it has
//! read nothing, so it does not notice that the offset is invalid. And when it is reassigned at the
//! same offset, it continues to fetch at the old one, which the new log may already contain.

use std::time::Duration;

use anyhow::Context as _;
use rdkafka::{
    Offset, TopicPartitionList,
    consumer::{Consumer as _, StreamConsumer},
    error::KafkaError,
    types::RDKafkaErrorCode,
};
use tokio_util::sync::CancellationToken;

use super::{
    Consumer, State,
    client::{self, Change, Client, Partition, Rebalances},
    origins::ClusterId,
    positions::Positions,
};

/// Timeout of a metadata request.
const CLIENT_WAIT: Duration = Duration::from_secs(5);

/// The end of a log at which reading starts.
#[derive(Debug, Clone, Copy)]
pub enum Edge {
    Beginning,
    End,
}

pub struct Tail {
    /// The cluster that the offsets belong to.
    cluster: ClusterId,
    /// The next offset of each partition at the latest assignment.
    offsets: TopicPartitionList,
    is_assigned: bool,
}

impl Tail {
    /// Whether the partitions are assigned. Records that arrive while they are not were fetched
    /// earlier and are ignored.
    pub fn is_assigned(&self) -> bool {
        self.is_assigned
    }

    pub fn partitions(&self) -> Vec<Partition> {
        client::names(&self.offsets)
    }

    /// Unassigns all partitions until a broker answers.
    pub fn release(&mut self, client: &StreamConsumer<Rebalances>) -> Result<(), KafkaError> {
        self.is_assigned = false;
        client.unassign()
    }

    fn assign(
        &mut self,
        client: &StreamConsumer<Rebalances>,
        positions: &Positions,
    ) -> Result<(), KafkaError> {
        for partition in self.partitions() {
            if let Some(next) = positions.next(&partition) {
                let (topic, number) = &partition;
                self.offsets
                    .set_partition_offset(topic, *number, Offset::Offset(next))?;
            }
        }
        // A partition may have been paused when it was unassigned. This must come first, as in a
        // rebalance (`client`).
        client.resume(&self.offsets)?;
        client.assign(&self.offsets)?;
        // The lag is measured from the stored offset. Older events do not count.
        if let Err(error) = client.store_offsets(&self.offsets) {
            tracing::debug!(%error, "offsets not stored");
        }
        self.is_assigned = true;
        Ok(())
    }
}

impl Consumer {
    /// Assigns every partition of the topics from this end of its log. Retries until the broker
    /// answers or the process shuts down.
    pub(super) async fn tail_from(
        &self,
        edge: Edge,
        client: &Client,
        state: &mut State,
        shutdown: &CancellationToken,
    ) -> anyhow::Result<()> {
        loop {
            let shared = client.clone();
            let topics = self.topics.clone();
            // Requests to the broker block their thread.
            let asking = tokio::task::spawn_blocking(move || find_offsets(&shared, &topics, edge));
            match asking.await.context("cannot read the offsets from Kafka")? {
                Ok(mut tail) => {
                    tail.assign(client, &Positions::default())?;
                    let assigned = Change::Assigned(tail.partitions());
                    state.tail = Some(tail);
                    self.on_change(client, assigned, state, shutdown).await;
                    return Ok(());
                }
                Err(error) => {
                    tracing::warn!(%error, "cannot read the topics' partitions from Kafka; retrying")
                }
            }
            state.watchdog.reset();
            tokio::select! {
                () = tokio::time::sleep(Duration::from_millis(self.config.backoff_ms)) => {}
                () = shutdown.cancelled() => return Ok(()),
            }
        }
    }

    /// Continues reading after the broker was unavailable.
    pub(super) async fn on_broker_answer(
        &self,
        client: &Client,
        state: &mut State,
        shutdown: &CancellationToken,
    ) -> anyhow::Result<()> {
        if let Some(tail) = &mut state.tail {
            if tail.cluster != client.cluster_id() {
                tracing::warn!(
                    consumer = self.name,
                    "a different Kafka cluster answers; reading its topics from the beginning"
                );
                return self
                    .tail_from(Edge::Beginning, client, state, shutdown)
                    .await;
            }
            tail.assign(client, &state.positions)?;
        }
        state.broker_health.mark_up();
        Ok(())
    }
}

fn find_offsets(client: &Client, topics: &[String], edge: Edge) -> Result<Tail, KafkaError> {
    let mut partitions = Vec::new();
    for topic in topics {
        let metadata = client.fetch_metadata(Some(topic), CLIENT_WAIT)?;
        let found = metadata
            .topics()
            .iter()
            .find(|found| found.name() == topic)
            .map(rdkafka::metadata::MetadataTopic::partitions)
            .unwrap_or_default();
        if found.is_empty() {
            return Err(KafkaError::MetadataFetch(RDKafkaErrorCode::UnknownTopic));
        }
        partitions.extend(found.iter().map(|partition| (topic, partition.id())));
    }
    // Ask for the cluster before the offsets. If the cluster changes in between, the next
    // comparison notices it.
    let cluster = client.cluster_id();
    let mut offsets = TopicPartitionList::new();
    for (topic, number) in partitions {
        // Ask even for the beginning: the client remembers the first offset of the previous
        // broker's log.
        let (beginning, end) = client.fetch_watermarks(topic, number, CLIENT_WAIT)?;
        let offset = match edge {
            Edge::Beginning => beginning,
            Edge::End => end,
        };
        offsets.add_partition_offset(topic, number, Offset::Offset(offset))?;
    }
    Ok(Tail {
        cluster,
        offsets,
        is_assigned: false,
    })
}
