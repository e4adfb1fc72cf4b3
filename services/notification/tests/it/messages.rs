//! The logs of riders and drivers.

use std::time::Duration;

use hexcab_chassis::Clock;
use hexcab_notification::{
    config::KeepConfig,
    domain::{
        message::{Kind, NewMessage},
        user::User,
        webhook_event::WebhookEvent,
    },
    events::TripNews,
    grpc::messages::message_to_proto,
    store::{Store, record::EventNews, schema},
};
use hexcab_proto::{
    identity::v1::{AccountErased, IdentityEvent, identity_event},
    notification::v1::{AcknowledgeMessagesRequest, Message, MessageKind, WatchMessagesRequest},
    trip::v1::{DriverArrived, OfferAccepted, TripCompleted, TripStarted, trip_event::Event},
};
use hexcab_testkit::{TestDb, eventually};
use hexcab_types::{Timestamp, TripId};
use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;
use tonic::Code;
use uuid::Uuid;

use crate::test_service::{Ride, TestService, refusal, request_id};

fn kinds(messages: &[Message]) -> Vec<(i64, MessageKind)> {
    let kind = |message: &Message| (message.seq, message.kind());
    messages.iter().map(kind).collect()
}

fn watch(user: &str, since: i64) -> WatchMessagesRequest {
    WatchMessagesRequest {
        user: user.to_owned(),
        since,
        stop: false,
    }
}

#[tokio::test]
async fn a_ride_is_in_both_logs_in_order() {
    let mut service = TestService::start().await;
    let ride = Ride::new();
    service.offer(&ride).await;
    let accepted = OfferAccepted::default();
    service
        .publish(&ride.accepted(), Event::OfferAccepted(accepted))
        .await;
    for event in [
        Event::DriverArrived(DriverArrived {}),
        Event::Started(TripStarted::default()),
        Event::Completed(TripCompleted::default()),
    ] {
        service.publish(&ride.accepted(), event).await;
    }
    let of_rider = service.wait_for(&ride.rider, 4).await;
    let expected = [
        (1, MessageKind::DriverFound),
        (2, MessageKind::DriverArrived),
        (3, MessageKind::RideStarted),
        (4, MessageKind::RideCompleted),
    ];
    assert_eq!(kinds(&of_rider), expected);
    let of_driver = service.wait_for(&ride.driver, 2).await;
    let expected = [(1, MessageKind::OfferMade), (2, MessageKind::RideCompleted)];
    assert_eq!(kinds(&of_driver), expected);
    assert!(of_driver[0].expire_time.is_some());

    let rest = service.list(&ride.rider, 2).await;
    assert_eq!(kinds(&rest.messages), kinds(&of_rider[2..]));
    assert_eq!((rest.last_seq, rest.acknowledged_seq), (4, 0));
    let acknowledge = async |seq| {
        let request = AcknowledgeMessagesRequest {
            request_id: request_id(),
            user: ride.rider.clone(),
            seq,
        };
        let response = service.messages.clone().acknowledge_messages(request).await;
        response.map(|response| response.into_inner().acknowledged_seq)
    };
    assert_eq!(acknowledge(3).await.unwrap(), 3);
    assert_eq!(acknowledge(1).await.unwrap(), 3);
    let unknown = ("SEQ_UNKNOWN".to_owned(), Code::InvalidArgument);
    assert_eq!(refusal(acknowledge(5).await), unknown);

    // The numbers of an erased account are not used again.
    let erased = IdentityEvent {
        account: ride.rider.clone(),
        event: Some(identity_event::Event::AccountErased(AccountErased {})),
        ..IdentityEvent::default()
    };
    service.publish_identity("AccountErased", erased).await;
    eventually(async || {
        let left = service.list(&ride.rider, 0).await;
        (left.messages.is_empty() && left.last_seq == 4).then_some(())
    })
    .await;
    service.restart().await;
    assert_eq!(service.list(&ride.rider, 0).await.last_seq, 4);
}

#[tokio::test]
async fn a_stream_sends_stored_and_new_messages_once_and_in_order() {
    let service = TestService::start().await;
    let ride = Ride::new();
    let arrived = || Event::DriverArrived(DriverArrived {});
    for _ in 0..3 {
        service.publish(&ride.accepted(), arrived()).await;
    }
    service.wait_for(&ride.rider, 3).await;

    let (requests, outgoing) = mpsc::channel(10);
    let mut client = service.messages.clone();
    requests.send(watch(&ride.rider, 1)).await.unwrap();
    requests.send(watch(&ride.driver, 0)).await.unwrap();
    let response = client.watch_messages(ReceiverStream::new(outgoing)).await;
    let mut responses = response.unwrap().into_inner();
    let mut seqs = Vec::new();
    while seqs.len() < 6 {
        let response = responses.message().await.unwrap().unwrap();
        assert_eq!(response.user, ride.rider);
        assert_eq!(response.since, seqs.last().copied().unwrap_or(1));
        seqs.extend(response.messages.iter().map(|message| message.seq));
        if seqs.len() < 6 {
            service.publish(&ride.accepted(), arrived()).await;
        }
    }
    assert_eq!(seqs, [2, 3, 4, 5, 6, 7]);

    // What a gateway asks for again is sent again.
    requests.send(watch(&ride.rider, 6)).await.unwrap();
    let again = responses.message().await.unwrap().unwrap();
    assert_eq!((again.since, again.messages.len()), (6, 1));
    drop(requests);
    assert_eq!(responses.message().await.unwrap(), None);
}

/// An event about a trip that gives its rider a message.
fn event_news(user: User, trip: TripId, kind: Kind, at: Timestamp) -> EventNews<'static> {
    EventNews {
        event_id: Uuid::now_v7(),
        kind: "hexcab.trip.v1.DriverArrived",
        subject: "trips/1",
        news: TripNews {
            trip,
            at,
            messages: vec![NewMessage::new(user, kind)],
            ends_offer: false,
            webhook_event: Some(WebhookEvent::DriverArrived),
            body: serde_json::Value::Null,
            city: "sf".to_owned(),
            about: String::new(),
            tells_passenger: false,
            pickup_eta_s: 0,
        },
    }
}

#[tokio::test]
async fn an_event_is_recorded_once_and_deleted_later() {
    let db = TestDb::create("notification").await;
    let pg = db.connect().await;
    schema::migrate(&pg).await.unwrap();
    let store = Store::new(pg.clone(), Vec::new());
    let (clock, _) = Clock::manual(Clock::system().now());
    let now = clock.now();
    let user = User::Rider(Uuid::now_v7().into());
    let event = event_news(user, Uuid::now_v7().into(), Kind::DriverArrived, now);
    for new_events in [vec![event.event_id], Vec::new()] {
        let recorded = store
            .record(std::slice::from_ref(&event), &clock, now)
            .await
            .unwrap();
        assert_eq!(recorded.new_events, new_events);
        assert_eq!(store.log_state(user).await.unwrap().last_seq, 1);
    }
    let day = Duration::from_secs(24 * 3_600);
    let keep = KeepConfig::default();
    for (age, left) in [(29 * day, 1), (62 * day, 0)] {
        store.delete_expired(now + age, &keep).await.unwrap();
        let messages = store.messages(&[(user.to_string(), 0)], 10).await.unwrap();
        assert_eq!(messages.len(), left, "after {age:?}");
    }
}

#[tokio::test]
async fn a_message_of_a_newer_version_stops_no_other() {
    let db = TestDb::create("notification").await;
    let pg = db.connect().await;
    schema::migrate(&pg).await.unwrap();
    let user = User::Rider(Uuid::now_v7().into()).to_string();
    sqlx::query(
        "WITH log AS (INSERT INTO logs (user_name, last_seq) VALUES ($1, 2) RETURNING log_id) \
         INSERT INTO messages (log_id, seq, kind, trip_id, offer_number, reason, create_time, write_time) \
         SELECT log_id, seq, kind, gen_random_uuid(), 0, '', now(), now() \
         FROM log, (VALUES (1, 'RIDE_BY_BOAT'), (2, 'DRIVER_ARRIVED')) AS written (seq, kind)",
    )
    .bind(&user)
    .execute(pg.pool())
    .await
    .unwrap();
    let read = Store::new(pg, Vec::new())
        .messages(&[(user, 0)], 10)
        .await
        .unwrap();
    let messages: Vec<Message> = read
        .into_iter()
        .flat_map(|(_, messages)| messages)
        .map(message_to_proto)
        .collect();
    let expected = [
        (1, MessageKind::Unspecified),
        (2, MessageKind::DriverArrived),
    ];
    assert_eq!(kinds(&messages), expected);
}

/// Some events of a statement are new, some were recorded before, and one is in it twice.
#[tokio::test]
async fn events_that_are_recorded_together_give_messages_in_their_order() {
    let db = TestDb::create("notification").await;
    let pg = db.connect().await;
    schema::migrate(&pg).await.unwrap();
    let store = Store::new(pg.clone(), Vec::new());
    let (clock, _) = Clock::manual(Clock::system().now());
    let now = clock.now();
    let users = [1, 2].map(|id| User::Driver(Uuid::from_u128(id).into()));
    for user in users {
        sqlx::query(
            "INSERT INTO devices VALUES (gen_random_uuid(), $1, '', 'FCM', $1, NULL, NULL, now())",
        )
        .bind(user.to_string())
        .execute(pg.pool())
        .await
        .unwrap();
    }
    let trips = [1, 2].map(|id| TripId::from(Uuid::from_u128(id)));
    let offer = |user, trip| event_news(users[user], trips[trip], Kind::OfferMade, now);
    let answer = |user, trip| {
        let mut event = event_news(users[user], trips[trip], Kind::TripTaken, now);
        event.news.ends_offer = true;
        event
    };
    let first = offer(0, 0);
    let answered = answer(0, 0);
    let second = offer(1, 0);
    let other = offer(0, 1);
    let other_answered = answer(1, 1);
    let steps = [
        vec![first.clone()],
        vec![
            first.clone(),
            answered.clone(),
            answered.clone(),
            second,
            other,
            other_answered,
        ],
        // A repeated answer does not end the second offer.
        vec![answered, first],
    ];
    let mut counts = Vec::new();
    for step in steps {
        let recorded = store.record(&step, &clock, now).await.unwrap();
        counts.push((recorded.new_events.len(), recorded.pushes));
    }
    // The third offer is answered in the same step, so nobody is notified about it.
    assert_eq!(counts, [(1, 1), (4, 3), (0, 0)]);
    for (user, expected) in [
        (
            users[0],
            [Kind::OfferMade, Kind::TripTaken, Kind::OfferMade].as_slice(),
        ),
        (users[1], &[Kind::OfferMade, Kind::TripTaken]),
    ] {
        let all = store.messages(&[(user.to_string(), 0)], 10).await.unwrap();
        let found = all[0].1.iter().map(|message| (message.seq, message.kind));
        let expected = (1..).zip(expected.iter().copied().map(Some));
        assert!(found.eq(expected), "{all:?}");
    }
    let offers: Vec<Uuid> =
        sqlx::query_scalar("SELECT trip_id FROM pushes WHERE kind = 'OFFER_MADE'")
            .fetch_all(pg.pool())
            .await
            .unwrap();
    assert_eq!(offers, [trips[0].uuid()]);
}
