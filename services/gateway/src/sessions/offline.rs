//! Takes an available driver offline whose positions are refused. Otherwise riders and dispatch
//! would count on the car until its last position is too old.

use hexcab_proto::{
    convert::{point, timestamp},
    location::v1::{DriverStatus, GetDriverPositionResponse, Ping, ReportPingsRequest},
};
use hexcab_types::DriverId;

use crate::{api::problem::Problem, call, peers::Peers};

pub(crate) async fn set_offline(peers: &Peers, driver: DriverId) -> Result<(), Problem> {
    let last = peers.driver_position(driver).await?;
    let Some(ping) = offline_ping(driver, &last) else {
        return Ok(());
    };
    let request = ReportPingsRequest {
        city: last.city,
        pings: vec![ping],
        feature_sets: Vec::new(),
    };
    call!(peers.location, report_pings(request)).await?;
    Ok(())
}

/// The last position of an available driver again, as offline.
fn offline_ping(driver: DriverId, last: &GetDriverPositionResponse) -> Option<Ping> {
    let place = point(last.position, "position").ok()?;
    let recorded_at = timestamp(last.record_time, "record_time").ok()?;
    (last.status() == DriverStatus::Available).then(|| Ping {
        driver: driver.name(),
        lat_e7: place.lat_e7(),
        lon_e7: place.lon_e7(),
        // Location ignores a position that is not newer than the last one.
        record_time_ms: recorded_at.timestamp_millis() + i64::from(last.age_ms.max(1)),
        status: DriverStatus::Offline.into(),
        ..Ping::default()
    })
}
