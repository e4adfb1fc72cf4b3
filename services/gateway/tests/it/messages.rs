//! Tests of the messages of riders and drivers, of their devices, and of webhooks.

use std::time::Duration;

use futures::StreamExt as _;
use hexcab_proto::{
    convert::to_timestamp,
    gateway::v1::{
        Acknowledge, Listen, open_session_request::Message as Up,
        open_session_response::Message as Down,
    },
    location::v1::{DriverStatus, GetDriverPositionResponse},
    notification::v1::{
        self as pb, Message, MessageKind, device_service_server::DeviceService,
        notification_service_server::NotificationService,
        preference_service_server::PreferenceService, webhook_service_server::WebhookService,
    },
    trip::v1::{OfferAccepted, ReleaseReason, State, Trip, TripReleased, trip_event::Event},
};
use hexcab_testkit::eventually;
use serde_json::json;
use tokio::time::sleep;
use tonic::{Request, Response, Streaming, codegen::BoxStream};

use crate::{
    grpc::App,
    harness::{Harness, PICKUP, driver, evening, id, offered, rider, then, usd},
    peers::{FakeServer, GrpcResult, record_only},
};

/// Every user has the messages of `Peers::messages`.
#[tonic::async_trait]
impl NotificationService for FakeServer {
    record_only! {
        report_undelivered_text(pb::ReportUndeliveredTextRequest) -> pb::ReportUndeliveredTextResponse;
        report_paused_driver(pb::ReportPausedDriverRequest) -> pb::ReportPausedDriverResponse;
    }

    async fn list_messages(
        &self,
        request: Request<pb::ListMessagesRequest>,
    ) -> GrpcResult<pb::ListMessagesResponse> {
        let request = self.0.record("list_messages", request)?;
        let mut messages = self.0.messages.lock().clone();
        let last_seq = messages.last().map_or(0, |message| message.seq);
        messages.retain(|message| message.seq > request.since);
        Ok(Response::new(pb::ListMessagesResponse {
            messages,
            last_seq,
            acknowledged_seq: 1,
        }))
    }

    async fn acknowledge_messages(
        &self,
        request: Request<pb::AcknowledgeMessagesRequest>,
    ) -> GrpcResult<pb::AcknowledgeMessagesResponse> {
        let request = self.0.record("acknowledge_messages", request)?;
        Ok(Response::new(pb::AcknowledgeMessagesResponse {
            acknowledged_seq: request.seq,
        }))
    }

    async fn send_message(
        &self,
        request: Request<pb::SendMessageRequest>,
    ) -> GrpcResult<pb::SendMessageResponse> {
        let request = self.0.record("send_message", request)?;
        let message = Message {
            seq: 3,
            kind: MessageKind::OperatorMessage.into(),
            trip: request.trip,
            text: request.text,
            fleet_title: request.fleet_title,
            ..Message::default()
        };
        Ok(Response::new(pb::SendMessageResponse {
            message: Some(message),
        }))
    }

    async fn watch_messages(
        &self,
        request: Request<Streaming<pb::WatchMessagesRequest>>,
    ) -> GrpcResult<BoxStream<pb::WatchMessagesResponse>> {
        let peers = self.0.clone();
        let responses = request.into_inner().filter_map(move |request| {
            let peers = peers.clone();
            async move {
                let request = request.ok().filter(|request| !request.stop)?;
                // The stream of a user stays open until there is something new.
                let messages = loop {
                    let mut messages = peers.messages.lock().clone();
                    messages.retain(|message| message.seq > request.since);
                    if !messages.is_empty() {
                        break messages;
                    }
                    sleep(Duration::from_millis(10)).await;
                };
                Some(Ok(pb::WatchMessagesResponse {
                    user: request.user,
                    since: request.since,
                    messages,
                }))
            }
        });
        Ok(Response::new(responses.boxed()))
    }
}

#[tonic::async_trait]
impl WebhookService for FakeServer {
    async fn create_webhook(
        &self,
        request: Request<pb::CreateWebhookRequest>,
    ) -> GrpcResult<pb::CreateWebhookResponse> {
        let request = self.0.record("create_webhook", request)?;
        let webhook = pb::Webhook {
            name: format!("webhooks/{}", request.request_id),
            title: request.title,
            url: request.url,
            events: request.events,
            ..pb::Webhook::default()
        };
        Ok(Response::new(pb::CreateWebhookResponse {
            webhook: Some(webhook),
            secret: "whsec_AAAA".to_owned(),
        }))
    }

    async fn list_deliveries(
        &self,
        request: Request<pb::ListDeliveriesRequest>,
    ) -> GrpcResult<pb::ListDeliveriesResponse> {
        let request = self.0.record("list_deliveries", request)?;
        let id = id(&request.webhook).to_owned();
        let delivery = pb::Delivery {
            name: format!("deliveries/{id}"),
            event_id: id,
            state: request.state.max(pb::DeliveryState::Pending.into()),
            ..pb::Delivery::default()
        };
        Ok(Response::new(pb::ListDeliveriesResponse {
            deliveries: vec![delivery],
            next_page_token: String::new(),
        }))
    }
}

#[tonic::async_trait]
impl DeviceService for FakeServer {
    record_only! {
        list_devices(pb::ListDevicesRequest) -> pb::ListDevicesResponse;
    }

    async fn add_device(
        &self,
        request: Request<pb::AddDeviceRequest>,
    ) -> GrpcResult<pb::AddDeviceResponse> {
        let request = self.0.record("add_device", request)?;
        let device = pb::Device {
            name: format!("devices/{}", request.request_id),
            title: request.title,
            provider: pb::PushProvider::WebPush.into(),
            ..pb::Device::default()
        };
        Ok(Response::new(pb::AddDeviceResponse {
            device: Some(device),
        }))
    }
}

#[tonic::async_trait]
impl PreferenceService for FakeServer {
    async fn get_preferences(
        &self,
        request: Request<pb::GetPreferencesRequest>,
    ) -> GrpcResult<pb::GetPreferencesResponse> {
        self.0.record("get_preferences", request)?;
        let email = self.0.email.lock().clone();
        let preferences = email.map(|(email, email_confirmed)| pb::Preferences {
            email,
            email_confirmed,
            ..pb::Preferences::default()
        });
        Ok(Response::new(pb::GetPreferencesResponse {
            preferences,
            ..pb::GetPreferencesResponse::default()
        }))
    }

    async fn update_preferences(
        &self,
        request: Request<pb::UpdatePreferencesRequest>,
    ) -> GrpcResult<pb::UpdatePreferencesResponse> {
        let request = self.0.record("update_preferences", request)?;
        Ok(Response::new(pb::UpdatePreferencesResponse {
            preferences: request.preferences,
        }))
    }
}

fn message(seq: i64) -> Message {
    Message {
        seq,
        kind: MessageKind::TripCancelled.into(),
        trip: "trips/7f1f3a52-6f3e-4f43-8e3a-1a2b3c4d5e6f".to_owned(),
        reason: "NO_SHOW".to_owned(),
        amount: Some(usd(500)),
        create_time: Some(to_timestamp(evening())),
        ..Message::default()
    }
}

#[tokio::test]
async fn a_session_that_listens_gets_the_messages_of_its_user() {
    let harness = Harness::open().await;
    harness
        .peers
        .messages
        .lock()
        .extend([message(1), message(2)]);
    let rider = rider();
    let mut app = harness.user(&rider).ws("/v1/rider/ws").await;
    app.send(json!({"type": "listen", "since": 1})).await;
    let first = app.receive().await;
    assert_eq!(first["type"], "notification");
    assert_eq!(first["seq"], 2);
    assert_eq!(first["reason"], "NO_SHOW");
    app.send(json!({"type": "acknowledge", "seq": 2})).await;
    let call = eventually(async || harness.peers.calls("acknowledge_messages").pop()).await;
    assert!(call.body.contains(&rider), "{call:?}");

    let name = driver();
    let mut app = App::for_driver(&harness, &name).await;
    app.send(Up::Listen(Listen { since: 0 })).await;
    for seq in 1..=2 {
        assert_eq!(app.receive().await, Down::Notification(message(seq)));
    }
    app.send(Up::Acknowledge(Acknowledge { seq: 2 })).await;
    eventually(async || {
        let calls = harness.peers.calls("acknowledge_messages");
        calls
            .iter()
            .any(|call| call.body.contains(&name))
            .then_some(())
    })
    .await;

    // Polling gives the same messages.
    let polled = harness.user(&rider).get("/v1/messages?since=1").await;
    assert_eq!((polled.status, &polled.body["last_seq"]), (200, &json!(2)));
    let mut polled = polled.body["messages"][0].clone();
    polled["type"] = json!("notification");
    assert_eq!(polled, first);
}

#[tokio::test]
async fn devices_and_webhooks_are_added_over_rest() {
    let harness = Harness::open().await;
    let me = harness.user(&driver());
    let subscription = json!({
        "endpoint": "https://push.example/1", "expirationTime": null, "keys": {"p256dh": "BCVx", "auth": "BTBZ"},
    });
    let added = me
        .post("/v1/devices", json!({"web_push": subscription}))
        .await;
    assert_eq!(added.status, 201);
    assert_eq!(added.body["provider"], "WEB_PUSH");
    let both = json!({"web_push": subscription, "fcm_token": "token"});
    me.post("/v1/devices", both)
        .await
        .refused(400, "FIELD_INVALID");

    let operator = harness.user("operators/7f1f3a52-6f3e-4f43-8e3a-1a2b3c4d5e6f");
    let webhook =
        json!({"title": "accounting", "url": "https://ops.example", "events": ["trip.completed"]});
    let created = operator.post("/v1/operator/webhooks", webhook).await;
    assert_eq!(created.status, 201);
    assert_eq!(created.body["secret"], "whsec_AAAA");
    let id = created.body["id"].as_str().unwrap();
    let path = format!("/v1/operator/webhooks/{id}/deliveries?state=failed");
    let listed = operator.get(&path).await;
    assert_eq!(
        listed.body["deliveries"][0]["state"], "FAILED",
        "{listed:?}"
    );
}

#[tokio::test]
async fn a_gateway_without_the_notification_service_says_so() {
    let harness = Harness::with(|config| config.peers.notification.clear()).await;
    let me = harness.user(&rider());
    let polled = me.get("/v1/messages").await;
    polled.refused(404, "MESSAGES_NOT_CONFIGURED");
    let mut app = me.ws("/v1/rider/ws").await;
    app.send(json!({"type": "listen"})).await;
    assert_eq!(app.receive().await["reason"], "MESSAGES_NOT_CONFIGURED");
}

#[tokio::test]
async fn preferences_are_replaced_as_a_whole() {
    let harness = Harness::open().await;
    let rider = rider();
    let me = harness.user(&rider);
    let night = json!({"from": "22:00", "to": "07:00", "time_zone": "Europe/Berlin"});
    let all = json!({
        "language": "de", "push": true, "sms": false, "quiet_hours": night, "email": "ana@example.com",
    });
    let only_required = json!({"push": false, "sms": true});
    for (body, expected) in [
        (all.clone(), all),
        (
            only_required,
            json!({"push": false, "sms": true, "email": null}),
        ),
    ] {
        let saved = me.put("/v1/preferences", body).await;
        assert_eq!(saved.status, 200, "{:?}", saved.body);
        for (field, value) in expected.as_object().unwrap() {
            assert_eq!(&saved.body[field], value, "{field}");
        }
    }
    let without_push = me.put("/v1/preferences", json!({"sms": true})).await;
    assert_eq!(without_push.status, 400);
    let calls = harness.peers.calls("update_preferences");
    assert!(
        calls.len() == 2 && calls[0].body.contains(&rider),
        "{calls:?}"
    );
}

#[tokio::test]
async fn only_reports_about_undelivered_text_messages_are_passed_on() {
    let harness = Harness::open().await;
    let text = uuid::Uuid::new_v4().to_string();
    let report = async |body: &'static str| {
        harness.peers.forget_calls();
        let url = harness.url(&format!("/v1/text-reports/{text}"));
        let answer = reqwest::Client::new().post(url).body(body).send().await;
        let call = harness.peers.calls("report_undelivered_text").pop();
        assert!(call.iter().all(|call| call.body.contains(&text)));
        let is_landline = call.map(|call| call.body.contains("landline: true"));
        (answer.unwrap().status().as_u16(), is_landline)
    };
    for (body, is_landline) in [
        ("MessageSid=SM1&MessageStatus=sent", None),
        ("MessageSid=SM1&MessageStatus=delivered", None),
        ("ErrorCode=30006&MessageStatus=undelivered", Some(true)),
        ("ErrorCode=30003&MessageStatus=undelivered", Some(false)),
        (r#"{"status": "rejected", "channel": "sms"}"#, Some(false)),
    ] {
        assert_eq!(report(body).await, (204, is_landline), "{body}");
    }
    assert_eq!(report("MessageSid=SM1").await, (400, None));
}

#[tokio::test]
async fn a_paused_driver_is_taken_offline_and_notified_without_a_session() {
    let harness = Harness::open().await;
    let driver = driver();
    let position = GetDriverPositionResponse {
        city: "sf".to_owned(),
        position: Some(PICKUP),
        record_time: Some(to_timestamp(evening())),
        status: DriverStatus::Available.into(),
        ..GetDriverPositionResponse::default()
    };
    harness.peers.put_position(&driver, position);
    let accepted = Trip {
        update_time: Some(to_timestamp(evening())),
        stall_time: Some(to_timestamp(evening() + Duration::from_secs(900))),
        ..then(&offered(&driver, 2), State::EnRoute, &driver)
    };
    let acceptance = OfferAccepted {
        driver: driver.clone(),
        ..OfferAccepted::default()
    };
    harness
        .publish_as(&accepted, Event::OfferAccepted(acceptance))
        .await;
    let release = TripReleased {
        driver: driver.clone(),
        reason: ReleaseReason::Stalled.into(),
        ..TripReleased::default()
    };
    harness
        .publish_as(
            &then(&accepted, State::Requested, ""),
            Event::Released(release),
        )
        .await;
    let call = eventually(async || harness.peers.calls("report_paused_driver").pop()).await;
    assert!(call.body.contains(&driver), "{call:?}");
    let ping = harness.peers.pings.lock().pop().unwrap();
    assert_eq!(ping.status(), DriverStatus::Offline);
}
