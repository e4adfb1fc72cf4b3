//! The trips whose riders wait for a car, for the surge rule `pickup_time`.
//!
//! The events of a trip arrive in order, even if they are redelivered. So these statements
//! need no inbox.

use chrono::TimeDelta;
use hexcab_pg::PgError;
use hexcab_types::{CityId, Timestamp, TripId};
use uuid::Uuid;

use super::{RequestedTrip, Store, column, surge::cell_from_column};
use crate::domain::surge::{Counts, pickup_time::WAITING_AFTER};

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
                    "INSERT INTO waiting_trips (trip_id, city, cell, start_time) VALUES ($1, $2, $3, $4) \
                     ON CONFLICT (trip_id) DO UPDATE SET cell = $3, start_time = $4",
                )
                .bind(request.trip.uuid())
                .bind(request.city.as_str())
                .bind(column(request.cell))
                .bind(since)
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

    /// The riders per cell who have waited for [`WAITING_AFTER`]. Deletes waits that never ended.
    pub(crate) async fn waiting_riders(
        &self,
        city: &CityId,
        now: Timestamp,
    ) -> Result<Counts, PgError> {
        let rows: Vec<(Uuid, i64, Timestamp)> =
            sqlx::query_as("SELECT trip_id, cell, start_time FROM waiting_trips WHERE city = $1 AND start_time <= $2")
                .bind(city.as_str())
                .bind(now - WAITING_AFTER)
                .fetch_all(self.pg.pool())
                .await?;
        let mut riders = Counts::new();
        for (trip, cell, since) in rows {
            if now - since > WAIT_MAX {
                self.end_wait(trip.into()).await?;
            } else {
                *riders.entry(cell_from_column(cell)?).or_default() += 1;
            }
        }
        Ok(riders)
    }
}
