//! Alerts: an SOS reaches the contacts of its city and webhooks, and rides with a long stop or a
//! detour are reported.

use std::{
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};

use hexcab_chassis::Tasks;
use hexcab_notification::store::{Store, alerts::AlertFilter, schema};
use hexcab_proto::{
    convert::to_timestamp,
    location::v1::{GetDriverPositionResponse, NearbyDriver},
    notification::v1::{
        Alert, AlertKind, CloseAlertRequest, CreateWebhookRequest, ListAlertsRequest, MessageKind,
        RaiseSosRequest, TakeAlertRequest,
    },
    trip::v1::{State, Trip},
};
use hexcab_testkit::{TestDb, eventually};
use hexcab_types::{OperatorId, Page, Point};
use parking_lot::Mutex;
use serde_json::{Value, json};
use tonic::Code;
use uuid::Uuid;

use crate::{
    fake_peers::{self, Known, PHONE},
    receiver::NEVER,
    test_service::{Ride, TestService, refusal, request_id},
    text_messages::{field, provider},
};

/// A service of a city with a phone for the night.
pub async fn start(tasks: &Tasks, known: Arc<Mutex<Known>>) -> TestService {
    let folder = tempfile::tempdir().unwrap();
    let rules = include_str!("../../../../infra/cities/sf/city.toml");
    let contacts = "[safety]\nphones = [\"+14155550177\"]\n";
    std::fs::write(
        folder.path().join("city.toml"),
        format!("{rules}\n{contacts}"),
    )
    .unwrap();
    let peers = fake_peers::start_with(tasks, known).await;
    TestService::with(|config, url| {
        config.cities = vec![folder.path().display().to_string()];
        config.sms = provider(url);
        // No request ends during a test because of its time limit.
        config.sms.timeout_ms *= 10;
        config.public_url = "https://rides.example/".to_owned();
        config.peers.identity = peers.clone();
        config.peers.trip = peers.clone();
        config.peers.location = peers;
    })
    .await
}

pub fn place(east: f64) -> Point {
    Point::from_degrees(37.77, -122.45 + east).unwrap()
}

fn sos(ride: &Ride, at: Option<Point>) -> RaiseSosRequest {
    RaiseSosRequest {
        request_id: request_id(),
        user: ride.rider.clone(),
        city: "sf".to_owned(),
        trip: ride.trip.clone(),
        driver: ride.driver.clone(),
        position: at.map(Into::into),
        ..RaiseSosRequest::default()
    }
}

impl TestService {
    async fn raise(&self, request: RaiseSosRequest) -> Alert {
        let raised = self.alerts.clone().raise_sos(request).await;
        raised.unwrap().into_inner().alert.unwrap()
    }

    pub async fn open_alerts(&self, user: &str) -> Vec<Alert> {
        let request = ListAlertsRequest {
            city: "sf".to_owned(),
            user: user.to_owned(),
            open_only: true,
            ..ListAlertsRequest::default()
        };
        let listed = self.alerts.clone().list_alerts(request).await;
        listed.unwrap().into_inner().alerts
    }
}

/// Waits until the text message and the delivery to the webhook are due again within 6 s. The
/// leases of running attempts are longer.
async fn wait_for_retries(service: &TestService) {
    let soon = service.clock.now() + Duration::from_secs(6);
    let query = "SELECT (SELECT count(*) FROM alert_notices WHERE due_time < $1), \
             (SELECT count(*) FROM deliveries WHERE next_attempt_time < $1)";
    service.wait_for_row(query, soon, (1_i64, 1_i64)).await;
}

#[tokio::test]
async fn an_sos_reaches_the_phone_for_the_night_and_the_webhooks_that_want_it() {
    let tasks = Tasks::new();
    let service = start(&tasks, Arc::default()).await;
    for (path, events) in [
        ("alerts", vec!["alert.sos".to_owned()]),
        ("trips", Vec::new()),
    ] {
        let webhook = CreateWebhookRequest {
            request_id: request_id(),
            title: path.to_owned(),
            url: format!("{}/{path}", service.receiver.url),
            events,
        };
        service
            .webhooks
            .clone()
            .create_webhook(webhook)
            .await
            .unwrap();
    }
    let unavailable = json!({"code": 20500, "status": 500});
    // The provider fails at first. The webhook and the message can arrive in any order.
    for _ in 0..2 {
        service.receiver.answer(500, None, unavailable.clone());
    }
    let ride = Ride::new();
    let request = sos(&ride, Some(place(0.0)));
    let alert = service.raise(request.clone()).await;
    assert_eq!((alert.kind(), &alert.rider), (AlertKind::Sos, &ride.rider));
    service.receiver.request(2).await;
    wait_for_retries(&service).await;
    service.pass(6);
    service.receiver.request(4).await;
    let received = service.receiver.requests();
    for path in ["/Messages.json", "/alerts"] {
        let attempts = received.iter().filter(|one| one.path == path);
        assert_eq!(attempts.count(), 2, "{path}");
    }
    let message = received
        .iter()
        .rfind(|one| one.path == "/Messages.json")
        .unwrap();
    assert_eq!(field(message, "To"), "+14155550177");
    let text = format!(
        "SOS. Phone: {PHONE}. Position: 37.77000, -122.45000. https://rides.example/console/alerts"
    );
    assert_eq!(field(message, "Body"), text);
    let event: Value = received
        .iter()
        .find(|one| one.path == "/alerts")
        .unwrap()
        .json();
    assert_eq!(event["type"], "alert.sos");
    assert_eq!(event["data"]["user"], ride.rider);
    assert!(received.iter().all(|one| one.path != "/trips"));

    // The phone repeats the request, and the rider presses again.
    assert_eq!(service.raise(request.clone()).await.name, alert.name);
    let moved = service.raise(sos(&ride, Some(place(0.01)))).await;
    assert_eq!(
        (&moved.name, moved.position),
        (&alert.name, Some(place(0.01).into()))
    );
    assert_eq!(
        service.raise(sos(&ride, None)).await.position,
        moved.position
    );
    assert_eq!(service.open_alerts(&ride.rider).await.len(), 1);
    assert!(service.open_alerts(&Ride::new().rider).await.is_empty());
}

#[tokio::test]
async fn an_old_open_sos_does_not_hide_a_call_for_help_in_another_trip() {
    let tasks = Tasks::new();
    let service = start(&tasks, Arc::default()).await;
    let first = Ride::new();
    let second = Ride::new();
    // The trip service does not answer at first.
    let unknown = RaiseSosRequest {
        trip: String::new(),
        driver: String::new(),
        ..sos(&first, None)
    };
    let old = service.raise(unknown).await;
    let known = service.raise(sos(&first, None)).await;
    assert_eq!((&known.name, &known.trip), (&old.name, &first.trip));
    assert_eq!(known.driver, first.driver);
    let in_second = || RaiseSosRequest {
        user: first.rider.clone(),
        ..sos(&second, Some(place(0.0)))
    };
    let new = service.raise(in_second()).await;
    assert_ne!(new.name, old.name);
    assert_eq!(new.trip, second.trip);
    assert_eq!(service.raise(in_second()).await.name, new.name);
    // Each call reached the phone for the night.
    service.receiver.request(2).await;
    service.pass(3_601);
    assert_ne!(service.raise(in_second()).await.name, new.name);
    service.receiver.request(3).await;
}

#[tokio::test]
async fn a_message_without_an_answer_does_not_delay_the_next_sos() {
    let tasks = Tasks::new();
    let service = start(&tasks, Arc::default()).await;
    service.receiver.answer(NEVER, None, Value::Null);
    for calls in 1..=2 {
        service.raise(sos(&Ride::new(), None)).await;
        service.receiver.request(calls).await;
    }
}

#[tokio::test]
async fn an_operator_takes_an_alert_and_closes_it_with_a_note() {
    let tasks = Tasks::new();
    let service = start(&tasks, Arc::default()).await;
    let ride = Ride::new();
    let request = sos(&ride, None);
    let alert = service.raise(request.clone()).await;
    let operator = OperatorId::from(Uuid::from_u128(7)).name();
    let take = |name: &str| TakeAlertRequest {
        request_id: request_id(),
        name: name.to_owned(),
        operator: operator.clone(),
    };
    let taken = service.alerts.clone().take_alert(take(&alert.name)).await;
    assert_eq!(
        taken.unwrap().into_inner().alert.unwrap().taken_by,
        operator
    );

    let close = CloseAlertRequest {
        request_id: request_id(),
        name: alert.name.clone(),
        operator: operator.clone(),
        note: "She is well. The police was there.".to_owned(),
    };
    let mut alerts = service.alerts.clone();
    let without_note = CloseAlertRequest {
        note: " ".to_owned(),
        ..close.clone()
    };
    let refused = refusal(alerts.close_alert(without_note).await);
    assert_eq!(refused, ("FIELD_INVALID".to_owned(), Code::InvalidArgument));
    for _ in 0..2 {
        let closed = alerts.close_alert(close.clone()).await.unwrap();
        assert_eq!(closed.into_inner().alert.unwrap().note, close.note);
    }
    let late = CloseAlertRequest {
        request_id: request_id(),
        ..close
    };
    let closed = ("ALERT_CLOSED".to_owned(), Code::FailedPrecondition);
    assert_eq!(refusal(alerts.close_alert(late).await), closed);
    assert_eq!(refusal(alerts.take_alert(take(&alert.name)).await), closed);
    let unknown = take(&format!("alerts/{}", Uuid::from_u128(9)));
    let not_found = ("ALERT_NOT_FOUND".to_owned(), Code::NotFound);
    assert_eq!(refusal(alerts.take_alert(unknown).await), not_found);
    assert!(service.open_alerts(&ride.rider).await.is_empty());

    // A late repetition of the first request finds the closed alert, and a new call for help is a
    // new one.
    assert_eq!(service.raise(request).await.name, alert.name);
    assert_ne!(service.raise(sos(&ride, None)).await.name, alert.name);
}

#[tokio::test]
async fn an_alert_of_a_newer_version_hides_no_other() {
    let pg = TestDb::create("notification").await.connect().await;
    schema::migrate(&pg).await.unwrap();
    let rows = "\
        INSERT INTO alerts (alert_id, kind, city, user_name, create_time, update_time)
            SELECT gen_random_uuid(), kind, 'sf', '', now(), now() FROM unnest(ARRAY ['FLAT_TYRE', 'DETOUR']) AS kind";
    sqlx::raw_sql(rows).execute(pg.pool()).await.unwrap();
    let filter = AlertFilter {
        page: Page::first(10),
        ..AlertFilter::default()
    };
    let (alerts, _) = Store::new(pg, Vec::new()).alerts(&filter).await.unwrap();
    let kinds: Vec<&str> = alerts
        .iter()
        .map(|alert| alert.raised.kind.as_str())
        .collect();
    assert_eq!(kinds, ["DETOUR"]);
}

#[tokio::test]
async fn a_ride_that_stands_still_is_reported_once_unless_all_cars_do() {
    let tasks = Tasks::new();
    let known = Arc::new(Mutex::new(Known::default()));
    let service = start(&tasks, known.clone()).await;
    let ride = Ride::new();
    let car = |moving| NearbyDriver {
        moving,
        ..NearbyDriver::default()
    };
    let begin = service.clock.now();
    // The car stands still, and its phone sends a position each minute.
    let minutes = AtomicU64::new(0);
    let pass_minute = || {
        let minutes = 1 + minutes.fetch_add(1, Ordering::Relaxed);
        service.pass(60);
        known.lock().position = Some(GetDriverPositionResponse {
            position: Some(place(0.02).into()),
            record_time: Some(to_timestamp(begin + Duration::from_secs(minutes * 60))),
            ..GetDriverPositionResponse::default()
        });
    };
    {
        let mut known = known.lock();
        known.nearby = vec![car(false); 4];
        known.rides = vec![Trip {
            state: State::InProgress.into(),
            pickup: Some(place(0.0).into()),
            dropoff: Some(place(0.05).into()),
            trip_distance_m: 6_000,
            ..ride.accepted()
        }];
    }
    eventually(async || {
        pass_minute();
        (known.lock().nearby_asked >= 2).then_some(())
    })
    .await;
    assert!(service.open_alerts(&ride.driver).await.is_empty());
    known.lock().nearby = vec![car(true); 4];
    let alerts = eventually(async || {
        pass_minute();
        let alerts = service.open_alerts(&ride.driver).await;
        (!alerts.is_empty()).then_some(alerts)
    })
    .await;
    assert_eq!((alerts.len(), alerts[0].kind()), (1, AlertKind::LongStop));
    assert_eq!(
        (&alerts[0].trip, &alerts[0].rider),
        (&ride.trip, &ride.rider)
    );
    assert!(alerts[0].stopped_s >= 600, "{:?}", alerts[0]);
    // Consoles ask for calls for help separately, so that no number of other alerts hides one.
    let help = service.raise(sos(&ride, None)).await;
    let request = ListAlertsRequest {
        kind: AlertKind::Sos.into(),
        ..ListAlertsRequest::default()
    };
    let listed = service.alerts.clone().list_alerts(request).await.unwrap();
    assert_eq!(listed.into_inner().alerts, [help]);
}

#[tokio::test]
async fn a_rider_is_told_once_about_each_late_driver() {
    let tasks = Tasks::new();
    let known = Arc::new(Mutex::new(Known::default()));
    let service = start(&tasks, known.clone()).await;
    let begin = service.clock.now();
    let on_the_way = |ride: &Ride, pickup: Point, epoch| Trip {
        state: State::EnRoute.into(),
        pickup: Some(pickup.into()),
        accept_time: Some(to_timestamp(begin)),
        exchange_limit_time: Some(to_timestamp(begin + Duration::from_secs(100))),
        epoch,
        ..ride.accepted()
    };
    let late = Ride::new();
    let at_the_door = Ride::new();
    for epoch in 1..=2 {
        known.lock().rides = vec![
            on_the_way(&at_the_door, place(0.02), 1),
            on_the_way(&late, place(0.0), epoch),
        ];
        let messages = eventually(async || {
            known.lock().position = Some(GetDriverPositionResponse {
                position: Some(place(0.02).into()),
                record_time: Some(to_timestamp(service.clock.now())),
                ..GetDriverPositionResponse::default()
            });
            service.pass(15);
            let messages = service.list(&late.rider, 0).await.messages;
            (messages.len() >= epoch as usize).then_some(messages)
        })
        .await;
        let kinds = Vec::from_iter(messages.iter().map(|message| message.kind()));
        assert_eq!(kinds, vec![MessageKind::DriverLate; epoch as usize]);
    }
    assert_eq!(service.list(&at_the_door.rider, 0).await.messages, []);
}
