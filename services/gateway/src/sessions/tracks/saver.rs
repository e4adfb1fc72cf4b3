//! Copies the positions of metered rides from location's memory to the trip service's database.
//!
//! The loss of any process then loses the positions of at most [`SAVE_EVERY`], which the route
//! across the gap replaces. Every gateway saves every such ride, so none depends on one of them.
//! Nothing runs while there is no such ride.

use std::{
    collections::{HashMap, HashSet},
    sync::Arc,
    time::Duration,
};

use futures::{StreamExt as _, stream};
use hexcab_chassis::{Clock, deadline};
use hexcab_proto::trip::v1::{ListTripsRequest, SaveTracksRequest, SavedTrack, State, Trip};
use hexcab_track::Fix;
use parking_lot::Mutex;
use tokio::sync::Notify;
use tokio_util::sync::CancellationToken;

use super::{
    PATIENCE, live_positions,
    ride::{is_metered_by_track, track_start},
};
use crate::{api::problem::Problem, call, peers::Peers};

/// By the city's clock.
const SAVE_EVERY: Duration = Duration::from_secs(5);
/// The shortest pause by the machine's clock, for simulations and after a failure.
const PAUSE_MIN: Duration = Duration::from_secs(1);
/// How many rides are read together and saved in one call. Location has at most 4,096 positions of
/// each, which keeps the call below the limit of the trip service.
const RIDES_PER_CALL: usize = 12;
const CALLS_AT_ONCE: usize = 4;
/// The limit of the trip service.
const PAGE_SIZE: i32 = 1_000;

#[derive(Default)]
pub struct TrackSaver {
    /// By the name of the trip.
    rides: Mutex<HashMap<String, Arc<MeteredRide>>>,
    /// Whether events may have been missed since the rides were listed.
    is_outdated: Mutex<bool>,
    changed: Notify,
}

struct MeteredRide {
    trip: Trip,
    /// The times of the positions that this gateway has saved.
    saved_ms: Mutex<HashSet<i64>>,
}

impl TrackSaver {
    /// Begins or ends saving a ride, after an event of its trip.
    pub fn observe(&self, trip: &Trip) {
        let mut rides = self.rides.lock();
        if trip.state() != State::InProgress || !is_metered_by_track(trip) {
            rides.remove(&trip.name);
        } else if !rides.contains_key(&trip.name) {
            let ride = MeteredRide {
                trip: trip.clone(),
                saved_ms: Mutex::default(),
            };
            rides.insert(trip.name.clone(), Arc::new(ride));
            self.changed.notify_one();
        }
    }

    /// Lists the rides again, because events may have been missed.
    pub fn reload(&self) {
        *self.is_outdated.lock() = true;
        self.changed.notify_one();
    }

    /// Saves until shutdown.
    pub async fn run(
        self: Arc<Self>,
        peers: Arc<Peers>,
        clock: Clock,
        shutdown: CancellationToken,
    ) -> anyhow::Result<()> {
        let rounds = async {
            loop {
                if self.rides.lock().is_empty() && !*self.is_outdated.lock() {
                    self.changed.notified().await;
                }
                tokio::join!(clock.sleep(SAVE_EVERY), tokio::time::sleep(PAUSE_MIN));
                self.list_if_outdated(&peers).await;
                self.save_all(&peers).await;
            }
        };
        shutdown.run_until_cancelled(rounds).await;
        Ok(())
    }

    async fn list_if_outdated(&self, peers: &Peers) {
        if !std::mem::take(&mut *self.is_outdated.lock()) {
            return;
        }
        let before: Vec<String> = self.rides.lock().keys().cloned().collect();
        match metered_rides(peers).await {
            Ok(trips) => {
                for ended in before.iter().filter(|name| !trips.contains_key(*name)) {
                    self.rides.lock().remove(ended);
                }
                for trip in trips.values() {
                    self.observe(trip);
                }
                // A ride may have ended while it was listed, and no later event would remove it.
                if trips.keys().any(|name| !before.contains(name)) {
                    self.reload();
                }
            }
            Err(problem) => {
                tracing::info!(%problem, "cannot list the metered rides; retrying");
                self.reload();
            }
        }
    }

    async fn save_all(&self, peers: &Peers) {
        let rides: Vec<Arc<MeteredRide>> = self.rides.lock().values().cloned().collect();
        stream::iter(rides.chunks(RIDES_PER_CALL))
            .for_each_concurrent(CALLS_AT_ONCE, |rides| save_new_positions(peers, rides))
            .await;
    }
}

async fn metered_rides(peers: &Peers) -> Result<HashMap<String, Trip>, Problem> {
    let mut trips = HashMap::new();
    let mut page_token = String::new();
    loop {
        let request = ListTripsRequest {
            states: vec![State::InProgress.into()],
            page_size: PAGE_SIZE,
            page_token,
            ..ListTripsRequest::default()
        };
        let page = peers.list_trips(request).await?;
        let metered = page.trips.into_iter().filter(is_metered_by_track);
        trips.extend(metered.map(|trip| (trip.name.clone(), trip)));
        page_token = page.next_page_token;
        if page_token.is_empty() {
            return Ok(trips);
        }
    }
}

async fn save_new_positions(peers: &Peers, rides: &[Arc<MeteredRide>]) {
    let mut unsaved = Vec::new();
    for ride in rides {
        let Some(since) = track_start(&ride.trip) else {
            continue;
        };
        // All of them are read, because a backlog adds positions between the saved ones.
        let mut fixes = live_positions(peers, &ride.trip.driver, since).await;
        let saved_ms = ride.saved_ms.lock();
        fixes.retain(|fix| !saved_ms.contains(&fix.recorded_ms));
        unsaved.push((ride, fixes));
    }
    let tracks = unsaved.iter().map(|(ride, fixes)| track(&ride.trip, fixes));
    if save(peers, tracks.collect()).await {
        for (ride, fixes) in unsaved {
            ride.saved_ms
                .lock()
                .extend(fixes.iter().map(|fix| fix.recorded_ms));
        }
    }
}

/// Saves the positions of a ride that are in `live` and not in `saved`.
pub(super) async fn save_missing(peers: &Peers, trip: &Trip, live: &[Fix], saved: &[Fix]) {
    let saved_ms: HashSet<i64> = saved.iter().map(|fix| fix.recorded_ms).collect();
    let mut missing = live.to_vec();
    missing.retain(|fix| !saved_ms.contains(&fix.recorded_ms));
    save(peers, vec![track(trip, &missing)]).await;
}

fn track(trip: &Trip, fixes: &[Fix]) -> SavedTrack {
    SavedTrack {
        trip: trip.name.clone(),
        positions: fixes.iter().copied().map(Into::into).collect(),
    }
}

/// Returns whether the positions are saved.
async fn save(peers: &Peers, mut tracks: Vec<SavedTrack>) -> bool {
    tracks.retain(|track| !track.positions.is_empty());
    if tracks.is_empty() {
        return true;
    }
    let request = SaveTracksRequest { tracks };
    let saved = deadline::scope(
        peers.patience(PATIENCE),
        call!(peers.tracks, save_tracks(request)),
    )
    .await;
    if let Err(problem) = &saved {
        tracing::info!(%problem, "cannot save the positions of metered rides; retrying");
    }
    saved.is_ok()
}
