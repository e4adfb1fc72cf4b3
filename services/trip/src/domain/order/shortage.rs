//! Decides whether an order has no chance of a car, and when to try again. Without this rule, ten
//! times the usual demand lets nine riders of ten wait for the whole search in vain.
//!
//! Doubt favours the order: rejecting one that a car could have served also costs a ride.

use std::time::Duration;

use chrono::TimeDelta;
use hexcab_types::Point;

use crate::domain::NewTrip;

/// A rider is stranded after this time without an offer. Dispatch has then had many windows.
pub(crate) const STRANDED_AFTER: TimeDelta = TimeDelta::seconds(60);
/// This many stranded riders show that no car near them is free. Fewer can have other causes, such
/// as drivers who decline them.
pub(crate) const STRANDED_MIN: i64 = 5;
/// How near to the pickup they must be, so that a crowd downtown costs no ride in a suburb.
const STRANDED_WITHIN_M: f64 = 3_000.0;
const RETRY_AFTER_MIN: Duration = Duration::from_secs(60);

/// How dispatch searches in a city.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Search {
    pub lasts: Duration,
    pub radius_m: f64,
}

/// The riders of a product who wait in about a square kilometre.
#[derive(Debug)]
pub(crate) struct WaitingRiders {
    pub product: String,
    pub at: Point,
    pub count: i64,
    pub stranded: i64,
}

/// The cars of a product whose trips end in about a square kilometre.
#[derive(Debug)]
pub(crate) struct BusyCars {
    pub product: String,
    pub at: Point,
    /// Those whose trips end before a search that begins now.
    pub free_in_time: i64,
}

/// The open trips of a city. The default rejects nothing.
#[derive(Debug, Default)]
pub(crate) struct Shortage {
    pub riders: Vec<WaitingRiders>,
    pub cars: Vec<BusyCars>,
}

/// Whether the rule applies to an order. A rider who needs a special vehicle does not compete with
/// the others, and has no other way to get one.
pub(crate) fn can_reject(new: &NewTrip) -> bool {
    new.booked_by.is_none()
        && new.pickup_time.or(new.quote.pickup_at).is_none()
        && new.quote.needs.is_empty()
}

impl Shortage {
    /// The time after which a new order has a chance again; `None` if it has one now.
    pub fn retry_after(&self, product: &str, pickup: Point, search: Search) -> Option<Duration> {
        let riders_within = |radius_m: f64| {
            self.riders
                .iter()
                .filter(move |it| it.product == product && it.at.distance_m(pickup) <= radius_m)
        };
        let stranded: i64 = riders_within(STRANDED_WITHIN_M).map(|it| it.stranded).sum();
        let waiting: i64 = riders_within(search.radius_m).map(|it| it.count).sum();
        // Without any busy car, the riders wait for drivers to come online, which nobody can predict.
        let cars = self
            .cars
            .iter()
            .filter(|it| it.product == product && it.at.distance_m(pickup) <= search.radius_m)
            .map(|it| it.free_in_time)
            .reduce(|all, more| all + more)?;
        if stranded < STRANDED_MIN || waiting <= cars {
            return None;
        }
        // In the time of one search, each of these cars takes a rider, and the other riders expire.
        let share = (waiting - cars) as f64 / waiting as f64;
        Some(search.lasts.mul_f64(share).max(RETRY_AFTER_MIN))
    }
}
