//! Reads the positions of the followed drivers, and sends them to their riders.
//!
//! The positions come from the location service, because it filters out wrong ones: pings from a
//! second phone, with a wrong clock, or without a GPS fix. While location is unavailable, riders
//! get the last position that passed through this gateway. One loop serves all trips, so that it
//! slows down under load and requests do not pile up. It creates no spans, because it is not a step
//! of any ride.

use std::{
    collections::{HashMap, HashSet},
    sync::Arc,
    time::Duration,
};

use futures::{StreamExt as _, stream};
use hexcab_chassis::Clock;
use hexcab_proto::location::v1::{DriverStatus, GetDriverPositionResponse};
use hexcab_types::{DriverId, RiderId, TripId};
use tokio::time::sleep;
use tokio_util::sync::CancellationToken;
use tonic::{Code, Status};

use super::{Followed, Positions, SEND_INTERVAL};
use crate::{
    cities::ShownCities,
    peers::Peers,
    sessions::{arrival::NextStop, registry::RiderSessions, trip_state::is_driven},
    views::{PointView, message::RiderMessage, trip::DriverPositionView},
};

/// Minimum interval in real time, for cities whose clock runs faster than real time.
const MIN_SEND_INTERVAL: Duration = Duration::from_secs(1);
/// Number of drivers in a call to location, which accepts no more.
const DRIVERS_PER_CALL: usize = 1_000;
/// How long a round waits for the trips that it reads, and how many it reads at once.
const TRIP_READS_PATIENCE: Duration = Duration::from_secs(1);
const TRIP_READS_AT_ONCE: usize = 16;

#[derive(Clone)]
struct CarPosition {
    view: DriverPositionView,
    /// Whether the heading is meaningful.
    is_moving: bool,
    /// Whether the driver's app says that it has no trip.
    is_free: bool,
}

impl CarPosition {
    fn from_response(response: &GetDriverPositionResponse) -> Option<Self> {
        Some(Self {
            view: DriverPositionView::from_response(response)?,
            is_moving: response.moving,
            is_free: matches!(
                response.status(),
                DriverStatus::Available | DriverStatus::Offline
            ),
        })
    }

    /// Only the location service decides whether a car moves.
    const fn unfiltered(view: DriverPositionView) -> Self {
        Self {
            view,
            is_moving: false,
            is_free: false,
        }
    }
}

struct DuePosition<'a> {
    trip: TripId,
    followed: &'a Followed,
    at: &'a CarPosition,
}

/// Those who get the positions of a trip's driver.
pub(in crate::sessions) trait Audience {
    /// The trips that they follow.
    fn followed(&self) -> &Positions;
    fn is_connected(&self, trip: TripId, rider: RiderId) -> bool;
    fn send(&self, trip: TripId, rider: RiderId, at: &DriverPositionView);
}

impl Audience for PositionFeed {
    fn followed(&self) -> &Positions {
        &self.positions
    }

    fn is_connected(&self, _: TripId, rider: RiderId) -> bool {
        self.riders.has(rider)
    }

    fn send(&self, trip: TripId, rider: RiderId, at: &DriverPositionView) {
        for session in self.riders.get(rider) {
            session.send(RiderMessage::DriverPosition {
                trip: trip.to_string(),
                at: at.clone(),
            });
        }
    }
}

/// The loop that serves the riders of this gateway.
pub struct PositionFeed {
    pub positions: Arc<Positions>,
    pub riders: Arc<RiderSessions>,
    pub peers: Arc<Peers>,
    pub cities: ShownCities,
    pub clock: Clock,
}

impl PositionFeed {
    /// Sends riders the positions of their drivers until shutdown.
    pub async fn run(self: Arc<Self>, shutdown: CancellationToken) -> anyhow::Result<()> {
        shutdown
            .run_until_cancelled(Box::pin(self.feed(&*self)))
            .await;
        Ok(())
    }

    pub(in crate::sessions) async fn feed(&self, audience: &impl Audience) {
        loop {
            self.next_round().await;
            self.send_round(audience).await;
        }
    }

    /// Waits until the next positions are due.
    async fn next_round(&self) {
        self.clock.sleep(SEND_INTERVAL).await;
        // With a fast clock, the city's interval is only a moment of real time.
        let rest = MIN_SEND_INTERVAL.saturating_sub(self.clock.to_real(SEND_INTERVAL));
        sleep(rest).await;
    }

    /// Sends all connected riders the position of their driver.
    async fn send_round(&self, audience: &impl Audience) {
        let trips = audience.followed();
        let mut followed = trips.followed();
        followed.retain(|(trip, followed)| {
            let is_connected = audience.is_connected(*trip, followed.rider);
            if !is_connected {
                // The snapshot of the rider's next session follows the trip again.
                trips.forget(*trip);
            }
            is_connected
        });
        for part in followed.chunks(DRIVERS_PER_CALL) {
            let positions = self.driver_positions(part).await;
            let due: Vec<DuePosition<'_>> = part
                .iter()
                .filter_map(|(trip, followed)| {
                    let at = positions.get(&followed.driver)?;
                    trips.is_due(*trip, &at.view).then_some(DuePosition {
                        trip: *trip,
                        followed,
                        at,
                    })
                })
                .collect();
            let ended = self.find_ended(&due).await;
            for due in due.iter().filter(|due| !ended.contains(&due.trip)) {
                let at = self.with_arrival(due.at.clone(), due.followed.next_stop.as_ref());
                audience.send(due.trip, due.followed.rider, &at);
                // The arrival time takes a while to calculate.
                tokio::task::coop::consume_budget().await;
            }
        }
    }

    /// The event of a ride's end can be late, and the driver's way is private from then on. So the
    /// trip is read if the driver's app says that it is free, or if no events arrive.
    async fn find_ended(&self, due: &[DuePosition<'_>]) -> HashSet<TripId> {
        let is_silent = self.positions.are_events_silent();
        let doubtful: Vec<(TripId, DriverId)> = due
            .iter()
            .filter(|due| is_silent || due.at.is_free)
            .map(|due| (due.trip, due.followed.driver))
            .collect();
        stream::iter(doubtful)
            .map(|(trip, driver)| async move { self.has_left(trip, driver).await.then_some(trip) })
            .buffer_unordered(TRIP_READS_AT_ONCE)
            // Riders see their car while the trip service hangs.
            .take_until(sleep(self.peers.patience(TRIP_READS_PATIENCE)))
            .filter_map(std::future::ready)
            .collect()
            .await
    }

    async fn has_left(&self, trip: TripId, driver: DriverId) -> bool {
        let read = self.peers.get_trip(trip).await;
        read.is_ok_and(|trip| !is_driven(trip.state()) || trip.driver != driver.name())
    }

    /// The position of a rider's driver, with the time until the next stop.
    pub async fn position_of_driver(
        &self,
        driver: DriverId,
        next_stop: Option<&NextStop>,
    ) -> Option<DriverPositionView> {
        let at = self.car_position(driver).await?;
        Some(self.with_arrival(at, next_stop))
    }

    fn with_arrival(&self, car: CarPosition, next_stop: Option<&NextStop>) -> DriverPositionView {
        let at = car.view;
        let heading_deg = car.is_moving.then_some(at.heading_deg);
        let from = PointView {
            lat: at.lat,
            lon: at.lon,
        };
        let eta_s = next_stop.and_then(|next| {
            next.arrival_s(&self.cities, from, heading_deg, at.age_ms, self.clock.now())
        });
        DriverPositionView { eta_s, ..at }
    }

    /// The positions of the drivers of these trips: from location, or from their last pings while
    /// location does not answer.
    async fn driver_positions(
        &self,
        followed: &[(TripId, Followed)],
    ) -> HashMap<DriverId, CarPosition> {
        let drivers = followed.iter().map(|(_, followed)| followed.driver);
        if !self.positions.is_location_unavailable() {
            match self.peers.driver_positions(drivers.clone()).await {
                Ok(positions) => {
                    let known = |position: &GetDriverPositionResponse| {
                        let driver = DriverId::from_name(&position.driver).ok()?;
                        Some((driver, CarPosition::from_response(position)?))
                    };
                    return positions.iter().filter_map(known).collect();
                }
                Err(status) if is_unavailable(&status) => self.positions.pause_calls(),
                Err(_) => {}
            }
        }
        let now_ms = self.clock.now().timestamp_millis();
        drivers
            .filter_map(|driver| {
                Some((
                    driver,
                    CarPosition::unfiltered(self.positions.last_ping(driver, now_ms)?),
                ))
            })
            .collect()
    }

    /// The position of a driver: from location, or from the driver's last ping while location is
    /// unavailable.
    pub async fn driver_position(&self, driver: DriverId) -> Option<DriverPositionView> {
        Some(self.car_position(driver).await?.view)
    }

    async fn car_position(&self, driver: DriverId) -> Option<CarPosition> {
        if !self.positions.is_location_unavailable() {
            match self.peers.driver_position(driver).await {
                Ok(answer) => return CarPosition::from_response(&answer),
                Err(status) if is_unavailable(&status) => self.positions.pause_calls(),
                Err(_) => return None,
            }
        }
        let now = self.clock.now();
        self.positions
            .last_ping(driver, now.timestamp_millis())
            .map(CarPosition::unfiltered)
    }
}

/// Whether location is unavailable or too slow.
fn is_unavailable(status: &Status) -> bool {
    matches!(status.code(), Code::Unavailable | Code::DeadlineExceeded)
}
