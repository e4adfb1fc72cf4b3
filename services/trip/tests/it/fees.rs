//! Who pays what when a trip ends without a ride. The table in docs/fleet/fees.md is written from these
//! cases, so that the rules stand in one place: `domain/cancellation.rs`.

use std::{fmt::Write as _, path::PathBuf};

use chrono::TimeDelta;
use hexcab_trip::domain::{Canceller, Command, Finding, Submission, Trip, decide};
use hexcab_types::Money;

use crate::fixture::*;

/// The table is between these lines.
const BEGIN: &str = "<!-- written by the tests of services/trip from domain/cancellation.rs -->\n";
const END: &str = "<!-- end of the table -->\n";

/// What happens to a trip, with the time since the rider requested it.
type Step = (i64, Submission);

/// A case: who fails, what happens, and the commands.
struct Case {
    fault: &'static str,
    what: &'static str,
    steps: Vec<Step>,
}

/// The driver is four minutes away. Until two minutes after that they are in time.
fn cases() -> Vec<Case> {
    let case = |fault, what, steps| Case { fault, what, steps };
    let offer = || (0, offer_to(driver(1)).into());
    let accept = || (0, accept(driver(1), 1).into());
    let arrive = |after_s| (after_s, arrive(driver(1)).into());
    let cancel = |after_s| (after_s, cancel(rider(1)).into());
    vec![
        case(
            "nobody",
            "the rider cancels before a driver has accepted",
            vec![cancel(60)],
        ),
        case(
            "nobody",
            "the rider cancels within the free time after the acceptance",
            vec![offer(), accept(), cancel(60)],
        ),
        case(
            "the rider",
            "the rider cancels later, while the driver is on the way",
            vec![offer(), accept(), cancel(180)],
        ),
        case(
            "the rider",
            "the rider cancels while the driver waits at the pickup",
            vec![offer(), accept(), arrive(200), cancel(260)],
        ),
        case(
            "the rider",
            "the rider does not come",
            vec![
                offer(),
                accept(),
                arrive(200),
                (600, no_show(driver(1)).into()),
            ],
        ),
        case(
            "the driver",
            "the rider cancels because the driver is late",
            vec![offer(), accept(), cancel(500)],
        ),
        case(
            "the driver",
            "the rider does not come to a driver who was late",
            vec![
                offer(),
                accept(),
                arrive(500),
                (900, no_show(driver(1)).into()),
            ],
        ),
        case(
            "the driver",
            "the rider cancels, and the car has not come nearer",
            vec![
                offer(),
                accept(),
                (
                    180,
                    with_finding(crate::fixture::cancel(rider(1)), Finding::DidNotApproach),
                ),
            ],
        ),
        case(
            "the driver",
            "the driver reports a no-show, and has not waited at the pickup",
            vec![
                offer(),
                accept(),
                arrive(200),
                (600, with_finding(no_show(driver(1)), Finding::DidNotWait)),
            ],
        ),
        case(
            "unknown",
            "the driver reports a no-show, and their phone has sent no positions",
            vec![
                offer(),
                accept(),
                arrive(200),
                (600, with_finding(no_show(driver(1)), Finding::NoPositions)),
            ],
        ),
        case(
            "the driver",
            "the driver gives the trip back, or does not come; the search begins again",
            vec![
                offer(),
                accept(),
                (180, Command::Release { driver: driver(1) }.into()),
            ],
        ),
        case(
            "the rider's card",
            "the processor declines the hold",
            vec![
                offer(),
                accept(),
                (180, Command::Cancel(Canceller::PaymentDeclined).into()),
            ],
        ),
        case(
            "the company",
            "an operator ends the trip",
            vec![offer(), accept(), (180, force_end().into())],
        ),
    ]
}

fn end_of(case: &Case) -> Trip {
    let steps = case.steps.iter();
    steps.fold(trip_in("REQUESTED"), |trip, (after_s, command)| {
        let at = start() + TimeDelta::seconds(*after_s);
        let event = decide(&trip, command, &rules(), at).unwrap();
        trip.apply(&event, at)
    })
}

fn table() -> String {
    let mut table = String::from(
        "| whose failure | what happens | the rider pays | the driver gets |\n|---|---|---|---|\n",
    );
    for case in cases() {
        let end = end_of(&case);
        let is_free = |amount: Option<Money>| amount.is_none_or(|amount| amount.minor == 0);
        let pays = if is_free(end.charge()) {
            "nothing"
        } else {
            "the fee"
        };
        let gets = if is_free(end.driver_due()) {
            "nothing"
        } else {
            "their share of the fee"
        };
        writeln!(
            table,
            "| {} | {} | {pays} | {gets} |",
            case.fault, case.what
        )
        .unwrap();
    }
    table
}

#[test]
fn only_the_rider_pays_for_a_failure_of_the_rider() {
    for case in cases() {
        let fee = end_of(&case)
            .charge()
            .is_some_and(|charge| charge.minor > 0);
        assert_eq!(fee, case.fault == "the rider", "{}", case.what);
    }
}

/// If the table is out of date, the test replaces it and fails.
#[test]
fn the_page_about_fees_has_the_rules_of_the_domain() {
    let path = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("../../docs/fleet/fees.md");
    let text = std::fs::read_to_string(&path).unwrap();
    let (before, rest) = text.split_once(BEGIN).unwrap();
    let (_, after) = rest.split_once(END).unwrap();
    let expected = format!("{before}{BEGIN}{}{END}{after}", table());
    if text != expected {
        std::fs::write(&path, expected).unwrap();
        panic!(
            "The table in docs/fleet/fees.md showed other fees than the domain charges. This test has replaced it: commit the file."
        );
    }
}
