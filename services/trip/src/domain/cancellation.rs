//! Cancels a trip and computes the fee.
//!
//! The rider can cancel for free until `free_cancellation` after a driver accepted. Later they owe
//! the fee of the quote, of which the driver gets a share. There is no fee if the driver is late,
//! or if a service or an operator cancels.

use hexcab_types::{Money, OperatorId, Timestamp, TripId};

use super::{
    Acceptance, Arrival, Cancellation, CancelledBy, Canceller, Event, Progress, Refusal,
    RiderReason, Rules, Trip, booked::overdue, reassignment::exchange, waiting,
};

/// Cancels the trip before the ride starts.
pub fn cancel(trip: &Trip, by: Canceller, rules: &Rules, now: Timestamp) -> Result<Event, Refusal> {
    match by {
        Canceller::Rider { rider: _, reason } => {
            let fee = fee(trip, rules, now);
            let by = match reason {
                RiderReason::ChangedMind => CancelledBy::RiderChangedMind,
                RiderReason::WaitedTooLong => CancelledBy::RiderWaitedTooLong,
            };
            with_fee(trip, by, fee, rules)
        }
        Canceller::PaymentDeclined => Ok(without_fee(trip, CancelledBy::PaymentDeclined)),
    }
}

/// Cancels the trip without a fee because an operator says so.
pub fn by_operator(trip: &Trip, operator: OperatorId, note: &str) -> Event {
    let by = CancelledBy::Operator {
        operator,
        note: note.to_owned(),
    };
    without_fee(trip, by)
}

pub fn replaced(trip: &Trip, operator: OperatorId, replacement: TripId) -> Event {
    without_fee(
        trip,
        CancelledBy::Replaced {
            operator,
            replacement,
        },
    )
}

pub fn not_called(trip: &Trip) -> Event {
    without_fee(trip, CancelledBy::NotCalled)
}

/// Cancels the trip because the rider did not come. The rider owes the fee unless the driver was
/// late.
pub fn no_show(trip: &Trip, arrival: &Arrival, rules: &Rules) -> Result<Event, Refusal> {
    let arrived_at = waiting::announced_at(&trip.order, arrival, rules);
    let fee = if is_late(trip, &arrival.acceptance, arrived_at, rules) {
        trip.zero_money()
    } else {
        trip.order.cancellation_fee
    };
    with_fee(trip, CancelledBy::NoShow, fee, rules)
}

/// Whether a driver who arrives at this instant, or has not arrived by then, is later than the
/// rider was told.
fn is_late(trip: &Trip, acceptance: &Acceptance, at: Timestamp, rules: &Rules) -> bool {
    let expected_at = trip
        .order
        .not_before_pickup_time(exchange::expected_at(acceptance, rules));
    at > expected_at + rules.late_after || overdue::was_sent_late(trip, acceptance, rules)
}

/// What the rider owes if they cancel now.
fn fee(trip: &Trip, rules: &Rules, now: Timestamp) -> Money {
    match trip.state.progress() {
        Progress::Searching => trip.zero_money(),
        Progress::Accepted(acceptance) => fee_after_acceptance(trip, &acceptance, now, rules, now),
        Progress::Arrived(arrival) => {
            let arrived_at = waiting::announced_at(&trip.order, &arrival, rules);
            fee_after_acceptance(trip, &arrival.acceptance, arrived_at, rules, now)
        }
        // `decide` does not let a rider cancel a ride in progress. The fee is the safe value.
        Progress::Started(_) => trip.order.cancellation_fee,
    }
}

/// The fee after a driver accepted. `arrived_at` is the current time if the driver has not arrived.
fn fee_after_acceptance(
    trip: &Trip,
    acceptance: &Acceptance,
    arrived_at: Timestamp,
    rules: &Rules,
    now: Timestamp,
) -> Money {
    if now - acceptance.at <= rules.free_cancellation
        || is_late(trip, acceptance, arrived_at, rules)
    {
        trip.zero_money()
    } else {
        trip.order.cancellation_fee
    }
}

fn with_fee(trip: &Trip, by: CancelledBy, fee: Money, rules: &Rules) -> Result<Event, Refusal> {
    let driver_due = rules.driver_share_of(fee)?;
    Ok(cancelled(
        trip,
        Cancellation {
            by,
            fee,
            driver_due,
        },
    ))
}

pub(super) fn without_fee(trip: &Trip, by: CancelledBy) -> Event {
    cancelled(
        trip,
        Cancellation {
            by,
            fee: trip.zero_money(),
            driver_due: trip.zero_money(),
        },
    )
}

fn cancelled(trip: &Trip, cancellation: Cancellation) -> Event {
    Event::Cancelled {
        cancellation,
        progress: trip.state.progress(),
        offered_driver: trip
            .state
            .expected_driver()
            .filter(|_| trip.driver().is_none()),
        evidence: None,
    }
}
