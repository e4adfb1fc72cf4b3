//! The pickup and the ride. Only the driver who has the trip can report the arrival, start the ride
//! and complete it. An operator can start it without the code.
//!
//! Either of two things proves that the driver is at the pickup: a position within the city's
//! geofence, or the rider's start code. The accuracy that the phone states widens the geofence,
//! because a position between high buildings can be wrong by some hundred metres. `unfinished`
//! completes a ride that its driver does not complete.

use hexcab_types::{DriverId, Point, Timestamp};

use super::{
    Acceptance, Arrival, Event, Evidence, Intervention, Refusal, Ride, Rules, Settlement,
    StartCode, Trip, meter, reassignment::release::check_driver, settlement, unfinished, waiting,
};

/// The stated accuracy widens the geofence by at most this distance, in metres.
const ACCURACY_MAX_M: u32 = 300;

/// Reports the arrival by the phone's position.
pub fn arrive(
    trip: &Trip,
    acceptance: &Acceptance,
    driver: DriverId,
    position: Point,
    accuracy_m: u32,
    rules: &Rules,
    now: Timestamp,
) -> Result<Event, Refusal> {
    check_driver(trip, acceptance, driver)?;
    let reach_m = rules.pickup_geofence_m + f64::from(accuracy_m.min(ACCURACY_MAX_M));
    if position.distance_m(trip.order.pickup) > reach_m {
        return Err(Refusal::TooFarFromPickup);
    }
    let Arrival {
        acceptance,
        no_show_from,
        ..
    } = waiting::arrival(trip, acceptance, rules, now);
    Ok(Event::Arrived {
        acceptance,
        no_show_from,
    })
}

/// After this many wrong start codes no code starts the ride, but an operator still can. This
/// limits the chance to guess the four digits to one in a thousand.
/// `migrations/0002_start_codes.sql` has the same limit.
pub const WRONG_CODES_MAX: i32 = 10;

/// Starts the ride for a driver who has not reported their arrival. Only the code proves that they
/// are at the pickup.
pub fn start_on_the_way(
    trip: &Trip,
    acceptance: &Acceptance,
    driver: DriverId,
    code: Option<&StartCode>,
    rules: &Rules,
    now: Timestamp,
) -> Result<Event, Refusal> {
    check_driver(trip, acceptance, driver)?;
    if trip.order.starts_without_code && code.is_none() {
        return Err(Refusal::NotArrived);
    }
    check_code(trip, code)?;
    let arrival = waiting::arrival(trip, acceptance, rules, now);
    started(trip, &arrival, None, rules, now)
}

/// Starts the ride for a driver who has arrived.
pub fn start(
    trip: &Trip,
    arrival: &Arrival,
    driver: DriverId,
    code: Option<&StartCode>,
    rules: &Rules,
    now: Timestamp,
) -> Result<Event, Refusal> {
    check_driver(trip, &arrival.acceptance, driver)?;
    if !trip.order.starts_without_code {
        check_code(trip, code)?;
    }
    started(trip, arrival, None, rules, now)
}

pub(super) fn check_code(trip: &Trip, code: Option<&StartCode>) -> Result<(), Refusal> {
    if trip.wrong_codes >= WRONG_CODES_MAX {
        return Err(Refusal::StartCodeLocked);
    }
    if code != Some(&trip.order.start_code) {
        return Err(Refusal::WrongStartCode);
    }
    Ok(())
}

pub fn started(
    trip: &Trip,
    arrival: &Arrival,
    forced_by: Option<&Intervention>,
    rules: &Rules,
    now: Timestamp,
) -> Result<Event, Refusal> {
    let acceptance = Acceptance {
        state_deadline: unfinished::ride_deadline(&trip.order, rules, now, now),
        ..arrival.acceptance.clone()
    };
    Ok(Event::Started {
        waiting_fee: match trip.order.meter {
            // The taximeter counts the waiting, too.
            Some(_) => trip.zero_money(),
            None => waiting::fee(trip, arrival, rules, now)?,
        },
        arrival: Arrival {
            acceptance,
            ..arrival.clone()
        },
        forced_by: forced_by.cloned(),
        former_state: None,
        evidence: waiting::forgone_fee(trip, arrival, rules, now).map(|fee| Evidence {
            waived: Some(fee),
            ..Evidence::default()
        }),
    })
}

/// Completes the ride at its destination. If the taximeter decides the price, the driver says what
/// it shows.
pub fn complete(
    trip: &Trip,
    ride: &Ride,
    driver: DriverId,
    entered: &Settlement,
    rules: &Rules,
) -> Result<Event, Refusal> {
    check_driver(trip, &ride.arrival.acceptance, driver)?;
    meter::check_entry(trip, entered.metered)?;
    // The driver of an unpaid ride has no payment to confirm.
    let ordered = Some(trip.order.payment_method).filter(|_| entered.is_unpaid);
    let entered = Settlement {
        paid_with: ordered.or(entered.paid_with),
        ..entered.clone()
    };
    settlement::check_confirmed(trip, &entered)?;
    let mut event = settlement::completed(trip, ride, None, &entered, rules)?;
    if let Event::Completed { charge, unpaid, .. } = &mut event {
        *unpaid = (entered.is_unpaid && charge.minor > 0).then_some(*charge);
    }
    Ok(event)
}

/// Returns this refusal to the trip's own driver. Other drivers only learn that the trip is not
/// theirs.
pub fn refusal_for(
    trip: &Trip,
    acceptance: &Acceptance,
    driver: DriverId,
    refusal: Refusal,
) -> Refusal {
    check_driver(trip, acceptance, driver)
        .err()
        .unwrap_or(refusal)
}
