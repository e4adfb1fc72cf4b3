//! Push notifications and webhooks reach phones and other systems that have no connection to the
//! gateway.

use std::{path::Path, process::Stdio, sync::Arc, time::Duration};

use axum::{Router, http::HeaderMap, http::StatusCode};
use hexcab_e2e::{City, Driver, Rider, TEST_TIMEOUT, eventually, new_key};
use hexcab_testkit::{ReservedPort, within_timeout};
use serde_json::json;
use tokio::{
    io::{AsyncBufReadExt as _, BufReader, Lines},
    net::{TcpListener, TcpStream},
    process::{Child, ChildStdout, Command},
    sync::mpsc,
    time::interval,
};

use crate::{DROPOFF, OfferedTrip, PICKUP};

/// The time between two positions that the sleeping phone sends, in city time.
const PING_INTERVAL: Duration = Duration::from_secs(4);

/// The driver's app is closed and only sends positions. A push notification wakes it, and it opens
/// a session and accepts the offer. Meanwhile a consumer in Python gets all events of the trip.
pub async fn reach_a_sleeping_driver_and_another_system(city: Arc<City>) {
    let mut consumer = Consumer::start(&city).await;
    let mut push_service = PushService::start().await;
    let (token, id) = city.api.sign_in("driver").await;
    let device = json!({"title": "Firefox", "web_push": {
        "endpoint": push_service.url,
        // The keys of the example in RFC 8291.
        "keys": {"p256dh": "BCVxsr7N_eNgVRqvHtD0zTZsEc6-VV-JvLexhqUzORcxaOzi6-AYWXvTBHm4bjyPjs7Vd8pZGH6SRpkNtoIAiw4",
                 "auth": "BTBZMqHH6r4Tts7J_aSIgg"},
    }});
    city.api.post(&token, "/v1/devices", &device).await.ok();

    let rider = Rider::new(&city.api).await;
    let notified = async {
        let trip = rider.request(PICKUP, DROPOFF).await;
        (trip, within_timeout(push_service.received.recv()).await)
    };
    let (trip, push) = tokio::select! {
        notified = notified => notified,
        () = send_positions(&city, &token) => unreachable!("it never ends"),
    };
    let push = push.expect("the push service runs");
    let ttl: u64 = push["ttl"].to_str().unwrap().parse().unwrap();
    assert!(ttl <= 60, "it expires with the offer, not after {ttl} s");

    let driver = Driver::with_token(&city, PICKUP, token, id);
    let ride = OfferedTrip::accept(rider, driver, trip).await;
    ride.finish(&city).await;
    consumer.check_ride(&ride.trip).await;
    ride.driver.go_offline(&city).await;
    consumer.stop(&city).await;
}

/// Sends the position of a driver without a session.
async fn send_positions(city: &City, token: &str) {
    let mut next = interval(city.clock().to_real(PING_INTERVAL));
    loop {
        next.tick().await;
        let ping = json!({"lat": PICKUP.lat, "lon": PICKUP.lon, "status": "available",
                          "recorded_at_ms": city.clock().now().timestamp_millis()});
        let body = json!({"city": "sf", "pings": [ping]});
        city.api.post(token, "/v1/driver/pings", &body).await.ok();
    }
}

/// Stands for the push service of a browser.
struct PushService {
    url: String,
    received: mpsc::UnboundedReceiver<HeaderMap>,
    server: tokio::task::JoinHandle<()>,
}

impl PushService {
    async fn start() -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}/send/1", listener.local_addr().unwrap());
        let (requests, received) = mpsc::unbounded_channel();
        let app = Router::new().fallback(move |headers: HeaderMap| {
            let _scenario_ended = requests.send(headers);
            async { StatusCode::CREATED }
        });
        #[expect(clippy::disallowed_methods, reason = "a test's own task")]
        let server = tokio::spawn(async move { axum::serve(listener, app).await.unwrap() });
        Self {
            url,
            received,
            server,
        }
    }
}

impl Drop for PushService {
    fn drop(&mut self) {
        self.server.abort();
    }
}

/// The consumer of docs/examples/webhooks, with its webhook.
struct Consumer {
    operator: String,
    webhook: String,
    lines: Lines<BufReader<ChildStdout>>,
    _process: Child,
}

impl Consumer {
    async fn start(city: &City) -> Self {
        let (operator, _) = city.api.sign_in("operator").await;
        let port = ReservedPort::reserve();
        let body = json!({"title": "consumer", "url": format!("http://{}/hexcab", port.addr())});
        let path = "/v1/operator/webhooks";
        let created = city
            .api
            .post_with_key(&operator, path, &new_key(), &body)
            .await
            .ok();
        let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
        let python = root.join("target/tools/examples/webhooks/bin/python");
        let mut process = Command::new(python)
            .arg(root.join("docs/examples/webhooks/consumer.py"))
            .arg(port.addr().port().to_string())
            .arg(created["secret"].as_str().expect("a secret"))
            .stdout(Stdio::piped())
            .kill_on_drop(true)
            .spawn()
            .expect("./dev test installs the consumer's library");
        // After two refused attempts, the next delivery of an event is five minutes later.
        eventually("the consumer listens", || async {
            TcpStream::connect(port.addr()).await.ok()
        })
        .await;
        let output = process.stdout.take().expect("the output");
        Self {
            operator,
            webhook: created["id"].as_str().expect("an id").to_owned(),
            lines: BufReader::new(output).lines(),
            _process: process,
        }
    }

    /// Waits until the consumer has printed all events of a completed trip in their order.
    async fn check_ride(&mut self, trip: &str) {
        let mut events = Vec::new();
        while events.last().is_none_or(|last| last != "trip.completed") {
            let line = tokio::time::timeout(TEST_TIMEOUT, self.lines.next_line())
                .await
                .unwrap_or_else(|_| panic!("the ride is incomplete: {events:?}"))
                .unwrap()
                .expect("the consumer runs");
            let [of, version, event] = line.split(' ').collect::<Vec<_>>()[..] else {
                panic!("{line}");
            };
            if of == trip {
                events.push(event.to_owned());
                assert_eq!(version, events.len().to_string());
            }
        }
        assert_eq!(events[0], "trip.requested");
        let end = [
            "trip.offer_accepted",
            "trip.driver_arrived",
            "trip.started",
            "trip.completed",
        ];
        assert!(events.ends_with(&end.map(str::to_owned)), "{events:?}");
    }

    async fn stop(self, city: &City) {
        let path = format!("/v1/operator/webhooks/{}", self.webhook);
        let ended = city.api.delete(&self.operator, &path).await;
        assert_eq!(ended.status / 100, 2, "{ended:?}");
    }
}
