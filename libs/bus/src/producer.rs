//! Publishes events with an idempotent producer and waits for the acknowledgement of all replicas.
//!
//! After a fatal error, such as the loss of its producer id, an idempotent client cannot publish
//! again, so [`Producer`] replaces it. It also replaces one that no broker answers, which may never
//! reconnect (see `consumer::disconnection`). It does not retry failed events, because only the
//! caller knows whether they still matter.

use std::{
    sync::Arc,
    time::{Duration, Instant},
};

use anyhow::Context as _;
use hexcab_types::EventId;
use parking_lot::{Mutex, RwLock};
use rdkafka::{
    error::KafkaError,
    producer::{FutureProducer, FutureRecord, Producer as _, PurgeConfig},
    types::RDKafkaErrorCode,
};
use tracing::{Instrument as _, Span};
use uuid::Uuid;

use crate::{
    BusConfig, Outgoing, Prefix,
    detached::Detached,
    event::{self, Record},
};

/// Timeout of a request for a topic's partitions.
const METADATA_WAIT: Duration = Duration::from_secs(2);
/// Longest wait for space in a full queue.
const QUEUE_WAIT: Duration = Duration::from_secs(5);

/// A client whose request times out is replaced if no broker has answered it for so long.
const SILENCE_MAX: Duration = Duration::from_secs(20);

type Client = Arc<Detached<FutureProducer>>;

/// Why an event was not published.
#[derive(Debug, thiserror::Error)]
pub enum BusError {
    /// The broker did not acknowledge the event in time. The caller may retry.
    #[error("cannot publish to Kafka topic {topic}")]
    NotPublished {
        topic: String,
        #[source]
        source: KafkaError,
    },
    /// The client could not be created or failed permanently. After a permanent failure the next
    /// event uses a new client.
    #[error("the Kafka client failed permanently")]
    Client(#[source] KafkaError),
}

/// Publishes events. Clones share one client.
#[derive(Clone)]
pub struct Producer {
    shared: Arc<Shared>,
}

struct Shared {
    config: BusConfig,
    client: RwLock<Client>,
    /// When the client was created or last got an answer.
    answered_at: Mutex<Instant>,
}

impl Drop for Shared {
    fn drop(&mut self) {
        // The client closes in the background, and must not publish after its successor.
        let unacknowledged = PurgeConfig::default().queue().inflight().non_blocking();
        self.client.get_mut().purge(unacknowledged);
    }
}

impl Producer {
    /// Creates a producer. It connects when the first event is published.
    ///
    /// # Errors
    /// If the Kafka client rejects the settings.
    pub fn connect(config: &BusConfig) -> Result<Self, BusError> {
        let shared = Shared {
            config: config.clone(),
            client: RwLock::new(create(config)?),
            answered_at: Mutex::new(Instant::now()),
        };
        Ok(Self {
            shared: Arc::new(shared),
        })
    }

    /// Publishes an event under a new id and waits for the acknowledgement.
    ///
    /// # Errors
    /// If the broker does not acknowledge the event.
    pub async fn publish(&self, event: Outgoing) -> Result<(), BusError> {
        self.publish_as(Uuid::now_v7().into(), event).await
    }

    /// Publishes an event under this id, which must be new, and waits for the acknowledgement. For
    /// events that name each other.
    ///
    /// # Errors
    /// If the broker does not acknowledge the event.
    pub async fn publish_as(&self, id: EventId, event: Outgoing) -> Result<(), BusError> {
        self.enqueue(id, event.record())?.await
    }

    /// Queues an event under an existing id. The returned future completes with the
    /// acknowledgement. Events keep the order in which they are queued.
    pub(crate) fn enqueue(
        &self,
        id: EventId,
        event: Record<'_>,
    ) -> Result<impl Future<Output = Result<(), BusError>> + Send + use<>, BusError> {
        let span = span(event, id);
        // Without an exported span of its own, the event keeps the trace context that it was stored
        // with.
        let own = hexcab_telemetry::traceparent_of(&span);
        let headers = event::headers(event, id, own.as_deref().or(event.traceparent));
        let topic = self.prefix().topic(event.topic);
        let record = FutureRecord::to(&topic)
            .key(event.key)
            .payload(event.payload)
            .headers(headers);
        let client = self.client();
        let delivery = match client.send_result(record) {
            Ok(delivery) => delivery,
            Err((source, _)) => {
                record_failure(&span, &source);
                return Err(self.failed(&client, topic.clone(), source));
            }
        };
        let producer = self.clone();
        let recorded = span.clone();
        let delivered = async move {
            let source = match delivery.await {
                Ok(Ok(_)) => {
                    producer.note_answer();
                    return Ok(());
                }
                Ok(Err((source, _))) => source,
                Err(_) => KafkaError::Canceled,
            };
            record_failure(&recorded, &source);
            Err(producer.failed(&client, topic, source))
        };
        Ok(delivered.instrument(span))
    }

    /// The partition of events with this key: the CRC-32 of the key modulo the number of
    /// partitions, like librdkafka's partitioner `consistent_random`.
    ///
    /// # Errors
    /// If the broker does not report the number of partitions in time. The caller may retry.
    pub async fn partition_of(&self, topic: &str, key: &str) -> anyhow::Result<i32> {
        let client = self.client();
        let topic_name = self.prefix().topic(topic);
        let producer = self.clone();
        // The metadata request blocks its thread.
        let counted = tokio::task::spawn_blocking(move || {
            let metadata = client
                .client()
                .fetch_metadata(Some(&topic_name), METADATA_WAIT)
                .inspect(|_| producer.note_answer())
                .inspect_err(|error| producer.replace_if_silent(&client, error))
                .with_context(|| {
                    format!("cannot read the partitions of Kafka topic {topic_name}")
                })?;
            let count = metadata
                .topics()
                .iter()
                .find(|topic| topic.name() == topic_name)
                .map_or(0, |topic| topic.partitions().len());
            anyhow::ensure!(
                count > 0,
                "Kafka topic {topic_name} does not exist or has no partitions"
            );
            Ok(u32::try_from(count)?)
        });
        let count = counted.await??;
        Ok(i32::try_from(crc32fast::hash(key.as_bytes()) % count)?)
    }

    pub(crate) fn prefix(&self) -> &Prefix {
        &self.shared.config.prefix
    }

    fn client(&self) -> Client {
        self.shared.client.read().clone()
    }

    /// Converts a failure of `client` to an error, and replaces the client if it failed
    /// permanently.
    fn failed(&self, client: &Client, topic: String, source: KafkaError) -> BusError {
        match client.client().fatal_error() {
            Some((code, text)) => {
                if self.replace(client) {
                    tracing::error!(
                        ?code,
                        text,
                        "the Kafka producer failed permanently and is replaced"
                    );
                }
                BusError::Client(source)
            }
            None => {
                self.replace_if_silent(client, &source);
                BusError::NotPublished { topic, source }
            }
        }
    }

    fn note_answer(&self) {
        *self.shared.answered_at.lock() = Instant::now();
    }

    fn replace_if_silent(&self, client: &Client, error: &KafkaError) {
        use RDKafkaErrorCode::{
            AllBrokersDown, BrokerTransportFailure, MessageTimedOut, OperationTimedOut,
        };

        let is_unanswered = matches!(
            error.rdkafka_error_code(),
            Some(AllBrokersDown | BrokerTransportFailure | MessageTimedOut | OperationTimedOut)
        );
        let silence = self.shared.answered_at.lock().elapsed();
        if is_unanswered && silence > SILENCE_MAX && self.replace(client) {
            tracing::warn!(
                ?silence,
                "no broker answers the Kafka producer; it is replaced"
            );
            // Its events must not arrive after those of the new client.
            client.purge(PurgeConfig::default().queue().inflight().non_blocking());
        }
    }

    /// Returns false if a concurrent failure has already replaced the client, or none can be made.
    fn replace(&self, failed: &Client) -> bool {
        let mut current = self.shared.client.write();
        if !Arc::ptr_eq(&current, failed) {
            return false;
        }
        match create(&self.shared.config) {
            Ok(fresh) => {
                *current = fresh;
                self.note_answer();
                true
            }
            Err(error) => {
                tracing::error!(%error, "cannot create a new Kafka producer; the next event tries again");
                false
            }
        }
    }

    /// Publishes bytes with the given headers, for dead letters.
    pub(crate) async fn publish_raw(
        &self,
        topic: &str,
        key: &[u8],
        payload: &[u8],
        headers: rdkafka::message::OwnedHeaders,
    ) -> Result<(), BusError> {
        let topic = self.prefix().topic(topic);
        let record = FutureRecord::to(&topic)
            .key(key)
            .payload(payload)
            .headers(headers);
        let client = self.client();
        let sent = client.send(record, QUEUE_WAIT).await;
        sent.map(drop)
            .map_err(|(source, _)| self.failed(&client, topic, source))
    }

    /// Discards all events that are not acknowledged, at once, so that none overtakes another.
    /// Dropping the producer does the same, but only when its last clone is gone.
    pub(crate) async fn discard(&self) {
        let client = self.client();
        let unacknowledged = PurgeConfig::default().queue().inflight();
        // This blocks until the client's threads have emptied their queues.
        let _ = tokio::task::spawn_blocking(move || client.purge(unacknowledged)).await;
    }

    /// Waits until all queued events are sent, for at most `timeout`.
    pub async fn flush(&self, timeout: Duration) {
        let client = self.client();
        // Flushing blocks its thread.
        if let Ok(Err(error)) = tokio::task::spawn_blocking(move || client.flush(timeout)).await {
            tracing::warn!(%error, "not all events could be sent to Kafka in time");
        }
    }
}

fn create(config: &BusConfig) -> Result<Client, BusError> {
    let client = config.producer().create().map_err(BusError::Client)?;
    Ok(Arc::new(Detached::new(client)))
}

fn record_failure(span: &Span, error: &KafkaError) {
    let code = error.rdkafka_error_code().map(|code| format!("{code:?}"));
    hexcab_telemetry::record_failure(span, code.as_deref().unwrap_or("_OTHER"));
}

/// Creates a producer span in the event's trace. An event without a trace gets no span, because it
/// belongs to no ride.
fn span(event: Record<'_>, id: EventId) -> Span {
    let Some(traceparent) = event.traceparent else {
        return Span::none();
    };
    let span = tracing::info_span!(
        parent: None,
        "bus.publish",
        otel.name = format!("send {}", event.topic),
        otel.kind = "producer",
        messaging.system.name = "kafka",
        messaging.operation.name = "send",
        messaging.operation.type = "send",
        messaging.destination.name = event.topic,
        messaging.message.id = %id,
        kafka.message.key = event.key,
        // Deprecated names, which dashboards may still use.
        messaging.system = "kafka",
        messaging.kafka.message.key = event.key,
        hexcab.event = event.kind,
        hexcab.subject = event.subject,
    );
    hexcab_telemetry::set_parent(&span, traceparent);
    span
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_client_that_no_broker_has_answered_for_long_is_replaced() {
        let silent = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        let config = BusConfig::for_tests(silent.local_addr().unwrap().to_string());
        let producer = Producer::connect(&config).unwrap();
        let first = producer.client();
        *producer.shared.answered_at.lock() -= SILENCE_MAX;

        producer.partition_of("trips", "sf").await.unwrap_err();

        assert!(!Arc::ptr_eq(&first, &producer.client()));
    }
}
