//! A driver's place in a queue: what it survives, and when it is lost.

use std::collections::HashSet;

use chrono::TimeDelta;
use hexcab_cities::QueueRules;
use hexcab_market::window::plan::PickupCandidate;
use hexcab_types::{DriverId, FeatureSet, ProductId, Timestamp, TripId};

/// A driver whom location has not found in the zone for this long gets no ride. It finds drivers by
/// positions of up to `max_position_age_s`.
pub const PRESENT: TimeDelta = TimeDelta::seconds(30);
/// A driver who leaves earlier than this after joining loses the place at once. Otherwise somebody
/// who passes by would have one.
const SETTLED: TimeDelta = TimeDelta::seconds(60);
/// A driver who is free again this soon after an offer had no ride: the rider has cancelled. This
/// costs no place.
const OFFERED: TimeDelta = TimeDelta::seconds(60);
/// A driver who has been in the zone of another queue for this long has moved there. Who only
/// passes it, or whose phone jumps there, keeps the place.
const MOVED: TimeDelta = TimeDelta::seconds(120);

/// A free driver whom location has found in or near a zone.
#[derive(Debug, Clone, PartialEq)]
pub struct WaitingDriver {
    pub candidate: PickupCandidate,
    pub product: ProductId,
    pub features: FeatureSet,
}

#[derive(Debug, Clone, PartialEq)]
pub struct Place {
    /// The number of the queue in the city's rules.
    pub queue: usize,
    pub driver: DriverId,
    /// When the driver joined. This decides the order.
    pub joined_at: Timestamp,
    /// When location last found the driver in the zone.
    pub seen_at: Timestamp,
    /// How much of the time after `seen_at` had no positions, because a service was down. It does
    /// not count as absence.
    pub unwatched: TimeDelta,
    /// When the driver got a ride or an offer; `None` if they have none.
    pub ride_at: Option<Timestamp>,
    /// The last position in the zone; `None` after a restart.
    pub last: Option<WaitingDriver>,
    /// The rides that the driver refused here.
    pub refused: HashSet<TripId>,
    /// The zone of another queue in which the driver is.
    pub elsewhere: Option<Elsewhere>,
}

/// The zone of another queue in which a driver with a place is.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Elsewhere {
    queue: usize,
    since: Timestamp,
    seen_at: Timestamp,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Presence {
    Waiting,
    /// Is outside or has no connection, and keeps the place until this time.
    Away(Timestamp),
    /// Has a ride, and keeps the place until this time.
    OnRide(Timestamp),
}

impl Place {
    pub fn new(queue: usize, driver: DriverId, joined_at: Timestamp) -> Self {
        Self {
            queue,
            driver,
            joined_at,
            seen_at: joined_at,
            unwatched: TimeDelta::zero(),
            ride_at: None,
            last: None,
            refused: HashSet::new(),
            elsewhere: None,
        }
    }

    pub fn presence(&self, rules: &QueueRules, now: Timestamp) -> Presence {
        if let Some(ride_at) = self.ride_at {
            return Presence::OnRide(ride_at + short_ride(rules));
        }
        if now - self.seen_at <= PRESENT {
            return Presence::Waiting;
        }
        let is_settled = self.seen_at - self.joined_at >= SETTLED;
        let kept = if is_settled {
            seconds(rules.away_s)
        } else {
            PRESENT
        };
        Presence::Away(self.seen_at + self.unwatched + kept)
    }

    pub fn is_kept(&self, rules: &QueueRules, now: Timestamp) -> bool {
        match self.presence(rules, now) {
            Presence::Waiting => true,
            Presence::Away(until) | Presence::OnRide(until) => now <= until,
        }
    }

    /// The driver is free and in the zone or close to it. After a long ride they join again.
    pub fn come_back(&mut self, rules: &QueueRules, waiting: WaitingDriver, now: Timestamp) {
        if let Some(ride_at) = self.ride_at.take()
            && now - ride_at > short_ride(rules)
        {
            self.joined_at = now;
        }
        if rules.waiting.contains(waiting.candidate.position, 0.0) {
            self.elsewhere = None;
        }
        (self.seen_at, self.unwatched) = (now, TimeDelta::zero());
        self.last = Some(waiting);
    }

    /// The driver is in the zone of another queue. Returns since when, if they have moved there.
    pub fn be_elsewhere(&mut self, queue: usize, now: Timestamp) -> Option<Timestamp> {
        let known = self.elsewhere.filter(|known| known.queue == queue);
        let stayed = known.filter(|known| now - known.seen_at <= PRESENT);
        let since = stayed.map_or(now, |known| known.since);
        self.elsewhere = Some(Elsewhere {
            queue,
            since,
            seen_at: now,
        });
        (now - since >= MOVED).then_some(since)
    }
}

/// How long a driver who has left for a ride, or got an offer, keeps the place.
fn short_ride(rules: &QueueRules) -> TimeDelta {
    seconds(rules.short_ride_s).max(OFFERED)
}

fn seconds(seconds: u32) -> TimeDelta {
    TimeDelta::seconds(seconds.into())
}
