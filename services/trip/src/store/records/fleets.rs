//! Which drivers belong to partner fleets. A trigger (`note_trip_fleets`) notes which fleets may
//! see a trip, and which one drives it.

use hexcab_types::{DriverId, TripId, id::FleetId};

use crate::store::{ExecuteError, TripStore};

impl TripStore {
    /// Stores the fleet of a driver; `None` for the house. It counts for the trips that the driver
    /// accepts from now on.
    pub async fn move_driver(
        &self,
        driver: DriverId,
        fleet: Option<&FleetId>,
    ) -> Result<(), ExecuteError> {
        let moved =
            self.pg
                .single_statement("trip.move_driver", || match fleet {
                    Some(fleet) => sqlx::query(
                        "INSERT INTO driver_fleets (driver, fleet) VALUES ($1, $2) \
                 ON CONFLICT (driver) DO UPDATE SET fleet = excluded.fleet",
                    )
                    .bind(driver.uuid())
                    .bind(fleet.as_str()),
                    None => sqlx::query("DELETE FROM driver_fleets WHERE driver = $1")
                        .bind(driver.uuid()),
                });
        moved.await?;
        Ok(())
    }

    /// The partner fleet of the driver who has the trip, or had it until its end; `None` for the
    /// house.
    pub async fn carrier(&self, trip: TripId) -> Result<Option<FleetId>, ExecuteError> {
        let sql = "SELECT fleet FROM trip_fleets WHERE trip = $1 AND drives";
        let query = sqlx::query_scalar(sql).bind(trip.uuid());
        let fleet: Option<String> = query.fetch_optional(self.pg.pool()).await?;
        let fleet = fleet.map(FleetId::new).transpose();
        fleet.map_err(|error| ExecuteError::Unreadable(format!("the fleet of {trip}: {error}")))
    }
}
