//! Booked rides that drivers have promised. A driver gets no request that would keep them too long
//! for the next one.
//!
//! Promises are known from events only. A dispatcher that has just started does not know all of
//! them, but the reminder of a booked ride, about an hour before the pickup, names the driver
//! again. Most rides are shorter than that.

use std::collections::HashMap;

use chrono::TimeDelta;
use hexcab_cities::punctuality::reserved_time;
use hexcab_market::window::{
    Request,
    plan::{PickupCandidate, RequestCandidates},
};
use hexcab_types::{DriverId, Timestamp, TripId};

/// The speed at which a driver certainly gets to a pickup, metres of the direct line per second.
pub const DIRECT_SPEED_M_S: f64 = hexcab_market::options::DIRECT_SPEED_M_S;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct PromisedRide {
    pub driver: DriverId,
    /// When the driver must be free, city clock.
    pub free_by: Timestamp,
    /// Until when the promise counts, city clock. This is after the pickup time, because the rider
    /// may still be in another car.
    pub ends_by: Timestamp,
}

#[derive(Debug, Default)]
pub struct PromisedRides(HashMap<TripId, PromisedRide>);

impl PromisedRides {
    /// Records the promise of a trip; `None` if it has none any more.
    pub fn note(&mut self, trip: TripId, promised: Option<PromisedRide>) {
        match promised {
            Some(promised) => self.0.insert(trip, promised),
            None => self.0.remove(&trip),
        };
    }

    /// When each driver with a promise must be free for the next one. A promise that should have
    /// ended long ago does not count: the event about its end was lost.
    pub fn deadlines(&self, now: Timestamp) -> HashMap<DriverId, Timestamp> {
        let mut deadlines = HashMap::new();
        let open = self.0.values().filter(|promised| promised.ends_by > now);
        for promised in open {
            let first = deadlines.entry(promised.driver).or_insert(promised.free_by);
            *first = (*first).min(promised.free_by);
        }
        deadlines
    }
}

/// Removes drivers who could not finish the ride before they must be free. A driver who already has
/// the trip stays.
pub fn keep_promises(
    found: &mut RequestCandidates,
    deadlines: &HashMap<DriverId, Timestamp>,
    now: Timestamp,
) {
    let held = found.held;
    let request = &found.request;
    found
        .nearby
        .retain(|near| held == Some(near.driver) || is_free_in_time(near, request, deadlines, now));
}

/// Whether a driver can finish the ride before they must be free.
pub fn is_free_in_time(
    near: &PickupCandidate,
    request: &Request,
    deadlines: &HashMap<DriverId, Timestamp>,
    now: Timestamp,
) -> bool {
    let Some(free_by) = deadlines.get(&near.driver) else {
        return true;
    };
    let way_ms = near.distance_m / DIRECT_SPEED_M_S * 1_000.0;
    let begins_at = request.not_before_pickup_time(now + TimeDelta::milliseconds(way_ms as i64));
    begins_at + reserved_time(TimeDelta::seconds(request.ride_s.into())) <= *free_by
}

#[cfg(test)]
mod tests {
    use std::{collections::BTreeSet, sync::Arc};

    use hexcab_types::{FeatureSet, Point, ProductId};
    use uuid::Uuid;

    use super::*;

    fn at(minute: i64) -> Timestamp {
        Timestamp::UNIX_EPOCH + TimeDelta::minutes(minute)
    }

    fn driver(n: u128) -> DriverId {
        Uuid::from_u128(n).into()
    }

    fn trip(n: u128) -> TripId {
        Uuid::from_u128(n).into()
    }

    /// A request for a ride of 15 minutes, with drivers 1 to 3 at 600 m, two minutes away.
    fn found(held: Option<DriverId>) -> RequestCandidates {
        let pickup = Point::from_degrees(37.7, -122.4).unwrap();
        let near = |n| PickupCandidate {
            driver: driver(n),
            position: pickup,
            distance_m: 600.0,
            age_ms: 0,
            heading_deg: None,
            has_trip: false,
            offers: Default::default(),
            trust: hexcab_market::window::plan::PositionTrust::Good,
        };
        RequestCandidates {
            request: Arc::new(Request {
                trip: trip(9),
                version: 1,
                product: ProductId::new("standard").unwrap(),
                pickup,
                dropoff: None,
                needs: FeatureSet::EMPTY,
                ride_s: 900,
                created_at: at(0),
                expires_at: at(8),
                pickup_time: None,
                excluded: BTreeSet::new(),
                missed: BTreeSet::new(),
                refused: BTreeSet::new(),
                context: None,
            }),
            nearby: (1..=3).map(near).collect(),
            held,
            searched_in: None,
        }
    }

    #[test]
    fn a_driver_gets_no_ride_that_would_keep_them_from_a_promised_one() {
        let mut promised = PromisedRides::default();
        for (n, of, minute) in [(1, 1, 60), (2, 1, 24), (3, 2, 25)] {
            let ride = PromisedRide {
                driver: driver(of),
                free_by: at(minute),
                ends_by: at(minute + 20),
            };
            promised.note(trip(n), Some(ride));
        }
        let left = |promised: &PromisedRides, held| {
            let mut found = found(held);
            keep_promises(&mut found, &promised.deadlines(at(0)), at(0));
            let near = found.nearby.iter();
            near.map(|near| near.driver).collect::<Vec<_>>()
        };
        // The ride and the spare time end after 24.5 minutes.
        assert_eq!(left(&promised, None), [driver(2), driver(3)]);
        assert_eq!(left(&promised, Some(driver(1))).len(), 3);
        promised.note(trip(2), None);
        assert_eq!(left(&promised, None).len(), 3);
    }

    #[test]
    fn a_driver_is_kept_free_for_a_late_rider_but_not_for_ever() {
        let mut promised = PromisedRides::default();
        for (n, minute) in [(1, 10), (2, 60)] {
            let ride = PromisedRide {
                driver: driver(1),
                free_by: at(minute),
                ends_by: at(minute + 20),
            };
            promised.note(trip(n), Some(ride));
        }
        assert_eq!(promised.deadlines(at(29))[&driver(1)], at(10));
        assert_eq!(promised.deadlines(at(30))[&driver(1)], at(60));
        assert!(promised.deadlines(at(80)).is_empty());
    }

    #[test]
    fn a_booked_ride_does_not_end_earlier_because_its_search_begins_early() {
        let deadlines = HashMap::from([(driver(1), at(30))]);
        let mut found = found(None);
        keep_promises(&mut found, &deadlines, at(0));
        assert_eq!(found.nearby.len(), 3);
        // With the spare time, the ride ends after 37.5 minutes.
        Arc::make_mut(&mut found.request).pickup_time = Some(at(15));
        keep_promises(&mut found, &deadlines, at(0));
        assert_eq!(found.nearby.len(), 2);
    }
}
