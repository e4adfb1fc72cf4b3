//! Decides which command changes an existing trip in which state, and why a command is refused.
//! [`super::request`] creates a trip.
//!
//! Each accepted command gives exactly one event. A finished trip never changes (I3). If two
//! commands compete, the refusal of the losing one names what happened instead (I5). Only its
//! completion or an operator ends a ride with the rider in the car, unless it is in doubt.
//!
//! The caller passes the time and saves the event. This module sees one trip only: the database
//! checks whether a rider or driver has another one (I1).
//!
//! [`decide`] is the source of the transitions. Tests compare the database's table of them, and the
//! diagram in README.md.

use hexcab_cities::absence;
use hexcab_types::Timestamp;

use super::{
    Arrival, Booking, Canceller, Command, Event, Refusal, Ride, Rules, State, Submission, Trip,
    booked::{booking, call, new_time, overdue, schedule, unconfirmed},
    cancellation, destination, doubt, edit, evidence, offer,
    order::search,
    reassignment::{assignment, exchange, handover, release},
    ride, stops, unfinished, unrecorded, waiting,
};

/// Decides what the command does to the trip at this time.
///
/// # Errors
/// Returns the reason if the command is refused.
pub fn decide<'a>(
    trip: &Trip,
    submission: impl Into<Submission<&'a Command>>,
    rules: &Rules,
    now: Timestamp,
) -> Result<Event, Refusal> {
    let submission = submission.into();
    let at = submission.decision_time(trip, now);
    if let Some((driver, code)) = unrecorded::start_from_dead_spot(trip, submission, now) {
        return unrecorded::start(trip, driver, code, rules, at);
    }
    let event = decide_by_state(trip, submission.command, rules, at)?;
    let event = doubt::restrain(trip, submission.command, event, at);
    match submission.evidence {
        Some(evidence) => evidence::weigh(trip, event, evidence, rules, at),
        None => Ok(event),
    }
}

fn decide_by_state(
    trip: &Trip,
    command: &Command,
    rules: &Rules,
    now: Timestamp,
) -> Result<Event, Refusal> {
    use Command::{
        Accept, Activate, Arrive, Assign, Call, Cancel, ChangeDestination, CloseRide, Complete,
        ConfirmPromise, Decline, Edit, EndPromise, Exchange, ExpireOffer, ExpireRequest,
        ForceComplete, ForceEnd, ForceStart, GiveUpCall, HandOver, KeepDriver, LeaveStop, Move,
        NoShow, NoteOverdue, NoteRestore, NoteUnconfirmedHold, Offer, OrderAgain, PayInCar,
        PickupTimeout, Promise, ReachStop, Reassign, Release, ReleaseAbsent, Remind, Replace,
        Settle, Start, Withdraw,
    };
    use State::{
        Arrived, Cancelled, Completed, EnRoute, Expired, InProgress, Offered, Requested, Scheduled,
    };

    // This check comes first, so that another rider does not learn the state of the trip.
    if command
        .rider()
        .is_some_and(|rider| rider != trip.order.rider)
    {
        return Err(Refusal::NotYourTrip);
    }
    match (&trip.state, command) {
        (
            Requested | Offered(_),
            Start {
                driver,
                code: Some(code),
            },
        ) if trip.was_taken_from(*driver) => unrecorded::start(trip, *driver, code, rules, now),
        (
            Scheduled(_) | Requested | Offered(_) | EnRoute(_) | Arrived(_) | InProgress(_),
            Settle(entered),
        ) => unrecorded::settle(trip, entered, rules, now),
        (
            Scheduled(_) | Requested | Offered(_) | EnRoute(_) | Arrived(_) | InProgress(_),
            Cancel(Canceller::PaymentDeclined) | NoteUnconfirmedHold,
        ) if unconfirmed::has_edited_payment(trip) => {
            unconfirmed::decline_edited_card(trip, rules, now)
        }

        (Scheduled(booked), Activate) => schedule::activate(trip, booked, rules, now),
        (Scheduled(booked), Remind) => booking::remind(trip, booked, now),
        (Scheduled(booked), Promise(new)) => booking::promise(trip, booked, new, now),
        (Scheduled(booked), ConfirmPromise { driver }) => booking::confirm(booked, *driver),
        (Scheduled(booked), EndPromise { driver, by }) => {
            booking::end_promise(trip, booked, *driver, by, now)
        }
        (Scheduled(booked), Move(new)) => new_time::move_to(trip, booked, new, rules, now),
        (Requested | Offered(_), Move(new)) => {
            new_time::move_to(trip, &Booking::default(), new, rules, now)
        }
        (Scheduled(_), Call(_)) => call::begin(trip, rules, now),
        (Scheduled(_), GiveUpCall) => call::give_up(trip, now),
        (Scheduled(_), Offer(_) | Assign(_) | ExpireRequest | Exchange(_)) => {
            Err(Refusal::TripScheduled)
        }
        (
            Requested | Offered(_) | EnRoute(_) | Arrived(_) | InProgress(_),
            Activate
            | Remind
            | Promise(_)
            | ConfirmPromise { .. }
            | EndPromise { .. }
            | Call(_)
            | GiveUpCall,
        )
        | (EnRoute(_) | Arrived(_) | InProgress(_), Move(_)) => Err(Refusal::NotScheduled),

        (
            Scheduled(_) | Requested | EnRoute(_) | Arrived(_) | InProgress(_),
            HandOver(acceptor),
        ) => handover::accept(trip, acceptor, rules, now),
        (Requested, Offer(offer)) => offer::make(trip, offer, rules, now),
        (Requested, Assign(chosen)) => assignment::offer(trip, chosen, rules, now),
        (Requested, Exchange(takeover)) => exchange::assign_waiting(trip, takeover, rules, now),
        (Scheduled(_) | Requested, Accept(answer) | Decline(answer)) => {
            Err(offer::refusal_after_end(trip, answer))
        }
        (Scheduled(_) | Requested, ExpireOffer { .. } | Withdraw { .. }) => {
            Err(Refusal::NoOpenOffer)
        }
        (Requested, ExpireRequest) => search::expire(trip, now),
        (
            Scheduled(_) | Requested,
            Arrive { driver, .. }
            | Start { driver, .. }
            | Complete { driver, .. }
            | NoShow { driver }
            | Release { driver },
        ) => Err(release::refusal_without_trip(trip, *driver)),

        (Offered(_), Offer(_) | Assign(_) | ExpireRequest | Exchange(_) | HandOver(_)) => {
            Err(Refusal::OfferPending)
        }
        (Offered(open), Withdraw { operator }) => Ok(assignment::withdraw(open, *operator)),
        (Offered(open), Accept(answer)) => offer::accept(trip, open, answer, rules, now),
        (Offered(open), Decline(answer)) => offer::decline(trip, open, answer),
        (Offered(open), ExpireOffer { offer_number }) => offer::expire(open, *offer_number, now),
        (
            Offered(open),
            Arrive { driver, .. }
            | Start { driver, .. }
            | Complete { driver, .. }
            | NoShow { driver }
            | Release { driver },
        ) => Err(offer::refusal_before_acceptance(trip, open, *driver)),
        (
            Scheduled(_) | Requested | Offered(_),
            PickupTimeout { .. }
            | ReleaseAbsent { .. }
            | Reassign { .. }
            | ForceComplete { .. }
            | OrderAgain
            | CloseRide
            | ForceStart(_)
            | KeepDriver { .. }
            | ChangeDestination(_),
        ) => Err(Refusal::NoDriver),

        (EnRoute(_) | Arrived(_) | InProgress(_), KeepDriver { driver, operator }) => {
            exchange::keep(trip, *driver, *operator)
        }
        (
            EnRoute(acceptance)
            | Arrived(Arrival { acceptance, .. })
            | InProgress(Ride {
                arrival: Arrival { acceptance, .. },
                ..
            }),
            ChangeDestination(new),
        ) => destination::change(trip, acceptance, new, rules, now),

        (
            EnRoute(acceptance),
            Arrive {
                driver,
                position,
                accuracy_m,
            },
        ) => ride::arrive(
            trip,
            acceptance,
            *driver,
            *position,
            *accuracy_m,
            rules,
            now,
        ),
        (EnRoute(acceptance), Start { driver, code }) => {
            ride::start_on_the_way(trip, acceptance, *driver, code.as_ref(), rules, now)
        }
        (EnRoute(acceptance), ForceStart(by)) => {
            let arrival = waiting::arrival(trip, acceptance, rules, now);
            ride::started(trip, &arrival, Some(by), rules, now)
        }
        (EnRoute(acceptance), Exchange(takeover)) => {
            exchange::hand_over(trip, acceptance, takeover, rules, now)
        }
        (EnRoute(acceptance), NoShow { driver }) => Err(ride::refusal_for(
            trip,
            acceptance,
            *driver,
            Refusal::NotArrived,
        )),
        (EnRoute(acceptance), Complete { driver, .. }) => Err(ride::refusal_for(
            trip,
            acceptance,
            *driver,
            Refusal::NotStarted,
        )),
        (EnRoute(acceptance), Release { driver }) => {
            release::give_back(trip, acceptance, *driver, rules, now)
        }
        (EnRoute(acceptance), PickupTimeout { offer_number }) => release::pickup_timeout(
            trip,
            acceptance,
            *offer_number,
            acceptance.state_deadline,
            rules,
            now,
        ),
        (EnRoute(acceptance), ReleaseAbsent { offer_number }) => {
            let until = acceptance.at + absence::ASK_AFTER;
            release::pickup_timeout(trip, acceptance, *offer_number, until, rules, now)
        }
        (EnRoute(acceptance), Reassign { operator, note }) => Ok(release::reassign(
            trip, acceptance, *operator, note, rules, now,
        )),

        (Arrived(arrival), Arrive { driver, .. }) => Err(ride::refusal_for(
            trip,
            &arrival.acceptance,
            *driver,
            Refusal::AlreadyArrived,
        )),
        (Arrived(arrival), Start { driver, code }) => {
            ride::start(trip, arrival, *driver, code.as_ref(), rules, now)
        }
        (Arrived(arrival), ForceStart(by)) => ride::started(trip, arrival, Some(by), rules, now),
        (Arrived(arrival), NoShow { driver }) => {
            release::check_driver(trip, &arrival.acceptance, *driver)?;
            waiting::no_show(trip, arrival, rules, now)
        }
        (Arrived(arrival), Complete { driver, .. }) => Err(ride::refusal_for(
            trip,
            &arrival.acceptance,
            *driver,
            Refusal::NotStarted,
        )),
        (Arrived(arrival), Release { driver }) => {
            release::give_back(trip, &arrival.acceptance, *driver, rules, now)
        }
        (Arrived(arrival), PickupTimeout { offer_number }) => {
            let until = waiting::arrival_deadline(arrival.no_show_from, rules);
            release::pickup_timeout(trip, &arrival.acceptance, *offer_number, until, rules, now)
        }
        (Arrived(_), Exchange(_) | ReleaseAbsent { .. }) => Err(Refusal::AlreadyArrived),
        (EnRoute(_) | Arrived(_), ForceComplete { .. } | OrderAgain | CloseRide) => {
            Err(Refusal::NotStarted)
        }
        (Arrived(arrival), Reassign { operator, note }) => Ok(release::reassign(
            trip,
            &arrival.acceptance,
            *operator,
            note,
            rules,
            now,
        )),

        (InProgress(ride), Complete { driver, settlement }) => {
            ride::complete(trip, ride, *driver, settlement, rules)
        }
        (
            InProgress(ride),
            ForceComplete {
                operator,
                note,
                settlement,
            },
        ) => unfinished::by_operator(trip, ride, *operator, note, settlement, rules),
        (InProgress(ride), ReachStop { driver, index }) => {
            stops::reach(trip, ride, *driver, *index, now)
        }
        (
            InProgress(ride),
            LeaveStop {
                driver,
                index,
                last_seen,
            },
        ) => stops::leave(trip, ride, *driver, *index, now.min(*last_seen), rules),
        (
            Scheduled(_) | Requested | Offered(_) | EnRoute(_) | Arrived(_),
            ReachStop { .. } | LeaveStop { .. },
        ) => Err(Refusal::NotStarted),
        (InProgress(ride), OrderAgain) => unfinished::by_next_order(trip, ride, rules, now),
        (InProgress(ride), CloseRide) => unfinished::by_deadline(trip, ride, rules, now),
        (
            InProgress(ride),
            Arrive { driver, .. } | Start { driver, .. } | NoShow { driver } | Release { driver },
        ) => Err(ride::refusal_for(
            trip,
            &ride.arrival.acceptance,
            *driver,
            Refusal::TripStarted,
        )),
        (
            InProgress(_),
            Cancel(_)
            | PickupTimeout { .. }
            | ReleaseAbsent { .. }
            | Reassign { .. }
            | Exchange(_)
            | ForceStart(_)
            | Edit(_)
            | Replace { .. }
            | NoteOverdue,
        ) => Err(Refusal::TripStarted),

        (
            EnRoute(_) | Arrived(_) | InProgress(_),
            Offer(_) | Assign(_) | ExpireOffer { .. } | ExpireRequest | Withdraw { .. },
        ) => Err(Refusal::TripTaken),
        (EnRoute(acceptance), Accept(answer) | Decline(answer)) => {
            Err(offer::refusal_after_acceptance(trip, acceptance, answer))
        }
        (Arrived(arrival), Accept(answer) | Decline(answer)) => Err(
            offer::refusal_after_acceptance(trip, &arrival.acceptance, answer),
        ),
        (InProgress(ride), Accept(answer) | Decline(answer)) => Err(
            offer::refusal_after_acceptance(trip, &ride.arrival.acceptance, answer),
        ),

        (Scheduled(_) | Requested | Offered(_) | EnRoute(_) | Arrived(_), Edit(changes)) => {
            edit::apply(trip, changes, rules, now)
        }
        (
            Scheduled(_) | Requested | Offered(_) | EnRoute(_) | Arrived(_),
            Replace {
                operator,
                replacement,
            },
        ) => Ok(cancellation::replaced(trip, *operator, *replacement)),
        (Scheduled(_) | Requested | Offered(_) | EnRoute(_) | Arrived(_), NoteOverdue) => {
            overdue::note(trip, now)
        }
        (Scheduled(_) | Requested | Offered(_) | EnRoute(_) | Arrived(_), Cancel(canceller)) => {
            cancellation::cancel(trip, *canceller, rules, now)
        }
        (
            Scheduled(_) | Requested | Offered(_) | EnRoute(_) | Arrived(_) | InProgress(_),
            ForceEnd { operator, note },
        ) => Ok(cancellation::by_operator(trip, *operator, note)),
        (
            Scheduled(_) | Requested | Offered(_) | EnRoute(_) | Arrived(_) | InProgress(_),
            NoteUnconfirmedHold,
        ) => unconfirmed::note(trip, rules, now),
        (
            Scheduled(_) | Requested | Offered(_) | EnRoute(_) | Arrived(_) | InProgress(_),
            NoteRestore,
        ) => Ok(doubt::note(trip, rules, now)),
        (
            Scheduled(_) | Requested | Offered(_) | EnRoute(_) | Arrived(_) | InProgress(_),
            PayInCar { operator, method },
        ) => unconfirmed::pay_in_car(trip, *operator, *method, rules),

        (
            Completed { .. } | Cancelled { .. } | Expired { .. },
            Activate
            | Remind
            | Promise(_)
            | ConfirmPromise { .. }
            | EndPromise { .. }
            | Move(_)
            | Call(_)
            | GiveUpCall
            | KeepDriver { .. }
            | ChangeDestination(_)
            | ForceStart(_)
            | Offer(_)
            | Accept(_)
            | Decline(_)
            | ExpireOffer { .. }
            | ExpireRequest
            | PickupTimeout { .. }
            | ReleaseAbsent { .. }
            | Arrive { .. }
            | Start { .. }
            | Complete { .. }
            | ForceComplete { .. }
            | OrderAgain
            | CloseRide
            | NoShow { .. }
            | Cancel(_)
            | Exchange(_)
            | Release { .. }
            | Reassign { .. }
            | Withdraw { .. }
            | Assign(_)
            | HandOver(_)
            | NoteUnconfirmedHold
            | PayInCar { .. }
            | Edit(_)
            | Replace { .. }
            | NoteOverdue
            | NoteRestore
            | Settle(_)
            | ReachStop { .. }
            | LeaveStop { .. }
            | ForceEnd { .. },
        ) => Err(refusal_after_end(&trip.state)),
    }
}

/// The refusal for a trip that has ended. Only terminal states reach this function.
fn refusal_after_end(state: &State) -> Refusal {
    match state {
        State::Completed { .. } => Refusal::TripCompleted,
        State::Expired { .. } => Refusal::TripExpired,
        State::Cancelled { .. }
        | State::Scheduled(_)
        | State::Requested
        | State::Offered(_)
        | State::EnRoute(_)
        | State::Arrived(_)
        | State::InProgress(_) => Refusal::TripCancelled,
    }
}
