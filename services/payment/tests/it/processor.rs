//! The processor client with the real sandbox: the effect of each call, the search by key, and the
//! secrecy of the API key.

use std::{io::Write, net::SocketAddr, sync::Arc};

use axum::{Router, body::Bytes, http::HeaderMap, response::IntoResponse as _};
use hexcab_chassis::{Clock, Secret, Tasks};
use hexcab_payment::{
    config::{Config, ProcessorConfig},
    intents::domain::{ProcessorId, Purpose},
    processor::{
        DisputeStatus, Failure, Payment, PaymentRequest, PaymentStatus, Processor, RefundRequest,
        RefundStatus, TimeRange, http::HttpProcessor, lists,
    },
};
use hexcab_types::Timestamp;
use parking_lot::Mutex;
use serde_json::json;
use tokio::net::TcpListener;
use tracing_subscriber::fmt::MakeWriter;
use uuid::Uuid;

use crate::{reconcile::usd, rig::Sandbox};

pub fn request(minor: i64) -> PaymentRequest {
    PaymentRequest {
        intent: Uuid::now_v7().into(),
        trip: Uuid::now_v7().into(),
        rider: Uuid::now_v7().into(),
        card: None,
        is_rider_present: true,
        amount: usd(minor),
    }
}

fn refund(payment: &Payment, minor: i64) -> RefundRequest {
    RefundRequest {
        payment: payment.id.clone(),
        purpose: payment.label.as_ref().unwrap().purpose,
        amount: usd(minor),
    }
}

#[tokio::test]
async fn a_payment_can_be_held_incremented_captured_and_refunded() {
    let sandbox = Sandbox::start().await;
    let processor = sandbox.processor();
    let payment_request = request(2_000);
    let held = processor.hold("k-hold", &payment_request).await.unwrap();
    assert_eq!(held.status, PaymentStatus::Held);
    assert_eq!(held.amount, usd(2_000));
    let label = held.label.clone().unwrap();
    assert_eq!(label.purpose, Purpose::Trip(payment_request.intent));
    assert_eq!(label.key.as_str(), "k-hold");

    let raised = processor
        .increment_authorization("k-raise", &held.id, usd(2_600))
        .await
        .unwrap();
    assert_eq!(raised.amount, usd(2_600));
    let taken = processor
        .capture("k-capture", &held.id, usd(2_500))
        .await
        .unwrap();
    assert_eq!(
        taken.status,
        PaymentStatus::Captured {
            amount_minor: 2_500
        }
    );
    let back = processor
        .refund("k-refund", &refund(&held, 700))
        .await
        .unwrap();
    assert_eq!(
        (&back.status, back.amount, back.payment.as_ref()),
        (&RefundStatus::Succeeded, usd(700), Some(&held.id))
    );
    let charged = processor.charge("k-rest", &request(300)).await.unwrap();
    assert_eq!(
        charged.status,
        PaymentStatus::Captured { amount_minor: 300 }
    );
    let other = processor.hold("k-other", &request(900)).await.unwrap();
    let canceled = processor.cancel("k-void", &other.id).await.unwrap();
    assert_eq!(canceled.status, PaymentStatus::Canceled);
}

#[tokio::test]
async fn payments_and_refunds_are_found_only_by_their_own_key() {
    let sandbox = Sandbox::start().await;
    let processor = sandbox.processor();
    let hold = processor.hold("k-hold", &request(2_000)).await.unwrap();
    let rest = processor.charge("k-rest", &request(500)).await.unwrap();
    let found = |key| {
        let processor = &processor;
        async move {
            let found = processor.find(key, Timestamp::UNIX_EPOCH, None).await;
            found.unwrap().map(|payment| payment.id)
        }
    };
    assert_eq!(found("k-hold").await, Some(hold.id.clone()));
    assert_eq!(found("k-rest").await, Some(rest.id.clone()));
    assert_eq!(found("k").await, None);

    let created = processor
        .refund("k-refund", &refund(&rest, 100))
        .await
        .unwrap();
    let found = processor.find_refund(&rest.id, "k-refund").await.unwrap();
    assert_eq!(found, Some(created));
    for (payment, key) in [(&rest.id, "k-other"), (&hold.id, "k-refund")] {
        assert_eq!(processor.find_refund(payment, key).await.unwrap(), None);
    }
}

#[tokio::test]
async fn the_processors_lists_are_read_in_pages_and_by_time() {
    let sandbox = Sandbox::start().await;
    let processor = sandbox.processor();
    let before = Clock::system().now() - std::time::Duration::from_secs(5);
    processor.charge("k0", &request(500)).await.unwrap();
    for index in 1..103 {
        let key = format!("k{index}");
        processor.charge(&key, &request(500)).await.unwrap();
    }
    // This payment is on the second page of the list.
    let first = processor.find("k0", before, None).await.unwrap().unwrap();
    for key in ["r1", "r2"] {
        processor.refund(key, &refund(&first, 100)).await.unwrap();
    }
    let body = json!({"payment_intent": first.id.0});
    let dispute = sandbox.trigger("disputes", body).await;
    let within = TimeRange {
        from: before,
        until: Clock::system().now() + std::time::Duration::from_secs(5),
    };
    let page = processor.payments(within, None).await.unwrap();
    assert_eq!((page.items.len(), page.next.is_some()), (100, true));
    let all = lists::all(|after| {
        let processor = &processor;
        async move { processor.payments(within, after.as_deref()).await }
    })
    .await
    .unwrap();
    assert_eq!(all.len(), 103);
    assert_eq!(
        all.last().unwrap().id,
        first.id,
        "the newest payment is first"
    );
    assert_eq!(
        processor.refunds(within, None).await.unwrap().items.len(),
        2
    );
    let disputes = processor.disputes(within, None).await.unwrap().items;
    assert_eq!(disputes[0].id, dispute["id"].as_str().unwrap());
    assert_eq!(
        processor.dispute(&disputes[0].id).await.unwrap(),
        disputes[0]
    );
    assert_eq!(disputes[0].status, DisputeStatus::Open);

    let earlier = TimeRange {
        from: before - std::time::Duration::from_secs(60),
        until: before,
    };
    let payments = processor.payments(earlier, None).await.unwrap();
    assert!(payments.items.is_empty());
    let refunds = processor.refunds(earlier, None).await.unwrap();
    assert!(refunds.items.is_empty());
    let disputes = processor.disputes(earlier, None).await.unwrap();
    assert!(disputes.items.is_empty());
}

#[tokio::test]
async fn declined_invalid_and_missing_payments_are_different_failures() {
    let sandbox = Sandbox::start().await;
    let processor = sandbox.processor();
    let held = processor.hold("k", &request(2_000)).await.unwrap();
    sandbox
        .add_fault(
            json!({"kind": "decline", "on": "raise", "count": 1, "code": "insufficient_funds"}),
        )
        .await;
    let declined = |code: &str| Failure::Declined { code: code.into() };
    let raise = |key, minor| processor.increment_authorization(key, &held.id, usd(minor));
    let raised = raise("r1", 2_500).await;
    assert_eq!(raised, Err(declined("insufficient_funds")));
    // The sandbox refuses this like a card that does not support increments, so it counts as
    // declined.
    assert_eq!(raise("r2", 1).await, Err(declined("raise_unavailable")));
    assert_eq!(processor.get(&held.id).await.unwrap().amount, usd(2_000));
    let missing = processor.get(&ProcessorId("pi_none".into())).await;
    assert!(matches!(missing, Err(Failure::Missing(_))), "{missing:?}");
    let wrong = processor.capture("c", &held.id, usd(9_999)).await;
    assert!(matches!(wrong, Err(Failure::Rejected(_))), "{wrong:?}");
    sandbox
        .add_fault(
            json!({"kind": "decline", "on": "refund", "count": 1, "code": "lost_or_stolen_card"}),
        )
        .await;
    let taken = processor.charge("k2", &request(500)).await.unwrap();
    let refused = processor.refund("r", &refund(&taken, 100)).await.unwrap();
    let reason = "lost_or_stolen_card".to_owned();
    assert_eq!(refused.status, RefundStatus::Failed { reason });
}

#[tokio::test]
async fn a_saved_payment_method_needs_its_customer() {
    let sandbox = Sandbox::start().await;
    let saved = |customer: &str| {
        let config = ProcessorConfig {
            url: sandbox.url(),
            payment_method: "pm_1AbC".into(),
            customer: customer.into(),
            ..ProcessorConfig::for_tests()
        };
        HttpProcessor::new(&config).unwrap()
    };
    let refused = saved("").hold("k1", &request(2_000)).await;
    assert!(
        matches!(&refused, Err(Failure::Rejected(why)) if why.contains("customer")),
        "{refused:?}"
    );
    saved("cus_1").hold("k2", &request(2_000)).await.unwrap();
}

#[tokio::test]
async fn amounts_below_the_card_minimum_are_declined_and_the_hold_is_released() {
    let sandbox = Sandbox::start().await;
    let processor = sandbox.processor();
    let too_small = Failure::Declined {
        code: "amount_too_small".into(),
    };
    for refused in [
        processor.hold("h", &request(49)).await,
        processor.charge("c", &request(49)).await,
    ] {
        assert_eq!(refused, Err(too_small.clone()));
    }
    let held = processor.hold("k", &request(2_000)).await.unwrap();
    let given_back = processor.capture("t", &held.id, usd(49)).await.unwrap();
    assert_eq!(given_back.status, PaymentStatus::Canceled);
}

#[tokio::test]
async fn after_a_timeout_the_result_is_unknown() {
    let silent = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let config = ProcessorConfig {
        url: format!("http://{}", silent.local_addr().unwrap()),
        timeout_ms: 50,
        ..ProcessorConfig::for_tests()
    };
    let processor = HttpProcessor::new(&config).unwrap();
    let failure = processor.hold("k", &request(2_000)).await.unwrap_err();
    assert!(
        matches!(&failure, Failure::Unanswered(why) if why.contains("timed out")),
        "{failure:?}"
    );
}

/// Stripe stores the answer of a key even if it is a 500. The same key would then fail for ever.
#[tokio::test]
async fn increments_and_captures_are_retried_with_a_new_key_after_a_stored_error() {
    let sandbox = Sandbox::start().await;
    let processor = sandbox.processor();
    let held = processor.hold("k", &request(2_000)).await.unwrap();
    let stored_error = |on: &str| json!({"kind": "error_500_kept", "on": on, "count": 1});
    for on in ["raise", "capture", "create", "refund"] {
        sandbox.add_fault(stored_error(on)).await;
    }
    let unanswered =
        |answer: &Result<Payment, Failure>| matches!(answer, Err(Failure::Unanswered(_)));
    let amount = usd(2_500);
    let raise = || processor.increment_authorization("r", &held.id, amount);
    let capture = || processor.capture("c", &held.id, amount);
    assert!(unanswered(&raise().await));
    let raised = raise().await.unwrap();
    assert_eq!(raised.amount, usd(2_500));
    assert!(unanswered(&capture().await));
    let taken = capture().await.unwrap();
    assert_eq!(
        taken.status,
        PaymentStatus::Captured {
            amount_minor: 2_500
        }
    );

    // A new hold or refund is not sent again with another key, because that could do it twice. It
    // has failed.
    let payment_request = request(700);
    assert!(unanswered(&processor.hold("h", &payment_request).await));
    let spent = processor.hold("h", &payment_request).await;
    assert!(matches!(spent, Err(Failure::Spent(_))), "{spent:?}");
    let found = processor.find("h", Timestamp::UNIX_EPOCH, None).await;
    assert_eq!(found.unwrap(), None);
    let back = refund(&held, 100);
    assert!(matches!(
        processor.refund("b", &back).await,
        Err(Failure::Unanswered(_))
    ));
    assert!(matches!(
        processor.refund("b", &back).await,
        Err(Failure::Spent(_))
    ));
}

#[tokio::test]
async fn a_hold_is_released_after_any_number_of_stored_errors() {
    // Every request uses up one key, including requests that repeat a used key.
    const FAILURES: usize = 40;
    let sandbox = Sandbox::start().await;
    let processor = sandbox.processor();
    let held = processor.hold("k", &request(2_000)).await.unwrap();
    sandbox
        .add_fault(json!({"kind": "error_500_kept", "on": "cancel", "count": FAILURES}))
        .await;
    let mut failures = 0;
    let given_back = loop {
        match processor.cancel("v", &held.id).await {
            Ok(given_back) => break given_back,
            Err(Failure::Unanswered(_)) => failures += 1,
            Err(other) => panic!("{other:?}"),
        }
        assert!(failures <= FAILURES);
    };
    assert!(failures > 4, "only {failures} requests failed");
    assert_eq!(given_back.status, PaymentStatus::Canceled);
}

/// Everything that is logged on this thread.
#[derive(Clone, Default)]
struct Log(Arc<Mutex<Vec<u8>>>);

impl Write for Log {
    fn write(&mut self, bytes: &[u8]) -> std::io::Result<usize> {
        self.0.lock().extend_from_slice(bytes);
        Ok(bytes.len())
    }
    fn flush(&mut self) -> std::io::Result<()> {
        Ok(())
    }
}

impl<'a> MakeWriter<'a> for Log {
    type Writer = Self;
    fn make_writer(&'a self) -> Self {
        self.clone()
    }
}

/// Starts a processor that repeats the API key in its error messages.
async fn leaking_processor(tasks: &Tasks, seen: Arc<Mutex<Vec<HeaderMap>>>) -> SocketAddr {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let addr = listener.local_addr().unwrap();
    let router = Router::new().fallback(move |headers: HeaderMap, _: Bytes| {
        let shown = headers["authorization"].to_str().unwrap().to_owned();
        seen.lock().push(headers);
        let message = format!("Invalid API key: {shown}");
        let body = json!({"error": {"code": shown, "message": message}});
        async move { (axum::http::StatusCode::UNAUTHORIZED, axum::Json(body)).into_response() }
    });
    tasks.spawn("leaking_processor", async move {
        Ok(axum::serve(listener, router).await?)
    });
    addr
}

const KEY: &str = "sk_test_very_secret";

#[tokio::test]
async fn the_api_key_is_sent_only_to_the_processor_and_never_logged() {
    // Without a global subscriber, another thread that uses a span first disables it for all.
    hexcab_testkit::telemetry();
    let log = Log::default();
    let seen = Arc::default();
    let tasks = Tasks::new();
    let subscriber = tracing_subscriber::fmt()
        .with_max_level(tracing::Level::TRACE)
        .with_span_events(tracing_subscriber::fmt::format::FmtSpan::FULL)
        .with_writer(log.clone())
        .finish();
    let guard = tracing::subscriber::set_default(subscriber);
    let addr = leaking_processor(&tasks, Arc::clone(&seen)).await;
    let config = ProcessorConfig {
        url: format!("http://{addr}"),
        api_key: Secret::new(KEY),
        ..ProcessorConfig::for_tests()
    };
    let processor = HttpProcessor::new(&config).unwrap();
    let mut texts = vec![format!("{processor:?} {config:?}")];
    texts.push(
        serde_json::to_string(&Config {
            processor: config,
            ..Config::default()
        })
        .unwrap(),
    );
    // A call outside of a span is a poll, and is not traced.
    let step = tracing::info_span!("payment.step");
    let failure = tracing::Instrument::instrument(processor.hold("k", &request(5)), step)
        .await
        .unwrap_err();
    tracing::error!(%failure, ?failure, "logged like in a worker");
    texts.push(format!("{failure} {failure:?}"));
    texts.push(format!(
        "{:?}",
        processor.get(&ProcessorId("pi_1".into())).await
    ));
    drop(guard);
    tasks.shutdown().cancel();

    let headers = seen.lock().remove(0);
    assert_eq!(headers["authorization"], format!("Bearer {KEY}"));
    assert_eq!(headers["idempotency-key"], "k");
    assert_eq!(
        headers["stripe-version"],
        ProcessorConfig::default().api_version
    );
    assert_eq!(headers["content-type"], "application/x-www-form-urlencoded");
    texts.push(String::from_utf8(log.0.lock().clone()).unwrap());
    assert!(
        texts.last().unwrap().contains("processor.call"),
        "the log must contain the call to the processor"
    );
    for text in texts {
        assert!(!text.contains(KEY), "{text}");
    }
}
