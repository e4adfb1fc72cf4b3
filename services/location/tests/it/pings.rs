//! Pings through streams and single calls, including late, early and duplicate ones.

use std::time::Duration;

use futures::StreamExt as _;
use hexcab_proto::location::v1::{Ping, StreamPingsRequest, StreamPingsResponse};
use hexcab_telemetry::metrics::{self, KeyValue};
use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;
use tonic::Streaming;

use crate::service::{Service, around_centre, batch, driver, refusal};

fn stream_batch(pings: Vec<Ping>) -> StreamPingsRequest {
    StreamPingsRequest {
        city: "sf".into(),
        pings,
        feature_sets: Vec::new(),
    }
}

async fn stream(
    service: &mut Service,
    batches: Vec<StreamPingsRequest>,
) -> Streaming<StreamPingsResponse> {
    let batches = futures::stream::iter(batches);
    let answers = service.client.stream_pings(batches).await;
    answers.unwrap().into_inner()
}

#[tokio::test]
async fn an_invalid_ping_does_not_affect_the_others_in_its_batch() {
    let measured = metrics::in_memory();
    let counted = |outcome| {
        measured.value(
            "hexcab.location.pings",
            &[KeyValue::new("outcome", outcome)],
        )
    };
    let before = (counted("accepted"), counted("rejected"));
    let mut service = Service::start().await;
    let pings = vec![
        service.ping(1),
        Ping {
            lat_e7: 950_000_000,
            ..service.ping(2)
        },
        service.ping(3),
        Ping {
            status: 99,
            ..service.ping(4)
        },
        Ping {
            driver: "me".into(),
            ..service.ping(5)
        },
        Ping {
            record_time_ms: 0,
            ..service.ping(6)
        },
    ];
    let answer = service.send(batch(pings)).await;
    assert_eq!((answer.accepted, answer.stale), (2, 0));
    // Other tests in this process may increase the counter, too.
    assert!(counted("accepted") >= before.0 + 2.0);
    assert!(counted("rejected") >= before.1 + 4.0);
    let rejected: Vec<(i32, &str)> = answer
        .rejected
        .iter()
        .map(|item| (item.index, item.reason.as_str()))
        .collect();
    assert_eq!(
        rejected,
        [
            (1, "POSITION_OFF_EARTH"),
            (3, "STATUS_MISSING"),
            (4, "DRIVER_INVALID"),
            (5, "RECORD_TIME_MISSING")
        ]
    );
    assert!(
        answer.rejected[0].detail.contains("latitude"),
        "{:?}",
        answer.rejected
    );
}

#[tokio::test]
async fn duplicate_and_late_pings_change_nothing() {
    let mut service = Service::start().await;
    let moved = Ping {
        lat_e7: 377_900_000,
        ..service.ping(1)
    };
    let late = Ping {
        record_time_ms: service.now_ms() - 1,
        ..service.ping(1)
    };
    assert_eq!(service.report(vec![moved.clone()]).await, (1, 0, 0));
    assert_eq!(service.report(vec![moved, late]).await, (0, 2, 0));
    let found = service.position(driver(1)).await.unwrap();
    assert_eq!(
        (found.position.unwrap().lat_e7, found.city.as_str()),
        (377_900_000, "sf")
    );
}

#[tokio::test]
async fn a_stream_answers_batches_in_order_and_ends_at_shutdown() {
    let mut service = Service::start().await;
    let (sender, receiver) = mpsc::channel(4);
    let mut answers = service
        .client
        .stream_pings(ReceiverStream::new(receiver))
        .await
        .unwrap()
        .into_inner();
    for count in 1..=3_u128 {
        let pings = (1..=count).map(|number| service.ping(number)).collect();
        sender.send(stream_batch(pings)).await.unwrap();
        let answer = answers.next().await.unwrap().unwrap();
        assert_eq!((answer.accepted, answer.stale), (1, count as i32 - 1));
    }
    service.stop().await; // with the stream open
    let end = answers.next().await;
    assert!(
        end.is_none(),
        "the stream must end without an error: {end:?}"
    );
}

#[tokio::test]
async fn a_stream_for_an_unknown_city_ends_with_an_error() {
    let mut service = Service::start().await;
    let batch = StreamPingsRequest {
        city: "atlantis".into(),
        ..stream_batch(vec![service.ping(1)])
    };
    let mut answers = stream(&mut service, vec![batch]).await;
    let (reason, code, message) = refusal(answers.message().await);
    assert_eq!(
        (reason.as_str(), code),
        ("CITY_UNKNOWN", tonic::Code::NotFound),
        "{message}"
    );
}

#[tokio::test]
async fn a_driver_silent_for_180_seconds_is_not_found() {
    let mut service = Service::start().await;
    let ping = service.ping(1);
    service.report(vec![ping]).await;
    service.manual_clock.advance(Duration::from_secs(180));
    let found = service.position(driver(1)).await.unwrap();
    assert_eq!(found.age_ms, 180_000);
    service.manual_clock.advance(Duration::from_millis(1));
    let (reason, code, _) = refusal(service.position(driver(1)).await);
    assert_eq!(
        (reason.as_str(), code),
        ("DRIVER_NOT_SEEN", tonic::Code::NotFound)
    );
    let nearby = service.find(around_centre()).await;
    assert_eq!(nearby, []);
}

#[tokio::test]
async fn a_ping_may_name_its_driver_by_the_bytes_of_the_id() {
    let mut service = Service::start().await;
    let id = |number: u128| number.to_be_bytes().to_vec();
    let pings = vec![
        Ping {
            driver: String::new(),
            driver_id: id(1),
            ..service.ping(1)
        },
        Ping {
            driver_id: id(2),
            ..service.ping(2)
        },
        Ping {
            driver: String::new(),
            driver_id: vec![1; 15],
            ..service.ping(3)
        },
    ];
    let mut answers = stream(&mut service, vec![stream_batch(pings)]).await;
    let answer = answers.message().await.unwrap().unwrap();
    assert_eq!((answer.accepted, answer.stale), (1, 0));
    let rejected: Vec<(i32, &str)> = answer
        .rejected
        .iter()
        .map(|item| (item.index, item.reason.as_str()))
        .collect();
    assert_eq!(rejected, [(1, "DRIVER_INVALID"), (2, "DRIVER_INVALID")]);
    assert!(answer.rejected[1].detail.contains("15 bytes"), "{answer:?}");
    assert!(service.position(driver(1)).await.is_ok());
}

#[tokio::test]
async fn a_stream_refuses_each_bad_ping_with_its_index_and_keeps_the_rest() {
    let mut service = Service::start().await;
    let pings = (0..1_000_i32).map(|number| Ping {
        lat_e7: if number % 100 == 99 {
            950_000_000
        } else {
            377_749_000
        },
        ..service.ping(number as u128 + 1)
    });
    let whole = stream_batch(pings.collect());
    let mut too_many = whole.clone();
    too_many.pings.push(service.ping(1));
    let mut answers = stream(&mut service, vec![whole.clone(), whole, too_many]).await;
    let bad: Vec<i32> = (0..10).map(|hundred| hundred * 100 + 99).collect();
    for (accepted, stale) in [(990, 0), (0, 990)] {
        let answer = answers.message().await.unwrap().unwrap();
        assert_eq!((answer.accepted, answer.stale), (accepted, stale));
        let rejected: Vec<i32> = answer.rejected.iter().map(|item| item.index).collect();
        assert_eq!(rejected, bad);
    }
    let (reason, ..) = refusal(answers.message().await);
    assert_eq!(reason, "BATCH_TOO_LARGE");
}
