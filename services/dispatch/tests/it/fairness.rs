//! Work is shared between drivers.

use hexcab_proto::{common::v1::Money, trip::v1::State};
use hexcab_testkit::eventually;

use crate::{Harness, place};

#[tokio::test(flavor = "multi_thread")]
async fn the_driver_who_has_earned_less_gets_the_next_ride_even_after_a_restart() {
    let mut harness = Harness::without_dispatch().await;
    harness.members_change = true;
    harness.policy = Some("batched".to_owned());
    harness.location.show(harness.clock.clone());
    harness.start().await;
    let front = harness.location.driver_at(place(0));
    let back = harness.location.driver_at(place(1));
    let first = harness.trip.request(place(0)).await;
    assert_eq!(harness.until_offered(first, 1).await, front.name());
    harness.trip.accept(first).await;
    harness
        .trip
        .change(first, |trip| {
            trip.set_state(State::Completed);
            trip.driver_due = Some(Money {
                amount_minor: 900,
                currency_code: "USD".to_owned(),
            });
        })
        .await;
    eventually(async || (harness.trip.saved_deficits() == 2).then_some(())).await;

    harness.stop().await;
    harness.start().await;
    let second = harness.trip.request(place(0)).await;
    assert_eq!(harness.until_offered(second, 1).await, back.name());
    let explanation = harness.words(second).await;
    assert!(
        explanation.contains("has earned less per hour online"),
        "{explanation}"
    );
}
