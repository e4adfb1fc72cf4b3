//! Handles suggestions to wait elsewhere, and counts the distance that a driver drives. Every metre
//! is counted once, by the purpose of the drive.

use hexcab_client::wire::{Command, Suggestion};
use hexcab_types::{Point, Timestamp};

use super::{Environment, Phase, StateMachine};
use crate::{
    random::SuggestionAnswer,
    statistics::{DrivePurpose, DriverEvent},
};

impl<W: Environment> StateMachine<W> {
    /// A new suggestion. A driver with a trip or an offer ignores it.
    pub fn on_suggestion(&mut self, suggested: &Suggestion, now: Timestamp) {
        let to = suggested.destination.point();
        let (Some(to), true) = (to, self.is_free() && now < suggested.expires_at) else {
            return;
        };
        let answer = self.environment.suggestion_answer(self.suggestions);
        self.suggestions += 1;
        self.environment.record(DriverEvent::Suggested(answer));
        let suggestion = suggested.suggestion;
        match answer {
            SuggestionAnswer::Follow => {
                self.reposition(to, now);
                self.is_returning = false;
                self.reply_to_suggestion(Command::Follow { suggestion });
            }
            SuggestionAnswer::Dismiss => self.reply_to_suggestion(Command::Dismiss { suggestion }),
            SuggestionAnswer::Ignore => {}
        }
    }

    pub(crate) fn idle_place(&self) -> Option<Point> {
        (self.is_free() && self.phase == Phase::Idle).then_some(self.place)
    }

    /// Drives to a busy place without a suggestion.
    pub(crate) fn return_to(&mut self, place: Point, now: Timestamp) {
        self.reposition(place, now);
        self.is_returning = true;
    }

    fn reposition(&mut self, to: Point, now: Timestamp) {
        let start = self.motion(now).start();
        self.stop(now);
        let drive = self.environment.drive(start, to, now, None);
        self.phase = Phase::Repositioning { drive };
    }

    pub(super) fn finish_repositioning(&mut self, now: Timestamp) {
        self.stop(now);
        if !self.is_returning {
            self.environment.record(DriverEvent::Repositioned);
        }
    }

    /// Counts the distance of the current drive, which is about to end.
    pub(super) fn record_drive(&self, now: Timestamp) {
        let (what, drive) = match &self.phase {
            Phase::Repositioning { drive }
            | Phase::Considering {
                drive: Some(drive), ..
            } => (DrivePurpose::Reposition, drive),
            Phase::EnRoute { drive, .. } => (DrivePurpose::ToPickup, drive),
            Phase::OnTrip { drive, .. } => (DrivePurpose::WithRider, drive),
            Phase::Idle | Phase::Considering { drive: None, .. } | Phase::Waiting { .. } => return,
        };
        let metres = drive.driven_m(now).round() as u64;
        self.environment.record(DriverEvent::Drove(what, metres));
    }

    fn reply_to_suggestion(&mut self, command: Command) {
        let request_id = self.environment.key(self.keys);
        self.keys += 1;
        self.suggestion_replies.push_back((request_id, command));
    }
}
