//! Tests what only gRPC has: watches, and the details of errors. The scenarios run the rides.

use hexcab_chassis::status::reason;
use hexcab_proto::{
    gateway::v1::{
        CreateQuoteRequest, Renew, TripAction, WatchTripRequest, WatchTripResponse,
        open_session_request::Message as Up, open_session_response::Message as Down,
        rider_app_service_client::RiderAppServiceClient,
    },
    trip::v1::{OfferMade, State, Trip, trip_event::Event},
};
use hexcab_testkit::{Broker, eventually};
use serde_json::json;
use tokio::time::timeout;
use tonic::{Code, Request, Status, Streaming, transport::Channel};
use tonic_types::StatusExt as _;

use crate::{
    grpc::App,
    harness::{Harness, PICKUP, TEST_TIMEOUT, driver, event, rider, then, trip},
};

type Updates = Streaming<WatchTripResponse>;

pub fn authorized<T>(token: &str, message: T) -> Request<T> {
    let mut request = Request::new(message);
    if !token.is_empty() {
        request
            .metadata_mut()
            .insert("authorization", format!("Bearer {token}").parse().unwrap());
    }
    request
}

async fn client(harness: &Harness) -> RiderAppServiceClient<Channel> {
    RiderAppServiceClient::connect(format!("http://{}", harness.grpc))
        .await
        .unwrap()
}

async fn watch(harness: &Harness, trip: &Trip, after_version: i64) -> Result<Updates, Status> {
    let request = WatchTripRequest {
        name: trip.name.clone(),
        after_version,
    };
    let request = authorized(&harness.token(&trip.rider), request);
    Ok(client(harness)
        .await
        .watch_trip(request)
        .await?
        .into_inner())
}

async fn next_version(updates: &mut Updates) -> Result<Option<i64>, Status> {
    let update = timeout(TEST_TIMEOUT, updates.message()).await.unwrap()?;
    Ok(update.map(|update| update.trip.unwrap().version))
}

fn any_event() -> Event {
    Event::OfferMade(OfferMade::default())
}

#[tokio::test]
async fn a_watch_gets_each_version_once_although_events_are_repeated_or_lost() {
    let harness = Harness::open().await;
    let mut versions = vec![trip(State::Requested, 1)];
    for state in [
        State::Offered,
        State::Requested,
        State::Offered,
        State::Cancelled,
    ] {
        versions.push(then(versions.last().unwrap(), state, ""));
    }
    *harness.peers.history.lock() = versions[..4]
        .iter()
        .map(|trip| event(trip, any_event()))
        .collect();
    harness.peers.put(&versions[1]);
    let live = watch(&harness, &versions[0], 0).await.unwrap();
    harness.peers.put(&versions[4]);
    for index in [0, 1, 2, 2, 4] {
        harness.publish_as(&versions[index], any_event()).await;
    }
    let mut watches = vec![(live, vec![2, 3, 4, 5])];
    for (after, expected) in [(2, vec![3, 4, 5]), (5, vec![]), (0, vec![5]), (9, vec![5])] {
        watches.push((
            watch(&harness, &versions[0], after).await.unwrap(),
            expected,
        ));
    }
    for (mut updates, expected) in watches {
        let mut received = Vec::new();
        while let Some(version) = next_version(&mut updates).await.unwrap() {
            received.push(version);
        }
        assert_eq!(received, expected);
    }
}

#[tokio::test]
async fn a_rider_watches_only_their_own_trips_and_only_so_many() {
    let harness = Harness::with(|config| config.http.max_per_user = 1).await;
    let ride = trip(State::Requested, 1);
    harness.peers.put(&ride);
    let as_stranger = Trip {
        rider: rider(),
        ..ride.clone()
    };
    assert_eq!(
        watch(&harness, &as_stranger, 0).await.unwrap_err().code(),
        Code::NotFound
    );
    let mut open = Vec::new();
    for _ in 0..8 {
        open.push(watch(&harness, &ride, 0).await.unwrap());
    }
    let refused = watch(&harness, &ride, 0).await.unwrap_err();
    assert_eq!(reason(&refused).unwrap(), "RATE_LIMITED");
    open.pop();
    eventually(async || watch(&harness, &ride, 0).await.ok()).await;
}

#[tokio::test]
async fn a_watcher_that_stops_reading_is_disconnected_and_delays_nobody() {
    // These large events would delete those of other tests from a shared broker.
    let broker = Broker::start();
    let harness = Harness::with(|config| {
        config.kafka.brokers = broker.brokers();
        config.session.queue_max = 4;
    })
    .await;
    let mut ride = trip(State::Requested, 1);
    harness.peers.put(&ride);
    let mut slow = watch(&harness, &ride, 1).await.unwrap();
    let mut other = watch(&harness, &ride, 1).await.unwrap();
    // The unread messages exceed the flow control window of the stream.
    ride.note = "x".repeat(400_000);
    for _ in 0..20 {
        ride.version += 1;
        harness.publish_as(&ride, any_event()).await;
        assert_eq!(next_version(&mut other).await.unwrap(), Some(ride.version));
    }
    harness.stop.cancel();
    let end = loop {
        match next_version(&mut slow).await {
            Ok(version) => assert!(version.unwrap() < ride.version),
            Err(status) => break status,
        }
    };
    assert_eq!(reason(&end).unwrap(), "SLOW_CLIENT");
    assert_eq!(
        reason(&next_version(&mut other).await.unwrap_err()).unwrap(),
        "SHUTTING_DOWN"
    );
}

#[tokio::test]
async fn an_error_names_the_field_of_the_proto_and_its_trace() {
    let harness = Harness::open().await;
    let token = harness.token(&rider());
    let mut client = client(&harness).await;
    let quote = |request_id| {
        authorized(
            &token,
            CreateQuoteRequest {
                request_id,
                city: "sf".to_owned(),
                pickup: Some(PICKUP),
                ..Default::default()
            },
        )
    };
    for key in ["ü".repeat(255), "two\nlines".to_owned(), " ".to_owned()] {
        client.create_quote(quote(key)).await.unwrap();
    }
    let refused = client
        .create_quote(quote("x".repeat(256)))
        .await
        .unwrap_err();
    assert_eq!(
        refused.get_details_bad_request().unwrap().field_violations[0].field,
        "request_id"
    );
    assert!(refused.metadata().contains_key("traceparent"));
    for mut client in [
        client.clone(),
        client.send_compressed(tonic::codec::CompressionEncoding::Gzip),
    ] {
        let refused = client
            .create_quote(quote("x".repeat(300_000)))
            .await
            .unwrap_err();
        assert_eq!(reason(&refused).unwrap(), "BODY_TOO_LARGE");
    }
}

#[tokio::test]
async fn both_sessions_renew_their_token_and_repeat_any_request_id() {
    let harness = Harness::open().await;
    let user = harness.user(&driver());
    let mut app = App::open(&harness, Some(&user.token)).await.unwrap();
    let mut ws = user.ws("/v1/driver/ws?city=sf").await;
    for (token, expected) in [
        (user.token.clone(), ""),
        (harness.token(&driver()), "TOKEN_INVALID"),
    ] {
        ws.send(json!({"type": "renew", "request_id": "renew 1", "token": token}))
            .await;
        assert_eq!(ws.receive().await["request_id"], "renew 1");
        app.send(Up::Renew(Renew {
            request_id: "renew 1".to_owned(),
            token,
        }))
        .await;
        let result = app.result().await;
        assert_eq!(result.request_id, "renew 1");
        assert_eq!(result.reason, expected);
    }
}

#[tokio::test]
async fn an_invalid_command_gets_a_result() {
    let harness = Harness::open().await;
    let mut app = App::for_driver(&harness, &driver()).await;
    app.send(Up::Action(TripAction {
        request_id: "step 1".to_owned(),
        ..TripAction::default()
    }))
    .await;
    assert!(matches!(app.receive().await, Down::Error(_)));
    let result = app.result().await;
    assert_eq!(result.request_id, "step 1");
    assert_eq!(result.reason, "FIELD_INVALID");
}
