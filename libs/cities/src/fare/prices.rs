//! The rules that decide the price of one order: the fare of its day, its tariffs, its tax rate,
//! and the terms of the taximeter.

use hexcab_types::{BasisPoints, Journey as Details, MeterTerms, Money, MoneyError, PriceTerms};

use super::{Fare, Ride, agreed, with_tariffs};
use crate::{
    City, FarePolicy, Product,
    city::tariffs::{Applied, Journey},
};

/// The expected duration of a ride without a destination, seconds.
pub const OPEN_ORDER_S: i32 = 1_800;
/// The distance whose price is put on hold for such a ride, metres.
const OPEN_ORDER_M: i32 = 15_000;
/// The ride whose price is the basis of the limit for such a ride. Nobody can complete a ride above
/// the limit without an operator, so it is long.
const LONG_RIDE_M: i32 = 100_000;
const LONG_RIDE_S: i32 = 7_200;

/// The prices of one order, for any distance and duration.
#[derive(Debug, Clone)]
pub struct Prices<'a> {
    city: &'a City,
    product: &'a Product,
    journey: Journey<'a>,
    details: &'a Details,
    policy: FarePolicy,
    tariffs: Applied<'a>,
    /// Set if a customer has prices of their own, also if these have no discount.
    discount: Option<BasisPoints>,
    is_distance_guessed: bool,
}

impl City {
    /// The prices of an order, by the tariffs of its pickup time.
    pub fn prices<'a>(
        &'a self,
        product: &'a Product,
        journey: &Journey<'a>,
        details: &'a Details,
    ) -> Prices<'a> {
        Prices {
            city: self,
            product,
            journey: *journey,
            details,
            policy: product.fare_on(self.local_time(journey.pickup_at).date),
            tariffs: self.tariffs_of(product, journey, details),
            discount: None,
            is_distance_guessed: false,
        }
    }

    /// Calculates the fare of one passenger's ride without stops and luggage.
    ///
    /// # Errors
    /// Returns an error when an amount does not fit into 64 bits.
    pub fn fare(
        &self,
        product: &Product,
        journey: &Journey<'_>,
        ride: &Ride,
    ) -> Result<Fare, MoneyError> {
        self.prices(product, journey, &Details::default())
            .fare(ride)
    }
}

impl Prices<'_> {
    /// The prices of this order for a customer with these terms.
    #[must_use]
    pub fn with_terms(mut self, terms: &PriceTerms) -> Self {
        if let Some(rate) = terms.rate(&self.product.id) {
            self.policy = agreed::with_rate(self.policy, rate);
            self.tariffs = Applied::default();
        }
        if let Some(price) = terms.agreed_price {
            self.policy = agreed::all_inclusive(self.policy);
            self.tariffs = Applied {
                fixed_price: Some((agreed::AGREED_PRICE, price.minor)),
                ..Applied::default()
            };
            self.discount = Some(BasisPoints(0));
            return self;
        }
        if terms.is_street_hail {
            self.policy.booking_fee_minor = 0;
        }
        self.discount = terms.apply_to(&self.product.id).then_some(terms.discount);
        self
    }

    /// With a distance that is only guessed, the distance driven decides the price, unless it is fixed.
    #[must_use]
    pub fn with_guessed_distance(self, is_guessed: bool) -> Self {
        Self {
            is_distance_guessed: is_guessed && self.tariffs.fixed_price.is_none(),
            ..self
        }
    }

    /// # Errors
    /// Returns an error when an amount does not fit into 64 bits.
    pub fn fare(&self, ride: &Ride) -> Result<Fare, MoneyError> {
        let policy = FarePolicy {
            tax: self.tax_rate(ride.distance_m),
            ..self.policy.clone()
        };
        let currency = self.city.currency;
        let fare = |ride: &Ride| with_tariffs(&policy, currency, ride, &self.tariffs, self.details);
        let without_surge = Ride {
            surge: BasisPoints::ONE,
            ..*ride
        };
        match self.discount {
            Some(discount) => agreed::with_discount(fare(&without_surge)?, discount),
            // A taximeter knows no surge, so its estimate, hold and limit have none.
            None if self.product.meter.is_some() => fare(&without_surge),
            None => fare(ride),
        }
    }

    /// The first of the fare's `tax_rates` that fits, or else its `tax`.
    pub fn tax_rate(&self, distance_m: i32) -> BasisPoints {
        let is_longer = |metres: u32| i64::from(distance_m) > i64::from(metres);
        self.policy
            .tax_rates
            .iter()
            .filter(|rate| rate.above_m.is_none_or(is_longer))
            .find(|rate| rate.within.as_ref().is_none_or(|zone| self.stays_in(zone)))
            .map_or(self.policy.tax, |rate| rate.tax)
    }

    fn stays_in(&self, zone: &str) -> bool {
        let stops = self.details.stops.iter().map(|stop| stop.point);
        !self.details.has_no_destination
            && stops
                .chain([self.journey.pickup, self.journey.dropoff])
                .all(|point| self.city.zone_contains(zone, point))
    }

    /// The terms of a ride whose price the taximeter or the driven way decides. `None` if the price
    /// is known before the ride.
    ///
    /// # Errors
    /// Returns an error when an amount does not fit into 64 bits.
    pub fn meter_terms(&self, ride: &Ride) -> Result<Option<MeterTerms>, MoneyError> {
        let is_open = self.details.has_no_destination;
        // A taximeter does not know the prices of a customer.
        let meter = self.product.meter.filter(|_| self.discount.is_none());
        if meter.is_none() && !is_open && !self.is_distance_guessed {
            return Ok(None);
        }
        let rules = meter.unwrap_or_default();
        let estimate = |distance_m, duration_s| {
            let assumed = Ride {
                distance_m,
                duration_s,
                surge: ride.surge,
            };
            self.fare(if is_open { &assumed } else { ride })
                .map(|fare| fare.price)
        };
        let usual = estimate(OPEN_ORDER_M, OPEN_ORDER_S)?;
        let hold = usual.plus(usual.times(rules.reserve)?)?.payable()?;
        let limit = estimate(LONG_RIDE_M, LONG_RIDE_S)?
            .times(rules.limit)?
            .payable()?;
        Ok(Some(MeterTerms {
            hold,
            // Both are rounded, so the lowest limit that a city can set could be a cent below the
            // hold.
            limit: Money::new(limit.minor.max(hold.minor), limit.currency),
            tax: self.tax_rate(ride.distance_m),
            is_by_way: meter.is_none(),
        }))
    }
}
