//! The rows of the table `webhook_events`. Each event is stored once and leased while a worker
//! processes it. All times are real time from the database's clock.

use std::time::Duration;

use hexcab_pg::{
    Pg, PgError,
    leased::{self, millis},
};
use hexcab_types::Timestamp;

use super::event::{WebhookEvent, WebhookSubject};
use crate::intents::hooks::IS_RECORDED;

/// A handle to the table `webhook_events`.
#[derive(Debug, Clone)]
pub struct WebhookInbox {
    pg: Pg,
}

/// An event that a worker has leased.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Claim {
    /// The event's id at the processor.
    pub id: String,
    /// The event's type, such as `payment_intent.succeeded`.
    pub kind: String,
    pub about: WebhookSubject,
    /// The number of the attempt; the first is 1. It is also the fencing token of the lease.
    pub attempt: i32,
}

hexcab_types::text_enum! {
    pub enum EventEffect {
        /// A payment step was made due, or a dispute was recorded.
        Applied = "told",
        /// The event had no effect: the object does not belong to this service, or nothing has
        /// changed.
        Nothing = "nothing",
        /// The object does not exist at the processor.
        Missing = "missing",
    }
}

impl WebhookInbox {
    /// Creates a handle to the table in this database.
    pub const fn new(pg: Pg) -> Self {
        Self { pg }
    }

    /// Stores an event. Returns false if it was stored before.
    pub async fn insert(&self, event: &WebhookEvent) -> Result<bool, PgError> {
        let inserted = sqlx::query(
            "INSERT INTO webhook_events (id, type, about, object, created_at) VALUES ($1, $2, $3, $4, $5)
             ON CONFLICT ON CONSTRAINT webhook_event_heard_once DO NOTHING",
        )
        .bind(&event.id)
        .bind(&event.kind)
        .bind(event.about.as_str())
        .bind(event.about.object())
        .bind(event.created_at)
        .execute(self.pg.pool())
        .await?;
        Ok(inserted.rows_affected() == 1)
    }

    /// Stores an event about a payment. One that says only what is recorded already is stored as
    /// processed. Returns whether a worker must process it, or `None` if it was stored before.
    pub(super) async fn insert_about_payment(
        &self,
        event: &WebhookEvent,
    ) -> Result<Option<bool>, PgError> {
        let insert = format!(
            "INSERT INTO webhook_events (object, type, id, about, created_at, followed_at, outcome)
             SELECT $1, $2, $3, $4, $5, CASE WHEN is_recorded THEN now() END, CASE WHEN is_recorded THEN $6 END
             FROM (SELECT ({IS_RECORDED}) AS is_recorded OFFSET 0) payment
             ON CONFLICT ON CONSTRAINT webhook_event_heard_once DO NOTHING
             RETURNING followed_at IS NULL"
        );
        Ok(sqlx::query_scalar(sqlx::AssertSqlSafe(insert))
            .bind(event.about.object())
            .bind(&event.kind)
            .bind(&event.id)
            .bind(event.about.as_str())
            .bind(event.created_at)
            .bind(EventEffect::Nothing.as_str())
            .fetch_optional(self.pg.pool())
            .await?)
    }

    /// Leases the events that have been due longest.
    pub async fn claim(&self, most: i64, lease: Duration) -> Result<Vec<Claim>, PgError> {
        let rows: Vec<(String, String, String, String, i32)> = sqlx::query_as(
            "WITH due AS (
                 SELECT id FROM webhook_events
                 WHERE followed_at IS NULL AND due_at <= now() AND (lease_until IS NULL OR lease_until < now())
                 ORDER BY due_at LIMIT $2 FOR UPDATE SKIP LOCKED)
             UPDATE webhook_events e SET lease_until = now() + $1 * interval '1 millisecond', attempts = attempts + 1
             FROM due WHERE e.id = due.id
             RETURNING e.id, type, about, object, attempts",
        )
        .bind(millis(lease))
        .bind(most)
        .fetch_all(self.pg.pool())
        .await?;
        Ok(rows
            .into_iter()
            .filter_map(|(id, kind, about, object, attempt)| {
                Some(Claim {
                    id,
                    kind,
                    about: WebhookSubject::parse(&about, object)?,
                    attempt,
                })
            })
            .collect())
    }

    /// When an event becomes due. `None` if all are processed.
    pub async fn next_due(&self) -> Result<Option<Timestamp>, PgError> {
        leased::next_due_in(
            self.pg.pool(),
            "SELECT extract(epoch FROM min(greatest(due_at, lease_until)) - now())::float8 FROM webhook_events
             WHERE followed_at IS NULL",
        )
        .await
    }

    /// Marks an event as processed. Returns false if the lease expired and another worker has taken
    /// over the event.
    pub async fn mark_processed(
        &self,
        claim: &Claim,
        outcome: EventEffect,
    ) -> Result<bool, PgError> {
        let processed = sqlx::query(
            "UPDATE webhook_events SET followed_at = now(), outcome = $3, lease_until = NULL, last_error = NULL
             WHERE id = $1 AND attempts = $2 AND followed_at IS NULL",
        )
        .bind(&claim.id)
        .bind(claim.attempt)
        .bind(outcome.as_str())
        .execute(self.pg.pool())
        .await?;
        Ok(processed.rows_affected() == 1)
    }

    /// Makes the event due again after `delay`.
    pub async fn postpone(&self, claim: &Claim, why: &str, delay: Duration) -> Result<(), PgError> {
        sqlx::query(
            "UPDATE webhook_events SET due_at = now() + $3 * interval '1 millisecond', lease_until = NULL, last_error = $4
             WHERE id = $1 AND attempts = $2 AND followed_at IS NULL",
        )
        .bind(&claim.id)
        .bind(claim.attempt)
        .bind(millis(delay))
        .bind(why)
        .execute(self.pg.pool())
        .await?;
        Ok(())
    }
}
