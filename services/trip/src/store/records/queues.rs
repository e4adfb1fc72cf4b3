//! Stores the queues of drivers at ranks and airports. Dispatch decides about them, and reads them
//! when it takes over a city.

use hexcab_types::{CityId, DriverId, Timestamp};
use uuid::Uuid;

use crate::store::{ExecuteError, TripStore};

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StoredPlace {
    /// The id of the queue in the city's rules.
    pub queue: String,
    pub driver: DriverId,
    /// When the driver joined. This decides the order.
    pub joined_at: Timestamp,
    /// When the driver was last in the zone.
    pub seen_at: Timestamp,
    /// When the driver left for a ride.
    pub ride_at: Option<Timestamp>,
}

impl TripStore {
    /// Replaces the queues of a city, unless newer ones are stored. Those come from a dispatcher
    /// that has taken over the city.
    pub async fn save_queues(
        &self,
        city: &CityId,
        saved_at: Timestamp,
        places: Vec<StoredPlace>,
    ) -> Result<(), ExecuteError> {
        let places = &places;
        self.pg
            .idempotent("trip.save_queues", |mut tx| async move {
                let newest = sqlx::query(
                    "INSERT INTO queues_saved AS known (city, saved_at) VALUES ($1, $2)
                     ON CONFLICT (city) DO UPDATE SET saved_at = excluded.saved_at WHERE known.saved_at <= excluded.saved_at",
                )
                .bind(city.as_str())
                .bind(saved_at)
                .execute(&mut *tx)
                .await?;
                if newest.rows_affected() == 0 {
                    return Ok(());
                }
                sqlx::query("DELETE FROM queue_places WHERE city = $1")
                    .bind(city.as_str())
                    .execute(&mut *tx)
                    .await?;
                let column = |value: fn(&StoredPlace) -> Timestamp| -> Vec<Timestamp> {
                    places.iter().map(value).collect()
                };
                sqlx::query(
                    "INSERT INTO queue_places (city, queue, driver, joined_at, seen_at, ride_at)
                     SELECT $1, * FROM unnest($2::text[], $3::uuid[], $4::timestamptz[], $5::timestamptz[], $6::timestamptz[])
                     ON CONFLICT DO NOTHING",
                )
                .bind(city.as_str())
                .bind(places.iter().map(|place| place.queue.clone()).collect::<Vec<String>>())
                .bind(places.iter().map(|place| place.driver.uuid()).collect::<Vec<Uuid>>())
                .bind(column(|place| place.joined_at))
                .bind(column(|place| place.seen_at))
                .bind(places.iter().map(|place| place.ride_at).collect::<Vec<_>>())
                .execute(&mut *tx)
                .await?;
                Ok(())
            })
            .await
    }

    /// The stored queues of a city, each in the order of joining.
    pub async fn queues(&self, city: &CityId) -> Result<Vec<StoredPlace>, ExecuteError> {
        let rows: Vec<(String, Uuid, Timestamp, Timestamp, Option<Timestamp>)> = sqlx::query_as(
            "SELECT queue, driver, joined_at, seen_at, ride_at FROM queue_places WHERE city = $1
             ORDER BY queue, joined_at, driver",
        )
        .bind(city.as_str())
        .fetch_all(self.pg.pool())
        .await?;
        let place =
            |(queue, driver, joined_at, seen_at, ride_at): (String, Uuid, _, _, _)| StoredPlace {
                queue,
                driver: driver.into(),
                joined_at,
                seen_at,
                ride_at,
            };
        Ok(rows.into_iter().map(place).collect())
    }
}
