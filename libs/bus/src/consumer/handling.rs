//! Handles the records of one partition: passes them to the handler, and sends those that can never be
//! handled to the dead-letter topic.

use hexcab_chassis::crash;
use rdkafka::message::BorrowedMessage;
use tracing::{Instrument as _, Span};

use super::{Consumer, Failure, refused::is_constraint_violation, span};
use crate::{BusError, Incoming, Producer, dlq, inbox};

/// Consecutive constraint violations after which an event goes to the dead-letter topic: about 3 s
/// with the default backoff.
const REFUSALS_MAX: u32 = 6;

/// Whether a record was handled. The error says why it must be retried.
pub(super) type RecordResult = Result<(), anyhow::Error>;

impl Consumer {
    /// Handles the records together if possible, else one after the other. The results end with the
    /// first failure, because Kafka delivers the records after it again. `refusals` counts the
    /// constraint violations of the first record, at which the partition was paused.
    pub(super) async fn handle_queue(
        &self,
        producer: &Producer,
        queue: &[BorrowedMessage<'_>],
        mut refusals: u32,
    ) -> anyhow::Result<Vec<RecordResult>> {
        if queue.len() > 1 && self.handle_together(queue).await {
            crash::point("consumer.handled");
            return Ok(queue.iter().map(|_| Ok(())).collect());
        }
        let mut outcomes = Vec::with_capacity(queue.len());
        for record in queue {
            let outcome = self
                .handle_or_dead_letter(producer, record, refusals)
                .await?;
            let is_done = outcome.is_ok();
            outcomes.push(outcome);
            if !is_done {
                break;
            }
            refusals = 0;
        }
        Ok(outcomes)
    }

    /// Handles the record or sends it to the dead-letter topic. The inner error says why the record
    /// must be retried. `refusals` counts the record's previous constraint violations in a row.
    ///
    /// # Errors
    /// If the producer of dead letters fails permanently.
    pub(super) async fn handle_or_dead_letter(
        &self,
        producer: &Producer,
        record: &BorrowedMessage<'_>,
        refusals: u32,
    ) -> anyhow::Result<RecordResult> {
        let (reason, at) = match Incoming::read(record, &self.config.prefix) {
            Ok(event) => match self.handle(&event).await {
                Ok(()) => {
                    crash::point("consumer.handled");
                    return Ok(Ok(()));
                }
                Err(Failure::Dependency(cause))
                    if inbox::is_expired(&cause)
                        || is_constraint_violation(&cause) && refusals + 1 >= REFUSALS_MAX =>
                {
                    (format!("{cause:#}"), Some(event.time))
                }
                Err(Failure::Dependency(cause)) => return Ok(Err(cause)),
                Err(Failure::Poison(reason)) => (reason, Some(event.time)),
            },
            Err(problem) => (problem, None),
        };
        match dlq::send_to_dead_letters(producer, record, &self.name, &reason, at).await {
            Ok(()) => {
                crash::point("consumer.aside");
                Ok(Ok(()))
            }
            // Without its dead letter the record would be lost, so it is retried like any other
            // failure.
            Err(error @ BusError::NotPublished { .. }) => Ok(Err(error.into())),
            Err(error @ BusError::Client(_)) => {
                Err(anyhow::Error::new(error).context("cannot publish a dead letter"))
            }
        }
    }

    /// Handles all records in one step. Returns false if they must be handled one after the other,
    /// which also finds the reason.
    async fn handle_together(&self, queue: &[BorrowedMessage<'_>]) -> bool {
        let Ok(events) = queue
            .iter()
            .map(|record| Incoming::read(record, &self.config.prefix))
            .collect::<Result<Vec<_>, _>>()
        else {
            return false;
        };
        // Each event belongs to another trace, so these spans only show how long the step took.
        let _spans: Vec<Span> = events
            .iter()
            .map(|event| span::consume(&self.name, event))
            .collect();
        match self.handler.handle_together(&events).await {
            Ok(()) => true,
            Err(failure) => {
                tracing::info!(consumer = self.name, events = events.len(), %failure, "events not handled together; handling them one after the other");
                false
            }
        }
    }

    async fn handle(&self, event: &Incoming) -> Result<(), Failure> {
        let span = span::consume(&self.name, event);
        let outcome = self.handler.handle(event).instrument(span.clone()).await;
        if let Err(failure) = &outcome {
            let error_type = match failure {
                Failure::Dependency(_) => "DEPENDENCY",
                Failure::Poison(_) => "POISON",
            };
            hexcab_telemetry::record_failure(&span, error_type);
            span.in_scope(|| tracing::warn!(consumer = self.name, event.kind, id = %event.id, %failure, "event not handled"));
        }
        outcome
    }
}
