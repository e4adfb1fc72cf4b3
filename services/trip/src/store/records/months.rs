//! Moves trips that have ended, with their events, into tables by month (ADR 34).
//!
//! These tables inherit from `trips` and `trip_events`, so a query finds a trip in any of them.
//! Each month adds a lookup, so frequent queries for open trips say `ONLY trips`.

use chrono::TimeDelta;

use crate::store::{ExecuteError, TripStore};

/// Time after its end in which a trip is still read often: for ratings, objections and reports.
const MOVE_AFTER: TimeDelta = TimeDelta::days(30);
/// How many trips move in one transaction. New events are not published while it runs.
const TRIPS_AT_ONCE: i32 = 100;

impl TripStore {
    /// Moves some trips, and returns how many. For a new month it first creates the tables, and
    /// moves nothing for 30 s.
    pub async fn move_ended_trips(&self) -> Result<i32, ExecuteError> {
        let moved = sqlx::query_scalar("SELECT move_ended_trips($1, $2)")
            .bind(self.clock.now() - MOVE_AFTER)
            .bind(TRIPS_AT_ONCE)
            .fetch_one(self.pg.pool())
            .await?;
        Ok(moved)
    }
}
