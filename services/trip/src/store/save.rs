//! Writes a change: the trip's row, its event, the outbox row and the result of the request, in one
//! statement.
//!
//! There are two ways. [`insert`] and [`update`] run in a transaction that has claimed the request
//! and read the trip. [`insert_and_claim`] and [`update_and_claim`] are a transaction of their own,
//! based on a cached trip.
//!
//! A statement changes a row only if it still has the version that was read; otherwise it writes
//! nothing. Each value is one parameter, so that the benchmark can send the same statement with
//! pgbench.
//!
//! The path of a single statement is finished. Its speed is a headline figure in
//! docs/reference/benchmarks.md. Change it only to correct a fault, and run `./dev bench trip` before and
//! after.

use std::sync::LazyLock;

use hexcab_bus::topic;
use hexcab_pg::{
    parameters,
    statement::{Parameters, PgQuery, Statement},
};
use hexcab_types::{EventId, RequestKey};
use sqlx::{PgConnection, Row as _, postgres::PgRow};
use uuid::Uuid;

use super::{
    EncodedEvent, ExecuteError,
    row::{OrderColumns, StateColumns},
};
use crate::domain::{Event, Trip};

/// The physical location of a row (its `ctid`). Finding the row by it needs no index. An index scan
/// would take a predicate lock on the index page, and SERIALIZABLE transactions that write to the
/// same page would conflict.
pub type RowLocation = String;

/// The value of the event header `ce_source`.
const SOURCE: &str = "trip";

/// A change of one trip, ready for writing.
pub struct Change<'a> {
    pub after: &'a Trip,
    pub event: &'a Event,
    pub encoded: EncodedEvent,
    pub event_id: EventId,
    /// The request whose result this is.
    pub key: Option<&'a RequestKey>,
    /// The trace context of the event.
    pub traceparent: Option<String>,
}

parameters! {
    /// The id of the trip, its event and the outbox row.
    pub struct EventValues {
        id: Uuid,
        event_id: Uuid,
        payload: Vec<u8>,
        topic: &'static str,
        partition_key: String,
        event_type: String,
        source: &'static str,
        event_traceparent: Option<String>,
    }
}

parameters! {
    /// The request that was claimed earlier in the transaction, if there is one.
    pub struct ClaimedRequest {
        request_id: Option<Uuid>,
    }
}

parameters! {
    /// The request that the statement claims.
    pub struct NewRequest {
        request_id: Uuid,
        body_hash: Vec<u8>,
    }
}

parameters! {
    pub struct CachedLocation {
        row_location: RowLocation,
    }
}

type ChangeValues = (StateColumns, EventValues);

static INSERT: LazyLock<Statement<(ChangeValues, OrderColumns, ClaimedRequest)>> =
    LazyLock::new(|| insert_statement(ANSWER_CLAIMED_REQUEST));
static UPDATE: LazyLock<Statement<(ChangeValues, ClaimedRequest)>> =
    LazyLock::new(|| update_statement(&[], "", ANSWER_CLAIMED_REQUEST));
/// For the few events that change the order.
static UPDATE_ORDER: LazyLock<Statement<(ChangeValues, OrderColumns, ClaimedRequest)>> =
    LazyLock::new(|| update_statement(&OrderColumns::names(), "", ANSWER_CLAIMED_REQUEST));
static INSERT_AND_CLAIM: LazyLock<Statement<(ChangeValues, OrderColumns, NewRequest)>> =
    LazyLock::new(|| insert_statement(CLAIM_AND_ANSWER_REQUEST));
static UPDATE_AND_CLAIM: LazyLock<Statement<(ChangeValues, CachedLocation, NewRequest)>> =
    LazyLock::new(|| {
        update_statement(
            &[],
            " AND ctid = $row_location::text::tid",
            CLAIM_AND_ANSWER_REQUEST,
        )
    });

const ANSWER_CLAIMED_REQUEST: &str =
    "UPDATE requests r SET trip = c.id, version = c.version FROM changed c
        WHERE r.request_id = $request_id::uuid";
const CLAIM_AND_ANSWER_REQUEST: &str =
    "INSERT INTO requests (request_id, body_hash, asked_at, trip, version)
        SELECT $request_id::uuid, $body_hash::bytea, updated_at, id, version FROM changed";

fn insert_statement<P: Parameters>(answer: &str) -> Statement<P> {
    let columns = [vec!["id"], OrderColumns::names(), StateColumns::names()].concat();
    let names = columns.join(", ");
    let values = columns.join(", $");
    statement(
        &format!("INSERT INTO trips ({names}) VALUES (${values})"),
        answer,
    )
}

fn update_statement<P: Parameters>(order: &[&str], location: &str, answer: &str) -> Statement<P> {
    let columns = [StateColumns::names().as_slice(), order].concat();
    let assignments: Vec<String> = columns
        .iter()
        .map(|name| format!("{name} = ${name}"))
        .collect();
    // A `ctid` alone is not enough, because Postgres gives the place of a dead row to another one.
    statement(
        &format!(
            "UPDATE ONLY trips SET {}, changes_hands = false
        WHERE id = $id AND version = $version::bigint - 1{location}",
            assignments.join(", ")
        ),
        answer,
    )
}

/// A statement that executes `change` on the trip's row. If that changes a row, it also inserts the
/// event and the outbox row, and executes `answer`, which stores the result of the request.
fn statement<P: Parameters>(change: &str, answer: &str) -> Statement<P> {
    Statement::new(&format!(
        "WITH changed AS (
        {change}
        RETURNING id, version, last_event, updated_at, ctid::text AS row_location),
    new_event AS (
        INSERT INTO trip_events (trip, version, kind, occurred_at, event, payload)
        SELECT id, version, last_event, updated_at, $event_id::uuid, $payload::bytea FROM changed
        RETURNING trip, occurred_at, event, payload),
    outbox_row AS (
        INSERT INTO outbox (event_id, topic, key, kind, source, subject, occur_time, traceparent, payload)
        SELECT event, $topic::text, $partition_key::text, $event_type::text, $source::text, 'trips/' || trip, occurred_at,
               $event_traceparent::text, payload
        FROM new_event),
    stored_result AS (
        {answer})
    SELECT row_location FROM changed"
    ))
}

pub async fn insert(
    conn: &mut PgConnection,
    change: &Change<'_>,
) -> Result<RowLocation, ExecuteError> {
    let order = OrderColumns::new(change.after);
    let row = INSERT
        .query((change.values(), order, change.claimed_request()))
        .fetch_one(conn)
        .await?;
    row_location(&row)
}

/// Updates a trip if its row still has the previous version.
pub async fn update(
    conn: &mut PgConnection,
    change: &Change<'_>,
) -> Result<RowLocation, ExecuteError> {
    let values = change.values();
    let request = change.claimed_request();
    let query = if change.event.changes_order() {
        UPDATE_ORDER.query((values, OrderColumns::new(change.after), request))
    } else {
        UPDATE.query((values, request))
    };
    let row = query.fetch_optional(conn).await?;
    row_location(&row.ok_or(ExecuteError::VersionConflict)?)
}

/// Detaches the drivers from these trips. Each trip must get a new driver in the same transaction.
pub async fn detach_drivers(conn: &mut PgConnection, trips: &[&Trip]) -> Result<(), ExecuteError> {
    let ids: Vec<Uuid> = trips.iter().map(|trip| trip.id.uuid()).collect();
    let versions: Vec<i64> = trips.iter().map(|trip| trip.version).collect();
    let gone = sqlx::query(
        "UPDATE ONLY trips t SET changes_hands = true FROM unnest($1::uuid[], $2::bigint[]) AS it (id, version)
         WHERE t.id = it.id AND t.version = it.version",
    )
    .bind(ids)
    .bind(versions)
    .execute(conn)
    .await?;
    if gone.rows_affected() == trips.len() as u64 {
        Ok(())
    } else {
        Err(ExecuteError::VersionConflict)
    }
}

/// The statement that inserts a new trip and claims the request.
pub fn insert_and_claim(change: &Change<'_>, key: &RequestKey) -> PgQuery {
    let order = OrderColumns::new(change.after);
    INSERT_AND_CLAIM.query((change.values(), order, NewRequest::new(key)))
}

/// The statement that updates a trip and claims the request. It returns no row if the trip has
/// another version or location.
pub fn update_and_claim(change: &Change<'_>, key: &RequestKey, location: &str) -> PgQuery {
    let location = CachedLocation {
        row_location: location.to_owned(),
    };
    UPDATE_AND_CLAIM.query((change.values(), location, NewRequest::new(key)))
}

pub fn row_location(row: &PgRow) -> Result<RowLocation, ExecuteError> {
    Ok(row.try_get("row_location")?)
}

impl Change<'_> {
    fn values(&self) -> ChangeValues {
        let event = EventValues {
            id: self.after.id.uuid(),
            event_id: self.event_id.uuid(),
            payload: self.encoded.payload.clone(),
            topic: topic::TRIP,
            partition_key: self.after.order.city.as_str().to_owned(),
            event_type: self.encoded.kind.clone(),
            source: SOURCE,
            event_traceparent: self.traceparent.clone(),
        };
        (StateColumns::new(self.after, self.event), event)
    }

    fn claimed_request(&self) -> ClaimedRequest {
        ClaimedRequest {
            request_id: self.key.map(|key| key.id.uuid()),
        }
    }
}

impl NewRequest {
    fn new(key: &RequestKey) -> Self {
        Self {
            request_id: key.id.uuid(),
            body_hash: key.body_hash.to_vec(),
        }
    }
}
