//! The memory of location while all cars are on rides.

use std::{path::Path, time::Duration};

use anyhow::{Context as _, ensure};
use hexcab_proto::location::v1::{
    DriverStatus, ListTrackPositionsRequest, location_service_client::LocationServiceClient,
};
use tokio::time::Instant;

use crate::{
    Figure,
    city::City,
    fleet::{Fleet, INTERVAL},
};

const CARS: usize = 80_000;
/// The track of one of this many cars is read at the end.
const CARS_PER_CHECK: usize = 800;

pub(crate) async fn measure(hexcab: &Path, length: Duration) -> anyhow::Result<Figure> {
    let city = City::start(hexcab, &[]).await?;
    let location = city
        .run(
            "location",
            &[("STORE__LAYOUT", "log"), ("STORE__READ_THROUGH", "true")],
        )
        .await?;
    let channel = city.channel(city.url("location"))?;
    let fleet = Fleet::new(CARS, channel.clone(), city.clock.clone());
    let positions = length.div_duration_f64(INTERVAL).ceil() as u32;
    let began = Instant::now();
    let cpu_before_us = hexcab_bench::used(location.pid());
    fleet.drive(positions, |_| DriverStatus::OnTrip).await?;
    let seconds = began.elapsed().as_secs_f64();
    let cpu_percent = (hexcab_bench::used(location.pid()) - cpu_before_us) / seconds / 1e4;

    let mut client = LocationServiceClient::new(channel);
    for driver in fleet.drivers.iter().step_by(CARS_PER_CHECK) {
        let request = ListTrackPositionsRequest {
            driver: driver.name(),
            ..ListTrackPositionsRequest::default()
        };
        let found = client
            .list_track_positions(request)
            .await?
            .into_inner()
            .positions
            .len();
        ensure!(
            found == positions as usize,
            "a track has {found} of {positions} positions"
        );
    }
    let status = procfs::process::Process::new(location.pid().cast_signed())?.status()?;
    let peak_mib = status.vmhwm.context("location has ended")? / 1024;
    Ok(Figure {
        load: format!(
            "{:.0} positions a second for {:.0} minutes, all on rides",
            CARS as f64 * f64::from(positions) / seconds,
            seconds / 60.0
        ),
        result: format!("at most {peak_mib} MiB, and {cpu_percent:.0} % of a core"),
    })
}
