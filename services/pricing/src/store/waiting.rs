//! The trips whose riders wait for a car, for the surge rule `pickup_time`.
//!
//! The events of a trip arrive in order, even if they are redelivered. So these statements
//! need no inbox.

use std::collections::HashSet;

use chrono::TimeDelta;
use hexcab_cities::SurgeRules;
use hexcab_pg::PgError;
use hexcab_types::{CityId, Timestamp, TripId};
use uuid::Uuid;

use super::{RequestedTrip, Store, column, surge::cell_from_column};
use crate::domain::surge::{
    Counts,
    pickup_time::{WAITING_AFTER, comes_in_time},
};

/// A wait counts no longer, in case the event of its end is lost.
const WAIT_MAX: TimeDelta = TimeDelta::minutes(30);

impl Store {
    pub(crate) async fn start_wait(
        &self,
        request: &RequestedTrip,
        since: Timestamp,
    ) -> Result<(), PgError> {
        self.pg
            .single_statement("pricing.start_wait", || {
                sqlx::query(
                    "INSERT INTO waiting_trips (trip_id, city, cell, start_time, rider) VALUES ($1, $2, $3, $4, $5) \
                     ON CONFLICT (trip_id) DO UPDATE SET cell = $3, start_time = $4",
                )
                .bind(request.trip.uuid())
                .bind(request.city.as_str())
                .bind(column(request.cell))
                .bind(since)
.bind(request.rider.uuid())
            })
            .await?;
        Ok(())
    }

    pub(crate) async fn end_wait(&self, trip: TripId) -> Result<(), PgError> {
        self.pg
            .single_statement("pricing.end_wait", || {
                sqlx::query("DELETE FROM waiting_trips WHERE trip_id = $1").bind(trip.uuid())
            })
            .await?;
        Ok(())
    }

    /// `None` if the trip has lost its driver.
    pub(crate) async fn expect_car(
        &self,
        trip: TripId,
        at: Option<Timestamp>,
    ) -> Result<(), PgError> {
        self.pg
            .single_statement("pricing.expect_car", || {
                sqlx::query("UPDATE waiting_trips SET arrive_time = $2 WHERE trip_id = $1")
                    .bind(trip.uuid())
                    .bind(at)
            })
            .await?;
        Ok(())
    }

    /// The riders per cell who have waited for [`WAITING_AFTER`], and have no car or a late one.
    /// Each counts once, however many cabs they have ordered. Deletes waits that never ended.
    pub(crate) async fn waiting_riders(
        &self,
        city: &CityId,
        rules: &SurgeRules,
        now: Timestamp,
    ) -> Result<Counts, PgError> {
        let rows: Vec<(Uuid, Uuid, i64, Timestamp, Option<Timestamp>)> = sqlx::query_as(
            "SELECT trip_id, coalesce(rider, trip_id), cell, start_time, arrive_time FROM waiting_trips \
             WHERE city = $1 AND start_time <= $2 ORDER BY start_time",
        )
        .bind(city.as_str())
        .bind(now - WAITING_AFTER)
        .fetch_all(self.pg.pool())
        .await?;
        let mut counted = HashSet::new();
        let mut riders = Counts::new();
        for (trip, rider, cell, since, arrives_at) in rows {
            let has_car = arrives_at.is_some_and(|at| comes_in_time(rules, at.max(now) - since));
            if now - since > WAIT_MAX {
                self.end_wait(trip.into()).await?;
            } else if !has_car && counted.insert(rider) {
                *riders.entry(cell_from_column(cell)?).or_default() += 1;
            }
        }
        Ok(riders)
    }
}
