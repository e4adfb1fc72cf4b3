//! Makes repeated events harmless: a consumer records each event in the transaction of its effect.
//!
//! [`first_time`] ensures that an event has its effect only once.
//!
//! The inbox deletes its records after `inbox_keep_hours`. It rejects events from before that time,
//! because nobody knows whether they had their effect. The [`crate::Consumer`] sends them to the
//! dead letters, whichever failure the handler returns.

use std::collections::HashSet;

use hexcab_pg::{PgError, column};
use hexcab_types::EventId;
use sqlx::PgConnection;
use uuid::Uuid;

use crate::{Incoming, consumer::has_database_error};

/// The constraint that rejects an event that is older than the inbox's records.
const AGE_CONSTRAINT: &str = "inbox_remembers";

/// Records the event in the open transaction. Returns false if this consumer has already handled
/// it; the caller must then change nothing.
///
/// # Errors
/// If Postgres rejects the statement, for example with the constraint `inbox_remembers` for an
/// event that is older than the inbox's records.
pub async fn first_time(
    connection: &mut PgConnection,
    consumer: &str,
    event: &Incoming,
) -> Result<bool, PgError> {
    Ok(!record_new(connection, consumer, &[event]).await?.is_empty())
}

/// Like [`first_time`], for many events in one statement. Returns the ids of those that this
/// consumer has not handled yet.
///
/// # Errors
/// See [`first_time`].
pub async fn record_new(
    connection: &mut PgConnection,
    consumer: &str,
    events: &[&Incoming],
) -> Result<HashSet<EventId>, PgError> {
    // Not a read followed by a write: of two consumers with the same event, only one can insert.
    let new: Vec<Uuid> = sqlx::query_scalar(
        "INSERT INTO inbox (consumer, event_id, kind, subject)
         SELECT $1, * FROM unnest($2::uuid[], $3::text[], $4::text[])
         ON CONFLICT DO NOTHING RETURNING event_id",
    )
    .bind(consumer)
    .bind(column(events, |event| event.id.uuid()))
    .bind(column(events, |event| event.kind.as_str()))
    .bind(column(events, |event| event.subject.as_str()))
    .fetch_all(connection)
    .await?;
    Ok(new.into_iter().map(EventId::from).collect())
}

/// Whether the inbox rejected the event because it is older than the inbox's records.
pub(crate) fn is_expired(error: &anyhow::Error) -> bool {
    has_database_error(error, |refused| {
        refused.constraint() == Some(AGE_CONSTRAINT)
    })
}
