//! Text messages with links: riders follow their car, and drivers without the app get their offers.

use std::sync::Arc;

use hexcab_chassis::Tasks;
use hexcab_proto::trip::v1::{
    CancelReason, Cancellation, CancelledBy, OfferAccepted, TripCancelled, trip_event::Event,
};
use hexcab_testkit::eventually;
use parking_lot::Mutex;

use crate::{
    fake_peers::{self, Known, PHONE},
    test_service::{Ride, TestService},
    text_messages::{field, provider, waiting},
};

async fn start(tasks: &Tasks, known: Arc<Mutex<Known>>) -> TestService {
    let peers = fake_peers::start_with(tasks, known).await;
    TestService::with(|config, url| {
        config.sms = provider(url);
        config.public_url = "https://rides.example/".to_owned();
        config.peers.identity = peers.clone();
        config.peers.trip = peers;
    })
    .await
}

/// Makes an offer, and waits until its text message is sent or dropped. The next event of the trip
/// would replace a message that still waits.
async fn offer(service: &TestService, ride: &Ride) {
    let before = service.list(&ride.driver, 0).await.last_seq;
    service.offer(ride).await;
    eventually(async || {
        let last = service.list(&ride.driver, 0).await.last_seq;
        (last > before).then_some(())
    })
    .await;
    waiting(service, 0).await;
}

#[tokio::test]
async fn a_rider_gets_the_code_and_a_link_to_follow_the_car() {
    let tasks = Tasks::new();
    let service = start(&tasks, Arc::default()).await;
    let ride = Ride::new();
    let accepted = Event::OfferAccepted(OfferAccepted::default());
    service.publish(&ride.accepted(), accepted).await;
    let sent = service.receiver.request(1).await;
    assert_eq!(
        field(&sent, "Body"),
        "Your driver is on the way. Code for the driver: 4711. https://rides.example/f/secret"
    );
}

#[tokio::test]
async fn a_driver_without_the_app_gets_offers_with_a_link() {
    let tasks = Tasks::new();
    let with_app = Ride::new();
    let without_app = Ride::new();
    let known = Arc::new(Mutex::new(Known {
        text_drivers: vec![without_app.driver.clone()],
        ..Known::default()
    }));
    let service = start(&tasks, known.clone()).await;
    // The service asks every few seconds who has no app. An offer before that is not sent.
    let sent = eventually(async || {
        offer(&service, &without_app).await;
        service.receiver.requests().into_iter().next()
    })
    .await;
    assert_eq!(field(&sent, "To"), PHONE);
    let text = "New ride. Accept or decline now: https://rides.example/o/secret";
    assert_eq!(field(&sent, "Body"), text);
    offer(&service, &with_app).await;
    assert_eq!(service.receiver.requests().len(), 1);

    // An offer that has ended is not worth a message, but the end of their ride is.
    known.lock().offers_ended = true;
    offer(&service, &without_app).await;
    assert_eq!(service.receiver.requests().len(), 1);
    let mut cancelled = without_app.accepted();
    cancelled.cancellation = Some(Cancellation {
        by: CancelledBy::Rider.into(),
        reason: CancelReason::ChangedMind.into(),
        ..Cancellation::default()
    });
    let event = TripCancelled {
        driver: without_app.driver.clone(),
    };
    service.publish(&cancelled, Event::Cancelled(event)).await;
    let text = field(&service.receiver.request(2).await, "Body");
    assert!(text.starts_with("Your ride was cancelled"), "{text}");
}
