//! Writes events in the transaction of the change that they report, so that both are committed or
//! neither is.
//!
//! [`append`] writes one event in a statement of its own. A statement that writes a change can also
//! insert its event itself, with an id from [`new_id`] and the columns that [`append_with_id`]
//! sets. The other columns have defaults and belong to the relay.

pub(crate) mod expected;

use std::slice;

use hexcab_pg::{PgError, column, named};
use hexcab_types::EventId;
use sqlx::PgConnection;
use uuid::Uuid;

use self::expected::ExpectedEvents;
use crate::Outgoing;

/// Creates an event id. It contains the time (UUID version 7), by which the outbox and the inboxes
/// are partitioned.
pub fn new_id() -> EventId {
    let id = Uuid::now_v7();
    // Every writer comes by here, also one that inserts the event in a statement of its own.
    ExpectedEvents::of_process().add(id);
    id.into()
}

/// Writes an event to the outbox in the open transaction.
///
/// # Errors
/// If Postgres rejects the statement.
pub async fn append(connection: &mut PgConnection, event: &Outgoing) -> Result<EventId, PgError> {
    let id = new_id();
    append_with_id(connection, id, event).await?;
    Ok(id)
}

/// Like [`append`], for a caller who needs the id before the event is written.
///
/// # Errors
/// If Postgres rejects the statement.
pub async fn append_with_id(
    connection: &mut PgConnection,
    id: EventId,
    event: &Outgoing,
) -> Result<(), PgError> {
    insert(connection, &[id.uuid()], slice::from_ref(event)).await
}

/// Like [`append`], for many events in one statement. They are published in this order.
///
/// # Errors
/// If Postgres rejects the statement.
pub async fn append_all(connection: &mut PgConnection, events: &[Outgoing]) -> Result<(), PgError> {
    insert(connection, &column(events, |_| new_id().uuid()), events).await
}

async fn insert(
    connection: &mut PgConnection,
    ids: &[Uuid],
    events: &[Outgoing],
) -> Result<(), PgError> {
    named!(
        query,
        "INSERT INTO outbox (event_id, topic, key, kind, source, subject, occur_time, traceparent, payload)
         SELECT * FROM unnest($ids::uuid[], $topics::text[], $keys::text[], $kinds::text[], $sources::text[], $subjects::text[],
                              $times::timestamptz[], $traceparents::text[], $payloads::bytea[])",
        ids,
        topics = column(events, |event| event.topic),
        keys = column(events, |event| event.key.as_str()),
        kinds = column(events, |event| event.kind.as_str()),
        sources = column(events, |event| event.source),
        subjects = column(events, |event| event.subject.as_str()),
        times = column(events, |event| event.time),
        traceparents = column(events, |event| event.traceparent.as_deref()),
        payloads = column(events, |event| event.payload.as_slice()),
    )
    .execute(connection)
    .await?;
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_writer_that_only_takes_an_id_wakes_a_quiet_relay() {
        new_id();
        let expected = ExpectedEvents::of_process().oldest();
        tokio::time::timeout(expected::EXPECTED_FOR, expected)
            .await
            .unwrap();
    }
}
