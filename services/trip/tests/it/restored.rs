//! Trips that were open in a restored backup.

use chrono::TimeDelta;
use hexcab_trip::domain::{Actor, Command, Trip};

use crate::fixture::*;

fn in_doubt(state: &str) -> Trip {
    apply_command(trip_in(state), &Command::NoteRestore, start())
}

#[tokio::test]
async fn only_a_booking_whose_time_is_ahead_still_seeks_a_car() {
    let store = Store::new().await;
    let booked = store.book(9, 7_200).await.id;
    let mut trips = vec![booked];
    for (n, steps) in (1..).zip(0..=4) {
        let id = store.request(n).await.id;
        store
            .execute_all(id, to_ride(driver(n)).into_iter().take(steps))
            .await;
        trips.push(id);
    }
    sqlx::query("INSERT INTO restored_trips SELECT id FROM trips")
        .execute(store.pg.pool())
        .await
        .unwrap();
    store.advance(3_600);
    assert_eq!(store.trips.doubt_restored_trips().await.unwrap(), 6);
    assert_eq!(store.trips.doubt_restored_trips().await.unwrap(), 0);

    let mut seen = Vec::new();
    for id in &trips {
        store.trips.execute_due_deadline(*id).await.unwrap();
        let trip = store.trips.get(*id).await.unwrap();
        assert!(trip.is_in_doubt());
        seen.push((trip.state.name(), trip.order.waits_for_call));
    }
    let held = ("SCHEDULED", true);
    assert_eq!(
        seen,
        [
            ("SCHEDULED", false),
            held,
            held,
            held,
            held,
            ("IN_PROGRESS", false)
        ]
    );

    let called = store
        .execute(trips[1], Command::Call(Actor::Rider(rider(1))))
        .await;
    assert_eq!(state_or_reason(&called), "REQUESTED");
    assert!(!store.trips.get(trips[1]).await.unwrap().is_in_doubt());

    store.advance(3_500);
    for _reminder_and_search in 0..2 {
        store.trips.execute_due_deadline(booked).await.unwrap();
    }
    assert_eq!(
        store.trips.get(booked).await.unwrap().state.name(),
        "REQUESTED"
    );

    store.advance(13 * 3_600);
    for id in &trips[2..] {
        let ended = store
            .trips
            .execute_due_deadline(*id)
            .await
            .unwrap()
            .unwrap();
        assert_eq!(
            (ended.state.name(), ended.charge()),
            ("CANCELLED", Some(usd(0)))
        );
    }
}

#[test]
fn a_trip_in_doubt_costs_nothing_that_it_would_cost_otherwise() {
    for (state, command, after_min) in [
        ("ARRIVED", no_show(driver(1)), 11),
        ("ARRIVED", cancel(rider(1)), 4),
        ("IN_PROGRESS", Command::OrderAgain, 90),
        ("IN_PROGRESS", Command::CloseRide, 300),
    ] {
        let now = start() + TimeDelta::minutes(after_min);
        let charges = [trip_in(state), in_doubt(state)]
            .map(|trip| apply_command(trip, &command, now).charge());
        assert_eq!(
            charges.map(|charge| charge.unwrap().minor > 0),
            [true, false],
            "{command:?}"
        );
    }
}

#[test]
fn a_new_driver_does_not_confirm_a_booking_that_may_be_cancelled() {
    let now = start() + TimeDelta::minutes(55);
    let [offer, accept, arrive, _] = to_ride(driver(1));
    let waiting = [Command::Activate, offer, accept, arrive]
        .iter()
        .fold(in_doubt("SCHEDULED"), |trip, command| {
            apply_command(trip, command, now)
        });
    let ended = apply_command(waiting, &no_show(driver(1)), now + TimeDelta::minutes(11));
    assert_eq!(ended.charge(), Some(usd(0)));
}

#[test]
fn a_start_confirms_the_trip_and_charges_no_waiting_for_the_lost_time() {
    let now = start() + TimeDelta::minutes(10);
    let started = apply_command(in_doubt("ARRIVED"), &start_ride(driver(1)), now);
    assert!(!started.is_in_doubt());
    let fare = started.order.fare;
    let closed = apply_command(started, &Command::CloseRide, now + TimeDelta::days(1));
    assert_eq!(closed.charge(), Some(fare));
}
