//! Rides that a driver begins with somebody from the street or a rank.
//!
//! Such a trip has the events of any other one, from the request to the start, all at the same
//! instant. So payment, receipts and reports need no rule of their own for it.

use hexcab_types::{DriverId, Timestamp};

use super::search;
use crate::domain::{
    Command, Event, NewOffer, NewTrip, OfferRef, PaymentMethod, Refusal, Rules, State, Trip,
};

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StreetRide {
    pub driver: DriverId,
    /// The request. Its rider has no account, and its payment method is ignored.
    pub trip: NewTrip,
    /// `None` for the first of cash and terminal that the city takes.
    pub payment_method: Option<PaymentMethod>,
}

/// Creates the trip and its first event. [`commands`] then start the ride.
///
/// # Errors
/// `STREET_RIDES_OFF`, or a refusal of [`crate::domain::request`].
pub fn request(new: StreetRide, rules: &Rules, now: Timestamp) -> Result<(Trip, Event), Refusal> {
    if !rules.street_rides {
        return Err(Refusal::StreetRidesOff);
    }
    if new.trip.quote.pickup_at.is_some() {
        return Err(Refusal::QuoteForAnotherRide);
    }
    let usual = if rules.terminal && !rules.cash {
        PaymentMethod::Terminal
    } else {
        PaymentMethod::Cash
    };
    let new = NewTrip {
        payment_method: new.payment_method.unwrap_or(usual),
        ..new.trip
    };
    let (mut trip, event) = search::request(new, rules, now)?;
    trip.order.is_street_ride = true;
    trip.order.starts_without_code = true;
    Ok((trip, event))
}

/// The commands that give the new trip to its driver and start the ride, in order.
pub fn commands(trip: &Trip, driver: DriverId) -> [Command; 3] {
    let offer = NewOffer {
        driver,
        version: None,
        decision: None,
        pickup_eta_s: 0,
        pickup_distance_m: 0,
    };
    let answer = OfferRef {
        driver,
        offer_number: 1,
    };
    let code = Some(trip.order.start_code.clone());
    [
        Command::Offer(offer),
        Command::Accept(answer),
        Command::Start { driver, code },
    ]
}

/// The command that frees a driver from another trip. Somebody is getting into the car, so they
/// decline its offer.
///
/// # Errors
/// `DRIVER_BUSY` if they have accepted that trip.
pub fn leave(other: &Trip) -> Result<Command, Refusal> {
    let State::Offered(open) = &other.state else {
        return Err(Refusal::DriverBusy);
    };
    Ok(Command::Decline(OfferRef {
        driver: open.driver,
        offer_number: open.offer_number,
    }))
}
