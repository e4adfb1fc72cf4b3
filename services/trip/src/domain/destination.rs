//! Sets or changes the destination of a trip that has a driver. The new quote has the price of the
//! whole ride. The fee of a cancellation and the price of waiting stay as they were ordered.
//!
//! The quote must replace the trip's present one. So of two people who change the destination at
//! the same time, the second is refused and sees the price of the first.

use hexcab_types::{QuoteClaims, Timestamp};

use super::{
    Acceptance, Actor, Event, NewDestination, Order, Redirected, Refusal, Rules, State, Trip,
    reassignment::release, unfinished,
};

pub fn change(
    trip: &Trip,
    acceptance: &Acceptance,
    new: &NewDestination,
    rules: &Rules,
    now: Timestamp,
) -> Result<Event, Refusal> {
    if let Actor::Driver(driver) = new.by {
        release::check_driver(trip, acceptance, driver)?;
    }
    let before = &trip.order;
    let quote = &new.quote;
    check_quote(before, quote, now)?;
    // The car has reached a stop since the price was asked for, and the quote leaves it out.
    let reached = trip.stop_visits().len();
    if !quote
        .journey
        .stops
        .starts_with(before.journey.stops.get(..reached).unwrap_or_default())
    {
        return Err(Refusal::TripChanged);
    }
    let order = Order {
        quote: quote.quote,
        dropoff: quote.dropoff,
        fare: quote.price,
        driver_pay: quote.driver_pay,
        tax: quote.tax,
        tax_rate: quote.tax_rate,
        duration_s: quote.duration_s,
        distance_m: quote.distance_m,
        meter: quote.meter,
        journey: quote.journey.clone(),
        places: before.places.redirected(
            new.place.clone(),
            &before.journey.stops,
            &quote.journey.stops,
        ),
        ..before.clone()
    };
    let mut state = trip.state.clone();
    if let State::InProgress(ride) = &mut state {
        ride.arrival.acceptance.state_deadline =
            unfinished::ride_deadline(&order, rules, ride.at, now);
    }
    Ok(Event::DestinationChanged(Box::new(Redirected {
        by: new.by,
        former_fare: before.fare,
        order,
        state,
    })))
}

fn check_quote(order: &Order, quote: &QuoteClaims, now: Timestamp) -> Result<(), Refusal> {
    if quote.rider != order.rider {
        return Err(Refusal::NotYourQuote);
    }
    if quote.quote == order.quote {
        return Err(Refusal::QuoteUsed);
    }
    if quote.replaces != Some(order.quote) || quote.price.currency != order.fare.currency {
        return Err(Refusal::QuoteForAnotherRide);
    }
    if quote.customer != order.customer() {
        return Err(Refusal::QuoteForAnotherPayer);
    }
    if now > quote.expires_at {
        return Err(Refusal::QuoteExpired);
    }
    Ok(())
}
