//! Exchanges move trips between drivers. All trips of an exchange change, or none does (ADR 17).
//!
//! - The driver and the version of each trip must be those that dispatch saw.
//! - A driver who is close to the pickup keeps the trip, and so does one whom dispatch has not
//!   chosen.
//! - A trip is taken from a driver once at most, and not after a caller was told their car.
//! - A driver who loses a trip gets a compensation, and never gets this trip again (I8).
//! - A trip that waits for a driver can only go to a driver whose own trip another driver takes
//!   over.
//! - A driver without a trip can take over another driver's trip if the city allows it. Waiting
//!   trips are offered to them instead.
//! - Dispatch has asked the new driver. They can give the trip back.
//!
//! The database checks that a driver has one trip only (I1). Dispatch measures the distances.

use std::collections::HashSet;

use hexcab_types::{DecisionId, DriverId, ExchangeId, Money, OperatorId, Timestamp, TripId};

use super::release;
use crate::domain::{
    Acceptance, Command, CurrentDriver, Event, Exchanged, FormerDriver, Refusal, Rules, State,
    Takeover, Trip,
};

pub const TRIPS_MAX: usize = 16;
/// How many times a trip is taken from a driver at most, in every city. A rider who has read one
/// plate after another does not trust the next one.
pub const PER_TRIP_MAX: u32 = 1;

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Exchange {
    pub id: ExchangeId,
    pub legs: Vec<ExchangeLeg>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ExchangeLeg {
    pub trip: TripId,
    /// The version that dispatch saw.
    pub version: i64,
    /// The driver who is on the way to the pickup and their road ETA in seconds, or `None` if the
    /// trip waits for a driver.
    pub current_driver: Option<(DriverId, i32)>,
    pub driver: DriverId,
    /// The decision of dispatch that led to this exchange.
    pub decision: Option<DecisionId>,
    /// The new driver's road ETA to the pickup, in seconds.
    pub pickup_eta_s: i32,
    /// The new driver's great-circle distance to the pickup, in metres.
    pub pickup_distance_m: i32,
}

/// Returns the command to each trip, in the order of the legs.
///
/// # Errors
/// Returns [`Refusal::ExchangeInvalid`] if the legs are not a valid exchange.
pub fn commands(exchange: &Exchange) -> Result<Vec<(TripId, Command)>, Refusal> {
    let legs = &exchange.legs;
    let new_drivers: HashSet<DriverId> = legs.iter().map(|leg| leg.driver).collect();
    let trips: HashSet<TripId> = legs.iter().map(|leg| leg.trip).collect();
    let current_drivers: HashSet<DriverId> = legs
        .iter()
        .filter_map(|leg| Some(leg.current_driver?.0))
        .collect();
    let with_driver = legs
        .iter()
        .filter(|leg| leg.current_driver.is_some())
        .count();
    let is_unique =
        [new_drivers.len(), trips.len()] == [legs.len(); 2] && current_drivers.len() == with_driver;
    // Each driver gets a trip that they do not have. A waiting trip goes to a driver whose own trip
    // another driver takes over.
    let each_gets_new_trip = legs.iter().all(|leg| {
        let has_this_trip = leg
            .current_driver
            .is_some_and(|(driver, _)| driver == leg.driver);
        !has_this_trip && (leg.current_driver.is_some() || current_drivers.contains(&leg.driver))
    });
    if with_driver == 0 || legs.len() > TRIPS_MAX || !is_unique || !each_gets_new_trip {
        return Err(Refusal::ExchangeInvalid);
    }
    let after = |leg: &ExchangeLeg| (leg.trip, leg.version + 1, leg.driver);
    let all: Vec<_> = legs.iter().map(after).collect();
    let command = |leg: &ExchangeLeg| {
        let current_driver = leg.current_driver.map(|(driver, eta_s)| CurrentDriver {
            driver,
            eta_s,
            gets_another_trip: new_drivers.contains(&driver),
        });
        let to = Takeover {
            exchange: exchange.id,
            trips: all.clone(),
            version: leg.version,
            current_driver,
            driver: leg.driver,
            decision: leg.decision,
            pickup_eta_s: leg.pickup_eta_s,
            pickup_distance_m: leg.pickup_distance_m,
        };
        (leg.trip, Command::Exchange(to))
    };
    Ok(legs.iter().map(command).collect())
}

/// Checks that all trips are in one city, and that the city allows drivers without a trip to take
/// part, if there are any.
///
/// # Errors
/// Returns `EXCHANGE_INVALID` or `EXCHANGE_OFF`.
pub fn check_city_rules(exchange: &Exchange, trips: &[Trip], rules: &Rules) -> Result<(), Refusal> {
    let one_city = trips
        .iter()
        .all(|trip| trip.order.city == trips[0].order.city);
    if !one_city {
        return Err(Refusal::ExchangeInvalid);
    }
    let has_trip = |driver| {
        exchange.legs.iter().any(|leg| {
            leg.current_driver
                .is_some_and(|(current, _)| current == driver)
        })
    };
    let needs_takeover = exchange.legs.iter().any(|leg| !has_trip(leg.driver));
    if needs_takeover && !rules.exchange.allows_takeover {
        return Err(Refusal::ExchangeOff);
    }
    Ok(())
}

/// The last instant at which an exchange can take the trip from a driver who gets it now and has
/// this ETA.
pub fn last_exchange_at(pickup_eta_s: i32, rules: &Rules, now: Timestamp) -> Timestamp {
    now + chrono::TimeDelta::seconds(pickup_eta_s.into()) - rules.exchange.min_pickup_eta
}

/// When the driver was expected at the pickup. It reverses the calculation of [`last_exchange_at`].
pub fn expected_at(acceptance: &Acceptance, rules: &Rules) -> Timestamp {
    acceptance.exchange_until + rules.exchange.min_pickup_eta
}

/// Whether a trip that was exchanged this many times keeps its driver.
pub fn is_limit_reached(exchanges: usize, rules: &Rules) -> bool {
    let max = rules.exchange.max_per_trip;
    max.is_some_and(|max| exchanges >= max as usize)
}

/// Moves a trip from a driver on the way to the pickup to another driver.
pub fn hand_over(
    trip: &Trip,
    acceptance: &Acceptance,
    takeover: &Takeover,
    rules: &Rules,
    now: Timestamp,
) -> Result<Event, Refusal> {
    check_allowed(trip, takeover, rules)?;
    let current_driver = takeover
        .current_driver
        .filter(|current_driver| current_driver.driver == acceptance.driver)
        .ok_or(Refusal::ExchangeStale)?;
    if takeover.driver == acceptance.driver {
        return Err(Refusal::ExchangeInvalid);
    }
    if acceptance.is_kept || is_limit_reached(trip.exchanges(), rules) {
        return Err(Refusal::DriverKeepsTrip);
    }
    let is_near =
        chrono::TimeDelta::seconds(current_driver.eta_s.into()) < rules.exchange.min_pickup_eta;
    if is_near || now > acceptance.exchange_until {
        return Err(Refusal::ExchangeTooLate);
    }
    let compensation_minor = if current_driver.gets_another_trip {
        rules.exchange.compensation_swap_minor
    } else {
        rules.exchange.compensation_lost_minor
    };
    let former = FormerDriver {
        driver: acceptance.driver,
        offer_number: acceptance.offer_number,
        compensation: Money::new(compensation_minor, trip.order.fare.currency),
    };
    Ok(exchanged(trip, takeover, Some(former), rules, now))
}

/// Records that an operator has told a caller the car of this driver.
///
/// # Errors
/// `TRIP_CHANGED` if another driver has the trip, and `DRIVER_KEEPS_TRIP` if no exchange could take
/// it anyway.
pub fn keep(trip: &Trip, driver: DriverId, operator: OperatorId) -> Result<Event, Refusal> {
    if trip.driver() != Some(driver) {
        return Err(Refusal::TripChanged);
    }
    let State::EnRoute(acceptance @ Acceptance { is_kept: false, .. }) = &trip.state else {
        return Err(Refusal::DriverKeepsTrip);
    };
    let acceptance = Acceptance {
        is_kept: true,
        ..acceptance.clone()
    };
    Ok(Event::DriverKept {
        acceptance,
        operator,
    })
}

/// Gives a waiting trip to a driver whose own trip another driver takes over.
pub fn assign_waiting(
    trip: &Trip,
    takeover: &Takeover,
    rules: &Rules,
    now: Timestamp,
) -> Result<Event, Refusal> {
    check_allowed(trip, takeover, rules)?;
    if takeover.current_driver.is_some() {
        return Err(Refusal::ExchangeStale);
    }
    if now > trip.request_expires_at {
        return Err(Refusal::SearchEnded);
    }
    Ok(exchanged(trip, takeover, None, rules, now))
}

fn check_allowed(trip: &Trip, takeover: &Takeover, rules: &Rules) -> Result<(), Refusal> {
    if !rules.exchange.enabled {
        return Err(Refusal::ExchangeOff);
    }
    if takeover.version != trip.version {
        return Err(Refusal::ExchangeStale);
    }
    if trip.is_excluded(takeover.driver) {
        return Err(Refusal::DriverExcluded);
    }
    Ok(())
}

fn exchanged(
    trip: &Trip,
    takeover: &Takeover,
    former: Option<FormerDriver>,
    rules: &Rules,
    now: Timestamp,
) -> Event {
    let exchanges = trip.exchanges() + usize::from(former.is_some());
    Event::Exchanged(Box::new(Exchanged {
        exchange: takeover.exchange,
        trips: takeover.trips.clone(),
        former,
        acceptance: Acceptance {
            driver: takeover.driver,
            offer_number: trip.offer_number + 1,
            at: now,
            state_deadline: release::pickup_deadline(trip, takeover.pickup_eta_s, rules, now),
            exchange_until: last_exchange_at(takeover.pickup_eta_s, rules, now),
            is_kept: is_limit_reached(exchanges, rules),
        },
        decision: takeover.decision,
        pickup_eta_s: takeover.pickup_eta_s,
        pickup_distance_m: takeover.pickup_distance_m,
    }))
}

/// Whether a driver is on the way to the pickup. Such a driver must be detached before another one
/// gets the trip.
pub fn has_driver(trip: &Trip) -> bool {
    match trip.state {
        State::EnRoute(_) => true,
        State::Scheduled(_)
        | State::Requested
        | State::Offered(_)
        | State::Arrived(_)
        | State::InProgress(_)
        | State::Completed { .. }
        | State::Cancelled { .. }
        | State::Expired { .. } => false,
    }
}
