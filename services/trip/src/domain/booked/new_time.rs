//! Moves a booked trip to another pickup time, with the price of that time. It stays the same trip,
//! with its series and its links.
//!
//! This is possible until a driver has accepted the trip, like a free cancellation. A search that
//! has begun ends, and so does its open offer. The driver who promised the trip is asked again:
//! they have not confirmed the new time. If they have another ride then, the store ends their
//! promise first ([`TripStore::move_to`](crate::store::TripStore::move_to)).

use chrono::TimeDelta;
use hexcab_types::Timestamp;

use super::{call::CALL_WINDOW, schedule};
use crate::domain::{
    Booking, Event, Moved, NewTime, Order, PaymentMethod, Refusal, Rules, State, Trip,
    reassignment::handover,
};

/// How long after its hold the pickup of a trip by card can be. A trip has one hold, and payment
/// reports one that is older than 12 hours.
const HOLD_MAX: TimeDelta = TimeDelta::hours(10);

pub fn move_to(
    trip: &Trip,
    booking: &Booking,
    new: &NewTime,
    rules: &Rules,
    now: Timestamp,
) -> Result<Event, Refusal> {
    let order = &trip.order;
    let quote = &new.quote;
    order.check_new_quote(quote, now)?;
    let (_, needs) = handover::split_needs(&quote.needs);
    let is_same_ride = (&quote.city, &quote.product, quote.pickup, quote.dropoff)
        == (&order.city, &order.product, order.pickup, order.dropoff)
        && (&needs, quote.price.currency) == (&order.needs, order.fare.currency)
        && quote.journey == order.journey
        && quote.replaces.is_none();
    if !is_same_ride {
        return Err(Refusal::QuoteForAnotherRide);
    }
    if quote.customer != order.customer() {
        return Err(Refusal::QuoteForAnotherPayer);
    }
    let pickup_time = quote.pickup_at.ok_or(Refusal::PickupTimeNotQuoted)?;
    let is_planned = [order.booked_by, new.operator].iter().any(Option::is_some);
    let is_planned = is_planned || order.series.is_some();
    schedule::activates_at(Some(pickup_time), is_planned, rules, now)?;
    check_hold_lasts(trip, pickup_time)?;
    let activates_at = if order.waits_for_call {
        pickup_time + CALL_WINDOW
    } else {
        // If this has passed, the search begins at once.
        pickup_time - schedule::lead(Some(quote), rules)
    };
    let offered_driver = if let State::Offered(open) = &trip.state {
        Some(open.driver)
    } else {
        None
    };
    let order = Order {
        pickup_time: Some(pickup_time),
        activates_at: Some(activates_at),
        ..order.clone().priced_by(quote)
    };
    Ok(Event::Moved(Box::new(Moved {
        from: trip.order.pickup_time,
        operator: new.operator,
        offered_driver,
        held_since: held_since(trip),
        request_expires_at: schedule::search_deadline(&order, rules, activates_at.max(now)),
        booking: booking.moved(&order, now),
        order,
    })))
}

pub fn check_hold_lasts(trip: &Trip, pickup_time: Timestamp) -> Result<(), Refusal> {
    if trip.order.payment_method == PaymentMethod::Card
        && held_since(trip).is_some_and(|since| pickup_time - since > HOLD_MAX)
    {
        return Err(Refusal::ScheduleTooFar);
    }
    Ok(())
}

/// When payment placed the hold of a trip by card, which it does when the first search begins.
pub fn held_since(trip: &Trip) -> Option<Timestamp> {
    let order = &trip.order;
    let is_held =
        order.payment_method == PaymentMethod::Card && !matches!(trip.state, State::Scheduled(_));
    let search_began_at = order.activates_at.unwrap_or(trip.created_at);
    trip.held_since.or(is_held.then_some(search_began_at))
}
