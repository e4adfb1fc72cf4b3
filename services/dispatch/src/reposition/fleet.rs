//! The positions of a city's drivers, from a stream of the location service.
//!
//! Invariant: after the stream was reopened, its first response replaces all positions. The status
//! is only what the driver's app reports. The trip service knows who is free.

use std::{
    collections::{BTreeSet, HashMap, HashSet},
    time::Duration,
};

use chrono::TimeDelta;
use futures::StreamExt as _;
use hexcab_chassis::client::Channel;
use hexcab_cities::Area;
use hexcab_proto::location::v1::{
    DriverStatus, WatchAreaRequest, WatchAreaResponse, WatchedDriver,
    location_service_client::LocationServiceClient,
};
use hexcab_types::{DriverId, Point, Timestamp};
use parking_lot::Mutex;
use tonic::{Status, Streaming};

use crate::city_state::CityState;

/// H3 resolution of the watched cells. They are about 6 km wide, so a city has few of them.
const RESOLUTION: u8 = 6;
/// Maximum number of cells per stream, which location limits.
const CELLS_MAX: usize = 500;
/// Distance of the grid points that find every cell of the area, degrees.
const STEP_DEG: f64 = 0.02;
/// Width of the watched margin around the area, degrees.
const MARGIN_DEG: f64 = 0.02;
/// Interval between updates, city clock.
const INTERVAL: Duration = Duration::from_secs(2);
/// Time without a position after which a driver counts as gone, city clock.
const SILENT: Duration = Duration::from_secs(60);
/// Pause before a failed stream is opened again, real time.
const REST: Duration = Duration::from_secs(1);
/// Timeout for a single look at the fleet, real time.
const LOOK_TIMEOUT: Duration = Duration::from_secs(30);
/// Maximum size of a response, bytes. The first one contains the whole fleet.
const ANSWER_MAX: usize = 64 << 20;

#[derive(Debug, Default)]
pub struct Fleet(Mutex<Option<HashMap<DriverId, FleetDriver>>>);

#[derive(Debug, Clone, Copy, PartialEq)]
pub struct FleetDriver {
    pub at: Point,
    /// When the position was recorded, city clock.
    pub seen_at: Timestamp,
    /// Whether the driver's app reports that they are free.
    pub is_available: bool,
    /// Whether the driver's app reports that they are offline.
    pub is_offline: bool,
}

impl Fleet {
    /// All drivers; `None` before the first response of location.
    pub fn all(&self) -> Option<HashMap<DriverId, FleetDriver>> {
        self.0.lock().clone()
    }

    /// Watches the drivers while this process owns the city. A failed stream is opened again.
    pub async fn watch(&self, state: &CityState, location: &LocationServiceClient<Channel>) {
        let cells = cells(&state.rules().city.area);
        let mut is_unavailable = false;
        loop {
            if state.is_owned()
                && let Err(status) = self.watch_once(state, location, cells.clone()).await
            {
                if !std::mem::replace(&mut is_unavailable, true) {
                    tracing::warn!(city = %state.id, code = ?status.code(), error = status.message(), "cannot watch the drivers of the city; there are no suggestions until the stream is open again");
                }
            } else {
                is_unavailable = false;
            }
            tokio::time::sleep(REST).await;
        }
    }

    async fn watch_once(
        &self,
        state: &CityState,
        location: &LocationServiceClient<Channel>,
        cells: Vec<u64>,
    ) -> Result<(), Status> {
        let mut answers = open(state, location, cells).await?;
        let mut is_first = true;
        while let Some(answer) = answers.next().await {
            self.apply(&answer?, std::mem::take(&mut is_first));
            if !state.is_owned() {
                break;
            }
        }
        *self.0.lock() = None;
        Ok(())
    }

    fn apply(&self, answer: &WatchAreaResponse, is_first: bool) {
        let mut fleet = self.0.lock();
        if is_first {
            *fleet = None;
        }
        let fleet = fleet.get_or_insert_default();
        for driver in &answer.left_drivers {
            if let Ok(driver) = DriverId::from_name(driver) {
                fleet.remove(&driver);
            }
        }
        fleet.extend(answer.drivers.iter().filter_map(cab));
    }
}

impl FleetDriver {
    /// Whether the driver can get a suggestion: they are free and their position is recent.
    pub fn is_idle(&self, now: Timestamp, max_age: TimeDelta) -> bool {
        self.is_available && now - self.seen_at <= max_age
    }
}

/// The drivers who are online in the city's area now.
pub(crate) async fn online(
    state: &CityState,
    location: &LocationServiceClient<Channel>,
) -> anyhow::Result<HashSet<DriverId>> {
    let cells = cells(&state.rules().city.area);
    let first = async { open(state, location, cells).await?.message().await };
    let fleet = tokio::time::timeout(LOOK_TIMEOUT, first)
        .await??
        .unwrap_or_default();
    Ok(fleet
        .drivers
        .iter()
        .filter_map(cab)
        .filter(|(_, seen)| !seen.is_offline)
        .map(|(driver, _)| driver)
        .collect())
}

async fn open(
    state: &CityState,
    location: &LocationServiceClient<Channel>,
    cells: Vec<u64>,
) -> Result<Streaming<WatchAreaResponse>, Status> {
    let ms = |time: Duration| i32::try_from(time.as_millis()).unwrap_or(i32::MAX);
    let request = WatchAreaRequest {
        city: state.id.to_string(),
        cells,
        interval_ms: ms(INTERVAL),
        max_age_ms: ms(SILENT),
        needs: Vec::new(),
    };
    let mut location = location.clone().max_decoding_message_size(ANSWER_MAX);
    Ok(location.watch_area(request).await?.into_inner())
}

fn cab(seen: &WatchedDriver) -> Option<(DriverId, FleetDriver)> {
    let at = seen.position?;
    Some((
        DriverId::from_name(&seen.driver).ok()?,
        FleetDriver {
            at: hexcab_proto::convert::point(Some(at), "position").ok()?,
            seen_at: Timestamp::from_timestamp_millis(seen.record_time_ms)?,
            is_available: seen.status() == DriverStatus::Available,
            is_offline: seen.status() == DriverStatus::Offline,
        },
    ))
}

/// The cells of an area and its margin. If there are more than the maximum, the northern ones are
/// left out.
fn cells(area: &Area) -> Vec<u64> {
    let steps = |from: f64, to: f64| {
        let count = ((to - from + 2.0 * MARGIN_DEG) / STEP_DEG).ceil() as usize;
        (0..=count).map(move |step| from - MARGIN_DEG + step as f64 * STEP_DEG)
    };
    let mut found = BTreeSet::new();
    for lat in steps(area.south, area.north) {
        for lon in steps(area.west, area.east) {
            let cell = Point::from_degrees(lat, lon).and_then(|point| point.cell(RESOLUTION));
            found.extend(cell.ok().map(|cell| cell.to_u64()));
        }
    }
    if found.len() > CELLS_MAX {
        tracing::warn!(
            cells = found.len(),
            "the city has more cells than location can watch; drivers in its north get no suggestions"
        );
    }
    found.into_iter().take(CELLS_MAX).collect()
}

#[cfg(test)]
mod tests {
    use hexcab_cities::City;

    use super::*;

    #[test]
    fn the_cells_cover_the_whole_city() {
        let area = City::built_in("sf").unwrap().area;
        let cells = cells(&area);
        assert!((4..40).contains(&cells.len()), "{}", cells.len());
        for (lat, lon) in [
            (area.south, area.west),
            (area.north, area.east),
            (37.7749, -122.4194),
            (area.south, area.east),
        ] {
            let cell = Point::from_degrees(lat, lon).unwrap().cell(RESOLUTION);
            assert!(cells.contains(&cell.unwrap().to_u64()), "{lat} {lon}");
        }
    }

    #[test]
    fn the_first_response_replaces_the_fleet_and_later_ones_update_it() {
        let driver = |n: u128| DriverId::from(uuid::Uuid::from_u128(n));
        let seen = |n: u128| WatchedDriver {
            driver: driver(n).name(),
            position: Some(Point::from_degrees(37.7, -122.4).unwrap().into()),
            status: DriverStatus::Available.into(),
            record_time_ms: 1_000,
            ..WatchedDriver::default()
        };
        let answer = |drivers: &[u128], left: &[u128]| WatchAreaResponse {
            drivers: drivers.iter().map(|n| seen(*n)).collect(),
            left_drivers: left.iter().map(|n| driver(*n).name()).collect(),
        };
        let fleet = Fleet::default();
        assert_eq!(fleet.all(), None);
        fleet.apply(&answer(&[1, 2], &[]), true);
        fleet.apply(&answer(&[3], &[1]), false);
        let there = || {
            let mut there: Vec<_> = fleet.all().unwrap().into_keys().collect();
            there.sort_unstable();
            there
        };
        assert_eq!(there(), [driver(2), driver(3)]);
        fleet.apply(&answer(&[4], &[]), true);
        assert_eq!(there(), [driver(4)]);
    }
}
