//! Begins a booked trip when its passenger is ready, such as the return of a patient after a
//! treatment.
//!
//! The price stays the booked one. The time of the call becomes the pickup time, so that waiting,
//! lateness and the end of the search count from it. A trip that waits for a call begins only so,
//! and is cancelled for free if the call does not come.

use chrono::TimeDelta;
use hexcab_types::Timestamp;

use super::{
    booking::{self, SearchStart},
    schedule,
};
use crate::domain::{Actor, Command, Event, PromiseEnd, Refusal, Rules, Trip, cancellation};

/// How long before and after its pickup time a trip can be called. An earlier call is for the ride
/// of another day of a series, and the booked price would not be the one of its time.
pub const CALL_WINDOW: TimeDelta = TimeDelta::hours(12);

/// The commands that follow from a call, in order.
pub fn commands(trip: &Trip, by: Actor, start: SearchStart) -> Vec<Command> {
    let call = Command::Call(by);
    match (booking::promised_driver(trip), start) {
        (None, _) => vec![call],
        (Some(driver), SearchStart::WithPromisedDriver) => vec![call, booking::first_offer(driver)],
        (Some(driver), SearchStart::WithoutPromisedDriver) => {
            let by = PromiseEnd::Busy;
            vec![Command::EndPromise { driver, by }, call]
        }
    }
}

pub(crate) fn begin(trip: &Trip, rules: &Rules, now: Timestamp) -> Result<Event, Refusal> {
    let pickup_time = trip.order.pickup_time;
    if pickup_time.is_some_and(|at| now < at - CALL_WINDOW) {
        return Err(Refusal::CallTooEarly);
    }
    let called = trip.order.clone().called(now);
    Ok(Event::Called {
        request_expires_at: schedule::search_deadline(&called, rules, now),
    })
}

/// Cancels a trip whose call has not come.
pub(crate) fn give_up(trip: &Trip, now: Timestamp) -> Result<Event, Refusal> {
    let order = &trip.order;
    if order.waits_for_call && order.activates_at.is_some_and(|last| now > last) {
        Ok(cancellation::not_called(trip))
    } else {
        Err(Refusal::NotStalled)
    }
}
