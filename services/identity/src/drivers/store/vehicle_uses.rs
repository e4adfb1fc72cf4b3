//! Which drivers are online with which vehicle.
//!
//! A report writes only the driver's own row, and reads the vehicle's rows after that. So of two
//! drivers who go online at the same time, at least one sees the other.

use hexcab_pg::PgError;
use hexcab_types::{DriverId, Timestamp};
use sqlx::Row as _;
use uuid::Uuid;

use super::DriverStore;
use crate::drivers::domain::{
    vehicle::Plate,
    vehicle_use::{OFFLINE_AFTER, VehicleUse},
};

type Row = (Uuid, String, bool, Timestamp, Timestamp);

impl DriverStore {
    /// Stores a report. A driver who is still online with the same vehicle keeps the time at which
    /// they went online. Returns whether nobody else uses or has chosen the vehicle, so that the
    /// driver has it.
    pub async fn record_vehicle_use(&self, report: &VehicleUse) -> Result<bool, PgError> {
        let row = self.db.pg
            .single_statement("identity.record_vehicle_use", || {
                sqlx::query(
                    "INSERT INTO vehicle_uses AS u (account_id, plate, on_trip, online_time, report_time) \
                     VALUES ($1, $2, $3, $4, $5) ON CONFLICT (account_id) DO UPDATE SET plate = $2, on_trip = $3, \
                     online_time = CASE WHEN u.plate = $2 AND u.report_time > $6 THEN u.online_time ELSE $4 END, \
                     report_time = $5 \
                     RETURNING NOT EXISTS (SELECT FROM vehicle_uses o WHERE o.plate = $2 AND o.account_id <> $1) \
                     AND NOT EXISTS (SELECT FROM drivers d WHERE d.account_id <> $1 AND \
                     regexp_replace(vehicle_in_use, '[^A-Z0-9]', '', 'g') = regexp_replace($2, '[^A-Z0-9]', '', 'g'))",
                )
                .bind(report.driver.uuid())
                .bind(&report.plate)
                .bind(report.on_trip)
                .bind(report.online_at)
                .bind(report.reported_at)
                .bind(report.reported_at - OFFLINE_AFTER)
            })
            .await?;
        Ok(row.ok_or(sqlx::Error::RowNotFound)?.try_get(0)?)
    }

    pub async fn end_vehicle_use(&self, driver: DriverId) -> Result<(), PgError> {
        self.db
            .pg
            .single_statement("identity.end_vehicle_use", || {
                sqlx::query("DELETE FROM vehicle_uses WHERE account_id = $1").bind(driver.uuid())
            })
            .await?;
        Ok(())
    }

    pub async fn vehicle_use(&self, driver: DriverId) -> Result<Option<VehicleUse>, PgError> {
        let row: Option<Row> = sqlx::query_as(
            "SELECT account_id, plate, on_trip, online_time, report_time FROM vehicle_uses WHERE account_id = $1",
        )
        .bind(driver.uuid())
        .fetch_optional(self.db.pg.pool())
        .await?;
        Ok(row.map(stored_use))
    }

    pub async fn uses_of_vehicle(&self, plate: &Plate) -> Result<Vec<VehicleUse>, PgError> {
        let rows: Vec<Row> = sqlx::query_as(
            "SELECT account_id, plate, on_trip, online_time, report_time FROM vehicle_uses WHERE plate = $1",
        )
        .bind(plate.key())
        .fetch_all(self.db.pg.pool())
        .await?;
        Ok(rows.into_iter().map(stored_use).collect())
    }

    /// Whether another driver has chosen this vehicle. Only Latin letters and digits are compared,
    /// because the database may know no others. A wrong yes only makes the gateway ask more often.
    pub async fn is_vehicle_shared(
        &self,
        driver: DriverId,
        plate: &Plate,
    ) -> Result<bool, PgError> {
        Ok(sqlx::query_scalar(
            "SELECT EXISTS (SELECT FROM drivers WHERE account_id <> $1 AND \
             regexp_replace(vehicle_in_use, '[^A-Z0-9]', '', 'g') = regexp_replace($2, '[^A-Z0-9]', '', 'g'))",
        )
        .bind(driver.uuid())
        .bind(plate.as_str())
        .fetch_one(self.db.pg.pool())
        .await?)
    }

    pub(crate) async fn delete_old_vehicle_uses(&self, now: Timestamp) -> Result<(), PgError> {
        self.db
            .pg
            .single_statement("identity.delete_vehicle_uses", || {
                sqlx::query("DELETE FROM vehicle_uses WHERE report_time < $1")
                    .bind(now - OFFLINE_AFTER)
            })
            .await?;
        Ok(())
    }
}

fn stored_use(row: Row) -> VehicleUse {
    let (driver, plate, on_trip, online_at, reported_at) = row;
    VehicleUse {
        driver: driver.into(),
        plate,
        on_trip,
        online_at,
        reported_at,
    }
}
