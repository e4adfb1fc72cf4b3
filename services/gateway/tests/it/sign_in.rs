//! Tests of sign-in by phone and of sessions.

use std::time::Duration;

use hexcab_chassis::status;
use hexcab_testkit::eventually;
use serde_json::json;
use tonic::Code;
use uuid::Uuid;

use crate::{
    harness::{Harness, driver, id, rider},
    peers::{ACCOUNT, SESSION, refuse},
};

const PHONE: &str = "+14155550100";

#[tokio::test]
async fn a_national_number_is_one_of_the_country_of_the_cities() {
    let sf = concat!(env!("CARGO_MANIFEST_DIR"), "/../../infra/cities/sf");
    let harness = Harness::with(|config| config.web.cities = vec![sf.to_owned()]).await;
    let body = |phone: &str| json!({"phone": phone, "role": "rider"});
    let sent = harness
        .post("/v1/sign-in/code", &[], body("(415) 555-0100"))
        .await;
    assert_eq!(sent.body["phone"], PHONE, "{sent:?}");
    let other_form = json!({"phone": "1 415 555 0100", "role": "rider", "code": "123456"});
    harness.post("/v1/sign-in", &[], other_form).await;
    for method in ["send_code", "sign_in"] {
        let call = harness.peers.calls(method).remove(0);
        assert!(call.body.contains(PHONE), "{call:?}");
    }
    let local = harness
        .post("/v1/sign-in/code", &[], body("555-0100"))
        .await;
    assert_eq!(local.refused(400, "PHONE_INVALID").body["field"], "phone");
}

#[tokio::test]
async fn a_rider_signs_in_by_phone_without_a_token() {
    let harness = Harness::open().await;
    let key = Uuid::new_v4().to_string();
    let headers = [("idempotency-key", key.as_str())];
    let wanted = json!({"phone": PHONE, "role": "rider"});
    let sent = harness.post("/v1/sign-in/code", &headers, wanted).await;
    assert_eq!(sent.status, 200, "{sent:?}");
    assert!(sent.body["expires_in_s"].as_i64() > Some(0), "{sent:?}");
    let call = harness.peers.calls("send_code").remove(0);
    assert_eq!(call.request_id(), key);
    for part in [PHONE, "role: Rider", r#"address: "127.0.0.1""#] {
        assert!(call.body.contains(part), "{part}: {call:?}");
    }

    let wanted = json!({"phone": PHONE, "role": "RIDER", "code": "123456", "device": "Pixel 9"});
    let signed_in = harness.post("/v1/sign-in", &headers, wanted).await;
    assert_eq!(signed_in.status, 201, "{signed_in:?}");
    for (field, value) in [
        ("role", json!("RIDER")),
        ("id", json!(id(ACCOUNT))),
        ("created", json!(true)),
        ("session", json!(id(SESSION))),
        ("access_token", json!("access-sign_in")),
        ("refresh_token", json!("refresh-sign_in")),
    ] {
        assert_eq!(signed_in.body[field], value, "{field}");
    }
    let call = harness.peers.calls("sign_in").remove(0);
    assert_eq!(call.request_id(), key);
    for part in [PHONE, "123456", "Pixel 9"] {
        assert!(call.body.contains(part), "{part}: {call:?}");
    }

    let wanted = json!({"refresh_token": "refresh-sign_in"});
    let refreshed = harness.post("/v1/sessions/refresh", &[], wanted).await;
    assert_eq!(refreshed.status, 200, "{refreshed:?}");
    assert_eq!(refreshed.body["access_token"], "access-refresh_session");
    assert_eq!(refreshed.body["refresh_token"], "refresh-refresh_session");
    let call = harness.peers.calls("refresh_session").remove(0);
    assert!(call.body.contains("refresh-sign_in"), "{call:?}");
}

#[tokio::test]
async fn users_see_and_end_only_their_own_sessions() {
    let harness = Harness::open().await;
    let operator = format!("operators/{}", Uuid::new_v4());
    for name in [rider(), driver(), operator] {
        let me = harness.user(&name);
        let listed = me.get("/v1/sessions").await;
        let own = json!({
            "id": id(SESSION), "device": "Pixel 9",
            "created_at": "2008-05-30T17:00:00Z", "refreshed_at": "2008-05-30T17:00:00Z",
        });
        assert_eq!(listed.body, json!({"sessions": [own]}));
        let one = me.delete(&format!("/v1/sessions/{}", id(SESSION))).await;
        let all = me.delete("/v1/sessions").await;
        assert_eq!((one.status, all.status), (204, 204), "{one:?} {all:?}");
        let listed = harness.peers.calls("list_sessions").pop().unwrap();
        assert!(listed.body.contains(&name), "{listed:?}");
        let ended = harness.peers.calls("end_sessions");
        let [.., one, all] = &ended[..] else {
            panic!("{ended:?}")
        };
        assert!(one.body.contains(&name) && one.body.contains(SESSION));
        assert!(all.body.contains(&name) && all.body.contains(r#"session: """#));
    }
    let me = harness.user(&rider());
    me.delete("/v1/sessions/this")
        .await
        .refused(400, "FIELD_INVALID");
}

#[tokio::test]
async fn a_failed_sign_in_has_a_reason() {
    let harness = Harness::open().await;
    let limited = refuse(Code::ResourceExhausted, "CODES_LIMITED");
    let limited = status::with_retry(&limited, Duration::from_secs(600));
    let code = json!({"phone": PHONE, "role": "driver"});
    let sign_in = json!({"phone": PHONE, "role": "driver", "code": "000000"});
    let cases = [
        (
            "send_code",
            refuse(Code::InvalidArgument, "PHONE_INVALID"),
            ("/v1/sign-in/code", &code),
            (400, "PHONE_INVALID", Some("phone")),
        ),
        (
            "send_code",
            limited,
            ("/v1/sign-in/code", &code),
            (429, "CODES_LIMITED", None),
        ),
        (
            "sign_in",
            refuse(Code::Unauthenticated, "CODE_WRONG"),
            ("/v1/sign-in", &sign_in),
            (401, "CODE_WRONG", Some("code")),
        ),
        (
            "refresh_session",
            refuse(Code::Unauthenticated, "SESSION_ENDED"),
            ("/v1/sessions/refresh", &json!({"refresh_token": "old"})),
            (401, "SESSION_ENDED", None),
        ),
    ];
    for (method, failure, (path, body), (status, reason, field)) in cases {
        harness.peers.fail_next(method, failure);
        let answer = harness
            .post(path, &[], body.clone())
            .await
            .refused(status, reason);
        assert_eq!(answer.body["field"].as_str(), field, "{reason}");
        let retry_after = (status == 429).then_some("600");
        assert_eq!(answer.header("retry-after"), retry_after, "{reason}");
    }
    // The message may have been sent, and another attempt would send a second one.
    let before = harness.peers.calls("send_code").len();
    let failure = refuse(Code::Unavailable, "CODE_NOT_SENT");
    harness.peers.fail_next("send_code", failure);
    let answer = harness.post("/v1/sign-in/code", &[], code).await;
    answer.refused(503, "CODE_NOT_SENT");
    assert_eq!(harness.peers.calls("send_code").len(), before + 1);
}

#[tokio::test]
async fn an_invalid_sign_in_names_the_field() {
    let harness = Harness::open().await;
    for (path, body, field) in [
        ("/v1/sign-in/code", json!({"role": "rider"}), "phone"),
        ("/v1/sign-in/code", json!({"phone": PHONE}), "role"),
        (
            "/v1/sign-in/code",
            json!({"phone": PHONE, "role": "operator"}),
            "role",
        ),
        (
            "/v1/sign-in",
            json!({"phone": PHONE, "role": "rider"}),
            "code",
        ),
        ("/v1/sessions/refresh", json!({}), "refresh_token"),
    ] {
        let answer = harness
            .post(path, &[], body)
            .await
            .refused(400, "FIELD_INVALID");
        assert_eq!(answer.body["field"], field, "{path}");
    }
    let bad = [("idempotency-key", "")];
    let body = json!({"phone": PHONE, "role": "rider"});
    let answer = harness.post("/v1/sign-in/code", &bad, body).await;
    assert_eq!(answer.body["field"], "Idempotency-Key", "{answer:?}");
    assert!(harness.peers.calls("send_code").is_empty());
}

#[tokio::test]
async fn a_gateway_without_identity_says_so() {
    let harness = Harness::with(|config| config.peers.identity.clear()).await;
    let body = json!({"phone": PHONE, "role": "rider"});
    let answer = harness.post("/v1/sign-in/code", &[], body).await;
    answer.refused(404, "SIGN_IN_NOT_CONFIGURED");
    let me = harness.user(&rider());
    me.get("/v1/sessions")
        .await
        .refused(404, "SIGN_IN_NOT_CONFIGURED");
    assert_eq!(me.get("/v1/trips").await.status, 200);
    let operator = harness.user(&format!("operators/{}", Uuid::new_v4()));
    let status = operator.get("/v1/operator/status").await;
    let peers = status.body["peers"].as_array().unwrap();
    assert!(peers.iter().all(|peer| peer["name"] != "identity"));
}

#[tokio::test]
async fn requests_to_sign_in_are_limited_by_address_even_with_a_token() {
    let harness = Harness::with(|config| {
        config.rate.strangers_per_second = 1;
        config.rate.strangers_burst = 3;
    })
    .await;
    let me = harness.user(&rider());
    let body = json!({"refresh_token": "x"});
    // On a slow machine, more requests than the burst are accepted.
    eventually(async || {
        let answer = me.post("/v1/sessions/refresh", body.clone()).await;
        (answer.status != 200).then_some(answer)
    })
    .await
    .refused(429, "RATE_LIMITED");
    assert_eq!(me.get("/v1/trips").await.status, 200);
}

#[tokio::test]
async fn identity_gets_the_clients_network_from_the_outermost_proxy() {
    let harness = Harness::with(|config| config.http.proxies = 1).await;
    for (forwarded, address) in [
        ("198.51.100.9, 192.0.2.7", "192.0.2.7"),
        ("2001:db8:1:2:3:4:5:6", "2001:db8:1:2::"),
    ] {
        let headers = [("x-forwarded-for", forwarded)];
        let body = json!({"phone": PHONE, "role": "rider"});
        let sent = harness.post("/v1/sign-in/code", &headers, body).await;
        assert_eq!(sent.status, 200, "{sent:?}");
        let call = harness.peers.calls("send_code").pop().unwrap();
        let address = format!("address: {address:?}");
        assert!(call.body.contains(&address), "{call:?}");
    }
}
