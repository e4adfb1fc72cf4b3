//! Increments, charges, refunds and disputes in the sandbox, and the constraints of its database.

use reqwest::Client;
use serde_json::{Value, json};

use super::{HOLD, act, answer, capture, held, hold};
use crate::fixture::RunningSandbox;

async fn get(sandbox: &RunningSandbox, path: &str) -> Value {
    let (status, body) = answer(Client::new().get(format!("{}/v1/{path}", sandbox.url()))).await;
    assert_eq!(status, 200, "{path}: {body}");
    body
}

async fn hold_with_increments(sandbox: &RunningSandbox, key: &str) -> String {
    let more = [(
        "payment_method_options[card][request_incremental_authorization]",
        "if_available",
    )];
    let (_, body) = answer(hold(sandbox, key, &more)).await;
    let feature = "/latest_charge/payment_method_details/card/incremental_authorization/status";
    assert_eq!(body.pointer(feature), Some(&json!("available")));
    body["id"].as_str().unwrap().to_owned()
}

async fn taken(sandbox: &RunningSandbox, key: &str) -> String {
    let id = held(sandbox, key).await;
    let captured = act(sandbox, &id, "capture", &format!("{key}-capture"), &[]);
    assert_eq!(answer(captured).await.0, 200);
    id
}

async fn refund(sandbox: &RunningSandbox, id: &str, key: &str, amount: &str) -> (u16, Value) {
    let request = Client::new()
        .post(format!("{}/v1/refunds", sandbox.url()))
        .header("Idempotency-Key", key)
        .form(&[("payment_intent", id), ("amount", amount)]);
    answer(request).await
}

#[tokio::test]
async fn a_hold_can_be_incremented_and_then_captured() {
    let sandbox = RunningSandbox::start().await;
    let id = hold_with_increments(&sandbox, "k").await;
    let raise = |key: &'static str, amount: &'static str| {
        answer(act(
            &sandbox,
            &id,
            "increment_authorization",
            key,
            &[("amount", amount)],
        ))
    };
    let (status, body) = raise("r1", "2600").await;
    assert_eq!(
        (status, &body["amount"], &body["amount_capturable"]),
        (200, &2_600.into(), &2_600.into())
    );
    assert_eq!(raise("r2", "2600").await.0, 400, "the amount is not higher");
    let declined = json!({"kind": "decline", "on": "raise", "code": "insufficient_funds"});
    sandbox.add_fault(declined).await;
    let (status, body) = raise("r3", "9000").await;
    assert_eq!(status, 402);
    assert_eq!(body["error"]["decline_code"], "insufficient_funds");
    assert_eq!(
        body["error"]["payment_intent"]["amount"], 2_600,
        "the hold is unchanged"
    );
    let (_, captured) = capture(&sandbox, &id, "c", "2600").await;
    assert_eq!(captured["amount_received"], 2_600);
    assert_eq!(
        raise("r4", "2700").await.0,
        400,
        "the hold is already captured"
    );
}

#[tokio::test]
async fn a_card_without_incremental_authorization_returns_an_error() {
    let sandbox = RunningSandbox::start().await;
    let id = held(&sandbox, "k").await;
    let form = [("amount", "2600")];
    let (status, body) = answer(act(&sandbox, &id, "increment_authorization", "r", &form)).await;
    assert_eq!(status, 400);
    assert_eq!(body["error"]["type"], "invalid_request_error");
}

#[tokio::test]
async fn an_ordinary_account_cannot_ask_for_additional_card_features() {
    let sandbox = RunningSandbox::with_ordinary_account().await;
    for feature in [
        "incremental_authorization",
        "extended_authorization",
        "multicapture",
        "overcapture",
    ] {
        let name = format!("payment_method_options[card][request_{feature}]");
        let (status, body) = answer(hold(&sandbox, feature, &[(&name, "if_available")])).await;
        assert_eq!(status, 400, "{feature}");
        assert_eq!(body["error"]["type"], "invalid_request_error");
        assert_eq!(body["error"]["code"], "payment_intent_invalid_parameter");
        assert_eq!(
            body["error"]["payment_intent"]["status"],
            "requires_payment_method"
        );
        let key = format!("no-{feature}");
        assert_eq!(
            answer(hold(&sandbox, &key, &[(&name, "never")])).await.0,
            200
        );
    }
}

#[tokio::test]
async fn a_charge_captures_the_money_immediately() {
    let sandbox = RunningSandbox::start().await;
    let mut form = HOLD.to_vec();
    form[2].1 = "automatic";
    let url = format!("{}/v1/payment_intents", sandbox.url());
    let (status, body) = answer(Client::new().post(url).form(&form)).await;
    assert_eq!(
        (status, &body["status"], &body["amount_received"]),
        (200, &json!("succeeded"), &2_000.into())
    );
}

#[tokio::test]
async fn refunds_cannot_exceed_the_captured_amount() {
    let sandbox = RunningSandbox::start().await;
    let id = taken(&sandbox, "k").await;
    assert_eq!(refund(&sandbox, &id, "r1", "1500").await.0, 200);
    let (status, body) = refund(&sandbox, &id, "r2", "501").await;
    assert_eq!(status, 400);
    assert_eq!(body["error"]["code"], "amount_too_large");
    let (_, second) = refund(&sandbox, &id, "r3", "500").await;
    let (_, again) = refund(&sandbox, &id, "r3", "500").await;
    assert_eq!(second, again);
    let (_, body) = refund(&sandbox, &id, "r4", "1").await;
    assert_eq!(body["error"]["code"], "charge_already_refunded");
    let listed = get(&sandbox, &format!("refunds?payment_intent={id}")).await;
    assert_eq!(listed["data"].as_array().unwrap().len(), 2);
    let payment = get(
        &sandbox,
        &format!("payment_intents/{id}?expand[]=latest_charge"),
    )
    .await;
    assert_eq!(
        payment["latest_charge"]["refunded"], true,
        "the full amount is refunded"
    );
    let guard = "INSERT INTO refunds (id, payment_intent, amount, status) SELECT 're_x', id, 1, 'succeeded' FROM payment_intents";
    let error = sqlx::query(guard)
        .execute(sandbox.pg.pool())
        .await
        .unwrap_err();
    assert!(
        error.to_string().contains("more is given back"),
        "the database refuses it, too: {error}"
    );
}

#[tokio::test]
async fn a_failed_refund_can_be_made_again() {
    let sandbox = RunningSandbox::start().await;
    let id = taken(&sandbox, "k").await;
    let (_, created) = refund(&sandbox, &id, "r1", "2000").await;
    let path = format!("refunds/{}/fail", created["id"].as_str().unwrap());
    let failed = sandbox.trigger(&path, json!({})).await;
    assert_eq!(failed["status"], "failed");
    assert_eq!(failed["failure_reason"], "expired_or_canceled_card");
    assert_eq!(refund(&sandbox, &id, "r2", "2000").await.0, 200);
}

#[tokio::test]
async fn a_payment_has_one_dispute_whose_decision_can_change() {
    let sandbox = RunningSandbox::start().await;
    let id = taken(&sandbox, "k").await;
    let dispute = sandbox
        .trigger("disputes", json!({"payment_intent": id}))
        .await;
    assert_eq!(dispute["amount"], 2_000);
    assert_eq!(dispute["status"], "needs_response");
    let (status, body) = refund(&sandbox, &id, "r", "1").await;
    assert_eq!(status, 400);
    assert_eq!(body["error"]["code"], "charge_disputed");
    let name = dispute["id"].as_str().unwrap();
    let lost = sandbox
        .trigger(&format!("disputes/{name}/close"), json!({"status": "lost"}))
        .await;
    assert_eq!(lost["status"], "lost");
    assert_eq!(
        get(&sandbox, &format!("disputes/{name}")).await["status"],
        "lost"
    );
    let close = format!("disputes/{name}/close");
    let won = sandbox.trigger(&close, json!({"status": "won"})).await;
    assert_eq!(won["status"], "won");
    for (path, body) in [
        ("disputes".to_owned(), json!({"payment_intent": id})),
        (close, json!({"status": "won"})),
    ] {
        let again = Client::new()
            .post(format!("{}/sandbox/{path}", sandbox.url()))
            .json(&body)
            .send()
            .await
            .unwrap();
        assert!(again.status().is_client_error(), "{path}");
    }
}

#[tokio::test]
async fn an_expired_hold_cannot_be_captured() {
    let sandbox = RunningSandbox::start().await;
    let id = held(&sandbox, "k").await;
    let expired = sandbox
        .trigger(&format!("payment_intents/{id}/expire"), json!({}))
        .await;
    assert_eq!(expired["status"], "canceled");
    assert_eq!(expired["cancellation_reason"], "automatic");
    assert_eq!(answer(act(&sandbox, &id, "capture", "c", &[])).await.0, 400);
    let guard = "UPDATE payment_intents SET status = 'requires_capture', canceled_at = NULL";
    let error = sqlx::query(guard)
        .execute(sandbox.pg.pool())
        .await
        .unwrap_err();
    assert!(
        error.to_string().contains("has ended"),
        "the database refuses it, too: {error}"
    );
}

#[tokio::test]
async fn a_failed_capture_ends_the_hold() {
    let sandbox = RunningSandbox::start().await;
    let id = held(&sandbox, "k").await;
    sandbox
        .add_fault(json!({"kind": "decline", "on": "capture", "count": 1}))
        .await;
    let (status, body) = answer(act(&sandbox, &id, "capture", "c", &[])).await;
    assert_eq!(
        (status, &body["error"]["payment_intent"]["status"]),
        (402, &json!("requires_payment_method"))
    );
    let again = answer(act(&sandbox, &id, "capture", "c2", &[])).await;
    assert_eq!(again.0, 400, "the hold has ended");
}

#[tokio::test]
async fn every_change_creates_an_event_that_can_be_listed() {
    let sandbox = RunningSandbox::start().await;
    let id = taken(&sandbox, "k").await;
    refund(&sandbox, &id, "r", "5").await;
    let all = get(&sandbox, "events").await;
    let kinds: Vec<&str> = all["data"]
        .as_array()
        .unwrap()
        .iter()
        .map(|event| event["type"].as_str().unwrap())
        .collect();
    assert_eq!(
        kinds,
        [
            "charge.refunded",
            "payment_intent.succeeded",
            "payment_intent.amount_capturable_updated"
        ]
    );
    assert_eq!(all["data"][0]["request"]["idempotency_key"], "r");
    let refunded = get(&sandbox, "events?type=charge.refunded").await;
    assert_eq!(refunded["data"][0]["data"]["object"]["amount_refunded"], 5);
    for list in ["payment_intents", "refunds", "disputes", "events"] {
        let early = get(&sandbox, &format!("{list}?created[lt]=1000")).await;
        assert_eq!(early["data"], json!([]), "{list}");
    }
}
