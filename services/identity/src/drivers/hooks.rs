//! What other capabilities may use of drivers: the fleet of an account, the approval in a token,
//! position keys, and the data for an export.

use hexcab_chassis::token::{DriverApproval, ExpiringDocument};
use hexcab_pg::PgError;
use hexcab_types::{DriverId, Timestamp};

pub(crate) use super::{
    config::DriversConfig,
    store::{fleets::stored_or_house, position_keys::revoke_position_keys},
};
use super::{
    domain::{
        document,
        driver::Driver,
        features::{features, vehicle_in_use},
        online,
        position_key::PositionKey,
        vehicle_use::VehicleUse,
    },
    store::DriverStore,
};
use crate::database::Database;

pub(crate) async fn find_driver(db: &Database, id: DriverId) -> Result<Option<Driver>, PgError> {
    DriverStore::new(db.clone()).driver(id).await
}

/// What the access token of a driver says; none if they may not go online.
pub(crate) async fn approval(
    db: &Database,
    id: DriverId,
    config: &DriversConfig,
    now: Timestamp,
) -> Result<Option<DriverApproval>, PgError> {
    let required = &config.required_documents;
    let approved = find_driver(db, id)
        .await?
        .filter(|driver| online::obstacles(driver, required, document::day(now)).is_empty());
    Ok(approved.map(|driver| DriverApproval {
        products: vehicle_in_use(&driver)
            .into_iter()
            .flat_map(|vehicle| &vehicle.products)
            .map(ToString::to_string)
            .collect(),
        features: features(&driver).names(),
        next_to_expire: online::next_to_expire(&driver, required).and_then(|document| {
            Some(ExpiringDocument {
                kind: document.item.kind.as_str().to_owned(),
                expire_date: document.item.expires_on?.to_string(),
            })
        }),
    }))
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
