//! Tests of authentication: every kind of invalid token has its own reason, and so has a wrong
//! role.

use hexcab_chassis::token::{Signer, USER_TOKEN_TYPE, generate_keys, user_claims};
use hexcab_testkit::eventually;
use serde_json::json;
use tokio_tungstenite::tungstenite::{self, client::IntoClientRequest as _};
use uuid::Uuid;

use crate::harness::{Harness, driver, now_s, operator, read, rider};

#[tokio::test]
async fn every_invalid_token_has_a_reason() {
    let harness = Harness::open().await;
    let claims = user_claims(rider(), now_s(), 600);
    let stranger = Signer::from_pem(&generate_keys().unwrap().0).unwrap();
    let old = user_claims(rider(), now_s() - 700, 600);
    let nobody = user_claims("somebody".to_owned(), now_s(), 600);
    let cases = [
        (None, "TOKEN_MISSING"),
        (
            Some(harness.signer.sign(USER_TOKEN_TYPE, &old).unwrap()),
            "TOKEN_EXPIRED",
        ),
        (
            Some(stranger.sign(USER_TOKEN_TYPE, &claims).unwrap()),
            "TOKEN_INVALID",
        ),
        (
            Some(harness.signer.sign("quote+jwt", &claims).unwrap()),
            "TOKEN_INVALID",
        ),
        (
            Some(harness.signer.sign(USER_TOKEN_TYPE, &nobody).unwrap()),
            "TOKEN_INVALID",
        ),
        (Some("nonsense".to_owned()), "TOKEN_INVALID"),
    ];
    for (token, reason) in cases {
        for path in [
            "/v1/trips",
            "/v1/rider/ws",
            "/v1/driver/current",
            "/v1/operator/status",
        ] {
            let mut request = reqwest::Client::new().get(harness.url(path));
            if let Some(token) = &token {
                request = request.bearer_auth(token);
            }
            let answer = read(request).await.refused(401, reason);
            assert_eq!(answer.header("www-authenticate"), Some("Bearer"));
        }
    }
    assert!(harness.peers.calls("list_trips").is_empty());
}

#[tokio::test]
async fn a_token_without_a_role_is_refused_unless_identity_has_issued_it() {
    let harness = Harness::open().await;
    let list_keys = async |subject: String, sid: Option<String>| {
        let mut claims = user_claims(subject, now_s(), 600);
        claims.sid = sid;
        let token = harness.signer.sign(USER_TOKEN_TYPE, &claims).unwrap();
        let request = harness.client.get(harness.url("/v1/operator/keys"));
        read(request.bearer_auth(token)).await
    };
    for (subject, sid) in [
        (operator(), None),
        (format!("fleets/acme/{}", operator()), None),
        // OpenID providers write this claim too.
        (operator(), Some(Uuid::new_v4().to_string())),
    ] {
        let refused = list_keys(subject, sid).await.refused(401, "TOKEN_INVALID");
        let detail = refused.body["detail"].as_str().unwrap();
        assert!(detail.contains("roles/{role}/operators/{id}"), "{detail}");
    }
    let named = list_keys(format!("roles/administrator/{}", operator()), None).await;
    assert_eq!(named.status, 200, "{named:?}");

    let session = || Some(format!("sessions/{}", Uuid::new_v4()));
    let of_identity = list_keys(operator(), session()).await;
    assert_eq!(of_identity.status, 200, "{of_identity:?}");
    let viewer = list_keys(format!("roles/viewer/{}", operator()), session()).await;
    viewer.refused(403, "WRONG_ROLE");
}

#[tokio::test]
async fn each_route_requires_the_right_role() {
    let harness = Harness::open().await;
    let trip = "/v1/trips/7f1f3a52-6f3e-4f43-8e3a-1a2b3c4d5e6f";
    let rider = harness.user(&rider());
    let driver = harness.user(&driver());
    for path in [
        "/v1/driver/current",
        "/v1/operator/status",
        "/v1/operator/trips",
        "/v1/driver/ws?city=sf",
    ] {
        rider.get(path).await.refused(403, "WRONG_ROLE");
    }
    for path in ["/v1/rider/ws", "/v1/operator/trips"] {
        driver.get(path).await.refused(403, "WRONG_ROLE");
    }
    rider
        .post(&format!("{trip}/accept"), json!({"epoch": 1}))
        .await
        .refused(403, "WRONG_ROLE");
    driver
        .post(&format!("{trip}/cancel"), json!({"reason": "changed_mind"}))
        .await
        .refused(403, "WRONG_ROLE");
    driver
        .post("/v1/quotes", json!({}))
        .await
        .refused(403, "WRONG_ROLE");
}

#[tokio::test]
async fn only_websockets_accept_a_token_in_the_query_or_a_protocol() {
    let harness = Harness::open().await;
    let token = harness.token(&rider());
    let of_operator = harness.token(&format!("operators/{}", Uuid::new_v4()));
    for (path, token) in [
        ("/v1/rider/ws?", &token),
        // Some clients encode each character that is no letter.
        ("/v1/rider/ws?", &token.replace('.', "%2E")),
        ("/v1/operator/live?city=sf&", &of_operator),
        ("/v1/operator/dry-run?city=sf&day=2008-05-30&", &of_operator),
    ] {
        let ws = format!("ws://{}{path}access_token={token}", harness.http);
        let opened = tokio_tungstenite::connect_async(ws).await;
        assert!(opened.is_ok(), "{path}: {:?}", opened.err());
    }
    // A browser sends the token as a subprotocol, and expects the response to name the selected
    // one.
    let mut request = format!("ws://{}/v1/rider/ws", harness.http)
        .into_client_request()
        .unwrap();
    let protocols = format!("hexcab, bearer.{token}").parse().unwrap();
    request
        .headers_mut()
        .insert("sec-websocket-protocol", protocols);
    let (_, answer) = tokio_tungstenite::connect_async(request).await.unwrap();
    assert_eq!(answer.headers()["sec-websocket-protocol"], "hexcab");
    let rest = reqwest::Client::new().get(harness.url(&format!("/v1/trips?access_token={token}")));
    read(rest).await.refused(401, "TOKEN_MISSING");
    let forged = format!("ws://{}/v1/rider/ws?access_token=x", harness.http);
    match tokio_tungstenite::connect_async(forged).await {
        Err(tungstenite::Error::Http(answer)) => assert_eq!(answer.status(), 401),
        other => panic!("{other:?}"),
    }
}

#[tokio::test]
async fn only_a_token_of_the_same_driver_renews_a_websocket() {
    let harness = Harness::open().await;
    let name = driver();
    let renewal =
        |token: String| json!({"type": "renew", "request_id": Uuid::new_v4(), "token": token});
    let path = "/v1/driver/ws?city=sf";
    let mut app = harness.user(&name).ws(path).await;
    for (token, reason) in [
        (harness.token(&driver()), "TOKEN_INVALID"),
        (harness.token(&rider()), "TOKEN_INVALID"),
        (harness.token_for(&name, -600), "TOKEN_EXPIRED"),
        ("nonsense".to_owned(), "TOKEN_INVALID"),
    ] {
        app.send(renewal(token)).await;
        let result = app.receive().await;
        assert_eq!(
            (&result["ok"], &result["reason"]),
            (&json!(false), &json!(reason))
        );
    }

    let mut app = harness.user_for(&name, 15).ws(path).await;
    app.send(renewal(harness.token(&name))).await;
    assert_eq!(app.receive().await["ok"], true);
    // This one is opened later and not renewed, so the first token has expired when it ends.
    harness
        .user_for(&name, 15)
        .ws(path)
        .await
        .receive_all()
        .await;
    app.send_text("hello").await;
    assert_eq!(app.receive().await["type"], "error");
}

#[tokio::test]
async fn a_websocket_closes_when_its_token_expires() {
    let harness = Harness::open().await;
    for (name, path) in [
        (rider(), "/v1/rider/ws"),
        (driver(), "/v1/driver/ws?city=sf"),
    ] {
        // On a slow machine the token may expire before it is used. Then the test creates another
        // one.
        let open = async || harness.user_for(&name, 1).try_ws(path).await.ok();
        let mut app = eventually(open).await;
        let end = app
            .receive_all()
            .await
            .1
            .expect("the gateway sends a close frame");
        assert_eq!(
            (u16::from(end.code), end.reason.as_str()),
            (1008, "TOKEN_EXPIRED"),
            "{path}"
        );
        let mut again = harness.user(&name).ws(path).await;
        again.send_text("hello").await;
        assert_eq!(again.receive().await["type"], "error", "{path}");
    }
}
