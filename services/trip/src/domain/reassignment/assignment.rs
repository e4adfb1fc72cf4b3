//! An operator gives a trip to a driver of their choice. The driver gets an offer and can decline
//! it, because they may be offline or on a break. Then the search continues as after every offer.
//!
//! If another driver has the trip or its open offer, they lose it first. So an assignment is one or
//! two commands, and all of them are executed or none ([`commands`]).

use hexcab_types::{OperatorId, Timestamp};

use crate::domain::{
    Acceptance, Arrival, Assignment, Command, Event, Intervention, Offer, Refusal, Rules, State,
    Trip, offer,
};

/// The commands that give the trip to the driver, in order.
///
/// # Errors
/// Returns [`Refusal::AlreadyAssigned`] if the driver has the trip or its open offer.
pub fn commands(trip: &Trip, assignment: &Assignment) -> Result<Vec<Command>, Refusal> {
    let Intervention { operator, note } = &assignment.by;
    let (engaged, detach) = match &trip.state {
        State::Offered(Offer { driver, .. }) => {
            let operator = *operator;
            (Some(*driver), Some(Command::Withdraw { operator }))
        }
        State::EnRoute(Acceptance { driver, .. })
        | State::Arrived(Arrival {
            acceptance: Acceptance { driver, .. },
            ..
        }) => {
            let operator = *operator;
            let note = note.clone();
            (Some(*driver), Some(Command::Reassign { operator, note }))
        }
        State::InProgress(_) => return Err(Refusal::TripStarted),
        // The assignment itself succeeds or gives the reason.
        State::Scheduled(_)
        | State::Requested
        | State::Completed { .. }
        | State::Cancelled { .. }
        | State::Expired { .. } => (None, None),
    };
    if engaged == Some(assignment.offer.driver) {
        return Err(Refusal::AlreadyAssigned);
    }
    let assign = Command::Assign(assignment.clone());
    Ok(detach.into_iter().chain([assign]).collect())
}

pub fn offer(
    trip: &Trip,
    assignment: &Assignment,
    rules: &Rules,
    now: Timestamp,
) -> Result<Event, Refusal> {
    let is_barred = trip.is_barred_from_assignment(assignment.offer.driver);
    let mut event = offer::make_unless(is_barred, trip, &assignment.offer, rules, now)?;
    if let Event::OfferMade { chosen_by, .. } = &mut event {
        *chosen_by = Some(assignment.by.clone());
    }
    Ok(event)
}

/// Withdraws the open offer. The driver has not declined it, so they can get the trip again.
pub fn withdraw(open: &Offer, operator: OperatorId) -> Event {
    Event::OfferExpired {
        driver: open.driver,
        offer_number: open.offer_number,
        withdrawn_by: Some(operator),
    }
}
