//! Finds every transition that `decide` allows. It starts with a requested and a booked trip, and
//! tries every command in every state that it reaches, both when the state begins and long after.
//!
//! `decide` is the source of the transitions. The database has its own table of them, which a test
//! compares. The diagram in README.md is drawn from them (`architecture`).

use std::collections::BTreeSet;

use chrono::TimeDelta;
use hexcab_trip::domain::{Command, ExclusionReason, State, Trip, decide, request};

use crate::{
    commands::{COMMANDS, CommandData},
    fixture::*,
};

/// A transition, in the words of the table `trip_transitions`.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Transition {
    /// The state before the event. It is empty for the first event of a trip.
    pub from: String,
    pub event: String,
    /// Who cancelled the trip, or why an offer ended without a ride. It is empty for other events.
    pub cause: String,
    pub to: String,
}

impl Transition {
    fn new(from: &str, event: &str, cause: &str, to: &str) -> Self {
        let [from, event, cause, to] = [from, event, cause, to].map(str::to_owned);
        Self {
            from,
            event,
            cause,
            to,
        }
    }
}

/// All transitions, in the order in which a ride reaches their states.
pub fn all() -> Vec<Transition> {
    let mut transitions = Vec::new();
    let mut reached = Vec::new();
    for new in [
        booking(rider(1), 3600),
        new_trip(rider(1)),
        waiting_for_call(rider(1), 3600),
        with_stop(new_trip(rider(1))),
    ] {
        let (trip, event) = request(new, &rules(), start()).unwrap();
        transitions.push(Transition::new("", event.kind(), "", trip.state.name()));
        reached.push(trip);
    }
    let mut explored = 0;
    while let Some(trip) = reached.get(explored).cloned() {
        explored += 1;
        // A driver who has lost the trip can still start it.
        let commands = COMMANDS
            .iter()
            .map(|row| (row.command)(CommandData::new(&trip)));
        for command in commands.chain([
            start_ride(driver(1)),
            start_ride(driver(2)),
            offer_to(driver(3)),
            Command::Edit(Box::new(next_corner(&trip))),
        ]) {
            for at in [trip.updated_at, trip.updated_at + TimeDelta::days(1)] {
                let Ok(event) = decide(&trip, &command, &rules(), at) else {
                    continue;
                };
                let after = trip.clone().apply(&event, at);
                let from = trip.state.name();
                let to = after.state.name();
                let transition = Transition::new(from, event.kind(), cause(&trip, &after), to);
                if !transitions.contains(&transition) {
                    transitions.push(transition);
                }
                if reached.iter().all(|known| kind(known) != kind(&after)) {
                    reached.push(after);
                }
            }
        }
    }
    transitions
}

/// The state, and the properties of a trip that allow other commands.
fn kind(trip: &Trip) -> (&'static str, [bool; 8]) {
    let is_promised = matches!(&trip.state, State::Scheduled(booking) if booking.promise.is_some());
    let is_booked = trip.order.activates_at.is_some();
    let properties = [
        is_promised,
        is_booked,
        trip.order.waits_for_call,
        trip.is_payment_unconfirmed,
        trip.is_in_doubt(),
        trip.order.journey.stops.is_empty(),
        decide(
            trip,
            &Command::LeaveStop {
                driver: trip.driver().unwrap_or(driver(1)),
                index: 0,
                last_seen: start(),
            },
            &rules(),
            trip.updated_at,
        )
        .is_ok(),
        trip.excluded
            .iter()
            .any(|it| it.reason == ExclusionReason::PickupTimeout),
    ];
    (trip.state.name(), properties)
}

fn cause(before: &Trip, after: &Trip) -> &'static str {
    if let State::Cancelled { cancellation, .. } = &after.state {
        return cancellation.by.as_str();
    }
    let new = after.excluded.get(before.excluded.len());
    new.map_or("", |exclusion| exclusion.reason.as_str())
}

#[tokio::test]
async fn the_database_has_exactly_the_transitions_of_decide() {
    let store = Store::new().await;
    let rows: Vec<(String, String, String, String)> =
        sqlx::query_as("SELECT from_state, event, cause, to_state FROM trip_transitions")
            .fetch_all(store.pg.pool())
            .await
            .unwrap();
    let in_database: BTreeSet<Transition> = rows
        .iter()
        .map(|(from, event, cause, to)| Transition::new(from, event, cause, to))
        .collect();
    let allowed = BTreeSet::from_iter(all());
    let missing: Vec<_> = allowed.difference(&in_database).collect();
    let obsolete: Vec<_> = in_database.difference(&allowed).collect();
    assert!(
        missing.is_empty() && obsolete.is_empty(),
        "The table trip_transitions differs from src/domain/decide.rs. Add a migration that changes it and replaces \
         trip_edges(), like migrations/0003_every_state_ends.sql. Insert {missing:#?}; delete {obsolete:#?}"
    );
}
