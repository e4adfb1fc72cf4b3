//! The clients that watch one trip.
//!
//! Invariant: a watch yields every version after its first one once, and in order. Events only say
//! that there is a newer one; versions that they skip are read from the trip service. So a client
//! can resume on any replica.

use std::{
    collections::{HashSet, VecDeque},
    sync::Arc,
};

use hexcab_proto::trip::v1::{ListTripEventsRequest, State, Trip};
use hexcab_types::{RiderId, TripId};
use tokio::{
    sync::{Notify, mpsc},
    time::Instant,
};
use tokio_util::sync::CancellationToken;

use super::{
    positions::{Audience, PositionFeed, Positions},
    registry::{CloseReason, CloseSignal, SessionGuard, Sessions},
    snapshot::{is_sent, whenever_missed},
    trip_state::{is_driven, is_terminal},
};
use crate::{
    api::problem::Problem, call, config::SessionConfig, peers::Peers,
    views::trip::DriverPositionView,
};

pub(crate) enum Update {
    Trip(Arc<Trip>),
    Position(DriverPositionView),
}

pub(crate) struct TripWatches {
    pub(crate) sessions: Arc<Sessions<TripId, Update>>,
    followed: Positions,
    missed: Notify,
    peers: Arc<Peers>,
}

impl TripWatches {
    pub(crate) fn new(config: &SessionConfig, peers: Arc<Peers>) -> Self {
        // The admission limits the watches of a user. A limit per trip would let one evict another's.
        let config = SessionConfig {
            per_user_max: usize::MAX,
            ..config.clone()
        };
        Self {
            sessions: Arc::new(Sessions::new(&config)),
            followed: Positions::default(),
            missed: Notify::new(),
            peers,
        }
    }

    /// Opens a watch that begins after a version, or with the current one for 0. The guard keeps it
    /// registered. With `owner`, the trips of other riders do not exist.
    pub(crate) async fn open(
        &self,
        id: TripId,
        after_version: i64,
        owner: Option<RiderId>,
        until: Instant,
    ) -> Result<(Watch, SessionGuard<TripId, Update>), Problem> {
        // Registered before the trip is read, so that no event falls between the two.
        let connected = self.sessions.connect(id, until);
        let trip = self.peers.get_trip(id).await?;
        if owner.is_some_and(|rider| trip.rider != rider.name()) {
            return Err(Problem::no_such_trip());
        }
        self.follow(id, &trip);
        // After a restore, a client can know a version that does not exist.
        let is_known = (1..=trip.version).contains(&after_version);
        let mut watch = Watch {
            peers: self.peers.clone(),
            updates: connected.messages,
            close_signal: connected.guard.close_signal(),
            version: if is_known {
                after_version
            } else {
                trip.version - 1
            },
            state: trip.state(),
            unsent: VecDeque::new(),
        };
        watch.advance(Arc::new(trip)).await?;
        Ok((watch, connected.guard))
    }

    /// Never waits: a watch whose queue is full is closed.
    pub(crate) fn notify(&self, id: TripId, trip: &Trip) {
        let sessions = self.sessions.get(id);
        if sessions.is_empty() {
            return;
        }
        self.follow(id, trip);
        let shared = Arc::new(trip.clone());
        for session in sessions {
            session.send(Update::Trip(shared.clone()));
        }
    }

    /// Reads all watched trips again, because events may have been missed.
    pub(crate) fn reload(&self) {
        self.missed.notify_one();
    }

    pub(crate) async fn run(
        self: Arc<Self>,
        positions: Arc<PositionFeed>,
        shutdown: CancellationToken,
    ) -> anyhow::Result<()> {
        let reloads = whenever_missed(&self.missed, || self.notify_all());
        let work = futures::future::join(positions.feed(&*self), reloads);
        shutdown.run_until_cancelled(Box::pin(work)).await;
        self.sessions.close().await;
        Ok(())
    }

    async fn notify_all(&self) -> bool {
        let watched: HashSet<TripId> = self.sessions.all().iter().map(|(id, _)| *id).collect();
        let mut is_complete = true;
        for id in watched {
            let read = self.peers.get_trip(id).await;
            is_complete &= is_sent(read.map(|trip| self.notify(id, &trip)));
        }
        is_complete
    }

    fn follow(&self, id: TripId, trip: &Trip) {
        if let Ok(rider) = RiderId::from_name(&trip.rider) {
            self.followed.follow(id, rider, trip);
        }
    }
}

impl Audience for TripWatches {
    fn followed(&self) -> &Positions {
        &self.followed
    }

    fn is_connected(&self, trip: TripId, _: RiderId) -> bool {
        self.sessions.has(trip)
    }

    fn send(&self, trip: TripId, _: RiderId, at: &DriverPositionView) {
        for session in self.sessions.get(trip) {
            session.send(Update::Position(at.clone()));
        }
    }
}

pub(crate) struct Watch {
    peers: Arc<Peers>,
    updates: mpsc::Receiver<Box<Update>>,
    close_signal: CloseSignal,
    /// The newest version that was sent or is in `unsent`, and its state.
    version: i64,
    state: State,
    unsent: VecDeque<Arc<Trip>>,
}

impl Watch {
    /// The next update, or `None` after the trip's last version.
    pub(crate) async fn next(&mut self) -> Result<Option<Update>, Problem> {
        loop {
            if let Some(trip) = self.unsent.pop_front() {
                return Ok(Some(Update::Trip(trip)));
            }
            if is_terminal(self.state) {
                return Ok(None);
            }
            let update = tokio::select! {
                biased;
                reason = self.close_signal.closed() => return reason.problem().map_or(Ok(None), Err),
                Some(update) = self.updates.recv() => *update,
            };
            match update {
                // Boxed, so that a waiting watch does not hold the memory of a call.
                Update::Trip(trip) => Box::pin(self.advance(trip)).await?,
                Update::Position(_) if is_driven(self.state) => return Ok(Some(update)),
                Update::Position(_) => {}
            }
        }
    }

    async fn advance(&mut self, trip: Arc<Trip>) -> Result<(), Problem> {
        if trip.version <= self.version {
            return Ok(());
        }
        let skipped = self.version + 1..trip.version;
        if !skipped.is_empty() {
            let request = ListTripEventsRequest {
                name: trip.name.clone(),
            };
            let history = call!(self.peers.trip, list_trip_events(request)).await?;
            let missed = history
                .events
                .into_iter()
                .filter(|event| skipped.contains(&event.version));
            self.unsent
                .extend(missed.filter_map(|event| event.after.map(Arc::new)));
        }
        self.version = trip.version;
        self.state = trip.state();
        self.unsent.push_back(trip);
        Ok(())
    }
}

impl Drop for Watch {
    fn drop(&mut self) {
        self.close_signal.close(CloseReason::Left);
    }
}
