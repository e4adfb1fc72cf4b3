//! Counts the trips of a rider for their limit, one transaction at a time.
//!
//! Each transaction writes the rider's row in `rider_locks` before it counts. An order then runs
//! as READ COMMITTED, so it waits for the previous one and sees its trips. As SERIALIZABLE, a long
//! series that has read the index of active trips would conflict with every other ride of the city.
//! A move or a call stays SERIALIZABLE, and is retried if the row has changed since its snapshot.

use hexcab_types::{CityId, RiderId, Timestamp};
use sqlx::PgConnection;
use uuid::Uuid;

use crate::{
    domain::order::trip_limit::{CountedTrip, Search},
    store::{ExecuteError, requests},
};

/// Locks the rider for new trips, and returns those that count. It must be the first call in its
/// transaction.
pub async fn begin_order(
    conn: &mut PgConnection,
    rider: RiderId,
) -> Result<Vec<CountedTrip>, ExecuteError> {
    sqlx::query("SET TRANSACTION ISOLATION LEVEL READ COMMITTED")
        .execute(&mut *conn)
        .await?;
    lock_and_count(conn, rider).await
}

/// Locks the rider until the end of the transaction, and returns their trips that have not ended.
pub async fn lock_and_count(
    conn: &mut PgConnection,
    rider: RiderId,
) -> Result<Vec<CountedTrip>, ExecuteError> {
    sqlx::query(
        "INSERT INTO rider_locks VALUES ($1) ON CONFLICT (rider) DO UPDATE SET rider = excluded.rider",
    )
    .bind(rider.uuid())
    .execute(&mut *conn)
    .await
    .map_err(requests::claim_error)?;
    // Each half has the condition of a partial index.
    let rows: Vec<(Uuid, String, bool, Option<Timestamp>)> = sqlx::query_as(
        "SELECT id, city, true, CASE WHEN NOT waits_for_call THEN activates_at END FROM ONLY trips
         WHERE rider = $1 AND state = 'SCHEDULED'
         UNION ALL
         SELECT id, city, false, NULL FROM ONLY trips
         WHERE rider = $1 AND state NOT IN ('SCHEDULED', 'COMPLETED', 'CANCELLED', 'EXPIRED')",
    )
    .bind(rider.uuid())
    .fetch_all(conn)
    .await?;
    let trips = rows.into_iter().map(|(id, city, is_booked, begins_at)| {
        let search = if is_booked {
            begins_at.map_or(Search::OnCall, Search::At)
        } else {
            Search::Begun
        };
        let city = CityId::new(city.as_str())
            .map_err(|_| ExecuteError::Unreadable(format!("the city of {id}")))?;
        Ok(CountedTrip {
            id: id.into(),
            city,
            search,
        })
    });
    trips.collect()
}
