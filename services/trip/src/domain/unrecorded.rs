//! Records a ride that took place although its steps did not arrive in time, usually because the
//! car had no network.
//!
//! The rider's code proves the ride, so with it a driver who lost the trip without their doing gets
//! it back, unless another one has accepted it. An operator can settle any open trip.

use chrono::TimeDelta;
use hexcab_types::{DriverId, Money, MoneyError, Timestamp};

use super::{
    Acceptance, Arrival, Command, Completion, Event, ExclusionReason, Order, PaymentMethod,
    Refusal, Ride, Rules, Settle, Settled, Settlement, StartCode, State, Submission, Trip, ride,
    settlement, tax::tax_in_fee, unfinished,
};

const DELAYED_AFTER: TimeDelta = TimeDelta::seconds(20);

impl Trip {
    /// Whether this driver had accepted the trip, and lost it at a deadline or by an edit.
    pub(super) fn was_taken_from(&self, driver: DriverId) -> bool {
        let last = self
            .excluded
            .iter()
            .rfind(|ended| ended.driver == driver)
            .map(|ended| ended.reason);
        match last {
            Some(ExclusionReason::PickupTimeout) => true,
            Some(reason) if !reason.allows_another_offer() => false,
            Some(_) | None => self.unassigned_driver == Some(driver),
        }
    }

    /// The last such driver.
    fn driver_who_lost_it(&self) -> Option<DriverId> {
        let excluded = self.excluded.iter().rev().map(|ended| ended.driver);
        excluded
            .chain(self.unassigned_driver)
            .find(|driver| self.was_taken_from(*driver))
    }
}

/// The start of a driver whom the office has taken off the trip. It counts only if it was delayed,
/// because a driver with a network knows that the trip is no longer theirs.
pub(super) fn start_from_dead_spot<'a>(
    trip: &Trip,
    submission: Submission<&'a Command>,
    now: Timestamp,
) -> Option<(DriverId, &'a StartCode)> {
    let tap = submission.tapped_at?;
    let Command::Start {
        driver,
        code: Some(code),
    } = submission.command
    else {
        return None;
    };
    let is_reassigned = trip
        .excluded
        .iter()
        .any(|ended| ended.driver == *driver && ended.reason == ExclusionReason::Reassigned);
    let is_searching = matches!(trip.state, State::Requested | State::Offered(_));
    (is_searching && is_reassigned && now - tap > DELAYED_AFTER).then_some((*driver, code))
}

pub(super) fn start(
    trip: &Trip,
    driver: DriverId,
    code: &StartCode,
    rules: &Rules,
    now: Timestamp,
) -> Result<Event, Refusal> {
    ride::check_code(trip, Some(code))?;
    Ok(Event::Started {
        arrival: unseen_arrival(trip, driver, rules, now),
        waiting_fee: trip.zero_money(),
        forced_by: None,
        evidence: None,
        former_state: Some(Box::new(trip.state.clone())),
    })
}

fn unseen_arrival(trip: &Trip, driver: DriverId, rules: &Rules, now: Timestamp) -> Arrival {
    Arrival {
        acceptance: Acceptance {
            driver,
            offer_number: trip.offer_number,
            at: now,
            state_deadline: unfinished::ride_deadline(&trip.order, rules, now, now),
            exchange_until: now,
            is_kept: true,
        },
        at: now,
        announced_at: now,
        no_show_from: now,
    }
}

pub(super) fn settle(
    trip: &Trip,
    settle: &Settle,
    rules: &Rules,
    now: Timestamp,
) -> Result<Event, Refusal> {
    let driver = settle
        .driver
        .or(trip.driver())
        .or_else(|| trip.driver_who_lost_it())
        .ok_or(Refusal::NoDriver)?;
    let mut ride = trip
        .state
        .progress()
        .ride()
        .cloned()
        .unwrap_or_else(|| Ride {
            arrival: unseen_arrival(trip, driver, rules, now),
            at: now,
            waiting_fee: trip.zero_money(),
            started_by: Some(settle.by.operator),
            stop_visits: Vec::new(),
        });
    ride.arrival.acceptance.driver = driver;

    let mut order = Order {
        payment_method: payment_method(&trip.order, settle)?,
        waits_for_call: false,
        activates_at: trip
            .order
            .activates_at
            .filter(|_| !trip.order.waits_for_call),
        ..trip.order.clone()
    };
    order.card = order
        .card
        .filter(|_| order.payment_method == PaymentMethod::Card);
    let mut entered = Settlement {
        extras: settle.extras.clone(),
        ..Settlement::default()
    };
    match settle.fare {
        Some(fare) if order.meter.is_some() => entered.metered = Some(fare),
        Some(fare) => {
            order = with_fare(order, fare, rules).map_err(|_| Refusal::AmountOutOfRange)?;
            ride.waiting_fee = trip.zero_money();
        }
        None => {}
    }

    let completion = Completion {
        operator: settle.by.operator,
        note: settle.by.note.clone(),
    };
    let driven = Trip {
        order,
        ..trip.clone()
    };
    let mut event = settlement::completed(&driven, &ride, Some(completion), &entered, rules)?;
    if let Event::Completed {
        charge,
        unpaid,
        settled,
        ..
    } = &mut event
    {
        let collected = settle
            .collected
            .filter(|_| driven.order.payment_method.is_in_car());
        let rest = charge
            .minus(collected.unwrap_or(*charge))
            .ok()
            .filter(|rest| rest.minor >= 0)
            .ok_or(Refusal::AmountOutOfRange)?;
        *unpaid = (rest.minor > 0).then_some(rest);
        *settled = Some(Box::new(Settled {
            order: driven.order,
            former_state: trip.state.clone(),
        }));
    }
    Ok(event)
}

fn payment_method(order: &Order, settle: &Settle) -> Result<PaymentMethod, Refusal> {
    let has_collected = settle
        .collected
        .map_or(settle.paid_with.is_some(), |amount| amount.minor > 0);
    match order.payment_method {
        PaymentMethod::Account if has_collected => Err(Refusal::NotPaidInCar),
        PaymentMethod::Card if has_collected => Ok(settle.paid_with.unwrap_or(PaymentMethod::Cash)),
        PaymentMethod::Card | PaymentMethod::Account => Ok(order.payment_method),
        PaymentMethod::Cash | PaymentMethod::Terminal => {
            Ok(settle.paid_with.unwrap_or(order.payment_method))
        }
    }
}

/// The tax and the driver's pay stay the same parts of the fare.
fn with_fare(order: Order, fare: Money, rules: &Rules) -> Result<Order, MoneyError> {
    // This also refuses another currency.
    let fare = Money::zero(order.fare.currency).plus(fare)?.payable()?;
    let driver_pay = if order.fare.minor > 0 {
        fare.per(order.driver_pay.minor, order.fare.minor)?
    } else {
        fare.times(rules.driver_share)?
    };
    Ok(Order {
        fare,
        driver_pay,
        tax: tax_in_fee(fare, order.tax, order.fare)?,
        ..order
    })
}
