//! Reads where a car is, and where it is heading, from the messages of the location service.

use hexcab_proto::{
    convert,
    location::v1::{GetDriverPositionResponse, NearbyDriver},
};
use hexcab_road::Origin;

pub(crate) fn nearby_car(driver: &NearbyDriver) -> Option<Origin> {
    let at = convert::point(driver.position, "").ok()?;
    Some(Origin::car(
        at,
        driver.moving.then_some(driver.heading_deg),
        driver.age_ms,
    ))
}

pub(crate) fn located_car(driver: &GetDriverPositionResponse) -> Option<Origin> {
    let at = convert::point(driver.position, "").ok()?;
    Some(Origin::car(
        at,
        driver.moving.then_some(driver.heading_deg),
        driver.age_ms,
    ))
}
