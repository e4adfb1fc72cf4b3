//! Tests that a driver's session over gRPC behaves like one over a WebSocket.

use std::time::Duration;

use futures::StreamExt as _;
use hexcab_chassis::status::{reason, with_retry};
use hexcab_proto::{
    gateway::v1::{
        CommandResult, DriverPing, OfferAnswer, OpenSessionRequest, OpenSessionResponse,
        TripAction, driver_app_service_client::DriverAppServiceClient,
        open_session_request::Message as Up, open_session_response::Message as Down,
        trip_action::Step,
    },
    location::v1::DriverStatus,
    trip::v1::{State, Trip},
};
use hexcab_testkit::{Broker, eventually};
use tokio::{sync::mpsc, time::timeout};
use tokio_stream::wrappers::ReceiverStream;
use tonic::{Code, Request, Status, Streaming};
use uuid::Uuid;

use crate::harness::{Harness, PICKUP, TEST_TIMEOUT, driver, offer_made, offered, rider, then};

pub struct App {
    up: mpsc::Sender<OpenSessionRequest>,
    down: Streaming<OpenSessionResponse>,
}

impl App {
    pub async fn open(harness: &Harness, token: Option<&str>) -> Result<Self, Status> {
        let mut client = DriverAppServiceClient::connect(format!("http://{}", harness.grpc))
            .await
            .unwrap();
        let (up, messages) = mpsc::channel(16);
        let mut request = Request::new(ReceiverStream::new(messages));
        if let Some(token) = token {
            let bearer = format!("Bearer {token}").parse().unwrap();
            request.metadata_mut().insert("authorization", bearer);
        }
        let down = client.open_session(request).await?.into_inner();
        Ok(Self { up, down })
    }

    pub async fn for_driver(harness: &Harness, driver: &str) -> Self {
        let token = harness.token(driver);
        Self::open(harness, Some(&token)).await.unwrap()
    }

    pub async fn send(&self, message: Up) {
        self.up
            .send(OpenSessionRequest {
                message: Some(message),
            })
            .await
            .unwrap();
    }

    pub async fn receive(&mut self) -> Down {
        let received = self.next().await.expect("the session is open");
        received.unwrap().message.unwrap()
    }

    pub async fn result(&mut self) -> CommandResult {
        let Down::Result(result) = self.receive().await else {
            panic!("no result")
        };
        result
    }

    async fn error_reason(&mut self) -> String {
        let Down::Error(error) = self.receive().await else {
            panic!("no error")
        };
        error.reason
    }

    async fn end(&mut self) -> Status {
        let end = self.next().await.expect("the stream ends with a status");
        end.unwrap_err()
    }

    async fn next(&mut self) -> Option<Result<OpenSessionResponse, Status>> {
        timeout(TEST_TIMEOUT, self.down.next())
            .await
            .expect("a message arrives in time")
    }
}

/// The driver's acceptance of the first offer of a trip.
fn accept(ride: &Trip, request_id: &str) -> Up {
    Up::Answer(OfferAnswer {
        request_id: request_id.to_owned(),
        trip: ride.name.clone(),
        epoch: 1,
        accept: true,
    })
}

#[track_caller]
fn assert_status(status: &Status, code: Code, expected_reason: &str) {
    assert_eq!(status.code(), code, "{status:?}");
    assert_eq!(reason(status).as_deref(), Some(expected_reason));
}

#[tokio::test]
async fn a_driver_gets_an_offer_and_accepts_it() {
    let harness = Harness::open().await;
    let name = driver();
    let mut app = App::for_driver(&harness, &name).await;
    let ride = Trip {
        needs: vec!["fleet:acme".to_owned(), "wheelchair".to_owned()],
        note: "the red door".to_owned(),
        ..offered(&name, 2)
    };
    harness.peers.put(&ride);
    harness.publish_as(&ride, offer_made(&name)).await;
    let Down::Offer(offer) = app.receive().await else {
        panic!("no offer")
    };
    assert_eq!(offer.trip, ride.name);
    assert_eq!(offer.epoch, 1);
    assert_eq!(offer.pickup, Some(PICKUP));
    assert_eq!(offer.needs, ["wheelchair"]);
    assert_eq!(offer.note, "the red door");
    let request_id = Uuid::new_v4().to_string();
    app.send(accept(&ride, &request_id)).await;
    let result = app.result().await;
    assert_eq!(result.request_id, request_id);
    assert_eq!(result.reason, "");
    assert_eq!(result.state, "EN_ROUTE");
    let taken = then(&ride, State::EnRoute, &name);
    harness.publish_as(&taken, offer_made(&name)).await;
    let Down::Trip(trip) = app.receive().await else {
        panic!("no trip")
    };
    assert_eq!((trip.version, trip.yours), (3, true));
    assert_eq!(trip.needs, ["wheelchair"]);
    assert_eq!(trip.note, "the red door");
}

#[tokio::test]
async fn pings_and_errors_are_the_same_as_over_a_websocket() {
    let harness = Harness::open().await;
    let name = driver();
    let mut app = App::for_driver(&harness, &name).await;
    app.up
        .send(OpenSessionRequest { message: None })
        .await
        .unwrap();
    assert_eq!(app.error_reason().await, "MESSAGE_INVALID");
    let ping = DriverPing {
        position: Some(PICKUP),
        record_time_ms: 5,
        ..DriverPing::default()
    };
    // A heartbeat has no response, so the next one is that of the ping.
    app.send(Up::Heartbeat(Default::default())).await;
    app.send(Up::Ping(ping.clone())).await;
    assert_eq!(
        app.error_reason().await,
        "FIELD_INVALID",
        "the status is missing"
    );
    app.send(Up::Ping(DriverPing {
        status: DriverStatus::Available.into(),
        ..ping
    }))
    .await;
    harness.until_ping(|ping| ping.driver == name).await;
    let trip = format!("trips/{}", Uuid::new_v4());
    let request_id = Uuid::new_v4().to_string();
    let step = Some(Step::Start("1234".to_owned()));
    app.send(Up::Action(TripAction {
        request_id,
        trip,
        step,
        ..TripAction::default()
    }))
    .await;
    let result = app.result().await;
    assert_eq!(result.reason, "TRIP_NOT_FOUND");
}

#[tokio::test]
async fn results_are_sent_after_the_app_closed_its_side() {
    let harness = Harness::open().await;
    let name = driver();
    let ride = offered(&name, 2);
    harness.peers.put(&ride);
    let mut app = App::for_driver(&harness, &name).await;
    assert!(matches!(app.receive().await, Down::Offer(_)), "no offer");
    app.send(accept(&ride, &Uuid::new_v4().to_string())).await;
    // The app closes its side of the stream.
    app.up = mpsc::channel(1).0;
    let last = app.receive().await;
    assert!(matches!(last, Down::Result(_)), "{last:?}");
    assert!(app.next().await.is_none());
}

#[tokio::test]
async fn a_command_is_completed_although_its_session_is_closed() {
    let harness = Harness::with(|config| config.session.per_user_max = 1).await;
    let name = driver();
    let ride = offered(&name, 2);
    harness.peers.put(&ride);
    let mut app = App::for_driver(&harness, &name).await;
    assert!(matches!(app.receive().await, Down::Offer(_)), "no offer");
    // The gateway repeats the call a second later. In the meantime, the phone connects again.
    let away = with_retry(&Status::unavailable("away"), Duration::from_secs(1));
    harness.peers.fail_next("accept_offer", away);
    app.send(accept(&ride, &Uuid::new_v4().to_string())).await;
    eventually(async || {
        let calls = harness.peers.calls("accept_offer");
        (!calls.is_empty()).then_some(())
    })
    .await;
    let _again = App::for_driver(&harness, &name).await;
    assert_eq!(reason(&app.end().await).as_deref(), Some("REPLACED"));
    eventually(async || {
        let state = harness.peers.trips.lock()[&ride.name].state();
        (state == State::EnRoute).then_some(())
    })
    .await;
}

#[tokio::test]
async fn a_session_requires_a_drivers_token() {
    let harness = Harness::open().await;
    let rider = harness.token(&rider());
    let none = None;
    for (token, code, why) in [
        (none, Code::Unauthenticated, "TOKEN_MISSING"),
        (Some("nonsense"), Code::Unauthenticated, "TOKEN_INVALID"),
        (Some(rider.as_str()), Code::PermissionDenied, "WRONG_ROLE"),
    ] {
        let refused = App::open(&harness, token)
            .await
            .err()
            .expect("the session is refused");
        assert_status(&refused, code, why);
    }
}

#[tokio::test]
async fn a_session_closes_when_its_token_expires() {
    let harness = Harness::open().await;
    let name = driver();
    // On a slow machine the token may expire before it is used. Then the test creates another one.
    let open = async || {
        App::open(&harness, Some(&harness.token_for(&name, 1)))
            .await
            .ok()
    };
    let mut app = eventually(open).await;
    let end = app.end().await;
    assert_status(&end, Code::Unauthenticated, "TOKEN_EXPIRED");
    App::for_driver(&harness, &name).await;
}

#[tokio::test]
async fn a_message_that_is_too_long_closes_the_session() {
    let harness = Harness::open().await;
    let mut app = App::for_driver(&harness, &driver()).await;
    app.send(Up::Ping(DriverPing {
        product: "x".repeat(100_000),
        ..DriverPing::default()
    }))
    .await;
    let end = app.end().await;
    assert_status(&end, Code::InvalidArgument, "MESSAGE_TOO_LONG");
}

#[tokio::test]
async fn a_slow_client_and_a_shutdown_have_different_reasons() {
    // The embedded broker keeps only 5 MB per partition, so these messages would delete events of
    // other tests.
    let broker = Broker::start();
    let harness = Harness::with(|config| {
        config.kafka.brokers = broker.brokers();
        config.session.queue_max = 4;
    })
    .await;
    let slow_name = driver();
    let other_name = driver();
    let mut slow = App::for_driver(&harness, &slow_name).await;
    let mut other = App::for_driver(&harness, &other_name).await;
    // The unread messages exceed the flow control window of the stream.
    let mut ride = offered(&slow_name, 2);
    ride.traceparent = "x".repeat(400_000);
    for _ in 0..4 {
        for _ in 0..5 {
            ride.version += 1;
            harness.publish_as(&ride, offer_made(&slow_name)).await;
        }
        // Events are handled in order, so this offer shows that the gateway has handled the others.
        // Otherwise the broker could delete some, or the slow app could read them as they come.
        let offer = offered(&other_name, 2);
        harness.publish_as(&offer, offer_made(&other_name)).await;
        assert!(matches!(other.receive().await, Down::Offer(_)));
    }
    let end = loop {
        match slow.next().await {
            Some(Ok(_)) => {}
            Some(Err(status)) => break status,
            None => panic!("the stream ended without a status"),
        }
    };
    assert_status(&end, Code::ResourceExhausted, "SLOW_CLIENT");
    harness.stop.cancel();
    let end = other.end().await;
    assert_status(&end, Code::Unavailable, "SHUTTING_DOWN");
}
