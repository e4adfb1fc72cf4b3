//! Trips whose driver is on the way to the pickup, with the data for exchanges.
//!
//! Invariants: a trip is here only while its driver is on the way, and with its newest version. A
//! trip with an unknown exchange result takes part in no exchange until it was looked up. A trip
//! whose exchange was refused is left out for a while.

use std::{collections::HashMap, sync::Arc};

use chrono::TimeDelta;
use hexcab_market::window::Request;
use hexcab_types::{DriverId, Timestamp, TripId};

/// How long exchanges are checked after a driver became free, city time. The driver's app reports
/// the new status within this time.
const FREED_DRIVER_WINDOW: TimeDelta = TimeDelta::seconds(8);

/// How long a trip is left out after its exchange was refused, city time. In the meantime, an open
/// request in that exchange gets an ordinary offer.
const REFUSED_EXCLUSION: TimeDelta = TimeDelta::seconds(20);

/// A trip whose driver is on the way to the pickup.
#[derive(Debug, Clone, PartialEq)]
pub struct AssignedTrip {
    pub driver: DriverId,
    /// The request, with the version that an exchange must still find.
    pub request: Arc<Request>,
    /// Until when another driver may take over the trip, city clock.
    pub exchange_until: Timestamp,
}

/// The trips of a city whose driver is on the way. See the module.
#[derive(Debug, Default)]
pub struct AssignedTrips {
    trips: HashMap<TripId, (Arc<AssignedTrip>, ExchangeState)>,
    check_until: Option<Timestamp>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum ExchangeState {
    Possible,
    LookUp,
    /// The trip service refused an exchange and would probably refuse it again before this time.
    Refused(Timestamp),
}

impl AssignedTrips {
    /// Sets or removes the data of a trip.
    pub fn note(&mut self, trip: TripId, assigned: Option<Arc<AssignedTrip>>) {
        match assigned {
            Some(assigned) => {
                self.trips.insert(trip, (assigned, ExchangeState::Possible));
            }
            None => {
                self.trips.remove(&trip);
            }
        }
    }

    /// Records that a driver became free.
    pub fn freed(&mut self, at: Timestamp) {
        self.check_until = self.check_until.max(Some(at + FREED_DRIVER_WINDOW));
    }

    /// Whether a driver became free recently, and there is a trip that they might take over and
    /// that `may` be exchanged.
    pub fn has_candidates(&self, now: Timestamp, may: impl Fn(&Request) -> bool) -> bool {
        self.check_until.is_some_and(|until| now <= until)
            && self
                .exchangeable(now)
                .any(|assigned| may(&assigned.request))
    }

    /// The trips that may be exchanged now.
    pub fn exchangeable(&self, now: Timestamp) -> impl Iterator<Item = Arc<AssignedTrip>> {
        let ready = move |(assigned, exchange): &&(Arc<AssignedTrip>, ExchangeState)| {
            exchange.is_over(now) && now <= assigned.exchange_until
        };
        self.trips
            .values()
            .filter(ready)
            .map(|(assigned, _)| assigned.clone())
    }

    /// Records that the result of an exchange of this trip is unknown.
    pub fn mark_unknown(&mut self, trip: TripId) {
        if let Some((_, exchange)) = self.trips.get_mut(&trip) {
            *exchange = ExchangeState::LookUp;
        }
    }

    /// Records that an exchange of this trip was refused.
    pub fn exclude(&mut self, trip: TripId, now: Timestamp) {
        if let Some((_, exchange)) = self.trips.get_mut(&trip)
            && *exchange != ExchangeState::LookUp
        {
            *exchange = ExchangeState::Refused(now + REFUSED_EXCLUSION);
        }
    }

    /// Records that the trip was looked up.
    pub fn confirm(&mut self, trip: TripId) {
        if let Some((_, exchange)) = self.trips.get_mut(&trip)
            && *exchange == ExchangeState::LookUp
        {
            *exchange = ExchangeState::Possible;
        }
    }

    /// Trips that must be looked up.
    pub fn unconfirmed(&self) -> impl Iterator<Item = TripId> {
        let unknown = |(trip, (_, exchange)): (&TripId, &(Arc<AssignedTrip>, ExchangeState))| {
            (*exchange == ExchangeState::LookUp).then_some(*trip)
        };
        self.trips.iter().filter_map(unknown)
    }
}

impl ExchangeState {
    fn is_over(self, now: Timestamp) -> bool {
        match self {
            Self::Possible => true,
            Self::LookUp => false,
            Self::Refused(until) => until <= now,
        }
    }
}
