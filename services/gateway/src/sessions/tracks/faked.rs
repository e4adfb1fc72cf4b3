//! Tells operators about a driver whose phone marks positions as faked. Location rejects them.

use std::time::Duration;

use hexcab_proto::{
    common::v1::LatLng, location::v1::Ping, notification::v1::ReportFakedPositionRequest,
};
use hexcab_types::DriverId;
use uuid::Uuid;

use crate::{call, peers::Peers, sessions::per_driver::PerDriver};

/// A driver is reported again after this time, in case the report has failed.
const REPORT_EVERY: Duration = Duration::from_secs(60);

#[derive(Debug)]
pub struct FakedPositions {
    reported: PerDriver<()>,
}

impl Default for FakedPositions {
    fn default() -> Self {
        Self {
            reported: PerDriver::new(REPORT_EVERY),
        }
    }
}

impl FakedPositions {
    /// Returns the report about this ping to wait for, if one is due.
    pub fn report<'a>(
        &self,
        peers: &'a Peers,
        driver: DriverId,
        city: &str,
        ping: &Ping,
    ) -> Option<impl Future<Output = ()> + use<'a>> {
        if !ping.is_mock || self.reported.peek(driver).is_some() {
            return None;
        }
        let alerts = &peers.notification().ok()?.alerts;
        self.reported.insert(driver, ());
        let request = ReportFakedPositionRequest {
            request_id: Uuid::now_v7().to_string(),
            driver: driver.name(),
            city: city.to_owned(),
            position: Some(LatLng {
                lat_e7: ping.lat_e7,
                lon_e7: ping.lon_e7,
            }),
        };
        Some(async move {
            if let Err(problem) = call!(alerts, report_faked_position(request)).await {
                tracing::warn!(%driver, %problem, "cannot tell operators about a faked position");
            }
        })
    }
}
