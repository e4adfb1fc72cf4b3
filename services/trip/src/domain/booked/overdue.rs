//! A booked trip whose time has passed during an outage, or between a backup and its restore.
//!
//! The passenger has probably left, or has even been driven. So no car is sent: the trip waits for
//! a call, and the office is alerted. Unless an operator starts or moves it, it ends for free.

use chrono::TimeDelta;
use hexcab_types::Timestamp;

use super::{call::CALL_WINDOW, new_time};
use crate::domain::{Acceptance, Event, Refusal, Rules, State, Trip, deadline};

/// Until then the passenger may still be waiting, and a late car is better than none.
const OVERDUE_AFTER: TimeDelta = TimeDelta::minutes(30);

/// A running sweeper executes each deadline within seconds, so this never holds without an outage.
pub fn is_overdue(trip: &Trip, now: Timestamp) -> bool {
    if trip.order.waits_for_call || matches!(trip.state, State::InProgress(_)) {
        return false;
    }
    trip.order
        .pickup_time
        .zip(deadline(trip))
        .is_some_and(|(pickup_time, deadline)| {
            now > pickup_time.max(deadline.due_at) + OVERDUE_AFTER
        })
}

pub fn note(trip: &Trip, now: Timestamp) -> Result<Event, Refusal> {
    if !is_overdue(trip, now) && !trip.seeks_second_car() {
        return Err(Refusal::NotStalled);
    }
    Ok(wait_for_call(trip, now))
}

pub(crate) fn wait_for_call(trip: &Trip, now: Timestamp) -> Event {
    Event::Overdue {
        former_state: Box::new(trip.state.clone()),
        call_until: now + CALL_WINDOW,
        held_since: new_time::held_since(trip),
    }
}

/// Whether the driver set out so late that the rider could not be expected to wait for them.
pub fn was_sent_late(trip: &Trip, acceptance: &Acceptance, rules: &Rules) -> bool {
    let order = &trip.order;
    let wanted_at = order.pickup_time.unwrap_or(trip.created_at);
    let is_booked_ahead = order.activates_at.is_some_and(|at| at < wanted_at);
    let patience = if is_booked_ahead {
        TimeDelta::zero()
    } else {
        OVERDUE_AFTER.max(rules.request_ttl)
    };
    acceptance.at > wanted_at + patience
}
