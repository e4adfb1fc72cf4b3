//! Steps that arrive later than the driver has tapped them.

use chrono::TimeDelta;
use hexcab_trip::domain::State;
use hexcab_types::Timestamp;

use crate::fixture::*;

fn after(seconds: i64) -> Timestamp {
    start() + TimeDelta::seconds(seconds)
}

#[tokio::test]
async fn a_step_has_the_time_of_its_tap_between_the_previous_step_and_now() {
    for (taps, expected) in [
        ([60, 90, 400], [60, 90, 400]),
        ([60, 30, 9_000], [60, 60, 600]),
    ] {
        let store = Store::new().await;
        let id = store.en_route(1).await.id;
        store.advance(600);
        for (step, seconds) in [arrive, start_ride, complete_ride].into_iter().zip(taps) {
            store
                .execute(id, tapped(step(driver(1)), seconds))
                .await
                .unwrap();
        }
        let trip = store.trips.get(id).await.unwrap();
        let State::Completed { ride, at, .. } = trip.state else {
            panic!("{trip:?}")
        };
        assert_eq!([ride.arrival.at, ride.at, at], expected.map(after));
        assert_eq!(trip.updated_at, after(600));
    }
}

#[tokio::test]
async fn an_arrival_that_is_dated_back_earns_no_fee() {
    let store = Store::new().await;
    let id = store.en_route(1).await.id;
    store.advance(600);
    store
        .execute(id, tapped(arrive(driver(1)), 0))
        .await
        .unwrap();
    assert!(store.execute(id, no_show(driver(1))).await.is_err());
    store.execute(id, start_ride(driver(1))).await.unwrap();
    let trip = store.execute(id, complete_ride(driver(1))).await.unwrap();
    assert_eq!(trip.charge(), Some(trip.order.fare));
    assert_eq!(trip.evidence.unwrap().waived, Some(usd(360)));
}

#[tokio::test]
async fn a_late_driver_cannot_date_their_arrival_back_for_a_cancellation_fee() {
    let store = Store::new().await;
    let trip = store.en_route(1).await;
    store.advance(1_200);
    store
        .execute(trip.id, tapped(arrive(driver(1)), 0))
        .await
        .unwrap();
    let cancelled = store
        .execute(trip.id, cancel(trip.order.rider))
        .await
        .unwrap();
    assert_eq!(cancelled.charge(), Some(usd(0)));
}

#[tokio::test]
async fn waiting_ends_at_the_tap_of_the_start() {
    let store = Store::new().await;
    let id = store.en_route(1).await.id;
    store.execute(id, arrive(driver(1))).await.unwrap();
    store.advance(600);
    let trip = store
        .execute(id, tapped(start_ride(driver(1)), 180))
        .await
        .unwrap();
    assert!(matches!(trip.state, State::InProgress(ride) if ride.waiting_fee == usd(45)));
}
