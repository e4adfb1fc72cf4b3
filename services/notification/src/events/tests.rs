//! Who learns what from an event of a trip: its rider, its drivers and webhooks.

mod samples;

use hexcab_proto::{
    convert::to_timestamp,
    trip::v1::{
        Cancellation, DriverArrived, Offer, OfferAccepted, OfferMade, State, TripCancelled,
        TripCompleted, TripExchanged, TripReleased, TripRequested,
    },
};
use uuid::Uuid;

use super::*;

fn id(number: u128) -> Uuid {
    Uuid::from_u128(number)
}

fn driver_name(number: u128) -> String {
    DriverId::from(id(number)).name()
}

fn usd(minor: i64) -> Option<common::Money> {
    Some(common::Money {
        currency_code: "USD".to_owned(),
        amount_minor: minor,
    })
}

/// A trip of rider 1 with driver 2.
fn trip(driver: Option<u128>) -> Trip {
    Trip {
        name: TripId::from(id(9)).name(),
        rider: RiderId::from(id(1)).name(),
        driver: driver.map(driver_name).unwrap_or_default(),
        epoch: 3,
        charge: usd(1_500),
        driver_due: usd(1_100),
        needs: vec!["fleet:acme".to_owned(), "pets".to_owned()],
        ..Trip::default()
    }
}

fn passenger() -> trip::Passenger {
    trip::Passenger {
        name: "Anna".to_owned(),
        phone: "+14155550111".to_owned(),
    }
}

fn read(event: Event, after: Trip) -> TripNews {
    let event = TripEvent {
        displaced_driver: String::new(),
        trip: after.name.clone(),
        version: 1,
        occur_time: Some(to_timestamp(Timestamp::UNIX_EPOCH)),
        after: Some(after),
        event: Some(event),
    };
    TripNews::read(&event).unwrap().unwrap()
}

/// Who gets which message, why, and with which amount.
fn summary(news: &TripNews) -> Vec<String> {
    let line = |message: &NewMessage| {
        let role = match message.user {
            User::Rider(_) => "rider".to_owned(),
            User::Driver(id) => format!("driver {}", id.uuid().as_u128()),
        };
        let amount = message.amount.map_or(0, |amount| amount.minor);
        let kind = message.kind.as_str();
        let reason = message.reason;
        format!("{role}: {kind} {reason} {amount}")
    };
    news.messages.iter().map(line).collect()
}

fn cancelled(by: CancelledBy, reason: CancelReason, driver: Option<u128>) -> Trip {
    let cancellation = Cancellation {
        by: by.into(),
        reason: reason.into(),
        fee: usd(500),
        ..Cancellation::default()
    };
    Trip {
        cancellation: Some(cancellation),
        ..trip(driver)
    }
}

#[test]
fn an_offer_is_sent_to_its_driver_and_expires() {
    let expires_at = Timestamp::from_timestamp(15, 0).unwrap();
    let offer = Offer {
        expire_time: Some(to_timestamp(expires_at)),
        ..Offer::default()
    };
    let after = Trip {
        offer: Some(offer),
        ..trip(None)
    };
    let made = OfferMade {
        driver: driver_name(2),
        epoch: 3,
        ..OfferMade::default()
    };
    let news = read(Event::OfferMade(made), after);
    let expected = NewMessage {
        offer_number: 3,
        expires_at: Some(expires_at),
        ..NewMessage::new(User::Driver(id(2).into()), Kind::OfferMade)
    };
    assert_eq!(news.messages, [expected]);
    assert!(!news.ends_offer);
}

#[test]
fn people_are_notified_about_what_others_did() {
    let by_rider = || {
        Event::Cancelled(TripCancelled {
            driver: driver_name(2),
        })
    };
    let released = |reason: ReleaseReason| {
        Event::Released(TripReleased {
            driver: driver_name(2),
            reason: reason.into(),
            ..TripReleased::default()
        })
    };
    let exchanged = TripExchanged {
        driver: driver_name(4),
        former_driver: driver_name(2),
        compensation: usd(200),
        ..TripExchanged::default()
    };
    let rider = CancelledBy::Rider;
    let operator = CancelledBy::Operator;
    let mind = CancelReason::ChangedMind;
    let no_show = CancelReason::NoShow;
    let mut edited = cancelled(operator, CancelReason::Operator, Some(2));
    edited.cancellation.as_mut().unwrap().note = "Replaced by trips/7".to_owned();
    for (event, after, expected) in [
        (Event::Requested(TripRequested {}), trip(None), &[][..]),
        (
            Event::OfferAccepted(OfferAccepted::default()),
            trip(Some(2)),
            &["rider: DRIVER_FOUND  0"],
        ),
        (
            Event::DriverArrived(DriverArrived {}),
            trip(Some(2)),
            &["rider: DRIVER_ARRIVED  0"],
        ),
        (
            Event::Completed(TripCompleted::default()),
            trip(Some(2)),
            &[
                "rider: RIDE_COMPLETED  1500",
                "driver 2: RIDE_COMPLETED  1100",
            ],
        ),
        (
            by_rider(),
            cancelled(rider, mind, Some(2)),
            &["driver 2: TRIP_CANCELLED CHANGED_MIND 1100"],
        ),
        (
            by_rider(),
            cancelled(rider, mind, None),
            &["driver 2: OFFER_WITHDRAWN  0"],
        ),
        (
            by_rider(),
            cancelled(CancelledBy::Driver, no_show, Some(2)),
            &["rider: TRIP_CANCELLED NO_SHOW 500"],
        ),
        (
            by_rider(),
            cancelled(operator, CancelReason::Operator, Some(2)),
            &[
                "rider: TRIP_CANCELLED OPERATOR 500",
                "driver 2: TRIP_CANCELLED OPERATOR 1100",
            ],
        ),
        (
            by_rider(),
            edited,
            &["driver 2: TRIP_CANCELLED OPERATOR 1100"],
        ),
        (
            released(ReleaseReason::Driver),
            trip(None),
            &["rider: DRIVER_LOST  0"],
        ),
        (
            released(ReleaseReason::Reassigned),
            trip(None),
            &["rider: DRIVER_LOST  0", "driver 2: TRIP_TAKEN REASSIGNED 0"],
        ),
        (
            Event::Exchanged(exchanged),
            trip(Some(4)),
            &[
                "rider: DRIVER_FOUND EXCHANGED 0",
                "driver 4: TRIP_ASSIGNED  0",
                "driver 2: TRIP_TAKEN EXCHANGED 200",
            ],
        ),
    ] {
        let news = read(event.clone(), after);
        assert_eq!(summary(&news), expected, "{event:?}");
    }
}

#[test]
fn webhooks_get_no_secret_of_the_ride() {
    let after = Trip {
        start_code: "4711".to_owned(),
        passenger: Some(passenger()),
        state: State::Completed.into(),
        ..trip(Some(2))
    };
    let news = read(Event::Completed(TripCompleted::default()), after);
    assert_eq!(news.body["type"], "trip.completed");
    assert_eq!(news.body["timestamp"], "1970-01-01T00:00:00Z");
    assert_eq!(news.body["data"]["charge"]["amount_minor"], 1_500);
    assert_eq!(news.body["data"]["driver"], id(2).to_string());
    assert_eq!(news.body["data"]["needs"], json!(["pets"]));
    for secret in ["4711", "Anna", "+1415"] {
        assert!(!news.body.to_string().contains(secret), "{secret}");
    }
}

#[test]
fn another_destination_has_the_new_fare_and_outdates_no_text_message() {
    let changed = trip::DestinationChanged {
        by: driver_name(2),
        former_fare: usd(900),
    };
    let after = Trip {
        fare: usd(2_000),
        ..trip(Some(2))
    };
    let news = read(Event::DestinationChanged(changed), after);
    assert_eq!(summary(&news), ["rider: DESTINATION_CHANGED  2000"]);
    assert_eq!(news.body["type"], "trip.destination_changed");
    assert!(!news.changes_trip());
}

#[test]
fn a_trip_for_which_nobody_called_ends_silently() {
    for (reason, expected) in [
        (CancelReason::NotCalled, true),
        (CancelReason::Operator, false),
    ] {
        let after = cancelled(CancelledBy::System, reason, None);
        let news = read(Event::Cancelled(TripCancelled::default()), after);
        assert_eq!(news.messages[0].is_silent(), expected, "{reason:?}");
    }
}

#[test]
fn a_passenger_from_the_app_gets_text_messages_once_a_driver_has_accepted() {
    for (driver, booked_by, exclusion, expected) in [
        (None, "", ExclusionReason::Declined, false),
        (None, "", ExclusionReason::Released, true),
        (Some(2), "", ExclusionReason::Declined, true),
        (None, "operators/4", ExclusionReason::Declined, true),
    ] {
        let after = Trip {
            passenger: Some(passenger()),
            booked_by: booked_by.to_owned(),
            exclusions: vec![trip::Exclusion {
                reason: exclusion.into(),
                ..trip::Exclusion::default()
            }],
            ..trip(driver)
        };
        assert_eq!(tells_passenger(&after), expected, "{after:?}");
    }
    assert!(!tells_passenger(&trip(Some(2))));
}

#[test]
fn every_event_gives_the_expected_messages() {
    for (event, expected) in samples::samples() {
        let news = TripNews::read(&event).unwrap().unwrap();
        let found: Vec<_> = news
            .messages
            .iter()
            .map(|message| (message.user.to_string(), message.kind.as_str()))
            .collect();
        assert_eq!(found, expected, "{event:?}");
    }
}
