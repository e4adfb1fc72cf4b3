//! Tests of the sign-in endpoint over HTTP.

use hexcab_chassis::token::{Verifier, generate_keys};

use super::*;

fn pair() -> (Issuer, Verifier) {
    let (private, public) = generate_keys().unwrap();
    (
        Issuer::new(&private).unwrap(),
        Verifier::from_pem(&public).unwrap(),
    )
}

#[test]
fn a_token_names_the_requested_user() {
    let (issuer, verifier) = pair();
    let id = Uuid::from_u128(7);
    for (role, name) in [
        (Role::Rider, "riders"),
        (Role::Driver, "drivers"),
        (Role::Operator, "roles/administrator/operators"),
    ] {
        let signed = issuer.issue(SignIn { role, id: Some(id) }).unwrap();
        let claims = verifier.verify_user(&signed.token).unwrap();
        assert_eq!((claims.sub, signed.id), (format!("{name}/{id}"), id));
        assert_eq!(claims.exp - claims.iat, TOKEN_TTL_S);
    }
}

#[test]
fn a_request_without_an_id_gets_a_new_user() {
    let (issuer, _) = pair();
    let request = SignIn {
        role: Role::Rider,
        id: None,
    };
    assert_ne!(
        issuer.issue(request).unwrap().id,
        issuer.issue(request).unwrap().id
    );
}

/// Drivers whose program does not exist.
fn drivers(folder: &std::path::Path) -> TestDrivers {
    TestDrivers {
        program: folder.join("hexcab"),
        gateway: String::new(),
        sign_in: String::new(),
        city: "sf".to_owned(),
        clock: hexcab_chassis::ClockConfig::default(),
        data: None,
        log: folder.join("drivers.log"),
    }
}

#[tokio::test]
async fn only_local_pages_of_a_test_city_can_read_codes_and_start_drivers() {
    const LOCAL: &str = "http://localhost:8080";
    let folder = tempfile::tempdir().unwrap();
    let tasks = Tasks::new();
    let mut ports = crate::machine::ports::Ports::default();
    let http = reqwest::Client::new();
    for (is_test_city, origin, status) in [
        (true, LOCAL, 200),
        (true, "https://other.example", 403),
        (false, LOCAL, 404),
    ] {
        let address = SocketAddr::from(([127, 0, 0, 1], ports.take(None).unwrap()));
        let city = LocalCity {
            gateway: LOCAL.to_owned(),
            drivers: is_test_city.then(|| drivers(folder.path())),
            access: Access::Open,
        };
        serve(address, pair().0, Some(city), &tasks).await.unwrap();
        let code = http.get(format!("http://{address}/v1/codes/+14155550100"));
        let read = code.header("origin", origin).send().await.unwrap();
        let is_readable = read.headers().contains_key("access-control-allow-origin");
        assert_eq!(is_readable, status == 200, "{is_test_city} {origin}");
        let start = http.post(format!("http://{address}/v1/drivers/start"));
        let started = start.header("origin", origin).send().await.unwrap();
        assert_eq!(started.status(), status, "{is_test_city} {origin}");
        if status == 200 {
            let answer: serde_json::Value = started.json().await.unwrap();
            assert_eq!(answer["state"], "failed");
        }
    }
    tasks.stop(std::time::Duration::from_secs(5)).await;
}

#[tokio::test]
async fn a_city_with_a_public_address_wants_the_service_token() {
    let tasks = Tasks::new();
    let mut ports = crate::machine::ports::Ports::default();
    let port = ports.take(None).unwrap();
    let access = Access::Token("s3cret/@".to_owned());
    let city = LocalCity {
        gateway: String::new(),
        drivers: None,
        access: access.clone(),
    };
    let address = SocketAddr::from(([127, 0, 0, 1], port));
    serve(address, pair().0, Some(city), &tasks).await.unwrap();
    let operator = SignIn {
        role: Role::Operator,
        id: None,
    };
    request_token(&access.url(port), operator).await.unwrap();
    let code = format!("{}{}/+14155550100", access.url(port), code_inbox::PATH);
    assert_eq!(reqwest::get(code).await.unwrap().status(), 404);
    for other in [Access::Open, Access::Token("s3cret".to_owned())] {
        let url = other.url(port);
        let error = request_token(&url, operator).await.unwrap_err().to_string();
        assert!(
            error.contains("401") && !error.contains("s3cret"),
            "{error}"
        );
        for path in ["/console", "/v1/codes", "/v1/codes/+1", "/v1/texts/+1"] {
            let answer = reqwest::get(format!("{url}{path}")).await.unwrap();
            assert_eq!(answer.status(), 401, "{path}");
        }
    }
    tasks.stop(std::time::Duration::from_secs(5)).await;
}

#[tokio::test]
async fn the_endpoint_issues_tokens_and_receives_codes() {
    let (issuer, verifier) = pair();
    let tasks = Tasks::new();
    let mut ports = crate::machine::ports::Ports::default();
    let port = ports.take(None).unwrap();
    let city = LocalCity {
        gateway: "http://gateway.test".to_owned(),
        drivers: None,
        access: Access::Open,
    };
    serve(
        SocketAddr::from(([127, 0, 0, 1], port)),
        issuer,
        Some(city),
        &tasks,
    )
    .await
    .unwrap();
    let url = format!("http://127.0.0.1:{port}/v1/tokens");
    let http = reqwest::Client::new();
    let response = http
        .post(&url)
        .json(&serde_json::json!({"role": "driver"}))
        .send()
        .await
        .unwrap();
    assert_eq!(response.status(), 201);
    let signed: SignedIn = response.json().await.unwrap();
    assert!(verifier.verify_user(&signed.token).is_ok());
    for bad in [
        r#"{"role":"king"}"#,
        r#"{"role":"rider","admin":true}"#,
        r#"{"role":"rider","id":"x"}"#,
    ] {
        let response = http
            .post(&url)
            .header("content-type", "application/json")
            .body(bad)
            .send()
            .await
            .unwrap();
        assert!(response.status().is_client_error(), "{bad}");
    }

    let browser = reqwest::Client::builder().redirect(reqwest::redirect::Policy::none());
    let opened = browser
        .build()
        .unwrap()
        .get(format!("http://127.0.0.1:{port}/console"))
        .send()
        .await
        .unwrap();
    let to = opened.headers()["location"].to_str().unwrap();
    let token = to
        .strip_prefix("http://gateway.test/console/#token=")
        .unwrap();
    let operator = verifier.verify_user(token).unwrap();
    assert!(
        operator.sub.starts_with("roles/administrator/"),
        "{operator:?}"
    );

    let url = format!("http://127.0.0.1:{port}{}", code_inbox::PATH);
    for code in ["111111", "222222"] {
        let webhook = serde_json::json!({
            "type": "sign_in.code", "timestamp": "2026-05-30T08:00:00Z",
            "data": {"phone": "+14155550100", "role": "RIDER", "code": code, "expire_time": "2026-05-30T08:05:00Z"}
        });
        let response = http.post(&url).json(&webhook).send().await.unwrap();
        assert_eq!(response.status(), 204);
    }
    let read = |phone| http.get(format!("{url}/{phone}")).send();
    let sent: serde_json::Value = read("+14155550100").await.unwrap().json().await.unwrap();
    assert_eq!(sent["code"], "222222", "the newest one: {sent}");
    assert_eq!(read("+14155550101").await.unwrap().status(), 404);

    // Identity also tells the earlier number of an account that it was changed.
    let notice = serde_json::json!({
        "type": "message.sms", "timestamp": "2026-05-30T08:00:00Z",
        "data": {"phone": "+14155550101", "kind": "PHONE_CHANGED", "text": "Your number was changed."}
    });
    let response = http.post(&url).json(&notice).send().await.unwrap();
    assert_eq!(response.status(), 204);
    let texts = format!("http://127.0.0.1:{port}{}/+14155550101", text_inbox::PATH);
    let texts: serde_json::Value = http.get(texts).send().await.unwrap().json().await.unwrap();
    assert_eq!(texts["texts"][0], "Your number was changed.");
    tasks.stop(std::time::Duration::from_secs(5)).await;
}
