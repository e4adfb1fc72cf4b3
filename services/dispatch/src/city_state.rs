//! The state of a city: its current rules, its active trips while this process owns it, and its
//! latest decisions.
//!
//! Invariants: no lock is held across an `await`. A process without the city's Kafka partition has
//! no active trips for it, and ignores late responses and listings. A window uses one version of
//! the rules.

use std::{
    collections::HashMap,
    sync::{Arc, OnceLock},
    time::Duration,
};

use hexcab_cities::{City, CurrentRules, PerCity, QueueRules};
use hexcab_market::{
    patience::Patience,
    window::{Request, exchanges, plan::RequestCandidates},
    zone_map::ZoneCosts,
};
use hexcab_road::RoadTimes;
use hexcab_types::{CityId, DecisionId, DriverId, Timestamp, TripId};
use parking_lot::Mutex;
use tokio::{sync::Notify, time::Instant};

use crate::{
    domain::{
        ActiveTrips, Decision, DecisionLog, NextWindow, Policies, Revision, TripUpdate,
        WindowInput, WindowSize,
        missed_rides::{self, MissedRide},
        queues::{ArrivesInTime, Queues, Turn},
        swap_offers::SwapOffers,
    },
    fairness::Fairness,
    reposition::{Disabled, Repositioning},
};

/// If a looked-up trip has changed and no event arrived for this long, events may have been lost;
/// real time.
const EVENT_SILENCE: Duration = Duration::from_secs(1);

pub type Cities = PerCity<Arc<CityState>>;

/// The rules of a city, and the policies that they choose.
pub struct CityRules {
    pub city: City,
    pub policies: Policies,
}

impl CityRules {
    /// Whether the city exchanges trips between drivers: its rules must allow it, and at least one
    /// of its policies must do it.
    pub fn exchanges(&self) -> bool {
        self.city.dispatch.exchange.on && self.policies.has_exchanges()
    }

    /// The maximum age of a position that counts, milliseconds.
    pub fn max_position_age_ms(&self) -> i32 {
        let age_s = self.city.dispatch.max_position_age_s;
        i32::try_from(age_s.saturating_mul(1_000)).unwrap_or(i32::MAX)
    }

    /// Whether a trip may be exchanged: its policy does so, and it does not begin at a rank or an
    /// airport. There the ride belongs to the driver who was first in the queue, also if somebody
    /// else is nearer.
    fn may_exchange(&self, request: &Request) -> bool {
        let mut queues = self.city.queues.iter();
        !queues.any(|queue| queue.serves(request.pickup))
            && exchanges::exchanges_trips(self.policies.for_request(request).name())
    }
}

/// The state of a city. See the module.
pub struct CityState {
    pub id: CityId,
    rules: CurrentRules<CityRules>,
    pub road: Arc<dyn RoadTimes>,
    /// The repositioning at the start. [`Self::current_repositioning`] also has a later one.
    pub repositioning: Result<Repositioning, Disabled>,
    switched_on: OnceLock<Repositioning>,
    inner: Mutex<OwnedState>,
    decisions: Mutex<DecisionLog>,
    /// The queues at ranks and airports with their ids, while this process owns the city and has
    /// read them from the trip service.
    queues: Mutex<Option<(Vec<String>, Queues)>>,
    patience: Mutex<Arc<Patience>>,
    pub(crate) fairness: Mutex<Fairness>,
    pub(crate) swap_offers: Mutex<SwapOffers>,
    changed: Notify,
    resync_wanted: Notify,
}

struct OwnedState {
    trips: Option<ActiveTrips>,
    stats: CityStats,
    window_size: WindowSize,
    last_event: Option<Instant>,
}

#[derive(Debug, Clone, Copy, Default)]
pub struct CityStats {
    /// Number of windows since this process took over the city.
    pub windows: u64,
    /// Duration of the last window, real time.
    pub last_window: Option<Duration>,
    /// When the active trips were last compared with the trip service, city clock.
    pub rebuilt_at: Option<Timestamp>,
}

pub struct Snapshot {
    /// The open requests, with the longest waiting first.
    pub open: Vec<Arc<Request>>,
    pub stats: CityStats,
}

impl CityState {
    /// Creates the state of a city that this process does not own yet.
    pub fn new(
        rules: CurrentRules<CityRules>,
        road: Arc<dyn RoadTimes>,
        repositioning: Result<Repositioning, Disabled>,
        decisions: DecisionLog,
    ) -> Self {
        Self {
            repositioning,
            switched_on: OnceLock::new(),
            id: rules.get().city.id.clone(),
            rules,
            road,
            inner: Mutex::new(OwnedState {
                trips: None,
                stats: CityStats::default(),
                window_size: WindowSize::default(),
                last_event: None,
            }),
            decisions: Mutex::new(decisions),
            queues: Mutex::default(),
            patience: Mutex::default(),
            fairness: Mutex::default(),
            swap_offers: Mutex::default(),
            changed: Notify::new(),
            resync_wanted: Notify::new(),
        }
    }

    pub(crate) fn patience(&self) -> Arc<Patience> {
        self.patience.lock().clone()
    }

    pub(crate) fn set_patience(&self, patience: Patience) {
        *self.patience.lock() = Arc::new(patience);
    }

    pub fn rules(&self) -> Arc<CityRules> {
        self.rules.get()
    }

    /// The repositioning of idle drivers, or why it was disabled at the start.
    pub fn current_repositioning(&self) -> Result<&Repositioning, &Disabled> {
        self.switched_on
            .get()
            .map_or(self.repositioning.as_ref(), Ok)
    }

    pub(crate) fn switch_on(&self, repositioning: Repositioning) -> &Repositioning {
        self.switched_on.get_or_init(|| repositioning)
    }

    /// Takes over the city, without any active trips.
    pub fn take_over(&self) {
        *self.fairness.lock() = Fairness::default();
        *self.queues.lock() = None;
        *self.inner.lock() = OwnedState {
            trips: Some(ActiveTrips::default()),
            stats: CityStats::default(),
            window_size: WindowSize::default(),
            last_event: None,
        };
    }

    /// Gives up the city. Its decisions can still be explained.
    pub fn give_up(&self) {
        self.inner.lock().trips = None;
        *self.queues.lock() = None;
    }

    /// Whether this process owns the city and has loaded its active trips.
    pub fn is_rebuilt(&self) -> bool {
        let inner = self.inner.lock();
        inner.trips.is_some() && inner.stats.rebuilt_at.is_some()
    }

    pub fn is_owned(&self) -> bool {
        self.inner.lock().trips.is_some()
    }

    /// Applies a trip event. `context` is the trace context in which it was handled.
    pub fn on_event(&self, update: TripUpdate, context: Option<String>) {
        let trip = update.trip;
        let version = update.version;
        let driver = update.driver();
        let at = update.changed_at;
        let is_new = {
            let mut inner = self.inner.lock();
            inner.last_event = Some(Instant::now());
            let Some(trips) = &mut inner.trips else {
                return;
            };
            let is_new = trips.apply(update);
            // Responses and lists can bring a version before its event does, but without the trace
            // context of the change. So the event sets the context also if its version is known.
            if let Some(context) = context {
                trips.set_context(trip, version, context);
            }
            is_new
        };
        // A repeated or late event must not end a suggestion that the driver got after that trip.
        self.on_engaged(driver.filter(|_| is_new), at);
        // `notify_one` stores a permit, so a change during a window is not missed by the next wait.
        self.changed.notify_one();
    }

    /// Applies a trip in a response of the trip service.
    pub fn on_answer(&self, update: TripUpdate) {
        let driver = update.driver();
        let at = update.changed_at;
        let is_new = self.with_trips(|trips| trips.apply(update)) == Some(true);
        self.on_engaged(driver.filter(|_| is_new), at);
        self.changed.notify_one();
    }

    /// Ends the suggestion of a driver who has a trip or an offer.
    fn on_engaged(&self, driver: Option<DriverId>, at: Timestamp) {
        if let (Some(driver), Ok(on)) = (driver, self.current_repositioning()) {
            on.update_suggestions(|registry| registry.driver_engaged(driver, at));
        }
    }

    /// The costs of the zones, if repositioning calculates them.
    pub fn zone_costs(&self) -> Option<Arc<ZoneCosts>> {
        self.current_repositioning().ok()?.zone_costs()
    }

    /// Applies the result of a look-up. If the trip has changed although no event arrived recently,
    /// events may have been lost, and a comparison of all trips is requested.
    pub fn on_look_up(&self, trip: TripId, update: Option<TripUpdate>) {
        let may_have_lost_events = {
            let mut inner = self.inner.lock();
            let silent = inner
                .last_event
                .is_none_or(|at| at.elapsed() > EVENT_SILENCE);
            let Some(trips) = &mut inner.trips else {
                return;
            };
            let moved = match update {
                Some(update) => trips.apply(update),
                None => {
                    trips.forget(trip);
                    true
                }
            };
            trips.confirm(trip);
            moved && silent
        };
        if may_have_lost_events {
            self.resync_wanted.notify_one();
        }
        self.changed.notify_one();
    }

    /// The revision at the start of a listing; `None` when this process does not own the city.
    pub fn revision(&self) -> Option<Revision> {
        self.with_trips(|trips| trips.revision())
    }

    /// Applies a listing that was started at revision `begun`. The first listing is applied as a
    /// whole, later ones only up to the time `until`. Returns the trips that must be looked up.
    pub fn on_listing(
        &self,
        listed: Vec<TripUpdate>,
        begun: Revision,
        until: Timestamp,
        now: Timestamp,
    ) -> Vec<TripId> {
        // After a take-over, the events of recent changes may have gone to the previous owner.
        let until = if self.is_rebuilt() {
            until
        } else {
            Timestamp::MAX_UTC
        };
        let missed = self
            .with_trips(|trips| trips.merge(listed, begun, until))
            .unwrap_or_default();
        self.inner.lock().stats.rebuilt_at = Some(now);
        self.changed.notify_one();
        missed
    }

    /// Runs `work` on the active trips, if this process owns the city.
    pub fn with_trips<T>(&self, work: impl FnOnce(&mut ActiveTrips) -> T) -> Option<T> {
        self.inner.lock().trips.as_mut().map(work)
    }

    /// Continues with stored queues, which have the numbers of these rules.
    pub fn load_queues(&self, rules: &[QueueRules], queues: Queues) {
        *self.queues.lock() = Some((ids(rules), queues));
    }

    /// Runs `work` on the queues, if they are loaded. They then have the numbers of these rules.
    pub fn with_queues<T>(
        &self,
        rules: &[QueueRules],
        work: impl FnOnce(&mut Queues) -> T,
    ) -> Option<T> {
        let mut loaded = self.queues.lock();
        let (known, queues) = loaded.as_mut()?;
        let current = ids(rules);
        // Places refer to a queue by its number, and a change of the city's rules can add, remove
        // or reorder queues.
        if *known != current {
            queues.renumber(|queue| current.iter().position(|id| known.get(queue) == Some(id)));
            *known = current;
        }
        Some(work(queues))
    }

    /// Gives the requests that begin at a rank or an airport to the first drivers of the queue
    /// there.
    pub fn assign_queues(
        &self,
        rules: &[QueueRules],
        found: &mut [RequestCandidates],
        input: &WindowInput,
        now: Timestamp,
        arrives_in_time: &ArrivesInTime<'_>,
    ) -> HashMap<TripId, Turn> {
        let assign = |queues: &mut Queues| queues.assign(rules, found, input, now, arrives_in_time);
        self.with_queues(rules, assign).unwrap_or_default()
    }

    /// The rides near a driver that others got since a time, the newest first.
    pub fn missed_rides(&self, driver: DriverId, since: Timestamp, most: usize) -> Vec<MissedRide> {
        let decisions = self.decisions.lock();
        decisions
            .since(since)
            .filter_map(|made| missed_rides::missed(made, driver))
            .take(most)
            .collect()
    }

    /// When the next window should close.
    pub fn next_window(&self, now: Timestamp) -> NextWindow {
        let rules = self.rules();
        let exchanges = rules.exchanges();
        self.with_trips(|trips| match trips.next_window(now) {
            NextWindow::NotNeeded
                if exchanges && trips.has_news_for_exchanges(now, |it| rules.may_exchange(it)) =>
            {
                NextWindow::AfterInterval
            }
            next_window @ (NextWindow::NotNeeded
            | NextWindow::Immediately
            | NextWindow::AfterInterval) => next_window,
        })
        .unwrap_or(NextWindow::NotNeeded)
    }

    /// Closes a window and returns its number and input; `None` when it is empty.
    pub fn close_window(&self, rules: &CityRules, now: Timestamp) -> Option<(u64, WindowInput)> {
        let mut inner = self.inner.lock();
        let window_size = inner.window_size;
        let trips = inner.trips.as_mut()?;
        let mut input = trips.close_window(now);
        trips.limit_requests(&mut input, window_size.requests_max(), now);
        if rules.exchanges() {
            trips.add_exchangeable(&mut input, now, |it| rules.may_exchange(it));
        }
        self.swap_offers
            .lock()
            .reserve(&mut input, |trip| trips.version(trip), now);
        if input.requests.is_empty() && input.exchangeable.is_empty() {
            return None;
        }
        inner.stats.windows += 1;
        Some((inner.stats.windows, input))
    }

    /// Records the duration of a window with this number of requests. The next one has fewer if
    /// this one took too long.
    pub fn record_window(&self, requests: usize, took: Duration, may_take: Duration) {
        let mut inner = self.inner.lock();
        inner.stats.last_window = Some(took);
        inner.window_size.adjust(requests, took, may_take);
    }

    /// Excludes a driver for a while, because the trip service called them busy.
    pub fn on_driver_busy(&self, driver: DriverId, now: Timestamp) {
        self.with_trips(|trips| trips.exclude_driver(driver, now));
    }

    /// The status of the city; `None` when this process does not own it.
    pub fn snapshot(&self) -> Option<Snapshot> {
        let inner = self.inner.lock();
        let open = inner.trips.as_ref()?.open_requests();
        Some(Snapshot {
            open,
            stats: inner.stats,
        })
    }

    pub fn record(&self, decision: Arc<Decision>) {
        self.decisions.lock().record(decision);
    }

    /// A decision, if it is still stored.
    pub fn decision(&self, id: DecisionId) -> Option<Arc<Decision>> {
        self.decisions.lock().decision(id)
    }

    /// The latest decision about a trip, if it is still stored.
    pub fn last_decision(&self, trip: TripId) -> Option<Arc<Decision>> {
        self.decisions.lock().last_of(trip)
    }

    /// Waits until the active trips may have changed.
    pub async fn changed(&self) {
        self.changed.notified().await;
    }

    /// Waits until a comparison with the trip service is requested.
    pub async fn resync_wanted(&self) {
        self.resync_wanted.notified().await;
    }
}

fn ids(queues: &[QueueRules]) -> Vec<String> {
    queues.iter().map(|queue| queue.id.clone()).collect()
}
