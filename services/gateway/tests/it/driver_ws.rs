//! Tests of a driver's session over a WebSocket.

use futures::{StreamExt as _, future::join_all};
use hexcab_chassis::Tasks;
use hexcab_proto::trip::v1::{
    OfferAccepted, OfferExpired, State, Trip, TripCancelled, TripCompleted, trip_event::Event,
};
use hexcab_testkit::{Broker, eventually};
use serde_json::{Value, json};
use std::{sync::Arc, time::Duration};
use tokio::{
    net::{TcpListener, TcpSocket},
    time::timeout,
};
use tokio_tungstenite::tungstenite::Message;
use tonic::{Code, Status};
use uuid::Uuid;

use crate::{
    harness::{Harness, TEST_TIMEOUT, Ws, driver, id, offer_made, offered, ping, rider, then},
    peers::{self, Peers, refuse},
};

fn accepted(driver: &str) -> Event {
    Event::OfferAccepted(OfferAccepted {
        driver: driver.to_owned(),
        epoch: 1,
    })
}

fn expired(driver: &str) -> Event {
    Event::OfferExpired(OfferExpired {
        driver: driver.to_owned(),
        epoch: 1,
        ..OfferExpired::default()
    })
}

/// A short form of a message, for comparisons.
fn summary(message: &Value) -> String {
    match message["type"].as_str() {
        Some("trip") => format!(
            "{} v{} {}",
            message["trip"]["state"], message["trip"]["version"], message["yours"]
        ),
        Some("offer") => format!("offer {}", message["epoch"]),
        _ => message.to_string(),
    }
}

#[tokio::test]
async fn an_offer_is_pushed_and_accepted() {
    let harness = Harness::open().await;
    let name = driver();
    let mut app = harness.user(&name).ws("/v1/driver/ws?city=sf").await;
    let ride = offered(&name, 2);
    harness.peers.put(&ride);
    harness.publish_as(&ride, offer_made(&name)).await;
    let offer = app.receive().await;
    assert_eq!(offer["type"], "offer");
    assert_eq!(offer["trip"], id(&ride.name));
    assert_eq!(offer["pickup_eta_s"], 120);
    assert_eq!(offer["driver_pay"]["amount_minor"], 1_100);
    assert_eq!(offer["traceparent"], ride.traceparent);
    let key = Uuid::new_v4().to_string();
    app.send(json!({"type": "accept", "request_id": key, "trip": id(&ride.name), "epoch": 1}))
        .await;
    let result = app.receive().await;
    assert_eq!(result["type"], "result");
    assert_eq!(result["ok"], true);
    assert_eq!(result["request_id"], json!(key));
    assert_eq!(result["trip"]["state"], "EN_ROUTE");
    harness.assert_sent("accept_offer", &[&name]);
    harness
        .publish_as(&then(&ride, State::EnRoute, &name), accepted(&name))
        .await;
    let change = app.receive().await;
    assert_eq!(summary(&change), r#""EN_ROUTE" v3 true"#);
    assert!(
        change["trip"].get("start_code").is_none(),
        "the rider tells the driver the start code, so the message must not contain it"
    );
}

#[tokio::test]
async fn a_busy_gateway_asks_for_fewer_positions() {
    let harness = Harness::with(|config| config.http.expected_ms = 0).await;
    let mut app = harness.user(&driver()).ws("/v1/driver/ws?city=sf").await;
    let asked = async {
        loop {
            // Every request takes longer than it may.
            let riders: Vec<String> = (0..20).map(|_| rider()).collect();
            join_all(riders.iter().map(|name| async {
                harness.user(name).get("/v1/trips").await;
            }))
            .await;
            app.send(ping(5)).await;
            let answer = timeout(Duration::from_millis(200), app.receive());
            if let Ok(message) = answer.await {
                return message;
            }
        }
    };
    let asked = timeout(TEST_TIMEOUT, asked).await.unwrap();
    assert_eq!(asked, json!({"type": "ping_interval", "interval_s": 8}));
}

#[tokio::test]
async fn repeated_and_late_events_give_one_message_per_version_in_order() {
    let harness = Harness::open().await;
    let name = driver();
    let mut app = harness.user(&name).ws("/v1/driver/ws?city=sf").await;
    let offer = offered(&name, 2);
    let taken = then(&offer, State::EnRoute, &name);
    let there = then(&taken, State::Arrived, &name);
    let riding = then(&there, State::InProgress, &name);
    let done = then(&riding, State::Completed, &name);
    let any = || Event::Completed(TripCompleted::default());
    for (trip, event) in [
        (&offer, offer_made(&name)),
        (&offer, offer_made(&name)),
        (&taken, accepted(&name)),
        (&offer, offer_made(&name)),
        (&riding, any()),
        (&there, any()),
        (&taken, accepted(&name)),
        (&riding, any()),
        (&done, any()),
        (&done, any()),
    ] {
        harness.publish_as(trip, event).await;
    }
    let last = offered(&name, 2);
    harness.publish_as(&last, offer_made(&name)).await;
    let mut received = Vec::new();
    while received.len() < 5 {
        received.push(summary(&app.receive().await));
    }
    let expected = [
        "offer 1",
        r#""EN_ROUTE" v3 true"#,
        r#""IN_PROGRESS" v5 true"#,
        r#""COMPLETED" v6 true"#,
        "offer 1",
    ];
    assert_eq!(received, expected);
}

#[tokio::test]
async fn a_driver_is_notified_when_they_lose_a_trip() {
    let harness = Harness::open().await;
    let first = driver();
    let second = driver();
    let mut one = harness.user(&first).ws("/v1/driver/ws?city=sf").await;
    let mut two = harness.user(&second).ws("/v1/driver/ws?city=sf").await;
    let offer = offered(&first, 2);
    harness.publish_as(&offer, offer_made(&first)).await;
    assert_eq!(summary(&one.receive().await), "offer 1");
    let open = then(&offer, State::Requested, "");
    harness.publish_as(&open, expired(&first)).await;
    assert_eq!(summary(&one.receive().await), r#""REQUESTED" v3 false"#);
    let taken = then(&open, State::EnRoute, &second);
    harness.publish_as(&taken, accepted(&second)).await;
    assert_eq!(summary(&two.receive().await), r#""EN_ROUTE" v4 true"#);
    let cancelled = then(&taken, State::Cancelled, &second);
    let cancellation = Event::Cancelled(TripCancelled { driver: second });
    harness.publish_as(&cancelled, cancellation).await;
    assert_eq!(summary(&two.receive().await), r#""CANCELLED" v5 false"#);
}

#[tokio::test]
async fn an_outdated_offer_is_not_sent() {
    let harness = Harness::open().await;
    let name = driver();
    let offer = offered(&name, 2);
    let gone = then(&offer, State::Requested, "");
    // The gateway handles the newer event before this app connects. Then the older one arrives
    // again, as after a lost Kafka offset.
    let mut witness = harness.user(&name).ws("/v1/driver/ws?city=sf").await;
    harness.publish_as(&gone, expired(&name)).await;
    assert_eq!(summary(&witness.receive().await), r#""REQUESTED" v3 false"#);
    let mut app = harness.user(&name).ws("/v1/driver/ws?city=sf").await;
    harness.publish_as(&offer, offer_made(&name)).await;
    let fresh = offered(&name, 2);
    harness.publish_as(&fresh, offer_made(&name)).await;
    assert_eq!(app.receive().await["trip"], id(&fresh.name));
}

#[tokio::test]
async fn a_new_session_gets_the_open_offer_or_trip() {
    let harness = Harness::open().await;
    let asked = driver();
    let busy = driver();
    let offer = offered(&asked, 2);
    let taken = then(&offered(&busy, 2), State::Arrived, &busy);
    harness.peers.put(&offer);
    harness.peers.put(&taken);
    for _ in 0..2 {
        let mut app = harness.user(&asked).ws("/v1/driver/ws?city=sf").await;
        assert_eq!(app.receive().await["trip"], id(&offer.name));
        let mut app = harness.user(&busy).ws("/v1/driver/ws?city=sf").await;
        assert_eq!(summary(&app.receive().await), r#""ARRIVED" v3 true"#);
    }
    // The event has the same version as the snapshot, so it gives no further message.
    let mut app = harness.user(&asked).ws("/v1/driver/ws?city=sf").await;
    assert_eq!(summary(&app.receive().await), "offer 1");
    harness.publish_as(&offer, offer_made(&asked)).await;
    harness
        .publish_as(&then(&offer, State::Requested, ""), expired(&asked))
        .await;
    assert_eq!(summary(&app.receive().await), r#""REQUESTED" v3 false"#);
}

#[tokio::test]
async fn no_session_opens_while_the_trip_service_is_unavailable() {
    let harness = Harness::open().await;
    harness.fail_calls("list_trips", 3, &Status::unavailable("away"));
    let me = harness.user(&driver());
    let request = reqwest::Client::new()
        .get(harness.url("/v1/driver/ws?city=sf"))
        .bearer_auth(&me.token)
        .header("connection", "upgrade")
        .header("upgrade", "websocket")
        .header("sec-websocket-version", "13")
        .header("sec-websocket-key", "dGhlIHNhbXBsZSBub25jZQ==");
    crate::harness::read(request)
        .await
        .refused(503, "UNAVAILABLE");
    me.get("/v1/driver/ws?city=atlantis")
        .await
        .refused(400, "WEBSOCKET_WANTED");
}

#[tokio::test]
async fn an_invalid_message_gets_an_error_and_the_session_continues() {
    let harness = Harness::open().await;
    let name = driver();
    let mut app = harness.user(&name).ws("/v1/driver/ws?city=sf").await;
    for nonsense in [
        "hello",
        "{}",
        r#"{"type":"dance"}"#,
        r#"{"type":"ping","lat":37,"lon":-122,"recorded_at_ms":1,"status":"available","driver":"drivers/other"}"#,
    ] {
        app.send_text(nonsense).await;
        let error = app.receive().await;
        assert_eq!(error["type"], "error", "{nonsense}");
        assert_eq!(error["reason"], "MESSAGE_INVALID", "{nonsense}");
    }
    let mut off_earth = ping(1);
    off_earth["lat"] = json!(91);
    app.send(off_earth).await;
    assert_eq!(app.receive().await["reason"], "FIELD_INVALID");
    app.send(ping(-1)).await;
    assert_eq!(
        app.receive().await["reason"],
        "TIME_INVALID",
        "the driver gets the rejection by location"
    );
    let unknown = json!({"type": "release", "request_id": Uuid::new_v4(), "trip": Uuid::new_v4()});
    app.send(unknown.clone()).await;
    let result = app.receive().await;
    assert_eq!(result["ok"], false);
    assert_eq!(result["reason"], "TRIP_NOT_FOUND");
    assert_eq!(result["request_id"], unknown["request_id"]);
    app.send(ping(5)).await;
    harness.until_ping(|ping| ping.record_time_ms == 5).await;
}

#[tokio::test]
async fn another_drivers_trip_and_a_late_reply_have_their_own_reasons() {
    let harness = Harness::open().await;
    let name = driver();
    let own = offered(&name, 2);
    let foreign = offered(&driver(), 2);
    harness.peers.put(&own);
    harness.peers.put(&foreign);
    let mut app = harness.user(&name).ws("/v1/driver/ws?city=sf").await;
    assert_eq!(summary(&app.receive().await), "offer 1");
    let accept = |ride: &Trip| json!({"type": "accept", "request_id": Uuid::new_v4(), "trip": id(&ride.name), "epoch": 1});
    app.send(accept(&foreign)).await;
    assert_eq!(app.receive().await["reason"], "TRIP_NOT_FOUND");
    let late = refuse(Code::FailedPrecondition, "OFFER_EXPIRED");
    harness.peers.fail_next("accept_offer", late);
    app.send(accept(&own)).await;
    assert_eq!(app.receive().await["reason"], "OFFER_EXPIRED");
}

#[tokio::test]
async fn commands_have_the_same_rate_limit_as_requests() {
    let harness = Harness::with(|config| {
        config.rate.per_second = 1;
        config.rate.burst = 3;
    })
    .await;
    let mut app = harness.user(&driver()).ws("/v1/driver/ws?city=sf").await;
    // On a slow machine, more commands than the burst are accepted.
    let limited = async {
        loop {
            let key = Uuid::new_v4();
            app.send(json!({"type": "release", "request_id": key, "trip": Uuid::new_v4()}))
                .await;
            let result = app.receive().await;
            assert_eq!(result["request_id"], json!(key));
            if result["reason"] != "TRIP_NOT_FOUND" {
                return result;
            }
        }
    };
    let limited = timeout(TEST_TIMEOUT, limited)
        .await
        .expect("the rate limit is reached");
    assert_eq!(limited["reason"], "RATE_LIMITED");
}

#[tokio::test]
async fn a_message_that_is_too_long_closes_the_session() {
    let harness = Harness::open().await;
    let mut app = harness.user(&driver()).ws("/v1/driver/ws?city=sf").await;
    app.send_text(&"x".repeat(100_000)).await;
    app.closed_with(1009, "MESSAGE_TOO_LONG").await;
}

#[tokio::test]
async fn location_gets_pings_with_the_drivers_id() {
    let harness = Harness::open().await;
    let one = driver();
    let two = driver();
    let mut apps = [
        harness.user(&one).ws("/v1/driver/ws?city=sf").await,
        harness.user(&two).ws("/v1/driver/ws?city=sf").await,
    ];
    for app in &mut apps {
        for number in 0..50 {
            app.send(ping(number)).await;
        }
    }
    let count = |name: &str| {
        let pings = harness.peers.pings.lock();
        pings.iter().filter(|ping| ping.driver == name).count()
    };
    eventually(async || (count(&one) == 50 && count(&two) == 50).then_some(())).await;
}

#[tokio::test]
async fn the_stream_of_pings_moves_to_new_connections_without_losing_a_ping() {
    let harness = Harness::with(|config| {
        config.pings.linger_ms = 0;
        config.pings.stream_ms = 50;
    })
    .await;
    let mut app = harness.user(&driver()).ws("/v1/driver/ws?city=sf").await;
    let connections = || harness.peers.ping_senders.lock().len();
    for round in 0..3 {
        let before = connections();
        for number in 0..10 {
            app.send(ping(round * 10 + number)).await;
        }
        eventually(async || (connections() > before).then_some(())).await;
    }
    let times = || -> Vec<i64> {
        let pings = harness.peers.pings.lock();
        pings.iter().map(|ping| ping.record_time_ms).collect()
    };
    eventually(async || (times().len() >= 30).then_some(())).await;
    assert_eq!(times(), (0..30).collect::<Vec<i64>>());
}

#[tokio::test]
async fn an_outage_of_location_delays_pings_but_not_the_session() {
    let tasks = Tasks::new();
    let peers = Arc::new(Peers::default());
    let at = peers::serve(peers.clone(), &tasks).await;
    // The port is bound but not listening, so location is unavailable until the test serves it.
    let reserved = TcpSocket::new_v4().unwrap();
    reserved.set_reuseaddr(true).unwrap();
    reserved.bind("127.0.0.1:0".parse().unwrap()).unwrap();
    let later = reserved.local_addr().unwrap();
    let harness = Harness::before(peers, at, tasks.clone(), |config| {
        config.peers.location = format!("http://{later}");
        config.pings.queue_max = 10;
    })
    .await;
    let name = driver();
    let mut app = harness.user(&name).ws("/v1/driver/ws?city=sf").await;
    for number in 0..100 {
        app.send(ping(number)).await;
    }
    app.send_text("still open?").await;
    assert_eq!(app.receive().await["reason"], "MESSAGE_INVALID");
    let listener: TcpListener = reserved.listen(64).unwrap();
    peers::serve_on(harness.peers.clone(), &tasks, listener).await;
    // A ping in flight is lost when the connection fails, so the driver sends new ones.
    let arrived = || {
        let pings = harness.peers.pings.lock();
        pings.iter().any(|ping| ping.record_time_ms >= 1_000)
    };
    let pinging = async {
        for number in 1_000.. {
            app.send(ping(number)).await;
            app.send_text("still open?").await;
            assert_eq!(app.receive().await["reason"], "MESSAGE_INVALID");
            if arrived() {
                return;
            }
        }
    };
    timeout(TEST_TIMEOUT, pinging)
        .await
        .expect("the gateway connects to location");
}

#[tokio::test]
async fn only_the_client_that_does_not_read_is_disconnected() {
    // The embedded broker keeps only 5 MB per partition, so these messages would delete events of
    // other tests.
    let broker = Broker::start();
    let harness = Harness::with(|config| {
        config.kafka.brokers = broker.brokers();
        config.session.queue_max = 2;
    })
    .await;
    let name = driver();
    let mut slow = harness.user(&name).ws("/v1/driver/ws?city=sf").await;
    let mut quick = harness.user(&name).ws("/v1/driver/ws?city=sf").await;
    let mut ride = offered(&name, 2);
    // The messages are long enough to fill the kernel's buffers quickly.
    ride.product = "x".repeat(400_000);
    harness.publish_as(&ride, offer_made(&name)).await;
    assert_eq!(summary(&quick.receive().await), "offer 1");
    for _ in 0..60 {
        ride = then(&ride, State::EnRoute, &name);
        harness.publish_as(&ride, accepted(&name)).await;
        assert_eq!(quick.receive().await["trip"]["version"], ride.version);
    }
    let received = slow.closed_with(1008, "SLOW_CLIENT").await;
    assert!(received.len() < 61, "{}", received.len());
}

#[tokio::test]
async fn a_silent_session_is_closed_as_idle() {
    let harness = Harness::with(|config| config.session.idle_ms = 1).await;
    let mut silent = harness.user(&driver()).ws("/v1/driver/ws?city=sf").await;
    silent.closed_with(1008, "IDLE").await;
}

#[tokio::test]
async fn the_gateway_pings_apps() {
    let harness = Harness::with(|config| config.session.keepalive_ms = 10).await;
    let mut app = harness.user(&driver()).ws("/v1/driver/ws?city=sf").await;
    let first = timeout(TEST_TIMEOUT, app.0.next())
        .await
        .expect("a ping arrives in time");
    assert!(matches!(first, Some(Ok(Message::Ping(_)))), "{first:?}");
}

#[tokio::test]
async fn after_a_restart_a_new_session_gets_the_missed_offer() {
    let harness = Harness::open().await;
    let name = driver();
    let mut app: Ws = harness.user(&name).ws("/v1/driver/ws?city=sf").await;
    let mut waiting: Ws = harness.user(&rider()).ws("/v1/rider/ws").await;
    let peers = harness.peers.clone();
    harness.stop.cancel();
    for app in [&mut app, &mut waiting] {
        app.closed_with(1001, "SHUTTING_DOWN").await;
    }
    harness.close().await;
    let offer = offered(&name, 2);
    peers.put(&offer);
    let harness = Harness::with_peers(peers, |_| {}).await;
    let mut app = harness.user(&name).ws("/v1/driver/ws?city=sf").await;
    assert_eq!(summary(&app.receive().await), "offer 1");
}
