//! The claims of a quote token, which pricing signs and trip reads. The token contains everything
//! that trip needs, so a trip request needs no call to pricing.

use serde::{Deserialize, Serialize};

use crate::{
    BasisPoints, CityId, FeatureSet, Money, Point, ProductId, QuoteId, RiderId, Timestamp,
    id::CustomerId,
};

/// The `typ` in the header of a quote token. With it, no other kind of token is accepted as a quote
/// (RFC 8725).
pub const QUOTE_TOKEN_TYPE: &str = "quote+jwt";

/// A signed price for one ride.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct QuoteClaims {
    /// The quote's id. Only one trip can use it.
    pub quote: QuoteId,
    /// The rider who requested the quote. Nobody else can use it.
    pub rider: RiderId,
    pub city: CityId,
    pub product: ProductId,
    /// Where the ride starts.
    pub pickup: Point,
    /// Where the ride ends.
    pub dropoff: Point,
    /// What the rider pays, including tax.
    pub price: Money,
    /// The driver's share of the price.
    pub driver_pay: Money,
    pub tax: Money,
    /// The fee for a cancellation after the free period.
    pub cancellation_fee: Money,
    /// Estimated duration by road, seconds.
    pub duration_s: i32,
    /// Estimated distance by road, metres.
    pub distance_m: i32,
    /// When the quote expires, on the city's clock.
    pub expires_at: Timestamp,
    /// The trace context in which the quote was created. The ride continues this trace.
    pub traceparent: Option<String>,
    /// Whether the city requires that riders pay their debts before a trip by card. The gateway
    /// asks payment for them.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub debts_first: bool,
    /// What the vehicle must offer.
    #[serde(default, skip_serializing_if = "FeatureSet::is_empty")]
    pub needs: FeatureSet,
    /// The pickup time for which the price is valid. `None` for an immediate pickup, and in quotes
    /// of clients that do not send it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pickup_at: Option<Timestamp>,
    /// How long the driver waits at the pickup without a charge, seconds. `None` if the rule of the
    /// product applies.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub waiting_free_s: Option<i32>,
    /// The price of waiting. `None` in quotes that were stored without it; the city's rules at the
    /// pickup then apply.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub waiting: Option<WaitingTerms>,
    /// Set if the taximeter decides the price. `price`, `driver_pay` and `tax` are then estimates.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub meter: Option<MeterTerms>,
    #[serde(flatten)]
    pub journey: Journey,
    /// The quote of the trip to which this one gives another destination. Such a quote cannot
    /// begin a trip.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub replaces: Option<QuoteId>,
    /// The customer whose prices these are. The trip must be on their account.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub customer: Option<CustomerId>,
    /// The rate of `tax`. It is set with `customer`, whose invoice names it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tax_rate: Option<BasisPoints>,
    /// Whether a fee for a late cancellation or a no-show includes tax. `None` in tokens that were
    /// signed without it; the city's rules at the end of the trip then apply.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub taxed_fees: Option<bool>,
    /// Whether an operator has set the price.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_price_agreed: bool,
    /// The drive from the middle of the service area to the pickup, seconds. `None` for an
    /// immediate pickup, or without a route.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub approach_s: Option<i32>,
    /// The quote of the trip whose change this one prices. `None` for a new order.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub former: Option<QuoteId>,
    /// Whether the change sets, alters or ends an agreed price, which only the office may do.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub changes_agreed_price: bool,
}

/// What a price depends on besides the two ends of the ride.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Journey {
    /// An open order. Its dropoff is the pickup, and it has the terms of a taximeter.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub has_no_destination: bool,
    /// At most [`STOPS_MAX`].
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub stops: Vec<Stop>,
    /// 0 if the order does not say.
    pub passenger_count: u8,
    pub luggage_count: u8,
}

pub const STOPS_MAX: usize = 4;

/// A stop on the way.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Stop {
    pub point: Point,
    /// The waiting time that the price includes, seconds.
    pub wait_s: i32,
}

/// What the rider pays while the driver waits at the pickup.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct WaitingTerms {
    /// How long waiting is free, seconds.
    pub free_s: i32,
    /// The price of each further minute.
    pub per_minute: Money,
}

/// The terms of a ride whose price the taximeter decides.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct MeterTerms {
    /// The estimate and a reserve. This amount is put on hold on the rider's card.
    pub hold: Money,
    /// The highest amount that a driver can enter. An operator can enter more.
    pub limit: Money,
    /// The tax rate. What the taximeter shows includes the tax.
    pub tax: BasisPoints,
    /// The car has no taximeter: the amount is the tariff's price for the driven way.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_by_way: bool,
}
