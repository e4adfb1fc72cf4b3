//! Push notifications for offers. The receiver answers as the documentation of each push service
//! says.

use std::time::Duration;

use aws_lc_rs::{
    agreement::{ECDH_P256, PrivateKey},
    encoding::AsDer as _,
    rsa::{KeyPair, KeySize},
    signature::{ECDSA_P256_SHA256_FIXED_SIGNING, EcdsaKeyPair},
};
use base64::{
    Engine as _,
    engine::general_purpose::{STANDARD, URL_SAFE_NO_PAD},
};
use hexcab_chassis::{Clock, Secret};
use hexcab_notification::{
    config::Config,
    domain::{message::Kind, user::User},
    store::{Store, devices::Provider, schema},
};
use hexcab_proto::{
    convert::to_timestamp,
    identity::v1::{
        IdentityEvent, PhoneChanged, SessionsEnded, identity_event::Event as AccountEvent,
    },
    notification::v1::{
        AcknowledgeMessagesRequest, AddDeviceRequest, Device, ListDevicesRequest, PushProvider,
        RemoveDeviceRequest, WatchMessagesRequest, WebPushAddress, add_device_request::Address,
    },
    trip::v1::{OfferDeclined, TripCancelled, trip_event::Event},
};
use hexcab_testkit::{TestDb, eventually};
use hexcab_types::Timestamp;
use serde_json::{Value, json};
use tokio::sync::mpsc;
use tokio_stream::wrappers::ReceiverStream;
use tonic::{Code, Status};
use uuid::Uuid;

use crate::{
    receiver::{NEVER, Received, origin},
    test_service::{Ride, TestService, refusal, request_id},
};

fn browser(url: &str) -> Address {
    let key = PrivateKey::generate(&ECDH_P256).unwrap();
    Address::WebPush(WebPushAddress {
        endpoint: format!("{url}/send/{}", request_id()),
        p256dh: URL_SAFE_NO_PAD.encode(key.compute_public_key().unwrap()),
        auth: URL_SAFE_NO_PAD.encode([7; 16]),
    })
}

async fn add(service: &TestService, user: &str, address: Address) -> Result<Device, Status> {
    add_in_session(service, user, address, "").await
}

async fn add_in_session(
    service: &TestService,
    user: &str,
    address: Address,
    session: &str,
) -> Result<Device, Status> {
    let request = AddDeviceRequest {
        session: session.to_owned(),
        request_id: request_id(),
        user: user.to_owned(),
        title: "Firefox".to_owned(),
        address: Some(address),
    };
    let added = service.devices.clone().add_device(request).await;
    added.map(|response| response.into_inner().device.unwrap())
}

async fn devices(service: &TestService, user: &str) -> Vec<Device> {
    let request = ListDevicesRequest {
        user: user.to_owned(),
    };
    let listed = service.devices.clone().list_devices(request).await;
    listed.unwrap().into_inner().devices
}

async fn wait_for_devices(service: &TestService, user: &str, expected: &[Device]) {
    eventually(async || (devices(service, user).await == expected).then_some(())).await;
}

/// Lets the receiver answer the next request as the token endpoint of FCM does.
fn grant_access_token(service: &TestService) {
    let token = json!({"access_token": "ya29", "expires_in": 3_600});
    service.receiver.answer(200, None, token);
}

/// Waits until the only notification has a time for its next attempt in place of the lease of the
/// attempt that began at this time. If the clock moved earlier, the lease could end, and the
/// notification would be sent twice.
async fn wait_for_retry(service: &TestService, began: Timestamp) {
    let lease_end = began + Duration::from_secs(5);
    let query = "SELECT count(*) FROM pushes WHERE due_time <> $1";
    service.wait_for_row(query, lease_end, (1_i64,)).await;
}

fn claims(token: &str) -> Value {
    let claims = token.split('.').nth(1).unwrap();
    serde_json::from_slice(&URL_SAFE_NO_PAD.decode(claims).unwrap()).unwrap()
}

fn pem(label: &str, der: &[u8]) -> String {
    let text = STANDARD.encode(der);
    format!("-----BEGIN {label}-----\n{text}\n-----END {label}-----\n")
}

#[tokio::test]
async fn only_its_user_removes_a_device() {
    let service = TestService::start().await;
    let owner = Ride::new().driver;
    let stranger = Ride::new().driver;
    let device = add(&service, &owner, browser(&service.receiver.url))
        .await
        .unwrap()
        .name;
    for (user, left) in [(stranger, 1), (owner.clone(), 0)] {
        let request = RemoveDeviceRequest {
            request_id: request_id(),
            user,
            device: device.clone(),
        };
        let removed = service.devices.clone().remove_device(request).await;
        removed.unwrap();
        assert_eq!(devices(&service, &owner).await.len(), left);
    }
}

#[tokio::test]
async fn a_lost_phone_gets_nothing_after_an_operator_has_changed_the_number() {
    let service = TestService::start().await;
    let owner = Ride::new().driver;
    let url = &service.receiver.url;
    let kept = browser(url);
    for address in [browser(url), kept.clone()] {
        add(&service, &owner, address).await.unwrap();
    }
    service.pass(60);
    let changed = IdentityEvent {
        account: owner.clone(),
        occur_time: Some(to_timestamp(service.clock.now())),
        event: Some(AccountEvent::PhoneChanged(PhoneChanged {
            signed_out: true,
        })),
    };
    service.pass(60);
    // The driver signs in again in the browser that they still have.
    let new = add(&service, &owner, kept).await.unwrap();
    assert_eq!(devices(&service, &owner).await.len(), 2);
    service.publish_identity("PhoneChanged", changed).await;
    wait_for_devices(&service, &owner, &[new]).await;
}

#[tokio::test]
async fn a_replica_leaves_what_only_a_newer_version_knows_to_it() {
    let pg = TestDb::create("notification").await.connect().await;
    schema::migrate(&pg).await.unwrap();
    let user = User::Driver(Uuid::now_v7().into());
    let rows = "\
        WITH device AS (
            INSERT INTO devices (device_id, user_name, title, provider, address, create_time)
            SELECT gen_random_uuid(), $1, '', provider, '', now() FROM unnest(ARRAY ['PIGEON', 'FCM']) AS provider
            RETURNING device_id, provider
        ) INSERT INTO pushes (device_id, log_id, seq, kind, trip_id, offer_number, due_time, expire_time)
            SELECT device_id, 1, 1, kind, gen_random_uuid(), 0, '2026-01-01', '2100-01-01'
            FROM device, unnest(ARRAY ['RIDE_BY_BOAT', 'OFFER_MADE']) AS kind WHERE provider = 'FCM'";
    let rows = sqlx::query(rows).bind(user.to_string());
    rows.execute(pg.pool()).await.unwrap();
    let store = Store::new(pg, Vec::new());
    let devices = store.devices(user).await.unwrap();
    assert_eq!((devices.len(), devices[0].provider), (1, Provider::Fcm));
    let now = Clock::system().now();
    let lease = Duration::from_secs(5);
    let claimed = store.claim_pushes(now, lease, 10).await.unwrap();
    let kinds: Vec<Kind> = claimed.iter().map(|push| push.kind).collect();
    assert_eq!(kinds, [Kind::OfferMade]);
}

#[tokio::test]
async fn a_browser_without_a_session_is_notified_about_an_offer() {
    let service = TestService::start().await;
    let ride = Ride::new();
    let device = add(&service, &ride.driver, browser(&service.receiver.url)).await;
    assert_eq!(device.unwrap().provider(), PushProvider::WebPush);

    // The push service is busy, and then accepts the notification.
    service.receiver.answer(429, Some(3), Value::Null);
    service.receiver.answer(201, None, Value::Null);
    service.offer(&ride).await;
    let refused = service.receiver.request(1).await;
    wait_for_retry(&service, service.clock.now()).await;
    service.pass(4);
    let sent = service.receiver.request(2).await;
    assert_eq!(sent.header("content-encoding"), "aes128gcm");
    assert_eq!(sent.header("urgency"), "high");
    assert_eq!(sent.header("topic"), refused.header("topic"));
    let ttl = |request: &Received| request.header("ttl").parse::<u32>().unwrap();
    assert_eq!(ttl(&refused), 15, "the notification expires with the offer");
    assert!(ttl(&sent) <= 12);
    let (token, _) = sent.header("authorization").split_once(", k=").unwrap();
    let claims = claims(token.strip_prefix("vapid t=").unwrap());
    assert_eq!(claims["aud"], origin(&service.receiver.url));

    // A withdrawn offer replaces the ringing one. Then the browser is gone.
    service.receiver.answer(410, None, Value::Null);
    let cancelled = TripCancelled {
        driver: ride.driver.clone(),
    };
    service
        .publish(&ride.trip(None), Event::Cancelled(cancelled))
        .await;
    let withdrawn = service.receiver.request(3).await;
    assert_eq!(withdrawn.header("topic"), sent.header("topic"));
    wait_for_devices(&service, &ride.driver, &[]).await;

    let invalid = Address::WebPush(WebPushAddress {
        endpoint: service.receiver.url.clone(),
        p256dh: "AAAA".to_owned(),
        auth: "AAAA".to_owned(),
    });
    let expected = ("ADDRESS_INVALID".to_owned(), Code::InvalidArgument);
    assert_eq!(
        refusal(add(&service, &ride.driver, invalid).await),
        expected
    );
    let app = Address::FcmToken("token".to_owned());
    let expected = ("PUSH_NOT_CONFIGURED".to_owned(), Code::FailedPrecondition);
    assert_eq!(refusal(add(&service, &ride.driver, app).await), expected);
}

#[tokio::test]
async fn a_device_is_silent_while_its_user_has_a_session_or_has_answered() {
    let service = TestService::start().await;
    let seen = Ride::new();
    let answered = Ride::new();
    let slow = Ride::new();
    let (requests, outgoing) = mpsc::channel(10);
    for ride in [&seen, &answered, &slow] {
        add(&service, &ride.driver, browser(&service.receiver.url))
            .await
            .unwrap();
        let request = WatchMessagesRequest {
            user: ride.driver.clone(),
            ..WatchMessagesRequest::default()
        };
        requests.send(request).await.unwrap();
    }
    let mut stream = service
        .messages
        .clone()
        .watch_messages(ReceiverStream::new(outgoing))
        .await
        .unwrap()
        .into_inner();
    for ride in [&seen, &answered, &slow] {
        // The first message shows that the service knows about the session.
        service
            .publish(&ride.accepted(), Event::Completed(Default::default()))
            .await;
        let first = stream.message().await.unwrap().unwrap();
        assert_eq!(first.user, ride.driver);
        service.offer(ride).await;
        assert_eq!(stream.message().await.unwrap().unwrap().messages[0].seq, 2);
    }
    let acknowledge = AcknowledgeMessagesRequest {
        request_id: request_id(),
        user: seen.driver.clone(),
        seq: 2,
    };
    service
        .messages
        .clone()
        .acknowledge_messages(acknowledge)
        .await
        .unwrap();
    let declined = OfferDeclined::default();
    service
        .publish(&answered.trip(None), Event::OfferDeclined(declined))
        .await;
    // Events are handled in order, so this one shows that the answer was handled.
    service
        .publish(&answered.accepted(), Event::Started(Default::default()))
        .await;
    service.wait_for(&answered.rider, 2).await;
    assert!(service.receiver.requests().is_empty());
    service.pass(2);
    service.receiver.request(1).await;
    service.wait_for_rows("pushes", 0).await;
    assert_eq!(service.receiver.requests().len(), 1);
}

/// Configures FCM and APNs with new keys.
fn with_apps(config: &mut Config, url: &str) {
    let key = KeyPair::generate(KeySize::Rsa2048).unwrap();
    let der: aws_lc_rs::encoding::Pkcs8V1Der<'_> = key.as_der().unwrap();
    let account = json!({
        "project_id": "cabs",
        "client_email": "push@cabs.example",
        "private_key": pem("PRIVATE KEY", der.as_ref()),
        "token_uri": format!("{url}/token"),
    });
    config.push.fcm.service_account = Secret::new(account.to_string());
    config.push.fcm.url = url.to_owned();
    let key = EcdsaKeyPair::generate(&ECDSA_P256_SHA256_FIXED_SIGNING).unwrap();
    let apns = &mut config.push.apns;
    apns.key = Secret::new(pem("PRIVATE KEY", key.to_pkcs8v1().unwrap().as_ref()));
    apns.key_id = "KEY1234567".to_owned();
    apns.team_id = "TEAM123456".to_owned();
    apns.topic = "example.cabs.driver".to_owned();
    apns.url = url.to_owned();
}

#[tokio::test]
async fn apps_are_notified_through_fcm_and_apns() {
    let service = TestService::with(with_apps).await;
    let android = Ride::new();
    let iphone = Ride::new();
    let token = || Address::FcmToken("android-1".to_owned());
    add(&service, &android.driver, token()).await.unwrap();
    grant_access_token(&service);
    service.receiver.answer(503, None, Value::Null);
    service.offer(&android).await;
    service.receiver.request(2).await;
    // The access token is used again.
    let unregistered = json!({"error": {"code": 404, "details": [{"errorCode": "UNREGISTERED"}]}});
    service.receiver.answer(404, None, unregistered);
    wait_for_retry(&service, service.clock.now()).await;
    service.pass(2);
    let sent = service.receiver.request(3).await;
    assert_eq!(sent.path, "/v1/projects/cabs/messages:send");
    assert_eq!(sent.header("authorization"), "Bearer ya29");
    let message = &sent.json()["message"];
    assert_eq!(message["token"], "android-1");
    assert_eq!(message["data"]["kind"], "OFFER_MADE");
    assert_eq!(message["android"]["priority"], "HIGH");
    // Firebase would delay the offers of a busy driver.
    assert_eq!(message["android"]["collapse_key"], Value::Null);
    wait_for_devices(&service, &android.driver, &[]).await;

    let address = Address::ApnsToken("00FF".to_owned());
    add(&service, &iphone.driver, address).await.unwrap();
    service
        .receiver
        .answer(410, None, json!({"reason": "Unregistered"}));
    service.offer(&iphone).await;
    let sent = service.receiver.request(4).await;
    assert_eq!(sent.path, "/3/device/00ff");
    assert_eq!(sent.header("apns-topic"), "example.cabs.driver");
    assert_eq!(sent.json()["aps"]["alert"]["loc-key"], "OFFER_MADE");
    assert_eq!(sent.json()["aps"]["interruption-level"], "time-sensitive");
    let expires = sent.header("apns-expiration").parse::<i64>().unwrap();
    assert!(expires <= service.clock.now().timestamp() + 15);
    let claims = claims(
        sent.header("authorization")
            .strip_prefix("Bearer ")
            .unwrap(),
    );
    assert_eq!(claims["iss"], "TEAM123456");
    wait_for_devices(&service, &iphone.driver, &[]).await;
}

/// A key file of the test project, or the URL of Apple's sandbox, must not remove the phones of all
/// drivers.
#[tokio::test]
async fn a_device_of_another_app_is_removed_only_after_a_month() {
    let service = TestService::with(with_apps).await;
    grant_access_token(&service);
    let mismatch = json!({"error": {"details": [{"errorCode": "SENDER_ID_MISMATCH"}]}});
    let bad_token = json!({"reason": "BadDeviceToken"});
    let pg = service.db.connect().await;

    // The request for the access token is the first one.
    let mut requests = 1;
    for (address, status, refusal) in [
        (Address::FcmToken("android-1".to_owned()), 403, mismatch),
        (Address::ApnsToken("00FF".to_owned()), 400, bad_token),
    ] {
        let ride = Ride::new();
        add(&service, &ride.driver, address).await.unwrap();
        // The settings are wrong for almost a month, then right, and then wrong for longer.
        for (answer, body, days, left) in [
            (status, &refusal, 29, 1),
            (status, &refusal, 0, 1),
            (200, &Value::Null, 0, 1),
            (status, &refusal, 31, 1),
            (status, &refusal, 0, 0),
        ] {
            service.receiver.answer(answer, None, body.clone());
            service.offer(&ride).await;
            requests += 1;
            service.receiver.request(requests).await;
            service.wait_for_rows("pushes", 0).await;
            assert_eq!(devices(&service, &ride.driver).await.len(), left);
            sqlx::query(
                "UPDATE devices SET other_app_since = other_app_since - make_interval(days => $1)",
            )
            .bind(days)
            .execute(pg.pool())
            .await
            .unwrap();
        }
    }
}

/// The push service is busy, then it fails, and then it accepts the notification without an answer.
/// So the device gets it twice, and the second one replaces the first.
#[tokio::test]
async fn every_push_service_gets_a_notification_until_it_accepts_it() {
    let service = TestService::with(with_apps).await;
    let browser = browser(&service.receiver.url);
    let of_browser = |sent: &Received| sent.header("topic").to_owned();
    let of_android = |sent: &Received| sent.json()["message"]["data"]["tag"].to_string();
    let of_iphone = |sent: &Received| sent.header("apns-collapse-id").to_owned();
    // A device, and the tag by which its push service recognises notifications about the same trip.
    type TaggedDevice = (Address, fn(&Received) -> String);
    let devices: [TaggedDevice; 3] = [
        (browser, of_browser),
        (Address::FcmToken("android-1".to_owned()), of_android),
        (Address::ApnsToken("00FF".to_owned()), of_iphone),
    ];
    for (address, tag) in devices {
        let ride = Ride::new();
        let is_android = matches!(address, Address::FcmToken(_));
        if is_android {
            // The service gets an access token before the first notification.
            grant_access_token(&service);
        }
        service.receiver.answer(429, Some(3), Value::Null);
        service.receiver.answer(500, None, Value::Null);
        service.receiver.answer(NEVER, None, Value::Null);
        let mut requests = service.receiver.requests().len() + usize::from(is_android);
        add(&service, &ride.driver, address).await.unwrap();
        service.offer(&ride).await;
        let mut tags = Vec::new();
        // The third attempt lasts until its time limit.
        for (attempt_s, pause_s) in [(0, 3), (0, 3), (4, 4)] {
            requests += 1;
            tags.push(tag(&service.receiver.request(requests).await));
            let began = service.clock.now();
            service.pass(attempt_s);
            wait_for_retry(&service, began).await;
            service.pass(pause_s);
        }
        tags.push(tag(&service.receiver.request(requests + 1).await));
        tags.dedup();
        assert_eq!(tags.len(), 1, "{tags:?}");
        service.wait_for_rows("pushes", 0).await;
    }
}

#[tokio::test]
async fn a_phone_gets_nothing_after_it_was_signed_out() {
    let service = TestService::start().await;
    let owner = Ride::new().rider;
    let [lost, kept] = [(); 2].map(|()| format!("sessions/{}", Uuid::new_v4()));
    let mut added = Vec::new();
    for session in [&*lost, &*kept, ""] {
        let address = browser(&service.receiver.url);
        added.push(
            add_in_session(&service, &owner, address, session)
                .await
                .unwrap(),
        );
        service.pass(1);
    }
    added.reverse();
    for (session, all, left) in [(lost, false, &added[..2]), (kept, true, &[])] {
        let sessions = vec![session];
        let ended = IdentityEvent {
            account: owner.clone(),
            occur_time: Some(to_timestamp(service.clock.now())),
            event: Some(AccountEvent::SessionsEnded(SessionsEnded { sessions, all })),
        };
        service.publish_identity("SessionsEnded", ended).await;
        wait_for_devices(&service, &owner, left).await;
    }
}
