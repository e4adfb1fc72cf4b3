//! Codes are sent once per request, and a code that was not sent counts for no limit.

use base64::{Engine as _, engine::general_purpose::STANDARD};
use hexcab_chassis::{Clock, Secret, Tasks};
use hexcab_identity::{
    domain::account::Role,
    sign_in::{
        domain::{code, limits::CodeLimits},
        sender::{CodeMessage, CodeSender, Sender as _},
    },
};
use hexcab_proto::identity::v1::ListCodesRequest;
use hexcab_sender::config::{SenderConfig, SenderKind};
use hexcab_testkit::{Log, TEST_TIMEOUT, eventually};
use hmac::{Hmac, KeyInit as _, Mac as _};
use serde_json::json;
use sha2::Sha256;
use tonic::Code;
use tracing::Level;
use uuid::Uuid;

use crate::{
    sms_receiver::{Answer, SmsReceiver},
    test_service::{
        NO_LIMITS, PHONE, TestService, WEBHOOK_SECRET, code_request, refusal, sign_in_request,
    },
};

#[tokio::test]
async fn a_webhook_is_signed_and_says_who_gets_which_code() {
    let mut service = TestService::start().await;
    service.send_code(code_request(PHONE)).await.unwrap();
    let message = service.sms.messages().remove(0);
    let data = &message.json()["data"];
    assert_eq!(message.json()["type"], "sign_in.code");
    assert_eq!(
        (&data["phone"], &data["role"]),
        (&json!(PHONE), &json!("RIDER"))
    );
    let header = |name: &str| message.headers[name].to_str().unwrap();
    let key = STANDARD.decode(WEBHOOK_SECRET.trim_start_matches("whsec_"));
    let mut hmac = Hmac::<Sha256>::new_from_slice(&key.unwrap()).unwrap();
    let id = header("webhook-id");
    let timestamp = header("webhook-timestamp");
    hmac.update(format!("{id}.{timestamp}.").as_bytes());
    hmac.update(&message.body);
    let signature = header("webhook-signature").strip_prefix("v1,").unwrap();
    hmac.verify_slice(&STANDARD.decode(signature).unwrap())
        .unwrap();
    assert_eq!(timestamp, service.clock.now().timestamp().to_string());
}

#[tokio::test]
async fn a_repeated_request_sends_no_second_code() {
    let mut service = TestService::start().await;
    let request = code_request(PHONE);
    let first = service.send_code(request.clone()).await.unwrap();
    service.pass(30);
    assert_eq!(service.send_code(request).await.unwrap(), first);
    assert_eq!(service.sms.messages().len(), 1);
}

#[tokio::test]
async fn a_code_that_was_not_sent_counts_for_no_limit_and_can_be_requested_again() {
    let mut service = TestService::with_limits(CodeLimits {
        per_number_per_hour: 1,
        per_address_per_hour: 1,
        ..NO_LIMITS
    })
    .await;
    let request = code_request(PHONE);
    for (answer, reason, code) in [
        (Answer::Failed, "CODE_NOT_SENT", Code::Unavailable),
        (Answer::KeyWrong, "CODE_NOT_SENT", Code::Unavailable),
        // Another attempt does not help, for example after the person has answered STOP.
        (Answer::Refused, "PHONE_REFUSED", Code::FailedPrecondition),
    ] {
        service.sms.answer(answer);
        let refused = refusal(service.send_code(request.clone()).await);
        assert_eq!(refused, (reason.to_owned(), code));
    }
    service.sms.answer(Answer::Sent);
    service.send_code(request).await.unwrap();
    assert_eq!(service.sms.messages().len(), 1);
}

#[tokio::test]
async fn a_code_without_an_answer_of_the_receiver_is_valid_and_counts() {
    let mut service = TestService::with_limits(CodeLimits {
        per_number_per_hour: 1,
        ..NO_LIMITS
    })
    .await;
    service.sms.answer(Answer::Never);
    let mut client = service.client.clone();
    let sending = client.send_code(code_request(PHONE));
    let sms = service.sms.clone();
    let received = eventually(|| async { sms.messages().pop() });
    let message = tokio::select! {
        answer = sending => panic!("the receiver has not answered: {answer:?}"),
        message = received => message,
    };
    let refused = service.send_code(code_request(PHONE)).await;
    assert_eq!(refusal(refused).0, "CODES_LIMITED");
    let request = sign_in_request(PHONE, &message.code());
    service.enter(request).await.unwrap();
}

#[tokio::test]
async fn no_kind_of_sender_logs_a_code() {
    let tasks = Tasks::new();
    let sms = SmsReceiver::start(&tasks).await;
    let clock = Clock::system();
    let message = CodeMessage {
        id: Uuid::nil(),
        phone: PHONE.parse().unwrap(),
        role: Role::Driver,
        code: code::Code::new(918_273),
        expires_at: clock.now(),
    };
    for kind in [
        SenderKind::Log,
        SenderKind::LogAndWebhook,
        SenderKind::Webhook,
    ] {
        let config = SenderConfig {
            kind,
            url: sms.url(),
            secret: Secret::new(WEBHOOK_SECRET),
            timeout_ms: TEST_TIMEOUT.as_millis() as u64,
            ..SenderConfig::default()
        };
        let log = Log::default();
        let sender = CodeSender::new(&config, &clock, None).unwrap();
        log.capture(Level::TRACE, sender.send(&message))
            .await
            .unwrap();
        let text = log.lines().join("\n");
        assert!(!text.contains("918273"), "{text}");
    }
    assert_eq!(sms.messages().len(), 2);
}

#[tokio::test]
async fn codes_are_listed_only_without_a_provider() {
    let mut service = TestService::start().await;
    let refused = service.client.list_codes(ListCodesRequest {}).await;
    assert_eq!(refusal(refused).0, "CODES_NOT_SHOWN");

    service.config.sender.kind = SenderKind::Log;
    service.restart().await;
    for phone in [PHONE, PHONE, "+14155550101"] {
        service.send_code(code_request(phone)).await.unwrap();
        service.pass(1);
    }
    let mut client = service.client.clone();
    let mut list = async || {
        client
            .list_codes(ListCodesRequest {})
            .await
            .unwrap()
            .into_inner()
            .codes
    };
    let codes = list().await;
    let phones: Vec<&str> = codes.iter().map(|valid| valid.phone.as_str()).collect();
    assert_eq!(phones, ["+14155550101", PHONE]);
    service
        .enter(sign_in_request(PHONE, &codes[1].code))
        .await
        .unwrap();
    assert_eq!(list().await, codes[..1]);
    service.pass(300);
    assert_eq!(list().await, []);
}
