//! What a city offers and what it costs: products with their fares, and surge. Tariffs change these
//! prices at some times and places ([`super::tariffs`]).

use hexcab_types::{BasisPoints, ProductId};
use serde::{Deserialize, Serialize};

use super::{DistanceStep, TaxRate, percent, tariffs::changes::FareChange};

/// A product that riders can book.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Product {
    /// The id, such as `xl`.
    pub id: ProductId,
    /// The display name, such as "XL".
    pub name: String,
    /// Seats for passengers. An order for more passengers is rejected.
    pub seats: u32,
    /// The prices. A change applies to new quotes.
    pub fare: FarePolicy,
    /// Tables `[[products.changes]]` in the order of time. Each has a date `from`, and the fields
    /// of the fare that change on that day.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub changes: Vec<FareChange>,
    /// With this table, the taximeter decides the price, and a quote is an estimate.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub meter: Option<MeterRules>,
}

impl Product {
    /// The number of passengers that fit in. A checked city has at most 100.
    pub fn seats(&self) -> u8 {
        u8::try_from(self.seats).unwrap_or(u8::MAX)
    }
}

/// The rules for rides whose price the taximeter decides.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct MeterRules {
    /// The part of the estimate that is put on hold in addition to it.
    pub reserve: BasisPoints,
    /// A driver can enter at most this multiple of the estimate. An operator can enter more.
    pub limit: BasisPoints,
}

impl Default for MeterRules {
    fn default() -> Self {
        Self {
            reserve: BasisPoints(3_000),
            limit: BasisPoints(20_000),
        }
    }
}

/// The fare of a product. Amounts are in minor units of the city's currency.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct FarePolicy {
    /// The base fare of every ride.
    pub base_minor: i64,
    /// The price per kilometre, up to the first step.
    pub per_km_minor: i64,
    /// The prices of later kilometres, in the order of their distances.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub steps: Vec<DistanceStep>,
    /// The price per minute of driving.
    pub per_minute_minor: i64,
    /// The minimum for the sum of base fare, distance and time, without the booking fee.
    pub minimum_minor: i64,
    /// The platform's fee for every ride but a street hail. Surge does not change it, and the
    /// driver gets no share of it.
    pub booking_fee_minor: i64,
    /// The fee for a late cancellation or a no-show.
    pub cancellation_minor: i64,
    /// The time after a driver accepts in which the rider can cancel for free, in seconds.
    pub free_cancellation_s: u32,
    /// The time that the driver waits at the pickup without a charge, in seconds.
    pub waiting_free_s: u32,
    /// The price per minute of waiting after that, including tax. Waiting that is ordered for a stop
    /// is charged from the first minute.
    pub waiting_per_minute_minor: i64,
    /// The driver's share of the fare, without booking fee and tax.
    #[serde(deserialize_with = "percent::required")]
    pub driver_share: BasisPoints,
    /// The tax on the fare: 1900 or `"19 %"`.
    #[serde(deserialize_with = "percent::required")]
    pub tax: BasisPoints,
    /// Other tax rates. The first that matches a ride replaces `tax`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub tax_rates: Vec<TaxRate>,
    /// Whether the amounts of this fare and of its tariffs include the tax. By default it is added
    /// to them.
    #[serde(default, skip_serializing_if = "is_default")]
    pub prices_include_tax: bool,
    /// The number of passengers who ride without a further charge, by default 1.
    #[serde(default = "one", skip_serializing_if = "is_one")]
    pub included_passengers: u8,
    /// The price of each further passenger.
    #[serde(default, skip_serializing_if = "is_default")]
    pub per_passenger_minor: i64,
    /// Charged once if there are further passengers.
    #[serde(default, skip_serializing_if = "is_default")]
    pub group_minor: i64,
    /// The number of pieces of luggage without a charge.
    #[serde(default, skip_serializing_if = "is_default")]
    pub included_luggage: u8,
    /// The price of each further piece.
    #[serde(default, skip_serializing_if = "is_default")]
    pub per_luggage_minor: i64,
}

const fn one() -> u8 {
    1
}

// Defaults are not written, so that a fare without these fields keeps its stored version.
fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

fn is_one<T: From<u8> + PartialEq>(value: &T) -> bool {
    *value == T::from(one())
}

/// The rules for surge multipliers. They are computed for each H3 cell of resolution 8.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct SurgeRules {
    /// The drive to a pickup up to which there is no surge, in seconds. Raise it where long drives
    /// are usual.
    #[serde(default = "good_pickup_s")]
    pub good_pickup_s: u32,
    /// The interval at which multipliers are computed, in seconds.
    pub interval_s: u32,
    /// The half-life of the smoothing: the time in which half of a change in demand or supply takes
    /// effect, in seconds.
    pub half_life_s: u32,
    /// The highest multiplier. 10000 turns surge off.
    pub cap: BasisPoints,
    /// Multipliers are rounded to multiples of this value.
    pub step: BasisPoints,
    /// The present multiplier is kept while the computed one differs from it by less than this
    /// value.
    pub hysteresis: BasisPoints,
    /// A multiplier that is older than this becomes 1, in seconds.
    pub stale_after_s: u32,
}

const fn good_pickup_s() -> u32 {
    240
}
