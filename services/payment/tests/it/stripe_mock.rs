//! Tests our requests against Stripe's API description. `stripe-mock` checks each request and
//! answers with examples from that description. It stores nothing, so the tests only check that it
//! accepts the requests and that we can read the answers.

use std::{
    io::{BufRead as _, BufReader},
    net::SocketAddr,
    path::Path,
    process::{Child, ChildStdout, Command, Stdio},
};

use hexcab_chassis::{Clock, Secret};
use hexcab_payment::{
    cards::domain::card::ChargedCard,
    config::ProcessorConfig,
    intents::domain::{ProcessorId, Purpose},
    processor::{
        Failure, PaymentRequest, Processor as _, RefundRequest, TimeRange,
        checkout::SessionRequest, http::HttpProcessor,
    },
};
use hexcab_types::Timestamp;

use crate::{processor::request, reconcile::usd};

const KEY: &str = "sk_test_123";
/// The version that `stripe-mock` describes. The later ones of its release only add to it.
const API_VERSION: &str = "2026-09-30.endive";
/// `./dev test` installs the program here.
const BUILT: &str = concat!(
    env!("CARGO_MANIFEST_DIR"),
    "/../../target/tools/bin/stripe-mock"
);

struct StripeMock {
    http: SocketAddr,
    https: SocketAddr,
    child: Child,
    /// The program exits when it cannot write its output, so this stays open.
    _output: BufReader<ChildStdout>,
}

impl StripeMock {
    /// Returns `None` when `stripe-mock` is not installed.
    async fn start() -> Option<Self> {
        let program = if Path::new(BUILT).is_file() {
            BUILT
        } else {
            "stripe-mock"
        };
        let spawned = Command::new(program)
            .args(["-http-addr", "127.0.0.1:", "-https-addr", "127.0.0.1:"])
            .stdout(Stdio::piped())
            .stderr(Stdio::null())
            .spawn();
        let Ok(mut child) = spawned else {
            hexcab_fixtures::skip("stripe-mock is not installed; ./dev test installs it");
            return None;
        };
        // It listens on free ports and prints them, the HTTP port first.
        let mut output = BufReader::new(child.stdout.take().unwrap());
        let mut addr = || {
            loop {
                let mut line = String::new();
                let length = output.read_line(&mut line).unwrap();
                assert!(length > 0, "stripe-mock exited before it served requests");
                if let Some((_, addr)) = line.trim().split_once("at address: ") {
                    break addr.parse().unwrap();
                }
            }
        };
        let http = addr();
        let https = addr();
        Some(Self {
            http,
            https,
            child,
            _output: output,
        })
    }

    fn processor(&self) -> HttpProcessor {
        processor(&format!("http://{}", self.http))
    }
}

impl Drop for StripeMock {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

fn processor(url: &str) -> HttpProcessor {
    let config = ProcessorConfig {
        url: url.to_owned(),
        api_key: Secret::new(KEY),
        api_version: API_VERSION.to_owned(),
        payment_method: "pm_123".into(),
        customer: "cus_123".into(),
        ..ProcessorConfig::default()
    };
    HttpProcessor::new(&config).unwrap()
}

#[tokio::test]
async fn stripe_accepts_every_request_and_every_answer_can_be_read() {
    let Some(mock) = StripeMock::start().await else {
        return;
    };
    let stripe = mock.processor();
    let id = ProcessorId("pi_123".into());
    let held = stripe.hold("k1", &request(2_000)).await.unwrap();
    assert_eq!(held.amount, usd(2_000), "the amount that was requested");
    stripe.charge("k2", &request(2_000)).await.unwrap();
    let raised = stripe
        .increment_authorization("k3", &id, usd(2_500))
        .await
        .unwrap();
    assert_eq!(raised.amount, usd(2_500));
    stripe.capture("k4", &id, usd(1_500)).await.unwrap();
    stripe.cancel("k5", &id).await.unwrap();
    let refund = RefundRequest {
        payment: id.clone(),
        purpose: Purpose::Trip(request(2_000).intent),
        amount: usd(700),
    };
    let refunded = stripe.refund("k6", &refund).await.unwrap();
    assert_eq!(refunded.amount, usd(700));

    assert_eq!(stripe.get(&id).await.unwrap().id, id);
    let since = Timestamp::UNIX_EPOCH;
    stripe.find("k1", since, None).await.unwrap();
    stripe.find_refund(&id, "k6").await.unwrap();
    stripe.dispute("dp_123").await.unwrap();
    let now = Clock::system().now();
    let within = TimeRange {
        from: now - std::time::Duration::from_secs(3_600),
        until: now,
    };
    for after in [None, Some("pi_1")] {
        let changes = stripe.balance_changes(within, after).await.unwrap();
        assert!(!changes.items.is_empty());
        let payments = stripe.payments(within, after).await.unwrap();
        assert!(!payments.items.is_empty());
        let refunds = stripe.refunds(within, after).await.unwrap();
        assert!(!refunds.items.is_empty());
        let disputes = stripe.disputes(within, after).await.unwrap();
        assert!(!disputes.items.is_empty());
    }
}

#[tokio::test]
async fn stripe_accepts_every_request_about_cards() {
    let Some(mock) = StripeMock::start().await else {
        return;
    };
    let stripe = mock.processor();
    let customer = stripe
        .create_customer("k1", request(2_000).rider)
        .await
        .unwrap();
    let card = ChargedCard {
        customer: customer.clone(),
        payment_method: "pm_123".into(),
        return_url: "https://rides.example/".into(),
    };
    let since = Timestamp::UNIX_EPOCH;
    stripe.find("k1", since, Some(&card)).await.unwrap();
    for (customer, price) in [
        (Some(&customer), None),
        (Some(&customer), Some(usd(500))),
        (None, Some(usd(500))),
    ] {
        let request = SessionRequest {
            customer: customer.cloned(),
            return_url: card.return_url.clone(),
            price,
            item: "SF-INV-2026-000001".to_owned(),
        };
        stripe.create_session("k2", &request).await.unwrap();
    }
    stripe.session("cs_test_123").await.unwrap();
    stripe.expire_session("cs_test_123").await.unwrap();
    assert!(stripe.is_attached(&card).await.unwrap());
    stripe.detach(&card).await.unwrap();
    let own = PaymentRequest {
        card: Some(card),
        ..request(2_000)
    };
    stripe.hold("k3", &own).await.unwrap();
    stripe.charge("k4", &own).await.unwrap();
    stripe.delete_customer(&customer).await.unwrap();
}

#[tokio::test]
async fn stripe_mock_refuses_unknown_fields_and_missing_keys() {
    let Some(mock) = StripeMock::start().await else {
        return;
    };
    let answer = reqwest::Client::new()
        .post(format!("http://{}/v1/payment_intents", mock.http))
        .bearer_auth(KEY)
        .form(&[("amount", "1"), ("currency", "usd"), ("amuont", "1")])
        .send()
        .await
        .unwrap();
    assert_eq!(answer.status(), 400, "stripe-mock refuses unknown fields");
    let stranger = reqwest::Client::new()
        .get(format!("http://{}/v1/payment_intents", mock.http))
        .send()
        .await
        .unwrap();
    assert_eq!(stranger.status(), 401);
}

#[tokio::test]
async fn a_processor_without_a_trusted_certificate_is_refused() {
    let Some(mock) = StripeMock::start().await else {
        return;
    };
    let stripe = processor(&format!("https://{}", mock.https));
    let failure = stripe.hold("k1", &request(2_000)).await.unwrap_err();
    assert!(
        matches!(&failure, Failure::Unanswered(why) if why.contains("certificate")),
        "{failure:?}"
    );
}
