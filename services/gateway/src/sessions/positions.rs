//! Sends riders the position of their driver every [`SEND_INTERVAL`] of the city's clock, from the
//! acceptance to the end of the ride. An unchanged position is sent every second time, because
//! phones report half as often.
//!
//! This module knows who follows which driver; `feed` reads and sends the positions.

mod feed;

use std::{collections::HashMap, time::Duration};

use hexcab_proto::{
    location::v1::{DriverStatus, Ping},
    trip::v1::Trip,
};
use hexcab_types::{DriverId, RiderId, Timestamp, TripId};
use parking_lot::Mutex;
use tokio::time::Instant;

pub(super) use self::feed::Audience;
pub use self::feed::PositionFeed;
use super::{arrival::NextStop, per_driver::PerDriver, trip_state::is_driven};
use crate::views::{PointView, trip::DriverPositionView};

/// How often a rider gets a position, by the city's clock.
pub const SEND_INTERVAL: Duration = Duration::from_secs(2);
/// How long location is not called after a failed call, so that not every trip waits for a timeout.
const OUTAGE_PAUSE: Duration = Duration::from_secs(2);
/// Maximum age of a position from this gateway's own pings, milliseconds by the city's clock.
const LAST_PING_MAX_AGE_MS: i64 = 6_000;
/// How long the last ping of a driver stays in memory, machine time.
const LAST_PING_KEPT: Duration = Duration::from_secs(60);
/// After this long without any trip event, Kafka may be down, and the end of a ride may be missing.
const EVENTS_SILENCE_MAX: Duration = Duration::from_secs(1);

/// The drivers whose positions are sent, and the riders who get them.
#[derive(Debug)]
pub struct Positions {
    followed: Mutex<HashMap<TripId, Followed>>,
    last_pings: PerDriver<LastPing>,
    /// Location is not called before this time.
    unavailable_until: Mutex<Option<Instant>>,
    last_event_at: Mutex<Option<Instant>>,
}

#[derive(Debug, Clone)]
struct Followed {
    rider: RiderId,
    driver: DriverId,
    next_stop: Option<NextStop>,
    version: i64,
    /// The position of the last round, if it was sent.
    sent: Option<PointView>,
}

/// The last ping of a driver that passed through this gateway.
#[derive(Debug, Clone, Copy)]
struct LastPing {
    at: PointView,
    heading_deg: u32,
    recorded_ms: i64,
}

impl Default for Positions {
    fn default() -> Self {
        Self {
            followed: Mutex::default(),
            last_pings: PerDriver::new(LAST_PING_KEPT),
            unavailable_until: Mutex::default(),
            last_event_at: Mutex::default(),
        }
    }
}

impl Positions {
    /// Starts or stops sending the driver's position to a connected rider, depending on the trip's
    /// state.
    pub fn follow(&self, id: TripId, rider: RiderId, trip: &Trip) {
        let mut followed = self.followed.lock();
        if followed
            .get(&id)
            .is_some_and(|known| known.version >= trip.version)
        {
            return;
        }
        match DriverId::from_name(&trip.driver)
            .ok()
            .filter(|_| is_driven(trip.state()))
        {
            Some(driver) => {
                followed.insert(
                    id,
                    Followed {
                        rider,
                        driver,
                        next_stop: NextStop::from_trip(trip),
                        version: trip.version,
                        sent: None,
                    },
                );
            }
            None => {
                followed.remove(&id);
            }
        }
    }

    /// Stores a ping of a driver who has a rider, unless a newer one is stored. A recording time in
    /// the future is replaced by `now`, because the phone's clock may be wrong.
    pub fn record_ping(&self, driver: DriverId, ping: &Ping, now: Timestamp) {
        let is_driving = match ping.status() {
            DriverStatus::EnRoute | DriverStatus::OnTrip => true,
            DriverStatus::Unspecified | DriverStatus::Available | DriverStatus::Offline => false,
        };
        // Phones without a GPS fix send 0, 0.
        if !is_driving || ping.is_mock || (ping.lat_e7, ping.lon_e7) == (0, 0) {
            return;
        }
        let recorded_ms = ping.record_time_ms.min(now.timestamp_millis());
        let known = self.last_pings.peek(driver);
        if known.is_some_and(|known| known.recorded_ms >= recorded_ms) {
            return;
        }
        let at = PointView {
            lat: f64::from(ping.lat_e7) / 1e7,
            lon: f64::from(ping.lon_e7) / 1e7,
        };
        self.last_pings.insert(
            driver,
            LastPing {
                at,
                heading_deg: if ping.heading_deg > 360 {
                    0
                } else {
                    ping.heading_deg
                },
                recorded_ms,
            },
        );
    }

    pub(crate) fn note_trip_event(&self) {
        *self.last_event_at.lock() = Some(Instant::now());
    }

    fn are_events_silent(&self) -> bool {
        let last = *self.last_event_at.lock();
        last.is_none_or(|last| last.elapsed() > EVENTS_SILENCE_MAX)
    }

    fn is_location_unavailable(&self) -> bool {
        let until = *self.unavailable_until.lock();
        until.is_some_and(|until| Instant::now() < until)
    }

    /// Stops calls to location for a while.
    fn pause_calls(&self) {
        *self.unavailable_until.lock() = Some(Instant::now() + OUTAGE_PAUSE);
    }

    fn last_ping(&self, driver: DriverId, now_ms: i64) -> Option<DriverPositionView> {
        let last_ping = self.last_pings.peek(driver)?;
        let age_ms = (now_ms - last_ping.recorded_ms).max(0);
        let age_ms = i32::try_from(age_ms)
            .ok()
            .filter(|_| age_ms <= LAST_PING_MAX_AGE_MS)?;
        Some(DriverPositionView {
            lat: last_ping.at.lat,
            lon: last_ping.at.lon,
            heading_deg: last_ping.heading_deg,
            age_ms,
            eta_s: None,
        })
    }

    fn followed(&self) -> Vec<(TripId, Followed)> {
        self.followed
            .lock()
            .iter()
            .map(|(trip, followed)| (*trip, followed.clone()))
            .collect()
    }

    /// Whether this round must send a trip's position. Call it once per round.
    fn is_due(&self, trip: TripId, at: &DriverPositionView) -> bool {
        let mut followed = self.followed.lock();
        let Some(followed) = followed.get_mut(&trip) else {
            return false;
        };
        let at = PointView {
            lat: at.lat,
            lon: at.lon,
        };
        followed.sent = Some(at).filter(|at| followed.sent != Some(*at));
        followed.sent.is_some()
    }

    fn forget(&self, trip: TripId) {
        self.followed.lock().remove(&trip);
    }
}

#[cfg(test)]
mod tests {
    use hexcab_proto::trip::v1::State;
    use uuid::Uuid;

    use super::*;

    #[test]
    fn a_drivers_position_is_sent_from_acceptance_to_the_end_of_the_ride() {
        let positions = Positions::default();
        let id = TripId::from(Uuid::from_u128(1));
        let rider = RiderId::from(Uuid::from_u128(2));
        let driver = DriverId::from(Uuid::from_u128(3)).name();
        let trip = |version, state: State| Trip {
            version,
            state: state.into(),
            driver: driver.clone(),
            ..Trip::default()
        };
        let followed = |trip: Trip| {
            positions.follow(id, rider, &trip);
            positions.followed().len()
        };
        assert_eq!(followed(trip(2, State::Offered)), 0);
        assert_eq!(followed(trip(3, State::EnRoute)), 1);
        assert_eq!(
            followed(trip(2, State::Offered)),
            1,
            "an older version changes nothing"
        );
        assert_eq!(followed(trip(6, State::Completed)), 0);
    }

    #[test]
    fn a_new_position_is_sent_in_its_round_and_an_unchanged_one_in_every_second() {
        let positions = Positions::default();
        let id = TripId::from(Uuid::from_u128(1));
        let trip = Trip {
            state: State::EnRoute.into(),
            driver: DriverId::from(Uuid::from_u128(3)).name(),
            ..Trip::default()
        };
        positions.follow(id, RiderId::from(Uuid::from_u128(2)), &trip);
        let sent = [1.0, 1.0, 2.0, 3.0, 3.0, 3.0, 3.0].map(|lat| {
            let at = DriverPositionView {
                lat,
                lon: 8.0,
                heading_deg: 0,
                age_ms: 0,
                eta_s: None,
            };
            positions.is_due(id, &at)
        });
        assert_eq!(sent, [true, false, true, true, false, true, false]);
    }

    #[test]
    fn the_newest_ping_is_stored_and_used_only_while_fresh() {
        let positions = Positions::default();
        let driver = DriverId::from(Uuid::from_u128(3));
        let record_ping = |record_time_ms, lat_e7, status: DriverStatus, now_ms| {
            let ping = Ping {
                record_time_ms,
                lat_e7,
                status: status.into(),
                ..Ping::default()
            };
            let now = Timestamp::from_timestamp_millis(now_ms).unwrap();
            positions.record_ping(driver, &ping, now);
        };
        record_ping(3_610_000, 1, DriverStatus::EnRoute, 10_000);
        record_ping(11_000, 2, DriverStatus::EnRoute, 11_000);
        record_ping(9_000, 3, DriverStatus::EnRoute, 11_500);
        record_ping(11_900, 0, DriverStatus::EnRoute, 11_900);
        record_ping(11_950, 4, DriverStatus::Available, 11_950);
        let last_ping = positions.last_ping(driver, 12_000).unwrap();
        assert_eq!((last_ping.age_ms, last_ping.lat), (1_000, 2e-7));
        assert_eq!(
            positions.last_ping(driver, 11_000 + LAST_PING_MAX_AGE_MS + 1),
            None
        );
    }
}
