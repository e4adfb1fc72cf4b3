//! The price of a ride, line by line, and the driver's pay.
//!
//! `price` = (base + distance + time) × surge, at least the minimum fare, + surcharges + waiting
//! at stops + passengers + luggage + booking fee + tax on this total. `driver_pay` = the driver's
//! share of the price without tax and booking fee.
//!
//! Lines never include tax. If the amounts of the fare include it, their sum is the price, and the
//! tax is taken out of each line.
//!
//! A tariff with other rates is one line: the difference between the fare with its rates and the
//! one with those of the product. A fixed price is what the rider pays in total, with booking fee
//! and tax. Only the rider's needs, passengers and luggage are added to it.
//!
//! Pricing uses it for quotes, and `hexcab evaluate` for the income of a simulated day.
//!
//! Invariants:
//! - The lines add up exactly to the price.
//! - Each line is an amount that can be paid in the currency, rounded half to even.
//! - `driver_pay + tax <= price`.
//!
//! Fees for waiting and cancellation are charged later, by the trip service.

use hexcab_types::{BasisPoints, Currency, Journey as Details, Money, MoneyError};

use crate::{
    FarePolicy,
    city::tariffs::{Applied, Rates, Surcharge},
};

mod agreed;
mod prices;

pub use prices::{OPEN_ORDER_S, Prices};

/// `per_km_minor` is the price for this many metres.
const METRES_PER_KM: i64 = 1_000;
/// `per_minute_minor` is the price for this many seconds.
const SECONDS_PER_MINUTE: i64 = 60;

hexcab_types::text_enum! {
    /// The kind of a fare line. Its text is the label of the line.
    pub enum Label {
        /// The fixed base price.
        Base = "base",
        /// The price for the distance.
        Distance = "distance",
        /// The price for the duration.
        Time = "time",
        /// The amount that surge adds to the three lines above. It is negative when the multiplier
        /// is below 1.
        Surge = "surge",
        /// The difference to the minimum fare.
        Minimum = "minimum",
        /// The price for waiting at the stops on the way.
        Stops = "stops",
        /// The price for more passengers than the fare includes.
        Passengers = "passengers",
        /// The price for more pieces of luggage than the fare includes.
        Luggage = "luggage",
        /// The booking fee, which the platform keeps.
        Booking = "booking",
        /// The tax on all lines above.
        Tax = "tax",
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Line {
    /// One of the texts of [`Label`], `discount`, or the name of a tariff.
    pub label: String,
    pub amount: Money,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Ride {
    pub distance_m: i32,
    /// The duration in seconds, including the time for boarding, without the waiting at stops.
    pub duration_s: i32,
    /// The surge multiplier of the pickup's cell.
    pub surge: BasisPoints,
}

/// The price of a ride and its parts.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Fare {
    /// What the rider pays.
    pub price: Money,
    /// The driver's share of the price.
    pub driver_pay: Money,
    pub tax: Money,
    /// The fee for a cancellation after the free period.
    pub cancellation_fee: Money,
    /// The lines, which add up to `price`. Lines with the amount 0 are left out.
    pub lines: Vec<Line>,
}

/// Calculates the fare of a ride without tariffs.
///
/// # Errors
/// Returns an error when an amount does not fit into 64 bits.
pub fn fare(policy: &FarePolicy, currency: Currency, ride: &Ride) -> Result<Fare, MoneyError> {
    with_tariffs(
        policy,
        currency,
        ride,
        &Applied::default(),
        &Details::default(),
    )
}

fn with_tariffs(
    policy: &FarePolicy,
    currency: Currency,
    ride: &Ride,
    tariffs: &Applied<'_>,
    details: &Details,
) -> Result<Fare, MoneyError> {
    let money = |minor| Money::new(minor, currency);
    // Where the amounts include tax, nothing is added to them.
    let added_tax = if policy.prices_include_tax {
        BasisPoints(0)
    } else {
        policy.tax
    };
    let Beginning {
        mut bill,
        booking_fee,
        taxed,
        tax,
    } = match tariffs.fixed_price {
        Some((name, price)) => fixed(policy, name, money(price).payable()?, added_tax)?,
        None => metered(policy, currency, ride, tariffs.rates)?,
    };
    // Each share refers to this amount, so the order of the surcharges does not matter.
    let without_surcharges = bill.sum;
    for (name, surcharge) in &tariffs.surcharges {
        let amount = match surcharge {
            Surcharge::Amount(minor) => money(*minor),
            Surcharge::Share(share) => without_surcharges.times(*share)?,
        };
        bill.add(name, amount)?;
    }
    // The price of waiting always includes tax, as it does at the pickup.
    let waiting_s = details
        .stops
        .iter()
        .map(|stop| i64::from(stop.wait_s))
        .sum();
    let waiting = money(policy.waiting_per_minute_minor)
        .per(waiting_s, SECONDS_PER_MINUTE)?
        .payable()?;
    let waiting_line = without_tax(waiting, added_tax)?;
    bill.add(Label::Stops.as_str(), waiting_line)?;
    add_load(&mut bill, policy, details)?;
    // Taken before booking fee and tax, of which the driver gets nothing.
    let mut shared = bill.sum;
    bill.add(Label::Booking.as_str(), booking_fee)?;
    let tax = if policy.prices_include_tax {
        shared = without_tax(shared, policy.tax)?;
        bill.take_out_tax(policy.tax)?
    } else {
        let rest = bill.sum.minus(taxed)?.minus(waiting_line)?;
        tax.plus(waiting.minus(waiting_line)?)?
            .plus(rest.times(policy.tax)?.payable()?)?
    };
    bill.add(Label::Tax.as_str(), tax)?;
    Ok(Fare {
        price: bill.sum,
        driver_pay: shared.times(policy.driver_share)?,
        tax,
        cancellation_fee: money(policy.cancellation_minor).payable()?,
        lines: bill.lines,
    })
}

/// Adds the lines for passengers and luggage.
fn add_load(bill: &mut Bill, policy: &FarePolicy, details: &Details) -> Result<(), MoneyError> {
    let currency = bill.sum.currency;
    let each = |minor, count: u8| Money::new(minor, currency).per(count.into(), 1);
    let passengers = details
        .passenger_count
        .saturating_sub(policy.included_passengers);
    let group = each(policy.group_minor, passengers.min(1))?;
    let for_passengers = each(policy.per_passenger_minor, passengers)?.plus(group)?;
    bill.add(Label::Passengers.as_str(), for_passengers)?;
    let pieces = details
        .luggage_count
        .saturating_sub(policy.included_luggage);
    bill.add(
        Label::Luggage.as_str(),
        each(policy.per_luggage_minor, pieces)?,
    )
}

/// What remains of an amount that includes tax.
fn without_tax(amount: Money, rate: BasisPoints) -> Result<Money, MoneyError> {
    let whole = i64::from(BasisPoints::ONE.0);
    amount.per(whole, whole + i64::from(rate.0))?.payable()
}

/// A price before surcharges.
struct Beginning {
    bill: Bill,
    booking_fee: Money,
    /// The part of the price, with the booking fee, whose tax is already known.
    taxed: Money,
    /// The tax on `taxed`.
    tax: Money,
}

/// A price by distance and duration, with the rates of a tariff if there is one.
fn metered(
    policy: &FarePolicy,
    currency: Currency,
    ride: &Ride,
    rates: Option<(&str, Rates<'_>)>,
) -> Result<Beginning, MoneyError> {
    let mut bill = driven(policy, currency, ride)?;
    if let Some((name, rates)) = rates {
        let other = driven(&rates.apply(policy), currency, ride)?;
        bill.add(name, other.sum.minus(bill.sum)?)?;
    }
    Ok(Beginning {
        bill,
        booking_fee: Money::new(policy.booking_fee_minor, currency),
        taxed: Money::zero(currency),
        tax: Money::zero(currency),
    })
}

/// A fixed price. The tax is what remains of it, so that the sum is exactly this price, whatever
/// was rounded.
fn fixed(
    policy: &FarePolicy,
    name: &str,
    price: Money,
    tax: BasisPoints,
) -> Result<Beginning, MoneyError> {
    let taxed = without_tax(price, tax)?;
    let booking_fee = Money::new(policy.booking_fee_minor, price.currency).payable()?;
    // A fixed price below the booking fee would make its line negative.
    let booking_fee = Money::new(booking_fee.minor.min(taxed.minor), price.currency);
    let mut bill = Bill::new(price.currency);
    bill.add(name, taxed.minus(booking_fee)?)?;
    Ok(Beginning {
        bill,
        booking_fee,
        taxed,
        tax: price.minus(taxed)?,
    })
}

/// The lines for distance and duration, with surge and the minimum fare.
fn driven(policy: &FarePolicy, currency: Currency, ride: &Ride) -> Result<Bill, MoneyError> {
    let money = |minor| Money::new(minor, currency);
    let mut bill = Bill::new(currency);
    let distance = distance_price(policy, currency, ride.distance_m.into())?;
    let time = money(policy.per_minute_minor).per(ride.duration_s.into(), SECONDS_PER_MINUTE)?;
    bill.add(Label::Base.as_str(), money(policy.base_minor))?;
    bill.add(Label::Distance.as_str(), distance)?;
    bill.add(Label::Time.as_str(), time)?;
    let surge = bill.sum.times(ride.surge)?.minus(bill.sum)?;
    bill.add(Label::Surge.as_str(), surge)?;
    let missing = money(policy.minimum_minor).minus(bill.sum)?;
    if missing.minor > 0 {
        bill.add(Label::Minimum.as_str(), missing)?;
    }
    Ok(bill)
}

/// Each metre costs the price of its step. The sum is rounded once.
fn distance_price(
    policy: &FarePolicy,
    currency: Currency,
    distance_m: i64,
) -> Result<Money, MoneyError> {
    let later = policy
        .steps
        .iter()
        .map(|step| (i64::from(step.from_m), step.per_km_minor));
    let mut rest_m = distance_m;
    let mut thousandfold = Money::zero(currency);
    for (from_m, per_km_minor) in later.rev().chain([(0, policy.per_km_minor)]) {
        let metres = (rest_m - from_m).max(0);
        thousandfold = thousandfold.plus(Money::new(per_km_minor, currency).per(metres, 1)?)?;
        rest_m -= metres;
    }
    thousandfold.per(1, METRES_PER_KM)
}

impl Rates<'_> {
    fn apply(&self, fare: &FarePolicy) -> FarePolicy {
        FarePolicy {
            base_minor: self.base_minor.unwrap_or(fare.base_minor),
            per_km_minor: self.per_km_minor.unwrap_or(fare.per_km_minor),
            steps: self.steps.unwrap_or(&fare.steps).to_vec(),
            per_minute_minor: self.per_minute_minor.unwrap_or(fare.per_minute_minor),
            minimum_minor: self.minimum_minor.unwrap_or(fare.minimum_minor),
            ..fare.clone()
        }
    }
}

struct Bill {
    lines: Vec<Line>,
    sum: Money,
}

impl Bill {
    const fn new(currency: Currency) -> Self {
        Self {
            lines: Vec::new(),
            sum: Money::zero(currency),
        }
    }

    fn add(&mut self, label: &str, amount: Money) -> Result<(), MoneyError> {
        // Each line is rounded, and not the sum, so that the lines on a receipt add up.
        let amount = amount.payable()?;
        self.sum = self.sum.plus(amount)?;
        if amount.minor != 0 {
            self.lines.push(Line {
                label: label.to_owned(),
                amount,
            });
        }
        Ok(())
    }

    /// Makes the lines smaller by the tax that they include, and returns it.
    fn take_out_tax(&mut self, rate: BasisPoints) -> Result<Money, MoneyError> {
        let with_tax = std::mem::replace(self, Self::new(self.sum.currency));
        let mut so_far = self.sum;
        for line in &with_tax.lines {
            // The running sum is rounded, so that rounding errors do not add up in the tax.
            so_far = so_far.plus(line.amount)?;
            self.add(&line.label, without_tax(so_far, rate)?.minus(self.sum)?)?;
        }
        with_tax.sum.minus(self.sum)
    }
}

#[cfg(test)]
mod order_tests;
#[cfg(test)]
mod tests;
