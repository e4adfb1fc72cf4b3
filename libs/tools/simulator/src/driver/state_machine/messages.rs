//! Handles the platform's messages: offers, trips, results of commands, and the current offer and
//! trip after a reconnect. The platform decides the state of a trip; the driver's own state only
//! decides the position on the road.

use chrono::TimeDelta;
use hexcab_client::{
    is_temporary,
    wire::{Command, CurrentWork, LatLon, Offer, State, TripView},
};
use hexcab_road::Origin;
use hexcab_types::{Point, Timestamp};
use uuid::Uuid;

use super::{ActiveTrip, Environment, OFFER_GRACE, Phase, RIDER_CHECK_INTERVAL, StateMachine};
use crate::{random::OfferAnswer, statistics::DriverEvent};

/// A ride without a destination ends this far south of its pickup: about a kilometre.
const OPEN_RIDE_DEGREES: f64 = 0.01;

#[derive(Debug, Clone, PartialEq)]
pub struct CommandResult {
    pub ok: bool,
    pub reason: String,
    /// The trip after the command.
    pub trip: Option<Box<TripView>>,
}

impl<W: Environment> StateMachine<W> {
    /// A new offer. A driver with a rider or another offer ignores it.
    pub fn on_offer(&mut self, offer: Offer, now: Timestamp) {
        if matches!(&self.phase, Phase::EnRoute { active, .. } if active.trip != offer.trip)
            && now < offer.expires_at
        {
            return self.answer_swap(&offer);
        }
        if !self.is_free() || now >= offer.expires_at {
            return;
        }
        let drive = match &self.phase {
            Phase::Repositioning { drive } => Some(drive.clone()),
            Phase::Idle
            | Phase::Considering { .. }
            | Phase::EnRoute { .. }
            | Phase::Waiting { .. }
            | Phase::OnTrip { .. } => None,
        };
        let reaction = self.environment.offer_reaction(self.offers);
        self.offers += 1;
        self.environment.record(DriverEvent::Offered(offer.trip));
        if reaction.answer == OfferAnswer::Ignore {
            self.environment.record(DriverEvent::Ignored);
        }
        let until = match reaction.answer {
            OfferAnswer::Ignore => offer.expires_at + OFFER_GRACE,
            OfferAnswer::Accept | OfferAnswer::Decline => {
                now + TimeDelta::from_std(reaction.after).unwrap_or(TimeDelta::zero())
            }
        };
        self.phase = Phase::Considering {
            offer: Box::new(offer),
            answer: reaction.answer,
            until,
            drive,
        };
    }

    /// Answers a swap on the way to a pickup. The result needs no handling, because the new trip
    /// arrives as a message.
    fn answer_swap(&mut self, offer: &Offer) {
        let Offer { trip, epoch, .. } = *offer;
        let reaction = self.environment.offer_reaction(self.offers);
        self.offers += 1;
        let command = match reaction.answer {
            OfferAnswer::Accept => Command::Accept { trip, epoch },
            OfferAnswer::Decline => Command::Decline { trip, epoch },
            OfferAnswer::Ignore => return,
        };
        self.suggestion_replies
            .push_back((self.environment.key(self.keys), command));
        self.keys += 1;
    }

    /// A new state of a trip. `yours` tells whether it is assigned to this driver.
    pub fn on_trip(&mut self, view: &TripView, yours: bool, now: Timestamp) {
        if self.ended_trip == Some(view.id) {
            return;
        }
        if let Some(active) = self.active() {
            if active.trip == view.id && view.version >= active.version {
                self.update_trip(view, yours, now);
            } else if active.trip != view.id {
                self.on_given_trip(view, yours, now);
            }
            return;
        }
        self.on_offered_trip(view, yours, now);
        self.on_given_trip(view, yours, now);
    }

    /// Handles a trip that an exchange has assigned. The driver sets out at
    /// once and loses any other trip that has not reached its pickup.
    fn on_given_trip(&mut self, view: &TripView, yours: bool, now: Timestamp) {
        let had = match &self.phase {
            Phase::EnRoute { active, .. } => Some(active.trip),
            Phase::Idle | Phase::Repositioning { .. } => None,
            Phase::Considering { .. } | Phase::Waiting { .. } | Phase::OnTrip { .. } => return,
        };
        if !yours || view.state != State::EnRoute {
            return;
        }
        self.environment.record(DriverEvent::Exchanged);
        self.start_trip(view, now);
        // After `start_trip`, which clears it. Late messages about the lost trip must not bring it
        // back.
        self.ended_trip = had;
    }

    /// Handles a change of the trip that was offered to the driver.
    fn on_offered_trip(&mut self, view: &TripView, yours: bool, now: Timestamp) {
        let Phase::Considering { offer, answer, .. } = &self.phase else {
            return;
        };
        if offer.trip != view.id {
            return;
        }
        let pending_command = self.pending.as_ref().map(|pending| &pending.command);
        let accepting = matches!(pending_command, Some(Command::Accept { .. }));
        let offer_is_over = view.epoch > offer.epoch
            || view.epoch == offer.epoch && !matches!(view.state, State::Offered | State::Unknown);
        if accepting && yours && is_active(view.state) {
            self.start_trip(view, now);
        } else if offer_is_over && !accepting {
            if *answer != OfferAnswer::Ignore && pending_command.is_none() {
                self.environment.record(DriverEvent::Withdrawn);
            }
            self.become_idle();
        }
        // A pending acceptance stays pending: its result tells whether the driver got the trip.
    }

    /// The result of a command. Results of commands that are no longer pending are ignored.
    pub fn on_result(&mut self, request_id: Uuid, outcome: &CommandResult, now: Timestamp) {
        let answered = self
            .pending
            .take_if(|pending| pending.request_id == request_id);
        let Some(mut pending) = answered else { return };
        let verb = pending.command.verb();
        let reason = outcome.reason.clone();
        if outcome.ok {
            self.refusals = 0;
            self.on_success(&pending.command, outcome.trip.as_deref(), now);
        } else if is_temporary(&reason) {
            self.environment.record(DriverEvent::Failed(verb, reason));
            pending.send_at = now + self.retry_delay(pending.failures);
            pending.attempts = 0;
            pending.failures += 1;
            self.pending = Some(pending);
        } else if reason == "SWAP_PENDING" {
            self.become_idle();
        } else {
            self.environment.record(DriverEvent::Refused(verb, reason));
            self.on_refusal(&pending.command, now);
        }
    }

    /// The current offer and trip, which were requested after a reconnect or a refusal.
    pub fn on_current(&mut self, current: CurrentWork, now: Timestamp) {
        self.is_refreshing = false;
        match (current.trip, self.active().map(|active| active.trip)) {
            (Some(view), Some(trip)) if view.id == trip => self.on_trip(&view, true, now),
            (Some(view), _) if self.ended_trip != Some(view.id) && is_active(view.state) => {
                self.start_trip(&view, now);
            }
            // The trip has changed since the request was sent, so the response may be older than
            // it.
            (None, Some(_)) if self.changed_at >= self.refreshed_at => self.refresh_at = Some(now),
            // A pending command is sent again soon, and its result decides.
            (None, Some(_)) if self.pending.is_none() => {
                self.environment.record(DriverEvent::TripLost);
                self.stop(now);
                // The response may have been outdated, so request it once more.
                self.refresh_at = Some(now + self.timeouts.answer);
            }
            (Some(_) | None, _) => {}
        }
        if let Some(offer) = current.offer {
            self.on_offer(offer, now);
        }
    }

    fn active(&self) -> Option<&ActiveTrip> {
        match &self.phase {
            Phase::Idle | Phase::Repositioning { .. } | Phase::Considering { .. } => None,
            Phase::EnRoute { active, .. }
            | Phase::Waiting { active, .. }
            | Phase::OnTrip { active, .. } => Some(active),
        }
    }

    fn on_success(&mut self, command: &Command, view: Option<&TripView>, now: Timestamp) {
        match (command, view, &self.phase) {
            (Command::Accept { .. }, Some(view), Phase::Considering { .. }) => {
                self.start_trip(view, now)
            }
            (Command::Accept { .. }, None, Phase::Considering { offer, .. }) => {
                let offer = offer.clone();
                self.start_offered_trip(&offer, now);
            }
            (Command::Accept { .. }, _, _) => {}
            (Command::Arrive { .. } | Command::Start { .. }, Some(view), _) => {
                self.update_trip(view, true, now);
            }
            (Command::Arrive { .. }, None, _) => self.wait_at_pickup(now),
            (Command::Start { .. }, None, _) => self.start_ride(now),
            (Command::Decline { .. }, _, _) => self.become_idle(),
            (Command::Complete { .. } | Command::Release { .. } | Command::NoShow { .. }, _, _) => {
                self.end_trip(now)
            }
            (Command::Follow { .. } | Command::Dismiss { .. }, _, _) => {}
        }
    }

    /// Handles a command that was refused permanently.
    fn on_refusal(&mut self, command: &Command, now: Timestamp) {
        match command {
            Command::Accept { .. } | Command::Decline { .. } => self.become_idle(),
            Command::Arrive { .. }
            | Command::Start { .. }
            | Command::Complete { .. }
            | Command::Release { .. }
            | Command::NoShow { .. }
            | Command::Follow { .. }
            | Command::Dismiss { .. } => {
                self.paused_until = now + self.retry_delay(self.refusals);
                self.refusals += 1;
            }
        }
        self.refresh_at = Some(now);
    }

    fn update_trip(&mut self, view: &TripView, yours: bool, now: Timestamp) {
        if let Phase::EnRoute { active, .. }
        | Phase::Waiting { active, .. }
        | Phase::OnTrip { active, .. } = &mut self.phase
        {
            active.version = active.version.max(view.version);
            active.no_show_at = view.no_show_at.or(active.no_show_at);
            active.metered = view.metered();
            active.paid_with = view.paid_with();
        }
        if !yours || !is_active(view.state) && view.state != State::Unknown {
            if view.state != State::Completed {
                self.environment.record(DriverEvent::TripLost);
            }
            self.end_trip(now);
            return;
        }
        if let Some(dropoff) = view.dropoff.and_then(LatLon::point) {
            self.change_destination(dropoff, now);
        }
        match (&self.phase, view.state) {
            (Phase::EnRoute { .. }, State::Arrived) => self.wait_at_pickup(now),
            (Phase::EnRoute { .. } | Phase::Waiting { .. }, State::InProgress) => {
                self.start_ride(now)
            }
            (_, _) => {}
        }
    }

    /// Does nothing if the trip has this destination already.
    fn change_destination(&mut self, dropoff: Point, now: Timestamp) {
        if self.active().is_none_or(|active| active.dropoff == dropoff) {
            return;
        }
        if let Phase::EnRoute { active, .. }
        | Phase::Waiting { active, .. }
        | Phase::OnTrip { active, .. } = &mut self.phase
        {
            active.dropoff = dropoff;
            active.ride_s = None;
        }
        if let Phase::OnTrip { drive, .. } = &mut self.phase {
            let here = drive.motion(now).start();
            *drive = self.environment.drive(here, dropoff, now, None);
        }
    }

    fn start_trip(&mut self, view: &TripView, now: Timestamp) {
        let ride_s = match &self.phase {
            Phase::Considering { offer, .. } if offer.trip == view.id => Some(offer.duration_s),
            Phase::Idle
            | Phase::Repositioning { .. }
            | Phase::Considering { .. }
            | Phase::EnRoute { .. }
            | Phase::Waiting { .. }
            | Phase::OnTrip { .. } => None,
        };
        if let Some((pickup, dropoff)) = ends(view.pickup, view.dropoff) {
            self.drive_to_pickup(
                ActiveTrip {
                    trip: view.id,
                    version: view.version,
                    pickup,
                    dropoff,
                    ride_s,
                    no_show_at: view.no_show_at,
                    metered: view.metered(),
                    paid_with: view.paid_with(),
                },
                now,
            );
            self.update_trip(view, true, now);
        }
    }

    /// Starts the offered trip when the result did not contain it.
    fn start_offered_trip(&mut self, offer: &Offer, now: Timestamp) {
        if let Some((pickup, dropoff)) = ends(offer.pickup, offer.dropoff) {
            let ride_s = Some(offer.duration_s);
            self.drive_to_pickup(
                ActiveTrip {
                    trip: offer.trip,
                    // The offer has no version of the trip, so every message about it counts as
                    // newer.
                    version: 0,
                    pickup,
                    dropoff,
                    ride_s,
                    no_show_at: None,
                    metered: None,
                    paid_with: None,
                },
                now,
            );
        }
    }

    fn drive_to_pickup(&mut self, active: ActiveTrip, now: Timestamp) {
        let start = self.motion(now).start();
        self.stop(now);
        self.ended_trip = None;
        self.refusals = 0;
        self.changed_at = now;
        let drive = self.environment.drive(start, active.pickup, now, None);
        self.phase = Phase::EnRoute { active, drive };
    }

    fn wait_at_pickup(&mut self, now: Timestamp) {
        self.record_drive(now);
        if let Phase::EnRoute { active, drive } = &self.phase {
            self.place = active.pickup;
            self.heading_deg = drive.motion(now).heading_deg;
            self.changed_at = now;
            self.pending = None;
            let until = now + self.environment.boarding().max(RIDER_CHECK_INTERVAL);
            self.phase = Phase::Waiting {
                active: active.clone(),
                until,
                rider_checks: 0,
            };
        }
    }

    fn start_ride(&mut self, now: Timestamp) {
        self.record_drive(now);
        let from = Origin::standing(self.motion(now).at);
        if let Phase::EnRoute { active, .. } | Phase::Waiting { active, .. } = &self.phase {
            let active = active.clone();
            self.pending = None;
            self.changed_at = now;
            // The duration of a recorded ride includes the boarding time, which has already passed.
            let boarding_s = self.environment.boarding().as_seconds_f64();
            let recorded = self
                .environment
                .pickup_details(active.trip)
                .and_then(|details| details.ride_s)
                .map(|seconds| (f64::from(seconds) - boarding_s).max(1.0));
            let seconds = recorded.or(active.ride_s.filter(|seconds| *seconds > 0.0));
            let drive = self.environment.drive(from, active.dropoff, now, seconds);
            self.phase = Phase::OnTrip { active, drive };
        }
    }

    /// Ends the active trip. Late messages about it are ignored.
    fn end_trip(&mut self, now: Timestamp) {
        self.ended_trip = self.active().map(|active| active.trip);
        self.stop(now);
    }

    /// Makes the driver idle at the current position.
    pub(super) fn stop(&mut self, now: Timestamp) {
        self.record_drive(now);
        let motion = self.motion(now);
        self.place = motion.at;
        self.heading_deg = motion.heading_deg;
        self.pending = None;
        self.phase = Phase::Idle;
    }

    /// Makes the driver idle, or continues the drive that the offer interrupted.
    pub(super) fn become_idle(&mut self) {
        self.pending = None;
        self.phase = match std::mem::replace(&mut self.phase, Phase::Idle) {
            Phase::Considering {
                drive: Some(drive), ..
            } => Phase::Repositioning { drive },
            Phase::Idle
            | Phase::Repositioning { .. }
            | Phase::Considering { drive: None, .. }
            | Phase::EnRoute { .. }
            | Phase::Waiting { .. }
            | Phase::OnTrip { .. } => Phase::Idle,
        };
    }
}

/// Where a ride begins and ends.
fn ends(pickup: LatLon, dropoff: Option<LatLon>) -> Option<(Point, Point)> {
    let lat = pickup.lat - OPEN_RIDE_DEGREES;
    let end = dropoff.unwrap_or(LatLon { lat, ..pickup });
    pickup.point().zip(end.point())
}

/// Whether a driver is assigned to a trip in this state.
const fn is_active(state: State) -> bool {
    match state {
        State::EnRoute | State::Arrived | State::InProgress => true,
        State::Requested
        | State::Offered
        | State::Completed
        | State::Cancelled
        | State::Expired
        | State::Unknown => false,
    }
}
