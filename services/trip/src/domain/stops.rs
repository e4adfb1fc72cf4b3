//! Follows the car from stop to stop, in their order, and charges the waiting there.
//!
//! As at the pickup, the time starts when the rider is told, so a stop in a dead spot costs nothing
//! more. The ordered waiting is in the fare, and at least the free time of the pickup is free.

use chrono::TimeDelta;
use hexcab_types::{DriverId, Timestamp};

use super::{
    Event, Refusal, Ride, Rules, State, StopVisit, Trip, reassignment::release::check_driver,
    waiting,
};

pub(super) fn reach(
    trip: &Trip,
    ride: &Ride,
    driver: DriverId,
    index: usize,
    now: Timestamp,
) -> Result<Event, Refusal> {
    check_driver(trip, &ride.arrival.acceptance, driver)?;
    let is_next = index == ride.stop_visits.len() && present_stop(ride).is_none();
    if !is_next || index >= trip.order.journey.stops.len() {
        return Err(Refusal::TripChanged);
    }
    let mut ride = ride.clone();
    ride.stop_visits.push(StopVisit {
        reached_at: now,
        left_at: None,
    });
    Ok(Event::StopReached { index, ride })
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
    let (_, visit) = present_stop(ride)
        .filter(|(at, _)| *at == index)
        .ok_or(Refusal::TripChanged)?;
    let left_at = last_seen.max(visit.reached_at);
    let terms = trip.order.waiting_terms(rules);
    let fee = match trip.paid_from(terms.free_s) {
        Some(paid_from) => waiting::price(terms, left_at - paid_from)?,
        None => trip.zero_money(),
    };
    let mut ride = ride.clone();
    ride.waiting_fee = ride
        .waiting_fee
        .plus(fee)
        .map_err(|_| Refusal::AmountOutOfRange)?;
    ride.stop_visits[index].left_at = Some(left_at);
    Ok(Event::StopLeft { index, ride })
}

/// The stop at which the car is.
fn present_stop(ride: &Ride) -> Option<(usize, StopVisit)> {
    let (index, visit) = ride.stop_visits.iter().copied().enumerate().next_back()?;
    visit.left_at.is_none().then_some((index, visit))
}

impl Trip {
    /// One for each stop that the car has reached, in their order.
    pub(crate) fn stop_visits(&self) -> Vec<StopVisit> {
        let progress = self.state.progress();
        progress
            .ride()
            .map(|ride| ride.stop_visits.clone())
            .unwrap_or_default()
    }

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
            let since = self.order.not_before_pickup_time(arrival.announced_at);
            return Some(since + TimeDelta::seconds(free_s.into()));
        }
        let State::InProgress(ride) = &self.state else {
            return None;
        };
        let (index, visit) = present_stop(ride)?;
        let ordered_s = self.order.journey.stops.get(index)?.wait_s;
        Some(visit.reached_at + TimeDelta::seconds(ordered_s.max(free_s).into()))
    }
}
