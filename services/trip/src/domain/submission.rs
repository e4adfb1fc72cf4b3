//! A command as its request carries it: with the evidence of the driver's track, and with the time
//! of the driver's tap, which can be long before its arrival from a dead spot.
//!
//! A step is dated to its tap, which lies between the previous step and now. That earns no fee: the
//! rider learns of an arrival when the server does, so waiting, no-shows and lateness count from
//! then.

use hexcab_types::Timestamp;

use super::{Command, Event, Evidence, Progress, State, Trip};

/// `Submission<&Command>` is the borrowed form. A plain command converts to either.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Submission<C = Command> {
    pub command: C,
    /// What the driver's positions show, for a command that can cost the rider money.
    pub evidence: Option<Evidence>,
    /// When the driver tapped their arrival, start or completion.
    pub tapped_at: Option<Timestamp>,
}

impl<C> From<C> for Submission<C> {
    fn from(command: C) -> Self {
        Self {
            command,
            evidence: None,
            tapped_at: None,
        }
    }
}

impl<'a> From<&'a Submission> for Submission<&'a Command> {
    fn from(submission: &'a Submission) -> Self {
        Self {
            command: &submission.command,
            evidence: submission.evidence,
            tapped_at: submission.tapped_at,
        }
    }
}

impl Submission<&Command> {
    /// The time by which the command is decided.
    pub(super) fn decision_time(&self, trip: &Trip, now: Timestamp) -> Timestamp {
        if matches!(self.command, Command::Arrive { .. }) {
            now
        } else {
            self.step_time(trip, now)
        }
    }

    /// Applies the event of the command. The step gets the time of the tap. The event gets the
    /// present one, so that the times of events keep their order.
    pub(crate) fn apply(&self, trip: Trip, event: &Event, now: Timestamp) -> Trip {
        let at = self.step_time(&trip, now);
        let mut after = trip.apply(event, at);
        after.updated_at = now;
        if let (Event::Arrived { .. }, State::Arrived(arrival)) = (event, &mut after.state) {
            arrival.announced_at = now;
        }
        after
    }

    fn step_time(&self, trip: &Trip, now: Timestamp) -> Timestamp {
        let Some(tap) = self.tapped_at else {
            return now;
        };
        let previous = match trip.state.progress() {
            // Only a start is possible, by a driver who has lost the trip meanwhile.
            Progress::Searching => trip.created_at,
            Progress::Accepted(acceptance) => acceptance.at,
            Progress::Arrived(arrival) => arrival.at,
            Progress::Started(ride) => ride.at,
        };
        tap.max(previous).min(now)
    }
}
