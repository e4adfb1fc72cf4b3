//! Trips that cost something else than was held: another destination, extras and rounding.

use hexcab_bus::Incoming;
use hexcab_proto::trip::v1 as trip;

use crate::rig::{Ride, Rig, incoming, usd};

fn destination_changed(ride: &Ride, fare: i64) -> Incoming {
    let after = trip::Trip {
        fare: usd(fare),
        ..ride.driven()
    };
    let event = trip::trip_event::Event::DestinationChanged(trip::DestinationChanged::default());
    incoming(after, event)
}

#[tokio::test]
async fn the_fare_of_the_last_destination_is_collected() {
    let rig = Rig::start().await;
    // All trips are of one rider, and open at the same time.
    let first = Ride::new();
    let cases: [(&[i64], &[i64]); 3] = [
        (&[1_500], &[1_500]),
        (&[3_100], &[3_100]),
        // A hold is increased once.
        (&[2_500, 3_100], &[2_500, 600]),
    ];
    let rides = cases.map(|_| Ride {
        rider: first.rider,
        ..Ride::new()
    });
    for (ride, (fares, _)) in rides.iter().zip(cases) {
        rig.deliver(&ride.requested()).await;
        for fare in fares {
            rig.deliver(&destination_changed(ride, *fare)).await;
        }
    }
    rig.run_due_steps().await;
    for (ride, (fares, payments)) in rides.iter().zip(cases) {
        rig.deliver(&ride.completed(*fares.last().unwrap())).await;
        rig.run_due_steps().await;
        let paid = rig.sandbox.payments(ride).await;
        let amounts: Vec<i64> = paid.into_iter().map(|(_, minor)| minor).collect();
        assert_eq!(amounts, payments, "{fares:?}");
        assert_eq!(rig.cards.debts(ride.rider).await.unwrap(), []);
    }
    rig.assert_settled().await;
}

#[tokio::test]
async fn the_driver_gets_the_extras_and_the_house_the_rounding() {
    let rig = Rig::start().await;
    let by_card = Ride::new();
    rig.deliver(&by_card.requested()).await;
    rig.deliver(&by_card.completed_with_toll(875, 0)).await;
    rig.run_due_steps().await;
    let paid = [2_000, 875].map(|minor| ("succeeded".to_owned(), minor));
    assert_eq!(rig.sandbox.payments(&by_card).await, paid);
    let balances = rig.balances(&by_card).await;
    assert_eq!(balances["driver"], (2_275, 0));
    assert_eq!(balances["platform:revenue"], (450, 0));

    let in_cash = Ride::new();
    rig.deliver(&Ride::in_cash(&in_cash.completed_with_toll(877, -2)))
        .await;
    let balances = rig.balances(&in_cash).await;
    assert_eq!(balances["driver"], (-598, 0));
    assert_eq!(balances["platform:revenue"], (450 + 448, 0));
    assert_eq!(balances["platform:tax"], (2 * 150, 0));
    rig.assert_settled().await;
}

fn edited(ride: &Ride, fare: i64) -> Incoming {
    let after = trip::Trip {
        fare: usd(fare),
        ..ride.trip_state()
    };
    incoming(
        after,
        trip::trip_event::Event::Edited(trip::TripEdited::default()),
    )
}

#[tokio::test]
async fn the_hold_follows_an_edit_of_the_price_or_from_cash_to_the_card() {
    let rig = Rig::start().await;
    for ordered_with in [trip::PaymentMethod::Card, trip::PaymentMethod::Cash] {
        let ride = Ride::new();
        rig.deliver(&Ride::paid_with(&ride.requested(), ordered_with))
            .await;
        rig.deliver(&edited(&ride, 3_100)).await;
        rig.run_due_steps().await;
        let intent = rig.intent(&ride).await;
        assert_eq!(intent.amount.minor + intent.increment.minor, 3_100);

        rig.deliver(&ride.completed(3_100)).await;
        rig.run_due_steps().await;
        assert_eq!(
            rig.sandbox.payments(&ride).await,
            [("succeeded".to_owned(), 3_100)]
        );
    }
    rig.assert_settled().await;
}
