//! Invalid requests are refused, and the error names the field.

use hexcab_proto::identity::v1::{
    EndSessionsRequest, ListSessionsRequest, SendCodeRequest, SignInRequest,
};
use tonic::{Code, Status};
use tonic_types::StatusExt as _;

use crate::test_service::{PHONE, TestService, code_request, sign_in_request};

/// The reason of an error, and the field that it names.
fn named<T: std::fmt::Debug>(answer: Result<T, Status>) -> (String, String) {
    let status = answer.unwrap_err();
    assert_eq!(status.code(), Code::InvalidArgument, "{status:?}");
    let field = status.get_details_bad_request().unwrap().field_violations[0]
        .field
        .clone();
    (hexcab_chassis::status::reason(&status).unwrap(), field)
}

fn invalid(reason: &str, field: &str) -> (String, String) {
    (reason.to_owned(), field.to_owned())
}

#[tokio::test]
async fn an_invalid_field_is_named_in_the_error() {
    let mut service = TestService::start().await;
    let valid = code_request(PHONE);
    for (request, reason, field) in [
        (code_request(""), "PHONE_INVALID", "phone"),
        (code_request("415 555 0100"), "PHONE_INVALID", "phone"),
        (
            SendCodeRequest {
                role: 0,
                ..valid.clone()
            },
            "FIELD_INVALID",
            "role",
        ),
        (
            SendCodeRequest {
                request_id: "7".into(),
                ..valid
            },
            "FIELD_INVALID",
            "request_id",
        ),
    ] {
        let answer = service.send_code(request).await;
        assert_eq!(named(answer), invalid(reason, field));
    }
    assert_eq!(service.sms.messages().len(), 0);

    for code in ["", "12345", "abcdef"] {
        let answer = service.enter(sign_in_request(PHONE, code)).await;
        assert_eq!(named(answer), invalid("FIELD_INVALID", "code"), "{code:?}");
    }
    let answer = service.refresh("").await;
    assert_eq!(named(answer), invalid("FIELD_INVALID", "refresh_token"));
    for account in [
        "",
        "riders/7",
        "sessions/2f0f4f4e-5a39-4cbb-9a53-f0b4b2f3b1a1",
    ] {
        let account = account.to_owned();
        let answer = service
            .client
            .list_sessions(ListSessionsRequest { account });
        assert_eq!(named(answer.await), invalid("FIELD_INVALID", "account"));
    }
    let answer = service.client.end_sessions(EndSessionsRequest {
        account: "riders/2f0f4f4e-5a39-4cbb-9a53-f0b4b2f3b1a1".into(),
        session: "7".into(),
    });
    assert_eq!(named(answer.await), invalid("FIELD_INVALID", "session"));
}

#[tokio::test]
async fn a_strange_name_of_a_device_is_cleaned() {
    let mut service = TestService::start().await;
    let code = service.code(PHONE).await;
    let request = SignInRequest {
        device: format!(" Ana\u{0}'s\nphone {}", "é".repeat(200)),
        ..sign_in_request(PHONE, &code)
    };
    let signed_in = service.enter(request).await.unwrap();
    let sessions = service.sessions(&signed_in.account).await;
    let device = &sessions[0].device;
    assert!(device.starts_with("Ana 's phone é"), "{device}");
    assert_eq!(device.chars().count(), 100);
}
