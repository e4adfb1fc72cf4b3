//! Stores how riders rate their trips. A rating changes nothing about the trip, so it is no event.

use chrono::TimeDelta;
use hexcab_types::{DriverId, RiderId, TripId};

use crate::store::{ExecuteError, TripStore};

/// How long after the end of a trip it can be rated.
const OPEN_FOR: TimeDelta = TimeDelta::days(7);
/// Number of ratings in the average of a driver.
const AVERAGE_OF: i64 = 100;

#[derive(Debug, Clone, Copy, PartialEq)]
pub struct DriverRating {
    /// The average; 0 without a rating.
    pub average: f64,
    pub count: i64,
}

impl TripStore {
    /// Saves a rating, and returns whether the rider can rate the trip now. A later rating replaces
    /// it. One star blocks the driver for this rider, until a better rating replaces it.
    pub async fn rate(
        &self,
        trip: TripId,
        rider: RiderId,
        stars: i16,
    ) -> Result<bool, ExecuteError> {
        let now = self.clock.now();
        // All parts of one statement see the ratings as they were before it.
        let is_saved = sqlx::query_scalar(
            "WITH saved AS (
                 INSERT INTO trip_ratings (trip, driver, stars, rated_at)
                 SELECT id, driver, $3, $4 FROM trips WHERE id = $1 AND rider = $2 AND state = 'COMPLETED' AND ended_at > $5
                 ON CONFLICT (trip) DO UPDATE SET stars = excluded.stars, rated_at = excluded.rated_at
                 RETURNING driver, stars),
             blocked AS (
                 INSERT INTO blocks (rider, driver, blocked_by, trip, created_at)
                 SELECT $2, driver, 'RIDER', $1, $4 FROM saved WHERE stars = 1
                 ON CONFLICT DO NOTHING),
             unblocked AS (
                 DELETE FROM blocks USING saved, trip_ratings former
                 WHERE (blocks.rider, blocks.driver, blocks.blocked_by, blocks.trip) = ($2, saved.driver, 'RIDER', $1)
                   AND former.trip = $1 AND former.stars = 1 AND saved.stars > 1)
             SELECT EXISTS (SELECT FROM saved)",
        )
        .bind(trip.uuid())
        .bind(rider.uuid())
        .bind(stars)
        .bind(now)
        .bind(now - OPEN_FOR)
        .fetch_one(self.pg.pool())
        .await?;
        Ok(is_saved)
    }

    pub async fn rating_of_trip(&self, trip: TripId) -> Result<Option<i16>, ExecuteError> {
        Ok(
            sqlx::query_scalar("SELECT stars FROM trip_ratings WHERE trip = $1")
                .bind(trip.uuid())
                .fetch_optional(self.pg.pool())
                .await?,
        )
    }

    pub async fn rating_of_driver(&self, driver: DriverId) -> Result<DriverRating, ExecuteError> {
        let (average, count) = sqlx::query_as(
            "SELECT coalesce(avg(stars), 0)::float8, count(*) FROM (
                 SELECT stars FROM trip_ratings WHERE driver = $1 ORDER BY rated_at DESC LIMIT $2
             ) AS newest",
        )
        .bind(driver.uuid())
        .bind(AVERAGE_OF)
        .fetch_one(self.pg.pool())
        .await?;
        Ok(DriverRating { average, count })
    }
}
