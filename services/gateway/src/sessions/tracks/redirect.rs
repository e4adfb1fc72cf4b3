//! Finds out how far a ride has come when it gets another destination. The new price leads through
//! the last position of its track.

use hexcab_proto::{
    convert,
    trip::v1::{State, Trip},
};
use hexcab_track::{Fix, Track, TrackPoint};
use hexcab_types::{Point, QuoteClaims, Timestamp};

use super::ride;
use crate::peers::Peers;

/// In this time a car drives so far that the price changes.
const RECENT_MS: i64 = 45_000;
/// A quote covers a drive that is longer by this factor and this distance.
const DETOUR_MAX: f64 = 1.1;
const DETOUR_MIN_M: f64 = 300.0;

pub(crate) struct RideSoFar {
    /// Where the car was seen last.
    pub(crate) car: Point,
    pub(crate) is_recent: bool,
    driven_m: f64,
}

impl RideSoFar {
    /// `None` unless the ride is in progress.
    pub(crate) async fn read(peers: &Peers, trip: &Trip, now: Timestamp) -> Option<Self> {
        let since = ride::track_start(trip).filter(|_| trip.state() == State::InProgress)?;
        let start = Fix::new(
            convert::point(trip.pickup, "").ok()?,
            since.timestamp_millis(),
        );
        let track = Track::new(ride::positions(peers, trip, since).await.fixes);
        let last = track
            .points
            .last()
            .copied()
            .unwrap_or_else(|| TrackPoint::from(start));
        let mut ride = Self {
            car: last.point,
            is_recent: now.timestamp_millis() - last.recorded_ms <= RECENT_MS,
            driven_m: track.distance_m,
        };
        // Positions with the status `available` are in no track.
        if track.points.is_empty()
            && let Some(car) = ride::last_position(peers, trip).await
        {
            ride.car = car;
        }
        Some(ride)
    }

    /// Whether a quote for the whole ride is known to include what was driven.
    pub(crate) fn supports(&self, quote: &QuoteClaims) -> bool {
        let least_m = self.driven_m + self.car.distance_m(quote.dropoff);
        self.is_recent && least_m <= f64::from(quote.distance_m).mul_add(DETOUR_MAX, DETOUR_MIN_M)
    }
}
