//! Limits the trips of one rider, so that one account cannot tie up the fleet.
//!
//! A booked trip counts at the time when its search begins, because that search is never refused.
//! So the limit is checked whenever a trip gets this time: by its order, a move or a call. The one
//! immediate trip of a rider for themselves counts, but is never refused
//! ([`Order::is_limited_to_one`]).

use chrono::TimeDelta;
use hexcab_types::{CityId, Timestamp, TripId};

use crate::domain::{Order, Refusal, State, Trip};

/// Searches that begin less than this apart count as being at the same time. It is about as long
/// as a driver needs for a pickup at which nobody appears.
const SAME_TIME: TimeDelta = TimeDelta::minutes(30);

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct TripLimits {
    pub rider: TripLimit,
    /// For what operators and desks order, and for what operators change.
    pub office: TripLimit,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct TripLimit {
    /// Trips at the same time.
    pub open: u32,
    /// Trips that are booked ahead.
    pub booked: u32,
}

/// A trip that has not ended.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CountedTrip {
    pub id: TripId,
    pub city: CityId,
    pub search: Search,
}

/// When the search for a driver begins.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Search {
    Begun,
    At(Timestamp),
    OnCall,
}

impl TripLimits {
    pub fn for_order(&self, order: &Order, is_changed_by_operator: bool) -> TripLimit {
        let desk = order.billing.as_ref().and_then(|billing| billing.desk);
        if is_changed_by_operator || order.booked_by.is_some() || desk.is_some() {
            self.office
        } else {
            self.rider
        }
    }
}

impl TripLimit {
    /// Checks a new or changed trip against the stored trips of its rider, which can contain its
    /// previous version.
    ///
    /// # Errors
    /// `TOO_MANY_OPEN_TRIPS` or `TOO_MANY_BOOKED_TRIPS`.
    pub fn check(self, trip: &Trip, stored: &[CountedTrip], now: Timestamp) -> Result<(), Refusal> {
        if trip.order.is_limited_to_one() {
            return Ok(());
        }
        let trip = CountedTrip::from(trip);
        let in_city = || stored.iter().filter(|other| other.city == trip.city);
        let booked = || in_city().filter(|other| other.search != Search::Begun);
        // A booked trip can still be moved after the limit was lowered.
        let adds_booking =
            trip.search != Search::Begun && booked().all(|other| other.id != trip.id);
        if adds_booking && booked().count() >= self.booked as usize {
            return Err(Refusal::TooManyBookedTrips);
        }
        let Some(time) = trip.search.time(now) else {
            return Ok(());
        };
        let at_same_time = in_city()
            .filter(|other| other.id != trip.id)
            .filter_map(|other| other.search.time(now))
            .filter(|other| (*other - time).abs() < SAME_TIME);
        if at_same_time.count() >= self.open as usize {
            return Err(Refusal::TooManyOpenTrips);
        }
        Ok(())
    }
}

impl Search {
    fn time(self, now: Timestamp) -> Option<Timestamp> {
        match self {
            Self::Begun => Some(now),
            Self::At(at) => Some(at.max(now)),
            Self::OnCall => None,
        }
    }
}

impl From<&Trip> for CountedTrip {
    fn from(trip: &Trip) -> Self {
        let search = if matches!(trip.state, State::Scheduled(_)) {
            trip.order
                .search_begins_at()
                .map_or(Search::OnCall, Search::At)
        } else {
            Search::Begun
        };
        Self {
            id: trip.id,
            city: trip.order.city.clone(),
            search,
        }
    }
}
