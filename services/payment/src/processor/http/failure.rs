//! Converts error responses of the processor to a [`Failure`].
//!
//! Invariants:
//! - Only status 402 and the code `amount_too_small` are refusals.
//! - A response without a clear result becomes [`Failure::Unanswered`].
//! - A response that says nothing about the request itself becomes [`Failure::Blocked`].

use std::time::Duration;

use hexcab_stripe::card;
use hexcab_telemetry::with_causes;
use reqwest::StatusCode;

use crate::{
    intents::domain::ProcessorId,
    processor::{Failure, wire},
};

/// The failure for a request without a response, which may or may not have had an effect.
pub(super) fn unanswered(error: reqwest::Error) -> Failure {
    Failure::Unanswered(format!("connection failed: {}", with_causes(&error)))
}

pub(super) fn timed_out(after: Duration) -> Failure {
    let after_ms = after.as_millis();
    Failure::Unanswered(format!(
        "timed out after {after_ms} ms, including waits for the rate limit"
    ))
}

/// Converts an error response other than 429, after which the client sends the request again.
/// `replayed` means that the processor repeats its first response to the idempotency key.
pub(super) fn read(
    status: StatusCode,
    replayed: bool,
    request: Option<&str>,
    body: &str,
) -> Failure {
    let error = serde_json::from_str::<wire::ErrorBody>(body)
        .ok()
        .map(|body| body.error);
    let described = error
        .as_ref()
        .map_or_else(|| "no reason given".to_owned(), wire::ApiError::describe);
    let described = format!("{status}: {described} ({})", request.unwrap_or("no id"));
    match status {
        StatusCode::PAYMENT_REQUIRED => declined(error),
        StatusCode::BAD_REQUEST if error.as_ref().is_some_and(wire::ApiError::is_too_small) => {
            let code = card::TOO_SMALL.to_owned();
            Failure::Declined { code }
        }
        // Another request with this idempotency key is still running.
        StatusCode::CONFLICT => Failure::InFlight,
        StatusCode::NOT_FOUND => Failure::Missing(described),
        StatusCode::UNAUTHORIZED | StatusCode::FORBIDDEN | StatusCode::FAILED_DEPENDENCY => {
            Failure::Blocked(described)
        }
        status if status.is_client_error() => Failure::Rejected(described),
        // The processor has stored the error as the response to this key, so the key can never
        // succeed.
        status if status.is_server_error() && replayed => Failure::Spent(described),
        _ => Failure::Unanswered(described),
    }
}

fn declined(error: Option<wire::ApiError>) -> Failure {
    let code = error
        .as_ref()
        .map_or_else(|| "card_declined".to_owned(), wire::ApiError::code);
    match error.and_then(|error| error.payment_intent) {
        Some(payment) if code == card::AUTHENTICATION_REQUIRED => {
            let payment = ProcessorId(payment.id);
            Failure::ConfirmationRequired { payment }
        }
        Some(_) | None => Failure::Declined { code },
    }
}

pub(super) const fn error_type(failure: &Failure) -> &'static str {
    match failure {
        Failure::Declined { .. } => "declined",
        Failure::ConfirmationRequired { .. } => "confirmation_required",
        Failure::Unanswered(_) => "unanswered",
        Failure::InFlight => "in_flight",
        Failure::Spent(_) => "spent",
        Failure::Missing(_) => "missing",
        Failure::Rejected(_) => "rejected",
        Failure::Blocked(_) => "blocked",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn failure(status: StatusCode, body: &str) -> Failure {
        read(status, false, None, body)
    }

    #[test]
    fn every_http_status_gives_the_right_failure() {
        let body = r#"{"error":{"type":"card_error","code":"card_declined","decline_code":"insufficient_funds"}}"#;
        let declined = Failure::Declined {
            code: "insufficient_funds".into(),
        };
        assert_eq!(failure(StatusCode::PAYMENT_REQUIRED, body), declined);
        let unconfirmed =
            r#"{"error":{"code":"authentication_required","payment_intent":{"id":"pi_1"}}}"#;
        let payment = ProcessorId("pi_1".into());
        assert_eq!(
            failure(StatusCode::PAYMENT_REQUIRED, unconfirmed),
            Failure::ConfirmationRequired { payment }
        );
        let too_small = r#"{"error":{"type":"invalid_request_error","code":"amount_too_small"}}"#;
        let code = "amount_too_small".to_owned();
        assert_eq!(
            failure(StatusCode::BAD_REQUEST, too_small),
            Failure::Declined { code }
        );
        assert_eq!(failure(StatusCode::CONFLICT, ""), Failure::InFlight);
        for status in [
            StatusCode::INTERNAL_SERVER_ERROR,
            StatusCode::BAD_GATEWAY,
            StatusCode::TEMPORARY_REDIRECT,
        ] {
            assert!(
                matches!(failure(status, "<html>"), Failure::Unanswered(_)),
                "{status}"
            );
        }
        for status in [
            StatusCode::UNAUTHORIZED,
            StatusCode::FORBIDDEN,
            StatusCode::FAILED_DEPENDENCY,
        ] {
            assert!(
                matches!(failure(status, "{}"), Failure::Blocked(_)),
                "{status}"
            );
        }
        assert!(matches!(
            failure(StatusCode::BAD_REQUEST, "{}"),
            Failure::Rejected(_)
        ));
        assert!(matches!(
            failure(StatusCode::NOT_FOUND, "{}"),
            Failure::Missing(_)
        ));
    }

    #[test]
    fn a_replayed_server_error_is_final_for_its_key() {
        let failure = read(StatusCode::INTERNAL_SERVER_ERROR, true, Some("req_1"), "");
        assert!(
            matches!(&failure, Failure::Spent(why) if why.contains("req_1")),
            "{failure:?}"
        );
    }
}
