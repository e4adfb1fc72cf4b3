//! Takes a trip from the driver who accepted it: they gave it back, exceeded a deadline, or an
//! operator intervened.
//!
//! In each case a new search of full length begins, because the rider is not responsible. The
//! driver does not get the trip again (I8).

use hexcab_types::{DriverId, OperatorId, Timestamp};

use crate::domain::{
    Acceptance, Event, ExclusionReason, Refusal, ReleasedBy, Rules, Trip, booked::schedule,
};

/// A driver can take this many times the ETA to reach the pickup.
const ETA_FACTOR: i64 = 3;

/// The last instant to reach the pickup for a driver who gets the trip now and has this ETA. The
/// driver has three times the ETA, but at least `pickup_timeout_min`. For a booked trip the time
/// starts at the pickup time.
pub fn pickup_deadline(trip: &Trip, pickup_eta_s: i32, rules: &Rules, now: Timestamp) -> Timestamp {
    let on_the_road = chrono::TimeDelta::seconds(ETA_FACTOR * i64::from(pickup_eta_s));
    trip.order.not_before_pickup_time(now) + on_the_road.max(rules.pickup_timeout_min)
}

pub fn give_back(
    trip: &Trip,
    acceptance: &Acceptance,
    driver: DriverId,
    rules: &Rules,
    now: Timestamp,
) -> Result<Event, Refusal> {
    check_driver(trip, acceptance, driver)?;
    Ok(released(trip, acceptance, ReleasedBy::Driver, rules, now))
}

/// The driver has exceeded the deadline `until` to reach the pickup, or to start or end the trip
/// there.
pub fn pickup_timeout(
    trip: &Trip,
    acceptance: &Acceptance,
    offer_number: i32,
    until: Timestamp,
    rules: &Rules,
    now: Timestamp,
) -> Result<Event, Refusal> {
    if offer_number != acceptance.offer_number {
        return Err(Refusal::OfferSuperseded);
    }
    if now <= until {
        return Err(Refusal::NotStalled);
    }
    Ok(released(
        trip,
        acceptance,
        ReleasedBy::PickupTimeout,
        rules,
        now,
    ))
}

pub fn reassign(
    trip: &Trip,
    acceptance: &Acceptance,
    operator: OperatorId,
    note: &str,
    rules: &Rules,
    now: Timestamp,
) -> Event {
    let operator = ReleasedBy::Operator {
        operator,
        note: note.to_owned(),
    };
    released(trip, acceptance, operator, rules, now)
}

pub fn check_driver(trip: &Trip, acceptance: &Acceptance, driver: DriverId) -> Result<(), Refusal> {
    if acceptance.driver == driver {
        Ok(())
    } else {
        Err(refusal_without_trip(trip, driver))
    }
}

/// The refusal for a driver who does not have the trip. It says how they lost it, if they had it,
/// and nothing else (I5).
pub fn refusal_without_trip(trip: &Trip, driver: DriverId) -> Refusal {
    // The last entry counts: the driver may have missed an offer before the one that they accepted.
    let ended = trip.excluded.iter().rfind(|ended| ended.driver == driver);
    match ended.map(|ended| ended.reason) {
        Some(ExclusionReason::Released) => Refusal::TripReleased,
        Some(ExclusionReason::PickupTimeout) => Refusal::TripStalled,
        Some(ExclusionReason::Reassigned) => Refusal::TripReassigned,
        Some(ExclusionReason::Exchanged) => Refusal::TripExchanged,
        Some(
            ExclusionReason::Declined | ExclusionReason::TimedOut | ExclusionReason::Withdrawn,
        )
        | None => Refusal::NotYourTrip,
    }
}

fn released(
    trip: &Trip,
    acceptance: &Acceptance,
    by: ReleasedBy,
    rules: &Rules,
    now: Timestamp,
) -> Event {
    Event::Released {
        driver: acceptance.driver,
        offer_number: acceptance.offer_number,
        by,
        request_expires_at: schedule::search_deadline(&trip.order, rules, now),
    }
}
