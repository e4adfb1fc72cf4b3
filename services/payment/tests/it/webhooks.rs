//! Webhooks from the processor. The service accepts only signed ones, stores them, and reads the
//! facts from the processor instead of trusting the webhook.

use std::{net::SocketAddr, sync::Arc, time::Duration};

use hexcab_chassis::{Clock, Secret, Tasks};
use hexcab_payment::{
    config::WebhookConfig,
    intents::domain::{State, StepKind},
    webhook::{WebhookInbox, WebhookServer, WebhookWorker},
};
use hexcab_stripe::webhook::signature_header;
use hexcab_testkit::eventually;
use reqwest::{Client, StatusCode};
use serde_json::json;
use tokio::sync::Notify;

use crate::{
    cards::VISA,
    rig::{RETURN_URL, Ride, Rig, WEBHOOK_SECRET, request_key, submit},
};

/// The webhook server and the worker that processes stored webhooks.
pub struct WebhookFixture {
    addr: SocketAddr,
    pub worker: WebhookWorker,
    tasks: Tasks,
}

impl WebhookFixture {
    async fn start(rig: &Rig) -> Self {
        Self::start_with(rig, WebhookConfig::default()).await
    }

    pub async fn start_with(rig: &Rig, config: WebhookConfig) -> Self {
        let inbox = WebhookInbox::new(rig.service.clone());
        let received = Arc::new(Notify::new());
        let config = WebhookConfig {
            secrets: Secret::new(WEBHOOK_SECRET),
            ..config
        };
        let server = WebhookServer::bind(&config, Clock::system(), inbox.clone(), received.clone())
            .await
            .unwrap()
            .expect("there is a secret");
        let processor = rig.sandbox.processor();
        let work = Arc::new(Notify::new());
        let worker = WebhookWorker::new(
            inbox,
            rig.db.clone(),
            processor,
            rig.reconciler(),
            rig.checkout(),
            received,
            work,
        );
        let addr = server.addr();
        let tasks = Tasks::new();
        tasks.spawn("server", server.run(tasks.shutdown()));
        Self {
            addr,
            worker,
            tasks,
        }
    }

    fn url(&self) -> String {
        format!("http://{}/webhooks", self.addr)
    }

    async fn post(&self, signature: &str, body: String) -> StatusCode {
        let sent = Client::new()
            .post(self.url())
            .header("Stripe-Signature", signature)
            .body(body)
            .send()
            .await;
        sent.unwrap().status()
    }

    async fn signed(&self, body: String) -> StatusCode {
        let now = Clock::system().now().timestamp();
        let signature = signature_header(WEBHOOK_SECRET, now, &body);
        self.post(&signature, body).await
    }

    async fn process_all(&self) {
        while self.worker.process_once().await.unwrap() {}
    }
}

impl Drop for WebhookFixture {
    fn drop(&mut self) {
        self.tasks.shutdown().cancel();
    }
}

fn event(id: &str, kind: &str, object: &str) -> String {
    json!({"id": id, "type": kind, "created": 1_700_000_000, "data": {"object": {"id": object, "status": "succeeded"}}}).to_string()
}

/// Returns the outcome of every stored webhook.
async fn outcomes(rig: &Rig) -> Vec<Option<String>> {
    sqlx::query_scalar("SELECT outcome FROM webhook_events ORDER BY received_at")
        .fetch_all(rig.pg.pool())
        .await
        .unwrap()
}

/// Returns the outcome of every stored webhook. All of them must be processed.
async fn processed(rig: &Rig) -> Vec<String> {
    let all: Option<Vec<String>> = outcomes(rig).await.into_iter().collect();
    all.expect("every webhook is processed")
}

#[tokio::test]
async fn only_webhooks_with_a_recent_valid_signature_are_stored() {
    let rig = Rig::start().await;
    let webhooks = WebhookFixture::start(&rig).await;
    let body = event("evt_1", "payment_intent.succeeded", "pi_1");
    let now = Clock::system().now().timestamp();
    for (signature, why) in [
        (String::new(), "unsigned"),
        (
            signature_header("whsec_other", now, &body),
            "another secret",
        ),
        (
            signature_header(WEBHOOK_SECRET, now, &body.replace("evt_1", "evt_2")),
            "another body",
        ),
        (
            signature_header(WEBHOOK_SECRET, now - 3_600, &body),
            "too old",
        ),
        (
            signature_header(WEBHOOK_SECRET, now + 3_600, &body),
            "of the future",
        ),
    ] {
        assert_eq!(
            webhooks.post(&signature, body.clone()).await,
            StatusCode::BAD_REQUEST,
            "{why}"
        );
    }
    assert!(outcomes(&rig).await.is_empty());
    assert_eq!(webhooks.signed(body).await, StatusCode::OK);
    assert_eq!(outcomes(&rig).await.len(), 1);
}

#[tokio::test]
async fn a_webhook_is_stored_once_and_irrelevant_ones_are_ignored() {
    let rig = Rig::start().await;
    let webhooks = WebhookFixture::start(&rig).await;
    let body = event("evt_1", "payment_intent.succeeded", "pi_1");
    let doubled = futures::future::join_all((0..8).map(|_| webhooks.signed(body.clone()))).await;
    assert!(doubled.iter().all(|status| *status == StatusCode::OK));
    assert_eq!(outcomes(&rig).await.len(), 1);
    let other = event("evt_2", "customer.created", "cus_1");
    assert_eq!(
        webhooks.signed(other).await,
        StatusCode::OK,
        "a webhook that is not accepted would be sent again"
    );
    assert_eq!(outcomes(&rig).await.len(), 1);
    let invalid = event("evt_3", "payment_intent.succeeded", "../balance");
    assert_eq!(webhooks.signed(invalid).await, StatusCode::BAD_REQUEST);
}

#[tokio::test]
async fn long_webhooks_are_refused_and_failures_to_store_are_reported() {
    let rig = Rig::start().await;
    let small = WebhookConfig {
        max_body_bytes: 500,
        ..WebhookConfig::default()
    };
    let webhooks = WebhookFixture::start_with(&rig, small).await;
    let long = event("evt_1", &"x".repeat(600), "pi_1");
    assert_eq!(webhooks.signed(long).await, StatusCode::PAYLOAD_TOO_LARGE);
    rig.execute("ALTER TABLE webhook_events RENAME TO away")
        .await;
    let body = event("evt_2", "payment_intent.succeeded", "pi_1");
    assert_eq!(
        webhooks.signed(body).await,
        StatusCode::SERVICE_UNAVAILABLE,
        "the processor sends the webhook again"
    );
}

#[tokio::test]
async fn without_a_secret_the_webhook_server_does_not_start() {
    let rig = Rig::start().await;
    let inbox = WebhookInbox::new(rig.pg.clone());
    let config = WebhookConfig::default();
    let server = WebhookServer::bind(&config, Clock::system(), inbox, Arc::default()).await;
    assert!(server.unwrap().is_none());
}

#[tokio::test]
async fn a_false_webhook_changes_nothing() {
    let rig = Rig::start().await;
    let ride = Ride::new();
    let webhooks = WebhookFixture::start(&rig).await;
    rig.deliver_and_run(&ride.requested()).await;
    let held = rig.intent(&ride).await;
    let id = held.state.hold().unwrap().id.0.clone();
    // The webhooks are signed but claim something wrong: the money is still held.
    for (event_id, kind) in [
        ("evt_1", "payment_intent.succeeded"),
        ("evt_2", "charge.refunded"),
    ] {
        let body = json!({"id": event_id, "type": kind, "created": 5,
            "data": {"object": {"id": id, "payment_intent": id, "status": "succeeded", "amount_received": 2_000}}});
        assert_eq!(webhooks.signed(body.to_string()).await, StatusCode::OK);
    }
    let unknown = event("evt_3", "payment_intent.canceled", "pi_nobody");
    assert_eq!(webhooks.signed(unknown).await, StatusCode::OK);
    webhooks.process_all().await;
    rig.run_due_steps().await;
    assert_eq!(rig.intent(&ride).await, held);
    assert_eq!(processed(&rig).await, ["nothing", "nothing", "missing"]);
    assert_eq!(rig.published_kinds(&ride).await, ["HoldPlaced"]);
}

#[tokio::test]
async fn a_webhook_triggers_the_search_for_a_lost_answer() {
    let rig = Rig::start().await;
    let ride = Ride::new();
    let webhooks = WebhookFixture::start(&rig).await;
    let sandbox = &rig.sandbox;
    rig.lose_answer(StepKind::Hold);
    rig.deliver(&ride.requested()).await;
    rig.worker().work_once().await.unwrap();
    assert!(matches!(rig.intent(&ride).await.state, State::Unknown(_)));
    rig.execute("UPDATE work SET due_at = now() + interval '1 hour'")
        .await;
    rig.run_due_steps().await;
    assert!(
        matches!(rig.intent(&ride).await.state, State::Unknown(_)),
        "the step is not due"
    );
    let id: String = sqlx::query_scalar("SELECT id FROM payment_intents")
        .fetch_one(sandbox.pg.pool())
        .await
        .unwrap();
    let published = event("evt_1", "payment_intent.amount_capturable_updated", &id);
    assert_eq!(webhooks.signed(published).await, StatusCode::OK);
    webhooks.process_all().await;
    assert_eq!(outcomes(&rig).await[0].as_deref(), Some("told"));
    rig.run_due_steps().await;
    assert!(matches!(rig.intent(&ride).await.state, State::Held(_)));
    assert_eq!(sandbox.payments(&ride).await.len(), 1);
}

#[tokio::test]
async fn repeated_and_late_webhooks_about_a_page_add_one_card() {
    let rig = Rig::start().await;
    let rider = Ride::new().rider;
    let webhooks = WebhookFixture::start(&rig).await;
    let page = rig
        .checkout()
        .add_card(&request_key(), rider, RETURN_URL)
        .await
        .unwrap();
    let (_, id) = page.rsplit_once('/').unwrap();
    let completed = |number| event(number, "checkout.session.completed", id);
    // This one comes too early: the rider has not entered a card yet.
    assert_eq!(webhooks.signed(completed("evt_1")).await, StatusCode::OK);
    webhooks.process_all().await;
    assert_eq!(rig.cards.cards(rider).await.unwrap(), []);
    submit(&page, &[("card", VISA)]).await;
    for number in ["evt_2", "evt_3"] {
        assert_eq!(webhooks.signed(completed(number)).await, StatusCode::OK);
        webhooks.process_all().await;
        assert_eq!(rig.cards.cards(rider).await.unwrap().len(), 1);
    }
    assert_eq!(processed(&rig).await, ["nothing", "told", "nothing"]);
}

#[tokio::test]
async fn a_webhook_is_processed_later_when_the_processor_fails() {
    let rig = Rig::start().await;
    let ride = Ride::new();
    let webhooks = WebhookFixture::start(&rig).await;
    rig.deliver_and_run(&ride.requested()).await;
    let id = rig.intent(&ride).await.state.hold().unwrap().id.0.clone();
    rig.sandbox
        .add_fault(json!({"kind": "error_500", "on": "read", "count": 1}))
        .await;
    assert_eq!(
        webhooks
            .signed(event("evt_1", "payment_intent.x", &id))
            .await,
        StatusCode::OK
    );
    assert!(webhooks.worker.process_once().await.unwrap());
    assert_eq!(
        outcomes(&rig).await[0],
        None,
        "the webhook is not processed yet"
    );
    eventually(|| async {
        webhooks.process_all().await;
        outcomes(&rig).await[0].clone()
    })
    .await;
}

#[tokio::test]
async fn another_worker_processes_the_webhook_of_a_dead_one_once() {
    let rig = Rig::start().await;
    let webhooks = WebhookFixture::start(&rig).await;
    let inbox = WebhookInbox::new(rig.pg.clone());
    let body = event("evt_1", "payment_intent.x", "pi_1");
    assert_eq!(webhooks.signed(body).await, StatusCode::OK);
    let dead = inbox
        .claim(1, Duration::from_secs(3_600))
        .await
        .unwrap()
        .pop()
        .unwrap();
    assert!(
        !webhooks.worker.process_once().await.unwrap(),
        "another worker has the lease"
    );
    rig.execute("UPDATE webhook_events SET lease_until = now() - interval '1 s'")
        .await;
    webhooks.process_all().await;
    assert_eq!(outcomes(&rig).await[0].as_deref(), Some("missing"));
    let late = inbox.mark_processed(&dead, hexcab_payment::webhook::inbox::EventEffect::Applied);
    assert!(!late.await.unwrap(), "the lease has expired");
    let guard = "UPDATE webhook_events SET outcome = 'told'";
    let error = sqlx::query(guard).execute(rig.pg.pool()).await.unwrap_err();
    let constraint = error
        .as_database_error()
        .unwrap()
        .constraint()
        .unwrap()
        .to_owned();
    assert_eq!(constraint, "webhook_event_followed_once");
}

#[tokio::test]
async fn a_replaced_card_shows_its_new_number_and_expiry_date() {
    let rig = Rig::start().await;
    let ride = Ride::new();
    rig.add_card(ride.rider, VISA).await;
    let card: String = sqlx::query_scalar(
        "UPDATE payment_methods SET test_card = 'pm_card_mastercard', exp_year = 2099 RETURNING id",
    )
    .fetch_one(rig.sandbox.pg.pool())
    .await
    .unwrap();
    let fixture = WebhookFixture::start(&rig).await;
    for (id, object) in [
        ("evt_1", card.as_str()),
        ("evt_2", "pm_of_another_application"),
    ] {
        let replaced = event(id, "payment_method.automatically_updated", object);
        assert_eq!(fixture.signed(replaced).await, StatusCode::OK);
    }
    fixture.process_all().await;
    let known = rig.cards.cards(ride.rider).await.unwrap().remove(0);
    assert_eq!((&*known.last4, known.expiry_year), ("4444", 2099));
    assert_eq!(processed(&rig).await, ["told", "nothing"]);
}

#[tokio::test]
async fn webhooks_about_known_results_need_no_request_to_the_processor() {
    let rig = Rig::start().await;
    let ride = rig.completed_ride(2_500).await;
    let payments: Vec<String> = sqlx::query_scalar("SELECT id FROM payment_intents ORDER BY seq")
        .fetch_all(rig.sandbox.pg.pool())
        .await
        .unwrap();
    let [hold, rest] = &payments[..] else {
        panic!("{payments:?}")
    };
    let fixture = WebhookFixture::start(&rig).await;
    let fault = json!({"kind": "error_500", "on": "read"});
    rig.sandbox.add_fault(fault).await;
    for (id, kind, payment) in [
        ("evt_1", "payment_intent.amount_capturable_updated", hold),
        ("evt_2", "payment_intent.succeeded", hold),
        ("evt_3", "payment_intent.succeeded", rest),
    ] {
        let known = event(id, kind, payment);
        assert_eq!(fixture.signed(known).await, StatusCode::OK);
    }
    fixture.process_all().await;
    assert_eq!(processed(&rig).await, ["nothing"; 3]);
    // The payment was cancelled by hand at the processor, which has to be compared.
    let unknown = event("evt_4", "payment_intent.canceled", hold);
    assert_eq!(fixture.signed(unknown).await, StatusCode::OK);
    fixture.process_all().await;
    assert_eq!(outcomes(&rig).await[3], None, "it is tried again");
    assert!(matches!(
        rig.intent(&ride).await.state,
        State::Captured { .. }
    ));
}
