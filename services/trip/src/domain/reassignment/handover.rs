//! Fleets hand trips to each other. A trip is for the cars of one fleet, or for all cars.
//!
//! Among the needs of a quote and of a published trip, the fleet is `fleet:{id}`, so that dispatch
//! treats it like any other need. A trip keeps it apart from its order, because a hand-over changes
//! it.

use hexcab_types::{Feature, FeatureSet, Timestamp, id::FleetId};

use crate::domain::{Acceptor, Booking, Event, Refusal, Rules, State, Trip, booked::schedule};

/// How the need for a car of a fleet begins.
const PREFIX: &str = "fleet:";

/// Whose cars a request needs, and its other needs.
pub fn split_needs(needs: &FeatureSet) -> (Option<FleetId>, FeatureSet) {
    let fleet_of = |need: &Feature| FleetId::new(need.as_str().strip_prefix(PREFIX)?).ok();
    let others = needs.iter().filter(|need| fleet_of(need).is_none());
    (needs.iter().find_map(fleet_of), others.cloned().collect())
}

impl Trip {
    /// Everything that a driver must offer to get this trip.
    pub fn needs(&self) -> FeatureSet {
        let mut needs = self.order.needs.clone();
        let fleet = self.fleet.as_ref();
        // The id of a fleet is always valid in a need.
        let need = fleet.and_then(|fleet| Feature::new(format!("{PREFIX}{fleet}")).ok());
        if let Some(need) = need {
            needs.insert(need);
        }
        needs
    }
}

/// Checks that a trip can be offered to another fleet: it has neither a driver nor the promise of
/// one.
///
/// # Errors
/// The reason why it cannot.
pub fn check_offer(trip: &Trip) -> Result<(), Refusal> {
    match &trip.state {
        State::Scheduled(Booking {
            promise: Some(_), ..
        }) => Err(Refusal::AlreadyPromised),
        State::Scheduled(_) | State::Requested | State::Offered(_) => Ok(()),
        State::EnRoute(_) | State::Arrived(_) | State::InProgress(_) => Err(Refusal::TripTaken),
        State::Completed { .. } => Err(Refusal::TripCompleted),
        State::Cancelled { .. } => Err(Refusal::TripCancelled),
        State::Expired { .. } => Err(Refusal::TripExpired),
    }
}

/// Gives the trip to the cars of another fleet. The search among them has its full time.
pub fn accept(
    trip: &Trip,
    acceptor: &Acceptor,
    rules: &Rules,
    now: Timestamp,
) -> Result<Event, Refusal> {
    check_offer(trip)?;
    if trip.fleet == acceptor.fleet {
        return Err(Refusal::SameFleet);
    }
    let is_booked = matches!(trip.state, State::Scheduled(_));
    Ok(Event::HandedOver {
        handover: acceptor.handover,
        from: trip.fleet.clone(),
        fleet: acceptor.fleet.clone(),
        commission: acceptor.commission,
        request_expires_at: if is_booked {
            trip.request_expires_at
        } else {
            schedule::search_deadline(&trip.order, rules, now)
        },
    })
}
