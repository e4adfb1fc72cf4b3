//! Decides what a driver does next. The caller passes messages of the platform and the time, and
//! gets the command to send. The driver follows the city's clock even when the platform is
//! unavailable.
//!
//! - At most one command is pending. It is sent again with the same key until the platform answers
//!   it, or reports a state that the command would have caused.
//! - A trip ends only when the platform reports it. Older versions of a trip never replace newer
//!   ones.
//! - The module has no clock, no network and no random numbers; [`Environment`] provides what it
//!   needs.

mod messages;
mod repositioning;
#[cfg(test)]
mod tests;

use std::collections::VecDeque;

use chrono::TimeDelta;
use hexcab_client::wire::{Amount, Command, Offer, Status};
use hexcab_road::Origin;
use hexcab_types::{Point, Timestamp};
use uuid::Uuid;

use super::drive::{Drive, Motion};
use crate::{
    pickup::PickupDetails,
    random::{OfferAnswer, OfferReaction, SuggestionAnswer},
    statistics::DriverEvent,
};

pub use messages::CommandResult;

/// How often a driver checks whether the rider has come, in city time.
const RIDER_CHECK_INTERVAL: TimeDelta = TimeDelta::seconds(5);
/// After this many checks the driver gives the trip back. It is a number and not a time, so that an
/// outage of the platform does not end trips.
const RIDER_CHECKS_MAX: u32 = 60;
/// After this many refusals of one command the driver gives the trip back.
const REFUSALS_MAX: u32 = 10;
/// How long an ignored offer can stay open after its deadline, because of the platform's grace
/// period and the network. City time.
const OFFER_GRACE: TimeDelta = TimeDelta::seconds(5);
/// After this many attempts without an answer the driver reconnects.
const ATTEMPTS_BEFORE_RECONNECT: u32 = 3;

pub trait Environment {
    /// Starts a drive. It takes `seconds` or, without them, the time that the street graph gives.
    fn drive(&self, from: Origin, to: Point, now: Timestamp, seconds: Option<f64>) -> Drive;
    /// How the driver answers the nth offer.
    fn offer_reaction(&self, nth: u64) -> OfferReaction;
    /// How the driver answers the nth suggestion.
    fn suggestion_answer(&self, nth: u64) -> SuggestionAnswer;
    /// The idempotency key of the driver's nth command.
    fn key(&self, nth: u64) -> Uuid;
    /// What the rider of this trip tells the driver; `None` if the rider has not come.
    fn pickup_details(&self, trip: Uuid) -> Option<PickupDetails>;
    /// The time that a rider needs to get into the car.
    fn boarding(&self) -> TimeDelta;
    fn record(&self, event: DriverEvent);
}

/// Delays that depend on the network, converted to city time.
#[derive(Debug, Clone, Copy)]
pub struct Timeouts {
    /// How long the platform may take to answer a command before it is sent again.
    pub answer: TimeDelta,
    /// The first delay after a refusal or a failure. It doubles each time, up to `answer`.
    pub retry_delay: TimeDelta,
}

#[derive(Debug, Clone, PartialEq)]
pub struct ActiveTrip {
    pub trip: Uuid,
    pub version: i64,
    pickup: Point,
    dropoff: Point,
    /// The quoted duration of the ride in seconds; `None` if it is unknown.
    ride_s: Option<f64>,
    /// When the driver may report a no-show; `None` if it is unknown.
    no_show_at: Option<Timestamp>,
    /// What the taximeter will show, if it decides the price.
    metered: Option<Amount>,
    paid_with: Option<&'static str>,
}

#[derive(Debug, Clone, PartialEq)]
pub enum Phase {
    Idle,
    /// Drives to the destination of a suggestion. The driver can get offers on the way.
    Repositioning {
        drive: Drive,
    },
    /// Has received an offer and will answer it.
    Considering {
        offer: Box<Offer>,
        answer: OfferAnswer,
        /// When the driver answers.
        until: Timestamp,
        /// The drive to the destination of a suggestion, which continues if the driver does not get
        /// the trip.
        drive: Option<Drive>,
    },
    EnRoute {
        active: ActiveTrip,
        drive: Drive,
    },
    Waiting {
        active: ActiveTrip,
        /// When the driver checks again whether the rider has come.
        until: Timestamp,
        /// Number of checks so far.
        rider_checks: u32,
    },
    OnTrip {
        active: ActiveTrip,
        drive: Drive,
    },
}

/// A command that the platform has not answered yet.
#[derive(Debug, Clone, PartialEq)]
struct PendingCommand {
    request_id: Uuid,
    command: Command,
    send_at: Timestamp,
    attempts: u32,
    /// Number of consecutive failures. The delay before the next attempt depends on it.
    failures: u32,
}

pub struct StateMachine<W> {
    environment: W,
    timeouts: Timeouts,
    phase: Phase,
    /// The driver's place while not driving.
    place: Point,
    heading_deg: u16,
    pending: Option<PendingCommand>,
    /// Answers to suggestions and swaps. They are sent only once, because nothing depends on them.
    suggestion_replies: VecDeque<(Uuid, Command)>,
    sent_reply: Option<(Uuid, Command)>,
    suggestions: u64,
    /// Whether the driver repositions without a suggestion.
    is_returning: bool,
    offers: u64,
    keys: u64,
    /// Number of consecutive refusals. The delay before the next command depends on it.
    refusals: u32,
    paused_until: Timestamp,
    /// When to request the current offer and trip from the platform.
    refresh_at: Option<Timestamp>,
    /// When they were last requested, and when the driver's trip last changed. A response to an
    /// earlier request does not know the change.
    refreshed_at: Timestamp,
    /// Whether that request has no response yet.
    is_refreshing: bool,
    changed_at: Timestamp,
    /// The last trip that ended. Late messages about it are ignored.
    ended_trip: Option<Uuid>,
}

impl<W: Environment> StateMachine<W> {
    pub fn new(environment: W, timeouts: Timeouts, place: Point, now: Timestamp) -> Self {
        Self {
            environment,
            timeouts,
            phase: Phase::Idle,
            place,
            heading_deg: 0,
            pending: None,
            suggestion_replies: VecDeque::new(),
            sent_reply: None,
            suggestions: 0,
            is_returning: false,
            offers: 0,
            keys: 0,
            refusals: 0,
            paused_until: now,
            refresh_at: None,
            refreshed_at: now,
            is_refreshing: false,
            changed_at: now,
            ended_trip: None,
        }
    }

    /// Whether the driver has no offer, no trip and no pending command, and so may go offline.
    pub fn is_free(&self) -> bool {
        matches!(self.phase, Phase::Idle | Phase::Repositioning { .. }) && self.pending.is_none()
    }

    /// Whether the driver may go offline: they are free, and the platform has confirmed it. A
    /// driver whose trip is missing in one response asks once more. If they went offline before,
    /// their rider would ride until the deadline of the ride.
    pub fn may_go_offline(&self) -> bool {
        self.is_free() && self.refresh_at.is_none() && !self.is_refreshing
    }

    pub const fn phase(&self) -> &Phase {
        &self.phase
    }

    pub fn status(&self) -> Status {
        match &self.phase {
            Phase::Idle | Phase::Repositioning { .. } | Phase::Considering { .. } => {
                Status::Available
            }
            Phase::EnRoute { .. } | Phase::Waiting { .. } => Status::EnRoute,
            Phase::OnTrip { .. } => Status::OnTrip,
        }
    }

    /// The position, heading and speed at this time.
    pub fn motion(&self, now: Timestamp) -> Motion {
        match &self.phase {
            Phase::Repositioning { drive }
            | Phase::Considering {
                drive: Some(drive), ..
            }
            | Phase::EnRoute { drive, .. }
            | Phase::OnTrip { drive, .. } => drive.motion(now),
            Phase::Idle | Phase::Considering { drive: None, .. } | Phase::Waiting { .. } => {
                Motion::standing(self.place, self.heading_deg)
            }
        }
    }

    pub(super) const fn drive_mut(&mut self) -> Option<&mut Drive> {
        match &mut self.phase {
            Phase::Repositioning { drive }
            | Phase::EnRoute { drive, .. }
            | Phase::OnTrip { drive, .. } => Some(drive),
            Phase::Considering { drive, .. } => drive.as_mut(),
            Phase::Idle | Phase::Waiting { .. } => None,
        }
    }

    /// Moves the driver to the starting point of the next online period.
    pub fn go_online_at(&mut self, place: Point) {
        if self.is_free() {
            self.phase = Phase::Idle;
            self.place = place;
        }
    }

    /// When [`StateMachine::step`] must be called next; `None` if only a message can change the
    /// state.
    pub fn due(&self) -> Option<Timestamp> {
        let own = match (&self.pending, &self.phase) {
            (Some(pending), _) => Some(pending.send_at),
            (None, Phase::Idle) => None,
            (None, Phase::Considering { until, .. } | Phase::Waiting { until, .. }) => Some(*until),
            (
                None,
                Phase::Repositioning { drive }
                | Phase::EnRoute { drive, .. }
                | Phase::OnTrip { drive, .. },
            ) => Some(drive.ends()),
        };
        own.map(|at| at.max(self.paused_until))
            .into_iter()
            .chain(self.refresh_at)
            .min()
    }

    /// Whether the current offer and trip should be requested now. Returns `true` only once for
    /// each request.
    pub fn take_refresh(&mut self, now: Timestamp) -> bool {
        let is_due = self.refresh_at.take_if(|at| *at <= now).is_some();
        if is_due {
            self.refreshed_at = now;
            self.is_refreshing = true;
        }
        is_due
    }

    /// The request failed; repeat it after a delay.
    pub fn refresh_later(&mut self, now: Timestamp) {
        self.refresh_at = Some(now + self.timeouts.answer);
        self.is_refreshing = false;
    }

    /// Whether the connection seems to be broken: several attempts had no answer.
    pub fn needs_reconnect(&self) -> bool {
        self.pending
            .as_ref()
            .is_some_and(|pending| pending.attempts >= ATTEMPTS_BEFORE_RECONNECT)
    }

    /// After a reconnect: sends the pending command again at once and requests the current offer
    /// and trip.
    pub fn connected(&mut self, now: Timestamp) {
        self.refresh_at = Some(now);
        if let Some(pending) = &mut self.pending {
            pending.send_at = now;
            pending.attempts = 0;
        }
    }

    /// The command to send now, with its idempotency key. A command without an answer is returned
    /// again after a delay.
    pub fn step(&mut self, now: Timestamp) -> Option<(Uuid, &Command)> {
        if let Some(reply) = self.suggestion_replies.pop_front() {
            let (request_id, command) = self.sent_reply.insert(reply);
            return Some((*request_id, &*command));
        }
        if now < self.paused_until {
            return None;
        }
        if self.pending.is_none() {
            let command = self.next_command(now)?;
            self.send(command, now);
        }
        let pending = self
            .pending
            .as_mut()
            .filter(|pending| pending.send_at <= now)?;
        pending.attempts += 1;
        pending.send_at = now + self.timeouts.answer;
        Some((pending.request_id, &pending.command))
    }

    /// The next command, if one is due. Also makes the changes that need no command.
    fn next_command(&mut self, now: Timestamp) -> Option<Command> {
        match &mut self.phase {
            Phase::Idle => None,
            Phase::Repositioning { drive } => {
                if now >= drive.ends() {
                    self.finish_repositioning(now);
                }
                None
            }
            Phase::Considering { until, .. } if now < *until => None,
            Phase::Considering { offer, answer, .. } => {
                let trip = offer.trip;
                let epoch = offer.epoch;
                match answer {
                    OfferAnswer::Accept => Some(Command::Accept { trip, epoch }),
                    OfferAnswer::Decline => Some(Command::Decline { trip, epoch }),
                    OfferAnswer::Ignore => {
                        self.become_idle();
                        None
                    }
                }
            }
            Phase::EnRoute { drive, .. } if now < drive.ends() => None,
            Phase::EnRoute { active, .. } if self.refusals >= REFUSALS_MAX => {
                Some(Command::Release { trip: active.trip })
            }
            Phase::EnRoute { active, .. } => Some(Command::Arrive {
                trip: active.trip,
                at: active.pickup.into(),
            }),
            Phase::Waiting { until, .. } if now < *until => None,
            Phase::Waiting {
                active,
                rider_checks,
                ..
            } if *rider_checks >= RIDER_CHECKS_MAX || self.refusals >= REFUSALS_MAX => {
                Some(Command::Release { trip: active.trip })
            }
            Phase::Waiting {
                active,
                until,
                rider_checks,
            } => match self.environment.pickup_details(active.trip) {
                Some(details) if *rider_checks == 0 && details.late > TimeDelta::zero() => {
                    *until = now + details.late;
                    *rider_checks = 1;
                    None
                }
                None if active.no_show_at.is_some_and(|at| at <= now) => {
                    Some(Command::NoShow { trip: active.trip })
                }
                Some(details) => Some(Command::Start {
                    trip: active.trip,
                    code: details.code,
                }),
                None => {
                    *until = now + RIDER_CHECK_INTERVAL;
                    *rider_checks += 1;
                    None
                }
            },
            Phase::OnTrip { drive, .. } if now < drive.ends() => None,
            Phase::OnTrip { active, .. } => Some(Command::Complete {
                trip: active.trip,
                at: active.dropoff.into(),
                metered: active.metered.clone(),
                paid_with: active.paid_with,
            }),
        }
    }

    fn send(&mut self, command: Command, now: Timestamp) {
        match &command {
            Command::Accept { .. } => self.environment.record(DriverEvent::Accepted),
            Command::Decline { .. } => self.environment.record(DriverEvent::Declined),
            Command::Release { .. } => self.environment.record(DriverEvent::Released),
            Command::NoShow { .. } => self.environment.record(DriverEvent::RiderNoShow),
            Command::Arrive { .. }
            | Command::Start { .. }
            | Command::Complete { .. }
            | Command::Follow { .. }
            | Command::Dismiss { .. } => {}
        }
        let request_id = self.environment.key(self.keys);
        self.keys += 1;
        self.pending = Some(PendingCommand {
            request_id,
            command,
            send_at: now,
            attempts: 0,
            failures: 0,
        });
    }

    fn retry_delay(&self, nth: u32) -> TimeDelta {
        (self.timeouts.retry_delay * (1 << nth.min(10))).min(self.timeouts.answer)
    }
}
