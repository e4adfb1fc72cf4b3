//! The trips whose riders wait for a car, for the surge rule `pickup_time`.
//!
//! The events of a trip arrive in order, even if they are redelivered. So these statements
//! need no inbox.

use std::collections::{BTreeMap, BTreeSet, HashSet};

use chrono::TimeDelta;
use hexcab_cities::SurgeRules;
use hexcab_market::surge::{
    Counts,
    pickup_time::{WAITING_AFTER, comes_in_time},
};
use hexcab_pg::{PgError, column as values};
use hexcab_types::{CityId, Timestamp, TripId};
use uuid::Uuid;

use super::{RequestedTrip, Store, column, surge::cell_from_column};

/// A wait counts no longer, in case the event of its end is lost.
const WAIT_MAX: TimeDelta = TimeDelta::minutes(30);

pub(crate) struct StartedWait {
    pub request: RequestedTrip,
    pub since: Timestamp,
}

/// What a sequence of events changes in the end. It is stored in the order of the fields.
#[derive(Default)]
pub(crate) struct WaitChanges {
    ended: BTreeSet<TripId>,
    started: BTreeMap<TripId, StartedWait>,
    arrivals: BTreeMap<TripId, Option<Timestamp>>,
}

impl WaitChanges {
    pub fn start(&mut self, wait: StartedWait) {
        self.started.insert(wait.request.trip, wait);
    }

    /// `None` if the trip has lost its driver.
    pub fn expect_car(&mut self, trip: TripId, at: Option<Timestamp>) {
        self.arrivals.insert(trip, at);
    }

    pub fn end(&mut self, trip: TripId) {
        self.started.remove(&trip);
        self.arrivals.remove(&trip);
        self.ended.insert(trip);
    }
}

impl Store {
    pub(crate) async fn change_waits(&self, changes: &WaitChanges) -> Result<(), PgError> {
        if !changes.ended.is_empty() {
            self.end_waits(&changes.ended).await?;
        }
        if !changes.started.is_empty() {
            self.start_waits(&Vec::from_iter(changes.started.values()))
                .await?;
        }
        if !changes.arrivals.is_empty() {
            self.expect_cars(&Vec::from_iter(&changes.arrivals)).await?;
        }
        Ok(())
    }

    async fn start_waits(&self, waits: &[&StartedWait]) -> Result<(), PgError> {
        self.pg
            .single_statement("pricing.start_wait", || {
                sqlx::query(
                    "INSERT INTO waiting_trips (trip_id, city, cell, start_time, rider) \
                     SELECT * FROM unnest($1::uuid[], $2::text[], $3::bigint[], $4::timestamptz[], $5::uuid[]) \
                     ON CONFLICT (trip_id) DO UPDATE SET cell = excluded.cell, start_time = excluded.start_time",
                )
                .bind(values(waits, |wait| wait.request.trip.uuid()))
                .bind(values(waits, |wait| wait.request.city.as_str()))
                .bind(values(waits, |wait| column(wait.request.cell)))
                .bind(values(waits, |wait| wait.since))
                .bind(values(waits, |wait| wait.request.rider.uuid()))
            })
            .await?;
        Ok(())
    }

    async fn end_waits(&self, trips: &BTreeSet<TripId>) -> Result<(), PgError> {
        let trips: Vec<Uuid> = trips.iter().map(|trip| trip.uuid()).collect();
        self.pg
            .single_statement("pricing.end_wait", || {
                sqlx::query("DELETE FROM waiting_trips WHERE trip_id = ANY($1)").bind(&trips)
            })
            .await?;
        Ok(())
    }

    async fn expect_cars(&self, arrivals: &[(&TripId, &Option<Timestamp>)]) -> Result<(), PgError> {
        self.pg
            .single_statement("pricing.expect_car", || {
                sqlx::query(
                    "UPDATE waiting_trips SET arrive_time = ($2::timestamptz[])[array_position($1, trip_id)] \
                     WHERE trip_id = ANY($1)",
                )
                .bind(values(arrivals, |(trip, _)| trip.uuid()))
                .bind(values(arrivals, |(_, at)| **at))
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
        let mut lost = WaitChanges::default();
        for (trip, rider, cell, since, arrives_at) in rows {
            let has_car = arrives_at.is_some_and(|at| comes_in_time(rules, at.max(now) - since));
            if now - since > WAIT_MAX {
                lost.end(trip.into());
            } else if !has_car && counted.insert(rider) {
                *riders.entry(cell_from_column(cell)?).or_default() += 1;
            }
        }
        self.change_waits(&lost).await?;
        Ok(riders)
    }
}
