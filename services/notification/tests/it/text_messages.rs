//! Text messages to riders whose devices cannot be reached. The receiver answers as the
//! documentation of providers says, and misbehaves.

use std::time::Duration;

use aws_lc_rs::agreement::{ECDH_P256, PrivateKey};
use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD};
use hexcab_chassis::{Secret, Tasks};
use hexcab_notification::config::Config;
use hexcab_proto::{
    notification::v1::{
        AcknowledgeMessagesRequest, AddDeviceRequest, AlertKind, ListAlertsRequest, Preferences,
        QuietHours, ReportUndeliveredTextRequest, UpdatePreferencesRequest, WebPushAddress,
        add_device_request::Address,
    },
    trip::v1::{DriverArrived, OfferAccepted, TripExpired, TripStarted, trip_event::Event},
};
use hexcab_sender::config::{BodyFormat, SenderConfig, SenderKind};
use hexcab_testkit::{TEST_TIMEOUT, eventually};
use hexcab_types::Timestamp;
use serde_json::{Value, json};

use crate::{
    fake_peers::{self, PHONE},
    receiver::{NEVER, Received},
    test_service::{Ride, TestService, request_id},
};

/// Settings for a provider with an API like Twilio's.
pub fn provider(url: &str) -> SenderConfig {
    SenderConfig {
        kind: SenderKind::Http,
        url: format!("{url}/Messages.json"),
        headers: Secret::new("Authorization: Basic QUM6c2VjcmV0"),
        format: BodyFormat::Form,
        body: r#"{"To": "{phone}", "From": "+14155550199", "Body": "{text}"}"#.to_owned(),
        timeout_ms: TEST_TIMEOUT.as_millis() as u64,
        ..SenderConfig::default()
    }
}

async fn start(tasks: &Tasks, change: impl FnOnce(&mut Config)) -> TestService {
    let identity = fake_peers::start(tasks).await;
    TestService::with(|config, url| {
        config.peers.identity = identity;
        config.sms = provider(url);
        change(config);
    })
    .await
}

async fn arrive(service: &TestService, ride: &Ride) {
    let arrived = Event::DriverArrived(DriverArrived {});
    service.publish(&ride.accepted(), arrived).await;
}

/// Waits until this many messages wait for another attempt, or for their first one. The leases of
/// running attempts are longer.
pub async fn waiting(service: &TestService, expected: i64) {
    let soon = service.clock.now() + Duration::from_secs(15);
    let query =
        "SELECT count(*), count(*) FILTER (WHERE due_time < $1) FROM notices WHERE channel = 'SMS'";
    service
        .wait_for_row(query, soon, (expected, expected))
        .await;
}

/// The fields of a form, decoded by the same rules as the URL of a request.
pub fn field(request: &Received, name: &str) -> String {
    let query = std::str::from_utf8(&request.body).unwrap();
    let url = reqwest::Url::parse(&format!("http://x?{query}")).unwrap();
    let mut pairs = url.query_pairs();
    pairs.find(|(key, _)| key == name).unwrap().1.into_owned()
}

#[tokio::test]
async fn a_rider_without_a_device_gets_a_text_message_unless_the_provider_refuses_it() {
    let tasks = Tasks::new();
    let service = start(&tasks, |_| {}).await;
    let busy = json!({"code": 20429, "message": "Too Many Requests", "status": 429});
    service.receiver.answer(429, Some(5), busy);
    service.receiver.answer(201, None, json!({"sid": "SM1"}));
    let ride = Ride::new();
    arrive(&service, &ride).await;
    service.receiver.request(1).await;
    waiting(&service, 1).await;
    service.pass(6);
    let sent = service.receiver.request(2).await;
    assert_eq!(sent.path, "/Messages.json");
    assert_eq!(field(&sent, "To"), PHONE);
    assert_eq!(field(&sent, "Body"), "Your driver is at the pickup.");
    waiting(&service, 0).await;

    // A rejected number is not tried again, and neither is a message that may be on its way.
    let invalid = json!({"code": 21211, "message": "Invalid 'To' Phone Number", "status": 400});
    service.receiver.answer(400, None, invalid);
    service.receiver.answer(500, None, Value::Null);
    for number in 3..=4 {
        arrive(&service, &Ride::new()).await;
        service.receiver.request(number).await;
        waiting(&service, 0).await;
    }

    // The process died after the provider may have got the message.
    service.receiver.answer(429, None, Value::Null);
    arrive(&service, &ride).await;
    service.receiver.request(5).await;
    waiting(&service, 1).await;
    let pg = service.db.connect().await;
    sqlx::query("UPDATE notices SET handed_over = true")
        .execute(pg.pool())
        .await
        .unwrap();
    service.pass(6);
    waiting(&service, 0).await;
    assert_eq!(service.receiver.requests().len(), 5);
}

/// Somebody must replace a wrong key or pay the provider. Riders get the messages that are still
/// useful then.
#[tokio::test]
async fn a_text_message_waits_while_the_provider_refuses_the_account() {
    let tasks = Tasks::new();
    let service = start(&tasks, |_| {}).await;
    for (number, status) in (1..).zip([401, 402, 403]) {
        service.receiver.answer(status, None, Value::Null);
        if number == 1 {
            arrive(&service, &Ride::new()).await;
        }
        service.receiver.request(number).await;
        waiting(&service, 1).await;
        service.pass(15);
    }
    service.receiver.request(4).await;
    waiting(&service, 0).await;
}

#[tokio::test]
async fn a_provider_that_recognises_repetitions_gets_an_unanswered_message_again() {
    let tasks = Tasks::new();
    let service = start(&tasks, |config| {
        let headers = "Authorization: Bearer s3cret\nIdempotency-Key: {id}";
        config.sms.headers = Secret::new(headers);
        config.sms.timeout_ms = 500;
    })
    .await;
    // It is too slow, and then still busy with the first request.
    service.receiver.answer(NEVER, None, Value::Null);
    service.receiver.answer(409, None, Value::Null);
    arrive(&service, &Ride::new()).await;
    let pg = service.db.connect().await;
    // On a busy machine, more attempts than these can time out. Time passes only between them.
    eventually(async || {
        let next: Option<Timestamp> = sqlx::query_scalar("SELECT max(due_time) FROM notices")
            .fetch_one(pg.pool())
            .await
            .unwrap();
        // A row that is due is about to be sent, and a lease lasts longer than 20 s.
        let now = service.clock.now();
        let retry = next.filter(|next| now < *next && *next < now + Duration::from_secs(20));
        if let Some(retry) = retry {
            service.manual_clock.set(retry);
        }
        (next.is_none() && service.receiver.requests().len() >= 3).then_some(())
    })
    .await;
    let requests = service.receiver.requests();
    let key = |request: &Received| request.header("idempotency-key").to_owned();
    for request in &requests {
        assert_eq!(key(request), key(&requests[0]));
        assert_eq!(request.body, requests[0].body);
    }
}

#[tokio::test]
async fn a_rider_who_is_reached_otherwise_gets_no_text_message() {
    let tasks = Tasks::new();
    let service = start(&tasks, |_| {}).await;
    let with_browser = Ride::new();
    let reading = Ride::new();
    for ride in [&with_browser, &reading] {
        let key = PrivateKey::generate(&ECDH_P256).unwrap();
        let browser = WebPushAddress {
            endpoint: format!("{}/push", service.receiver.url),
            p256dh: URL_SAFE_NO_PAD.encode(key.compute_public_key().unwrap()),
            auth: URL_SAFE_NO_PAD.encode([7; 16]),
        };
        let request = AddDeviceRequest {
            request_id: request_id(),
            user: ride.rider.clone(),
            title: String::new(),
            session: String::new(),
            address: Some(Address::WebPush(WebPushAddress {
                endpoint: format!("{}/{}", browser.endpoint, ride.trip),
                ..browser
            })),
        };
        let mut devices = service.devices.clone();
        devices.add_device(request).await.unwrap();
    }
    arrive(&service, &with_browser).await;
    service.receiver.request(1).await;
    waiting(&service, 0).await;

    // The push service has no time, but the rider looks into the app.
    service.receiver.answer(503, Some(600), Value::Null);
    arrive(&service, &reading).await;
    service.receiver.request(2).await;
    waiting(&service, 1).await;
    let acknowledge = AcknowledgeMessagesRequest {
        request_id: request_id(),
        user: reading.rider.clone(),
        seq: 1,
    };
    let mut messages = service.messages.clone();
    messages.acknowledge_messages(acknowledge).await.unwrap();
    waiting(&service, 0).await;

    // The ride has started, so the rider knows that the driver was there.
    service.receiver.answer(503, Some(600), Value::Null);
    arrive(&service, &reading).await;
    service.receiver.request(3).await;
    waiting(&service, 1).await;
    let started = Event::Started(TripStarted::default());
    service.publish(&reading.accepted(), started).await;
    waiting(&service, 0).await;

    // Nobody can be reached by push, so the text message follows after ten seconds.
    service.receiver.answer(503, Some(600), Value::Null);
    arrive(&service, &reading).await;
    service.receiver.request(4).await;
    waiting(&service, 1).await;
    // The answer of the push service must be recorded before the time passes.
    let later = service.clock.now() + Duration::from_secs(300);
    let query = "SELECT count(*) FROM pushes WHERE due_time > $1";
    service.wait_for_row(query, later, (2_i64,)).await;
    service.pass(11);
    let sent = service.receiver.request(5).await;
    assert_eq!(sent.path, "/Messages.json");
}

#[tokio::test]
async fn preferences_decide_whether_and_in_which_language_a_text_message_is_sent() {
    let tasks = Tasks::new();
    let service = start(&tasks, |_| {}).await;
    let ride = Ride::new();
    let choose = async |sms, quiet_hours| {
        let request = UpdatePreferencesRequest {
            request_id: request_id(),
            user: ride.rider.clone(),
            preferences: Some(Preferences {
                language: "de".to_owned(),
                push: true,
                sms,
                quiet_hours,
                ..Preferences::default()
            }),
        };
        let mut preferences = service.preferences.clone();
        preferences.update_preferences(request).await.unwrap();
    };
    choose(false, None).await;
    arrive(&service, &ride).await;
    service.wait_for(&ride.rider, 1).await;
    waiting(&service, 0).await;

    // It is quiet all day but for a minute, which is hours away.
    let now = service.clock.now();
    let minute = |hours: u64| {
        let at = now + Duration::from_secs(hours * 3_600);
        at.format("%H:%M").to_string()
    };
    let quiet_hours = QuietHours {
        from: minute(13),
        to: minute(12),
        time_zone: "UTC".to_owned(),
    };
    choose(true, Some(quiet_hours)).await;
    let found = Event::OfferAccepted(OfferAccepted::default());
    service.publish(&ride.accepted(), found).await;
    service.wait_for(&ride.rider, 2).await;
    waiting(&service, 0).await;
    assert!(service.receiver.requests().is_empty());
    // A rider who waits in the street must know that the driver is there.
    arrive(&service, &ride).await;
    let sent = service.receiver.request(1).await;
    assert_eq!(field(&sent, "Body"), "Ihr Fahrer wartet am Abholort.");
}

/// The trips whose riders somebody has to call, the newest alert first.
async fn not_reached(service: &TestService) -> Vec<String> {
    let request = ListAlertsRequest {
        kind: AlertKind::NotReached.into(),
        ..ListAlertsRequest::default()
    };
    let listed = service.alerts.clone().list_alerts(request).await.unwrap();
    let alerts = listed.into_inner().alerts;
    alerts.into_iter().map(|alert| alert.trip).collect()
}

#[tokio::test]
async fn operators_learn_that_a_number_is_a_landline_and_that_no_car_will_come_to_it() {
    let tasks = Tasks::new();
    let service = start(&tasks, |config| {
        config.sms.body = r#"{"To": "{phone}", "Body": "{text}", "StatusCallback": "{id}"}"#.into();
    })
    .await;
    let first = Ride::new();
    arrive(&service, &first).await;
    let sent = service.receiver.request(1).await;
    waiting(&service, 0).await;
    assert!(not_reached(&service).await.is_empty());

    let id = field(&sent, "StatusCallback");
    for text_id in [request_id(), id.clone(), id] {
        let report = ReportUndeliveredTextRequest {
            request_id: request_id(),
            text_id,
            landline: true,
        };
        let mut messages = service.messages.clone();
        messages.report_undelivered_text(report).await.unwrap();
    }
    assert_eq!(not_reached(&service).await, [&*first.trip]);

    let again = || Ride {
        rider: first.rider.clone(),
        ..Ride::new()
    };
    arrive(&service, &again()).await;
    service.wait_for(&first.rider, 2).await;
    waiting(&service, 0).await;
    let unserved = again();
    let expired = Event::Expired(TripExpired::default());
    service.publish(&unserved.trip(None), expired).await;
    service.wait_for(&first.rider, 3).await;
    waiting(&service, 0).await;
    assert_eq!(not_reached(&service).await, [&*unserved.trip, &*first.trip]);
    assert_eq!(service.receiver.requests().len(), 1);
}

#[tokio::test]
async fn operators_learn_of_a_text_message_that_the_provider_refuses() {
    let tasks = Tasks::new();
    let service = start(&tasks, |_| {}).await;
    let stopped = json!({"code": 21610, "status": 400});
    service.receiver.answer(400, None, stopped);
    let ride = Ride::new();
    arrive(&service, &ride).await;
    service.receiver.request(1).await;
    waiting(&service, 0).await;
    assert_eq!(not_reached(&service).await, [&*ride.trip]);
}
