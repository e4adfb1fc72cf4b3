//! Converts between protobuf and the domain: trips, nearby drivers and decisions.

pub mod queue;
pub mod suggestion;

use std::{collections::BTreeSet, sync::Arc};

use chrono::TimeDelta;
use hexcab_cities::{City, Need};
use hexcab_market::{
    rides::{Phase, Ride},
    window::{
        Considered, Request, Rival,
        missed_offers::OFFERS_MAX,
        plan::{PickupCandidate, PositionTrust},
        reserved_vehicles::NeedBits,
    },
};
use hexcab_proto::{
    convert::{FieldError, name, parsed, point, required, timestamp, to_timestamp},
    dispatch::v1 as pb,
    location::v1 as location,
    trip::v1::{self as trip, ExclusionReason, State},
};
use hexcab_types::{DriverId, ExchangeId, FeatureSet, Point, ProductId, TripId};

use crate::domain::{
    AssignedTrip, Decision, Trial, TripStatus, TripUpdate, promised_rides::PromisedRide,
    queues::WaitingDriver,
};

/// How long after the pickup time a promised ride keeps its driver free. The limit matters only if
/// dispatch has missed the event that began its search.
const LATE_RIDER: TimeDelta = TimeDelta::minutes(10);

/// Converts a trip.
///
/// # Errors
/// Fails when a required field is missing or invalid.
pub fn trip_update(from: &trip::Trip) -> Result<TripUpdate, FieldError> {
    let id: TripId = name(&from.name, "name")?;
    if from.version < 1 {
        return Err(FieldError::new("version", "must be 1 or more"));
    }
    let status = match State::try_from(from.state) {
        Ok(State::Requested) => TripStatus::Open(Arc::new(request(id, from)?)),
        Ok(State::Offered) => TripStatus::Offered(name(
            &required(from.offer.as_ref(), "offer")?.driver,
            "offer.driver",
        )?),
        Ok(State::EnRoute | State::Arrived | State::InProgress) => {
            TripStatus::Assigned(name(&from.driver, "driver")?)
        }
        // A trip that was booked ahead counts as inactive. It becomes a request with a later
        // version when its search starts.
        Ok(State::Scheduled | State::Completed | State::Cancelled | State::Expired) => {
            TripStatus::Inactive
        }
        Ok(State::Unspecified) | Err(_) => {
            return Err(FieldError::new(
                "state",
                format!("{} is not a known state", from.state),
            ));
        }
    };
    Ok(TripUpdate {
        ride: ride(from),
        trip: id,
        version: from.version,
        changed_at: timestamp(from.update_time, "update_time")?,
        status,
        assigned: assigned(id, from)?,
        promised: promised(from),
    })
}

/// The driver who has promised the trip. They must be free when its search begins.
fn promised(from: &trip::Trip) -> Option<PromisedRide> {
    let promise = from.promise.as_ref()?;
    let pickup_time = timestamp(from.pickup_time, "pickup_time").ok()?;
    Some(PromisedRide {
        driver: DriverId::from_name(&promise.driver).ok()?,
        free_by: timestamp(from.activate_time, "activate_time").ok()?,
        ends_by: pickup_time + LATE_RIDER,
    })
}

/// When and where the trip's driver should become free; `None` for a trip without a driver.
fn ride(from: &trip::Trip) -> Option<Ride> {
    let (driver, phase, since) = match from.state() {
        State::Offered => {
            let driver = &from.offer.as_ref()?.driver;
            (driver, Phase::Offered, from.update_time)
        }
        State::EnRoute => (&from.driver, Phase::Accepted, from.accept_time),
        State::Arrived => (&from.driver, Phase::Waiting, from.arrive_time),
        State::InProgress => (&from.driver, Phase::Riding, from.start_time),
        State::Unspecified
        | State::Scheduled
        | State::Requested
        | State::Completed
        | State::Cancelled
        | State::Expired => return None,
    };
    let since = timestamp(since.or(from.update_time), "update_time").ok()?;
    let way_s = from.offer.as_ref().map_or(0, |offer| offer.pickup_eta_s);
    Some(Ride {
        driver: DriverId::from_name(driver).ok()?,
        end: destination(from),
        free_at: since + TimeDelta::seconds((way_s + from.trip_duration_s).into()),
        phase,
    })
}

/// `None` for an open order, whose `dropoff` only repeats the pickup.
fn destination(from: &trip::Trip) -> Option<Point> {
    let dropoff = point(from.dropoff, "dropoff").ok();
    dropoff.filter(|_| !from.has_no_destination)
}

/// The data for exchanges, if the driver is on the way and the trip service allows an exchange. A
/// driver whom an operator chose keeps the trip.
fn assigned(id: TripId, from: &trip::Trip) -> Result<Option<Arc<AssignedTrip>>, FieldError> {
    if from.state() != State::EnRoute || from.exchange_until_time.is_none() {
        return Ok(None);
    }
    Ok(Some(Arc::new(AssignedTrip {
        driver: name(&from.driver, "driver")?,
        request: Arc::new(request(id, from)?),
        exchange_until: timestamp(from.exchange_until_time, "exchange_until_time")?,
    })))
}

fn request(id: TripId, from: &trip::Trip) -> Result<Request, FieldError> {
    let named = from
        .excluded_drivers
        .iter()
        .map(|driver| name::<DriverId>(driver, "excluded_drivers"))
        .collect::<Result<BTreeSet<_>, _>>()?;
    let refused = named
        .iter()
        .copied()
        .filter(|driver| has_refused(*driver, from))
        .collect();
    let (missed, excluded) = named
        .into_iter()
        .partition(|driver| may_be_asked_again(*driver, from));
    Ok(Request {
        trip: id,
        version: from.version,
        product: parsed(&from.product, "product")?,
        pickup: point(from.pickup, "pickup")?,
        dropoff: destination(from),
        needs: FeatureSet::parse(from.needs.iter().map(String::as_str))
            .map_err(|error| FieldError::new("needs", error.to_string()))?,
        ride_s: from.trip_duration_s,
        // A trip that was booked ahead has waited since its search started, not since the booking.
        created_at: timestamp(from.activate_time.or(from.create_time), "create_time")?,
        expires_at: timestamp(from.request_expire_time, "request_expire_time")?,
        pickup_time: timestamp(from.pickup_time, "pickup_time").ok(),
        excluded,
        missed,
        refused,
        context: Some(from.traceparent.clone()).filter(|context| !context.is_empty()),
    })
}

/// Why a driver did not take the trip, or lost it.
fn exclusion_reasons(driver: DriverId, from: &trip::Trip) -> Vec<ExclusionReason> {
    let name = driver.name();
    from.exclusions
        .iter()
        .filter(|it| it.driver == name)
        .map(trip::Exclusion::reason)
        .collect()
}

/// Whether it was the driver's fault that they do not drive the trip. An operator or an exchange
/// can also have taken it from them.
fn has_refused(driver: DriverId, from: &trip::Trip) -> bool {
    let reasons = exclusion_reasons(driver, from);
    let is_fault = |reason: &ExclusionReason| match reason {
        ExclusionReason::Unspecified
        | ExclusionReason::Declined
        | ExclusionReason::TimedOut
        | ExclusionReason::Released
        | ExclusionReason::Stalled => true,
        ExclusionReason::Reassigned | ExclusionReason::Exchanged | ExclusionReason::Withdrawn => {
            false
        }
    };
    reasons.is_empty() || reasons.iter().any(is_fault)
}

/// Whether the driver only missed offers of the trip or had them withdrawn, and fewer than the
/// maximum.
fn may_be_asked_again(driver: DriverId, from: &trip::Trip) -> bool {
    let reasons = exclusion_reasons(driver, from);
    let is_missed = |reason: &ExclusionReason| {
        [ExclusionReason::TimedOut, ExclusionReason::Withdrawn].contains(reason)
    };
    (1..OFFERS_MAX).contains(&reasons.len()) && reasons.iter().all(is_missed)
}

/// Converts a driver in a response of location. `needs` are those of the city.
///
/// # Errors
/// Fails when a field is missing or invalid.
pub fn nearby(
    from: &location::NearbyDriver,
    needs: &[Need],
) -> Result<PickupCandidate, FieldError> {
    Ok(PickupCandidate {
        driver: name(&from.driver, "driver")?,
        position: point(from.position, "position")?,
        distance_m: from.distance_m,
        age_ms: from.age_ms,
        heading_deg: heading_deg(from.moving, from.heading_deg),
        has_trip: from.status() == location::DriverStatus::EnRoute,
        offers: NeedBits::new(from.features.iter().map(String::as_str), needs),
        trust: if from.doubtful {
            PositionTrust::Doubtful
        } else if from.inaccurate {
            PositionTrust::Inaccurate
        } else {
            PositionTrust::Good
        },
    })
}

/// Converts a free driver of a product near the zone of a queue.
///
/// # Errors
/// Fails when a field is missing or invalid.
pub fn waiting(
    from: &location::NearbyDriver,
    product: &ProductId,
    needs: &[Need],
) -> Result<WaitingDriver, FieldError> {
    let features = FeatureSet::parse(from.features.iter().map(String::as_str));
    Ok(WaitingDriver {
        candidate: nearby(from, needs)?,
        product: product.clone(),
        features: features.map_err(|error| FieldError::new("features", error.to_string()))?,
    })
}

/// The heading of a moving driver. The heading of a standing car has no meaning.
pub fn heading_deg(moving: bool, heading_deg: u32) -> Option<u16> {
    let heading_deg = u16::try_from(heading_deg).ok()?;
    moving.then_some(heading_deg)
}

pub fn decision(city: &City, made: &Decision) -> pb::DecisionMade {
    pb::DecisionMade {
        decision: made.id.name(),
        trip: made.trip.name(),
        city: city.id.to_string(),
        occur_time: Some(to_timestamp(made.at)),
        policy: made.policy.to_owned(),
        policy_version: i32::try_from(made.policy_version).unwrap_or(i32::MAX),
        window: i64::try_from(made.window).unwrap_or(i64::MAX),
        window_requests: i32::try_from(made.window_requests).unwrap_or(i32::MAX),
        driver: made.driver.map(DriverId::name).unwrap_or_default(),
        considered: made
            .considered
            .iter()
            .map(|it| considered(city, it))
            .collect(),
        held_driver: made.reasons.held.map(DriverId::name).unwrap_or_default(),
        exchange: made
            .reasons
            .exchange
            .map(ExchangeId::name)
            .unwrap_or_default(),
        exchange_saved_ms: made.reasons.saved_ms,
        rivals: made.reasons.rivals.iter().map(rival).collect(),
        excluded: made
            .reasons
            .excluded
            .iter()
            .map(|driver| driver.name())
            .collect(),
        trial: made.trial.as_ref().map(trial_to_proto),
        queue: made.reasons.queue.clone().unwrap_or_default(),
        needs: made.needs.names(),
    }
}

fn trial_to_proto(trial: &Trial) -> pb::Trial {
    pb::Trial {
        experiment: trial.experiment.id().to_owned(),
        arm: trial.slot.arm.to_string(),
        cell_group: trial.slot.group.to_u64(),
        period: trial.slot.period,
        period_start_time: Some(to_timestamp(trial.slot.period_start)),
    }
}

fn rival(it: &Rival) -> pb::Rival {
    pb::Rival {
        driver: it.driver.name(),
        eta_s: round_to_i32(it.eta_s),
        trip: it.trip.map(|(trip, _)| trip.name()).unwrap_or_default(),
        trip_eta_s: it.trip.map_or(0, |(_, eta_s)| round_to_i32(eta_s)),
        next_eta_s: it.next_eta_s.map_or(0, round_to_i32),
        has_next: it.next_eta_s.is_some(),
    }
}

fn considered(city: &City, it: &Considered) -> pb::ConsideredDriver {
    let kept_for = it
        .reserved_for
        .map(usize::from)
        .and_then(|need| Some(city.needs.get(need)?.id.to_string()));
    pb::ConsideredDriver {
        driver: it.driver.name(),
        eta_s: round_to_i32(it.eta_s),
        distance_m: round_to_i32(it.distance_m),
        position_age_ms: it.position_age_ms,
        cost_ms: it.cost_ms,
        kept_for: kept_for.unwrap_or_default(),
    }
}

/// Rounds to a whole number of at least 0.
pub fn round_to_i32(figure: f64) -> i32 {
    // `as` limits the value to the range of i32 and converts NaN to 0.
    figure.round().max(0.0) as i32
}

#[cfg(test)]
mod tests;
