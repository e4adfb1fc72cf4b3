//! How long drivers have worked, and whether they may get another ride.
//!
//! The positions of a driver's app say when they are online and when they drive. Identity stores
//! this, so that all replicas know it. The limits come from the city. A driver who has reached one
//! finishes the current ride and seems offline to dispatch after it, until they have rested.
//!
//! A shift also decides about papers: a document that expires during a shift counts when the next
//! one begins.
//!
//! Invariant: no position waits for identity. While it is unavailable, this replica counts with
//! what it has seen.

use std::{sync::Arc, time::Duration};

use chrono::TimeDelta;
use hexcab_chassis::Clock;
use hexcab_cities::{ShiftLimit, ShiftRules, Tz, WorkLeft, WorkSpan};
use hexcab_proto::location::v1::{DriverStatus, Ping};
use hexcab_types::{DriverId, Timestamp};
use parking_lot::Mutex;

use super::{per_driver::PerDriver, registry::DriverSessions};
use crate::{
    cities::ShownCities,
    peers::Peers,
    views::{message::DriverMessage, work::ShiftView},
};

/// Two positions belong to the same span of work if they are at most this far apart, machine time.
const GAP_MAX: Duration = Duration::from_secs(120);
/// Maximum number of spans that wait for identity. More than these only follow after hours without
/// it.
const UNSENT_MAX: usize = 100;
/// How long the work of a driver who sends no positions stays in memory, machine time.
const KEPT_IDLE: Duration = Duration::from_secs(3_600);

/// The work of the drivers who use this replica.
pub struct Shifts {
    work: PerDriver<Arc<Mutex<Work>>>,
    drivers: Arc<DriverSessions>,
    peers: Arc<Peers>,
    cities: ShownCities,
    clock: Clock,
}

#[derive(Debug, Default)]
struct Work {
    /// What identity knows. `None` before its first answer.
    stored: Option<Vec<WorkSpan>>,
    /// When `stored` was last known to be complete.
    read_at: Option<Timestamp>,
    /// What identity does not know yet.
    unsent: Vec<WorkSpan>,
    /// The time of the last position of the driver who was online then.
    last: Option<Timestamp>,
    /// What the driver already knows about a limit, so that nobody is warned twice.
    notice: Notice,
}

/// What a driver knows about a limit.
#[derive(Debug, Default, Clone, Copy, PartialEq, Eq)]
enum Notice {
    /// Nothing yet.
    #[default]
    Unknown,
    /// There is time left.
    Ample,
    Near(ShiftLimit),
    Reached(ShiftLimit),
}

impl Notice {
    fn new(left: &WorkLeft, rules: &ShiftRules) -> Self {
        match left.left_s {
            0 => Self::Reached(left.limit),
            left_s if left_s <= rules.warning_s => Self::Near(left.limit),
            _ => Self::Ample,
        }
    }
}

impl Work {
    fn spans(&self) -> Vec<WorkSpan> {
        self.stored
            .iter()
            .flatten()
            .chain(&self.unsent)
            .copied()
            .collect()
    }

    /// Adds the time since the last position.
    fn observe(&mut self, status: DriverStatus, now: Timestamp, gap_max: TimeDelta) {
        let driving = match status {
            DriverStatus::Available => false,
            DriverStatus::EnRoute | DriverStatus::OnTrip => true,
            DriverStatus::Offline | DriverStatus::Unspecified => {
                self.last = None;
                return;
            }
        };
        let before = self.last.replace(now);
        let Some(start) = before.filter(|before| *before < now && now - *before <= gap_max) else {
            return;
        };
        // Time online and driving time have a limit each, so a ride is in a span of both kinds.
        self.add(WorkSpan {
            start,
            end: now,
            driving: false,
        });
        if driving {
            self.add(WorkSpan {
                start,
                end: now,
                driving: true,
            });
        }
        let excess = self.unsent.len().saturating_sub(UNSENT_MAX);
        self.unsent.drain(..excess);
    }

    /// Extends the span that this one continues, or begins another one.
    fn add(&mut self, span: WorkSpan) {
        let is_continued =
            |known: &&mut WorkSpan| known.driving == span.driving && known.end == span.start;
        match self.unsent.iter_mut().rfind(is_continued) {
            Some(known) => known.end = span.end,
            None => self.unsent.push(span),
        }
    }

    /// Whether identity knows everything, and this replica too. A driver who was not online here
    /// may have worked through another one.
    fn is_complete(&self, now: Timestamp, gap_max: TimeDelta) -> bool {
        let is_here = self.last.is_some_and(|last| now - last <= gap_max);
        self.stored.is_some() && self.unsent.is_empty() && is_here
    }

    /// Handles the answer of identity to a report about `sent`.
    fn store(&mut self, sent: &[WorkSpan], stored: Vec<WorkSpan>) {
        self.stored = Some(stored);
        // A span that has grown since then is sent again. Time that is recorded twice counts once.
        self.unsent.retain(|span| !sent.contains(span));
    }

    /// Handles the confirmation of `sent`, and forgets the work that ended before `since`.
    fn confirm(&mut self, sent: &[WorkSpan], since: Timestamp) {
        let mut stored = self.stored.take().unwrap_or_default();
        stored.retain(|span| span.end > since);
        for span in sent {
            let touched = stored.iter_mut().rfind(|known| {
                known.driving == span.driving && (known.start..=known.end).contains(&span.start)
            });
            match touched {
                Some(known) => known.end = known.end.max(span.end),
                None => stored.push(*span),
            }
        }
        self.store(sent, stored);
    }
}

impl Shifts {
    pub fn new(
        drivers: Arc<DriverSessions>,
        peers: Arc<Peers>,
        cities: ShownCities,
        clock: Clock,
    ) -> Self {
        Self {
            work: PerDriver::new(KEPT_IDLE),
            drivers,
            peers,
            cities,
            clock,
        }
    }

    pub(super) fn sessions(&self) -> Arc<DriverSessions> {
        self.drivers.clone()
    }

    pub(super) fn now(&self) -> Timestamp {
        self.clock.now()
    }

    fn work(&self, driver: DriverId) -> Arc<Mutex<Work>> {
        self.work.get_or_default(driver)
    }

    /// What is left of the limits; none without limits.
    fn left(&self, driver: DriverId, city: &str, now: Timestamp) -> Option<WorkLeft> {
        let city = self.cities.get(city)?.rules();
        if !city.shifts.has_limits() {
            return None;
        }
        let spans = self.work(driver).lock().spans();
        city.shifts.left(&spans, now, city.time_zone)
    }

    pub(super) fn time_zone(&self, city: &str) -> Option<Tz> {
        Some(self.cities.get(city)?.rules().time_zone)
    }

    /// When the driver's current shift began.
    pub fn start(&self, driver: DriverId, city: &str) -> Option<Timestamp> {
        let now = self.clock.now();
        let spans = self.work(driver).lock().spans();
        let start = self.rules(city).shift_start(&spans, now)?;
        // Nobody works for a whole day. The papers then count in any case.
        (now - start < TimeDelta::days(1)).then_some(start)
    }

    /// Counts the time since the driver's last position as work. A driver who has reached a limit
    /// gets the status OFFLINE when they have no ride, so that dispatch sends them none.
    pub fn count_ping(&self, driver: DriverId, city: &str, ping: &mut Ping) {
        let rules = self.rules(city);
        let now = self.clock.now();
        let left = self.left(driver, city, now);
        if ping.status() == DriverStatus::Available && left.is_some_and(|left| left.left_s == 0) {
            ping.set_status(DriverStatus::Offline);
        }
        let gap_max = self.work_gap_max();
        let shared = self.work(driver);
        let mut work = shared.lock();
        work.observe(ping.status(), now, gap_max);
        // Before identity has answered, the work through other replicas is missing, and the driver
        // would be told too much time.
        if let Some(left) = left.filter(|_| work.stored.is_some()) {
            let notice = Notice::new(&left, &rules);
            if std::mem::replace(&mut work.notice, notice) != notice {
                for session in self.drivers.get(driver) {
                    session.send(DriverMessage::Shift(left.into()));
                }
            }
        }
    }

    /// The limits for shifts in a city. A city whose rules this gateway does not have has none.
    fn rules(&self, city: &str) -> ShiftRules {
        let city = self.cities.get(city);
        city.map_or_else(ShiftRules::default, |city| city.rules().shifts)
    }

    /// The longest time between two positions of the same span of work, by the city's clock.
    fn work_gap_max(&self) -> TimeDelta {
        TimeDelta::from_std(self.clock.to_city(GAP_MAX)).unwrap_or(TimeDelta::MAX)
    }

    /// What a driver may still work in a city; none without limits.
    pub fn view(&self, driver: DriverId, city: &str) -> Option<ShiftView> {
        self.left(driver, city, self.clock.now()).map(Into::into)
    }

    /// Work that ended before this time counts for no limit.
    pub(super) fn history_start(&self) -> Timestamp {
        let histories = self.cities.iter().map(|city| city.rules().shifts.history());
        self.clock.now() - histories.fold(ShiftRules::default().history(), TimeDelta::max)
    }

    /// The unsent work of a driver who has stayed online here: one span of time online, and at most
    /// one of driving. After a break they may have worked through another replica, which only
    /// [`Self::report_work`] finds out.
    pub(super) fn latest_work(&self, driver: DriverId) -> Option<Vec<WorkSpan>> {
        let shared = self.work.peek(driver)?;
        let work = shared.lock();
        let (online, driving): (Vec<_>, Vec<_>) =
            work.unsent.iter().partition(|span| !span.driving);
        let [online]: [&WorkSpan; 1] = online.try_into().ok()?;
        let is_continued = work
            .read_at
            .is_some_and(|at| online.start - at <= self.work_gap_max());
        (is_continued && driving.len() <= 1).then(|| work.unsent.clone())
    }

    pub(super) fn confirm_work(&self, driver: DriverId, sent: &[WorkSpan], since: Timestamp) {
        let shared = self.work(driver);
        let mut work = shared.lock();
        work.confirm(sent, since);
        work.read_at = Some(self.clock.now());
    }

    /// Sends identity the work that it does not know yet, and gets that of other replicas.
    pub async fn report_work(&self, driver: DriverId) {
        let work = self.work(driver);
        let now = self.clock.now();
        let sent = {
            let work = work.lock();
            if work.is_complete(now, self.work_gap_max()) {
                return;
            }
            work.unsent.clone()
        };
        match self
            .peers
            .record_work(driver, &sent, self.history_start())
            .await
        {
            Ok(stored) => {
                let mut work = work.lock();
                work.store(&sent, stored);
                work.read_at = Some(now);
            }
            Err(status) => {
                tracing::debug!(%driver, code = ?status.code(), error = status.message(), "the work of a driver is not recorded yet");
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const GAP: TimeDelta = TimeDelta::seconds(120);

    fn at(seconds: i64) -> Timestamp {
        Timestamp::from_timestamp(1_212_192_000 + seconds, 0).unwrap()
    }

    fn span(start: i64, end: i64, driving: bool) -> WorkSpan {
        WorkSpan {
            start: at(start),
            end: at(end),
            driving,
        }
    }

    #[test]
    fn positions_become_times_of_work() {
        let mut work = Work::default();
        for (status, seconds) in [
            (DriverStatus::Available, 0),
            (DriverStatus::Available, 60),
            (DriverStatus::EnRoute, 70),
            (DriverStatus::OnTrip, 100),
            (DriverStatus::Available, 110),
            (DriverStatus::Offline, 120),
            (DriverStatus::Available, 130),
            // The phone had no connection for three minutes.
            (DriverStatus::Available, 310),
            (DriverStatus::Available, 320),
        ] {
            work.observe(status, at(seconds), GAP);
        }
        let expected = [
            span(0, 110, false),
            span(60, 100, true),
            span(310, 320, false),
        ];
        assert_eq!(work.unsent, expected);
    }

    #[test]
    fn confirmed_work_extends_the_stored_spans_and_old_ones_are_forgotten() {
        let mut work = Work {
            stored: Some(vec![
                span(0, 10, false),
                span(50, 60, true),
                span(40, 100, false),
            ]),
            unsent: vec![span(100, 140, false), span(120, 130, true)],
            ..Work::default()
        };
        work.confirm(&work.unsent.clone(), at(20));
        assert_eq!(
            work.spans(),
            [
                span(50, 60, true),
                span(40, 140, false),
                span(120, 130, true)
            ]
        );
        assert!(work.unsent.is_empty());
    }

    #[test]
    fn work_since_a_report_is_sent_with_the_next_one() {
        let mut work = Work::default();
        work.observe(DriverStatus::Available, at(0), GAP);
        work.observe(DriverStatus::Available, at(10), GAP);
        let sent = work.unsent.clone();
        work.observe(DriverStatus::Available, at(20), GAP);
        work.store(&sent, sent.clone());
        assert_eq!(work.unsent, [span(0, 20, false)]);
        let sent = work.unsent.clone();
        work.store(&sent, sent.clone());
        assert_eq!(work.unsent, []);
        work.observe(DriverStatus::Available, at(30), GAP);
        assert_eq!(work.unsent, [span(20, 30, false)]);
    }

    #[test]
    fn a_driver_who_comes_back_may_have_worked_through_another_replica() {
        let mut work = Work::default();
        work.observe(DriverStatus::Available, at(0), GAP);
        assert!(!work.is_complete(at(0), GAP), "nobody has asked identity");
        work.store(&[], Vec::new());
        assert!(work.is_complete(at(100), GAP));
        assert!(!work.is_complete(at(1_800), GAP));
        work.observe(DriverStatus::Available, at(1_800), GAP);
        work.observe(DriverStatus::Available, at(1_810), GAP);
        assert!(!work.is_complete(at(1_810), GAP), "something is new");
    }
}
