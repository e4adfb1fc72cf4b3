//! Cars all over San Francisco, each of which sends a position every four seconds.

use std::time::Duration;

use anyhow::ensure;
use hexcab_chassis::{Clock, client::Channel};
use hexcab_proto::location::v1::{
    DriverStatus, Ping, ReportPingsRequest, location_service_client::LocationServiceClient,
};
use hexcab_types::{DriverId, Point};
use tokio::time::interval;
use uuid::Uuid;

pub(crate) const INTERVAL: Duration = Duration::from_secs(4);
const BATCH: usize = 1_000;
/// Each car drives round a circle of 400 m radius at 6 m/s.
const CIRCLE_DEG: f64 = 0.003_6;
const RADIANS_PER_POSITION: f64 = 0.06;

/// Places that are spread evenly over the city, by the R2 sequence.
pub(crate) fn place(number: usize) -> Point {
    let share = |step: f64| (number as f64 * step).fract();
    Point::from_degrees(
        37.72 + 0.06 * share(0.754_877_666),
        -122.49 + 0.09 * share(0.569_840_291),
    )
    .expect("the place is in San Francisco")
}

pub(crate) struct Fleet {
    pub drivers: Vec<DriverId>,
    location: LocationServiceClient<Channel>,
    clock: Clock,
}

impl Fleet {
    pub fn new(cars: usize, location: Channel, clock: Clock) -> Self {
        Self {
            // Ids of version 7 from one millisecond would differ in fewer bits than real ones.
            drivers: (0..cars).map(|_| Uuid::new_v4().into()).collect(),
            location: LocationServiceClient::new(location),
            clock,
        }
    }

    /// Sends this many positions for each car. Fails if one is not accepted.
    pub async fn drive(
        &self,
        positions: u32,
        status: impl Fn(DriverId) -> DriverStatus,
    ) -> anyhow::Result<()> {
        let batches = self.drivers.chunks(BATCH);
        let mut due = interval(INTERVAL / u32::try_from(batches.len())?);
        for round in 0..positions {
            for (batch, drivers) in batches.clone().enumerate() {
                due.tick().await;
                let now_ms = self.clock.now().timestamp_millis();
                let pings = (batch * BATCH..).zip(drivers).map(|(car, driver)| Ping {
                    driver_id: driver.uuid().as_bytes().to_vec(),
                    record_time_ms: now_ms,
                    status: status(*driver).into(),
                    ..position(car, round)
                });
                let request = ReportPingsRequest {
                    city: "sf".to_owned(),
                    pings: pings.collect(),
                    feature_sets: Vec::new(),
                };
                let response = self
                    .location
                    .clone()
                    .report_pings(request)
                    .await?
                    .into_inner();
                ensure!(
                    usize::try_from(response.accepted) == Ok(drivers.len()),
                    "{} positions are stale, and {:?} is rejected",
                    response.stale,
                    response.rejected.first()
                );
            }
        }
        Ok(())
    }
}

fn position(car: usize, round: u32) -> Ping {
    let middle = place(car);
    let angle = car as f64 + f64::from(round) * RADIANS_PER_POSITION;
    Ping {
        lat_e7: middle.lat_e7() + (angle.sin() * CIRCLE_DEG * 1e7) as i32,
        lon_e7: middle.lon_e7() + (angle.cos() * CIRCLE_DEG * 1e7) as i32,
        heading_deg: (-angle.to_degrees()).rem_euclid(360.0) as u32,
        speed_cm_s: 600,
        accuracy_m: 10,
        ..Ping::default()
    }
}
