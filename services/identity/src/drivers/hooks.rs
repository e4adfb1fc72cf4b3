//! What other capabilities may use of drivers: the fleet of an account, and the data for an export.

use hexcab_pg::PgError;
use hexcab_types::DriverId;

pub(crate) use super::store::fleets::stored_or_house;
use super::{
    domain::{driver::Driver, position_key::PositionKey, vehicle_use::VehicleUse},
    store::DriverStore,
};
use crate::database::Database;

pub(crate) async fn find_driver(db: &Database, id: DriverId) -> Result<Option<Driver>, PgError> {
    DriverStore::new(db.clone()).driver(id).await
}

pub(crate) async fn position_keys(
    db: &Database,
    driver: DriverId,
) -> Result<Vec<PositionKey>, PgError> {
    DriverStore::new(db.clone()).position_keys(driver).await
}

pub(crate) async fn vehicle_use(
    db: &Database,
    driver: DriverId,
) -> Result<Option<VehicleUse>, PgError> {
    DriverStore::new(db.clone()).vehicle_use(driver).await
}
