//! Decides from which of a trip's quotes a change is priced. Every change passes [`Change::basis`]:
//! an edit, a move to another time, a new destination and a corrected pickup.
//!
//! Invariants:
//! - A change that changes nothing keeps the price, and so does one that is undone before the car
//!   moves.
//! - Tariffs and surge stay, unless the pickup time changes or the pickup moves far.
//! - An agreed price stays, unless a place moves far or the change names another price.

use chrono::TimeDelta;
use hexcab_types::{Money, Point, Timestamp};

use super::quote::{Quote, QuoteRequest};

/// A place that moves by no more is still the one that was ordered.
const NEAR_M: f64 = 500.0;
/// A pickup that moves by no more is another door, and does not change the price.
const SAME_DOOR_M: f64 = 250.0;
/// The positions of a standing car differ by up to this distance.
const STANDING_M: f64 = 100.0;
/// An order for now that was put off gets its price back within this time. Later its surge is stale.
const UNDO_NOW_WITHIN: TimeDelta = TimeDelta::minutes(10);

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum AgreedPrice {
    AsBefore,
    Set(Money),
    Ended,
}

#[derive(Debug, Clone)]
pub(crate) struct Change {
    /// The whole ride after the change.
    pub(crate) ride: QuoteRequest,
    pub(crate) agreed_price: AgreedPrice,
    /// The ride cannot name a pickup time that has passed.
    pub(crate) keeps_time: bool,
    /// Where the car is, if the ride has begun.
    pub(crate) car: Option<Point>,
    /// How many stops the car is past; `None` if nobody knows.
    pub(crate) passed_stops: Option<usize>,
}

#[derive(Debug, Clone, Copy)]
pub(crate) enum Basis<'a> {
    /// The ride of this quote, at its price.
    SameRide(&'a Quote),
    /// Another ride, with the tariffs and the surge of this quote.
    SameTerms(&'a Quote),
    /// The tariffs and the surge of a new order.
    Present,
}

impl Change {
    /// Returns the request of the new quote, and what it is priced by. `history` has the quotes of
    /// the trip, the present one first, and is not empty.
    pub(crate) fn basis<'a>(
        &self,
        history: &'a [Quote],
        now: Timestamp,
    ) -> (QuoteRequest, Basis<'a>) {
        let mut ride = self.ride.clone();
        // A customer's new prices apply to new orders.
        if let Some(ordered) = history.iter().find(|quote| {
            quote.request.customer == ride.customer && quote.request.product == ride.product
        }) {
            ride.price_terms = ordered.request.price_terms.clone();
        }
        let same_time = self.quotes_of_same_time(history, now);
        let same_ride = same_time.iter().find(|quote| self.repeats(quote, history));
        if let Some(same) = same_ride {
            ride.price_terms.agreed_price = same.request.price_terms.agreed_price;
            return (ride, Basis::SameRide(same));
        }
        ride.price_terms.agreed_price = self.agreed_price(history);
        let near = same_time
            .iter()
            .find(|quote| quote.request.pickup.distance_m(ride.pickup) <= NEAR_M);
        (
            ride,
            near.map_or(Basis::Present, |quote| Basis::SameTerms(quote)),
        )
    }

    fn quotes_of_same_time<'a>(&self, history: &'a [Quote], now: Timestamp) -> Vec<&'a Quote> {
        let present = &history[0];
        let wanted = self.ride.pickup_at;
        if self.keeps_time || wanted == present.request.pickup_at {
            return history
                .iter()
                .take_while(|quote| {
                    quote.tariff_time == present.tariff_time
                        || quote.request.pickup_at == present.request.pickup_at
                })
                .collect();
        }
        history
            .iter()
            .filter(|quote| quote.request.pickup_at == wanted)
            .filter(|quote| wanted.is_some() || now - quote.tariff_time <= UNDO_NOW_WITHIN)
            .collect()
    }

    /// Whether this is the ride of the quote, and nothing else was driven since.
    fn repeats(&self, quote: &Quote, history: &[Quote]) -> bool {
        let ride = &self.ride;
        let earlier = &quote.request;
        let has_its_price = match self.agreed_price {
            AgreedPrice::AsBefore => true,
            AgreedPrice::Set(price) => earlier.price_terms.agreed_price == Some(price),
            AgreedPrice::Ended => earlier.price_terms.agreed_price.is_none(),
        };
        // An open order has its pickup as its destination.
        let has_its_destination =
            ride.journey.has_no_destination || ride.dropoff == earlier.dropoff;
        has_its_price
            && has_its_destination
            && ride.pickup.distance_m(earlier.pickup) <= SAME_DOOR_M
            && (&ride.product, &ride.needs, &ride.journey, ride.customer)
                == (
                    &earlier.product,
                    &earlier.needs,
                    &earlier.journey,
                    earlier.customer,
                )
            && !self.has_car_moved_since(quote, history)
    }

    /// Whether the car has driven towards another destination than that of the quote.
    fn has_car_moved_since(&self, quote: &Quote, history: &[Quote]) -> bool {
        let Some(car) = self.car else {
            return false;
        };
        history
            .iter()
            .take_while(|later| later.id != quote.id)
            .map(|later| later.vias.last().unwrap_or(&later.request.pickup))
            .any(|changed_at| changed_at.distance_m(car) > STANDING_M)
    }

    fn agreed_price(&self, history: &[Quote]) -> Option<Money> {
        match self.agreed_price {
            AgreedPrice::Set(price) => Some(price),
            AgreedPrice::Ended => None,
            AgreedPrice::AsBefore => {
                let price = history[0].request.price_terms.agreed_price?;
                // Compared with the places of the agreement, so that small steps do not add up.
                let agreed = history
                    .iter()
                    .take_while(|quote| quote.request.price_terms.agreed_price == Some(price))
                    .last()?;
                has_near_places(&agreed.request, &self.ride).then_some(price)
            }
        }
    }
}

fn has_near_places(a: &QuoteRequest, b: &QuoteRequest) -> bool {
    a.journey.stops.len() == b.journey.stops.len()
        && a.journey.has_no_destination == b.journey.has_no_destination
        && a.places()
            .zip(b.places())
            .all(|(a, b)| a.distance_m(b) <= NEAR_M)
}
