//! The active trips of a city, built from events, responses and listings in any order.
//!
//! Invariants:
//! - Each trip has its newest known version. An older or repeated version changes nothing, even
//!   after the trip has ended. This holds for the last [`ENDED_KEPT`] ended trips.
//! - A trip that is missing in a listing is not removed but looked up, because its event may be
//!   newer than the listing.

use std::{
    cmp::Reverse,
    collections::{HashMap, HashSet, VecDeque},
    sync::Arc,
};

use chrono::TimeDelta;
use hexcab_market::{
    rides::{Ride, Rides},
    window::{Request, plan::RequestPlan},
};
use hexcab_types::{DriverId, Timestamp, TripId};

use super::{
    assigned_trips::{AssignedTrip, AssignedTrips},
    promised_rides::PromisedRides,
    trip_update::{TripStatus, TripUpdate},
};

/// Number of ended trips whose versions are remembered, so that late events do not reopen them.
pub const ENDED_KEPT: usize = 20_000;
/// How long a driver gets no offers after the trip service called them busy, city time. The event
/// of their other trip arrives in this time.
pub const BUSY_EXCLUSION: TimeDelta = TimeDelta::seconds(5);
/// How long a request is left out after its offer was refused for a reason that the trip does not
/// show, city time.
pub const REQUEST_EXCLUSION: TimeDelta = TimeDelta::seconds(5);
/// Maximum number of trips with a driver in a window. Each costs a search in every window, and a
/// city of 20,000 cars has a thousand of them.
const EXCHANGEABLE_MAX: usize = 100;

/// How long a driver's app may still report the driver as available after an assignment, city time.
/// The search must exclude the driver until then.
const APP_STATUS_DELAY: TimeDelta = TimeDelta::seconds(20);

#[derive(Debug, Default)]
pub struct ActiveTrips {
    trips: HashMap<TripId, Entry>,
    ended: Ended,
    excluded_drivers: HashMap<DriverId, Timestamp>,
    rides: Rides,
    assigned: AssignedTrips,
    promised: PromisedRides,
    changes: u64,
}

/// A point in the sequence of changes.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Revision(u64);

#[derive(Debug)]
struct Entry {
    version: i64,
    changed: Revision,
    stage: Stage,
}

#[derive(Debug)]
enum Stage {
    Open(Open),
    Offered(DriverId),
    Assigned { driver: DriverId, since: Timestamp },
}

#[derive(Debug)]
struct Open {
    request: Arc<Request>,
    /// Whether the request was in a window before.
    tried: bool,
    /// Whether drivers were searched for the request before, with a response.
    searched: bool,
    /// The result of an offer is unknown. The trip must be looked up before it is in a window
    /// again.
    unconfirmed: bool,
    excluded_until: Option<Timestamp>,
    /// The last window that had room for the request.
    last_window: Option<Timestamp>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum NextWindow {
    /// No request is waiting.
    NotNeeded,
    /// At once: there is a single new request and no open offer, so waiting for more requests would
    /// only delay the rider.
    Immediately,
    /// After the regular interval, so that several requests are matched together.
    AfterInterval,
}

#[derive(Debug, Clone)]
pub struct WindowRequest {
    pub request: Arc<Request>,
    /// Whether drivers were searched for it before.
    pub searched: bool,
}

#[derive(Debug, Default)]
pub struct WindowInput {
    /// The requests, with the longest waiting first.
    pub requests: Vec<WindowRequest>,
    /// Drivers who must not get an offer.
    pub busy: HashSet<DriverId>,
    /// The busy drivers whose apps may still report them as available.
    pub recently_busy: Vec<DriverId>,
    /// When drivers must be free for a ride that they have promised.
    pub promised: HashMap<DriverId, Timestamp>,
    /// Trips that may be exchanged because their driver is still on the way. Empty if the city has
    /// no exchanges.
    pub exchangeable: Vec<Arc<AssignedTrip>>,
}

impl ActiveTrips {
    /// Applies a version of a trip. Returns false when the version is not newer than the known one.
    pub fn apply(&mut self, update: TripUpdate) -> bool {
        if self
            .version(update.trip)
            .is_some_and(|known| known >= update.version)
        {
            return false;
        }
        self.changes += 1;
        self.rides.note(update.trip, update.ride);
        self.promised.note(update.trip, update.promised);
        self.update_assigned(&update);
        let stage = match update.status {
            TripStatus::Open(request) => Stage::Open(Open::new(request)),
            TripStatus::Offered(driver) => Stage::Offered(driver),
            TripStatus::Assigned(driver) => Stage::Assigned {
                driver,
                since: update.changed_at,
            },
            TripStatus::Inactive => {
                self.trips.remove(&update.trip);
                self.ended.note(update.trip, update.version);
                return true;
            }
        };
        let entry = Entry {
            version: update.version,
            changed: Revision(self.changes),
            stage,
        };
        self.trips.insert(update.trip, entry);
        true
    }

    fn update_assigned(&mut self, update: &TripUpdate) {
        let before = self
            .trips
            .get(&update.trip)
            .and_then(|entry| entry.stage.driver());
        let now = match &update.status {
            TripStatus::Offered(driver) | TripStatus::Assigned(driver) => Some(*driver),
            TripStatus::Open(_) | TripStatus::Inactive => None,
        };
        if before.is_some() && before != now {
            self.assigned.freed(update.changed_at);
        }
        self.assigned.note(update.trip, update.assigned.clone());
    }

    pub fn version(&self, trip: TripId) -> Option<i64> {
        let open = self.trips.get(&trip).map(|entry| entry.version);
        open.or_else(|| self.ended.versions.get(&trip).copied())
    }

    /// Sets the trace context of a request from the event of the same version. The version itself
    /// may be known from elsewhere.
    pub fn set_context(&mut self, trip: TripId, version: i64, context: String) {
        if let Some(open) = self.open_at(trip, version) {
            // A running window may share the request. It keeps its own copy.
            Arc::make_mut(&mut open.request).context = Some(context);
        }
    }

    pub fn revision(&self) -> Revision {
        Revision(self.changes)
    }

    /// Applies a listing of all active trips that was started at revision `begun`. Changes after
    /// `until` are skipped, because their events follow and have a better trace context. Returns
    /// the trips that are missing in the listing and have not changed since it started: their end
    /// was missed.
    pub fn merge(
        &mut self,
        listed: Vec<TripUpdate>,
        begun: Revision,
        until: Timestamp,
    ) -> Vec<TripId> {
        let names: HashSet<TripId> = listed.iter().map(|update| update.trip).collect();
        let missed = |(trip, entry): (&TripId, &Entry)| {
            // A trip that changed after the listing began may be too new to be in it.
            (entry.changed <= begun && !names.contains(trip)).then_some(*trip)
        };
        let missed = self.trips.iter().filter_map(missed).collect();
        for update in listed
            .into_iter()
            .filter(|update| update.changed_at <= until)
        {
            self.apply(update);
        }
        missed
    }

    /// Removes a trip that the trip service does not know.
    pub fn forget(&mut self, trip: TripId) {
        self.trips.remove(&trip);
        self.rides.note(trip, None);
        self.assigned.note(trip, None);
        self.promised.note(trip, None);
    }

    /// The drivers who have a trip or an open offer, or were recently called busy by the trip
    /// service.
    pub fn busy(&self, now: Timestamp) -> HashSet<DriverId> {
        let excluded_drivers = self
            .excluded_drivers
            .iter()
            .filter(|(_, until)| **until > now);
        let engaged = self.trips.values().filter_map(|entry| match &entry.stage {
            Stage::Offered(driver) | Stage::Assigned { driver, .. } => Some(*driver),
            Stage::Open(_) => None,
        });
        engaged
            .chain(excluded_drivers.map(|(driver, _)| *driver))
            .collect()
    }

    pub fn rides(&self) -> Vec<Ride> {
        self.rides.all()
    }

    pub fn next_window(&self, now: Timestamp) -> NextWindow {
        let mut waiting = self.waiting(now);
        match (waiting.next(), waiting.next()) {
            (None, _) => NextWindow::NotNeeded,
            (Some(only), None) if !only.tried && !self.has_offers() => NextWindow::Immediately,
            (Some(_), _) => NextWindow::AfterInterval,
        }
    }

    /// Closes a window and returns its requests. They count as tried from now on.
    pub fn close_window(&mut self, now: Timestamp) -> WindowInput {
        self.excluded_drivers.retain(|_, until| *until > now);
        let mut input = WindowInput {
            busy: self.excluded_drivers.keys().copied().collect(),
            promised: self.promised.deadlines(now),
            ..WindowInput::default()
        };
        input.recently_busy.extend(self.excluded_drivers.keys());
        for entry in self.trips.values_mut() {
            match &mut entry.stage {
                Stage::Open(open) => {
                    if open.is_ready(now) {
                        open.tried = true;
                        let request = open.request.clone();
                        let searched = open.searched;
                        input.requests.push(WindowRequest { request, searched });
                    }
                }
                Stage::Offered(driver) => {
                    input.busy.insert(*driver);
                    input.recently_busy.push(*driver);
                }
                Stage::Assigned { driver, since } => {
                    input.busy.insert(*driver);
                    if now - *since < APP_STATUS_DELAY {
                        input.recently_busy.push(*driver);
                    }
                }
            }
        }
        input
            .requests
            .sort_by_key(|waiting| (waiting.request.created_at, waiting.request.trip));
        input.recently_busy.sort_unstable();
        input.recently_busy.dedup();
        input
    }

    /// Leaves only as many requests in a window as it has room for: those that have waited longest
    /// for a window. So each request gets its turn, however many there are.
    pub fn limit_requests(&mut self, input: &mut WindowInput, most: usize, now: Timestamp) {
        if input.requests.len() > most {
            let last_window = |trip| match self.trips.get(&trip).map(|entry| &entry.stage) {
                Some(Stage::Open(open)) => open.last_window,
                Some(Stage::Offered(_) | Stage::Assigned { .. }) | None => None,
            };
            let requests = &mut input.requests;
            // The sort is stable: among those with the same last window, the oldest request comes
            // first.
            requests.sort_by_key(|waiting| last_window(waiting.request.trip));
            requests.truncate(most);
            requests.sort_by_key(|waiting| (waiting.request.created_at, waiting.request.trip));
        }
        for waiting in &input.requests {
            if let Some(Entry {
                stage: Stage::Open(open),
                ..
            }) = self.trips.get_mut(&waiting.request.trip)
            {
                open.last_window = Some(now);
            }
        }
    }

    /// Adds the trips that may be exchanged to a window. Their drivers do not count as busy in it.
    /// `may` tells whether the rules allow it for a request.
    pub fn add_exchangeable(
        &self,
        input: &mut WindowInput,
        now: Timestamp,
        may: impl Fn(&Request) -> bool,
    ) {
        let exchangeable = self.assigned.exchangeable(now);
        input.exchangeable = exchangeable
            .filter(|assigned| may(&assigned.request))
            .collect();
        // A driver who is far from the pickup has the most time to save.
        input.exchangeable.sort_unstable_by_key(|assigned| {
            (Reverse(assigned.exchange_until), assigned.request.trip)
        });
        input.exchangeable.truncate(EXCHANGEABLE_MAX);
        input
            .exchangeable
            .sort_unstable_by_key(|assigned| assigned.request.trip);
        let free: HashSet<DriverId> = input
            .exchangeable
            .iter()
            .map(|assigned| assigned.driver)
            .collect();
        input.busy.retain(|driver| !free.contains(driver));
        input.recently_busy.retain(|driver| !free.contains(driver));
    }

    /// Whether a driver became free who might take over a trip.
    pub fn has_news_for_exchanges(&self, now: Timestamp, may: impl Fn(&Request) -> bool) -> bool {
        self.assigned.has_candidates(now, may)
    }

    pub fn mark_exchange_unknown(&mut self, legs: &[RequestPlan]) {
        for leg in legs {
            self.mark_unknown(leg.request.trip, leg.request.version);
            self.assigned.mark_unknown(leg.request.trip);
        }
    }

    /// Called when an exchange was refused and its trips were looked up. If one has changed, that
    /// was the reason. If none has, the reason is unknown, and the trips are excluded from
    /// exchanges for a while.
    pub fn exclude_refused(&mut self, legs: &[RequestPlan], now: Timestamp) {
        let is_as_seen =
            |leg: &RequestPlan| self.version(leg.request.trip) == Some(leg.request.version);
        if legs.iter().all(is_as_seen) {
            for leg in legs {
                self.assigned.exclude(leg.request.trip, now);
            }
        }
    }

    /// Records that drivers were searched for this version of a trip.
    pub fn mark_searched(&mut self, trip: TripId, version: i64) {
        if let Some(open) = self.open_at(trip, version) {
            open.searched = true;
        }
    }

    /// Excludes a driver for a while, because the trip service called them busy.
    pub fn exclude_driver(&mut self, driver: DriverId, now: Timestamp) {
        self.excluded_drivers.insert(driver, now + BUSY_EXCLUSION);
    }

    pub fn exclude_request(&mut self, trip: TripId, version: i64, now: Timestamp) {
        if let Some(open) = self.open_at(trip, version) {
            open.excluded_until = Some(now + REQUEST_EXCLUSION);
        }
    }

    /// Keeps a driver from this version of a trip. For a later version, trip refuses them again.
    pub fn exclude_pair(&mut self, trip: TripId, version: i64, driver: DriverId) {
        if let Some(open) = self.open_at(trip, version) {
            Arc::make_mut(&mut open.request).excluded.insert(driver);
        }
    }

    /// Records that the result of an offer for this version is unknown.
    pub fn mark_unknown(&mut self, trip: TripId, version: i64) {
        // If a newer version has arrived in the meantime, it already shows the result.
        if let Some(open) = self.open_at(trip, version) {
            open.unconfirmed = true;
        }
    }

    /// Records that the trip was looked up, so its state is known again.
    pub fn confirm(&mut self, trip: TripId) {
        self.assigned.confirm(trip);
        if let Some(Entry {
            stage: Stage::Open(open),
            ..
        }) = self.trips.get_mut(&trip)
        {
            open.unconfirmed = false;
        }
    }

    /// Trips with an unknown result. They must be looked up before the next window.
    pub fn unconfirmed(&self) -> Vec<TripId> {
        self.open_trips()
            .filter(|open| open.unconfirmed)
            .map(|open| open.request.trip)
            .chain(self.assigned.unconfirmed())
            .collect()
    }

    /// All open requests, with the longest waiting first.
    pub fn open_requests(&self) -> Vec<Arc<Request>> {
        let mut requests: Vec<_> = self.open_trips().map(|open| open.request.clone()).collect();
        requests.sort_by_key(|request| (request.created_at, request.trip));
        requests
    }

    fn open_trips(&self) -> impl Iterator<Item = &Open> {
        self.trips.values().filter_map(|entry| match &entry.stage {
            Stage::Open(open) => Some(open),
            Stage::Offered(_) | Stage::Assigned { .. } => None,
        })
    }

    fn waiting(&self, now: Timestamp) -> impl Iterator<Item = &Open> {
        self.open_trips()
            .filter(move |open| open.request.expires_at > now)
    }

    fn has_offers(&self) -> bool {
        self.trips
            .values()
            .any(|entry| matches!(entry.stage, Stage::Offered(_)))
    }

    fn open_at(&mut self, trip: TripId, version: i64) -> Option<&mut Open> {
        match self.trips.get_mut(&trip) {
            Some(Entry {
                version: known,
                stage: Stage::Open(open),
                ..
            }) if *known == version => Some(open),
            Some(_) | None => None,
        }
    }
}

impl Stage {
    /// The driver who has the trip or its offer.
    const fn driver(&self) -> Option<DriverId> {
        match self {
            Self::Open(_) => None,
            Self::Offered(driver) | Self::Assigned { driver, .. } => Some(*driver),
        }
    }
}

impl Open {
    fn new(request: Arc<Request>) -> Self {
        Self {
            request,
            tried: false,
            searched: false,
            unconfirmed: false,
            excluded_until: None,
            last_window: None,
        }
    }

    /// Whether the request can be in a window. An offer for an expired request would be refused.
    fn is_ready(&self, now: Timestamp) -> bool {
        !self.unconfirmed
            && self.request.expires_at > now
            && self.excluded_until.is_none_or(|until| until <= now)
    }
}

/// The versions of the latest ended trips.
#[derive(Debug, Default)]
struct Ended {
    versions: HashMap<TripId, i64>,
    order: VecDeque<TripId>,
}

impl Ended {
    fn note(&mut self, trip: TripId, version: i64) {
        if self.versions.insert(trip, version).is_none() {
            self.order.push_back(trip);
        }
        if self.order.len() > ENDED_KEPT
            && let Some(oldest) = self.order.pop_front()
        {
            self.versions.remove(&oldest);
        }
    }
}

#[cfg(test)]
mod tests;
