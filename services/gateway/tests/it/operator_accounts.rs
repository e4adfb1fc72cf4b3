//! Tests of operators' accounts, API keys and the audit log.

use std::collections::BTreeSet;

use hexcab_proto::{
    convert::to_timestamp,
    identity::v1::{
        self as pb, api_key_service_server::ApiKeyService, audit_service_server::AuditService,
        operator_service_server::OperatorService,
    },
    trip::v1::State,
};
use hexcab_testkit::eventually;
use serde_json::{Value, json};
use tonic::{Code, Request, Response};
use uuid::Uuid;

use crate::{
    harness::{Harness, User, evening, id, rider, spans_with, trip},
    peers::{FakeServer, GrpcResult, record_only, refuse},
};

pub const OPERATOR: &str = "operators/7f1f3a52-6f3e-4f43-8e3a-1a2b3c4d5e6f";
pub const KEY: &str = "keys/0198c0de-6f3e-7f43-8e3a-1a2b3c4d5e6f";
pub const SESSION: &str = "sessions/0198c0de-6f3e-7f43-8e3a-1a2b3c4d5e70";
const PASSWORD: &str = "a long sentence";

pub fn tokens() -> Option<pb::Tokens> {
    Some(pb::Tokens {
        access_token: "the access token".to_owned(),
        refresh_token: "the refresh token".to_owned(),
        browser_secret: "browser-operator".to_owned(),
        ..pb::Tokens::default()
    })
}

#[tonic::async_trait]
impl OperatorService for FakeServer {
    record_only! {
        remove_operator(pb::RemoveOperatorRequest) -> pb::RemoveOperatorResponse;
    }

    async fn invite_operator(
        &self,
        request: Request<pb::InviteOperatorRequest>,
    ) -> GrpcResult<pb::InviteOperatorResponse> {
        self.0.record("invite_operator", request)?;
        Ok(Response::new(pb::InviteOperatorResponse {
            link_secret: "s3cret".to_owned(),
            expire_time: None,
            email_sent: true,
        }))
    }

    async fn get_operator_link(
        &self,
        request: Request<pb::GetOperatorLinkRequest>,
    ) -> GrpcResult<pb::GetOperatorLinkResponse> {
        self.0.record("get_operator_link", request)?;
        Ok(Response::new(pb::GetOperatorLinkResponse {
            totp_secret: "GEZDGNBV".to_owned(),
            totp_uri: "otpauth://totp/hexcab:operator?secret=GEZDGNBV".to_owned(),
            ..pb::GetOperatorLinkResponse::default()
        }))
    }

    async fn set_up_operator(
        &self,
        request: Request<pb::SetUpOperatorRequest>,
    ) -> GrpcResult<pb::SetUpOperatorResponse> {
        self.0.record("set_up_operator", request)?;
        Ok(Response::new(pb::SetUpOperatorResponse {
            operator: OPERATOR.to_owned(),
            session: SESSION.to_owned(),
            tokens: tokens(),
        }))
    }

    async fn sign_in_operator(
        &self,
        request: Request<pb::SignInOperatorRequest>,
    ) -> GrpcResult<pb::SignInOperatorResponse> {
        self.0.record("sign_in_operator", request)?;
        Ok(Response::new(pb::SignInOperatorResponse {
            operator: OPERATOR.to_owned(),
            session: SESSION.to_owned(),
            tokens: tokens(),
        }))
    }

    async fn list_operators(
        &self,
        request: Request<pb::ListOperatorsRequest>,
    ) -> GrpcResult<pb::ListOperatorsResponse> {
        self.0.record("list_operators", request)?;
        let operator = pb::Operator {
            name: OPERATOR.to_owned(),
            email: "ana@example.com".to_owned(),
            create_time: Some(to_timestamp(evening())),
            fleet: String::new(),
            role: pb::OperatorRole::Dispatcher.into(),
        };
        Ok(Response::new(pb::ListOperatorsResponse {
            operators: vec![operator],
            next_page_token: String::new(),
        }))
    }

    async fn set_operator_role(
        &self,
        request: Request<pb::SetOperatorRoleRequest>,
    ) -> GrpcResult<pb::SetOperatorRoleResponse> {
        let request = self.0.record("set_operator_role", request)?;
        let operator = pb::Operator {
            name: request.operator,
            role: request.role,
            ..pb::Operator::default()
        };
        Ok(Response::new(pb::SetOperatorRoleResponse {
            operator: Some(operator),
        }))
    }
}

/// A key with the scopes that its secret names: `hexcab_key_trips:read,trips:write`. One of a fleet
/// ends with `@acme`.
fn key(secret: &str) -> pb::ApiKey {
    let (secret, fleet) = secret.split_once('@').unwrap_or((secret, ""));
    let scopes = secret.trim_start_matches("hexcab_key_").split(',');
    pb::ApiKey {
        name: KEY.to_owned(),
        title: "accounting".to_owned(),
        scopes: scopes.map(str::to_owned).collect(),
        created_by: OPERATOR.to_owned(),
        fleet: match fleet {
            "" => String::new(),
            _ => format!("fleets/{fleet}"),
        },
        ..pb::ApiKey::default()
    }
}

#[tonic::async_trait]
impl ApiKeyService for FakeServer {
    record_only! {
        end_api_key(pb::EndApiKeyRequest) -> pb::EndApiKeyResponse;
    }

    async fn create_api_key(
        &self,
        request: Request<pb::CreateApiKeyRequest>,
    ) -> GrpcResult<pb::CreateApiKeyResponse> {
        let request = self.0.record("create_api_key", request)?;
        let secret = format!("hexcab_key_{}", request.scopes.join(","));
        Ok(Response::new(pb::CreateApiKeyResponse {
            key: Some(key(&secret)),
            secret,
        }))
    }

    async fn list_api_keys(
        &self,
        request: Request<pb::ListApiKeysRequest>,
    ) -> GrpcResult<pb::ListApiKeysResponse> {
        self.0.record("list_api_keys", request)?;
        Ok(Response::new(pb::ListApiKeysResponse {
            keys: vec![key("hexcab_key_trips:read")],
            next_page_token: "next".to_owned(),
        }))
    }

    async fn set_api_key_customers(
        &self,
        request: Request<pb::SetApiKeyCustomersRequest>,
    ) -> GrpcResult<pb::SetApiKeyCustomersResponse> {
        let request = self.0.record("set_api_key_customers", request)?;
        let key = pb::ApiKey {
            customers: request.customers,
            ..key("hexcab_key_orders:write")
        };
        Ok(Response::new(pb::SetApiKeyCustomersResponse {
            key: Some(key),
        }))
    }

    async fn find_api_key(
        &self,
        request: Request<pb::FindApiKeyRequest>,
    ) -> GrpcResult<pb::FindApiKeyResponse> {
        let request = self.0.record("find_api_key", request)?;
        let found = key(&request.secret);
        let (key, fleet_key) = if found.fleet.is_empty() {
            (Some(found), None)
        } else {
            (None, Some(found))
        };
        Ok(Response::new(pb::FindApiKeyResponse { key, fleet_key }))
    }
}

#[tonic::async_trait]
impl AuditService for FakeServer {
    async fn record_action(
        &self,
        request: Request<pb::RecordActionRequest>,
    ) -> GrpcResult<pb::RecordActionResponse> {
        let request = self.0.record("record_action", request)?;
        let name = format!("actions/{}", request.request_id);
        let action = request.action.map(|action| pb::Action { name, ..action });
        self.0.actions.lock().extend(action);
        Ok(Response::new(pb::RecordActionResponse {}))
    }

    async fn list_actions(
        &self,
        request: Request<pb::ListActionsRequest>,
    ) -> GrpcResult<pb::ListActionsResponse> {
        self.0.record("list_actions", request)?;
        Ok(Response::new(pb::ListActionsResponse {
            actions: self.0.actions.lock().clone(),
            next_page_token: "next".to_owned(),
        }))
    }
}

/// A recorded action: actor, method, object, status and reason.
pub type Recorded = (String, String, String, i32, String);

pub fn recorded(harness: &Harness) -> Vec<Recorded> {
    let actions = harness.peers.actions.lock();
    let parts = actions.iter().cloned().map(|one| {
        (
            one.actor,
            one.method,
            one.object,
            one.http_status,
            one.reason,
        )
    });
    parts.collect()
}

/// Waits until this is the last recorded action. On a busy machine, the gateway records an action
/// later, or twice with the same id.
pub async fn until_recorded(harness: &Harness, expected: Recorded) {
    eventually(async || (recorded(harness).pop()? == expected).then_some(())).await;
}

pub fn action(actor: &str, method: &str, object: &str, status: i32, reason: &str) -> Recorded {
    let [actor, method, object, reason] = [actor, method, object, reason].map(str::to_owned);
    (actor, method, object, status, reason)
}

#[tokio::test]
async fn an_operator_sets_up_an_account_and_signs_in_without_a_token() {
    let harness = Harness::open().await;
    let link = json!({"link": "https://ops.example/v1/operator/link#s3cret"});
    let opened = harness.post("/v1/operator/link", &[], link.clone()).await;
    assert_eq!(opened.status, 200, "{opened:?}");
    assert_eq!(opened.body["totp_secret"], "GEZDGNBV");
    assert_eq!(opened.body["email"], Value::Null);
    let account = json!({
        "email": "ana@example.com", "password": PASSWORD, "code": "123456", "device": "Firefox",
    });
    let mut set_up = account.clone();
    set_up["link"] = link["link"].clone();
    for (path, body, method) in [
        ("/v1/operator/set-up", set_up, "set_up_operator"),
        ("/v1/operator/sign-in", account, "sign_in_operator"),
    ] {
        let signed_in = harness.post(path, &[], body).await;
        assert_eq!(signed_in.status, 201, "{signed_in:?}");
        for (field, value) in [
            ("id", id(OPERATOR)),
            ("session", id(SESSION)),
            ("access_token", "the access token"),
            ("refresh_token", "the refresh token"),
        ] {
            assert_eq!(signed_in.body[field], value, "{field}");
        }
        harness.assert_sent(method, &["ana@example.com", PASSWORD, "123456", "Firefox"]);
        let last = action(OPERATOR, &format!("POST {path}"), "", 201, "");
        until_recorded(&harness, last).await;
    }
    harness.assert_sent("get_operator_link", &[r#""s3cret""#]);
    harness.assert_sent("sign_in_operator", &[r#"address: "127.0.0.1""#]);
}

#[tokio::test]
async fn a_failed_sign_in_of_an_operator_has_a_reason_and_is_not_recorded() {
    let harness = Harness::open().await;
    let account = json!({"email": "ana@example.com", "password": PASSWORD, "code": "123456"});
    let path = "/v1/operator/sign-in";
    for (code, reason, status) in [
        (Code::Unauthenticated, "PASSWORD_OR_CODE_WRONG", 401),
        (Code::ResourceExhausted, "SIGN_IN_LIMITED", 429),
    ] {
        harness
            .peers
            .fail_next("sign_in_operator", refuse(code, reason));
        let answer = harness.post(path, &[], account.clone()).await;
        answer.refused(status, reason);
    }
    let link = json!({"link": "x"});
    harness.peers.fail_next(
        "get_operator_link",
        refuse(Code::Unauthenticated, "LINK_INVALID"),
    );
    let answer = harness.post("/v1/operator/link", &[], link).await;
    answer.refused(401, "LINK_INVALID");
    // A value of the wrong type is not repeated in the error.
    let number = json!({"email": "ana@example.com", "password": 918_273_645, "code": "123456"});
    let answer = harness
        .post(path, &[], number)
        .await
        .refused(400, "FIELD_INVALID");
    assert!(!answer.body.to_string().contains("918273645"), "{answer:?}");
    assert_eq!(recorded(&harness), []);
}

#[tokio::test]
async fn operators_manage_each_other_and_api_keys() {
    let harness = Harness::open().await;
    let ana = harness.user(OPERATOR);
    let listed = ana.get("/v1/operator/operators").await;
    assert_eq!(listed.body["operators"][0]["email"], "ana@example.com");
    let path = "/v1/operator/operators";
    let invited = ana
        .post(path, json!({"email": "bo@example.com", "role": "viewer"}))
        .await;
    assert_eq!(invited.status, 201, "{invited:?}");
    assert_eq!(invited.body["link"], "/v1/operator/link#s3cret");
    harness.assert_sent("invite_operator", &[OPERATOR]);
    let method = "POST /v1/operator/operators";
    let last = action(OPERATOR, method, "bo@example.com", 201, "");
    until_recorded(&harness, last).await;
    for email in ["", " "] {
        let answer = ana.post(path, json!({"email": email})).await;
        answer.refused(400, "FIELD_INVALID");
    }
    let removed = ana.delete(&format!("{path}/{}", id(OPERATOR))).await;
    assert_eq!(removed.status, 204, "{removed:?}");

    let path = "/v1/operator/keys";
    let scopes = json!({"title": "accounting", "scopes": ["payments:read", "TRIPS:READ"]});
    let created = ana.post(path, scopes).await;
    assert_eq!(created.status, 201, "{created:?}");
    assert_eq!(
        created.body["secret"],
        "hexcab_key_payments:read,trips:read"
    );
    let last = action(OPERATOR, "POST /v1/operator/keys", KEY, 201, "");
    until_recorded(&harness, last).await;
    let unknown = json!({"title": "accounting", "scopes": ["everything"]});
    let answer = ana.post(path, unknown).await.refused(400, "FIELD_INVALID");
    assert_eq!(answer.body["field"], "scopes[0]", "{answer:?}");
    let listed = ana.get(path).await;
    assert_eq!(listed.body["keys"][0]["id"], id(KEY));
    assert!(listed.body["keys"][0].get("secret").is_none());
    let ended = ana.delete(&format!("{path}/{}", id(KEY))).await;
    assert_eq!(ended.status, 204, "{ended:?}");
    let sessions = ana.get("/v1/sessions").await;
    assert_eq!(sessions.status, 200, "{sessions:?}");
}

fn program<'a>(harness: &'a Harness, key: &str) -> User<'a> {
    let mut program = harness.user(OPERATOR);
    key.clone_into(&mut program.token);
    program
}

#[tokio::test]
async fn an_api_key_may_do_what_its_scopes_allow() {
    let harness = Harness::open().await;
    let ride = trip(State::Requested, 1);
    harness.peers.put(&ride);
    let path = format!("/v1/operator/trips/{}/end", id(&ride.name));
    let note = json!({"note": "the car broke down"});
    let reader = program(&harness, "hexcab_key_trips:read");
    for _ in 0..3 {
        assert_eq!(reader.get("/v1/operator/trips").await.status, 200);
    }
    assert_eq!(harness.peers.calls("find_api_key").len(), 1);
    reader
        .post(&path, note.clone())
        .await
        .refused(403, "SCOPE_MISSING");
    reader
        .get("/v1/operator/keys")
        .await
        .refused(403, "WRONG_ROLE");
    assert_eq!(harness.peers.calls("force_end_trip").len(), 0);

    let writer = program(&harness, "hexcab_key_trips:write,from:the_future");
    assert_eq!(writer.post(&path, note).await.status, 200);
    harness.assert_sent("force_end_trip", &[&format!("operators/{}", id(KEY))]);
    let method = "POST /v1/operator/trips/{id}/end";
    let result = |status, reason| action(KEY, method, &ride.name, status, reason);
    let of_trip = recorded(&harness).into_iter().filter(|one| one.1 == method);
    assert_eq!(
        of_trip.collect::<Vec<_>>(),
        [
            result(0, ""),
            result(403, "SCOPE_MISSING"),
            result(0, ""),
            result(200, ""),
        ]
    );
}

#[tokio::test]
async fn a_wrong_or_ended_api_key_is_refused() {
    let harness = Harness::with(|config| config.auth.api_key_cache_ms = 1).await;
    let wrong = || refuse(Code::Unauthenticated, "KEY_INVALID");
    let program = program(&harness, "hexcab_key_trips:read");
    harness.peers.fail_next("find_api_key", wrong());
    let answer = program.get("/v1/operator/trips").await;
    answer.refused(401, "TOKEN_INVALID");
    assert_eq!(program.get("/v1/operator/trips").await.status, 200);
    // Identity is asked again when the time in the cache is over.
    harness.peers.fail_next("find_api_key", wrong());
    eventually(async || {
        let answer = program.get("/v1/operator/trips").await;
        (answer.status != 200).then_some(answer)
    })
    .await
    .refused(401, "TOKEN_INVALID");
}

#[tokio::test]
async fn wrong_api_keys_are_limited_by_address() {
    let harness = Harness::with(|config| {
        config.rate.strangers_per_second = 1;
        config.rate.strangers_burst = 3;
    })
    .await;
    let refused = eventually(async || {
        let wrong = refuse(Code::Unauthenticated, "KEY_INVALID");
        harness.peers.fail_next("find_api_key", wrong);
        let program = program(&harness, &format!("hexcab_key_{}", Uuid::new_v4()));
        let answer = program.get("/v1/operator/trips").await;
        (answer.status != 401).then_some(answer)
    });
    refused.await.refused(429, "RATE_LIMITED");
}

#[tokio::test]
async fn what_operators_change_is_recorded_with_its_result() {
    let harness = Harness::open().await;
    let ana = harness.user(OPERATOR);
    let missing = Uuid::new_v4();
    let path = format!("/v1/operator/trips/{missing}/reassign");
    let key = Uuid::new_v4().to_string();
    let headers = [("idempotency-key", key.as_str())];
    let note = json!({"note": "the driver is ill"});
    let answer = ana
        .post_with(&path, &headers, note)
        .await
        .refused(404, "TRIP_NOT_FOUND");
    let method = "POST /v1/operator/trips/{id}/reassign";
    let object = format!("trips/{missing}");
    let with_result = action(OPERATOR, method, &object, 404, "TRIP_NOT_FOUND");
    until_recorded(&harness, with_result).await;
    let begun = recorded(&harness).remove(0);
    assert_eq!(begun, action(OPERATOR, method, &object, 0, ""));
    let recorded_ids = || {
        harness
            .peers
            .calls("record_action")
            .into_iter()
            .map(|call| call.request_id().to_owned())
            .collect::<BTreeSet<String>>()
    };
    assert_eq!(recorded_ids().len(), 1);
    let last = harness.peers.actions.lock().last().cloned().unwrap();
    assert_eq!(last.idempotency_key, key);
    assert_eq!(last.trace_id, answer.body["instance"]);
    assert_eq!(last.address, "127.0.0.1");

    ana.get("/v1/operator/trips").await;
    harness.user(&rider()).delete("/v1/sessions").await;
    assert_eq!(recorded_ids().len(), 1);

    let query = format!(
        "?operator={}&object={object}&from=2026-05-30T08:00:00Z",
        id(OPERATOR)
    );
    let answer = ana.get(&format!("/v1/operator/audit{query}")).await;
    let listed = answer.body["actions"].as_array().unwrap().last().unwrap();
    assert_eq!(listed["operator"], id(OPERATOR), "{listed}");
    assert_eq!(listed["action"], method);
    assert_eq!(listed["status"], 404);
    harness.assert_sent("list_actions", &[OPERATOR, &object]);
}

#[tokio::test]
async fn an_operator_can_act_while_the_audit_log_is_away() {
    let harness = Harness::open().await;
    let ride = trip(State::Requested, 1);
    harness.peers.put(&ride);
    // The gateway tries three times before it goes on.
    let away = refuse(Code::Unavailable, "DEPENDENCY_UNAVAILABLE");
    harness.fail_calls("record_action", 3, &away);
    let path = format!("/v1/operator/trips/{}/end", id(&ride.name));
    let operator = harness.user(OPERATOR);
    let ended = operator.post(&path, json!({"note": "test"})).await;
    assert_eq!(ended.status, 200);
    let method = "POST /v1/operator/trips/{id}/end";
    let later = eventually(async || recorded(&harness).pop()).await;
    assert_eq!(later, action(OPERATOR, method, &ride.name, 200, ""));
}

#[tokio::test]
async fn no_money_moves_while_the_audit_log_is_away() {
    let ride = trip(State::Completed, 1);
    for (path, method) in [
        (
            format!("trips/{}/refund", id(&ride.name)),
            "trips/{id}/refund",
        ),
        (
            format!("trips/{}/settle", id(&ride.name)),
            "trips/{id}/settle",
        ),
        ("payouts".to_owned(), "payouts"),
        ("rules/changes".to_owned(), "rules/changes"),
    ] {
        let harness = Harness::open().await;
        harness.peers.put(&ride);
        let away = refuse(Code::Unavailable, "DEPENDENCY_UNAVAILABLE");
        harness.fail_calls("record_action", 3, &away);
        let operator = harness.user(OPERATOR);
        let refused = operator
            .post(&format!("/v1/operator/{path}"), json!({"note": "test"}))
            .await;
        let detail = refused.body["detail"].to_string();
        refused.refused(503, "DEPENDENCY_UNAVAILABLE");
        assert!(detail.contains("audit log"), "{detail}");
        let attempt = eventually(async || recorded(&harness).pop()).await;
        assert_eq!(attempt.1, format!("POST /v1/operator/{method}"));
    }
}

#[tokio::test]
async fn no_span_contains_a_secret() {
    let harness = Harness::open().await;
    let account = json!({"link": "s3cret-link", "password": PASSWORD, "code": "123456"});
    harness.post("/v1/operator/set-up", &[], account).await;
    program(&harness, "hexcab_key_trips:read")
        .get("/v1/operator/trips")
        .await;
    let spans = spans_with("http.route", "/v1/operator/set-up");
    assert!(!spans.is_empty());
    let spans = format!(
        "{spans:?}{:?}",
        spans_with("http.route", "/v1/operator/trips")
    );
    for secret in ["s3cret-link", PASSWORD, "hexcab_key_"] {
        assert!(!spans.contains(secret), "{secret}: {spans}");
    }
}
