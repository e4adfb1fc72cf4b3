//! Dates a driver's step to their tap, which can be long before its arrival from a dead spot.
//!
//! The tap lies between the previous step and now. It earns no fee: the rider learns of an arrival
//! when the server does, so waiting, no-shows and lateness count from then.

use hexcab_types::Timestamp;

use super::{Command, Event, Progress, Trip};

/// The time by which the command is decided.
pub(super) fn decision_time(
    trip: &Trip,
    command: &Command,
    tap: Timestamp,
    now: Timestamp,
) -> Timestamp {
    if matches!(command, Command::Arrive { .. }) {
        now
    } else {
        step_time(trip, tap, now)
    }
}

fn step_time(trip: &Trip, tap: Timestamp, now: Timestamp) -> Timestamp {
    let previous = match trip.state.progress() {
        // Only a start is possible, by a driver who has lost the trip meanwhile.
        Progress::Searching => trip.created_at,
        Progress::Accepted(acceptance) => acceptance.at,
        Progress::Arrived(arrival) => arrival.at,
        Progress::Started(ride) => ride.at,
    };
    tap.max(previous).min(now)
}

impl Trip {
    /// Applies the event of a command. The step gets the time of the tap. The event gets the
    /// present one, so that the times of events keep their order.
    pub(crate) fn apply_decided(self, command: &Command, event: &Event, now: Timestamp) -> Self {
        let Command::Tapped { at, .. } = command else {
            return self.apply(event, now);
        };
        let at = step_time(&self, *at, now);
        let mut after = self.apply(event, at);
        after.updated_at = now;
        after.course.announced_at = after.course.announced_at.map(|_| now);
        after
    }
}
