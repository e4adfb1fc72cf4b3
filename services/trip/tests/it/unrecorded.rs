//! Rides whose steps did not arrive in time: a late start, and the office's settlement.

use hexcab_trip::domain::{Command, PaymentMethod, StartCode, Trip};

use crate::fixture::*;

/// Driver 1 has lost this trip at the deadline of the pickup.
async fn lost_in_a_dead_spot(store: &Store) -> Trip {
    let trip = store.en_route(1).await;
    store.advance(3_600);
    store.execute(trip.id, pickup_timeout(1)).await.unwrap()
}

#[tokio::test]
async fn a_late_start_counts_with_the_code_until_another_driver_has_accepted() {
    let by_two = [offer_to(driver(2)), accept(driver(2), 2)];
    for (meanwhile, expected) in [(0, "IN_PROGRESS"), (1, "IN_PROGRESS"), (2, "TRIP_STALLED")] {
        let store = Store::new().await;
        let id = lost_in_a_dead_spot(&store).await.id;
        for command in &by_two[..meanwhile] {
            store.execute(id, command.clone()).await.unwrap();
        }
        for code in [None, Some(StartCode::from_number(1))] {
            assert!(
                store
                    .execute(
                        id,
                        Command::Start {
                            driver: driver(1),
                            code
                        }
                    )
                    .await
                    .is_err()
            );
        }
        assert!(store.execute(id, start_ride(driver(3))).await.is_err());
        assert_eq!(
            state_or_reason(&store.execute(id, start_ride(driver(1))).await),
            expected
        );
    }
}

#[tokio::test]
async fn a_driver_who_gave_the_trip_back_cannot_start_it() {
    let store = Store::new().await;
    let id = store.en_route(1).await.id;
    store
        .execute(id, Command::Release { driver: driver(1) })
        .await
        .unwrap();
    assert_eq!(
        state_or_reason(&store.execute(id, start_ride(driver(1))).await),
        "TRIP_RELEASED"
    );
}

#[tokio::test]
async fn the_office_settles_a_lost_ride_with_its_fare_and_what_was_collected() {
    let store = Store::new().await;
    let id = lost_in_a_dead_spot(&store).await.id;
    let mut settle = settlement(None);
    settle.fare = Some(usd(2_300));
    settle.collected = Some(usd(2_301));
    assert_eq!(
        state_or_reason(
            &store
                .execute(id, Command::Settle(Box::new(settle.clone())))
                .await
        ),
        "AMOUNT_OUT_OF_RANGE"
    );

    settle.collected = Some(usd(2_000));
    let settled = store
        .execute(id, Command::Settle(Box::new(settle)))
        .await
        .unwrap();
    assert_eq!(store.trips.get(id).await.unwrap(), settled);
    assert_eq!(
        (settled.driver(), settled.charge()),
        (Some(driver(1)), Some(usd(2_300)))
    );
    assert_eq!(
        (settled.order.payment_method, settled.order.driver_pay),
        (PaymentMethod::Cash, usd(1_400))
    );
    assert_eq!(
        hexcab_proto::trip::v1::Trip::from(&settled).unpaid,
        Some(usd(300).into())
    );
}

#[tokio::test]
async fn after_a_reassignment_only_a_start_from_a_dead_spot_counts() {
    for (age_s, expected) in [(0, "TRIP_REASSIGNED"), (120, "IN_PROGRESS")] {
        let store = Store::new().await;
        let id = store.en_route(1).await.id;
        store.execute(id, reassign()).await.unwrap();
        store.advance(600);
        let tapped = tapped(start_ride(driver(1)), 600 - age_s);
        assert_eq!(state_or_reason(&store.execute(id, tapped).await), expected);
    }
}
