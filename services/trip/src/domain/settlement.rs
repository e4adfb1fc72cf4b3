//! What a completed ride costs, and how it was paid.
//!
//! The charge is the price of the ride, the extras that the driver enters, and for cash the
//! rounding to the smallest coin. The driver gets their share of the price and all of the extras.
//! Extras and rounding contain no tax, and the rounding belongs to the house.

use hexcab_types::{Money, MoneyError};

use super::{
    Additions, Completion, EnteredExtra, Event, Extra, PaymentMethod, Refusal, Ride, Rules,
    Settlement, Trip, meter,
};

/// A kind of cost that the city allows.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ExtraRule {
    pub kind: String,
    pub label: String,
    /// The highest amount for one ride, in minor units of the city's currency.
    pub max_minor: i64,
}

/// Checks that the driver has confirmed a payment at the terminal. Nothing else proves it.
pub fn check_confirmed(trip: &Trip, settlement: &Settlement) -> Result<(), Refusal> {
    if trip.order.payment_method == PaymentMethod::Terminal && settlement.paid_with.is_none() {
        return Err(Refusal::PaymentNotConfirmed);
    }
    Ok(())
}

/// Completes the ride.
pub fn completed(
    trip: &Trip,
    ride: &Ride,
    completion: Option<Completion>,
    settlement: &Settlement,
    rules: &Rules,
) -> Result<Event, Refusal> {
    let method = payment_method(trip, settlement.paid_with, rules)?;
    let (price, share) = price(trip, ride, settlement, rules)?;
    let extras = settlement
        .extras
        .iter()
        .map(|entered| extra(trip, entered, rules))
        .collect::<Result<Vec<_>, _>>()?;
    let with_extras = |amount: Money| {
        extras
            .iter()
            .try_fold(amount, |sum, extra| sum.plus(extra.amount))
            .map_err(out_of_range)
    };
    let exact = with_extras(price)?;
    let rounding_minor = match method {
        PaymentMethod::Cash => rounding_minor(exact.minor, rules.cash_step_minor),
        PaymentMethod::Card | PaymentMethod::Terminal | PaymentMethod::Account => 0,
    };
    let rounding = Money::new(rounding_minor, exact.currency);
    Ok(Event::Completed {
        ride: ride.clone(),
        charge: exact.plus(rounding).map_err(out_of_range)?,
        driver_due: with_extras(share)?,
        additions: Additions {
            extras,
            rounding_minor,
        },
        paid_otherwise: Some(method).filter(|method| *method != trip.order.payment_method),
        meter_tax: settlement.metered.and(settlement.metered_tax),
        completion,
        evidence: None,
        unpaid: None,
        settled: None,
    })
}

/// How the ride was paid. In the car, the passenger can still choose between cash and terminal.
fn payment_method(
    trip: &Trip,
    paid_with: Option<PaymentMethod>,
    rules: &Rules,
) -> Result<PaymentMethod, Refusal> {
    let ordered = trip.order.payment_method;
    let Some(paid_with) = paid_with else {
        return Ok(ordered);
    };
    if !ordered.is_in_car() || !paid_with.is_in_car() {
        return Err(Refusal::NotPaidInCar);
    }
    // What was ordered stays possible if the city's rules change during the ride.
    if paid_with != ordered {
        rules.check_payment_method(paid_with)?;
    }
    Ok(paid_with)
}

/// What the taximeter showed, or else the fare and the waiting fee; and the driver's share of it.
fn price(
    trip: &Trip,
    ride: &Ride,
    settlement: &Settlement,
    rules: &Rules,
) -> Result<(Money, Money), Refusal> {
    if let Some(shown) = settlement.metered {
        return meter::charge(trip, shown, settlement.metered_tax, rules);
    }
    let waiting_share = rules.driver_share_of(ride.waiting_fee)?;
    let price = trip.order.fare.plus(ride.waiting_fee);
    let share = trip.order.driver_pay.plus(waiting_share);
    Ok((price.map_err(out_of_range)?, share.map_err(out_of_range)?))
}

fn extra(trip: &Trip, entered: &EnteredExtra, rules: &Rules) -> Result<Extra, Refusal> {
    let rule = rules
        .extras
        .iter()
        .find(|rule| rule.kind == entered.kind)
        .filter(|_| entered.amount.currency == trip.order.fare.currency)
        .ok_or(Refusal::ExtraUnknown)?;
    if entered.amount.minor > rule.max_minor {
        return Err(Refusal::ExtraTooHigh);
    }
    Ok(Extra {
        kind: rule.kind.clone(),
        label: rule.label.clone(),
        amount: entered.amount.payable().map_err(out_of_range)?,
    })
}

/// What leads to the nearest multiple of the step. An amount halfway between two is rounded up.
fn rounding_minor(amount_minor: i64, step_minor: u32) -> i64 {
    let step = i64::from(step_minor.max(1));
    let above = amount_minor.rem_euclid(step);
    if above * 2 < step {
        -above
    } else {
        step - above
    }
}

const fn out_of_range(_: MoneyError) -> Refusal {
    Refusal::AmountOutOfRange
}
