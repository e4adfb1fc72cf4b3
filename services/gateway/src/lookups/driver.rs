//! Reads a driver from identity, and keeps the gateway's copy of their profile current.

use hexcab_proto::identity::v1::{Driver as DriverProto, GetDriverRequest};
use hexcab_types::DriverId;

use crate::{api::problem::Problem, call, gateway::Gateway};

pub async fn get_driver(gateway: &Gateway, driver: DriverId) -> Result<DriverProto, Problem> {
    let request = GetDriverRequest {
        name: driver.name(),
    };
    let response = call!(gateway.peers.identity()?.drivers, get_driver(request)).await?;
    changed(gateway, driver, response.driver)
}

/// The driver in a response. The gateway uses the new state at once.
pub fn changed(
    gateway: &Gateway,
    id: DriverId,
    driver: Option<DriverProto>,
) -> Result<DriverProto, Problem> {
    let driver = driver.ok_or_else(|| {
        tracing::error!("a response of the identity service contains no driver");
        Problem::internal()
    })?;
    gateway.profiles.store(id, (&driver).into());
    Ok(driver)
}
