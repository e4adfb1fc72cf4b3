//! Demand from trip events is counted once, even if an event is delivered several times.

use hexcab_bus::{Failure, Handler as _, Incoming, topic};
use hexcab_pricing::{
    city_state::{Cities, CityRules, CityState},
    events::TripHandler,
    store::{DATABASE, Store},
};
use hexcab_proto::trip::v1::{TripCompleted, TripEvent, trip_event::Event};
use hexcab_testkit::{TestDb, eventually};
use hexcab_types::{Timestamp, TripId};
use prost::Message as _;
use uuid::Uuid;

use crate::test_service::{TestService, quote_request, trip_requested};

fn now() -> Timestamp {
    Timestamp::from_timestamp(1_212_192_000, 0).unwrap()
}

fn trip(number: u128) -> TripId {
    Uuid::from_u128(number).into()
}

fn incoming(id: u128, event: &TripEvent) -> Incoming {
    Incoming {
        topic: topic::TRIP.into(),
        partition: 0,
        offset: 0,
        key: "sf".into(),
        id: Uuid::from_u128(id).into(),
        kind: "hexcab.trip.v1.TripRequested".into(),
        source: "trip".into(),
        subject: event.trip.clone(),
        time: now(),
        traceparent: None,
        payload: event.encode_to_vec().into(),
    }
}

async fn handler(db: &TestDb) -> TripHandler {
    let pg = db.connect().await;
    DATABASE.migrate(&pg).await.unwrap();
    let store = Store::new(pg);
    let city = hexcab_cities::City::built_in("sf").unwrap();
    let roads =
        hexcab_cities::road_times(&hexcab_cities::Profile::load("sf").unwrap(), None).unwrap();
    let state = CityState::new(CityRules::new(city).into(), roads, "sf");
    let cities = Cities::from_iter([(state.id.clone(), state)]);
    TripHandler { cities, store }
}

async fn rows(db: &TestDb) -> (i64, i64) {
    let pg = db.connect().await;
    let counts = "SELECT (SELECT count(*) FROM demand), (SELECT count(*) FROM inbox WHERE consumer = 'pricing')";
    sqlx::query_as(counts).fetch_one(pg.pool()).await.unwrap()
}

#[tokio::test]
async fn an_event_that_is_delivered_twice_is_counted_once() {
    let db = TestDb::create("pricing").await;
    let handler = handler(&db).await;
    let event = incoming(1, &trip_requested(trip(7), now()));
    for _ in 0..3 {
        handler.handle(&event).await.unwrap();
    }
    assert_eq!(rows(&db).await, (1, 1));
    // The trip service may publish the event again with another id, for example after its outbox
    // was lost. Then the unique constraint of the demand row prevents a second count.
    handler
        .handle(&incoming(2, &trip_requested(trip(7), now())))
        .await
        .unwrap();
    assert_eq!(rows(&db).await, (1, 2));
}

#[tokio::test]
async fn other_trip_events_are_not_counted_as_demand() {
    let db = TestDb::create("pricing").await;
    let handler = handler(&db).await;
    let completed = TripEvent {
        event: Some(Event::Completed(TripCompleted::default())),
        ..trip_requested(trip(7), now())
    };
    handler.handle(&incoming(1, &completed)).await.unwrap();
    let unknown = TripEvent {
        event: None,
        ..completed
    };
    handler.handle(&incoming(2, &unknown)).await.unwrap();
    assert_eq!(rows(&db).await, (0, 0));
}

#[tokio::test]
async fn an_invalid_event_is_a_poison_message() {
    let db = TestDb::create("pricing").await;
    let handler = handler(&db).await;
    let good = trip_requested(trip(7), now());
    let no_trip = TripEvent {
        trip: String::new(),
        ..good.clone()
    };
    let nothing_after = TripEvent {
        after: None,
        ..good.clone()
    };
    let timeless = TripEvent {
        occur_time: None,
        ..good.clone()
    };
    for event in [no_trip, nothing_after, timeless] {
        let failure = handler.handle(&incoming(1, &event)).await.unwrap_err();
        assert!(matches!(failure, Failure::Poison(_)), "{failure}");
    }
    let garbage = Incoming {
        payload: vec![0xff; 9].into(),
        ..incoming(1, &good)
    };
    assert!(matches!(
        handler.handle(&garbage).await.unwrap_err(),
        Failure::Poison(_)
    ));
    assert_eq!(rows(&db).await, (0, 0));
}

#[tokio::test]
async fn trip_requests_from_kafka_are_counted() {
    let mut service = TestService::start().await;
    service.quote(quote_request()).await.unwrap();
    for number in [7, 8, 7, 8, 7] {
        let event = trip_requested(trip(number), service.clock.now());
        service
            .publish(
                topic::TRIP,
                "hexcab.trip.v1.TripRequested",
                event.encode_to_vec(),
            )
            .await;
    }
    eventually(async || (rows(&service.db).await == (3, 5)).then_some(())).await;
}
