//! Counts the trips of a rider for their limit, one transaction at a time.
//!
//! Each transaction writes the rider's row in `rider_locks` before it counts. An order then runs
//! as READ COMMITTED, so it waits for the previous one and sees its trips. As SERIALIZABLE, a long
//! series that has read the index of active trips would conflict with every other ride of the city.
//! A move or a call stays SERIALIZABLE, and is retried if the row has changed since its snapshot.

use hexcab_types::{CityId, ProductId, RiderId, Timestamp};
use sqlx::PgConnection;
use uuid::Uuid;

use super::{ExecuteError, command_batch::Changes, postgres::TripStore, requests};
use crate::domain::{
    Refusal, Trip, TripLimits,
    order::trip_limit::{CountedTrip, Search},
};

impl TripStore {
    /// Returns `None` if this service does not serve the city and product.
    pub fn trip_limits(&self, city: &CityId, product: &ProductId) -> Option<TripLimits> {
        self.rules(city, product).ok().map(|rules| rules.limits)
    }

    /// Checks the trip that results from a move or a call.
    pub(super) fn within_limit(
        &self,
        changes: Changes,
        counted: &[CountedTrip],
        is_by_operator: bool,
        now: Timestamp,
    ) -> Result<Changes, Refusal> {
        if let Some((after, _)) = changes.last() {
            self.check_limit(after, counted, is_by_operator, now)?;
        }
        Ok(changes)
    }

    pub(super) fn check_limit(
        &self,
        trip: &Trip,
        counted: &[CountedTrip],
        is_by_operator: bool,
        now: Timestamp,
    ) -> Result<(), Refusal> {
        let limits = self.rules_of(trip)?.limits;
        let limit = limits.for_order(&trip.order, is_by_operator);
        limit.check(trip, counted, now)
    }
}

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
