//! Every command, and the expected answer of every state to it. The answers are written by hand, so
//! that a mistake in `decide` fails a test.

use chrono::TimeDelta;
use hexcab_trip::domain::{
    Acceptor, Actor, Canceller, Command, Finding, NewOffer, NewPromise, OfferRef, PaymentMethod,
    PromiseEnd, RiderReason, Settlement, StartCode, Submission, Trip, decide,
};
use hexcab_types::{BasisPoints, DriverId, RiderId, id::FleetId};
use uuid::Uuid;

use crate::{fixture::*, in_memory::engaged_driver};

pub struct CommandData<'a> {
    pub trip: &'a Trip,
    /// The version of the trip that dispatch has seen.
    pub version: i64,
    pub driver: DriverId,
    pub rider: RiderId,
    pub offer_number: i32,
    pub code: StartCode,
    pub eta_s: i32,
}

impl<'a> CommandData<'a> {
    /// The data that fits the trip: its own rider and driver, and its last offer.
    pub fn new(trip: &'a Trip) -> Self {
        Self {
            trip,
            version: trip.version,
            driver: engaged_driver(trip).unwrap_or(driver(1)),
            rider: trip.order.rider,
            offer_number: trip.offer_number.max(1),
            code: trip.order.start_code.clone(),
            eta_s: 240,
        }
    }
}

/// A command, and the expected answer of each state in [`STATES`] at the moment when the state
/// began.
pub struct CommandRow {
    pub command: fn(CommandData<'_>) -> Command,
    answers: [&'static str; 6],
}

/// The states that are not terminal.
pub const STATES: [&str; 6] = [
    "SCHEDULED",
    "REQUESTED",
    "OFFERED",
    "EN_ROUTE",
    "ARRIVED",
    "IN_PROGRESS",
];

/// Declares [`COMMANDS`]. It does not compile while the pattern of a command is missing.
macro_rules! commands {
    ($($pattern:pat $(if $guard:expr)?, $command:expr, [$($answer:literal),+];)+) => {
        pub const COMMANDS: &[CommandRow] =
            &[$(CommandRow { command: $command, answers: [$($answer),+] }),+];

        const _: fn(&Command) = |command| {
            use Command::*;
            match command { $($pattern $(if $guard)? => {})+ }
        };
    };
}

#[rustfmt::skip]
commands! {
    // Pattern, command
    //   SCHEDULED           REQUESTED          OFFERED               EN_ROUTE         ARRIVED              IN_PROGRESS
    Activate, |_| Command::Activate,
        ["SCHEDULE_NOT_DUE", "NOT_SCHEDULED",   "NOT_SCHEDULED",      "NOT_SCHEDULED", "NOT_SCHEDULED",     "NOT_SCHEDULED"];
    Remind, |_| Command::Remind,
        ["REMINDER_NOT_DUE", "NOT_SCHEDULED",   "NOT_SCHEDULED",      "NOT_SCHEDULED", "NOT_SCHEDULED",     "NOT_SCHEDULED"];
    Promise(_), |it| Command::Promise(NewPromise { driver: it.driver, given_by: None }),
        ["TripPromised",     "NOT_SCHEDULED",   "NOT_SCHEDULED",      "NOT_SCHEDULED", "NOT_SCHEDULED",     "NOT_SCHEDULED"];
    ConfirmPromise { .. }, |it| Command::ConfirmPromise { driver: it.driver },
        ["NOT_PROMISED",     "NOT_SCHEDULED",   "NOT_SCHEDULED",      "NOT_SCHEDULED", "NOT_SCHEDULED",     "NOT_SCHEDULED"];
    EndPromise { .. }, |it| Command::EndPromise { driver: it.driver, by: PromiseEnd::Withdrawn },
        ["NOT_PROMISED",     "NOT_SCHEDULED",   "NOT_SCHEDULED",      "NOT_SCHEDULED", "NOT_SCHEDULED",     "NOT_SCHEDULED"];
    Move(_), |it| move_by(it.trip, it.rider, 3600),
        ["TripMoved",        "TripMoved",       "TripMoved",          "NOT_SCHEDULED", "NOT_SCHEDULED",     "NOT_SCHEDULED"];
    Call(_), |it| Command::Call(Actor::Rider(it.rider)),
        ["TripActivated",    "NOT_SCHEDULED",   "NOT_SCHEDULED",      "NOT_SCHEDULED", "NOT_SCHEDULED",     "NOT_SCHEDULED"];
    GiveUpCall, |_| Command::GiveUpCall,
        ["NOT_STALLED",      "NOT_SCHEDULED",   "NOT_SCHEDULED",      "NOT_SCHEDULED", "NOT_SCHEDULED",     "NOT_SCHEDULED"];
    Offer(_), |it| Command::Offer(NewOffer { driver: it.driver, version: Some(it.version), decision: Some(Uuid::from_u128(0xdec).into()), pickup_eta_s: it.eta_s, pickup_distance_m: 900 }),
        ["TRIP_SCHEDULED",   "OfferMade",       "OFFER_PENDING",      "TRIP_TAKEN",    "TRIP_TAKEN",        "TRIP_TAKEN"];
    Accept(_), |it| Command::Accept(OfferRef { driver: it.driver, offer_number: it.offer_number }),
        ["NO_OPEN_OFFER",    "NO_OPEN_OFFER",   "OfferAccepted",      "OFFER_TAKEN",   "OFFER_TAKEN",       "OFFER_TAKEN"];
    Decline(_), |it| Command::Decline(OfferRef { driver: it.driver, offer_number: it.offer_number }),
        ["NO_OPEN_OFFER",    "NO_OPEN_OFFER",   "OfferDeclined",      "OFFER_TAKEN",   "OFFER_TAKEN",       "OFFER_TAKEN"];
    ExpireOffer { .. }, |it| Command::ExpireOffer { offer_number: it.offer_number },
        ["NO_OPEN_OFFER",    "NO_OPEN_OFFER",   "OFFER_STILL_OPEN",   "TRIP_TAKEN",    "TRIP_TAKEN",        "TRIP_TAKEN"];
    ExpireRequest, |_| Command::ExpireRequest,
        ["TRIP_SCHEDULED",   "SEARCH_NOT_OVER", "OFFER_PENDING",      "TRIP_TAKEN",    "TRIP_TAKEN",        "TRIP_TAKEN"];
    PickupTimeout { .. }, |it| Command::PickupTimeout { offer_number: it.offer_number },
        ["NO_DRIVER",        "NO_DRIVER",       "NO_DRIVER",          "NOT_STALLED",   "NOT_STALLED",       "TRIP_STARTED"];
    ReleaseAbsent { .. }, |it| Command::ReleaseAbsent { offer_number: it.offer_number },
        ["NO_DRIVER",        "NO_DRIVER",       "NO_DRIVER",          "NOT_STALLED",   "ALREADY_ARRIVED",   "TRIP_STARTED"];
    Arrive { .. }, |it| Command::Arrive { driver: it.driver, position: it.trip.order.pickup, accuracy_m: 0 },
        ["NOT_YOUR_TRIP",    "NOT_YOUR_TRIP",   "OFFER_NOT_ACCEPTED", "DriverArrived", "ALREADY_ARRIVED",   "TRIP_STARTED"];
    Start { .. }, |it| Command::Start { driver: it.driver, code: Some(it.code) },
        ["NOT_YOUR_TRIP",    "NOT_YOUR_TRIP",   "OFFER_NOT_ACCEPTED", "TripStarted",   "TripStarted",       "TRIP_STARTED"];
    ForceStart(_), |_| force_start(),
        ["NO_DRIVER",        "NO_DRIVER",       "NO_DRIVER",          "TripStarted",   "TripStarted",       "TRIP_STARTED"];
    KeepDriver { .. }, |it| Command::KeepDriver { driver: it.driver, operator: operator() },
        ["NO_DRIVER",        "NO_DRIVER",       "NO_DRIVER",          "DriverKept",    "DRIVER_KEEPS_TRIP", "DRIVER_KEEPS_TRIP"];
    ChangeDestination(_), |it| Command::ChangeDestination(Box::new(new_destination(it.trip, Actor::Rider(it.rider)))),
        ["NO_DRIVER",        "NO_DRIVER",       "NO_DRIVER",          "DestinationChanged", "DestinationChanged", "DestinationChanged"];
    Complete { settlement, .. } if !settlement.is_unpaid, |it| complete_ride(it.driver),
        ["NOT_YOUR_TRIP",    "NOT_YOUR_TRIP",   "OFFER_NOT_ACCEPTED", "NOT_STARTED",   "NOT_STARTED",       "TripCompleted"];
    ForceComplete { .. }, |_| force_complete(),
        ["NO_DRIVER",        "NO_DRIVER",       "NO_DRIVER",          "NOT_STARTED",   "NOT_STARTED",       "TripCompleted"];
    Complete { .. }, |it| Command::Complete { driver: it.driver, settlement: Settlement { is_unpaid: true, ..Settlement::default() } },
        ["NOT_YOUR_TRIP",    "NOT_YOUR_TRIP",   "OFFER_NOT_ACCEPTED", "NOT_STARTED",   "NOT_STARTED",       "NOT_PAID_IN_CAR"];
    Settle(settle) if settle.driver.is_none(), |_| Command::Settle(Box::new(settlement(None))),
        ["NO_DRIVER",        "NO_DRIVER",       "NO_DRIVER",          "TripCompleted", "TripCompleted",     "TripCompleted"];
    Settle(_), |it| Command::Settle(Box::new(settlement(Some(it.driver)))),
        ["TripCompleted",    "TripCompleted",   "TripCompleted",      "TripCompleted", "TripCompleted",     "TripCompleted"];
    ReachStop { .. }, |it| Command::ReachStop { driver: it.driver, index: 0 },
        ["NOT_STARTED",      "NOT_STARTED",     "NOT_STARTED",        "NOT_STARTED",   "NOT_STARTED",       "TRIP_CHANGED"];
    LeaveStop { .. }, |it| Command::LeaveStop { driver: it.driver, index: 0, last_seen: start() },
        ["NOT_STARTED",      "NOT_STARTED",     "NOT_STARTED",        "NOT_STARTED",   "NOT_STARTED",       "TRIP_CHANGED"];
    OrderAgain, |_| Command::OrderAgain,
        ["NO_DRIVER",        "NO_DRIVER",       "NO_DRIVER",          "NOT_STARTED",   "NOT_STARTED",       "RIDER_BUSY"];
    CloseRide, |_| Command::CloseRide,
        ["NO_DRIVER",        "NO_DRIVER",       "NO_DRIVER",          "NOT_STARTED",   "NOT_STARTED",       "NOT_STALLED"];
    NoShow { .. }, |it| Command::NoShow { driver: it.driver },
        ["NOT_YOUR_TRIP",    "NOT_YOUR_TRIP",   "OFFER_NOT_ACCEPTED", "NOT_ARRIVED",   "NO_SHOW_TOO_EARLY", "TRIP_STARTED"];
    Cancel(Canceller::Rider { reason: RiderReason::ChangedMind, .. }), |it| cancel(it.rider),
        ["TripCancelled",    "TripCancelled",   "TripCancelled",      "TripCancelled", "TripCancelled",     "TRIP_STARTED"];
    Cancel(Canceller::Rider { reason: RiderReason::WaitedTooLong, .. }), |it| Command::Cancel(Canceller::Rider { rider: it.rider, reason: RiderReason::WaitedTooLong }),
        ["TripCancelled",    "TripCancelled",   "TripCancelled",      "TripCancelled", "TripCancelled",     "TRIP_STARTED"];
    Cancel(Canceller::PaymentDeclined), |_| Command::Cancel(Canceller::PaymentDeclined),
        ["TripCancelled",    "TripCancelled",   "TripCancelled",      "TripCancelled", "TripCancelled",     "TRIP_STARTED"];
    Exchange(_), |it| exchange_to(it.trip, if it.driver == driver(2) { driver(3) } else { driver(2) }),
        ["TRIP_SCHEDULED",   "TripExchanged",   "OFFER_PENDING",      "TripExchanged", "ALREADY_ARRIVED",   "TRIP_STARTED"];
    Release { .. }, |it| Command::Release { driver: it.driver },
        ["NOT_YOUR_TRIP",    "NOT_YOUR_TRIP",   "OFFER_NOT_ACCEPTED", "TripReleased",  "TripReleased",      "TRIP_STARTED"];
    Reassign { .. }, |_| reassign(),
        ["NO_DRIVER",        "NO_DRIVER",       "NO_DRIVER",          "TripReleased",  "TripReleased",      "TRIP_STARTED"];
    Withdraw { .. }, |_| Command::Withdraw { operator: operator() },
        ["NO_OPEN_OFFER",    "NO_OPEN_OFFER",   "OfferExpired",       "TRIP_TAKEN",    "TRIP_TAKEN",        "TRIP_TAKEN"];
    Assign(_), |it| Command::Assign(assignment(it.driver)),
        ["TRIP_SCHEDULED",   "OfferMade",       "OFFER_PENDING",      "TRIP_TAKEN",    "TRIP_TAKEN",        "TRIP_TAKEN"];
    HandOver(_), |_| Command::HandOver(Acceptor { handover: Uuid::from_u128(7).into(), fleet: Some(FleetId::new("acme").unwrap()), commission: BasisPoints(1_000) }),
        ["TripHandedOver",   "TripHandedOver",  "OFFER_PENDING",      "TRIP_TAKEN",    "TRIP_TAKEN",        "TRIP_TAKEN"];
    ForceEnd { .. }, |_| force_end(),
        ["TripCancelled",    "TripCancelled",   "TripCancelled",      "TripCancelled", "TripCancelled",     "TripCancelled"];
    NoteUnconfirmedHold, |_| Command::NoteUnconfirmedHold,
        ["PaymentUnconfirmed", "TripCancelled", "TripCancelled",      "TripCancelled", "TripCancelled",     "TRIP_STARTED"];
    PayInCar { .. }, |_| pay_in_car(PaymentMethod::Cash),
        ["PAYMENT_METHOD_FIXED", "PAYMENT_METHOD_FIXED", "PAYMENT_METHOD_FIXED", "PAYMENT_METHOD_FIXED", "PAYMENT_METHOD_FIXED", "PAYMENT_METHOD_FIXED"];
    Edit(edit) if edit.quote.is_none(), |it| Command::Edit(Box::new(new_note(it.version))),
        ["TripEdited",       "TripEdited",      "TripEdited",         "TripEdited",    "TripEdited",        "TRIP_STARTED"];
    Edit(edit) if edit.waits_for_call.is_none(), |it| Command::Edit(Box::new(far_pickup(it.trip))),
        ["TripEdited",       "TripEdited",      "TripEdited",         "TripEdited",    "TripEdited",        "TRIP_STARTED"];
    Edit(_), |it| Command::Edit(Box::new(postponed(it.trip))),
        ["TripEdited",       "TripEdited",      "TripEdited",         "TripEdited",    "TripEdited",        "TRIP_STARTED"];
    Replace { .. }, |_| Command::Replace { operator: operator(), replacement: Uuid::from_u128(7).into() },
        ["TripCancelled",    "TripCancelled",   "TripCancelled",      "TripCancelled", "TripCancelled",     "TRIP_STARTED"];
    NoteOverdue, |_| Command::NoteOverdue,
        ["NOT_STALLED",      "NOT_STALLED",     "NOT_STALLED",        "NOT_STALLED",   "NOT_STALLED",       "TRIP_STARTED"];
    NoteRestore, |_| Command::NoteRestore,
        ["TripDoubted",      "TripDoubted",     "TripDoubted",        "TripDoubted",   "TripDoubted",       "TripDoubted"];
}

/// The terminal states (I3), and their refusal of every command.
const ENDS: [(&str, &str); 3] = [
    ("COMPLETED", "TRIP_COMPLETED"),
    ("CANCELLED", "TRIP_CANCELLED"),
    ("EXPIRED", "TRIP_EXPIRED"),
];

/// The expected event and state of commands that are only allowed after a deadline or a waiting
/// time.
#[rustfmt::skip]
const LATE: [(&str, &str, &str, &str); 10] = [
    ("SCHEDULED",   "remind",         "PickupReminded", "SCHEDULED"),
    ("SCHEDULED",   "activate",       "TripActivated", "REQUESTED"),
    ("REQUESTED",   "expire request", "TripExpired",   "EXPIRED"),
    ("OFFERED",     "expire offer",   "OfferExpired",  "REQUESTED"),
    ("EN_ROUTE",    "pickup timeout", "TripReleased",  "REQUESTED"),
    ("EN_ROUTE",    "release absent", "TripReleased",  "REQUESTED"),
    ("ARRIVED",     "report no-show", "TripCancelled", "CANCELLED"),
    ("ARRIVED",     "pickup timeout", "TripReleased",  "REQUESTED"),
    ("IN_PROGRESS", "order again",    "TripCompleted", "COMPLETED"),
    ("IN_PROGRESS", "close ride",     "TripCompleted", "COMPLETED"),
];

#[test]
fn every_state_answers_every_command_as_the_table_says() {
    for row in COMMANDS {
        let expected = STATES.into_iter().zip(row.answers).chain(ENDS);
        for (state, answer) in expected {
            let trip = trip_in(state);
            assert_eq!(trip.state.name(), state);
            let command = (row.command)(CommandData::new(&trip));
            let decided = decide(&trip, &command, &rules(), start());
            assert_eq!(event_or_reason(&decided), answer, "{state}: {command:?}");
            let submission = Submission {
                tapped_at: Some(start()),
                ..with_finding(command, Finding::DidNotApproach)
            };
            let decided = decide(&trip, &submission, &rules(), start());
            assert_eq!(event_or_reason(&decided), answer, "{state}: {submission:?}");
        }
    }
}

#[test]
fn commands_with_a_deadline_are_allowed_after_it() {
    let late = start() + TimeDelta::days(1);
    for (state, name, event, next) in LATE {
        let trip = trip_in(state);
        let command = COMMANDS
            .iter()
            .map(|row| (row.command)(CommandData::new(&trip)))
            .find(|command| command.name() == name)
            .unwrap();
        let decided = decide(&trip, &command, &rules(), late);
        assert_eq!(event_or_reason(&decided), event, "{state}");
        assert_eq!(trip.apply(&decided.unwrap(), late).state.name(), next);
    }
}
