//! Access that identity has withdrawn ends, and a driver needs evidence of their approval.

use std::sync::Arc;

use futures::{
    StreamExt as _,
    channel::mpsc::{self, UnboundedSender},
    stream::BoxStream,
};
use hexcab_chassis::token::{DriverApproval, USER_TOKEN_TYPE, UserClaims, user_claims};
use hexcab_proto::identity::v1::{
    Operator, OperatorRole, WatchAccessRequest, WatchAccessResponse,
    access_service_server::AccessService,
};
use hexcab_testkit::{ReservedPort, eventually};
use serde_json::{Value, json};
use tonic::{Code, Request, Response, Status};
use uuid::Uuid;

use crate::{
    drivers::{ana, suspended},
    harness::{Harness, User, Ws, driver, id, now_s, offered, read, rider},
    operator_accounts::KEY,
    peers::{FakeServer, GrpcResult, Peers, SESSION, refuse},
    traccar::position_key,
};

#[tonic::async_trait]
impl AccessService for FakeServer {
    async fn watch_access(
        &self,
        _: Request<WatchAccessRequest>,
    ) -> GrpcResult<BoxStream<'static, Result<WatchAccessResponse, Status>>> {
        let Some(changes) = self.0.access_changes.lock().take() else {
            return Err(Status::unavailable("the test reports no changes"));
        };
        Ok(Response::new(changes.map(Ok).boxed()))
    }
}

async fn start() -> (Harness, UnboundedSender<WatchAccessResponse>) {
    let peers = Arc::new(Peers::default());
    let (identity, changes) = mpsc::unbounded();
    *peers.access_changes.lock() = Some(changes);
    (Harness::with_peers(peers, |_| {}).await, identity)
}

/// A user with a token as identity issues it.
fn signed_in<'a>(
    harness: &'a Harness,
    name: &str,
    session: &str,
    approval: Option<DriverApproval>,
) -> User<'a> {
    let claims = UserClaims {
        sid: Some(session.to_owned()),
        approval,
        ..user_claims(name.to_owned(), now_s(), 3_600)
    };
    let token = harness.signer.sign(USER_TOKEN_TYPE, &claims).unwrap();
    User { harness, token }
}

async fn wait_for_refusal(user: &User<'_>, path: &str, reason: &str) {
    eventually(async || (user.get(path).await.body["reason"] == reason).then_some(())).await;
}

async fn assert_closed(mut socket: Ws) {
    let end = socket.receive_all().await.1.unwrap();
    assert_eq!(end.reason.as_str(), "TOKEN_EXPIRED");
}

/// Why a position as available is rejected; null if it is accepted.
async fn go_online(driver: &User<'_>, product: &str) -> Value {
    let ping = json!({"lat": 37.77, "lon": -122.41, "recorded_at_ms": 1, "status": "available", "product": product});
    let answer = driver
        .post("/v1/driver/pings", json!({"city": "sf", "pings": [ping]}))
        .await;
    assert_eq!(answer.status, 200, "{answer:?}");
    answer.body["rejected"][0]["reason"].clone()
}

#[tokio::test]
async fn an_ended_session_loses_its_tokens_cookies_and_websockets() {
    let (harness, identity) = start().await;
    let name = rider();
    let app = signed_in(&harness, &name, SESSION, None);
    let other_session = format!("sessions/{}", Uuid::new_v4());
    let other_phone = signed_in(&harness, &name, &other_session, None);
    let cookie = format!("hexcab=browser-{name}");
    let url = harness.url("/v1/trips");
    let browser = || read(harness.client.get(&url).header("cookie", &cookie));
    assert_eq!(browser().await.status, 200);
    let sockets = [
        app.ws("/v1/rider/ws").await,
        signed_in(&harness, &driver(), SESSION, None)
            .ws("/v1/driver/ws?city=sf")
            .await,
    ];

    let changes = WatchAccessResponse {
        ended_sessions: vec![SESSION.to_owned()],
        ..WatchAccessResponse::default()
    };
    identity.unbounded_send(changes).unwrap();
    for socket in sockets {
        assert_closed(socket).await;
    }
    app.get("/v1/trips").await.refused(401, "SESSION_ENDED");
    browser().await.refused(401, "SESSION_ENDED");
    assert_eq!(other_phone.get("/v1/trips").await.status, 200);
}

#[tokio::test]
async fn a_new_role_overrules_the_token() {
    let (harness, identity) = start().await;
    let name = format!("operators/{}", Uuid::new_v4());
    let operator = signed_in(&harness, &name, SESSION, None);
    assert_eq!(operator.get("/v1/operator/keys").await.status, 200);
    let map = operator.ws("/v1/operator/live?city=sf").await;

    let viewer = Operator {
        name,
        role: OperatorRole::Viewer.into(),
        ..Operator::default()
    };
    let changes = WatchAccessResponse {
        operators: vec![viewer],
        ..WatchAccessResponse::default()
    };
    identity.unbounded_send(changes).unwrap();
    assert_closed(map).await;
    operator
        .get("/v1/operator/keys")
        .await
        .refused(403, "WRONG_ROLE");
    assert_eq!(operator.get("/v1/operator/trips").await.status, 200);
}

#[tokio::test]
async fn revoked_keys_do_not_outlast_the_cache() {
    let (harness, identity) = start().await;
    let program = User {
        harness: &harness,
        token: "hexcab_key_trips:read".to_owned(),
    };
    let name = driver();
    let url = harness.url(&format!("/v1/traccar/{}", position_key(&name)));
    let tracker = || read(harness.client.post(&url));
    assert_eq!(program.get("/v1/operator/trips").await.status, 200);
    assert_ne!(tracker().await.status, 401);

    let revoked = refuse(Code::Unauthenticated, "KEY_INVALID");
    harness.peers.fail_next("find_position_key", revoked);
    let changes = WatchAccessResponse {
        revoked_api_keys: vec![KEY.to_owned()],
        revoked_position_keys: vec![format!("positionKeys/{}", id(&name))],
        ..WatchAccessResponse::default()
    };
    identity.unbounded_send(changes).unwrap();
    wait_for_refusal(&program, "/v1/operator/trips", "TOKEN_INVALID").await;
    tracker().await.refused(401, "TOKEN_INVALID");
}

#[tokio::test]
async fn a_suspension_overrules_the_token_and_the_last_answer() {
    let (harness, identity) = start().await;
    let name = driver();
    harness.put_driver(ana(&name));
    let app = signed_in(&harness, &name, SESSION, Some(DriverApproval::default()));
    assert_eq!(go_online(&app, "xl").await, Value::Null);

    let changes = WatchAccessResponse {
        drivers: vec![suspended(&name)],
        ..WatchAccessResponse::default()
    };
    harness.put_driver(suspended(&name));
    identity.unbounded_send(changes).unwrap();
    eventually(async || (go_online(&app, "xl").await == "DRIVER_SUSPENDED").then_some(())).await;
    let path = format!("/v1/trips/{}/accept", Uuid::new_v4());
    app.post(&path, json!({"epoch": 1}))
        .await
        .refused(403, "MAY_NOT_DRIVE");
}

#[tokio::test]
async fn an_operator_cannot_give_a_trip_to_a_driver_without_an_approval() {
    let (harness, _identity) = start().await;
    let name = driver();
    harness.put_driver(suspended(&name));
    let trip = offered(&driver(), 1);
    harness.peers.put(&trip);
    let operator = harness.user(&format!("operators/{}", Uuid::new_v4()));
    let path = format!("/v1/operator/trips/{}/assign", id(&trip.name));
    let body = json!({"driver": id(&name), "note": "is near"});
    let assigned = operator.post(&path, body).await;
    assigned.refused(403, "MAY_NOT_DRIVE");
    assert!(harness.peers.calls("assign_trip").is_empty());
}

#[tokio::test]
async fn without_identity_only_an_approval_in_the_token_lets_a_driver_go_online() {
    let nowhere = ReservedPort::reserve();
    let harness =
        Harness::with(|config| config.peers.identity = format!("http://{}", nowhere.addr())).await;
    let stranger = signed_in(&harness, &driver(), SESSION, None);
    assert_eq!(
        go_online(&stranger, "standard").await,
        "DEPENDENCY_UNAVAILABLE"
    );
    let bookings = stranger.get("/v1/driver/bookings?city=sf").await;
    bookings.refused(503, "DEPENDENCY_UNAVAILABLE");

    let approval = DriverApproval {
        products: vec!["xl".to_owned()],
        ..DriverApproval::default()
    };
    let approved = signed_in(&harness, &driver(), SESSION, Some(approval));
    assert_eq!(go_online(&approved, "xl").await, Value::Null);
    assert_eq!(
        go_online(&approved, "standard").await,
        "PRODUCT_NOT_ALLOWED"
    );

    let of_another_service = harness.user(&driver());
    assert_eq!(
        go_online(&of_another_service, "standard").await,
        Value::Null
    );
}
