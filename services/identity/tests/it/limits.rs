//! Each limit refuses the next code, says when to retry, and allows one again after that time.

use std::time::Duration;

use hexcab_identity::sign_in::domain::limits::CodeLimits;
use hexcab_proto::identity::v1::{SendCodeRequest, SignInRequest};
use tonic::Code;

use crate::test_service::{
    NO_LIMITS, PHONE, TestService, code_request, code_request_of, refusal, sign_in_request,
};

const HOUR_S: u64 = 3_600;
const DAY_S: u64 = 24 * HOUR_S;

fn limited() -> (String, Code) {
    ("CODES_LIMITED".to_owned(), Code::ResourceExhausted)
}

fn from(address: &str, phone: &str) -> SendCodeRequest {
    SendCodeRequest {
        address: address.to_owned(),
        ..code_request(phone)
    }
}

/// Requests `counted` twice, ten seconds apart, which reaches the limit of two. `other` is not
/// counted by it.
async fn check(
    limits: CodeLimits,
    window_s: u64,
    counted: [SendCodeRequest; 3],
    other: SendCodeRequest,
) {
    let mut service = TestService::with_limits(limits).await;
    let [first, second, third] = counted;
    service.send_code(first).await.unwrap();
    service.pass(10);
    service.send_code(second).await.unwrap();
    let refused = service.send_code(third.clone()).await;
    let wait = refused
        .as_ref()
        .err()
        .and_then(hexcab_chassis::status::retry_after);
    assert_eq!(wait, Some(Duration::from_secs(window_s - 10)));
    assert_eq!(refusal(refused), limited());
    service.send_code(other).await.unwrap();
    service.pass(window_s - 11);
    assert_eq!(refusal(service.send_code(third.clone()).await), limited());
    service.pass(1);
    service.send_code(third).await.unwrap();
    assert_eq!(service.sms.messages().len(), 4);
}

#[tokio::test]
async fn a_number_gets_a_limited_number_of_codes_per_hour_and_per_day() {
    let counted = || {
        [
            from("a", PHONE),
            from("b", PHONE),
            from("", "+1 415 555 0100"),
        ]
    };
    let per_hour = CodeLimits {
        per_number_per_hour: 2,
        ..NO_LIMITS
    };
    check(per_hour, HOUR_S, counted(), from("a", "+14155550101")).await;
    let per_day = CodeLimits {
        per_number_per_day: 2,
        ..NO_LIMITS
    };
    check(per_day, DAY_S, counted(), from("a", "+14155550101")).await;
}

#[tokio::test]
async fn strangers_cannot_use_up_the_codes_of_an_installation_that_has_signed_in() {
    let mut service = TestService::with_limits(CodeLimits {
        per_number_per_hour: 2,
        ..NO_LIMITS
    })
    .await;
    let ana = || code_request_of("phone of Ana", PHONE);
    service.send_code(ana()).await.unwrap();
    let code = service.sms.messages().last().unwrap().code();
    let request = SignInRequest {
        installation: ana().installation,
        ..sign_in_request(PHONE, &code)
    };
    service.enter(request).await.unwrap();
    service.send_code(code_request(PHONE)).await.unwrap();
    for stranger in ["", "phone of a stranger"] {
        let refused = service.send_code(code_request_of(stranger, PHONE)).await;
        assert_eq!(refusal(refused), limited());
    }
    for _ in 0..2 {
        service.send_code(ana()).await.unwrap();
    }
    assert_eq!(refusal(service.send_code(ana()).await), limited());
}

#[tokio::test]
async fn an_address_gets_a_limited_number_of_codes_per_hour() {
    let limits = CodeLimits {
        per_address_per_hour: 2,
        ..NO_LIMITS
    };
    let counted =
        ["+14155550101", "+442079460000", "+4915112345678"].map(|phone| from("192.0.2.1", phone));
    check(limits, HOUR_S, counted, from("192.0.2.2", PHONE)).await;
}

#[tokio::test]
async fn a_country_gets_a_limited_number_of_codes_per_hour() {
    let limits = CodeLimits {
        per_prefix_per_hour: 2,
        ..NO_LIMITS
    };
    let counted =
        ["+442079460000", "+442079460001", "+447700900000"].map(|phone| from(phone, phone));
    check(limits, HOUR_S, counted, from("a", PHONE)).await;
}

#[tokio::test]
async fn the_service_sends_a_limited_number_of_codes_per_day() {
    let mut service = TestService::with_limits(CodeLimits {
        per_day: 2,
        ..NO_LIMITS
    })
    .await;
    for phone in [PHONE, "+442079460000"] {
        service.send_code(from(phone, phone)).await.unwrap();
    }
    let third = from("c", "+4915112345678");
    assert_eq!(refusal(service.send_code(third.clone()).await), limited());
    service.pass(DAY_S);
    service.send_code(third).await.unwrap();
}

#[tokio::test]
async fn a_limit_of_zero_allows_no_code() {
    let mut service = TestService::with_limits(CodeLimits {
        per_prefix_per_hour: 0,
        ..NO_LIMITS
    })
    .await;
    let refused = service.send_code(code_request(PHONE)).await;
    assert_eq!(refusal(refused), limited());
}
