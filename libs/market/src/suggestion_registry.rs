//! The suggestions of a city: which driver has one, how each ended, and how many are followed.
//!
//! - A suggestion is made, then followed (the driver accepts it or is seen on the way), and ends
//!   when the driver arrives.
//! - It also ends when the driver dismisses it, gets an offer, does not arrive in time or goes
//!   offline, when it expires, or when a better one replaces it.
//!
//! Invariants:
//! - A driver has at most one open suggestion. A driver who dismissed one gets no other for a
//!   while.
//! - An ended suggestion never changes. The last [`ENDED_MAX`] of them can be explained.

use std::{
    collections::{HashMap, VecDeque},
    sync::Arc,
};

use chrono::TimeDelta;
use hexcab_cities::RepositionRules;
use hexcab_types::{DriverId, Point, RequestId, SuggestionId, Timestamp};

use super::suggestion::{Suggestion, SuggestionOutcome};

/// Maximum number of ended suggestions that can still be explained.
pub const ENDED_MAX: usize = 20_000;
/// A driver this close to the destination has arrived, metres.
const ARRIVED_M: f64 = 150.0;
/// A driver counts as on the way after coming closer to the destination by this distance, or by a
/// quarter of the drive if that is more, metres.
const ON_THE_WAY_M: f64 = 200.0;
/// Additional time to arrive, beyond twice the estimated drive; city clock.
const ARRIVAL_GRACE: TimeDelta = TimeDelta::seconds(120);
/// Maximum number of replies that are remembered per suggestion.
const ANSWERS_MAX: usize = 8;
/// When the follow rate has more samples than this, the weight of all samples is halved, so that
/// recent ones count more.
const FOLLOW_SAMPLES_MAX: f64 = 2_000.0;

/// Why a driver's reply is refused.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum AnswerRefusal {
    Unknown,
    /// The suggestion was made to another driver.
    NotYours,
    Over(SuggestionOutcome),
    /// The request id was used for a different reply.
    Reused,
}

#[derive(Debug, Clone)]
pub struct SuggestionRecord {
    pub made: Arc<Suggestion>,
    /// Since when the driver follows it, city clock.
    pub followed_at: Option<Timestamp>,
    pub ended: Option<(SuggestionOutcome, Timestamp)>,
    answers: Vec<(RequestId, bool)>,
}

#[derive(Debug, Clone)]
pub enum SuggestionEvent {
    Made(SuggestionRecord),
    Ended(SuggestionRecord),
}

/// Whether a driver can be moved.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RepositionStatus {
    /// The driver can get a suggestion.
    Open,
    /// The driver follows a suggestion to this zone, and can get a better one.
    Bound(u32),
    /// The driver has not replied. The plan assumes that they go to this zone.
    AssumedBound(u32),
    /// The driver should get no suggestion: they dismissed one recently, or have not replied and
    /// the plan assumes that they stay.
    Stays,
}

#[derive(Debug, Clone, Copy, Default, PartialEq)]
pub struct FollowRate {
    pub followed: f64,
    pub total: f64,
}

/// The suggestions of a city. See the module.
#[derive(Debug)]
pub struct SuggestionRegistry {
    rules: RepositionRules,
    open: HashMap<DriverId, SuggestionRecord>,
    drivers: HashMap<SuggestionId, DriverId>,
    resting: HashMap<DriverId, Timestamp>,
    kept: HashMap<SuggestionId, SuggestionRecord>,
    order: VecDeque<SuggestionId>,
    last: HashMap<DriverId, SuggestionId>,
    share: FollowRate,
    events: Vec<SuggestionEvent>,
}

impl SuggestionRegistry {
    pub fn new(rules: RepositionRules) -> Self {
        Self {
            rules,
            open: HashMap::new(),
            drivers: HashMap::new(),
            resting: HashMap::new(),
            kept: HashMap::new(),
            order: VecDeque::new(),
            last: HashMap::new(),
            share: FollowRate::default(),
            events: Vec::new(),
        }
    }

    /// Adds a suggestion, which replaces one that the driver follows. Returns false when the driver
    /// must not get one now.
    pub fn add(&mut self, suggestion: Suggestion) -> bool {
        let driver = suggestion.driver;
        let now = suggestion.made_at;
        match self.reposition_status(driver, now) {
            RepositionStatus::Open => {}
            RepositionStatus::Bound(_) => self.end(driver, SuggestionOutcome::Replaced, now),
            RepositionStatus::AssumedBound(_) | RepositionStatus::Stays => return false,
        }
        let record = SuggestionRecord {
            made: Arc::new(suggestion),
            followed_at: None,
            ended: None,
            answers: Vec::new(),
        };
        self.drivers.insert(record.made.id, driver);
        self.last.insert(driver, record.made.id);
        self.events.push(SuggestionEvent::Made(record.clone()));
        self.open.insert(driver, record);
        true
    }

    /// Whether a driver can be moved.
    pub fn reposition_status(&self, driver: DriverId, now: Timestamp) -> RepositionStatus {
        if let Some(record) = self.open.get(&driver) {
            let zone = record.made.zone;
            return match (record.followed_at, record.made.assumed) {
                (Some(_), _) => RepositionStatus::Bound(zone),
                (None, true) => RepositionStatus::AssumedBound(zone),
                (None, false) => RepositionStatus::Stays,
            };
        }
        match self.resting.get(&driver) {
            Some(until) if *until > now => RepositionStatus::Stays,
            Some(_) | None => RepositionStatus::Open,
        }
    }

    /// Handles a driver's reply. A repeated request gets the same result.
    ///
    /// # Errors
    /// Fails when the suggestion is unknown, belongs to another driver or has ended, or when the
    /// request id was used for a different reply.
    pub fn answer(
        &mut self,
        id: SuggestionId,
        driver: DriverId,
        request: RequestId,
        follow: bool,
        now: Timestamp,
    ) -> Result<(), AnswerRefusal> {
        let record = self.record(id).ok_or(AnswerRefusal::Unknown)?;
        if record.made.driver != driver {
            return Err(AnswerRefusal::NotYours);
        }
        match record.answers.iter().find(|(known, _)| *known == request) {
            Some((_, known)) if *known == follow => return Ok(()),
            Some(_) => return Err(AnswerRefusal::Reused),
            None => {}
        }
        // Expiry is otherwise noticed only with the next positions, and a late reply must not
        // count.
        let runs_out = record.followed_at.is_none() && now >= record.made.expires_at;
        if record.ended.is_none() && runs_out {
            self.end(driver, SuggestionOutcome::Expired, now);
        }
        match self.open.get_mut(&driver).filter(|open| open.made.id == id) {
            Some(open) => {
                if open.answers.len() < ANSWERS_MAX {
                    open.answers.push((request, follow));
                }
                if follow {
                    open.followed_at.get_or_insert(now);
                } else {
                    self.end(driver, SuggestionOutcome::Dismissed, now);
                }
                Ok(())
            }
            None => Err(AnswerRefusal::Over(
                self.kept
                    .get(&id)
                    .and_then(|record| record.ended)
                    .map_or(SuggestionOutcome::Expired, |(outcome, _)| outcome),
            )),
        }
    }

    /// Ends a driver's suggestion because they have a trip or an offer.
    pub fn driver_engaged(&mut self, driver: DriverId, at: Timestamp) {
        self.end(driver, SuggestionOutcome::Offered, at);
    }

    /// Updates all suggestions with the positions of their drivers. `position_of` returns `None`
    /// for a driver who is offline.
    pub fn update_positions(
        &mut self,
        now: Timestamp,
        position_of: impl Fn(DriverId) -> Option<Point>,
    ) {
        self.resting.retain(|_, until| *until > now);
        let mut over = Vec::new();
        for (driver, record) in &mut self.open {
            if let Some(outcome) = record.update_position(now, position_of(*driver)) {
                over.push((*driver, outcome));
            }
        }
        // The order of a hash map differs between runs, and that of the events must not.
        over.sort_unstable_by_key(|(driver, _)| *driver);
        for (driver, outcome) in over {
            self.end(driver, outcome, now);
        }
    }

    /// Gives the open suggestions the zones of another forecast.
    pub fn renumber_zones(&mut self, zone_of: impl Fn(Point) -> u32) {
        for record in self.open.values_mut() {
            let suggestion = Arc::make_mut(&mut record.made);
            suggestion.zone = zone_of(suggestion.to());
        }
    }

    /// Removes all open suggestions, because another process owns the city now.
    pub fn clear(&mut self) {
        self.open.clear();
        self.drivers.clear();
        self.events.clear();
    }

    /// A suggestion that is open or still stored.
    pub fn record(&self, id: SuggestionId) -> Option<&SuggestionRecord> {
        let open = self
            .drivers
            .get(&id)
            .and_then(|driver| self.open.get(driver));
        open.or_else(|| self.kept.get(&id))
    }

    pub fn last_of(&self, driver: DriverId) -> Option<&SuggestionRecord> {
        self.record(*self.last.get(&driver)?)
    }

    pub fn open(&self) -> usize {
        self.open.len()
    }

    pub fn share(&self) -> FollowRate {
        self.share
    }

    /// The follow rate that the plan assumes.
    pub fn assumed_share(&self) -> f64 {
        let measured_from = f64::from(self.rules.measured_from);
        if measured_from > 0.0 && self.share.total >= measured_from {
            self.share.followed / self.share.total
        } else {
            f64::from(self.rules.assumed_follow.0) / 10_000.0
        }
    }

    /// Takes the changes to publish, in order.
    pub fn take_events(&mut self) -> Vec<SuggestionEvent> {
        std::mem::take(&mut self.events)
    }

    fn end(&mut self, driver: DriverId, outcome: SuggestionOutcome, at: Timestamp) {
        let Some(mut record) = self.open.remove(&driver) else {
            return;
        };
        let id = record.made.id;
        self.drivers.remove(&id);
        if outcome == SuggestionOutcome::Dismissed {
            let rest = TimeDelta::seconds(self.rules.dismissed_rest_s.into());
            self.resting.insert(driver, at + rest);
        }
        // A short drive can end between two updates, before the driver was seen on the way.
        if outcome == SuggestionOutcome::Arrived {
            record.followed_at.get_or_insert(at);
        }
        record.ended = Some((outcome, at));
        self.share.note(outcome, record.followed_at.is_some());
        self.events.push(SuggestionEvent::Ended(record.clone()));
        self.keep(id, record);
    }

    fn keep(&mut self, id: SuggestionId, record: SuggestionRecord) {
        self.kept.insert(id, record);
        self.order.push_back(id);
        while self.order.len() > ENDED_MAX {
            let Some(gone) = self.order.pop_front().and_then(|id| self.kept.remove(&id)) else {
                continue;
            };
            if self.last.get(&gone.made.driver) == Some(&gone.made.id) {
                self.last.remove(&gone.made.driver);
            }
        }
    }
}

impl SuggestionRecord {
    /// Updates the suggestion with the driver's position, and returns how it ended, if it did.
    fn update_position(&mut self, now: Timestamp, at: Option<Point>) -> Option<SuggestionOutcome> {
        let Some(at) = at else {
            return Some(SuggestionOutcome::WentOffline);
        };
        let way_m = self.made.from.distance_m(self.made.to());
        let left_m = at.distance_m(self.made.to());
        if left_m <= ARRIVED_M {
            return Some(SuggestionOutcome::Arrived);
        }
        if way_m - left_m >= ON_THE_WAY_M.max(way_m / 4.0) {
            self.followed_at.get_or_insert(now);
        }
        let drive = TimeDelta::milliseconds((f64::from(self.made.there.drive_s) * 2_000.0) as i64);
        match self.followed_at {
            Some(since) if now >= since + drive + ARRIVAL_GRACE => Some(SuggestionOutcome::GivenUp),
            None if now >= self.made.expires_at => Some(SuggestionOutcome::Expired),
            Some(_) | None => None,
        }
    }
}

impl FollowRate {
    /// Counts an ended suggestion. It does not count when the driver went offline, or got an offer
    /// or another suggestion before they were seen on the way. A driver who did not arrive in time
    /// did not follow it.
    fn note(&mut self, outcome: SuggestionOutcome, followed: bool) {
        let counts = match outcome {
            SuggestionOutcome::Arrived => Some(true),
            SuggestionOutcome::Dismissed
            | SuggestionOutcome::Expired
            | SuggestionOutcome::GivenUp => Some(false),
            SuggestionOutcome::Offered | SuggestionOutcome::Replaced => followed.then_some(true),
            SuggestionOutcome::WentOffline => None,
        };
        let Some(yes) = counts else { return };
        self.total += 1.0;
        self.followed += f64::from(u8::from(yes));
        if self.total > FOLLOW_SAMPLES_MAX {
            (self.total, self.followed) = (self.total / 2.0, self.followed / 2.0);
        }
    }
}

#[cfg(test)]
mod tests;
