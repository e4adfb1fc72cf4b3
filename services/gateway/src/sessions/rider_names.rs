//! The name by which a driver asks for their rider, if the order names no passenger. Identity has
//! it, and is asked once for each accepted trip.
//!
//! Invariant: a trip reaches its driver also without the name. While identity is unavailable, it
//! delays a message by at most a second, and is then not asked for ten seconds.

use std::{sync::Arc, time::Duration};

use hexcab_proto::{
    identity::v1::GetRidersRequest,
    trip::v1::{State, Trip},
};
use moka::sync::Cache;
use parking_lot::Mutex;
use tokio::time::{Instant, timeout};

use super::trip_state::is_driven;
use crate::{api::text::non_empty, peers::Peers, views::trip::TripView};

const ANSWER_WITHIN: Duration = Duration::from_secs(1);
/// How long identity is not called after a failed call.
const OUTAGE_PAUSE: Duration = Duration::from_secs(10);
/// How long a name is used, so that a changed or erased one does not stay.
const KEPT_FOR: Duration = Duration::from_secs(600);
const TRIPS_MAX: u64 = 50_000;

pub struct RiderNames {
    peers: Arc<Peers>,
    /// By the name of the trip. The value is empty for a rider without a name.
    known: Cache<String, String>,
    unavailable_until: Mutex<Option<Instant>>,
}

impl RiderNames {
    pub fn new(peers: Arc<Peers>) -> Self {
        Self {
            peers,
            known: Cache::builder()
                .max_capacity(TRIPS_MAX)
                .time_to_live(KEPT_FOR)
                .build(),
            unavailable_until: Mutex::default(),
        }
    }

    /// The trip for its driver, with the name of its rider.
    pub async fn view_for_driver(&self, trip: &Trip) -> TripView {
        self.load(trip).await;
        self.seen_view(trip)
    }

    /// The trip for its driver. Call [`Self::load`] before.
    pub fn seen_view(&self, trip: &Trip) -> TripView {
        let mut view = TripView::for_driver(trip);
        view.passenger_name = view.passenger_name.or_else(|| self.seen(trip));
        view
    }

    /// The name of the rider as the driver sees it. Call [`Self::load`] before.
    pub fn seen(&self, trip: &Trip) -> Option<String> {
        let name = is_name_shown(trip).then(|| self.known.get(&trip.name))??;
        non_empty(name)
    }

    /// Asks identity for the name, unless it is known or not shown.
    pub async fn load(&self, trip: &Trip) {
        let Ok(identity) = self.peers.identity() else {
            return;
        };
        let paused_until = *self.unavailable_until.lock();
        let is_paused = paused_until.is_some_and(|until| Instant::now() < until);
        if is_paused || !is_name_shown(trip) || self.known.contains_key(&trip.name) {
            return;
        }
        let request = GetRidersRequest {
            names: vec![trip.rider.clone()],
        };
        let call = identity
            .riders
            .call_once(|mut riders| async move { riders.get_riders(request).await });
        if let Ok(Ok(found)) = timeout(self.peers.patience(ANSWER_WITHIN), call).await {
            let full_name = found.riders.first().map_or("", |rider| &rider.full_name);
            let name = shown_part(full_name, trip).to_owned();
            self.known.insert(trip.name.clone(), name);
        } else {
            tracing::warn!("identity did not tell the name of a rider; their driver sees none");
            *self.unavailable_until.lock() = Some(Instant::now() + OUTAGE_PAUSE);
        }
    }
}

fn is_name_shown(trip: &Trip) -> bool {
    let has_driver = is_driven(trip.state()) || trip.state() == State::Completed;
    // A partner fleet can book a ride for any phone number, and must not learn whose it is.
    let is_order_of_fleet =
        !trip.booked_by.is_empty() && !trip.fleet.is_empty() && trip.commissions.is_empty();
    has_driver && trip.passenger.is_none() && !trip.is_street_ride && !is_order_of_fleet
}

/// A caller has no app that shows the car, so their driver needs the name on the doorbell or of the
/// hotel. For a rider with the app, the first name is enough.
fn shown_part<'a>(full_name: &'a str, trip: &Trip) -> &'a str {
    if trip.booked_by.is_empty() {
        full_name.split_whitespace().next().unwrap_or_default()
    } else {
        full_name
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_driver_sees_the_first_name_of_a_rider_and_the_whole_name_of_a_caller() {
        for (state, booked_by, fleet, expected) in [
            (State::Offered, "", "", None),
            (State::EnRoute, "", "", Some("Ana")),
            (State::EnRoute, "operators/a", "", Some("Ana Silva")),
            (State::EnRoute, "operators/a", "fleets/acme", None),
            (State::Cancelled, "", "", None),
        ] {
            let trip = Trip {
                state: state.into(),
                booked_by: booked_by.to_owned(),
                fleet: fleet.to_owned(),
                ..Trip::default()
            };
            let seen = is_name_shown(&trip).then(|| shown_part("Ana Silva", &trip));
            assert_eq!(seen, expected, "{trip:?}");
        }
    }
}
