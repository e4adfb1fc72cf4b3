//! Tests of operators' passkeys, recovery codes and single sign-on.

use hexcab_proto::identity::v1::{
    self as pb, passkey_service_server::PasskeyService,
    recovery_code_service_server::RecoveryCodeService,
    single_sign_on_service_server::SingleSignOnService,
};
use serde_json::json;
use tonic::{Code, Request, Response};

use crate::{
    harness::{Harness, HttpResponse, id, read, rider},
    operator_accounts::{OPERATOR, SESSION, action, tokens, until_recorded},
    peers::{FakeServer, GrpcResult, record_only, refuse},
};

const PASSKEY: &str = "passkeys/0198c0de-6f3e-7f43-8e3a-1a2b3c4d5e71";
const PROVIDER: &str = "https://accounts.example/authorize?client_id=hexcab";
const CALLBACK: &str = "/v1/operator/sign-in/single-sign-on/callback";

fn passkey(title: &str) -> pb::Passkey {
    pb::Passkey {
        name: PASSKEY.to_owned(),
        title: title.to_owned(),
        ..pb::Passkey::default()
    }
}

#[tonic::async_trait]
impl PasskeyService for FakeServer {
    record_only! {
        remove_passkey(pb::RemovePasskeyRequest) -> pb::RemovePasskeyResponse;
    }

    async fn prepare_passkey(
        &self,
        request: Request<pb::PreparePasskeyRequest>,
    ) -> GrpcResult<pb::PreparePasskeyResponse> {
        self.0.record("prepare_passkey", request)?;
        Ok(Response::new(pb::PreparePasskeyResponse {
            options_json: r#"{"challenge": "to create"}"#.to_owned(),
            expire_time: None,
        }))
    }

    async fn add_passkey(
        &self,
        request: Request<pb::AddPasskeyRequest>,
    ) -> GrpcResult<pb::AddPasskeyResponse> {
        let request = self.0.record("add_passkey", request)?;
        Ok(Response::new(pb::AddPasskeyResponse {
            passkey: Some(passkey(&request.title)),
        }))
    }

    async fn list_passkeys(
        &self,
        request: Request<pb::ListPasskeysRequest>,
    ) -> GrpcResult<pb::ListPasskeysResponse> {
        self.0.record("list_passkeys", request)?;
        Ok(Response::new(pb::ListPasskeysResponse {
            passkeys: vec![passkey("laptop")],
            next_page_token: String::new(),
        }))
    }

    async fn rename_passkey(
        &self,
        request: Request<pb::RenamePasskeyRequest>,
    ) -> GrpcResult<pb::RenamePasskeyResponse> {
        let request = self.0.record("rename_passkey", request)?;
        Ok(Response::new(pb::RenamePasskeyResponse {
            passkey: Some(passkey(&request.title)),
        }))
    }

    async fn prepare_passkey_sign_in(
        &self,
        request: Request<pb::PreparePasskeySignInRequest>,
    ) -> GrpcResult<pb::PreparePasskeySignInResponse> {
        self.0.record("prepare_passkey_sign_in", request)?;
        Ok(Response::new(pb::PreparePasskeySignInResponse {
            options_json: r#"{"challenge": "to sign"}"#.to_owned(),
            expire_time: None,
        }))
    }

    async fn sign_in_with_passkey(
        &self,
        request: Request<pb::SignInWithPasskeyRequest>,
    ) -> GrpcResult<pb::SignInWithPasskeyResponse> {
        self.0.record("sign_in_with_passkey", request)?;
        Ok(Response::new(pb::SignInWithPasskeyResponse {
            operator: OPERATOR.to_owned(),
            session: SESSION.to_owned(),
            tokens: tokens(),
        }))
    }
}

#[tonic::async_trait]
impl RecoveryCodeService for FakeServer {
    async fn create_recovery_codes(
        &self,
        request: Request<pb::CreateRecoveryCodesRequest>,
    ) -> GrpcResult<pb::CreateRecoveryCodesResponse> {
        self.0.record("create_recovery_codes", request)?;
        let codes = vec!["k7qf-2m5x-6tna-wd3j".to_owned()];
        Ok(Response::new(pb::CreateRecoveryCodesResponse { codes }))
    }

    async fn count_recovery_codes(
        &self,
        request: Request<pb::CountRecoveryCodesRequest>,
    ) -> GrpcResult<pb::CountRecoveryCodesResponse> {
        self.0.record("count_recovery_codes", request)?;
        Ok(Response::new(pb::CountRecoveryCodesResponse {
            unused: 9,
            create_time: None,
        }))
    }
}

#[tonic::async_trait]
impl SingleSignOnService for FakeServer {
    async fn get_single_sign_on(
        &self,
        request: Request<pb::GetSingleSignOnRequest>,
    ) -> GrpcResult<pb::GetSingleSignOnResponse> {
        self.0.record("get_single_sign_on", request)?;
        let label = "Sign in with Example".to_owned();
        Ok(Response::new(pb::GetSingleSignOnResponse { label }))
    }

    async fn start_single_sign_on(
        &self,
        request: Request<pb::StartSingleSignOnRequest>,
    ) -> GrpcResult<pb::StartSingleSignOnResponse> {
        self.0.record("start_single_sign_on", request)?;
        Ok(Response::new(pb::StartSingleSignOnResponse {
            url: PROVIDER.to_owned(),
            state: "s-1".to_owned(),
            expire_time: None,
        }))
    }

    async fn finish_single_sign_on(
        &self,
        request: Request<pb::FinishSingleSignOnRequest>,
    ) -> GrpcResult<pb::FinishSingleSignOnResponse> {
        self.0.record("finish_single_sign_on", request)?;
        Ok(Response::new(pb::FinishSingleSignOnResponse {
            operator: OPERATOR.to_owned(),
            session: SESSION.to_owned(),
            tokens: tokens(),
        }))
    }
}

#[tokio::test]
async fn an_operator_signs_in_with_a_passkey_and_manages_their_own() {
    let harness = Harness::open().await;
    let path = "/v1/operator/sign-in/passkey";
    let prepared = harness
        .post(&format!("{path}/options"), &[], json!({}))
        .await;
    assert_eq!(prepared.body["options"]["challenge"], "to sign");
    let body = json!({"credential": {"id": "c-1"}, "device": "Firefox"});
    let signed_in = harness.post(path, &[], body.clone()).await;
    assert_eq!(signed_in.status, 201, "{signed_in:?}");
    assert_eq!(signed_in.body["id"], id(OPERATOR));
    assert_eq!(signed_in.body["access_token"], "the access token");
    harness.assert_sent(
        "sign_in_with_passkey",
        &[r#"{\"id\":\"c-1\"}"#, "Firefox", r#"address: "127.0.0.1""#],
    );
    let last = action(OPERATOR, &format!("POST {path}"), "", 201, "");
    until_recorded(&harness, last).await;
    for (code, reason, status) in [
        (Code::Unauthenticated, "PASSKEY_WRONG", 401),
        (Code::FailedPrecondition, "PASSKEY_OPTIONS_EXPIRED", 409),
    ] {
        let refusal = refuse(code, reason);
        harness.peers.fail_next("sign_in_with_passkey", refusal);
        let answer = harness.post(path, &[], body.clone()).await;
        answer.refused(status, reason);
    }

    let ana = harness.user(OPERATOR);
    let path = "/v1/operator/passkeys";
    let prepared = ana.post(&format!("{path}/options"), json!({})).await;
    assert_eq!(prepared.body["options"]["challenge"], "to create");
    let new = json!({"title": "laptop", "credential": {"id": "c-1"}});
    let added = ana.post(path, new).await;
    assert_eq!(added.status, 201);
    assert_eq!(added.body["title"], "laptop");
    let last = action(OPERATOR, &format!("POST {path}"), PASSKEY, 201, "");
    until_recorded(&harness, last).await;
    let listed = ana.get(path).await;
    assert_eq!(listed.body["passkeys"][0]["id"], id(PASSKEY));
    let own = format!("{path}/{}", id(PASSKEY));
    let renamed = ana.put(&own, json!({"title": "phone"})).await;
    assert_eq!(renamed.body["title"], "phone");
    assert_eq!(ana.delete(&own).await.status, 204);

    let path = "/v1/operator/recovery-codes";
    let created = ana.post(path, json!({})).await;
    assert_eq!(created.body["codes"], json!(["k7qf-2m5x-6tna-wd3j"]));
    assert_eq!(ana.get(path).await.body["unused"], 9);
    for method in [
        "add_passkey",
        "rename_passkey",
        "remove_passkey",
        "create_recovery_codes",
    ] {
        harness.assert_sent(method, &[OPERATOR]);
    }
}

async fn open(harness: &Harness, path: &str, cookie: &str, accept: &str) -> HttpResponse {
    let request = harness.client.get(harness.url(path));
    read(request.header("cookie", cookie).header("accept", accept)).await
}

#[tokio::test]
async fn a_browser_comes_back_from_the_provider_with_a_session() {
    let harness = Harness::open().await;
    let options = harness.get("/v1/operator/sign-in/options").await;
    assert_eq!(options.body["single_sign_on"], "Sign in with Example");
    let start = "/v1/operator/sign-in/single-sign-on?device=Firefox";
    let started = open(&harness, start, "", "").await;
    assert_eq!(started.status, 303, "{started:?}");
    assert_eq!(started.header("location"), Some(PROVIDER));
    let cookie = started.header("set-cookie").unwrap();
    assert!(cookie.contains("HttpOnly; SameSite=Lax"), "{cookie}");
    let (cookie, _) = cookie.split_once(';').unwrap();

    let back = format!("{CALLBACK}?code=c-1&state=s-1&session_state=of+the+provider");
    let finished = open(&harness, &back, cookie, "text/html").await;
    assert_eq!(finished.status, 303, "{finished:?}");
    assert_eq!(finished.header("location"), Some("/console/"));
    let cookies: Vec<&str> = finished
        .headers
        .get_all("set-cookie")
        .iter()
        .map(|cookie| cookie.to_str().unwrap())
        .collect();
    assert!(
        cookies[0].starts_with("hexcab=browser-operator;"),
        "{cookies:?}"
    );
    assert!(cookies[1].contains("=; Path=/; HttpOnly"), "{cookies:?}");
    assert!(cookies[1].ends_with("Max-Age=0"), "{cookies:?}");
    let last = action(OPERATOR, &format!("GET {CALLBACK}"), "", 303, "");
    until_recorded(&harness, last).await;

    // Only the browser that has started may come back.
    for other in ["", "hexcab-state=s-2"] {
        let answer = open(&harness, &back, other, "").await;
        answer.refused(401, "SINGLE_SIGN_ON_EXPIRED");
    }
    assert_eq!(harness.peers.calls("finish_single_sign_on").len(), 1);
    let refused = format!("{CALLBACK}?error=%3Cb%3Eaccess_denied&state=s-1");
    let answer = open(&harness, &refused, cookie, "").await;
    answer.refused(401, "SINGLE_SIGN_ON_FAILED");
    let page = reqwest::Client::new()
        .get(harness.url(&refused))
        .header("cookie", cookie)
        .header("accept", "text/html,*/*")
        .send()
        .await
        .unwrap();
    assert_eq!(page.status().as_u16(), 401);
    assert_eq!(page.headers()["content-type"], "text/html; charset=utf-8");
    let text = page.text().await.unwrap();
    assert!(text.contains("&lt;b&gt;access_denied"), "{text}");
}

#[tokio::test]
async fn a_sign_in_with_head_is_recorded_like_one_with_get() {
    let harness = Harness::open().await;
    let back = harness.url(&format!("{CALLBACK}?code=c-1&state=s-1"));
    let request = harness
        .client
        .head(back)
        .header("cookie", "hexcab-state=s-1");
    // The token of somebody else changes nothing, because the route needs none.
    let request = request.bearer_auth(harness.token(&rider()));
    assert_eq!(request.send().await.unwrap().status().as_u16(), 303);
    let last = action(OPERATOR, &format!("HEAD {CALLBACK}"), "", 303, "");
    until_recorded(&harness, last).await;
}
