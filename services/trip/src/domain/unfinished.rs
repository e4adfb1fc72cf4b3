//! Completes a ride that its driver does not complete, for example because their phone has no
//! power.
//!
//! An operator can complete the ride at any time. When it is certainly over, the rider's next
//! request completes it, so that the rider is not blocked. Finally its deadline completes it, so
//! that the driver is not blocked either. In each case the rider owes the fare, because the start
//! code proves that the ride began: the quoted one, or for a ride with a taximeter the amount that
//! the operator enters, else the estimate. An operator can refund a part.
//!
//! A request alone does not prove that the rider has left the car: they can order the next car
//! on the way. A ride that still runs must not end, because its driver could not enter what the
//! taximeter shows.

use chrono::TimeDelta;
use hexcab_types::{OperatorId, Timestamp};

use super::{
    Completion, Event, Order, Refusal, Ride, Rules, Settlement, Trip, settlement::completed,
};

/// Rides take longer than expected in dense traffic or with a stop on the way. A short one is
/// certainly over only after this time beyond its expected end.
const DELAY_MIN: TimeDelta = TimeDelta::minutes(30);
/// How long a ride without a destination is expected to take at least. Its quote is for the
/// shortest ride, but it can lead to an airport in another country.
const OPEN_RIDE: TimeDelta = TimeDelta::hours(6);

/// The last instant of a ride. It is saved as `state_deadline`, but always computed again: a stored
/// row can have the deadline of the state before.
///
/// `changed_at` is the time of the last event: the start, or a change of the destination. The ride
/// was not over then, however short its quote is.
pub fn ride_deadline(
    order: &Order,
    rules: &Rules,
    started_at: Timestamp,
    changed_at: Timestamp,
) -> Timestamp {
    (started_at + expected_duration(order)).max(changed_at) + rules.ride_overdue
}

fn expected_duration(order: &Order) -> TimeDelta {
    let quoted = TimeDelta::seconds(order.duration_s.into());
    if order.journey.has_no_destination {
        quoted.max(OPEN_RIDE)
    } else {
        quoted
    }
}

/// When a ride that started at this time is certainly over: it has taken twice as long as expected.
fn certain_end(trip: &Trip, started_at: Timestamp) -> Timestamp {
    let expected = expected_duration(&trip.order);
    // A restore changes the trip, but does not show that the ride still ran.
    let running_at = if trip.is_in_doubt() {
        started_at
    } else {
        trip.updated_at
    };
    (started_at + expected).max(running_at) + expected.max(DELAY_MIN)
}

/// An operator reports that the ride reached its destination, and can say what the taximeter
/// showed.
pub fn by_operator(
    trip: &Trip,
    ride: &Ride,
    operator: OperatorId,
    note: &str,
    settlement: &Settlement,
    rules: &Rules,
) -> Result<Event, Refusal> {
    let completion = Completion {
        operator,
        note: note.to_owned(),
    };
    completed(trip, ride, Some(completion), settlement, rules)
}

/// The rider needs another trip. Only a ride that keeps them from ordering it can end so.
pub fn by_next_order(
    trip: &Trip,
    ride: &Ride,
    rules: &Rules,
    now: Timestamp,
) -> Result<Event, Refusal> {
    if !trip.order.is_limited_to_one() || now <= certain_end(trip, ride.at) {
        return Err(Refusal::RiderBusy);
    }
    completed(trip, ride, None, &Settlement::default(), rules)
}

pub fn by_deadline(
    trip: &Trip,
    ride: &Ride,
    rules: &Rules,
    now: Timestamp,
) -> Result<Event, Refusal> {
    if now <= ride_deadline(&trip.order, rules, ride.at, trip.updated_at) {
        return Err(Refusal::NotStalled);
    }
    completed(trip, ride, None, &Settlement::default(), rules)
}
