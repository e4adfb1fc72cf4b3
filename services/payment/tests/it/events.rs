//! Trip events that are delivered twice, late, out of order, or with invalid content.

use hexcab_bus::{Failure, Incoming};
use hexcab_payment::intents::domain::State;
use hexcab_proto::trip::v1 as trip;
use uuid::Uuid;

use crate::{
    receipts::issue_all,
    rig::{Ride, Rig, incoming, usd},
};

/// The same event with a new id, as if the trip service had published it twice.
fn republished(event: &Incoming) -> Incoming {
    Incoming {
        id: Uuid::now_v7().into(),
        ..event.clone()
    }
}

fn permutations(count: usize) -> Vec<Vec<usize>> {
    if count == 0 {
        return vec![Vec::new()];
    }
    let shorter = permutations(count - 1);
    let insert = |rest: &Vec<usize>, at: usize| [&rest[..at], &[count - 1], &rest[at..]].concat();
    shorter
        .iter()
        .flat_map(|rest| (0..count).map(move |at| insert(rest, at)))
        .collect()
}

#[tokio::test]
async fn repeated_and_reordered_events_charge_once() {
    let rig = Rig::start().await;
    for order in permutations(5) {
        let ride = Ride::new();
        let requested = ride.requested();
        let completed = ride.completed(2_000);
        let events = [
            requested.clone(),
            requested.clone(),
            republished(&requested),
            completed.clone(),
            completed.clone(),
        ];
        for index in &order {
            rig.deliver(&events[*index]).await;
            if index % 2 == 0 {
                rig.run_due_steps().await;
            }
        }
        rig.run_due_steps().await;
        assert!(
            matches!(rig.intent(&ride).await.state, State::Captured { .. }),
            "{order:?}"
        );
        assert_eq!(
            rig.sandbox.payments(&ride).await,
            [("succeeded".to_owned(), 2_000)],
            "{order:?}"
        );
        assert_eq!(
            rig.published_kinds(&ride).await,
            ["HoldPlaced", "Captured"],
            "{order:?}"
        );
    }
}

#[tokio::test]
async fn events_that_are_handled_together_have_the_same_effect() {
    let rig = Rig::start().await;
    let [driven, cancelled, in_cash] = [(); 3].map(|()| Ride::new());
    let requested = driven.requested();
    let events = [
        requested.clone(),
        cancelled.requested(),
        requested.clone(),
        Ride::in_cash(&in_cash.requested()),
        cancelled.cancelled(0),
        driven.completed(2_000),
        Ride::in_cash(&in_cash.completed(2_000)),
        republished(&requested),
        cancelled.completed(2_000),
    ];
    for _ in 0..2 {
        rig.deliver_together(&events).await.unwrap();
        rig.run_due_steps().await;
    }
    let state = async |ride| rig.intent(ride).await.state;
    assert!(matches!(state(&driven).await, State::Captured { .. }));
    assert_eq!(state(&cancelled).await, State::Voided { hold: None });
    assert_eq!(state(&in_cash).await, State::PaidInCar);
    let paid = [("succeeded".to_owned(), 2_000)];
    assert_eq!(rig.sandbox.payments(&driven).await, paid);
    rig.assert_settled().await;
}

#[tokio::test]
async fn an_invalid_event_prevents_all_that_are_handled_together_with_it() {
    let rig = Rig::start().await;
    let ride = Ride::new();
    let events = [ride.requested(), Ride::new().completed(-5)];
    let refused = rig.deliver_together(&events).await;
    assert!(matches!(refused, Err(Failure::Poison(_))), "{refused:?}");
    let stored = rig.intents.intent_with_details(ride.trip).await.unwrap();
    assert_eq!(stored, None);
    // The consumer then passes them one by one.
    rig.deliver(&events[0]).await;
    assert_eq!(rig.intent(&ride).await.state, State::RequiresHold);
}

#[tokio::test]
async fn a_trip_that_ended_before_its_request_arrived_is_never_held() {
    let rig = Rig::start().await;
    let ride = Ride::new();
    rig.deliver(&ride.cancelled(0)).await;
    rig.run_due_steps().await;
    rig.deliver(&ride.requested()).await;
    rig.run_due_steps().await;
    assert_eq!(rig.intent(&ride).await.state, State::Voided { hold: None });
    assert_eq!(rig.sandbox.payments(&ride).await, []);
    assert_eq!(rig.published_kinds(&ride).await, ["Voided"]);
}

#[tokio::test]
async fn an_event_has_one_inbox_row() {
    let rig = Rig::start().await;
    let ride = Ride::new();
    let requested = ride.requested();
    rig.deliver(&requested).await;
    rig.deliver(&requested).await;
    let rows: i64 = sqlx::query_scalar(
        "SELECT count(*) FROM inbox WHERE consumer = 'payment' AND event_id = $1",
    )
    .bind(requested.id.uuid())
    .fetch_one(rig.pg.pool())
    .await
    .unwrap();
    assert_eq!(rows, 1);
}

#[tokio::test]
async fn events_without_a_payment_change_nothing() {
    let rig = Rig::start().await;
    let ride = Ride::new();
    let after = trip::Trip {
        name: ride.trip.name(),
        ..trip::Trip::default()
    };
    rig.deliver(&incoming(
        after.clone(),
        trip::trip_event::Event::DriverArrived(trip::DriverArrived {}),
    ))
    .await;
    rig.deliver(&ride.started(0)).await;
    let free = trip::Trip {
        rider: ride.rider.name(),
        fare: usd(0),
        payment_method: trip::PaymentMethod::Card.into(),
        ..after
    };
    rig.deliver(&incoming(
        free,
        trip::trip_event::Event::Requested(trip::TripRequested {}),
    ))
    .await;
    assert_eq!(
        rig.intents.intent_with_details(ride.trip).await.unwrap(),
        None
    );
}

#[tokio::test]
async fn invalid_events_are_poison_messages() {
    let rig = Rig::start().await;
    let ride = Ride::new();
    let requested = ride.requested();
    let garbage = Incoming {
        payload: vec![0xff; 7].into(),
        ..requested.clone()
    };
    let nameless = trip::Trip {
        fare: usd(100),
        ..trip::Trip::default()
    };
    let negative = trip::Trip {
        name: ride.trip.name(),
        rider: ride.rider.name(),
        fare: usd(-1),
        ..trip::Trip::default()
    };
    let kind = || trip::trip_event::Event::Requested(trip::TripRequested {});
    for event in [
        garbage,
        incoming(nameless, kind()),
        incoming(negative, kind()),
        ride.completed(-5),
    ] {
        assert!(matches!(
            rig.deliver_invalid(&event).await,
            Failure::Poison(_)
        ));
    }
    assert_eq!(
        rig.intents.intent_with_details(ride.trip).await.unwrap(),
        None,
        "an invalid event changes nothing"
    );
}

#[tokio::test]
async fn events_name_the_event_of_the_trip_that_they_follow() {
    let rig = Rig::start().await;
    let ride = Ride::new();
    let requested = ride.requested();
    let completed = ride.completed(2_000);
    for event in [&requested, &completed] {
        rig.deliver(event).await;
        rig.run_due_steps().await;
    }
    issue_all(&rig).await;
    let published = rig.published_events(&ride).await;
    let named = published
        .into_iter()
        .map(|(kind, event)| (kind, event.trip_event));
    let expected = [
        ("HoldPlaced", &requested),
        ("Captured", &completed),
        ("ReceiptIssued", &completed),
    ]
    .map(|(kind, event)| (kind.to_owned(), event.id.to_string()));
    assert_eq!(named.collect::<Vec<_>>(), expected);
}
