//! The HTTP API follows Stripe's rules for keys, states and errors.

mod keys;
mod money;
mod pages;
mod webhooks;

use reqwest::{Client, RequestBuilder};
use serde_json::Value;

use crate::fixture::RunningSandbox;

const HOLD: [(&str, &str); 5] = [
    ("amount", "2000"),
    ("currency", "usd"),
    ("capture_method", "manual"),
    ("confirm", "true"),
    ("payment_method", "pm_card_visa"),
];

async fn answer(request: RequestBuilder) -> (u16, Value) {
    let response = request.send().await.unwrap();
    (response.status().as_u16(), response.json().await.unwrap())
}

fn hold(sandbox: &RunningSandbox, key: &str, more: &[(&str, &str)]) -> RequestBuilder {
    let form = [&HOLD[..], more].concat();
    Client::new()
        .post(format!("{}/v1/payment_intents", sandbox.url()))
        .header("Idempotency-Key", key)
        .form(&form)
}

fn act(
    sandbox: &RunningSandbox,
    id: &str,
    verb: &str,
    key: &str,
    form: &[(&str, &str)],
) -> RequestBuilder {
    let url = format!("{}/v1/payment_intents/{id}/{verb}", sandbox.url());
    Client::new()
        .post(url)
        .header("Idempotency-Key", key)
        .form(form)
}

async fn capture(sandbox: &RunningSandbox, id: &str, key: &str, amount: &str) -> (u16, Value) {
    let form = [("amount_to_capture", amount)];
    answer(act(sandbox, id, "capture", key, &form)).await
}

async fn payments(sandbox: &RunningSandbox) -> i64 {
    sqlx::query_scalar("SELECT count(*) FROM payment_intents")
        .fetch_one(sandbox.pg.pool())
        .await
        .unwrap()
}

async fn held(sandbox: &RunningSandbox, key: &str) -> String {
    let (status, body) = answer(hold(sandbox, key, &[])).await;
    assert_eq!(status, 200);
    assert_eq!(body["status"], "requires_capture");
    body["id"].as_str().unwrap().to_owned()
}

#[tokio::test]
async fn repeating_a_key_returns_the_same_answer_and_has_one_effect() {
    let sandbox = RunningSandbox::start().await;
    let first = answer(hold(&sandbox, "k", &[])).await;
    assert_eq!(answer(hold(&sandbox, "k", &[])).await, first);
    let (status, body) = answer(hold(&sandbox, "k", &[("metadata[trip]", "other")])).await;
    assert_eq!(status, 400);
    assert_eq!(body["error"]["type"], "idempotency_error");
    assert_eq!(payments(&sandbox).await, 1);
}

#[tokio::test]
async fn concurrent_requests_with_one_key_have_one_effect() {
    let sandbox = RunningSandbox::start().await;
    let answers =
        futures::future::join_all((0..10).map(|_| answer(hold(&sandbox, "k", &[])))).await;
    assert!(
        answers
            .iter()
            .all(|(status, _)| [200, 409].contains(status)),
        "{answers:?}"
    );
    assert!(answers.iter().any(|(status, _)| *status == 200));
    assert_eq!(payments(&sandbox).await, 1);
}

#[tokio::test]
async fn concurrent_requests_with_different_keys_all_succeed() {
    let sandbox = RunningSandbox::start().await;
    let keys: Vec<String> = (0..64).map(|number| format!("k{number}")).collect();
    let holds = keys.iter().map(|key| answer(hold(&sandbox, key, &[])));
    for (status, body) in futures::future::join_all(holds).await {
        assert_eq!(status, 200, "{body}");
    }
}

#[tokio::test]
async fn a_hold_is_captured_or_cancelled_once_and_within_its_amount() {
    let sandbox = RunningSandbox::start().await;
    let id = held(&sandbox, "k1").await;
    let (status, body) = capture(&sandbox, &id, "k2", "2001").await;
    assert_eq!(status, 400);
    assert_eq!(body["error"]["code"], "amount_too_large");
    let (status, body) = capture(&sandbox, &id, "k3", "1500").await;
    assert_eq!(
        (status, &body["status"], &body["amount_received"]),
        (200, &"succeeded".into(), &1_500.into())
    );
    for (verb, key) in [("capture", "k4"), ("cancel", "k5")] {
        let (status, body) = answer(act(&sandbox, &id, verb, key, &[])).await;
        assert_eq!(status, 400);
        assert_eq!(body["error"]["code"], "payment_intent_unexpected_state");
    }
    let other = held(&sandbox, "k6").await;
    let (status, body) = answer(act(&sandbox, &other, "cancel", "k7", &[])).await;
    assert_eq!((status, &body["status"]), (200, &Value::from("canceled")));
}

#[tokio::test]
async fn a_declined_card_returns_402_and_its_payment_can_be_found() {
    let sandbox = RunningSandbox::start().await;
    let trip = "01890a5d-ac96-774b-bcce-b302099a8057";
    let mut form = HOLD.to_vec();
    form[4].1 = "pm_card_declined";
    form.push(("metadata[trip]", trip));
    let url = format!("{}/v1/payment_intents", sandbox.url());
    let (status, body) = answer(Client::new().post(&url).form(&form)).await;
    assert_eq!(
        (status, &body["error"]["code"], &body["error"]["type"]),
        (402, &"card_declined".into(), &"card_error".into())
    );
    let query = [("query", format!("metadata['trip']:'{trip}'"))];
    let (_, found) = answer(Client::new().get(format!("{url}/search")).query(&query)).await;
    assert_eq!(
        found["data"][0]["id"],
        body["error"]["payment_intent"]["id"]
    );
    assert_eq!(found["data"][0]["status"], "requires_payment_method");
}

#[tokio::test]
async fn payments_are_listed_in_pages_with_the_newest_first() {
    let sandbox = RunningSandbox::start().await;
    let mut ids = Vec::new();
    for index in 0..5 {
        ids.push(held(&sandbox, &format!("k{index}")).await);
    }
    ids.reverse();
    let mut seen: Vec<String> = Vec::new();
    let mut after: Option<String> = None;
    loop {
        let mut query = vec![("limit", "2".to_owned())];
        query.extend(after.take().map(|after| ("starting_after", after)));
        let (_, page) = answer(
            Client::new()
                .get(format!("{}/v1/payment_intents", sandbox.url()))
                .query(&query),
        )
        .await;
        seen.extend(
            page["data"]
                .as_array()
                .unwrap()
                .iter()
                .map(|payment| payment["id"].as_str().unwrap().to_owned()),
        );
        if page["has_more"] == false {
            break;
        }
        after = seen.last().cloned();
    }
    assert_eq!(seen, ids);
}

#[tokio::test]
async fn missing_and_invalid_requests_get_stripes_errors() {
    let sandbox = RunningSandbox::start().await;
    let (status, body) = answer(act(&sandbox, "pi_none", "capture", "k", &[])).await;
    assert_eq!(status, 404);
    assert_eq!(body["error"]["code"], "resource_missing");
    let (status, body) =
        answer(Client::new().get(format!("{}/v1/payment_intents/pi_none", sandbox.url()))).await;
    assert_eq!(status, 404);
    assert_eq!(body["error"]["type"], "invalid_request_error");
    let url = format!("{}/v1/payment_intents", sandbox.url());
    let (status, _) = answer(Client::new().post(url).form(&[("amount", "-1")])).await;
    assert_eq!(status, 400);
    let health = Client::new()
        .get(format!("{}/healthz", sandbox.url()))
        .send()
        .await
        .unwrap();
    assert_eq!(health.status(), 200);
}

#[tokio::test]
async fn faults_can_be_added_listed_and_cleared() {
    let sandbox = RunningSandbox::start().await;
    sandbox
        .add_fault(serde_json::json!({"kind": "error_500"}))
        .await;
    assert_eq!(answer(hold(&sandbox, "k", &[])).await.0, 500);
    let url = format!("{}/sandbox/faults", sandbox.url());
    let (_, rules) = answer(Client::new().get(&url)).await;
    assert_eq!(rules.as_array().unwrap().len(), 1);
    let wrong = Client::new()
        .post(&url)
        .json(&serde_json::json!({"kind": "decline", "rate": 1.5}))
        .send()
        .await;
    assert_eq!(wrong.unwrap().status(), 400);
    assert_eq!(
        Client::new().delete(&url).send().await.unwrap().status(),
        204
    );
    held(&sandbox, "k").await;
}
