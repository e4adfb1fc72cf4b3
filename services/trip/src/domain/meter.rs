//! Trips whose price the taximeter decides. The fare, the driver's part and the tax of their order
//! are estimates.
//!
//! The driver enters what the taximeter shows at the end of the ride. It counts the waiting, too,
//! and includes the tax. A driver cannot enter more than the limit of the quote; an operator can
//! enter ten times as much, after asking the driver. When nobody enters an amount, because the
//! deadline of the ride or an operator ends it, the rider owes the estimate.

use hexcab_types::{BasisPoints, MeterTerms, Money, MoneyError};

use super::{Refusal, Rules, Trip};

/// How many times the limit of a driver an operator can enter. A higher amount has a wrong digit.
const OPERATOR_LIMIT: i64 = 10;

/// What a taximeter showed at the end of a ride.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Metered {
    pub shown: Money,
    pub tax: Money,
}

/// Checks what a driver enters.
///
/// # Errors
/// `METERED_AMOUNT_MISSING`, `METERED_AMOUNT_TOO_HIGH` or `NOT_METERED`.
pub fn check_entry(trip: &Trip, shown: Option<Money>) -> Result<(), Refusal> {
    match (trip.order.meter, shown) {
        (None, None) => Ok(()),
        (None, Some(_)) => Err(Refusal::NotMetered),
        (Some(terms), Some(shown)) if shown.minor > terms.limit.minor => {
            Err(Refusal::MeteredAmountTooHigh)
        }
        (Some(_), Some(shown)) if shown.minor > 0 => Ok(()),
        (Some(_), Some(_) | None) => Err(Refusal::MeteredAmountMissing),
    }
}

/// What the rider owes for this amount, and the driver's part of it. `tax` replaces the rate of the
/// quote.
///
/// # Errors
/// `NOT_METERED`, `METERED_AMOUNT_MISSING` for an amount below zero or in another currency, or
/// `METERED_AMOUNT_TOO_HIGH`.
pub fn charge(
    trip: &Trip,
    shown: Money,
    tax: Option<BasisPoints>,
    rules: &Rules,
) -> Result<(Money, Money), Refusal> {
    let terms = trip.order.meter.ok_or(Refusal::NotMetered)?;
    if shown.minor < 0 || shown.currency != trip.order.fare.currency {
        return Err(Refusal::MeteredAmountMissing);
    }
    if shown.minor > terms.limit.minor.saturating_mul(OPERATOR_LIMIT) {
        return Err(Refusal::MeteredAmountTooHigh);
    }
    let divide = || -> Result<(Money, Money), MoneyError> {
        let shown = shown.payable()?;
        let without_tax = shown.minus(included_tax(shown, tax.unwrap_or(terms.tax))?)?;
        Ok((shown, without_tax.times(rules.driver_share)?))
    };
    divide().map_err(|_| Refusal::AmountOutOfRange)
}

impl Trip {
    /// What the taximeter showed. `None` before the end, and if the price was known before the
    /// ride.
    pub fn metered(&self) -> Option<Metered> {
        let MeterTerms { tax, .. } = self.order.meter?;
        let additions = self.additions()?;
        let charge = self.charge()?;
        // The charge was checked when the trip ended.
        let minor = charge.minor - additions.extras_minor() - additions.rounding_minor;
        let shown = Money::new(minor, charge.currency);
        Some(Metered {
            shown,
            tax: included_tax(shown, tax).ok()?,
        })
    }
}

pub(super) fn included_tax(amount: Money, rate: BasisPoints) -> Result<Money, MoneyError> {
    let whole = i64::from(BasisPoints::ONE.0);
    let without = amount.per(whole, whole + i64::from(rate.0))?.payable()?;
    amount.minus(without)
}
