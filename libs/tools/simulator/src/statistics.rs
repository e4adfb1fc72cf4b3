//! Counts what happens in a simulation. One lock protects all counts, which is enough because a
//! ride changes them about a dozen times and pings do not. A request is in exactly one stage at a
//! time.

use std::{
    collections::{BTreeMap, HashSet},
    sync::OnceLock,
};

use hdrhistogram::Histogram;
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};
use uuid::Uuid;

use crate::{
    random::SuggestionAnswer,
    report::{Quantiles, Report},
};

/// Upper limit of the histograms. Longer times are counted as a day.
const DAY_MS: u64 = 24 * 3_600 * 1_000;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Stage {
    /// The trip was requested and has no driver.
    Waiting,
    /// A driver has accepted and drives to the pickup.
    DriverComing,
    Riding,
    Done,
    Cancelled,
    /// No driver was found in time.
    Expired,
}

/// Without the alias, serde would borrow this text from its input.
type CommandName = &'static str;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum DriverEvent {
    Offered(Uuid),
    Accepted,
    Declined,
    /// The driver lets the offer expire.
    Ignored,
    /// The offer ended before the driver answered.
    Withdrawn,
    /// The driver lost an accepted trip, because it was cancelled or given to another driver.
    TripLost,
    /// The platform assigned a trip to the driver without an offer.
    Exchanged,
    /// The driver gives the trip back.
    Released,
    /// The driver waited at the pickup, and the rider did not come.
    RiderNoShow,
    /// The driver received a suggestion and answers it in this way.
    Suggested(SuggestionAnswer),
    /// The driver reached the destination of a suggestion.
    Repositioned,
    /// The driver drove this many metres.
    Drove(DrivePurpose, u64),
    /// A command failed for a temporary reason and is sent again: the command and the reason.
    #[serde(skip)]
    Failed(CommandName, String),
    /// A command was refused: the command and the reason.
    #[serde(skip)]
    Refused(CommandName, String),
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum DrivePurpose {
    /// To the destination of a suggestion, without a rider.
    Reposition,
    /// To a pickup, without a rider.
    ToPickup,
    WithRider,
}

/// What a process that simulates only drivers reports to the one that has started it.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum Count {
    Driver(DriverEvent),
    Online(bool),
    SignedIn,
    Reconnected,
    Error { what: String, reason: String },
}

#[derive(Debug)]
pub struct Statistics {
    inner: Mutex<Inner>,
    forwarded: OnceLock<UnboundedSender<Count>>,
}

#[derive(Debug)]
struct Inner {
    report: Report,
    stages: BTreeMap<Stage, u64>,
    /// The trips of this simulation's riders. Drivers may also get offers for others.
    own_trips: HashSet<Uuid>,
    offered: HashSet<Uuid>,
    online: u64,
    match_ms: Histogram<u64>,
    pickup_ms: Histogram<u64>,
}

/// The current numbers, for the progress line.
#[derive(Debug, Clone, Copy, PartialEq, Default)]
pub struct Snapshot {
    pub online: u64,
    /// Number of requests without a driver.
    pub waiting: u64,
    /// Number of drivers on the way to a pickup.
    pub driver_coming: u64,
    pub riding: u64,
    pub done: u64,
    pub cancelled: u64,
    pub expired: u64,
    /// Median time from a request to its accepted offer, in city seconds; `None` before the first.
    pub match_p50_s: Option<f64>,
}

impl Default for Statistics {
    fn default() -> Self {
        let histogram = || {
            Histogram::new_with_bounds(1, DAY_MS, 3)
                .expect("the bounds and the number of digits are valid")
        };
        Self {
            inner: Mutex::new(Inner {
                report: Report::default(),
                stages: BTreeMap::new(),
                own_trips: HashSet::new(),
                offered: HashSet::new(),
                online: 0,
                match_ms: histogram(),
                pickup_ms: histogram(),
            }),
            forwarded: OnceLock::new(),
        }
    }
}

impl Statistics {
    /// The counts of drivers from now on. Only the first caller gets them.
    pub(crate) fn subscribe(&self) -> UnboundedReceiver<Count> {
        let (sender, counts) = unbounded_channel();
        self.forwarded.get_or_init(|| sender);
        counts
    }

    fn forward(&self, count: Count) {
        if let Some(sender) = self.forwarded.get() {
            // The receiver is gone when the process is about to end.
            let _ = sender.send(count);
        }
    }

    /// Adds a count of another process.
    pub(crate) fn add(&self, count: Count) {
        match count {
            Count::Driver(event) => self.driver(event),
            Count::Online(is) => self.online(is),
            Count::SignedIn => self.signed_in(),
            Count::Reconnected => self.reconnected(),
            Count::Error { what, reason } => self.error(&what, &reason),
        }
    }

    /// A rider wants a ride.
    pub fn wanted(&self) {
        self.inner.lock().report.wanted += 1;
    }

    /// The platform refused a request, or the rider gave up before a trip was created.
    pub fn refused(&self, reason: &str) {
        let report = &mut self.inner.lock().report;
        *report
            .requests_refused
            .entry(reason.to_owned())
            .or_default() += 1;
    }

    /// The platform created this trip for a request.
    pub fn requested(&self, trip: Uuid) {
        let mut inner = self.inner.lock();
        inner.report.requests += 1;
        inner.own_trips.insert(trip);
        *inner.stages.entry(Stage::Waiting).or_default() += 1;
    }

    /// A trip moved to another stage.
    pub fn moved(&self, from: Stage, to: Stage) {
        let mut inner = self.inner.lock();
        if let Some(count) = inner.stages.get_mut(&from) {
            *count = count.saturating_sub(1);
        }
        *inner.stages.entry(to).or_default() += 1;
    }

    pub fn offered(&self, trip: Uuid) {
        self.inner.lock().offered.insert(trip);
    }

    /// A trip got its first driver this many city milliseconds after the request.
    pub fn matched(&self, after_ms: u64) {
        let mut inner = self.inner.lock();
        inner.report.accepted += 1;
        inner.match_ms.saturating_record(after_ms);
    }

    /// The driver arrived at the pickup this many city milliseconds after accepting.
    pub fn arrived(&self, after_ms: u64) {
        self.inner.lock().pickup_ms.saturating_record(after_ms);
    }

    pub fn picked_up(&self) {
        self.inner.lock().report.picked_up += 1;
    }

    /// A rider gave a tip.
    pub fn tipped(&self) {
        self.inner.lock().report.tips += 1;
    }

    /// A trip was cancelled by `by`.
    pub fn cancelled(&self, by: &str) {
        let report = &mut self.inner.lock().report;
        *report.cancelled.entry(by.to_lowercase()).or_default() += 1;
    }

    /// A driver came online or went offline.
    pub fn online(&self, is: bool) {
        self.forward(Count::Online(is));
        let mut inner = self.inner.lock();
        inner.online = if is {
            inner.online + 1
        } else {
            inner.online.saturating_sub(1)
        };
        inner.report.drivers_peak = inner.report.drivers_peak.max(inner.online);
    }

    pub fn signed_in(&self) {
        self.forward(Count::SignedIn);
        self.inner.lock().report.sign_ins += 1;
    }

    /// A connection was opened again.
    pub fn reconnected(&self) {
        self.forward(Count::Reconnected);
        self.inner.lock().report.reconnects += 1;
    }

    /// A call failed or was refused. `what` names the person and the call, such as `rider.request`.
    pub fn error(&self, what: &str, reason: &str) {
        self.forward(Count::Error {
            what: what.to_owned(),
            reason: reason.to_owned(),
        });
        let report = &mut self.inner.lock().report;
        *report
            .errors
            .entry(format!("{what}: {reason}"))
            .or_default() += 1;
    }

    pub fn driver(&self, event: DriverEvent) {
        if let DriverEvent::Failed(verb, reason) | DriverEvent::Refused(verb, reason) = &event {
            let reason = if reason.is_empty() { "NONE" } else { reason };
            return self.error(&format!("driver.{verb}"), reason);
        }
        self.forward(Count::Driver(event.clone()));
        let mut inner = self.inner.lock();
        let Report {
            offers,
            suggestions,
            driven_km,
            ..
        } = &mut inner.report;
        match event {
            DriverEvent::Suggested(answer) => {
                suggestions.made += 1;
                match answer {
                    SuggestionAnswer::Follow => suggestions.followed += 1,
                    SuggestionAnswer::Dismiss => suggestions.dismissed += 1,
                    SuggestionAnswer::Ignore => suggestions.ignored += 1,
                }
            }
            DriverEvent::Repositioned => suggestions.arrived += 1,
            DriverEvent::Drove(what, metres) => {
                let km = metres as f64 / 1_000.0;
                match what {
                    DrivePurpose::Reposition => driven_km.to_places += km,
                    DrivePurpose::ToPickup => driven_km.to_riders += km,
                    DrivePurpose::WithRider => driven_km.with_riders += km,
                }
            }
            DriverEvent::Offered(trip) => {
                offers.made += 1;
                inner.offered.insert(trip);
            }
            DriverEvent::Accepted => offers.accepted += 1,
            DriverEvent::Declined => offers.declined += 1,
            DriverEvent::Ignored => offers.ignored += 1,
            DriverEvent::Withdrawn => offers.withdrawn += 1,
            DriverEvent::TripLost => inner.report.trips_lost += 1,
            DriverEvent::Exchanged => inner.report.exchanges += 1,
            DriverEvent::Released => inner.report.trips_released += 1,
            DriverEvent::RiderNoShow => inner.report.no_shows += 1,
            DriverEvent::Failed(..) | DriverEvent::Refused(..) => {}
        }
    }

    pub fn snapshot(&self) -> Snapshot {
        let inner = self.inner.lock();
        Snapshot {
            online: inner.online,
            waiting: inner.in_stage(Stage::Waiting),
            driver_coming: inner.in_stage(Stage::DriverComing),
            riding: inner.in_stage(Stage::Riding),
            done: inner.in_stage(Stage::Done),
            cancelled: inner.in_stage(Stage::Cancelled),
            expired: inner.in_stage(Stage::Expired),
            match_p50_s: quantiles(&inner.match_ms).p50,
        }
    }

    pub fn report(&self) -> Report {
        let inner = self.inner.lock();
        Report {
            offered: inner.own_trips.intersection(&inner.offered).count() as u64,
            completed: inner.in_stage(Stage::Done),
            expired: inner.in_stage(Stage::Expired),
            in_progress: inner.in_stage(Stage::Waiting)
                + inner.in_stage(Stage::DriverComing)
                + inner.in_stage(Stage::Riding),
            match_seconds: quantiles(&inner.match_ms),
            pickup_seconds: quantiles(&inner.pickup_ms),
            ..inner.report.clone()
        }
    }
}

impl Inner {
    fn in_stage(&self, stage: Stage) -> u64 {
        self.stages.get(&stage).copied().unwrap_or(0)
    }
}

fn quantiles(ms: &Histogram<u64>) -> Quantiles {
    let at = |quantile| (!ms.is_empty()).then(|| ms.value_at_quantile(quantile) as f64 / 1_000.0);
    Quantiles {
        p50: at(0.50),
        p95: at(0.95),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_request_is_counted_in_exactly_one_stage() {
        let statistics = Statistics::default();
        let trip = Uuid::from_u128(1);
        statistics.wanted();
        statistics.requested(trip);
        statistics.driver(DriverEvent::Offered(trip));
        statistics.driver(DriverEvent::Offered(trip));
        statistics.moved(Stage::Waiting, Stage::DriverComing);
        statistics.matched(4_000);
        assert_eq!(statistics.report().in_progress, 1);
        statistics.moved(Stage::DriverComing, Stage::Riding);
        statistics.moved(Stage::Riding, Stage::Done);
        let report = statistics.report();
        assert_eq!(
            (report.requests, report.offered, report.offers.made),
            (1, 1, 2)
        );
        assert_eq!((report.completed, report.in_progress), (1, 0));
        assert_eq!(report.match_seconds.p50.map(f64::round), Some(4.0));
    }

    #[test]
    fn distances_are_counted_by_purpose() {
        let statistics = Statistics::default();
        for answer in [
            SuggestionAnswer::Follow,
            SuggestionAnswer::Dismiss,
            SuggestionAnswer::Follow,
            SuggestionAnswer::Ignore,
        ] {
            statistics.driver(DriverEvent::Suggested(answer));
        }
        statistics.driver(DriverEvent::Drove(DrivePurpose::Reposition, 1_500));
        statistics.driver(DriverEvent::Drove(DrivePurpose::ToPickup, 500));
        statistics.driver(DriverEvent::Drove(DrivePurpose::WithRider, 4_000));
        let suggestions = statistics.report().suggestions;
        let km = statistics.report().driven_km;
        assert_eq!((suggestions.made, suggestions.followed), (4, 2));
        assert_eq!(
            (km.to_places, km.to_riders, km.with_riders),
            (1.5, 0.5, 4.0)
        );
    }

    #[test]
    fn offers_for_trips_of_others_are_not_counted_as_requests() {
        let statistics = Statistics::default();
        statistics.driver(DriverEvent::Offered(Uuid::from_u128(9)));
        assert_eq!(statistics.report().offered, 0);
    }
}
