//! A ride of an order on account, as its checks and its reservation see it.

use hexcab_proto::{
    common::v1::{LatLng, Money},
    trip::v1::Trip,
};
use hexcab_types::{Timestamp, id::CustomerId};

use crate::callers::quote_token::VerifiedQuote;

/// A ride as it would be after an order or a change.
#[derive(Debug, Clone)]
pub struct OrderedRide {
    /// `quotes/{quote}`
    pub(super) quote: String,
    /// `customers/{customer}` whose prices the quote has; empty for the city's prices.
    pub(super) customer: String,
    pub(super) city: String,
    pub(super) pickup_at: Timestamp,
    pub(super) pickup: Option<LatLng>,
    /// `None` for an open order.
    pub(super) dropoff: Option<LatLng>,
    pub(super) price: Money,
    /// The price before a change, which already counts against the limits. `None` for a new order.
    pub(super) former_price_minor: Option<i64>,
    pub(super) is_for_other_passenger: bool,
}

impl OrderedRide {
    /// The ride of a new order.
    pub fn new(quote: &VerifiedQuote, pickup_at: Timestamp, is_for_other_passenger: bool) -> Self {
        let claims = quote.claims();
        Self {
            quote: claims.quote.name(),
            customer: claims.customer.map(CustomerId::name).unwrap_or_default(),
            city: claims.city.as_str().to_owned(),
            pickup_at,
            pickup: Some(claims.pickup.into()),
            dropoff: (!claims.journey.has_no_destination).then(|| claims.dropoff.into()),
            price: claims.price.into(),
            former_price_minor: None,
            is_for_other_passenger,
        }
    }

    /// The ride of a trip after a change. Without a quote, only its pickup time changes.
    pub fn changed(trip: &Trip, quote: Option<&VerifiedQuote>, pickup_at: Timestamp) -> Self {
        let fare = trip.fare.clone().unwrap_or_default();
        let former_price_minor = Some(fare.amount_minor);
        let is_for_other_passenger = trip.passenger.is_some();
        match quote {
            Some(quote) => Self {
                former_price_minor,
                ..Self::new(quote, pickup_at, is_for_other_passenger)
            },
            None => Self {
                quote: trip.quote.clone(),
                customer: trip.billing.clone().unwrap_or_default().customer,
                city: trip.city.clone(),
                pickup_at,
                pickup: trip.pickup,
                dropoff: trip.dropoff.filter(|_| !trip.has_no_destination),
                price: fare,
                former_price_minor,
                is_for_other_passenger,
            },
        }
    }

    /// What the ride adds to the customer's balance. `None` for a change that costs no more, which
    /// is possible even if the balance is over the limit.
    pub(super) fn added_minor(&self) -> Option<i64> {
        let price_minor = self.price.amount_minor;
        match self.former_price_minor {
            Some(former) => (price_minor > former).then_some(price_minor - former),
            None => Some(price_minor),
        }
    }
}
