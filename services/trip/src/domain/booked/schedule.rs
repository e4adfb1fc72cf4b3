//! Trips that are booked ahead: how far ahead, and when the search for a driver begins.
//!
//! The search begins on time, whatever other trips the rider has: the limit of one trip is not for
//! trips with a pickup time (I1).
//!
//! [`super::booking`] has what happens until then: reminders, and the promise of a driver.

use chrono::TimeDelta;
use hexcab_types::{QuoteClaims, Timestamp};

use super::booking;
use crate::domain::{Booking, Command, Deadline, Event, Order, Refusal, Rules, Trip};

/// How far ahead operators can book, and riders a series. A treatment can take half a year.
const SERIES_AHEAD: TimeDelta = TimeDelta::days(200);

/// The time to find a driver, and for a drive that is slower than estimated.
const DEPARTURE_MARGIN: TimeDelta = TimeDelta::minutes(3);

/// How long before the pickup time a car must depart. The search, the offer to a driver who has
/// promised the trip, and the end of their other rides all follow from that instant.
pub(crate) fn lead(quote: Option<&QuoteClaims>, rules: &Rules) -> TimeDelta {
    quote
        .and_then(|quote| quote.approach_s)
        .map_or(rules.schedule_lead, |drive_s| {
            rules
                .schedule_lead
                .max(TimeDelta::seconds(drive_s.into()) + DEPARTURE_MARGIN)
        })
}

/// Like `departs_at`, with the city's lead time.
///
/// # Errors
/// `PICKUP_TIME_PASSED` or `SCHEDULE_TOO_FAR`.
pub fn activates_at(
    pickup_time: Option<Timestamp>,
    is_planned: bool,
    rules: &Rules,
    now: Timestamp,
) -> Result<Option<Timestamp>, Refusal> {
    departs_at(pickup_time, rules.schedule_lead, is_planned, rules, now)
}

/// When the search for a driver begins. Returns `None` if it begins now, because the pickup time is
/// closer than the [`lead`]. `is_planned` is for trips of a series and trips that operators
/// book.
///
/// # Errors
/// `PICKUP_TIME_PASSED` or `SCHEDULE_TOO_FAR`.
pub(crate) fn departs_at(
    pickup_time: Option<Timestamp>,
    lead: TimeDelta,
    is_planned: bool,
    rules: &Rules,
    now: Timestamp,
) -> Result<Option<Timestamp>, Refusal> {
    let Some(wanted) = pickup_time else {
        return Ok(None);
    };
    if wanted < now {
        return Err(Refusal::PickupTimePassed);
    }
    let ahead = if is_planned {
        rules.schedule_ahead.max(SERIES_AHEAD)
    } else {
        rules.schedule_ahead
    };
    if wanted - now > ahead {
        return Err(Refusal::ScheduleTooFar);
    }
    Ok((wanted - now > lead).then(|| wanted - lead))
}

pub fn begin(order: &Order, rules: &Rules, now: Timestamp) -> Event {
    match order.activates_at {
        None => Event::Requested {
            request_expires_at: search_deadline(order, rules, now),
        },
        Some(at) => Event::Scheduled {
            request_expires_at: search_deadline(order, rules, at),
            booking: Booking::new(order, now),
        },
    }
}

/// Begins the search for the driver of a booked trip. It begins earlier if a driver has promised
/// the trip and gets the first offer.
pub fn activate(
    trip: &Trip,
    booking: &Booking,
    rules: &Rules,
    now: Timestamp,
) -> Result<Event, Refusal> {
    let due_at = match booking::deadline(&trip.order, booking) {
        Some(Deadline {
            due_at,
            command: Command::Activate,
        }) => Some(due_at),
        Some(_) | None => trip.order.activates_at,
    };
    // Every booked trip has `activates_at`.
    if trip.order.waits_for_call || due_at.is_some_and(|due_at| now <= due_at) {
        return Err(Refusal::ScheduleNotDue);
    }
    Ok(Event::Activated {
        request_expires_at: search_deadline(&trip.order, rules, now),
    })
}

/// The last instant of a search that begins now. It is never before the pickup time.
pub fn search_deadline(order: &Order, rules: &Rules, now: Timestamp) -> Timestamp {
    order.not_before_pickup_time(now + rules.request_ttl)
}
