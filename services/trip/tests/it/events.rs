//! Published events are complete and in order, and each event of payment has its effect once.

use std::sync::Arc;

use async_trait::async_trait;
use hexcab_bus::{BusConfig, Consumer, Failure, Handler, Incoming, Outgoing, Producer, topic};
use hexcab_chassis::{Readiness, Tasks};
use hexcab_proto::{
    payment::v1::{HoldDeclined, HoldPlaced, PaymentEvent, payment_event::Event as Payment},
    trip::v1::{self as proto, TripEvent},
};
use hexcab_testkit::eventually;
use hexcab_trip::{
    domain::{Canceller, Command},
    events::PaymentEvents,
    store::ConsumeResult,
};
use hexcab_types::{EventId, TripId};
use prost::Message as _;
use tokio::sync::Mutex;
use uuid::Uuid;

use crate::{api::Service, fixture::*};

fn payment(trip: &str, event: Payment) -> PaymentEvent {
    PaymentEvent {
        intent: format!("intents/{}", Uuid::new_v4()),
        trip: trip.to_owned(),
        rider: rider(1).name(),
        version: 2,
        occur_time: None,
        event: Some(event),
        ..PaymentEvent::default()
    }
}

fn declined(trip: TripId) -> PaymentEvent {
    payment(
        &trip.name(),
        Payment::HoldDeclined(HoldDeclined {
            code: "card_declined".into(),
            is_unconfirmed: false,
            is_obsolete: false,
        }),
    )
}

fn delivered(event: &PaymentEvent) -> Incoming {
    Incoming {
        topic: topic::PAYMENT.to_owned(),
        partition: 0,
        offset: 0,
        key: event.trip.clone(),
        id: EventId::from(Uuid::new_v4()),
        kind: "hexcab.payment.v1.HoldDeclined".into(),
        source: "payment".into(),
        subject: event.intent.clone(),
        time: start(),
        traceparent: None,
        payload: event.encode_to_vec().into(),
    }
}

#[tokio::test]
async fn a_declined_hold_cancels_the_trip_once_and_frees_the_driver() {
    let store = Store::new().await;
    let handler = PaymentEvents::new(store.trips.0.clone());
    let trip = store.offered(1).await.id;
    store.execute_all(trip, [accept(driver(1), 1)]).await;
    let event = delivered(&declined(trip));
    handler.handle(&event).await.unwrap();
    handler.handle(&event).await.unwrap();
    let cancelled = proto::Trip::from(&store.trips.get(trip).await.unwrap());
    assert_eq!(cancelled.state(), proto::State::Cancelled);
    assert_eq!(cancelled.version, 4);
    assert_eq!(
        cancelled.cancellation.unwrap().reason(),
        proto::CancelReason::PaymentDeclined
    );
    let next = store.request(2).await.id;
    assert_eq!(
        state_or_reason(&store.execute(next, offer_to(driver(1))).await),
        "OFFERED"
    );
}

#[tokio::test]
async fn a_repeated_event_is_a_duplicate() {
    let store = Store::new().await;
    let trip = store.offered(1).await.id;
    let event = delivered(&declined(trip));
    let order = || Some((trip, Command::Cancel(Canceller::PaymentDeclined)));
    let consumed = store.trips.0.consume(&event, order()).await.unwrap();
    assert!(
        matches!(consumed, ConsumeResult::Executed(_)),
        "{consumed:?}"
    );
    let again = store.trips.0.consume(&event, order()).await.unwrap();
    assert_eq!(again, ConsumeResult::Duplicate);
}

#[tokio::test]
async fn a_declined_hold_has_no_effect_on_a_started_ride() {
    let store = Store::new().await;
    let handler = PaymentEvents::new(store.trips.0.clone());
    let trip = store.offered(1).await.id;
    let riding = store
        .execute_all(
            trip,
            [
                accept(driver(1), 1),
                arrive(driver(1)),
                start_ride(driver(1)),
            ],
        )
        .await;
    handler.handle(&delivered(&declined(trip))).await.unwrap();
    assert_eq!(store.trips.get(trip).await.unwrap(), riding);
    let consumed: i64 = sqlx::query_scalar("SELECT count(*) FROM inbox")
        .fetch_one(store.pg.pool())
        .await
        .unwrap();
    assert_eq!(consumed, 1);
}

#[tokio::test]
async fn other_events_are_ignored_and_invalid_ones_are_poison() {
    let store = Store::new().await;
    let handler = PaymentEvents::new(store.trips.0.clone());
    let trip = store.request(1).await;
    let current_driver = payment(
        &trip.id.name(),
        Payment::HoldPlaced(HoldPlaced {
            amount: Some(usd(1840).into()),
        }),
    );
    handler.handle(&delivered(&current_driver)).await.unwrap();
    assert_eq!(store.trips.get(trip.id).await.unwrap(), trip);

    let mut garbage = delivered(&current_driver);
    garbage.payload = vec![0xff; 7].into();
    let nobody = declined(TripId::from(Uuid::new_v4()));
    let unnamed = payment("riders/1", Payment::HoldDeclined(HoldDeclined::default()));
    for bad in [garbage, delivered(&nobody), delivered(&unnamed)] {
        let failure = handler.handle(&bad).await.unwrap_err();
        assert!(matches!(failure, Failure::Poison(_)), "{failure:?}");
    }
}

#[derive(Default)]
struct EventCollector(Mutex<Vec<Incoming>>);

#[async_trait]
impl Handler for EventCollector {
    async fn handle(&self, event: &Incoming) -> Result<(), Failure> {
        self.0.lock().await.push(event.clone());
        Ok(())
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn events_are_published_in_order_and_a_declined_hold_is_consumed() {
    let mut service = Service::start().await;
    let bus = BusConfig::for_tests(service.broker.brokers());
    let collector = Arc::new(EventCollector::default());
    let tasks = Tasks::new();
    let consumer = Consumer::new(
        &bus,
        "collector",
        &[topic::TRIP],
        collector.clone(),
        Readiness::new().component("kafka"),
    );
    tasks.spawn("collector", consumer.run(tasks.shutdown()));

    let trip = service.create(1).await;
    service.offer(&trip.name, 1).await;
    let bad_card = payment(
        &trip.name,
        Payment::HoldDeclined(HoldDeclined {
            code: "card_declined".into(),
            is_unconfirmed: false,
            is_obsolete: false,
        }),
    );
    let outgoing = Outgoing {
        topic: topic::PAYMENT,
        key: trip.name.clone(),
        kind: "hexcab.payment.v1.HoldDeclined".into(),
        source: "payment",
        subject: bad_card.intent.clone(),
        time: start(),
        payload: bad_card.encode_to_vec(),
        traceparent: None,
    };
    Producer::connect(&bus)
        .unwrap()
        .publish(outgoing)
        .await
        .unwrap();

    let received = eventually(|| async {
        let received = collector.0.lock().await;
        (received.len() >= 3).then(|| received.clone())
    })
    .await;
    let kinds: Vec<&str> = received.iter().map(|event| event.kind.as_str()).collect();
    assert_eq!(
        kinds,
        [
            "hexcab.trip.v1.TripRequested",
            "hexcab.trip.v1.OfferMade",
            "hexcab.trip.v1.TripCancelled"
        ]
    );
    for (version, event) in (1..).zip(&received) {
        assert_eq!((event.key.as_str(), &event.subject), ("sf", &trip.name));
        let result = TripEvent::decode(event.payload.clone()).unwrap();
        assert_eq!(
            (result.version, result.after.unwrap().version),
            (version, version)
        );
    }
    let last = TripEvent::decode(received[2].payload.clone()).unwrap();
    let Some(proto::trip_event::Event::Cancelled(cancelled)) = last.event else {
        panic!("{last:?}")
    };
    assert_eq!(cancelled.driver, driver(1).name());
    tasks.stop(std::time::Duration::from_secs(10)).await;
    service.stop().await;
}
