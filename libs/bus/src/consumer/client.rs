//! The Kafka client of a consumer. It reports rebalances to the consumer's loop and closes without
//! blocking it.

use std::{ops::Deref, sync::Arc, time::Duration};

use rdkafka::{
    ClientConfig, ClientContext, Statistics, TopicPartitionList,
    consumer::{BaseConsumer, Consumer as _, ConsumerContext, Rebalance, StreamConsumer},
    error::KafkaError,
};
use tokio::sync::mpsc;
use tokio_util::sync::{CancellationToken, DropGuard};

use super::{lag, origins::ClusterId, watchdog::Watchdog};
use crate::detached::Detached;

/// Longest wait for the client to leave its group at shutdown.
const CLOSE_WAIT: Duration = Duration::from_secs(3);

/// A partition: topic and number.
pub type Partition = (String, i32);

/// A rebalance assigned or revoked these partitions.
pub enum Change {
    Assigned(Vec<Partition>),
    Revoked(Vec<Partition>),
}

/// Passes rebalances to the consumer's loop and records how far the consumer lags behind.
pub struct Rebalances {
    consumer: String,
    changes: mpsc::UnboundedSender<Change>,
    watchdog: Watchdog,
}

impl ClientContext for Rebalances {
    fn stats(&self, statistics: Statistics) {
        self.watchdog.on_statistics(&statistics);
        lag::measure(&self.consumer, &statistics);
    }
}

impl ConsumerContext for Rebalances {
    fn pre_rebalance(&self, client: &BaseConsumer<Self>, rebalance: &Rebalance<'_>) {
        match rebalance {
            Rebalance::Revoke(partitions) => {
                let _ = self.changes.send(Change::Revoked(names(partitions)));
            }
            // A partition that was paused when it was revoked still is. Once it is assigned, a
            // resume would race with librdkafka's start of its fetcher, and one of them be lost.
            Rebalance::Assign(partitions) => {
                if let Err(error) = client.resume(partitions) {
                    tracing::warn!(consumer = self.consumer, %error, "cannot resume the assigned partitions");
                }
            }
            Rebalance::Error(_) => {}
        }
    }

    fn post_rebalance(&self, _: &BaseConsumer<Self>, rebalance: &Rebalance<'_>) {
        if let Rebalance::Assign(partitions) = rebalance {
            let _ = self.changes.send(Change::Assigned(names(partitions)));
        }
    }
}

pub fn names(partitions: &TopicPartitionList) -> Vec<Partition> {
    partitions
        .elements()
        .iter()
        .map(|element| (element.topic().to_owned(), element.partition()))
        .collect()
}

/// A handle to the Kafka client. Clones are for blocking calls on other threads. The client closes
/// when the last handle is dropped.
#[derive(Clone)]
pub struct Client(Arc<Detached<OpenClient>>);

struct OpenClient {
    consumer: StreamConsumer<Rebalances>,
    /// Fields are dropped in their order, so this signals that the consumer has closed.
    closed: DropGuard,
}

impl Client {
    /// Creates a client that reports rebalances to `changes` and progress to `watchdog`.
    pub fn create(
        config: &ClientConfig,
        consumer: &str,
        changes: mpsc::UnboundedSender<Change>,
        watchdog: Watchdog,
    ) -> Result<Self, KafkaError> {
        let context = Rebalances {
            consumer: consumer.to_owned(),
            changes,
            watchdog,
        };
        Ok(Self(Arc::new(Detached::new(OpenClient {
            consumer: config.create_with_context(context)?,
            closed: CancellationToken::new().drop_guard(),
        }))))
    }

    /// The cluster that answered last; none before the first answer.
    pub fn cluster_id(&self) -> ClusterId {
        self.client().fetch_cluster_id(Duration::ZERO)
    }

    /// Closes the client and waits up to 3 s for it.
    pub async fn close(self) {
        let closed = self.0.closed.token().clone();
        drop(self);
        if tokio::time::timeout(CLOSE_WAIT, closed.cancelled())
            .await
            .is_err()
        {
            tracing::warn!(timeout = ?CLOSE_WAIT, "the Kafka client did not leave its group in time; it continues to close in the background");
        }
    }
}

impl Deref for Client {
    type Target = StreamConsumer<Rebalances>;
    fn deref(&self) -> &Self::Target {
        &self.0.consumer
    }
}
