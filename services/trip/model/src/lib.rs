//! Checks the protocol of offers and exchanges exhaustively with a model checker. Riders, drivers,
//! dispatch, the sweeper and an operator change the same trips, by the `decide`, `apply`,
//! `exchange` and `deadline` of the service.
//!
//! - `protocol` is the model: which messages can arrive when. Any message can be lost, repeated or
//!   late, and any sender can crash.
//! - `messages` has the messages, and when each sender can send them.
//! - `plan` has the exchanges that dispatch can request.
//! - `row` executes commands like the service, or with one of its possible mistakes.
//! - `monitor` checks the invariants from events and answers alone.
//!
//! The checker visits every reachable state. The number of states is limited only by these bounds,
//! each of which covers what the others leave out:
//!
//! | bounds | trips | drivers | offers of a trip | exchanges | crashes | late messages | operator |
//! |---|---|---|---|---|---|---|---|
//! | `ONE_TRIP` | 1 | 2 | 2 | none | yes | yes | yes |
//! | `THREE_DRIVERS` | 1 | 3 | 2 | none | no | yes | yes |
//! | `ONE_DRIVER` | 2 | 1 | 1 | none | no | yes | yes |
//! | `TWO_TRIPS` | 2 | 2 | 1 | none | no | no | no |
//! | `TAKEOVERS` | 1 | 3 | 2 | 2 | no | yes | no |
//! | `EXCHANGES` | 2 | 2 | 1 | 1 | no | yes | no |
//! | `EDIT` | 1 | 2 | 2 | none | no | yes | edits once |
//!
//! With two offers, a driver can miss one and get another, and an answer to the first can arrive
//! during the second. Each test prints its number of states.
//!
//! In each state I1, I3, I4, I5 and I8 hold, exchanges are atomic, and the clock and the sweeper
//! alone can end each trip. Versions only grow and their number is finite. So every trip ends if
//! the clock advances and the sweeper keeps running (I9).
//!
//! Further tests add a mistake to the service and expect the checker to find it. The model runs no
//! SQL; tests/it/random_histories.rs compares Postgres with the same rules.

#![cfg(test)]
#![allow(clippy::unwrap_used, reason = "tests and their helpers")]

mod messages;
mod monitor;
mod plan;
mod protocol;
mod row;

/// The rules of the service. They are compiled here again, because the checker calls them some
/// hundred million times, and only this crate is optimised in tests.
#[path = "../../src"]
#[allow(dead_code, unused_imports, reason = "the model does not use all rules")]
mod service {
    pub mod domain;
}

use std::collections::BTreeSet;

use protocol::{Bounds, Protocol};
use row::Mistake;
use service::domain;
use stateright::{Checker as _, HasDiscoveries, Model as _};

/// The checker copies a state for each step, and spends a third of its time in glibc's allocator.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

const ONE_TRIP: Bounds = Bounds {
    trips: 1,
    drivers: 2,
    offers: 2,
    crashes: true,
    late: true,
    operator: true,
    edit: false,
    exchanges: 0,
};

const THREE_DRIVERS: Bounds = Bounds {
    drivers: 3,
    crashes: false,
    ..ONE_TRIP
};

const ONE_DRIVER: Bounds = Bounds {
    trips: 2,
    drivers: 1,
    offers: 1,
    crashes: false,
    ..ONE_TRIP
};

const TWO_TRIPS: Bounds = Bounds {
    trips: 2,
    offers: 1,
    crashes: false,
    late: false,
    operator: false,
    ..ONE_TRIP
};

/// Drivers without a trip take over another driver's trip.
const TAKEOVERS: Bounds = Bounds {
    drivers: 3,
    crashes: false,
    operator: false,
    exchanges: 2,
    ..ONE_TRIP
};

/// Two trips whose drivers can swap. Only an exchange gives a trip to a second driver.
const EXCHANGES: Bounds = Bounds {
    late: true,
    exchanges: 1,
    ..TWO_TRIPS
};

/// An edit that keeps the driver or takes the trip from them, and can arrive at any later time.
const EDIT: Bounds = Bounds {
    crashes: false,
    operator: false,
    edit: true,
    ..ONE_TRIP
};

struct CheckResult {
    broken: BTreeSet<&'static str>,
    answers: BTreeSet<(&'static str, &'static str)>,
}

/// Visits all states, or stops when these violations are found.
fn check(bounds: Bounds, mistake: Mistake, until: HasDiscoveries) -> CheckResult {
    let checker = Protocol::new(bounds, mistake)
        .checker()
        .finish_when(until)
        .spawn_bfs()
        .join();
    let paths = checker.discoveries();
    for (name, path) in &paths {
        println!("{mistake:?} breaks {name}:");
        for action in path.clone().into_actions() {
            println!("    {action:?}");
        }
    }
    let answers = checker.model().answers();
    println!(
        "{bounds:?}, {mistake:?}: {} unique states, {} steps deep, {} answers",
        checker.unique_state_count(),
        checker.max_depth(),
        answers.len()
    );
    CheckResult {
        broken: paths.into_keys().collect(),
        answers,
    }
}

/// Checks that no invariant is violated in any state, and that these answers occurred.
fn holds(bounds: Bounds, given: &[(&'static str, &'static str)]) {
    let checked = check(bounds, Mistake::None, HasDiscoveries::All);
    assert_eq!(checked.broken, BTreeSet::new());
    // A check in which a command never occurs would prove nothing.
    let given = BTreeSet::from_iter(given.iter().copied());
    let missing: Vec<_> = given.difference(&checked.answers).collect();
    assert!(missing.is_empty(), "never answered: {missing:?}");
}

#[test]
fn the_invariants_hold_for_every_order_of_messages_and_crashes() {
    // Acceptances succeed, and fail for every possible reason.
    holds(
        ONE_TRIP,
        &[
            ("accept", "OfferAccepted"),
            ("accept", "OFFER_DECLINED"),
            ("accept", "OFFER_EXPIRED"),
            ("accept", "OFFER_SUPERSEDED"),
            ("accept", "OFFER_TAKEN"),
            ("accept", "TRIP_CANCELLED"),
            ("accept", "TRIP_COMPLETED"),
            ("accept", "TRIP_EXPIRED"),
            ("accept", "TRIP_RELEASED"),
            ("accept", "TRIP_STALLED"),
            ("accept", "TRIP_REASSIGNED"),
            ("decline", "OfferDeclined"),
            ("decline", "OFFER_TAKEN"),
            ("offer", "OfferMade"),
            ("offer", "TRIP_CHANGED"),
            ("offer", "DRIVER_EXCLUDED"),
            ("expire offer", "OfferExpired"),
            ("expire offer", "OFFER_SUPERSEDED"),
            ("expire offer", "TRIP_TAKEN"),
            ("expire request", "TripExpired"),
            ("pickup timeout", "TripReleased"),
            ("pickup timeout", "OFFER_SUPERSEDED"),
            ("pickup timeout", "NOT_STALLED"),
            ("arrive", "DriverArrived"),
            ("arrive", "TRIP_STALLED"),
            ("arrive", "TRIP_REASSIGNED"),
            ("start", "TripStarted"),
            ("start", "TRIP_CANCELLED"),
            ("complete", "TripCompleted"),
            ("complete unpaid", "TripCompleted"),
            ("complete unpaid", "TRIP_COMPLETED"),
            ("close ride", "TripCompleted"),
            ("report no-show", "TripCancelled"),
            ("report no-show", "TRIP_STARTED"),
            ("release", "TripReleased"),
            ("release", "TRIP_STARTED"),
            ("reassign", "TripReleased"),
            ("reassign", "NO_DRIVER"),
            ("reassign", "TRIP_STARTED"),
            ("settle", "TripCompleted"),
            ("settle", "NO_DRIVER"),
            ("settle", "TRIP_CANCELLED"),
            ("cancel", "TripCancelled"),
            ("cancel", "TRIP_EXPIRED"),
            ("cancel", "TRIP_STARTED"),
        ],
    );
}

#[test]
fn the_invariants_hold_with_three_drivers() {
    holds(
        THREE_DRIVERS,
        &[
            ("accept", "OfferAccepted"),
            ("accept", "OFFER_SUPERSEDED"),
            ("offer", "DRIVER_EXCLUDED"),
        ],
    );
}

#[test]
fn the_invariants_hold_with_two_trips_and_one_driver() {
    holds(
        ONE_DRIVER,
        &[("offer", "DRIVER_BUSY"), ("accept", "TRIP_REASSIGNED")],
    );
}

#[test]
fn the_invariants_hold_with_two_trips_and_two_drivers() {
    holds(
        TWO_TRIPS,
        &[("offer", "DRIVER_BUSY"), ("accept", "OfferAccepted")],
    );
}

#[test]
fn the_invariants_hold_with_takeovers() {
    holds(
        TAKEOVERS,
        &[
            ("take over", "TripExchanged"),
            ("take over", "EXCHANGE_STALE"),
            ("take over", "EXCHANGE_TOO_LATE"),
            ("take over", "DRIVER_EXCLUDED"),
            ("take over", "OFFER_PENDING"),
            ("take over", "ALREADY_ARRIVED"),
            ("take over", "TRIP_STARTED"),
            ("take over", "TRIP_CANCELLED"),
            ("take over", "TRIP_COMPLETED"),
            ("take over", "TRIP_EXPIRED"),
            ("accept", "OFFER_SUPERSEDED"),
            ("accept", "TRIP_EXCHANGED"),
            ("decline", "TRIP_EXCHANGED"),
            ("arrive", "DriverArrived"),
            ("arrive", "TRIP_EXCHANGED"),
            ("release", "TRIP_EXCHANGED"),
            ("complete", "TripCompleted"),
        ],
    );
}

#[test]
fn the_invariants_hold_with_exchanges() {
    holds(
        EXCHANGES,
        &[
            ("swap", "TripExchanged"),
            ("swap", "EXCHANGE_STALE"),
            ("swap", "EXCHANGE_TOO_LATE"),
            ("swap", "TRIP_CANCELLED"),
            ("take over and go on", "TripExchanged"),
            ("take over and go on", "EXCHANGE_STALE"),
            ("take over and go on", "OFFER_PENDING"),
            ("take over and go on", "SEARCH_ENDED"),
            ("take over", "TripExchanged"),
            ("take over", "DRIVER_BUSY"),
            ("arrive", "TRIP_EXCHANGED"),
            ("release", "TRIP_EXCHANGED"),
            ("offer", "DRIVER_BUSY"),
        ],
    );
}

/// Checks that this mistake violates this invariant.
fn finds(bounds: Bounds, mistake: Mistake, property: &'static str) {
    let it = BTreeSet::from([property]);
    let checked = check(bounds, mistake, HasDiscoveries::AllOf(it));
    assert!(checked.broken.contains(property), "{:?}", checked.broken);
}

#[test]
fn the_model_finds_an_acceptance_of_any_open_offer() {
    finds(ONE_TRIP, Mistake::AcceptsAnyOffer, monitor::I4);
}

#[test]
fn the_model_finds_an_acceptance_without_its_offer_number() {
    finds(ONE_TRIP, Mistake::AcceptsWithoutOfferNumber, monitor::I4);
}

#[test]
fn the_model_finds_an_expiry_of_any_open_offer() {
    finds(ONE_TRIP, Mistake::ExpiresAnyOffer, monitor::I5);
}

#[test]
fn the_model_finds_an_expiry_without_a_version() {
    finds(ONE_TRIP, Mistake::SweepsWithoutVersion, monitor::I3);
}

#[test]
fn the_model_finds_a_pickup_timeout_for_another_driver() {
    finds(ONE_TRIP, Mistake::TimesOutAnyDriver, monitor::I5);
}

#[test]
fn the_model_finds_an_offer_to_an_excluded_driver() {
    finds(ONE_TRIP, Mistake::IgnoresExclusions, monitor::I8);
}

#[test]
fn the_model_finds_a_sweeper_that_never_runs() {
    finds(ONE_TRIP, Mistake::NeverSweeps, monitor::I9);
}

#[test]
fn the_model_finds_a_missing_index_of_engaged_drivers() {
    finds(TWO_TRIPS, Mistake::NoDriverIndex, monitor::I1);
}

#[test]
fn the_model_finds_an_exchange_without_versions() {
    finds(EXCHANGES, Mistake::ExchangesWithoutVersions, monitor::I3);
}

#[test]
fn the_model_finds_an_exchange_without_a_new_offer_number() {
    finds(
        TAKEOVERS,
        Mistake::ExchangesWithoutNewOfferNumber,
        monitor::I5,
    );
}

#[test]
fn the_model_finds_an_exchange_near_the_pickup() {
    finds(TAKEOVERS, Mistake::ExchangesNearThePickup, monitor::I5);
}

#[test]
fn the_model_finds_an_offer_to_a_driver_who_lost_the_trip() {
    finds(TAKEOVERS, Mistake::IgnoresExchangeExclusions, monitor::I8);
}

#[test]
fn the_model_finds_a_partial_exchange() {
    finds(EXCHANGES, Mistake::SavesPartialExchange, monitor::ATOMIC);
}

#[test]
fn the_model_finds_an_arrival_of_a_former_driver() {
    finds(EXCHANGES, Mistake::AcceptsArrivalOfAnyDriver, monitor::I5);
}

#[test]
fn the_invariants_hold_whenever_an_edit_arrives() {
    holds(
        EDIT,
        &[
            ("edit", "TripEdited"),
            ("edit", "TRIP_CHANGED"),
            ("edit", "TRIP_STARTED"),
            ("accept", "NO_OPEN_OFFER"),
        ],
    );
}

#[test]
fn the_model_finds_an_edit_without_a_version() {
    finds(EDIT, Mistake::EditsWithoutVersion, monitor::I3);
}
