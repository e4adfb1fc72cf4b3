//! Webhooks: signatures, retries, replays and the end of a webhook.

use std::time::Duration;

use aws_lc_rs::hmac;
use base64::{Engine as _, engine::general_purpose::STANDARD};
use hexcab_chassis::Clock;
use hexcab_notification::store::{
    Store,
    deliveries::{AttemptResult, Replay, State},
    schema,
};
use hexcab_proto::{
    notification::v1::{
        CreateWebhookRequest, CreateWebhookResponse, Delivery, DeliveryState, EndWebhookRequest,
        ListDeliveriesRequest, ListWebhooksRequest, ReplaceWebhookSecretRequest,
        ReplayDeliveryRequest,
    },
    trip::v1::{DriverArrived, TripCompleted, trip_event::Event},
};
use hexcab_testkit::{TEST_TIMEOUT, TestDb, eventually};
use serde_json::Value;
use tonic::{Code, Status};
use uuid::Uuid;

use crate::{
    receiver::{NEVER, Received},
    test_service::{Ride, TestService, refusal, request_id},
};

fn new_webhook(url: &str) -> CreateWebhookRequest {
    CreateWebhookRequest {
        request_id: request_id(),
        title: "accounting".to_owned(),
        url: url.to_owned(),
        events: vec!["trip.completed".to_owned()],
    }
}

async fn create(
    service: &TestService,
    request: CreateWebhookRequest,
) -> Result<CreateWebhookResponse, Status> {
    let created = service.webhooks.clone().create_webhook(request).await;
    created.map(|response| response.into_inner())
}

async fn deliveries(service: &TestService, webhook: &str) -> Vec<Delivery> {
    let request = ListDeliveriesRequest {
        webhook: webhook.to_owned(),
        ..ListDeliveriesRequest::default()
    };
    let listed = service.webhooks.clone().list_deliveries(request).await;
    listed.unwrap().into_inner().deliveries
}

/// Waits until the only delivery is in this state after this many attempts. An attempt is counted
/// when it begins, so only its HTTP status shows that its result is recorded.
async fn delivery(
    service: &TestService,
    webhook: &str,
    state: DeliveryState,
    attempts: i32,
    http_status: i32,
) -> Delivery {
    eventually(async || {
        let found = deliveries(service, webhook).await.pop()?;
        let is_done = found.http_status == http_status && found.attempts == attempts;
        (is_done && found.state() == state).then_some(found)
    })
    .await
}

/// Checks a request as a receiver does.
fn is_signed(request: &Received, secret: &str) -> bool {
    let key = STANDARD
        .decode(secret.strip_prefix("whsec_").unwrap())
        .unwrap();
    let id = request.header("webhook-id");
    let at = request.header("webhook-timestamp");
    let signed = [format!("{id}.{at}.").as_bytes(), &request.body].concat();
    let key = hmac::Key::new(hmac::HMAC_SHA256, &key);
    request.header("webhook-signature").split(' ').any(|one| {
        let signature = STANDARD.decode(one.strip_prefix("v1,").unwrap()).unwrap();
        hmac::verify(&key, &signed, &signature).is_ok()
    })
}

#[tokio::test]
async fn an_event_is_repeated_until_it_is_accepted_and_can_be_replayed() {
    let service = TestService::start().await;
    let request = new_webhook(&format!("{}/hook", service.receiver.url));
    let created = create(&service, request.clone()).await.unwrap();
    assert_eq!(create(&service, request).await.unwrap(), created);
    let webhook = created.webhook.unwrap().name;

    service.receiver.answer(500, None, Value::Null);
    service.receiver.answer(429, Some(60), Value::Null);
    let ride = Ride::new();
    let arrived = Event::DriverArrived(DriverArrived {});
    service.publish(&ride.accepted(), arrived).await;
    let completed = || Event::Completed(TripCompleted::default());
    service.publish(&ride.accepted(), completed()).await;
    let first = service.receiver.request(1).await;
    assert_eq!(
        (first.path.as_str(), &first.json()["type"]),
        ("/hook", &"trip.completed".into())
    );
    assert!(is_signed(&first, &created.secret));
    delivery(&service, &webhook, DeliveryState::Pending, 1, 500).await;

    service.pass(6);
    let second = service.receiver.request(2).await;
    assert!(is_signed(&second, &created.secret));
    assert_eq!(second.header("webhook-id"), first.header("webhook-id"));
    assert_ne!(
        second.header("webhook-timestamp"),
        first.header("webhook-timestamp")
    );
    assert_eq!(second.body, first.body);
    delivery(&service, &webhook, DeliveryState::Pending, 2, 429).await;
    service.pass(330);
    service.receiver.request(3).await;
    let delivered = delivery(&service, &webhook, DeliveryState::Delivered, 3, 200).await;

    let replay = ReplayDeliveryRequest {
        request_id: request_id(),
        delivery: delivered.name.clone(),
    };
    for _ in 0..2 {
        let replayed = service
            .webhooks
            .clone()
            .replay_delivery(replay.clone())
            .await;
        assert_eq!(
            replayed.unwrap().into_inner().delivery.unwrap().name,
            delivered.name
        );
    }
    let fourth = service.receiver.request(4).await;
    assert_eq!(fourth.header("webhook-id"), first.header("webhook-id"));
    delivery(&service, &webhook, DeliveryState::Delivered, 4, 200).await;

    // 410 Gone ends the webhook.
    service.receiver.answer(410, None, Value::Null);
    service.publish(&ride.accepted(), completed()).await;
    service.receiver.request(5).await;
    let ended = eventually(async || {
        let listed = service
            .webhooks
            .clone()
            .list_webhooks(ListWebhooksRequest::default())
            .await;
        let webhook = listed.unwrap().into_inner().webhooks.remove(0);
        webhook.end_time.is_some().then_some(webhook)
    })
    .await;
    assert!(ended.gone);
    let again = ReplayDeliveryRequest {
        request_id: request_id(),
        ..replay
    };
    let refused = service.webhooks.clone().replay_delivery(again).await;
    let expected = ("WEBHOOK_ENDED".to_owned(), Code::FailedPrecondition);
    assert_eq!(refusal(refused), expected);
}

#[tokio::test]
async fn an_event_without_an_answer_delays_no_other_event_of_its_webhook() {
    // No request ends during the test because of its time limit.
    let timeout_ms = 10 * TEST_TIMEOUT.as_millis() as u64;
    let service = TestService::with(|config, _| config.requests.timeout_ms = timeout_ms).await;
    let webhook = new_webhook(&service.receiver.url);
    create(&service, webhook).await.unwrap();
    for _ in 0..3 {
        service.receiver.answer(NEVER, None, Value::Null);
    }
    for _ in 0..6 {
        let completed = Event::Completed(TripCompleted::default());
        service.publish(&Ride::new().accepted(), completed).await;
    }
    service.receiver.request(6).await;
}

#[tokio::test]
async fn invalid_webhooks_are_refused_and_an_ended_one_gets_nothing() {
    let service = TestService::with(|config, _| config.requests.allow_private = false).await;
    let hook = "https://ops.example/hook";
    let unknown = CreateWebhookRequest {
        events: vec!["trip.lost".to_owned()],
        ..new_webhook(hook)
    };
    let untitled = CreateWebhookRequest {
        title: " ".to_owned(),
        ..new_webhook(hook)
    };
    for (request, reason) in [
        (new_webhook(&service.receiver.url), "URL_INVALID"),
        (new_webhook("https://127.0.0.1/hook"), "URL_INVALID"),
        (unknown, "EVENT_UNKNOWN"),
        (untitled, "FIELD_INVALID"),
    ] {
        let expected = (reason.to_owned(), Code::InvalidArgument);
        assert_eq!(refusal(create(&service, request).await), expected);
    }

    // A name that leads to this machine is refused when the event is sent.
    let local = new_webhook("https://localhost:1/hook");
    let webhook = create(&service, local).await.unwrap().webhook.unwrap().name;
    let ride = Ride::new();
    let completed = || Event::Completed(TripCompleted::default());
    service.publish(&ride.accepted(), completed()).await;
    let failed = eventually(async || {
        let delivery = deliveries(&service, &webhook).await.pop()?;
        Some(delivery).filter(|delivery| !delivery.error.is_empty())
    })
    .await;
    assert!(failed.error.contains("private address"), "{failed:?}");

    let end = EndWebhookRequest {
        request_id: request_id(),
        webhook: webhook.clone(),
    };
    for _ in 0..2 {
        service
            .webhooks
            .clone()
            .end_webhook(end.clone())
            .await
            .unwrap();
    }
    service.publish(&ride.accepted(), completed()).await;
    service.wait_for(&ride.rider, 2).await;
    let left = deliveries(&service, &webhook).await;
    assert_eq!((left.len(), left[0].state()), (1, DeliveryState::Failed));
}

#[tokio::test]
async fn an_event_that_is_replayed_during_its_last_attempt_is_sent_again() {
    let pg = TestDb::create("notification").await.connect().await;
    schema::migrate(&pg).await.unwrap();
    let store = Store::new(pg.clone(), Vec::new());
    let now = Clock::system().now();
    let lease = Duration::from_secs(30);
    let rows = "\
        INSERT INTO webhooks VALUES (gen_random_uuid(), gen_random_uuid(), '', '', '{}', now());
        INSERT INTO deliveries (webhook_id, event_id, event, body, create_time, next_attempt_time)
            SELECT webhook_id, gen_random_uuid(), '', '', now(), '2026-01-01' FROM webhooks";
    sqlx::raw_sql(rows).execute(pg.pool()).await.unwrap();
    let claim = async || store.claim_deliveries(now, lease, 1, &[]).await.unwrap();

    // A restore has paused the webhook, so its deliveries wait.
    let pause = sqlx::raw_sql("INSERT INTO paused_access SELECT webhook_id FROM webhooks");
    pause.execute(pg.pool()).await.unwrap();
    assert!(claim().await.is_empty());
    assert_eq!(store.next_delivery(1, &[]).await.unwrap(), None);
    let resume = sqlx::raw_sql("DELETE FROM paused_access");
    resume.execute(pg.pool()).await.unwrap();

    let last = claim().await.remove(0);
    let replay = store.replay(last.delivery_id.into(), Uuid::new_v4().into(), now);
    assert!(matches!(replay.await.unwrap(), Replay::Started(_)));
    let failed = AttemptResult {
        state: State::Failed,
        http_status: Some(500),
        error: "the response is 500".to_owned(),
        next_attempt_at: None,
    };
    store.finish_attempt(&last, &failed).await.unwrap();
    let again = claim().await;
    assert_eq!((again.len(), again[0].tries), (1, 1));
    // An attempt that nobody has interrupted has a result.
    store.finish_attempt(&again[0], &failed).await.unwrap();
    assert_eq!(claim().await, []);
}

#[tokio::test]
async fn a_replaced_secret_signs_for_one_more_day() {
    let service = TestService::start().await;
    let created = create(&service, new_webhook(&service.receiver.url)).await;
    let CreateWebhookResponse {
        webhook,
        secret: old,
    } = created.unwrap();
    let webhook = webhook.unwrap().name;
    let request = ReplaceWebhookSecretRequest {
        request_id: request_id(),
        webhook: webhook.clone(),
    };
    let replace = async || {
        let mut webhooks = service.webhooks.clone();
        let replaced = webhooks.replace_webhook_secret(request.clone()).await;
        replaced.unwrap().into_inner().secret
    };
    let new = replace().await;
    assert_ne!(new, old);
    assert_eq!(replace().await, new);

    let completed = || Event::Completed(TripCompleted::default());
    service.publish(&Ride::new().accepted(), completed()).await;
    let first = service.receiver.request(1).await;
    assert!(is_signed(&first, &new) && is_signed(&first, &old));
    delivery(&service, &webhook, DeliveryState::Delivered, 1, 200).await;

    service.pass(24 * 3_600);
    service.publish(&Ride::new().accepted(), completed()).await;
    let second = service.receiver.request(2).await;
    assert!(is_signed(&second, &new) && !is_signed(&second, &old));
}

#[tokio::test]
async fn a_replica_whose_clock_is_ahead_schedules_by_the_clock_of_the_database() {
    let mut service = TestService::with(|config, _| {
        config.kafka = config.kafka.clone().with_changing_members();
    })
    .await;
    let request = new_webhook(&format!("{}/hook", service.receiver.url));
    create(&service, request).await.unwrap();
    service.restart_ahead(Duration::from_secs(86_400)).await;

    service.receiver.answer(429, Some(3_600), Value::Null);
    let completed = Event::Completed(TripCompleted::default());
    service.publish(&Ride::new().accepted(), completed).await;
    service.receiver.request(1).await;
    let pg = service.db.connect().await;
    let on_time = "SELECT greatest(create_time, attempt_time, next_attempt_time) \
                   < now() + interval '2 hours' FROM deliveries";
    let is_on_time: bool = sqlx::query_scalar(on_time)
        .fetch_one(pg.pool())
        .await
        .unwrap();
    assert!(is_on_time);
}
