//! Events of payments that arrive before the event of the trip that they follow. Kafka keeps no
//! order between topics.

use hexcab_proto::{
    notification::v1::MessageKind,
    payment::v1::{CaptureFailed, ReceiptIssued, payment_event},
    trip::v1::{DriverArrived, TripCompleted, TripStarted, trip_event::Event},
};
use hexcab_testkit::eventually;

use crate::{
    fake_peers::{RECEIPT, usd},
    test_service::{Ride, TestService, new_event_id},
};

fn capture_failed() -> payment_event::Event {
    payment_event::Event::CaptureFailed(CaptureFailed {
        owed: Some(usd(900)),
        ..CaptureFailed::default()
    })
}

fn receipt() -> payment_event::Event {
    payment_event::Event::ReceiptIssued(ReceiptIssued {
        receipt: RECEIPT.to_owned(),
        total: Some(usd(900)),
        ..ReceiptIssued::default()
    })
}

#[tokio::test]
async fn messages_about_a_payment_follow_the_end_of_the_ride_in_their_order() {
    let mut service = TestService::with(|config, _| {
        config.kafka = config.kafka.clone().with_changing_members();
    })
    .await;
    let ride = Ride::new();
    let other = Ride::new();
    let end = new_event_id();
    let after_end = || end.uuid().to_string();
    service
        .publish_payment_after(after_end(), &ride, capture_failed())
        .await;
    // This event does not name the event of the trip.
    service.publish_payment(&ride, receipt()).await;
    service.wait_for_rows("early_events", 2).await;
    // Other riders do not wait.
    service.publish_payment(&other, receipt()).await;
    service.wait_for(&other.rider, 1).await;

    service.restart().await;
    let after = ride.accepted();
    service
        .publish(&after, Event::DriverArrived(DriverArrived {}))
        .await;
    service
        .publish(&after, Event::Started(TripStarted::default()))
        .await;
    service.wait_for(&ride.rider, 2).await;
    service.wait_for_rows("early_events", 2).await;
    service
        .publish_as(end, &after, Event::Completed(TripCompleted::default()))
        .await;
    // The end of the ride is recorded now, so this one does not wait.
    service.wait_for(&ride.rider, 5).await;
    service.wait_for_rows("early_events", 0).await;
    service
        .publish_payment_after(after_end(), &ride, receipt())
        .await;
    let messages = service.wait_for(&ride.rider, 6).await;
    let kinds: Vec<MessageKind> = messages.iter().map(|message| message.kind()).collect();
    let expected = [
        MessageKind::DriverArrived,
        MessageKind::RideStarted,
        MessageKind::RideCompleted,
        MessageKind::PaymentRefused,
        MessageKind::ReceiptIssued,
        MessageKind::ReceiptIssued,
    ];
    assert_eq!(kinds, expected);
}

#[tokio::test]
async fn a_message_is_sent_although_the_event_of_its_trip_is_lost_or_forgotten() {
    let service = TestService::start().await;
    let lost = Ride::new();
    let old = Ride::new();
    let event = new_event_id();
    service
        .publish_payment_after(event.uuid().to_string(), &lost, receipt())
        .await;
    service.wait_for_rows("early_events", 1).await;
    service.pass(599);
    service.wait_for_rows("early_events", 1).await;
    eventually(async || {
        service.pass(30);
        let messages = service.list(&lost.rider, 0).await.messages;
        (messages.len() == 1).then_some(())
    })
    .await;

    // The inbox has deleted its records of this time.
    let pg = service.db.connect().await;
    sqlx::query("UPDATE bus_tables SET kept_from = $1 WHERE name = 'inbox'")
        .bind(new_event_id().uuid())
        .execute(pg.pool())
        .await
        .unwrap();
    service
        .publish_payment_after(event.uuid().to_string(), &old, receipt())
        .await;
    service.wait_for(&old.rider, 1).await;
}

#[tokio::test]
async fn a_message_waits_only_a_minute_for_a_trip_from_before_the_first_start() {
    let service = TestService::start().await;
    let ride = Ride::new();
    let event = "01900000-0000-7000-8000-000000000000".to_owned();
    service.publish_payment_after(event, &ride, receipt()).await;
    service.wait_for_rows("early_events", 1).await;
    service.pass(59);
    service.wait_for_rows("early_events", 1).await;
    service.pass(31);
    service.wait_for(&ride.rider, 1).await;
}
