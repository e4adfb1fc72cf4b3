//! Follows the car from stop to stop, in their order, and charges the waiting there.
//!
//! As at the pickup, the time starts when the rider is told, so a stop in a dead spot costs nothing
//! more. The ordered waiting is in the fare, and at least the free time of the pickup is free.

use chrono::TimeDelta;
use hexcab_types::{DriverId, Timestamp};

use super::{
    Event, Refusal, Ride, Rules, State, Trip, reassignment::release::check_driver, waiting,
};

pub(super) fn reach(
    trip: &Trip,
    ride: &Ride,
    driver: DriverId,
    index: usize,
) -> Result<Event, Refusal> {
    check_driver(trip, &ride.arrival.acceptance, driver)?;
    let is_next = index == trip.course.stop_visits.len() && trip.course.present_stop().is_none();
    if !is_next || index >= trip.order.journey.stops.len() {
        return Err(Refusal::TripChanged);
    }
    Ok(Event::StopReached { index })
}

/// `last_seen` is when the car was last at the stop.
pub(super) fn leave(
    trip: &Trip,
    ride: &Ride,
    driver: DriverId,
    index: usize,
    last_seen: Timestamp,
    rules: &Rules,
) -> Result<Event, Refusal> {
    check_driver(trip, &ride.arrival.acceptance, driver)?;
    let (_, visit) = trip
        .course
        .present_stop()
        .filter(|(at, _)| *at == index)
        .ok_or(Refusal::TripChanged)?;
    let left_at = last_seen.max(visit.reached_at);
    let terms = trip.order.waiting_terms(rules);
    let fee = match trip.paid_from(terms.free_s) {
        Some(paid_from) => waiting::price(terms, left_at - paid_from)?,
        None => trip.zero_money(),
    };
    let waiting_fee = ride
        .waiting_fee
        .plus(fee)
        .map_err(|_| Refusal::AmountOutOfRange)?;
    Ok(Event::StopLeft {
        index,
        left_at,
        ride: Ride {
            waiting_fee,
            ..ride.clone()
        },
    })
}

impl Trip {
    /// From when the driver's present waiting costs money, at the pickup or at a stop.
    pub(crate) fn paid_waiting_from(&self) -> Option<Timestamp> {
        let terms = self
            .order
            .waiting
            .filter(|terms| terms.per_minute.minor > 0)?;
        self.paid_from(terms.free_s)
    }

    fn paid_from(&self, free_s: i32) -> Option<Timestamp> {
        // A meter counts the time itself.
        if self.order.meter.is_some() {
            return None;
        }
        if let State::Arrived(arrival) = &self.state {
            let since = self
                .order
                .not_before_pickup_time(self.course.announced_at.unwrap_or(arrival.at));
            return Some(since + TimeDelta::seconds(free_s.into()));
        }
        let (index, visit) = self
            .course
            .present_stop()
            .filter(|_| matches!(self.state, State::InProgress(_)))?;
        let ordered_s = self.order.journey.stops.get(index)?.wait_s;
        Some(visit.reached_at + TimeDelta::seconds(ordered_s.max(free_s).into()))
    }
}
