//! The stored results of requests, so that a repeated request gets the same answer (I6).
//!
//! A result is either a refusal or a version of the trip. The event of that version has the trip as
//! it was. Events are kept forever, so their format only grows.

use hexcab_types::{RequestKey, Timestamp, TripId};
use sqlx::PgConnection;

use super::{CommandResult, ExecuteError, fetch, postgres::TransactionResult};
use crate::domain::{Refusal, Trip};

pub use hexcab_pg::requests::{claim, claim_error, store_refusal};

#[expect(
    clippy::large_enum_variant,
    reason = "each caller matches it immediately"
)]
pub enum Claim {
    New(Trip),
    /// The request has this stored result.
    Repeated(TransactionResult),
}

/// Claims a request to an existing trip, and reads the trip.
pub async fn claim_trip(
    conn: &mut PgConnection,
    key: &RequestKey,
    id: TripId,
    now: Timestamp,
) -> Result<Claim, ExecuteError> {
    let (claimed, trip) = fetch::claim_and_fetch(conn, key, id, now).await?;
    if claimed {
        return trip.map(Claim::New).ok_or(ExecuteError::NoSuchTrip);
    }
    let result = replay(conn, key).await?;
    Ok(Claim::Repeated(result.map(|result| (result, None))))
}

/// Returns the stored result of a request that was claimed before.
pub async fn replay(
    conn: &mut PgConnection,
    key: &RequestKey,
) -> Result<Result<CommandResult, Refusal>, ExecuteError> {
    let query = "SELECT r.body_hash, r.refusal, e.payload FROM requests r
         LEFT JOIN trip_events e ON e.trip = r.trip AND e.version = r.version WHERE r.request_id = $1";
    let result = hexcab_pg::requests::replay(conn, key, query, Refusal::from_reason).await?;
    Ok(result.map(CommandResult::Replayed))
}
