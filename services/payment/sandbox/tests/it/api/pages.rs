//! Customers enter cards, pay and confirm payments on pages, with a browser that has no scripts.

use reqwest::{Client, RequestBuilder};
use serde_json::Value;

use super::{HOLD, act, answer};
use crate::fixture::{RunningSandbox, submit};

const BACK: &str = "https://rides.example/?from=\"><script>alert(1)</script>";
/// The number of the card that needs a confirmation of each payment.
const MUST_CONFIRM: &str = "4000002760003184";

async fn create(sandbox: &RunningSandbox, path: &str, form: &[(&str, &str)]) -> Value {
    let url = format!("{}/v1/{path}", sandbox.url());
    let (status, body) = answer(Client::new().post(url).form(form)).await;
    assert_eq!(status, 200, "{body}");
    body
}

async fn read(sandbox: &RunningSandbox, path: &str) -> Value {
    answer(Client::new().get(format!("{}/v1/{path}", sandbox.url())))
        .await
        .1
}

fn hold(sandbox: &RunningSandbox, key: &str, own: &[(&str, &str)]) -> RequestBuilder {
    // The last field is the payment method.
    let form = [&HOLD[..4], own].concat();
    Client::new()
        .post(format!("{}/v1/payment_intents", sandbox.url()))
        .header("Idempotency-Key", key)
        .form(&form)
}

/// Creates a customer and a page. Returns the customer's id and the page.
async fn page(sandbox: &RunningSandbox, more: &[(&str, &str)]) -> (String, Value) {
    let customer = create(sandbox, "customers", &[]).await;
    let customer = customer["id"].as_str().unwrap().to_owned();
    let form = [
        ("customer", customer.as_str()),
        ("success_url", BACK),
        ("cancel_url", BACK),
    ];
    let page = create(sandbox, "checkout/sessions", &[&form, more].concat()).await;
    (customer, page)
}

/// Adds a card with this number. Returns the customer and the card.
async fn saved(sandbox: &RunningSandbox, number: &str) -> (String, Value) {
    let (customer, page) = page(sandbox, &[("mode", "setup"), ("currency", "usd")]).await;
    let shown = submit(page["url"].as_str().unwrap(), &[("card", number)]).await;
    assert_eq!(shown.status, 303, "{shown:?}");
    let id = page["id"].as_str().unwrap();
    let path = format!("checkout/sessions/{id}?expand[]=setup_intent.payment_method");
    let page = read(sandbox, &path).await;
    assert_eq!(page["status"], "complete");
    (customer, page["setup_intent"]["payment_method"].clone())
}

#[tokio::test]
async fn a_customer_enters_a_card_once() {
    let sandbox = RunningSandbox::start().await;
    let (customer, page) = page(&sandbox, &[("mode", "setup"), ("currency", "usd")]).await;
    let url = page["url"].as_str().unwrap();
    let first = Client::new().get(url).send().await.unwrap();
    let policy = first.headers()["content-security-policy"].to_str().unwrap();
    assert!(policy.contains("default-src 'none'"), "{policy}");
    let html = first.text().await.unwrap();
    assert!(!html.contains("<script"), "{html}");
    assert!(html.contains(MUST_CONFIRM), "the page offers test cards");

    let real = [
        ("number", "4111 1111 1111 1111\"><script>"),
        ("expiry", "12/34"),
    ];
    let refused = submit(url, &real).await;
    assert_eq!((refused.status, refused.location), (400, None));
    assert!(refused.html.contains("4111") && !refused.html.contains("<script"));

    let typed = [("number", "4242 4242 4242 4242"), ("expiry", "08/40")];
    let accepted = submit(url, &typed).await;
    assert_eq!(accepted.status, 303);
    assert_eq!(accepted.location.as_deref(), Some(BACK));
    let again = submit(url, &typed).await;
    assert_eq!((again.status, again.location), (410, None));
    assert!(!again.html.contains("<script"));

    let cards: Vec<(String, i16, i16)> =
        sqlx::query_as("SELECT customer, exp_month, exp_year FROM payment_methods")
            .fetch_all(sandbox.pg.pool())
            .await
            .unwrap();
    assert_eq!(cards, [(customer, 8, 2_040)]);
    let events = read(&sandbox, "events").await;
    let event = &events["data"][0];
    assert_eq!(event["type"], "checkout.session.completed");
    assert_eq!(event["data"]["object"]["id"], page["id"]);
}

#[tokio::test]
async fn a_customer_can_pay_with_another_card_after_a_declined_one() {
    let sandbox = RunningSandbox::start().await;
    let price = "line_items[0][price_data]";
    let fields = [
        ("mode", "payment"),
        (&format!("{price}[currency]"), "usd"),
        (&format!("{price}[unit_amount]"), "500"),
        (&format!("{price}[product_data][name]"), "Rides & more"),
    ];
    let (_, page) = page(&sandbox, &fields).await;
    let url = page["url"].as_str().unwrap();
    let declined = submit(url, &[("card", "4000000000000341")]).await;
    assert_eq!(declined.status, 402);
    assert!(
        declined.html.contains("Rides &amp; more"),
        "{}",
        declined.html
    );
    assert_eq!(
        submit(url, &[("card", "4242424242424242")]).await.status,
        303
    );
    let path = format!("checkout/sessions/{}", page["id"].as_str().unwrap());
    let paid = read(&sandbox, &path).await;
    assert_eq!(paid["payment_status"], "paid");
    let path = format!(
        "payment_intents/{}",
        paid["payment_intent"].as_str().unwrap()
    );
    assert_eq!(read(&sandbox, &path).await["amount_received"], 500);
}

#[tokio::test]
async fn a_closed_page_cannot_be_used() {
    let sandbox = RunningSandbox::start().await;
    let (_, page) = page(&sandbox, &[("mode", "setup"), ("currency", "usd")]).await;
    let path = format!("checkout/sessions/{}/expire", page["id"].as_str().unwrap());
    assert_eq!(create(&sandbox, &path, &[]).await["status"], "expired");
    let url = page["url"].as_str().unwrap();
    assert_eq!(
        submit(url, &[("card", "4242424242424242")]).await.status,
        410
    );
    let missing = format!("{}/checkout/cs_test_nobody", sandbox.url());
    assert_eq!(submit(&missing, &[]).await.status, 404);
}

#[tokio::test]
async fn a_cardholder_confirms_or_refuses_a_hold() {
    let sandbox = RunningSandbox::start().await;
    let (customer, card) = saved(&sandbox, MUST_CONFIRM).await;
    let card = card["id"].as_str().unwrap();
    let own = [
        ("customer", customer.as_str()),
        ("return_url", BACK),
        ("payment_method", card),
    ];
    for (key, choice, status) in [
        ("k1", "yes", "requires_capture"),
        ("k2", "no", "requires_payment_method"),
    ] {
        let (_, held) = answer(hold(&sandbox, key, &own)).await;
        assert_eq!(held["status"], "requires_action", "{held}");
        let url = held["next_action"]["redirect_to_url"]["url"]
            .as_str()
            .unwrap();
        let html = Client::new().get(url).send().await.unwrap().text().await;
        assert!(html.unwrap().contains("20.00"));
        let shown = submit(url, &[("answer", choice)]).await;
        assert_eq!((shown.status, shown.location.as_deref()), (303, Some(BACK)));
        let path = format!("payment_intents/{}", held["id"].as_str().unwrap());
        assert_eq!(read(&sandbox, &path).await["status"], status);
        assert_eq!(submit(url, &[("answer", "yes")]).await.status, 410);
    }
    // Without a customer who can confirm it, the bank declines.
    let absent = [&own[..], &[("error_on_requires_action", "true")]].concat();
    assert_eq!(answer(hold(&sandbox, "k3", &absent)).await.0, 402);
}

#[tokio::test]
async fn a_card_works_only_for_its_customer_and_until_it_is_detached() {
    let sandbox = RunningSandbox::start().await;
    let (customer, card) = saved(&sandbox, "4242424242424242").await;
    let card = card["id"].as_str().unwrap();
    let form_for = |customer| [("customer", customer), ("payment_method", card)];
    let owner = form_for(customer.as_str());
    let stranger = form_for("cus_other");
    assert_eq!(answer(hold(&sandbox, "k1", &owner)).await.0, 200);
    assert_eq!(answer(hold(&sandbox, "k2", &stranger)).await.0, 400);
    let path = format!("payment_methods/{card}/detach");
    create(&sandbox, &path, &[]).await;
    assert_eq!(answer(hold(&sandbox, "k3", &owner)).await.0, 400);
    let path = format!("customers/{customer}/payment_methods/{card}");
    assert_eq!(
        read(&sandbox, &path).await["error"]["code"],
        "resource_missing"
    );
    // A hold can be cancelled before its cardholder has confirmed it.
    let (customer, card) = saved(&sandbox, MUST_CONFIRM).await;
    let card = card["id"].as_str().unwrap();
    let own = [
        ("customer", customer.as_str()),
        ("payment_method", card),
        ("return_url", BACK),
    ];
    let (_, held) = answer(hold(&sandbox, "k4", &own)).await;
    let id = held["id"].as_str().unwrap();
    let (_, canceled) = answer(act(&sandbox, id, "cancel", "k5", &[])).await;
    assert_eq!(canceled["status"], "canceled");
}
