//! Sends the current state of their trips to apps that connect or may have missed events.
//!
//! The order matters. The session is registered first and gets events from then on. Then the trip
//! service is asked. A change in between arrives twice, and [`Session::send_trip`] sends it once.

use std::{sync::Arc, time::Duration};

use hexcab_proto::trip::v1::{ListTripsRequest, Trip};
use hexcab_types::{DriverId, RiderId, TripId};
use tokio::sync::Notify;
use tokio_util::sync::CancellationToken;

use super::{push::Push, registry::Session, trip_cache::TripCache, trip_state::sort_own_last};
use crate::{
    api::problem::Problem,
    peers::{DRIVER_STATES, Peers},
    views::message::{DriverMessage, RiderMessage},
};

/// Maximum number of open trips to read for a driver. They have at most one open trip and one offer
/// (invariant I1).
const DRIVER_TRIPS_MAX: i32 = 10;
/// Maximum number of running trips that a rider's session gets when it opens. They must fit into
/// its queue (`session.queue_max`), which nobody reads yet.
const RIDER_TRIPS_MAX: usize = 100;
/// The pause before snapshots are sent again that the trip service did not answer.
const RETRY_INTERVAL: Duration = Duration::from_secs(2);

/// Reads the open trips of users from the trip service, and sends them like events.
pub struct Snapshots {
    pub push: Arc<Push>,
    pub peers: Arc<Peers>,
    pub trip_cache: Arc<TripCache>,
}

impl Snapshots {
    /// Sends a rider's session the state of the rider's running trips. Their own one comes last,
    /// because an app that shows one trip keeps the last one that it got.
    pub async fn send_to_rider(
        &self,
        rider: RiderId,
        session: &Session<RiderMessage>,
    ) -> Result<(), Problem> {
        let known = session.open_trips();
        let mut running = self.peers.running_trips(rider).await?;
        sort_own_last(&mut running);
        running.drain(..running.len().saturating_sub(RIDER_TRIPS_MAX));
        for (id, trip) in self.with_known(running, known).await? {
            self.push.profiles.load_driver_of(&trip).await;
            if self.push.notify_rider_session(session, id, &trip) {
                self.push.positions.follow(id, rider, &trip);
            }
        }
        Ok(())
    }

    /// Sends a driver's session the driver's open offer and trip.
    pub async fn send_to_driver(
        &self,
        driver: DriverId,
        session: &Session<DriverMessage>,
    ) -> Result<(), Problem> {
        let request = ListTripsRequest {
            driver: driver.name(),
            states: DRIVER_STATES.map(i32::from).into(),
            page_size: DRIVER_TRIPS_MAX,
            ..ListTripsRequest::default()
        };
        let known = session.open_trips();
        let open = self.peers.list_trips(request).await?.trips;
        for (id, trip) in self.with_known(open, known).await? {
            self.push.rider_names.load(&trip).await;
            self.push.notify_driver_session(session, driver, id, &trip);
        }
        Ok(())
    }

    /// Adds to the user's open trips those that were open when the session last got an update about
    /// them.
    async fn with_known(
        &self,
        open: Vec<Trip>,
        known: Vec<TripId>,
    ) -> Result<Vec<(TripId, Trip)>, Problem> {
        let mut trips = Vec::new();
        for trip in open {
            if let Ok(id) = TripId::from_name(&trip.name) {
                trips.push((id, trip));
            }
        }
        // A trip that has ended in the meantime is not in the list, and the app must learn of its
        // end.
        for id in known {
            if trips.iter().all(|(listed, _)| *listed != id) {
                trips.push((id, self.peers.get_trip(id).await?));
            }
        }
        for (id, trip) in &trips {
            self.trip_cache.observe(*id, trip);
        }
        Ok(trips)
    }

    /// Sends snapshots to all sessions whenever `missed` signals that events may have been missed.
    /// Runs until shutdown.
    pub async fn resend(
        self: Arc<Self>,
        missed: Arc<Notify>,
        shutdown: CancellationToken,
    ) -> anyhow::Result<()> {
        // The future is large; boxing it keeps the stack small.
        let resending = Box::pin(whenever_missed(&missed, || self.send_to_all()));
        shutdown.run_until_cancelled(resending).await;
        Ok(())
    }

    /// Sends snapshots to all sessions. Returns whether each one got its own.
    async fn send_to_all(&self) -> bool {
        let mut is_complete = true;
        for (rider, session) in self.push.riders.all() {
            is_complete &= is_sent(self.send_to_rider(rider, &session).await);
        }
        // Most drivers are free, and those with a trip must not wait for them.
        let mut drivers = self.push.drivers.all();
        drivers.sort_by_cached_key(|(_, session)| session.open_trips().is_empty());
        for (driver, session) in drivers {
            is_complete &= is_sent(self.send_to_driver(driver, &session).await);
        }
        is_complete
    }
}

/// Calls `send` when events may have been missed, and again until it returns true. An app that
/// stays connected has no other way to learn of a trip that has ended: its driver would go on
/// waiting at a pickup, or riding.
pub(super) async fn whenever_missed<F: Future<Output = bool>>(
    missed: &Notify,
    send: impl Fn() -> F,
) {
    loop {
        missed.notified().await;
        while !send().await {
            tokio::time::sleep(RETRY_INTERVAL).await;
        }
    }
}

pub(super) fn is_sent(result: Result<(), Problem>) -> bool {
    if let Err(problem) = &result {
        tracing::warn!(%problem, "cannot load a snapshot for a session, which may have missed a trip update; trying again");
    }
    result.is_ok()
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicU32, Ordering};

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn missed_updates_are_sent_when_the_trip_service_answers_again() {
        let missed = Notify::new();
        let tries = AtomicU32::new(0);
        let is_up = || tries.fetch_add(1, Ordering::Relaxed) >= 2;
        let sending = whenever_missed(&missed, || std::future::ready(is_up()));
        missed.notify_one();
        // The clock stands still while there is work.
        let ended = tokio::time::timeout(Duration::from_secs(3_600), sending).await;
        assert!(ended.is_err());
        assert_eq!(tries.into_inner(), 3, "nothing is sent again afterwards");
    }
}
