//! Events of trips, and who gets which message about them. The tests of notification and of
//! `hexcab verify` use the same table, so that both have the same rules.

use hexcab_proto::{
    convert::to_timestamp,
    trip::v1::{
        Cancellation, CancelledBy, DestinationChanged, EditedPart, Exclusion, Offer, OfferMade,
        PickupReminded, PromiseEndReason, PromiseEnded, ReleaseReason, State, Trip, TripCancelled,
        TripEdited, TripEvent, TripExchanged, TripMoved, TripOverdue, TripPromised, TripReleased,
        trip_event::Event,
    },
};
use hexcab_types::Timestamp;
use uuid::Uuid;

fn name(collection: &str, id: u128) -> String {
    format!("{collection}/{}", Uuid::from_u128(id))
}

/// Returns each event with its expected messages: the name of the user and the kind.
pub fn samples() -> Vec<(TripEvent, Vec<(String, &'static str)>)> {
    let rider = name("riders", 1);
    let driver = name("drivers", 2);
    let former = name("drivers", 3);
    let to = |user: &String, kind| (user.clone(), kind);
    let trip = |has_driver: bool| Trip {
        name: name("trips", 9),
        rider: rider.clone(),
        driver: if has_driver {
            driver.clone()
        } else {
            String::new()
        },
        epoch: 1,
        offer: Some(Offer {
            expire_time: Some(to_timestamp(Timestamp::UNIX_EPOCH)),
            ..Offer::default()
        }),
        ..Trip::default()
    };
    let made = OfferMade {
        driver: driver.clone(),
        epoch: 1,
        ..OfferMade::default()
    };
    let released = |reason: ReleaseReason| {
        Event::Released(TripReleased {
            driver: driver.clone(),
            reason: reason.into(),
            ..TripReleased::default()
        })
    };
    let exchanged = |former: &str| {
        Event::Exchanged(TripExchanged {
            driver: driver.clone(),
            former_driver: former.to_owned(),
            ..TripExchanged::default()
        })
    };
    let promised = |by_operator: bool| {
        Event::Promised(TripPromised {
            driver: driver.clone(),
            operator: if by_operator {
                name("operators", 4)
            } else {
                String::new()
            },
            ..TripPromised::default()
        })
    };
    let promise_ended = |reason: PromiseEndReason| {
        Event::PromiseEnded(PromiseEnded {
            driver: driver.clone(),
            reason: reason.into(),
            ..PromiseEnded::default()
        })
    };
    let moved = |by_operator: bool, is_promised: bool| {
        let some = |is_set: bool, name: &str| {
            if is_set {
                name.to_owned()
            } else {
                String::new()
            }
        };
        Event::Moved(TripMoved {
            operator: some(by_operator, "operators/4"),
            driver: some(is_promised, &driver),
            ..TripMoved::default()
        })
    };
    let mut all = vec![
        (Event::Requested(Default::default()), trip(false), vec![]),
        (Event::Scheduled(Default::default()), trip(false), vec![]),
        (
            Event::Activated(Default::default()),
            trip(false),
            vec![to(&rider, "SEARCH_STARTED")],
        ),
        // The search for others begins later: the driver who promised the trip gets it.
        (
            Event::Activated(Default::default()),
            Trip {
                activate_time: Some(to_timestamp(Timestamp::UNIX_EPOCH)),
                ..trip(false)
            },
            vec![],
        ),
        (
            promised(false),
            trip(false),
            vec![to(&rider, "RIDE_PROMISED")],
        ),
        (
            promised(true),
            trip(false),
            vec![to(&rider, "RIDE_PROMISED"), to(&driver, "RIDE_PROMISED")],
        ),
        (
            Event::PromiseConfirmed(Default::default()),
            trip(false),
            vec![],
        ),
        (
            promise_ended(PromiseEndReason::Withdrawn),
            trip(false),
            vec![to(&rider, "PROMISE_ENDED")],
        ),
        (
            promise_ended(PromiseEndReason::NotConfirmed),
            trip(false),
            vec![to(&rider, "PROMISE_ENDED"), to(&driver, "PROMISE_ENDED")],
        ),
        (
            Event::PickupReminded(Default::default()),
            trip(false),
            vec![to(&rider, "PICKUP_REMINDER")],
        ),
        (
            Event::PickupReminded(PickupReminded {
                driver: driver.clone(),
            }),
            trip(false),
            vec![
                to(&rider, "PICKUP_REMINDER"),
                to(&driver, "PICKUP_REMINDER"),
            ],
        ),
        (moved(false, false), trip(false), vec![]),
        (
            moved(true, false),
            trip(false),
            vec![to(&rider, "RIDE_MOVED")],
        ),
        (
            moved(false, true),
            trip(false),
            vec![to(&driver, "RIDE_MOVED")],
        ),
        (
            moved(true, true),
            trip(false),
            vec![to(&rider, "RIDE_MOVED"), to(&driver, "RIDE_MOVED")],
        ),
        (Event::HandedOver(Default::default()), trip(false), vec![]),
        (
            Event::OfferMade(made.clone()),
            trip(false),
            vec![to(&driver, "OFFER_MADE")],
        ),
        (
            Event::OfferAccepted(Default::default()),
            trip(true),
            vec![to(&rider, "DRIVER_FOUND")],
        ),
        (
            Event::OfferDeclined(Default::default()),
            trip(false),
            vec![],
        ),
        (Event::OfferExpired(Default::default()), trip(false), vec![]),
        (
            Event::DriverArrived(Default::default()),
            trip(true),
            vec![to(&rider, "DRIVER_ARRIVED")],
        ),
        (
            Event::Started(Default::default()),
            trip(true),
            vec![to(&rider, "RIDE_STARTED")],
        ),
        (
            Event::Completed(Default::default()),
            trip(true),
            vec![to(&rider, "RIDE_COMPLETED"), to(&driver, "RIDE_COMPLETED")],
        ),
        (
            Event::Expired(Default::default()),
            trip(false),
            vec![to(&rider, "NO_DRIVER_FOUND")],
        ),
        (
            released(ReleaseReason::Driver),
            trip(false),
            vec![to(&rider, "DRIVER_LOST")],
        ),
        (
            released(ReleaseReason::Stalled),
            trip(false),
            vec![to(&rider, "DRIVER_LOST"), to(&driver, "TRIP_TAKEN")],
        ),
        (
            exchanged(""),
            trip(true),
            vec![to(&rider, "DRIVER_FOUND"), to(&driver, "TRIP_ASSIGNED")],
        ),
        (
            exchanged(&former),
            trip(true),
            vec![
                to(&rider, "DRIVER_FOUND"),
                to(&driver, "TRIP_ASSIGNED"),
                to(&former, "TRIP_TAKEN"),
            ],
        ),
    ];
    let told = |user| to(user, "DESTINATION_CHANGED");
    for (by, expected) in [
        (rider.clone(), vec![told(&driver)]),
        (driver.clone(), vec![told(&rider)]),
        (name("operators", 4), vec![told(&rider), told(&driver)]),
    ] {
        let changed = DestinationChanged {
            by,
            former_fare: None,
        };
        all.push((Event::DestinationChanged(changed), trip(true), expected));
    }
    all.push((Event::DriverKept(Default::default()), trip(true), vec![]));
    all.push((Event::Doubted(Default::default()), trip(true), vec![]));
    all.push((
        Event::PaymentUnconfirmed(Default::default()),
        trip(true),
        vec![],
    ));
    all.push((
        Event::PaymentMethodChanged(Default::default()),
        trip(true),
        vec![to(&driver, "RIDE_EDITED")],
    ));
    let new_pickup = TripEdited {
        parts: vec![EditedPart::Pickup.into()],
        ..TripEdited::default()
    };
    all.push((
        Event::Edited(new_pickup.clone()),
        trip(true),
        vec![to(&driver, "RIDE_EDITED"), to(&rider, "RIDE_EDITED")],
    ));
    all.push((Event::Edited(TripEdited::default()), trip(true), vec![]));
    for (state, kind) in [
        (State::Scheduled, "PROMISE_ENDED"),
        (State::Offered, "OFFER_WITHDRAWN"),
        (State::Arrived, "TRIP_TAKEN"),
    ] {
        let of_series = TripEdited {
            former_state: state.into(),
            former_driver: driver.clone(),
            is_further_trip: true,
            ..new_pickup.clone()
        };
        let overdue = TripOverdue {
            former_state: state.into(),
            former_driver: driver.clone(),
        };
        for event in [Event::Edited(of_series), Event::Overdue(overdue)] {
            all.push((event, trip(false), vec![to(&driver, kind)]));
        }
    }
    let moved_during_offer = TripMoved {
        offered_driver: driver.clone(),
        ..TripMoved::default()
    };
    all.push((
        Event::Moved(moved_during_offer),
        trip(false),
        vec![to(&driver, "OFFER_WITHDRAWN")],
    ));
    for (event, expected) in [
        (Event::OfferMade(made), vec![]),
        (Event::OfferAccepted(Default::default()), vec![]),
        (Event::Started(Default::default()), vec![]),
        (
            Event::Completed(Default::default()),
            vec![to(&driver, "RIDE_COMPLETED")],
        ),
    ] {
        let street_ride = Trip {
            is_street_ride: true,
            ..trip(true)
        };
        all.push((event, street_ride, expected));
    }
    // Who cancelled, whether a driver was notified about the trip, and whether they had accepted
    // it.
    for (by, is_known, has_driver, expected) in [
        (CancelledBy::Rider, false, false, vec![]),
        (
            CancelledBy::Rider,
            true,
            false,
            vec![to(&driver, "OFFER_WITHDRAWN")],
        ),
        (
            CancelledBy::Rider,
            true,
            true,
            vec![to(&driver, "TRIP_CANCELLED")],
        ),
        (
            CancelledBy::Driver,
            true,
            true,
            vec![to(&rider, "TRIP_CANCELLED")],
        ),
        (
            CancelledBy::System,
            false,
            false,
            vec![to(&rider, "TRIP_CANCELLED")],
        ),
        (
            CancelledBy::Operator,
            true,
            false,
            vec![to(&rider, "TRIP_CANCELLED"), to(&driver, "OFFER_WITHDRAWN")],
        ),
        (
            CancelledBy::Operator,
            true,
            true,
            vec![to(&rider, "TRIP_CANCELLED"), to(&driver, "TRIP_CANCELLED")],
        ),
    ] {
        let cancelled = TripCancelled {
            driver: if is_known {
                driver.clone()
            } else {
                String::new()
            },
        };
        let after = Trip {
            cancellation: Some(Cancellation {
                by: by.into(),
                ..Cancellation::default()
            }),
            ..trip(has_driver)
        };
        all.push((Event::Cancelled(cancelled), after, expected));
    }
    let promised_and_cancelled = Trip {
        epoch: 0,
        cancellation: Some(Cancellation {
            by: CancelledBy::Rider.into(),
            ..Cancellation::default()
        }),
        ..trip(false)
    };
    // A driver declined the trip, it was moved, and another driver promised it.
    let offered_before = Trip {
        epoch: 1,
        exclusions: vec![Exclusion {
            epoch: 1,
            ..Exclusion::default()
        }],
        ..promised_and_cancelled.clone()
    };
    for after in [promised_and_cancelled, offered_before] {
        let cancelled = TripCancelled {
            driver: driver.clone(),
        };
        all.push((
            Event::Cancelled(cancelled),
            after,
            vec![to(&driver, "PROMISE_ENDED")],
        ));
    }
    let event = |(event, after, expected): (Event, Trip, _)| {
        let event = TripEvent {
            displaced_driver: String::new(),
            trip: after.name.clone(),
            version: 1,
            occur_time: Some(to_timestamp(Timestamp::UNIX_EPOCH)),
            after: Some(after),
            event: Some(event),
        };
        (event, expected)
    };
    all.into_iter().map(event).collect()
}
