//! Events of payments that arrived before the event of the trip that they follow.
//!
//! Kafka keeps no order between topics. After an outage, the events of payments could be read
//! first, and a receipt would be in the log of its rider before the start of the ride. Such an
//! event waits in the database, so other trips are not held up, and a restart changes nothing.

use std::time::Duration;

use hexcab_pg::{PgError, named};
use hexcab_types::{EventId, Timestamp};
use uuid::Uuid;

use super::{Store, record::EventNews};
use crate::consumer::CONSUMER;

/// How long an event waits at most. The event of its trip was in Kafka before it, so it takes
/// longer only if that one is a dead letter, or if reading it was held up. Its message is then sent
/// without the other.
pub const WAIT_MAX: Duration = Duration::from_secs(600);
/// How long an event waits at most if the event of its trip is from before the first start of
/// notification. Kafka may have deleted that one.
const WAIT_FOR_EARLIER_MAX: Duration = Duration::from_secs(60);
/// How many trips one statement looks up at most.
const TRIPS_AT_ONCE: i64 = 256;

/// An event of a payment that a rider gets a message about.
#[derive(Debug, Clone, PartialEq)]
pub struct PaymentNews<'a> {
    /// What must be recorded.
    pub event: EventNews<'a>,
    /// The event of the trip that must be recorded before, if it is known.
    pub trip_event: Option<EventId>,
    pub rider: String,
    pub payload: &'a [u8],
}

/// An event that waits, or has waited.
#[derive(Debug, Clone, PartialEq, Eq, sqlx::FromRow)]
pub struct EarlyEvent {
    pub event_id: Uuid,
    pub trip_id: Uuid,
    pub kind: String,
    pub subject: String,
    pub payload: Vec<u8>,
    /// Whether the event of the trip is recorded.
    pub follows_trip: bool,
    /// Whether it has waited for [`WAIT_MAX`].
    pub is_overdue: bool,
}

/// Whether the event `e.trip_event` must still be recorded. `$1` is this consumer. The inbox has
/// forgotten old events.
macro_rules! is_missing {
    () => {
        "(e.trip_event >= (SELECT kept_from FROM bus_tables WHERE name = 'inbox')
          AND NOT EXISTS (SELECT FROM inbox i WHERE i.consumer = $1 AND i.event_id = e.trip_event)) IS TRUE"
    };
}

impl Store {
    /// Returns for each event whether it must wait: for the event of its trip, or for an earlier
    /// event that waits for it.
    pub async fn must_wait(&self, events: &[PaymentNews<'_>]) -> Result<Vec<bool>, PgError> {
        let trips: Vec<Uuid> = events.iter().map(PaymentNews::trip).collect();
        let after: Vec<Option<Uuid>> = events
            .iter()
            .map(|event| event.trip_event)
            .map(|event| event.map(EventId::uuid))
            .collect();
        let waits = sqlx::query_scalar(concat!(
            "SELECT EXISTS (SELECT FROM early_events w WHERE w.trip_id = e.trip_id) OR ",
            is_missing!(),
            " FROM unnest($2::uuid[], $3::uuid[]) WITH ORDINALITY AS e (trip_id, trip_event, position) ORDER BY position"
        )).bind(CONSUMER).bind(trips).bind(after);
        Ok(waits.fetch_all(self.pg.pool()).await?)
    }

    /// Stores events in their order until the events of their trips are recorded. One that is
    /// stored already stays as it is. `now` is the machine's time.
    pub async fn keep_for_later(
        &self,
        events: &[PaymentNews<'_>],
        now: Timestamp,
    ) -> Result<(), PgError> {
        let ids: Vec<Uuid> = events.iter().map(|event| event.event.event_id).collect();
        let trips: Vec<Uuid> = events.iter().map(PaymentNews::trip).collect();
        let after: Vec<Option<Uuid>> = events
            .iter()
            .map(|event| event.trip_event)
            .map(|event| event.map(EventId::uuid))
            .collect();
        let riders: Vec<&str> = events.iter().map(|event| &*event.rider).collect();
        let kinds: Vec<&str> = events.iter().map(|event| event.event.kind).collect();
        let subjects: Vec<&str> = events.iter().map(|event| event.event.subject).collect();
        let payloads: Vec<&[u8]> = events.iter().map(|event| event.payload).collect();
        self.pg
            .single_statement("notification.keep_for_later", || {
                named!(
                    query,
                    "INSERT INTO early_events (event_id, trip_id, trip_event, user_name, kind, subject, payload, until_time) \
                     SELECT event_id, trip_id, trip_event, user_name, kind, subject, payload, CASE WHEN trip_event < \
                            (SELECT bus_id_at(installed_on) FROM _sqlx_migrations WHERE version = 1) \
                            THEN $until_if_earlier ELSE $until END \
                     FROM unnest($ids::uuid[], $trips::uuid[], $after::uuid[], $riders::text[], \
                                 $kinds::text[], $subjects::text[], $payloads::bytea[]) \
                          WITH ORDINALITY \
                          AS e (event_id, trip_id, trip_event, user_name, kind, subject, payload, position) \
                     ORDER BY position ON CONFLICT DO NOTHING",
                    ids = &ids,
                    trips = &trips,
                    after = &after,
                    riders = &riders,
                    kinds = &kinds,
                    subjects = &subjects,
                    payloads = &payloads,
                    until = now + WAIT_MAX,
                    until_if_earlier = now + WAIT_FOR_EARLIER_MAX,
                )
            })
            .await?;
        Ok(())
    }

    /// Returns the stored events of these trips that can be recorded, in their order. `now` is the
    /// machine's time.
    pub async fn ready_early_events(
        &self,
        trips: &[Uuid],
        now: Timestamp,
    ) -> Result<Vec<EarlyEvent>, PgError> {
        // Few trips have such events, and planning the query below takes far longer than this one.
        let any =
            sqlx::query_scalar("SELECT EXISTS (SELECT FROM early_events WHERE trip_id = ANY ($1))");
        let has_events: bool = any.bind(trips).fetch_one(self.pg.pool()).await?;
        if !has_events {
            return Ok(Vec::new());
        }
        let stored = sqlx::query_as(concat!(
            "SELECT event_id, trip_id, kind, subject, payload, until_time <= $3 AS is_overdue, NOT ",
            is_missing!(),
            " AS follows_trip FROM early_events e WHERE trip_id = ANY ($2) ORDER BY position"
        )).bind(CONSUMER).bind(trips).bind(now);
        let mut stored: Vec<EarlyEvent> = stored.fetch_all(self.pg.pool()).await?;
        let mut waiting = Vec::new();
        stored.retain(|event| {
            if !event.follows_trip && !event.is_overdue {
                waiting.push(event.trip_id);
            }
            // Events behind one that waits are held back too, so that a trip keeps its order.
            !waiting.contains(&event.trip_id)
        });
        Ok(stored)
    }

    pub async fn delete_early_events(&self, events: &[EarlyEvent]) -> Result<(), PgError> {
        let ids: Vec<Uuid> = events.iter().map(|event| event.event_id).collect();
        self.pg
            .single_statement("notification.delete_early_events", || {
                sqlx::query("DELETE FROM early_events WHERE event_id = ANY ($1)").bind(&ids)
            })
            .await?;
        Ok(())
    }

    /// Returns trips with an event that has waited for [`WAIT_MAX`]. `now` is the machine's time.
    pub async fn trips_with_overdue_events(&self, now: Timestamp) -> Result<Vec<Uuid>, PgError> {
        let overdue =
            "SELECT trip_id FROM early_events WHERE until_time <= $1 ORDER BY until_time LIMIT $2";
        let trips = sqlx::query_scalar(overdue).bind(now).bind(TRIPS_AT_ONCE);
        Ok(trips.fetch_all(self.pg.pool()).await?)
    }
}

impl PaymentNews<'_> {
    pub fn trip(&self) -> Uuid {
        self.event.news.trip.uuid()
    }
}
