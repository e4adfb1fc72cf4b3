//! One rider has a limited number of trips at the same time, and booked ahead.

use futures::future::join_all;
use hexcab_trip::domain::{
    Actor, NewTime, NewTrip, Passenger, Refusal, Rules, TripLimit, TripLimits,
};
use uuid::Uuid;

use crate::fixture::*;

const HOUR: i64 = 3600;
const OPEN: &str = "TOO_MANY_OPEN_TRIPS";

async fn limited_store() -> Store {
    let limits = TripLimits {
        rider: TripLimit { open: 2, booked: 4 },
        office: TripLimit { open: 4, booked: 6 },
    };
    Store::with_rules(Rules { limits, ..rules() }).await
}

fn for_guest(n: u128) -> NewTrip {
    NewTrip {
        passenger: Some(Passenger {
            name: "Guest".to_owned(),
            phone: String::new(),
        }),
        ..new_trip(rider(n))
    }
}

async fn order(store: &Store, new: NewTrip) -> String {
    state_or_reason(&store.trips.create(key(), new).await)
}

#[tokio::test]
async fn concurrent_orders_of_a_rider_do_not_exceed_the_limit() {
    let store = limited_store().await;
    let mut results = join_all((0..8).map(|_| order(&store, for_guest(1)))).await;
    results.sort();
    assert_eq!(results[..2], ["REQUESTED"; 2]);
    assert_eq!(results[2..], [OPEN; 6]);
    assert_eq!(order(&store, for_guest(2)).await, "REQUESTED");
    assert_eq!(order(&store, new_trip(rider(1))).await, "REQUESTED");
}

#[tokio::test]
async fn an_order_at_the_limit_can_be_repeated_and_an_ended_trip_makes_room() {
    let store = limited_store().await;
    let own = store.request(1).await;
    let request = key();
    let new = for_guest(1);
    for _ in 0..2 {
        store.trips.create(request, new.clone()).await.unwrap();
    }
    assert_eq!(order(&store, for_guest(1)).await, OPEN);
    store.execute(own.id, cancel(rider(1))).await.unwrap();
    assert_eq!(order(&store, for_guest(1)).await, "REQUESTED");
}

#[tokio::test]
async fn operators_and_desks_have_a_higher_limit() {
    let store = limited_store().await;
    for expected in ["REQUESTED", "REQUESTED", "REQUESTED", "REQUESTED", OPEN] {
        let by_phone = NewTrip {
            booked_by: Some(operator()),
            ..new_trip(rider(1))
        };
        let mut at_desk = on_account(rider(2), 1);
        at_desk.passenger = for_guest(2).passenger;
        at_desk.billing.as_mut().unwrap().desk = Some(Uuid::from_u128(1).into());
        assert_eq!(order(&store, by_phone).await, expected);
        assert_eq!(order(&store, at_desk).await, expected);
    }
}

#[tokio::test]
async fn the_rides_of_a_series_count_at_their_times_and_as_bookings() {
    let store = limited_store().await;
    let times = [HOUR, HOUR, HOUR + 1799, HOUR + 1800, 5 * HOUR, 9 * HOUR];
    let series = times.map(|seconds| (key(), booking(rider(1), seconds)));
    let results = store.trips.book_trips(&series).await.unwrap();
    let refusals: Vec<_> = results.into_iter().map(Result::err).collect();
    let open = Some(Refusal::TooManyOpenTrips);
    let booked = Some(Refusal::TooManyBookedTrips);
    assert_eq!(refusals, [None, None, open, None, None, booked]);
}

#[tokio::test]
async fn concurrent_moves_do_not_gather_more_trips_than_the_limit() {
    let store = limited_store().await;
    let mut moves = Vec::new();
    for hours in 2..6 {
        let trip = store.book(1, hours * HOUR).await;
        moves.push((trip.id, new_time(&trip, rider(1), (1 - hours) * HOUR)));
    }
    let moved = moves
        .iter()
        .map(|(id, new)| store.trips.move_to(key(), *id, new.clone()));
    let results: Vec<_> = join_all(moved).await.iter().map(state_or_reason).collect();
    let mut sorted = results.clone();
    sorted.sort();
    assert_eq!(sorted, ["SCHEDULED", "SCHEDULED", OPEN, OPEN]);

    let (id, new) = &moves[results.iter().position(|result| result == OPEN).unwrap()];
    let by_operator = NewTime {
        operator: Some(operator()),
        ..new.clone()
    };
    store.trips.move_to(key(), *id, by_operator).await.unwrap();
}

#[tokio::test]
async fn calls_do_not_begin_more_trips_than_the_limit() {
    let store = limited_store().await;
    let by_rider = Actor::Rider(rider(1));
    for (new, by, expected) in [
        (booking(rider(1), 2 * HOUR), by_rider, "REQUESTED"),
        (waiting_for_call(rider(1), HOUR), by_rider, "REQUESTED"),
        (booking(rider(1), 4 * HOUR), by_rider, OPEN),
        (waiting_for_call(rider(1), HOUR), by_rider, OPEN),
        (
            booking(rider(1), 6 * HOUR),
            Actor::Operator(operator()),
            "REQUESTED",
        ),
    ] {
        let trip = store.trips.create(key(), new).await.unwrap();
        let called = store.trips.call(key(), trip.id, by).await;
        assert_eq!(state_or_reason(&called), expected);
    }
}
