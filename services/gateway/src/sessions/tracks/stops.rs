//! Tells the trip service when a car reaches its next stop, and when it leaves it. The gateway that
//! receives a position looks at it, so rides without stops cost nothing.

use std::{collections::HashMap, sync::Arc};

use hexcab_proto::{
    convert::{self, to_timestamp},
    location::v1::Ping,
    trip::v1::{ListTripsRequest, ReportStopRequest, State, Trip},
};
use hexcab_types::{DriverId, Point, Timestamp};
use parking_lot::RwLock;
use uuid::Uuid;

use super::live_positions;
use crate::{api::problem::Problem, call, peers::Peers, views::instant};

const REACHED_M: f64 = 100.0;
/// More than [`REACHED_M`], so that the jitter of a parked car's positions ends no waiting.
const LEFT_M: f64 = 200.0;
/// The limit of the trip service.
const PAGE_SIZE: i32 = 1_000;

/// The rides with a stop that their car has not left.
#[derive(Debug, Default)]
pub(crate) struct StopWatch(RwLock<HashMap<DriverId, Arc<NextStop>>>);

#[derive(Debug)]
struct NextStop {
    trip: String,
    version: i64,
    index: i32,
    point: Point,
    reached_at: Option<Timestamp>,
    /// Positions from before it say nothing about this stop.
    since: Timestamp,
}

impl NextStop {
    fn new(trip: &Trip) -> Option<Self> {
        let since = instant(trip.start_time).filter(|_| trip.state() == State::InProgress)?;
        let index = trip
            .stops
            .iter()
            .position(|stop| stop.leave_time.is_none())?;
        let stop = &trip.stops[index];
        Some(Self {
            trip: trip.name.clone(),
            version: trip.version,
            index: i32::try_from(index).ok()?,
            point: convert::point(stop.point, "").ok()?,
            reached_at: instant(stop.arrive_time),
            since,
        })
    }

    fn is_step(&self, ping: &Ping) -> bool {
        let Ok(car) = Point::from_e7(ping.lat_e7, ping.lon_e7) else {
            return false;
        };
        // An inexact position proves neither.
        let accuracy_m = if ping.accuracy_m == u32::MAX {
            0.0
        } else {
            f64::from(ping.accuracy_m)
        };
        let distance_m = car.distance_m(self.point);
        let is_step = match self.reached_at {
            None => distance_m <= REACHED_M && accuracy_m <= LEFT_M,
            Some(_) => distance_m - accuracy_m > LEFT_M,
        };
        is_step
            && !ping.is_mock
            && ping.record_time_ms >= (self.since - CLOCK_ERROR_MAX).timestamp_millis()
    }
}

/// How much a phone's clock can be behind.
const CLOCK_ERROR_MAX: chrono::TimeDelta = chrono::TimeDelta::minutes(5);

impl StopWatch {
    pub(crate) fn observe(&self, trip: &Trip) {
        let Ok(driver) = DriverId::from_name(&trip.driver) else {
            return;
        };
        let next = NextStop::new(trip);
        if next.is_none() && !self.0.read().contains_key(&driver) {
            return;
        }
        let mut rides = self.0.write();
        let known = rides.get(&driver);
        if known.is_some_and(|known| known.trip == trip.name && known.version > trip.version) {
            return;
        }
        match next {
            Some(next) => drop(rides.insert(driver, Arc::new(next))),
            None if known.is_some_and(|known| known.trip == trip.name) => {
                drop(rides.remove(&driver))
            }
            None => {}
        }
    }

    /// Reads the rides in progress, because their events may have been missed.
    pub(crate) async fn reload(&self, peers: &Peers) -> Result<(), Problem> {
        let mut request = ListTripsRequest {
            states: vec![State::InProgress.into()],
            page_size: PAGE_SIZE,
            ..ListTripsRequest::default()
        };
        loop {
            let page = peers.list_trips(request.clone()).await?;
            page.trips.iter().for_each(|trip| self.observe(trip));
            if page.next_page_token.is_empty() {
                return Ok(());
            }
            request.page_token = page.next_page_token;
        }
    }

    /// The report that this position calls for, if any. If it fails, the next position repeats it.
    pub(crate) fn report<'a>(
        &'a self,
        peers: &'a Peers,
        driver: DriverId,
        ping: &Ping,
    ) -> Option<impl Future<Output = ()> + use<'a>> {
        let stop = self
            .0
            .read()
            .get(&driver)
            .filter(|stop| stop.is_step(ping))?
            .clone();
        Some(async move {
            let leave_time = match stop.reached_at {
                Some(reached_at) => Some(to_timestamp(
                    last_seen(peers, driver, stop.point, reached_at).await,
                )),
                None => None,
            };
            let request = ReportStopRequest {
                name: stop.trip.clone(),
                request_id: Uuid::now_v7().to_string(),
                driver: driver.name(),
                index: stop.index,
                leave_time,
            };
            match call!(peers.trip, report_stop(request)).await {
                Ok(response) => response.trip.iter().for_each(|trip| self.observe(trip)),
                // Another gateway was first, and its event follows.
                Err(problem) if problem.comes_back() || problem.reason == "TRIP_CHANGED" => {
                    tracing::debug!(trip.id = stop.trip, %problem, "cannot report a stop");
                }
                Err(_) => drop(self.0.write().remove(&driver)),
            }
        })
    }
}

/// Waiting is charged only as far as the track shows it, so a dead spot is not.
async fn last_seen(
    peers: &Peers,
    driver: DriverId,
    stop: Point,
    reached_at: Timestamp,
) -> Timestamp {
    live_positions(peers, &driver.name(), reached_at)
        .await
        .iter()
        .filter(|fix| fix.point.distance_m(stop) <= LEFT_M)
        .filter_map(|fix| Timestamp::from_timestamp_millis(fix.recorded_ms))
        .max()
        .unwrap_or(reached_at)
}
