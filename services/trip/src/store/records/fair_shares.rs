//! Stores the drivers' fair shares for dispatch, in one row for each city.

use hexcab_types::{CityId, Timestamp};
use uuid::Uuid;

use crate::store::{ExecuteError, TripStore};

#[derive(Debug, sqlx::FromRow)]
pub(crate) struct StoredShares {
    pub saved_at: Timestamp,
    pub drivers: Vec<Uuid>,
    /// In the order of the drivers.
    pub deficits: Vec<f32>,
}

impl TripStore {
    /// Keeps newer ones, which come from a dispatcher that has taken over the city.
    pub(crate) async fn save_fair_shares(
        &self,
        city: &CityId,
        shares: &StoredShares,
    ) -> Result<(), ExecuteError> {
        sqlx::query(
            "INSERT INTO fair_shares AS known (city, saved_at, drivers, deficits) VALUES ($1, $2, $3, $4)
             ON CONFLICT (city) DO UPDATE SET saved_at = $2, drivers = $3, deficits = $4 WHERE known.saved_at <= $2",
        )
        .bind(city.as_str())
        .bind(shares.saved_at)
        .bind(&shares.drivers)
        .bind(&shares.deficits)
        .execute(self.pg.pool())
        .await?;
        Ok(())
    }

    pub(crate) async fn fair_shares(
        &self,
        city: &CityId,
    ) -> Result<Option<StoredShares>, ExecuteError> {
        Ok(
            sqlx::query_as("SELECT saved_at, drivers, deficits FROM fair_shares WHERE city = $1")
                .bind(city.as_str())
                .fetch_optional(self.pg.pool())
                .await?,
        )
    }
}
