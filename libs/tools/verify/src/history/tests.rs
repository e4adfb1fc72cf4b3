//! Tests that every violation in a trip's events is found.

use hexcab_proto::trip::v1::{
    Offer as OpenOffer, OfferAccepted, OfferDeclined, OfferExpired, OfferMade, Trip, TripCompleted,
    TripExchanged, TripReleased, TripRequested,
};

use super::*;

/// Creates an event at this second, with the deadline of the open offer.
fn at(second: i64, until: i64, event: Event) -> TripEvent {
    let time = |seconds| Some(prost_types::Timestamp { seconds, nanos: 0 });
    let offer = OpenOffer {
        expire_time: time(until),
        ..OpenOffer::default()
    };
    let after = Trip {
        offer: Some(offer),
        ..Trip::default()
    };
    TripEvent {
        version: second,
        occur_time: time(second),
        after: Some(after),
        event: Some(event),
        ..TripEvent::default()
    }
}

fn offer(driver: &str, epoch: i32) -> TripEvent {
    at(
        10,
        25,
        Event::OfferMade(OfferMade {
            driver: driver.into(),
            epoch,
            ..OfferMade::default()
        }),
    )
}

fn accept(second: i64, driver: &str, epoch: i32) -> TripEvent {
    at(
        second,
        0,
        Event::OfferAccepted(OfferAccepted {
            driver: driver.into(),
            epoch,
        }),
    )
}

fn decline(driver: &str, epoch: i32) -> TripEvent {
    at(
        12,
        0,
        Event::OfferDeclined(OfferDeclined {
            driver: driver.into(),
            epoch,
        }),
    )
}

fn expire(driver: &str, epoch: i32) -> TripEvent {
    at(
        26,
        0,
        Event::OfferExpired(OfferExpired {
            driver: driver.into(),
            epoch,
            ..OfferExpired::default()
        }),
    )
}

fn release(driver: &str) -> TripEvent {
    at(
        20,
        0,
        Event::Released(TripReleased {
            driver: driver.into(),
            ..TripReleased::default()
        }),
    )
}

fn exchange(from: &str, to: &str) -> TripEvent {
    at(
        20,
        0,
        Event::Exchanged(TripExchanged {
            former_driver: from.into(),
            driver: to.into(),
            ..TripExchanged::default()
        }),
    )
}

#[test]
fn an_exchange_takes_the_trip_from_its_driver_for_good() {
    let accepted = || {
        vec![
            at(1, 0, Event::Requested(TripRequested {})),
            offer("a", 1),
            accept(12, "a", 1),
        ]
    };
    let then = |more: Vec<TripEvent>| violated([accepted(), more].concat());
    assert_eq!(then(vec![exchange("a", "b"), release("b")]), [""; 0]);
    assert_eq!(then(vec![exchange("b", "c")]), ["I5 outcomes"]);
    let back = vec![exchange("a", "b"), exchange("b", "a")];
    assert_eq!(then(back), ["I8 exclusions"]);
}

#[test]
fn a_move_ends_the_open_offer_if_it_names_its_driver() {
    let history = |offered_driver: &str| {
        let moved = Event::Moved(hexcab_proto::trip::v1::TripMoved {
            offered_driver: offered_driver.to_owned(),
            ..Default::default()
        });
        violated(vec![offer("a", 1), at(11, 0, moved), offer("a", 2)])
    };
    assert_eq!(history("a"), [""; 0]);
    assert_eq!(history(""), ["I5 outcomes"]);
}

fn violated(events: Vec<TripEvent>) -> Vec<&'static str> {
    let mut checks = HistoryChecks::default();
    for event in events {
        checks.add_event(Uuid::from_u128(1), &event.encode_to_vec());
    }
    checks
        .results()
        .into_iter()
        .filter(|result| result.violations > 0)
        .map(|result| result.name)
        .collect()
}

#[test]
fn every_violation_in_a_trip_is_found() {
    let requested = || at(1, 0, Event::Requested(TripRequested {}));
    let completed = || at(30, 0, Event::Completed(TripCompleted::default()));
    type Case = (&'static str, Vec<TripEvent>, &'static [&'static str]);
    let table: Vec<Case> = vec![
        (
            "a complete trip",
            vec![
                requested(),
                offer("a", 1),
                decline("a", 1),
                offer("b", 2),
                accept(12, "b", 2),
                completed(),
            ],
            &[],
        ),
        (
            "given back, then accepted by another driver",
            vec![
                offer("a", 1),
                accept(12, "a", 1),
                release("a"),
                offer("b", 2),
                accept(12, "b", 2),
            ],
            &[],
        ),
        (
            "accepted within the grace period",
            vec![offer("a", 1), accept(26, "a", 1)],
            &[],
        ),
        (
            "accepted after the grace period",
            vec![offer("a", 1), accept(27, "a", 1)],
            &["I4 acceptances"],
        ),
        (
            "acceptance of another offer",
            vec![offer("a", 2), accept(12, "a", 1)],
            &["I4 acceptances"],
        ),
        (
            "acceptance by another driver",
            vec![offer("a", 1), accept(12, "b", 1)],
            &["I4 acceptances"],
        ),
        (
            "acceptance without an offer",
            vec![requested(), accept(12, "a", 1)],
            &["I4 acceptances"],
        ),
        (
            "accepted twice",
            vec![offer("a", 1), accept(12, "a", 1), accept(12, "a", 1)],
            &["I4 acceptances"],
        ),
        (
            "two offers open",
            vec![offer("a", 1), offer("b", 2)],
            &["I5 outcomes"],
        ),
        (
            "declined and expired",
            vec![offer("a", 1), decline("a", 1), expire("a", 1)],
            &["I5 outcomes"],
        ),
        (
            "no outcome at all",
            vec![offer("a", 1), completed()],
            &["I5 outcomes"],
        ),
        (
            "given back by another driver",
            vec![offer("a", 1), accept(12, "a", 1), release("b")],
            &["I5 outcomes"],
        ),
        (
            "offered again to a driver who declined",
            vec![offer("a", 1), decline("a", 1), offer("a", 2)],
            &["I8 exclusions"],
        ),
        (
            "offered again to a driver who missed it",
            vec![
                offer("a", 1),
                expire("a", 1),
                offer("a", 2),
                accept(12, "a", 2),
            ],
            &[],
        ),
        (
            "given by an exchange to a driver who missed it",
            vec![
                offer("a", 1),
                expire("a", 1),
                offer("b", 2),
                accept(12, "b", 2),
                exchange("b", "a"),
            ],
            &["I8 exclusions"],
        ),
        (
            "offered again to a driver who gave it back",
            vec![
                offer("a", 1),
                accept(12, "a", 1),
                release("a"),
                offer("a", 2),
            ],
            &["I8 exclusions"],
        ),
        (
            "an empty event",
            vec![TripEvent::default()],
            &["I2 readable"],
        ),
    ];
    for (what, events, found) in table {
        assert_eq!(violated(events), found, "{what}");
    }
}

#[test]
fn trips_are_checked_separately() {
    let mut checks = HistoryChecks::default();
    checks.add_event(Uuid::from_u128(1), &offer("a", 1).encode_to_vec());
    checks.add_event(Uuid::from_u128(1), &decline("a", 1).encode_to_vec());
    checks.add_event(Uuid::from_u128(2), &offer("a", 1).encode_to_vec());
    assert!(checks.results().iter().all(|result| result.violations == 0));
}

#[test]
fn an_event_that_cannot_be_decoded_is_found() {
    let mut checks = HistoryChecks::default();
    checks.add_event(Uuid::from_u128(1), b"\xff\xff");
    assert_eq!(checks.results()[0].violations, 1);
}
