//! Applies a rider's limit of trips to changes that start a search.

pub(super) mod rider_lock;

use hexcab_types::{CityId, ProductId, Timestamp};

use super::{command_batch::Changes, postgres::TripStore};
use crate::domain::{Refusal, Trip, TripLimits, order::trip_limit::CountedTrip};

impl TripStore {
    /// Returns `None` if this service does not serve the city and product.
    pub fn trip_limits(&self, city: &CityId, product: &ProductId) -> Option<TripLimits> {
        self.rules(city, product).ok().map(|rules| rules.limits)
    }

    /// Checks the trip that results from a move or a call.
    pub(super) fn within_limit(
        &self,
        changes: Changes,
        counted: &[CountedTrip],
        is_by_operator: bool,
        now: Timestamp,
    ) -> Result<Changes, Refusal> {
        if let Some((after, _)) = changes.last() {
            self.check_limit(after, counted, is_by_operator, now)?;
        }
        Ok(changes)
    }

    pub(super) fn check_limit(
        &self,
        trip: &Trip,
        counted: &[CountedTrip],
        is_by_operator: bool,
        now: Timestamp,
    ) -> Result<(), Refusal> {
        let limits = self.rules_of(trip)?.limits;
        let limit = limits.for_order(&trip.order, is_by_operator);
        limit.check(trip, counted, now)
    }
}
