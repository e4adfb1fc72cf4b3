//! Bookings whose time has passed during an outage.

use chrono::TimeDelta;
use hexcab_trip::domain::{Actor, Command};

use crate::fixture::*;

const HOUR_S: u64 = 3_600;

#[tokio::test]
async fn an_overdue_booking_waits_for_an_operator_and_ends_for_free() {
    let store = Store::new().await;
    let mut trips = vec![store.book(9, 3_600).await.id];
    for (n, steps) in (1..).zip(0..4) {
        let id = store.book(n, 600).await.id;
        store
            .execute_all(id, to_ride(driver(n)).into_iter().take(steps))
            .await;
        trips.push(id);
    }

    store.advance(8 * HOUR_S);
    for id in &trips {
        let trip = store
            .trips
            .execute_due_deadline(*id)
            .await
            .unwrap()
            .unwrap();
        assert_eq!(
            (trip.state.name(), trip.order.waits_for_call),
            ("SCHEDULED", true)
        );
        assert_eq!(store.trips.execute_due_deadline(*id).await.unwrap(), None);
    }

    let called = store
        .execute(trips[0], Command::Call(Actor::Operator(operator())))
        .await;
    assert_eq!(state_or_reason(&called), "REQUESTED");
    store.advance(12 * HOUR_S + 1);
    let ended = store
        .trips
        .execute_due_deadline(trips[4])
        .await
        .unwrap()
        .unwrap();
    assert_eq!(ended.charge(), Some(usd(0)));
}

#[test]
fn nobody_is_a_no_show_for_a_car_that_set_out_after_the_booked_time() {
    for (search_after_min, fee) in [(55, 500), (70, 0)] {
        let now = start() + TimeDelta::minutes(search_after_min);
        let [offer, accept, arrive, _] = to_ride(driver(1));
        let waiting = [Command::Activate, offer, accept, arrive]
            .iter()
            .fold(trip_in("SCHEDULED"), |trip, command| {
                apply_command(trip, command, now)
            });
        let ended = apply_command(waiting, &no_show(driver(1)), now + TimeDelta::minutes(11));
        assert_eq!(ended.charge(), Some(usd(fee)));
    }
}
