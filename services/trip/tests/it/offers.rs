//! The rules of offers: until when an answer counts, what the losing command of a race returns, and
//! who can get another offer.

use chrono::TimeDelta;
use hexcab_trip::domain::{Command, Event, NewOffer, Refusal, ReleasedBy, State, decide, request};

use crate::fixture::*;

#[test]
fn an_offer_can_be_accepted_until_one_second_after_its_deadline() {
    let trip = trip_in("OFFERED");
    for (seconds, expected) in [(15, "OfferAccepted"), (16, "OfferAccepted")] {
        let now = start_plus(seconds);
        assert_eq!(outcome(&trip, &accept(driver(1), 1), now), expected);
        assert_eq!(outcome(&trip, &expire_offer(1), now), "OFFER_STILL_OPEN");
    }
    let late = start_plus(16) + TimeDelta::microseconds(1);
    assert_eq!(outcome(&trip, &accept(driver(1), 1), late), "OFFER_EXPIRED");
    assert_eq!(outcome(&trip, &expire_offer(1), late), "OfferExpired");
}

#[test]
fn offers_are_allowed_until_the_search_ends() {
    let trip = trip_in("REQUESTED");
    let last = start_plus(480);
    assert_eq!(
        outcome(&trip, &Command::ExpireRequest, last),
        "SEARCH_NOT_OVER"
    );
    assert_eq!(outcome(&trip, &offer_to(driver(2)), last), "OfferMade");
    let late = last + TimeDelta::microseconds(1);
    assert_eq!(outcome(&trip, &Command::ExpireRequest, late), "TripExpired");
    assert_eq!(outcome(&trip, &offer_to(driver(2)), late), "SEARCH_ENDED");
}

#[test]
fn a_deadline_of_another_offer_is_refused() {
    let late = start() + TimeDelta::days(1);
    for (state, order) in [
        ("OFFERED", expire_offer(2)),
        ("EN_ROUTE", pickup_timeout(2)),
    ] {
        assert_eq!(
            decide(&trip_in(state), &order, &rules(), late),
            Err(Refusal::OfferSuperseded)
        );
    }
}

#[test]
fn a_reassignment_records_the_operator_and_the_reason() {
    for state in ["EN_ROUTE", "ARRIVED"] {
        let event = decide(&trip_in(state), &reassign(), &rules(), start()).unwrap();
        let Event::Released {
            by, driver: was, ..
        } = &event
        else {
            panic!("{event:?}")
        };
        assert_eq!(*was, driver(1));
        let who_and_why = ReleasedBy::Operator {
            operator: operator(),
            note: "the car broke down".to_owned(),
        };
        assert_eq!(*by, who_and_why);
    }
}

#[test]
fn commands_of_a_driver_who_lost_the_trip_are_refused_with_the_reason() {
    let late = start() + TimeDelta::days(1);
    for (command, reason) in [
        (release(driver(1)), "TRIP_RELEASED"),
        (pickup_timeout(1), "TRIP_STALLED"),
        (reassign(), "TRIP_REASSIGNED"),
    ] {
        let searched = apply_command(trip_in("EN_ROUTE"), &command, late);
        let offered = apply_command(searched.clone(), &offer_to(driver(2)), late);
        let taken = apply_command(offered.clone(), &accept(driver(2), 2), late);
        for trip in [&searched, &offered, &taken] {
            // A start with the code is in `unrecorded`.
            for request in [
                arrive(driver(1)),
                Command::Start {
                    driver: driver(1),
                    code: None,
                },
                complete_ride(driver(1)),
                no_show(driver(1)),
                release(driver(1)),
            ] {
                let decided = decide(trip, &request, &rules(), late);
                assert_eq!(
                    event_or_reason(&decided),
                    reason,
                    "{request:?} in {}",
                    trip.state.name()
                );
            }
        }
        assert_eq!(outcome(&searched, &accept(driver(1), 1), late), reason);
    }
}

#[test]
fn the_refusal_names_the_command_that_won() {
    let late = start_plus(17);
    let answer = accept(driver(1), 1);
    let after = |command: &Command, now| {
        outcome(
            &apply_command(trip_in("OFFERED"), command, now),
            &answer,
            now,
        )
    };
    assert_eq!(after(&cancel(rider(1)), start()), "TRIP_CANCELLED");
    assert_eq!(after(&expire_offer(1), late), "OFFER_EXPIRED");
    assert_eq!(after(&decline(driver(1), 1), start()), "OFFER_DECLINED");
    assert_eq!(after(&force_end(), start()), "TRIP_CANCELLED");
    let released = apply_command(trip_in("EN_ROUTE"), &release(driver(1)), start());
    assert_eq!(outcome(&released, &answer, start()), "TRIP_RELEASED");
    let offered_on = apply_command(released, &offer_to(driver(2)), start());
    assert_eq!(outcome(&offered_on, &answer, start()), "OFFER_SUPERSEDED");
    let taken = apply_command(offered_on, &accept(driver(2), 2), start());
    assert_eq!(outcome(&taken, &answer, start()), "OFFER_SUPERSEDED");
}

#[test]
fn an_answer_to_another_drivers_offer_is_refused() {
    for state in ["OFFERED", "EN_ROUTE", "ARRIVED", "IN_PROGRESS"] {
        let trip = trip_in(state);
        assert_eq!(
            outcome(&trip, &accept(driver(2), 1), start()),
            "NOT_YOUR_OFFER",
            "{state}"
        );
        assert_eq!(
            outcome(&trip, &accept(driver(1), 2), start()),
            "NO_OPEN_OFFER",
            "{state}"
        );
    }
}

#[test]
fn a_driver_who_declined_or_lost_the_trip_gets_no_further_offer() {
    let late = start_plus(17);
    let trips = [
        apply_command(trip_in("OFFERED"), &decline(driver(1), 1), late),
        apply_command(trip_in("EN_ROUTE"), &release(driver(1)), late),
        apply_command(trip_in("ARRIVED"), &release(driver(1)), late),
        apply_command(
            trip_in("EN_ROUTE"),
            &pickup_timeout(1),
            start() + TimeDelta::days(1),
        ),
        apply_command(
            trip_in("ARRIVED"),
            &pickup_timeout(1),
            start() + TimeDelta::days(1),
        ),
        apply_command(trip_in("EN_ROUTE"), &reassign(), late),
        apply_command(trip_in("ARRIVED"), &reassign(), late),
    ];
    for trip in trips {
        let late = trip.updated_at;
        assert_eq!(trip.state, State::Requested);
        assert_eq!(
            outcome(&trip, &offer_to(driver(1)), late),
            "DRIVER_EXCLUDED"
        );
        assert_eq!(outcome(&trip, &offer_to(driver(2)), late), "OfferMade");
    }
}

#[test]
fn i8_a_driver_who_missed_an_offer_can_get_another_one() {
    let late = start_plus(17);
    let missed = apply_command(trip_in("OFFERED"), &expire_offer(1), late);
    let again = apply_command(missed, &offer_to(driver(1)), late);
    let taken = apply_command(again.clone(), &accept(driver(1), 2), late);
    assert_eq!(taken.driver(), Some(driver(1)));
    // The refusal names how the driver lost the trip last, and not the missed offer before.
    let released = apply_command(taken, &release(driver(1)), late);
    assert_eq!(
        outcome(&released, &arrive(driver(1)), late),
        "TRIP_RELEASED"
    );
    let declined = apply_command(again, &decline(driver(1), 2), late);
    for trip in [released, declined] {
        let request = decide(&trip, &offer_to(driver(1)), &rules(), late);
        assert_eq!(event_or_reason(&request), "DRIVER_EXCLUDED");
    }
}

#[test]
fn a_trip_that_loses_its_driver_gets_a_full_new_search() {
    let late = start_plus(1000);
    for command in [release(driver(1)), pickup_timeout(1), reassign()] {
        let trip = apply_command(trip_in("EN_ROUTE"), &command, late);
        assert_eq!(trip.request_expires_at, late + TimeDelta::seconds(480));
    }
}

#[test]
fn an_offer_for_an_outdated_version_is_refused() {
    let trip = trip_in("REQUESTED");
    let to = NewOffer {
        driver: driver(2),
        version: Some(7),
        decision: None,
        pickup_eta_s: 0,
        pickup_distance_m: 0,
    };
    assert_eq!(
        decide(&trip, &Command::Offer(to), &rules(), start()),
        Err(Refusal::TripChanged)
    );
}

#[test]
fn other_people_learn_nothing_about_a_trip() {
    for state in ["EN_ROUTE", "ARRIVED", "IN_PROGRESS"] {
        let trip = trip_in(state);
        for command in [
            arrive(driver(9)),
            start_ride(driver(9)),
            complete_ride(driver(9)),
            release(driver(9)),
            no_show(driver(9)),
            cancel(rider(9)),
        ] {
            assert_eq!(
                decide(&trip, &command, &rules(), start()),
                Err(Refusal::NotYourTrip),
                "{state}"
            );
        }
    }
    for state in [
        "SCHEDULED",
        "REQUESTED",
        "COMPLETED",
        "CANCELLED",
        "EXPIRED",
    ] {
        assert_eq!(
            decide(&trip_in(state), &cancel(rider(9)), &rules(), start()),
            Err(Refusal::NotYourTrip)
        );
    }
}

#[test]
fn a_quote_is_accepted_from_its_rider_until_it_expires() {
    let new = new_trip(rider(1));
    let last = new.quote.expires_at;
    assert!(request(new.clone(), &rules(), last).is_ok());
    let late = last + TimeDelta::microseconds(1);
    assert_eq!(
        request(new.clone(), &rules(), late).unwrap_err(),
        Refusal::QuoteExpired
    );
    let thief = hexcab_trip::domain::NewTrip {
        rider: rider(2),
        ..new
    };
    assert_eq!(
        request(thief, &rules(), start()).unwrap_err(),
        Refusal::NotYourQuote
    );
}

#[test]
fn an_offer_can_be_declined_after_its_deadline() {
    let late = start_plus(100);
    let answer = decline(driver(1), 1);
    assert_eq!(outcome(&trip_in("OFFERED"), &answer, late), "OfferDeclined");
}

#[test]
fn only_the_offers_driver_can_decline_it() {
    let trip = trip_in("OFFERED");
    for (answer, reason) in [
        (decline(driver(2), 1), "NOT_YOUR_OFFER"),
        (decline(driver(1), 2), "NO_OPEN_OFFER"),
    ] {
        assert_eq!(outcome(&trip, &answer, start()), reason);
    }
}

#[test]
fn i4_offers_of_a_trip_are_numbered() {
    let mut trip = trip_in("REQUESTED");
    for n in 1..=3 {
        let driver_n = driver(n);
        trip = apply_command(trip, &offer_to(driver_n), start());
        let offer_number = i32::try_from(n).unwrap();
        let State::Offered(open) = &trip.state else {
            panic!("{:?}", trip.state)
        };
        assert_eq!(
            (trip.offer_number, open.offer_number),
            (offer_number, offer_number)
        );
        trip = apply_command(trip, &decline(driver_n, offer_number), start());
    }
}

#[test]
fn i5_a_second_acceptance_reports_that_the_first_succeeded() {
    for state in ["EN_ROUTE", "ARRIVED", "IN_PROGRESS"] {
        let again = decide(&trip_in(state), &accept(driver(1), 1), &rules(), start());
        assert_eq!(event_or_reason(&again), "OFFER_TAKEN", "{state}");
    }
}

#[test]
fn i5_only_the_offers_driver_learns_how_it_ended() {
    let searched = apply_command(trip_in("OFFERED"), &decline(driver(1), 1), start());
    for (asks, reason) in [(1, "OFFER_DECLINED"), (2, "NOT_YOUR_OFFER")] {
        let result = decide(&searched, &accept(driver(asks), 1), &rules(), start());
        assert_eq!(event_or_reason(&result), reason);
    }
}
