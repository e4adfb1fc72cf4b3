//! The driver's waiting time at the pickup: the fee for it, and when the driver can report a
//! no-show.
//!
//! The time starts when the rider is told of the arrival, or at a later pickup time. The fee
//! is charged by the second after the free time and rounded once, half to even. Full minutes would
//! charge a rider who is one second late for sixty. A pickup can have more free time than the
//! product, for example at an airport; the quote says so.

use chrono::TimeDelta;
use hexcab_types::{Money, Timestamp, WaitingTerms};

use super::{Acceptance, Arrival, Event, Order, Refusal, Rules, Trip, cancellation};

const MINUTE_S: i64 = 60;
/// Shorter delays are usual, and cost the driver a few cents.
const NOTED_DELAY: TimeDelta = TimeDelta::seconds(20);

/// The first instant at which a driver who arrives at this time can report a no-show.
pub fn no_show_from(order: &Order, arrived_at: Timestamp, rules: &Rules) -> Timestamp {
    order.not_before_pickup_time(arrived_at) + patience(order, rules)
}

fn patience(order: &Order, rules: &Rules) -> TimeDelta {
    // A driver who waits for free for a longer time cannot report a no-show meanwhile.
    let free_s = order.waiting_free_s.unwrap_or_default();
    rules.no_show_after.max(TimeDelta::seconds(free_s.into()))
}

/// When the rider's time began to run. After a dead spot that is later than the driver's tap.
pub(super) fn announced_at(order: &Order, arrival: &Arrival, rules: &Rules) -> Timestamp {
    arrival
        .at
        .max(arrival.no_show_from - patience(order, rules))
}

/// Records the arrival, and the deadline until which the driver must start or end the trip. After
/// it the trip goes back to the search: the driver's phone may have no power while the rider still
/// waits.
pub fn arrival(trip: &Trip, acceptance: &Acceptance, rules: &Rules, now: Timestamp) -> Arrival {
    let no_show_from = no_show_from(&trip.order, now, rules);
    let acceptance = Acceptance {
        state_deadline: arrival_deadline(no_show_from, rules),
        ..acceptance.clone()
    };
    Arrival {
        acceptance,
        at: now,
        announced_at: now,
        no_show_from,
    }
}

/// The last instant at which a driver at the pickup can start or end the trip. It is saved as
/// `state_deadline`, but always computed again: a stored row can have the deadline of the state
/// before.
pub fn arrival_deadline(no_show_from: Timestamp, rules: &Rules) -> Timestamp {
    no_show_from + rules.idle_at_pickup
}

/// Cancels the trip because the rider did not come.
pub fn no_show(
    trip: &Trip,
    arrival: &Arrival,
    rules: &Rules,
    now: Timestamp,
) -> Result<Event, Refusal> {
    if now < arrival.no_show_from {
        return Err(Refusal::NoShowTooEarly);
    }
    cancellation::no_show(trip, arrival, rules)
}

/// What the rider owes for the driver's waiting until now.
pub fn fee(
    trip: &Trip,
    arrival: &Arrival,
    rules: &Rules,
    now: Timestamp,
) -> Result<Money, Refusal> {
    fee_since(trip, announced_at(&trip.order, arrival, rules), rules, now)
}

/// What the waiting would have cost more if the arrival had been announced without a delay.
pub(super) fn forgone_fee(
    trip: &Trip,
    arrival: &Arrival,
    rules: &Rules,
    now: Timestamp,
) -> Option<Money> {
    let delay = announced_at(&trip.order, arrival, rules) - arrival.at;
    if delay < NOTED_DELAY || trip.order.meter.is_some() {
        return None;
    }
    let whole = fee_since(trip, arrival.at, rules, now).ok()?;
    let forgone = whole.minus(fee(trip, arrival, rules, now).ok()?).ok()?;
    (forgone.minor > 0).then_some(forgone)
}

fn fee_since(
    trip: &Trip,
    since: Timestamp,
    rules: &Rules,
    now: Timestamp,
) -> Result<Money, Refusal> {
    let waited = now - trip.order.not_before_pickup_time(since);
    let terms = trip.order.waiting_terms(rules);
    price(terms, waited - TimeDelta::seconds(terms.free_s.into()))
}

/// The price of waiting for so long beyond the free time.
pub(super) fn price(terms: WaitingTerms, charged: TimeDelta) -> Result<Money, Refusal> {
    terms
        .per_minute
        .per(charged.num_seconds().max(0), MINUTE_S)
        .and_then(Money::payable)
        .map_err(|_| Refusal::AmountOutOfRange)
}
