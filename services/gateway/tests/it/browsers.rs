//! Tests of browsers' sessions, and of keys that change while clients are connected.

use hexcab_chassis::token::{USER_TOKEN_TYPE, keys::KeyPair, user_claims};
use hexcab_proto::identity::v1::{
    self as pb, session_service_server::SessionService,
    signing_key_service_server::SigningKeyService,
};
use hexcab_testkit::eventually;
use serde_json::json;
use tokio_tungstenite::tungstenite::{self, client::IntoClientRequest as _};
use tonic::{Code, Request, Response};
use uuid::Uuid;

use crate::{
    harness::{Harness, HttpResponse, Ws, driver, id, now_s, operator, read, rider},
    peers::{ACCOUNT, FakeServer, GrpcResult, SESSION, refuse},
};

/// The secret of a browser is `browser-` and the name of its user, or `browser-sign_in` for
/// [`ACCOUNT`].
#[tonic::async_trait]
impl SessionService for FakeServer {
    async fn find_browser_session(
        &self,
        request: Request<pb::FindBrowserSessionRequest>,
    ) -> GrpcResult<pb::FindBrowserSessionResponse> {
        let request = self.0.record("find_browser_session", request)?;
        let user = request.browser_secret.trim_start_matches("browser-");
        let account = if user.contains('/') { user } else { ACCOUNT };
        Ok(Response::new(pb::FindBrowserSessionResponse {
            account: account.to_owned(),
            session: SESSION.to_owned(),
        }))
    }

    async fn get_session(
        &self,
        request: Request<pb::GetSessionRequest>,
    ) -> GrpcResult<pb::GetSessionResponse> {
        let request = self.0.record("get_session", request)?;
        Ok(Response::new(pb::GetSessionResponse {
            session: Some(pb::Session {
                name: request.name,
                device: "Firefox".to_owned(),
                ..pb::Session::default()
            }),
            phone: "+14155550100".to_owned(),
            ..pb::GetSessionResponse::default()
        }))
    }
}

#[tonic::async_trait]
impl SigningKeyService for FakeServer {
    async fn list_signing_keys(
        &self,
        _: Request<pb::ListSigningKeysRequest>,
    ) -> GrpcResult<pb::ListSigningKeysResponse> {
        let keys = self.0.signing_keys.lock().clone();
        Ok(Response::new(pb::ListSigningKeysResponse { keys }))
    }

    async fn rotate_signing_key(
        &self,
        _: Request<pb::RotateSigningKeyRequest>,
    ) -> GrpcResult<pb::RotateSigningKeyResponse> {
        Err(refuse(Code::Unimplemented, "ONLY_IDENTITY"))
    }
}

struct Browser<'a> {
    harness: &'a Harness,
    cookie: String,
}

impl<'a> Browser<'a> {
    fn signed_in(harness: &'a Harness, user: &str) -> Self {
        let cookie = format!("hexcab=browser-{user}");
        Self { harness, cookie }
    }

    async fn call(&self, method: &str, path: &str, is_web_app: bool) -> HttpResponse {
        let method = method.parse().unwrap();
        let request = reqwest::Client::new()
            .request(method, self.harness.url(path))
            .header("cookie", &self.cookie);
        read(if is_web_app {
            request.header("x-hexcab", "1")
        } else {
            request
        })
        .await
    }

    async fn ws(&self, path: &str, origin: &str) -> Result<Ws, tungstenite::Error> {
        let url = format!("ws://{}{path}", self.harness.http);
        let mut request = url.into_client_request().unwrap();
        let headers = request.headers_mut();
        headers.insert("cookie", self.cookie.parse().unwrap());
        headers.insert("origin", origin.parse().unwrap());
        let (socket, _) = tokio_tungstenite::connect_async(request).await?;
        Ok(Ws(socket))
    }
}

#[tokio::test]
async fn a_browser_gets_a_cookie_and_no_token() {
    let harness = Harness::open().await;
    let sign_in = json!({"phone": "+14155550100", "role": "rider", "code": "123456"});
    let signed_in = harness
        .post("/v1/sign-in", &[("x-hexcab", "1")], sign_in)
        .await;
    let body = json!({"role": "RIDER", "id": id(ACCOUNT), "created": true, "session": id(SESSION)});
    assert_eq!((signed_in.status, &signed_in.body), (201, &body));
    let (cookie, rest) = signed_in
        .header("set-cookie")
        .unwrap()
        .split_once("; ")
        .unwrap();
    assert_eq!(cookie, "hexcab=browser-sign_in");
    assert!(rest.contains("HttpOnly; SameSite=Strict"), "{rest}");

    let browser = Browser {
        harness: &harness,
        cookie: cookie.to_owned(),
    };
    for _ in 0..2 {
        let me = browser.call("GET", "/v1/sessions/current", false).await;
        assert_eq!(me.body["role"], "RIDER");
        assert_eq!(me.body["id"], id(ACCOUNT));
        assert_eq!(me.body["phone"], "+14155550100");
    }
    assert_eq!(harness.peers.calls("find_browser_session").len(), 1);
    let forged = browser.call("DELETE", "/v1/sessions/current", false).await;
    forged.refused(403, "HEADER_MISSING");

    let out = browser.call("DELETE", "/v1/sessions/current", true).await;
    assert_eq!(out.status, 204, "{out:?}");
    let deleted = out.header("set-cookie").unwrap();
    assert!(
        deleted.starts_with("hexcab=;") && deleted.ends_with("Max-Age=0"),
        "{deleted}"
    );
    harness.assert_sent("end_sessions", &[ACCOUNT, SESSION]);
    let failure = refuse(Code::Unauthenticated, "SESSION_ENDED");
    harness.peers.fail_next("find_browser_session", failure);
    let after = browser.call("GET", "/v1/trips", false).await;
    after.refused(401, "SESSION_ENDED");
}

#[tokio::test]
async fn a_browser_can_do_what_its_user_may_do() {
    let harness = Harness::open().await;
    for (user, own, foreign) in [
        (rider(), "/v1/trips", "/v1/operator/trips"),
        (driver(), "/v1/driver/current", "/v1/operator/trips"),
        (operator(), "/v1/operator/trips", "/v1/driver/current"),
    ] {
        let browser = Browser::signed_in(&harness, &user);
        let own = browser.call("GET", own, false).await;
        assert_eq!(own.status, 200, "{own:?}");
        let foreign = browser.call("GET", foreign, false).await;
        foreign.refused(403, "WRONG_ROLE");
    }
}

#[tokio::test]
async fn an_operator_who_was_signed_out_cannot_manage_keys() {
    let harness = Harness::open().await;
    let browser = Browser::signed_in(&harness, &operator());
    let path = format!("/v1/operator/keys/{}", Uuid::new_v4());
    let ended = browser.call("DELETE", &path, true).await;
    assert_eq!(ended.status, 204, "{ended:?}");
    // The gateway still has the session in its cache.
    let failure = refuse(Code::NotFound, "SESSION_NOT_FOUND");
    harness.peers.fail_next("get_session", failure);
    let refused = browser.call("DELETE", &path, true).await;
    refused.refused(401, "SESSION_ENDED");
    assert_eq!(harness.peers.calls("end_api_key").len(), 1);
}

#[tokio::test]
async fn who_was_signed_out_cannot_change_what_lasts_longer_than_their_token() {
    let harness = Harness::open().await;
    let rider = Browser::signed_in(&harness, &rider());
    let driver = Browser::signed_in(&harness, &driver());
    for (user, method, path) in [
        (&rider, "PUT", "/v1/account/phone"),
        (&rider, "POST", "/v1/devices"),
        (&rider, "POST", "/v1/preferences/confirm-email"),
        (&driver, "PUT", "/v1/driver/payout-account"),
        (&driver, "POST", "/v1/driver/position-keys"),
    ] {
        // An open session gets as far as the handler, which needs a body.
        let open = user.call(method, path, true).await;
        open.refused(400, "FIELD_INVALID");
        let failure = refuse(Code::NotFound, "SESSION_NOT_FOUND");
        harness.peers.fail_next("get_session", failure);
        let ended = user.call(method, path, true).await;
        ended.refused(401, "SESSION_ENDED");
    }
}

#[tokio::test]
async fn a_websocket_of_a_browser_needs_its_origin_and_ends_with_the_session() {
    let harness = Harness::with(|config| config.auth.session_cache_ms = 50).await;
    let browser = Browser::signed_in(&harness, &rider());
    match browser.ws("/v1/rider/ws", "https://evil.example").await {
        Err(tungstenite::Error::Http(answer)) => assert_eq!(answer.status(), 403),
        other => panic!("{:?}", other.err()),
    }
    let own = format!("http://{}", harness.http);
    let mut ws = browser.ws("/v1/rider/ws", &own).await.unwrap();
    ws.send_text("hello").await;
    assert_eq!(ws.receive().await["type"], "error");
    let failure = refuse(Code::NotFound, "SESSION_NOT_FOUND");
    harness.peers.fail_next("get_session", failure);
    ws.closed_with(1008, "TOKEN_EXPIRED").await;
}

#[tokio::test]
async fn keys_change_while_clients_are_connected() {
    let harness = Harness::with(|config| config.auth.keys_interval_ms = 20).await;
    let user = rider();
    let old = harness.user(&user);
    let mut connected = old.ws("/v1/rider/ws").await;
    for secret in [[1; 32], [2; 32]] {
        let pair = KeyPair::from_secret(&secret).unwrap();
        let claims = user_claims(user.clone(), now_s(), 600);
        let token = pair.signer.sign(USER_TOKEN_TYPE, &claims).unwrap();
        let mut new = harness.user(&user);
        new.token = token;
        new.get("/v1/trips").await.refused(401, "TOKEN_INVALID");
        let key = pb::SigningKey {
            kid: pair.kid.clone(),
            public_key: pair.public_key.to_vec(),
            sign_time: None,
        };
        harness.peers.signing_keys.lock().insert(0, key);
        eventually(async || (new.get("/v1/trips").await.status == 200).then_some(())).await;
        assert_eq!(old.get("/v1/trips").await.status, 200);
        let published = harness.get("/.well-known/jwks.json");
        assert_eq!(published.await.body["keys"][0]["kid"], pair.kid);
    }
    // Other systems can verify the tokens of the first key, too.
    let published = harness.get("/.well-known/jwks.json").await;
    assert_eq!(published.body["keys"].as_array().unwrap().len(), 3);
    connected.send_text("hello").await;
    assert_eq!(connected.receive().await["type"], "error");
}
