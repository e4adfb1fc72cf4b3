//! The tax in what a rider pays for a ride. Every amount that a rider sees includes it.

use hexcab_types::{BasisPoints, Money, MoneyError, Timestamp};

use super::{Event, Order, Refusal, Rules, State, Trip, meter};

/// A quote rounds the tax of its parts, so it can differ from that of its sum by this many minor units.
const ROUNDING_MINOR: i64 = 1;

/// Gives a completion the tax rate of the ride's day. The charge stays as promised, and so does the
/// driver's pay for a fixed price. `rate_at` gets the start of the ride and its distance.
pub(crate) fn by_day_of_ride(
    trip: &Trip,
    mut event: Event,
    rules: &Rules,
    rate_at: impl FnOnce(Timestamp, i32) -> Option<BasisPoints>,
) -> Result<Event, Refusal> {
    let Event::Completed {
        ride,
        charge,
        driver_due,
        additions,
        meter_tax,
        evidence,
        ..
    } = &mut event
    else {
        return Ok(event);
    };
    let measured = meter_tax.and(*evidence);
    let distance_m = measured.map_or(trip.order.distance_m, |it| it.driven_m);
    let changed = rate_at(ride.at, distance_m).filter(|rate| match meter_tax {
        Some(driven) => driven != rate,
        None => !trip.order.has_tax_rate(*rate),
    });
    let Some(rate) = changed else {
        return Ok(event);
    };
    *meter_tax = Some(rate);
    if trip.order.meter.is_some() {
        let shown_minor = charge.minor - additions.extras_minor() - additions.rounding_minor;
        let shown = Money::new(shown_minor, charge.currency);
        let (_, share) = meter::charge(trip, shown, Some(rate), rules)?;
        driver_due.minor = share.minor + additions.extras_minor();
    }
    Ok(event)
}

/// Gives the fee of a cancelled trip the tax rate of the day on which it is incurred.
pub(crate) fn by_day_of_fee(
    mut trip: Trip,
    rate_at: impl FnOnce(&Trip, Timestamp) -> Option<BasisPoints>,
) -> Trip {
    if let State::Cancelled {
        cancellation, at, ..
    } = &trip.state
        && cancellation.fee.minor > 0
        && let Some(rate) = rate_at(&trip, *at).filter(|rate| !trip.order.has_tax_rate(*rate))
    {
        trip.order.set_tax_in_fare(rate);
    }
    trip
}

impl Order {
    fn has_tax_rate(&self, rate: BasisPoints) -> bool {
        match self.meter.map(|terms| terms.tax).or(self.tax_rate) {
            Some(quoted) => quoted == rate,
            None => meter::included_tax(self.fare, rate)
                .is_ok_and(|tax| (tax.minor - self.tax.minor).abs() <= ROUNDING_MINOR),
        }
    }

    pub(super) fn set_tax_rate(&mut self, rate: BasisPoints) {
        if let Some(terms) = &mut self.meter {
            terms.tax = rate;
        } else {
            self.set_tax_in_fare(rate);
        }
    }

    fn set_tax_in_fare(&mut self, rate: BasisPoints) {
        if let Ok(tax) = meter::included_tax(self.fare, rate) {
            self.tax = tax;
            self.tax_rate = Some(rate);
        }
    }
}

impl Trip {
    /// The tax in the fare. After the ride it is the tax in the charge, so also that in the waiting
    /// fee.
    pub fn tax(&self) -> Money {
        let quoted = self.order.tax;
        match (self.metered(), &self.state) {
            (Some(metered), _) => metered.tax,
            // The sum cannot overflow, because it is a part of the charge, which was checked when
            // the trip ended.
            (None, State::Completed { ride, .. }) => {
                tax_in_fee(ride.waiting_fee, quoted, self.order.fare)
                    .and_then(|tax| tax.plus(quoted))
                    .unwrap_or(quoted)
            }
            (None, _) => quoted,
        }
    }
}

/// The tax in a fee. It has the same rate as the fare, so the tax is the same share of it.
///
/// # Errors
/// If the amount overflows.
pub fn tax_in_fee(fee: Money, tax: Money, fare: Money) -> Result<Money, MoneyError> {
    if fee.minor == 0 || fare.minor == 0 {
        return Ok(Money::zero(fee.currency));
    }
    fee.per(tax.minor, fare.minor)?.payable()
}
