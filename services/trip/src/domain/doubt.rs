//! A trip that was open in a restored backup. It can have been driven or cancelled since, and only
//! its rider, its driver or the office know.
//!
//! Until one of them confirms the trip, it costs no fee, does not become a debt, and gets no second
//! car. A driver who is on the way keeps it, because a restore usually loses only a minute.

use hexcab_types::Timestamp;
use serde::{Deserialize, Serialize};

use super::{
    CancelledBy, Command, Event, ReleasedBy, Rules, State, Trip, booked::overdue, cancellation,
    unfinished,
};

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
pub enum Doubt {
    /// Its pickup time was still ahead, so it gets its car.
    MayBeCancelled,
    MayBeDriven,
}

impl Trip {
    pub const fn is_in_doubt(&self) -> bool {
        self.doubt.is_some()
    }

    pub(super) fn may_be_driven(&self) -> bool {
        self.doubt == Some(Doubt::MayBeDriven)
    }

    /// Whether a search would send a car to a rider who may have been driven. Such a trip is
    /// [`overdue`], and waits for a call.
    pub(crate) fn seeks_second_car(&self) -> bool {
        let has_no_driver = matches!(
            self.state,
            State::Scheduled(_) | State::Requested | State::Offered(_)
        );
        self.may_be_driven() && has_no_driver && !self.order.waits_for_call
    }
}

pub(super) fn note(trip: &Trip, rules: &Rules, now: Timestamp) -> Event {
    let mut state = trip.state.clone();
    let may_be_driven = matches!(state, State::Arrived(_) | State::InProgress(_))
        || trip.order.pickup_time.is_none_or(|at| at <= now);
    if let State::EnRoute(acceptance) = &mut state {
        // A swap would send another car.
        acceptance.is_kept |= may_be_driven;
    } else if let State::InProgress(ride) = &mut state {
        // The office needs time to ask, however old the backup is.
        ride.arrival.acceptance.state_deadline =
            unfinished::ride_deadline(&trip.order, rules, ride.at, now);
    }
    Event::Doubted {
        state: Box::new(state),
        may_be_driven,
    }
}

/// Replaces an event by one that does no harm if the trip has ended in reality.
pub(super) fn restrain(trip: &Trip, command: &Command, mut event: Event, now: Timestamp) -> Event {
    if !trip.is_in_doubt() {
        return event;
    }
    if matches!(
        command,
        Command::CloseRide | Command::OrderAgain | Command::GiveUpCall
    ) {
        return cancellation::without_fee(trip, CancelledBy::Unconfirmed);
    }
    if let Event::Cancelled { cancellation, .. } = &mut event {
        cancellation.fee = trip.zero_money();
        cancellation.driver_due = trip.zero_money();
    }
    if !trip.may_be_driven() {
        return event;
    }
    if let Event::Started { waiting_fee, .. } = &mut event {
        // The driver may only be repeating a start that the restore has lost.
        *waiting_fee = trip.zero_money();
    }
    if matches!(event, Event::Released { .. }) && !confirms(&event) {
        return overdue::wait_for_call(trip, now);
    }
    event
}

/// Whether somebody who knows the trip has acted on it. Whoever assigns, accepts or arrives only
/// knows what the backup says.
pub(super) const fn confirms(event: &Event) -> bool {
    matches!(
        event,
        Event::Started { .. }
            | Event::Completed { .. }
            | Event::Called { .. }
            | Event::Moved(_)
            | Event::Edited(_)
            | Event::DestinationChanged(_)
            | Event::Released {
                by: ReleasedBy::Operator { .. },
                ..
            }
    )
}
