//! The deadline of each state, and the command that follows when it has passed (I9).
//!
//! Postgres computes the same instant (`trips.due_at`, and `trip_booking_due_at` for a booked
//! trip), and the sweeper executes the command. `decide` can refuse it like any other command.

use hexcab_types::Timestamp;

use super::{
    ACCEPTANCE_GRACE, Arrival, Command, Deadline, State, Trip,
    booked::{booking, overdue},
};

/// Returns the deadline of a trip, or `None` if the trip has ended.
pub fn deadline(trip: &Trip) -> Option<Deadline> {
    let (due_at, command) = match &trip.state {
        State::Scheduled(booking) => return booking::deadline(&trip.order, booking),
        State::Requested => (trip.request_expires_at, Command::ExpireRequest),
        State::Offered(open) => (
            open.expires_at + ACCEPTANCE_GRACE,
            Command::ExpireOffer {
                offer_number: open.offer_number,
            },
        ),
        State::EnRoute(by) | State::Arrived(Arrival { acceptance: by, .. }) => (
            by.state_deadline,
            Command::PickupTimeout {
                offer_number: by.offer_number,
            },
        ),
        State::InProgress(ride) => (ride.arrival.acceptance.state_deadline, Command::CloseRide),
        State::Completed { .. } | State::Cancelled { .. } | State::Expired { .. } => return None,
    };
    Some(Deadline { due_at, command })
}

/// The command that the sweeper executes at this time, after the deadline.
pub fn due_command(trip: &Trip, now: Timestamp) -> Option<Command> {
    if overdue::is_overdue(trip, now) {
        return Some(Command::NoteOverdue);
    }
    deadline(trip).map(|deadline| deadline.command)
}
