//! Drivers promise trips that are booked ahead. They are reminded, and get the trip first when its
//! time comes.

use chrono::TimeDelta;
use hexcab_bus::Handler as _;
use hexcab_proto::identity::v1::{DriverSuspended, identity_event};
use hexcab_trip::{
    domain::{Command, Intervention, NewPromise, NewTime, PromiseEnd, State, Trip, decide},
    events::PaymentEvents,
    store::{BookingFilter, ExecuteError},
};
use hexcab_types::{DriverId, Page, QuoteClaims, TripId};

use crate::{deadlines::sweep, erasure::of_account, fixture::*};

const MINUTE: u64 = 60;

fn given_to(driver: DriverId) -> NewPromise {
    let given_by = Some(Intervention {
        operator: operator(),
        note: "speaks Turkish".to_owned(),
    });
    NewPromise { driver, given_by }
}

impl Store {
    async fn promise(&self, trip: &Trip, n: u128) -> Result<Trip, ExecuteError> {
        let promise = promise_by(driver(n));
        self.trips.promise(key(), trip.id, promise).await
    }

    async fn state(&self, trip: TripId) -> State {
        self.trips.get(trip).await.unwrap().state
    }

    /// Executes all deadlines until nothing is due.
    async fn sweep_all(&self) {
        while sweep(&self.trips).await > 0 {}
    }
}

fn promised_driver(trip: &Trip) -> Option<DriverId> {
    let State::Scheduled(booking) = &trip.state else {
        panic!("{trip:?}")
    };
    booking.promise.as_ref().map(|promise| promise.driver)
}

#[tokio::test]
async fn the_driver_who_promised_and_confirmed_a_trip_gets_it_before_the_search_for_others() {
    let store = Store::new().await;
    // The search for others begins 15 minutes before the pickup.
    let trip = store.book(1, 3 * 3600).await;
    store.promise(&trip, 1).await.unwrap();
    store.advance(125 * MINUTE + 1);
    store.sweep_all().await;
    let reminded = store.trips.get(trip.id).await.unwrap();
    let State::Scheduled(booking) = &reminded.state else {
        panic!("{reminded:?}")
    };
    assert!(booking.is_reminded && !booking.promise.as_ref().unwrap().is_confirmed);

    let confirm = Command::ConfirmPromise { driver: driver(1) };
    store.execute(trip.id, confirm).await.unwrap();
    store.advance(34 * MINUTE);
    assert_eq!(sweep(&store.trips).await, 0, "it is too early");
    store.advance(MINUTE);
    store.sweep_all().await;
    let State::Offered(offer) = store.state(trip.id).await else {
        panic!("no offer")
    };
    let search_of_others = trip.order.activates_at.unwrap();
    assert_eq!(
        (offer.driver, offer.expires_at),
        (driver(1), search_of_others)
    );
    let accepted = store.execute(trip.id, accept(driver(1), 1)).await.unwrap();
    assert_eq!(accepted.driver(), Some(driver(1)));
}

#[tokio::test]
async fn a_driver_who_does_not_confirm_loses_the_trip_in_time_for_another_one() {
    let store = Store::new().await;
    let trip = store.book(1, 3 * 3600).await;
    store.promise(&trip, 1).await.unwrap();
    store.advance(125 * MINUTE + 1);
    store.sweep_all().await;
    store.advance(20 * MINUTE);
    store.sweep_all().await;
    let lost = store.trips.get(trip.id).await.unwrap();
    assert_eq!(promised_driver(&lost), None);
    // There is still time for another driver, who does not have to confirm.
    store.promise(&trip, 2).await.unwrap();
    store.advance(15 * MINUTE);
    store.sweep_all().await;
    let State::Offered(offer) = store.state(trip.id).await else {
        panic!("no offer")
    };
    assert_eq!(offer.driver, driver(2));
    // They do not answer. The search for others begins at the same time as without a promise.
    store.advance(5 * MINUTE + 2);
    store.sweep_all().await;
    assert_eq!(store.state(trip.id).await, State::Requested);
}

#[tokio::test]
async fn a_driver_who_still_has_another_ride_loses_the_trip_when_the_search_begins() {
    let store = Store::new().await;
    let trip = store.book(1, 7200).await;
    store.promise(&trip, 2).await.unwrap();
    store.advance(65 * MINUTE + 1);
    store.sweep_all().await;
    let confirm = Command::ConfirmPromise { driver: driver(2) };
    store.execute(trip.id, confirm).await.unwrap();
    store.advance(34 * MINUTE);
    // A ride that began outside of the plan.
    let other = store
        .trips
        .create(key(), fresh_trip(&store, 2))
        .await
        .unwrap();
    store.execute(other.id, offer_to(driver(2))).await.unwrap();
    store.execute(other.id, accept(driver(2), 1)).await.unwrap();
    store.advance(MINUTE + 1);
    assert_eq!(sweep(&store.trips).await, 0);
    assert_eq!(
        store.state(trip.id).await.name(),
        "SCHEDULED",
        "there is time left"
    );
    store.advance(5 * MINUTE);
    store.sweep_all().await;
    assert_eq!(store.state(trip.id).await, State::Requested);
}

#[tokio::test]
async fn promises_leave_time_for_the_way_from_one_ride_to_the_next() {
    let store = Store::new().await;
    // A ride takes 12 minutes, and its driver is free when the search for the next one begins.
    let first = store.book(1, 4 * 3600).await;
    let too_early = store.book(2, 4 * 3600 + 30 * 60).await;
    let later = store.book(3, 4 * 3600 + 60 * 60).await;
    store.promise(&first, 1).await.unwrap();
    for (trip, n, answer) in [
        (&too_early, 1, "PROMISE_OVERLAPS"),
        (&later, 1, "SCHEDULED"),
        (&too_early, 2, "SCHEDULED"),
        (&first, 2, "PROMISE_OVERLAPS"),
        (&first, 3, "ALREADY_PROMISED"),
    ] {
        let promised = store.promise(trip, n).await;
        assert_eq!(state_or_reason(&promised), answer, "driver {n}");
    }
}

#[tokio::test]
async fn two_promises_at_the_same_moment_do_not_overlap() {
    let store = Store::new().await;
    let [one, other] = [store.book(1, 7200).await, store.book(2, 7260).await];
    let (first, second) = tokio::join!(store.promise(&one, 1), store.promise(&other, 1));
    let mut answers = [state_or_reason(&first), state_or_reason(&second)];
    answers.sort();
    assert_eq!(answers, ["PROMISE_OVERLAPS", "SCHEDULED"]);
}

#[tokio::test]
async fn a_suspended_driver_loses_their_offer() {
    let store = Store::new().await;
    let trip = store.offered(1).await;
    let suspended = identity_event::Event::DriverSuspended(DriverSuspended::default());
    let event = of_account(driver(1).name(), "DriverSuspended", suspended);
    let handler = PaymentEvents::new(store.trips.0.clone());
    handler.handle(&event).await.unwrap();
    let after = store.trips.get(trip.id).await.unwrap();
    assert_eq!(after.state, State::Requested);
}

#[tokio::test]
async fn a_suspended_driver_loses_their_bookings() {
    let store = Store::new().await;
    let mut trips = Vec::new();
    for (n, promiser) in [(1, 1), (2, 1), (3, 2)] {
        let trip = store.book(n, 7_200 * n as i64).await;
        store.promise(&trip, promiser).await.unwrap();
        trips.push(trip);
    }
    let driver_of = async |trip: &Trip| promised_driver(&store.trips.get(trip.id).await.unwrap());
    let suspended = identity_event::Event::DriverSuspended(DriverSuspended::default());
    let event = of_account(driver(1).name(), "DriverSuspended", suspended);
    let handler = PaymentEvents::new(store.trips.0.clone());
    handler.handle(&event).await.unwrap();
    for (trip, expected) in trips.iter().zip([None, None, Some(driver(2))]) {
        assert_eq!(driver_of(trip).await, expected);
    }

    // They are approved again before the event is repeated.
    store.promise(&trips[0], 1).await.unwrap();
    handler.handle(&event).await.unwrap();
    assert_eq!(driver_of(&trips[0]).await, Some(driver(1)));
}

#[tokio::test]
async fn an_operator_gives_a_trip_to_a_driver_and_takes_it_back() {
    let store = Store::new().await;
    let trip = store.book(1, 7200).await;
    store.promise(&trip, 1).await.unwrap();
    let given = store
        .trips
        .promise(key(), trip.id, given_to(driver(2)))
        .await
        .unwrap();
    assert_eq!(
        (promised_driver(&given), given.version),
        (Some(driver(2)), 4)
    );
    let withdrawn = Command::EndPromise {
        driver: driver(1),
        by: PromiseEnd::Withdrawn,
    };
    let refused = store.execute(trip.id, withdrawn).await;
    assert_eq!(state_or_reason(&refused), "NOT_PROMISED");
    let by = PromiseEnd::Operator(given_to(driver(2)).given_by.unwrap());
    let end = Command::EndPromise {
        driver: driver(2),
        by,
    };
    let free = store.execute(trip.id, end).await.unwrap();
    assert_eq!(promised_driver(&free), None);
}

#[tokio::test]
async fn a_moved_trip_has_the_price_of_its_new_time_and_asks_its_driver_again() {
    let store = Store::new().await;
    let trip = store.book(1, 7200).await;
    store.promise(&trip, 1).await.unwrap();
    let confirm = Command::ConfirmPromise { driver: driver(1) };
    store.execute(trip.id, confirm).await.unwrap();
    let later = new_time(&trip, rider(1), 3600);
    let moved = store
        .trips
        .move_to(key(), trip.id, later.clone())
        .await
        .unwrap();
    assert_eq!(store.trips.get(trip.id).await.unwrap(), moved);
    let order = &moved.order;
    assert_eq!(order.pickup_time, later.quote.pickup_at);
    assert_eq!((order.fare, order.start_code.clone()), (usd(2100), code()));
    let State::Scheduled(booking) = &moved.state else {
        panic!("{moved:?}")
    };
    let promise = booking.promise.as_ref().unwrap();
    assert!(promise.driver == driver(1) && !promise.is_confirmed);
    // The quote of the former time was replaced. The new one counts once.
    let other = store.book(2, 7200).await;
    let used = NewTime {
        quote: QuoteClaims {
            rider: rider(2),
            ..later.quote
        },
        operator: None,
    };
    let refused = store.trips.move_to(key(), other.id, used).await;
    assert_eq!(state_or_reason(&refused), "QUOTE_USED");
}

#[tokio::test]
async fn a_driver_with_another_ride_at_the_new_time_loses_the_moved_trip() {
    let store = Store::new().await;
    let trip = store.book(1, 2 * 3600).await;
    let other = store.book(2, 4 * 3600).await;
    for trip in [&trip, &other] {
        store.promise(trip, 1).await.unwrap();
    }
    let by_operator = NewTime {
        operator: Some(operator()),
        ..new_time(&trip, rider(1), 2 * 3600)
    };
    let moved = store
        .trips
        .move_to(key(), trip.id, by_operator)
        .await
        .unwrap();
    assert_eq!((promised_driver(&moved), moved.version), (None, 4));
}

#[test]
fn only_the_time_of_a_trip_can_be_moved() {
    let trip = trip_in("SCHEDULED");
    let decided = |change: fn(&mut NewTime)| {
        let mut new = new_time(&trip, rider(1), 3600);
        change(&mut new);
        outcome(&trip, &Command::Move(Box::new(new)), start())
    };
    assert_eq!(decided(|_| ()), "TripMoved");
    assert_eq!(
        decided(|it| it.quote.dropoff = pickup()),
        "QUOTE_FOR_ANOTHER_RIDE"
    );
    assert_eq!(decided(|it| it.quote.rider = rider(2)), "NOT_YOUR_QUOTE");
    assert_eq!(
        decided(|it| it.quote.pickup_at = None),
        "PICKUP_TIME_NOT_QUOTED"
    );
    let far = |it: &mut NewTime| it.quote.pickup_at = Some(start() + TimeDelta::days(8));
    assert_eq!(decided(far), "SCHEDULE_TOO_FAR");
    // Operators book further ahead.
    let planned = |it: &mut NewTime| {
        it.quote.pickup_at = Some(start() + TimeDelta::days(8));
        it.operator = Some(operator());
    };
    assert_eq!(decided(planned), "TripMoved");
}

#[tokio::test]
async fn the_search_for_a_trip_that_is_moved_to_now_begins_at_once() {
    let store = Store::new().await;
    let trip = store.book(1, 7200).await;
    let soon = new_time(&trip, rider(1), 300 - 7200);
    store.trips.move_to(key(), trip.id, soon).await.unwrap();
    store.advance(1);
    store.sweep_all().await;
    assert_eq!(store.state(trip.id).await, State::Requested);
}

#[tokio::test]
async fn booked_trips_are_listed_by_pickup_time() {
    let store = Store::new().await;
    let mut booked = Vec::new();
    for hours in [3, 1, 2] {
        booked.push(store.book(1, hours * 3600).await);
    }
    store.promise(&booked[1], 1).await.unwrap();
    let list = async |filter: BookingFilter| {
        let (trips, next) = store.trips.bookings(&filter).await.unwrap();
        let ids: Vec<TripId> = trips.iter().map(|trip| trip.id).collect();
        (ids, next)
    };
    let page = Page::first(2);
    let (first, next) = list(BookingFilter {
        page,
        ..BookingFilter::default()
    })
    .await;
    assert_eq!(first, [booked[1].id, booked[2].id]);
    let page = Page {
        after: next,
        size: 2,
    };
    let (rest, next) = list(BookingFilter {
        page,
        ..BookingFilter::default()
    })
    .await;
    assert_eq!((rest, next), (vec![booked[0].id], None));
    let page = Page::first(10);
    let of_driver = BookingFilter {
        driver: Some(driver(1)),
        page,
        ..BookingFilter::default()
    };
    assert_eq!(list(of_driver).await.0, [booked[1].id]);
    let open = BookingFilter {
        without_promise: true,
        until: booked[0].order.pickup_time,
        page,
        ..BookingFilter::default()
    };
    assert_eq!(list(open).await.0, [booked[2].id]);
}

/// A trip that is requested at the store's present time.
fn fresh_trip(store: &Store, n: u128) -> hexcab_trip::domain::NewTrip {
    let mut new = new_trip(rider(n));
    new.quote.expires_at = store.trips.now() + chrono::TimeDelta::minutes(2);
    new
}

#[test]
fn a_booking_departs_early_enough_for_the_drive_to_its_pickup() {
    for (drive_min, lead_min) in [(None, 15), (Some(4), 15), (Some(53), 56)] {
        let mut new = booking(rider(1), 3 * 3600);
        new.quote.approach_s = drive_min.map(|minutes| minutes * 60);
        let (trip, _) = hexcab_trip::domain::request(new, &rules(), start()).unwrap();
        let lead = trip.order.pickup_time.unwrap() - trip.order.activates_at.unwrap();
        assert_eq!(lead, TimeDelta::minutes(lead_min));
        let departs_at = trip.order.activates_at.unwrap();
        let promise = |at| {
            decide(
                &trip,
                &Command::Promise(promise_by(driver(1))),
                &rules(),
                at,
            )
        };
        assert!(
            promise(departs_at - TimeDelta::minutes(1)).is_ok() && promise(departs_at).is_err()
        );
    }
}
