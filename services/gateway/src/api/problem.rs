//! Converts errors to RFC 9457 `application/problem+json` for apps, with the reason code of the
//! service that failed.
//!
//! Invariant: the reason code is part of the API, the detail is text for people. Internal errors
//! and addresses of other services are never sent to apps.

mod fields;

use std::{collections::HashMap, time::Duration};

use axum::response::{IntoResponse, Response};
use hexcab_chassis::{load::Busy, status};
use hexcab_proto::convert::FieldError;
use http::{HeaderValue, StatusCode, header};
use schemars::JsonSchema;
use serde::Serialize;
use tonic::{Code, Status};
use tonic_types::{ErrorDetails, StatusExt as _};

use super::money::MoneyView;

/// The domain of the gateway's own reason codes.
pub const DOMAIN: &str = "gateway.hexcab";
/// Default time to wait after UNAVAILABLE or REQUEST_IN_FLIGHT, when the service gave none.
const RETRY_AFTER: Duration = Duration::from_secs(1);
/// The reasons of identity that the app's user is not authenticated. With any other reason,
/// UNAUTHENTICATED is about the gateway.
const SIGN_IN_FAILED: [&str; 9] = [
    "CODE_WRONG",
    "KEY_INVALID",
    "LINK_INVALID",
    "PASSKEY_COPIED",
    "PASSKEY_WRONG",
    "PASSWORD_OR_CODE_WRONG",
    "SESSION_ENDED",
    "SINGLE_SIGN_ON_EXPIRED",
    "SINGLE_SIGN_ON_FAILED",
];

const TRIP_NOT_FOUND: &str = "TRIP_NOT_FOUND";

#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{reason}: {detail}")]
pub struct Problem {
    pub status: StatusCode,
    /// Reason code, such as `OFFER_EXPIRED`. Clients may depend on it.
    pub reason: String,
    pub detail: String,
    /// The invalid field, if the error is about one.
    pub field: Option<String>,
    /// How long to wait before a retry.
    pub retry_after: Option<Duration>,
    /// What the rider has to pay first.
    pub debts: Vec<MoneyView>,
}

impl Problem {
    /// Whether the same request can succeed later.
    pub fn comes_back(&self) -> bool {
        self.status.is_server_error() || self.retry_after.is_some()
    }

    /// A problem that the gateway itself reports.
    pub fn new(status: StatusCode, reason: &str, detail: impl Into<String>) -> Self {
        Self {
            status,
            reason: reason.to_owned(),
            detail: detail.into(),
            field: None,
            retry_after: None,
            debts: Vec::new(),
        }
    }

    /// 400 FIELD_INVALID for a field.
    pub fn field(field: impl Into<String>, problem: impl Into<String>) -> Self {
        FieldError::new(field, problem).into()
    }

    /// 401 with a reason code.
    pub fn unauthenticated(reason: &str, detail: impl Into<String>) -> Self {
        Self::new(StatusCode::UNAUTHORIZED, reason, detail)
    }

    /// 500 without details, for bugs. Log the cause before you return this.
    pub fn internal() -> Self {
        Self::new(
            StatusCode::INTERNAL_SERVER_ERROR,
            "INTERNAL",
            "internal error; report the trace id in `instance` to support",
        )
    }

    /// 404 TRIP_NOT_FOUND. A trip of another user gives the same error, so that nobody can find out
    /// which trips exist.
    pub fn no_such_trip() -> Self {
        Self::new(
            StatusCode::NOT_FOUND,
            TRIP_NOT_FOUND,
            "the trip does not exist",
        )
    }

    /// Adds a time to wait before a retry.
    #[must_use]
    pub fn retry_after(mut self, after: Duration) -> Self {
        self.retry_after = Some(after);
        self
    }

    /// Converts the problem to a gRPC status.
    pub fn grpc(&self) -> Status {
        let debts = self.debts.iter().map(|debt| {
            (
                format!("debt_minor_{}", debt.currency),
                debt.amount_minor.to_string(),
            )
        });
        let mut details =
            ErrorDetails::with_error_info(&self.reason, DOMAIN, debts.collect::<HashMap<_, _>>());
        if let Some(field) = &self.field {
            details.add_bad_request_violation(field, &self.detail);
        }
        if self.retry_after.is_some() {
            details.set_retry_info(self.retry_after);
        }
        Status::with_error_details(self.grpc_code(), &self.detail, details)
    }

    pub(crate) fn grpc_code(&self) -> Code {
        match self.status {
            StatusCode::CONFLICT if ["REQUEST_IN_FLIGHT", "CONTENDED"].contains(&&*self.reason) => {
                Code::Aborted
            }
            StatusCode::BAD_REQUEST | StatusCode::PAYLOAD_TOO_LARGE => Code::InvalidArgument,
            StatusCode::UNAUTHORIZED => Code::Unauthenticated,
            StatusCode::FORBIDDEN => Code::PermissionDenied,
            StatusCode::NOT_FOUND => Code::NotFound,
            StatusCode::CONFLICT => Code::FailedPrecondition,
            StatusCode::TOO_MANY_REQUESTS => Code::ResourceExhausted,
            StatusCode::SERVICE_UNAVAILABLE => Code::Unavailable,
            StatusCode::GATEWAY_TIMEOUT => Code::DeadlineExceeded,
            _ => Code::Internal,
        }
    }
}

impl From<FieldError> for Problem {
    fn from(error: FieldError) -> Self {
        Self {
            detail: error.to_string(),
            field: Some(error.field),
            ..Self::new(StatusCode::BAD_REQUEST, "FIELD_INVALID", "")
        }
    }
}

/// Converts the error of another service to an error for apps.
impl From<Status> for Problem {
    fn from(status: Status) -> Self {
        let sent = status::reason(&status);
        let (http, reason) = for_apps(status.code(), sent.as_deref().unwrap_or_default());
        if http == StatusCode::INTERNAL_SERVER_ERROR {
            tracing::error!(code = ?status.code(), error = status.message(), "another service returned an internal error");
            return Self::internal();
        }
        if reason == TRIP_NOT_FOUND {
            return Self::no_such_trip();
        }
        let comes_back = http == StatusCode::SERVICE_UNAVAILABLE || reason == "REQUEST_IN_FLIGHT";
        let violated = status
            .get_details_bad_request()
            .and_then(|bad| bad.field_violations.into_iter().next())
            .map(|violation| violation.field);
        let detail = detail(http, &status);
        let (detail, field) = match violated {
            Some(theirs) => {
                let field = fields::sent(&theirs);
                // The message of a FieldError begins with the name of its field.
                let rest = detail.strip_prefix(&format!("{theirs}: "));
                let named = rest.map(|rest| format!("{field}: {rest}"));
                (named.unwrap_or(detail), Some(field))
            }
            None => (detail, fields::of_reason(&reason).map(str::to_owned)),
        };
        Self {
            status: http,
            detail,
            field,
            retry_after: status::retry_after(&status).or(comes_back.then_some(RETRY_AFTER)),
            reason,
            debts: Vec::new(),
        }
    }
}

/// The HTTP status and the reason that apps get for an error of another service. `reason` is empty
/// if the error has none.
pub fn for_apps(code: Code, reason: &str) -> (StatusCode, String) {
    let (http, fallback) = http_status(code);
    let (http, reason) = match reason {
        "" => (http, fallback),
        failed if SIGN_IN_FAILED.contains(&failed) => (StatusCode::UNAUTHORIZED, failed),
        // Nobody can find out which trips of other users exist.
        "NOT_YOUR_TRIP" => (StatusCode::NOT_FOUND, TRIP_NOT_FOUND),
        reason => (http, reason),
    };
    match http {
        StatusCode::INTERNAL_SERVER_ERROR => (http, "INTERNAL".to_owned()),
        http => (http, reason.to_owned()),
    }
}

/// The message for apps. It replaces messages that contain internal details.
fn detail(http: StatusCode, status: &Status) -> String {
    match http {
        StatusCode::SERVICE_UNAVAILABLE => {
            "a service that this request needs is temporarily unavailable; try again".to_owned()
        }
        StatusCode::GATEWAY_TIMEOUT => "the request took too long; try again".to_owned(),
        // The service knows only the id that the gateway has derived from the key.
        _ if status::reason(status).is_some_and(|reason| reason == "REQUEST_ID_REUSED") => {
            "this idempotency key was used for another request; send a new one".to_owned()
        }
        _ => status.message().to_owned(),
    }
}

/// The HTTP status of a gRPC code, and the reason code for an error that has none.
fn http_status(code: Code) -> (StatusCode, &'static str) {
    match code {
        Code::InvalidArgument => (StatusCode::BAD_REQUEST, "INVALID_ARGUMENT"),
        Code::OutOfRange => (StatusCode::BAD_REQUEST, "OUT_OF_RANGE"),
        Code::NotFound => (StatusCode::NOT_FOUND, "NOT_FOUND"),
        Code::FailedPrecondition => (StatusCode::CONFLICT, "FAILED_PRECONDITION"),
        Code::AlreadyExists => (StatusCode::CONFLICT, "ALREADY_EXISTS"),
        Code::Aborted => (StatusCode::CONFLICT, "ABORTED"),
        Code::PermissionDenied => (StatusCode::FORBIDDEN, "PERMISSION_DENIED"),
        Code::ResourceExhausted => (StatusCode::TOO_MANY_REQUESTS, "RESOURCE_EXHAUSTED"),
        Code::Unavailable => (StatusCode::SERVICE_UNAVAILABLE, "UNAVAILABLE"),
        Code::DeadlineExceeded | Code::Cancelled => {
            (StatusCode::GATEWAY_TIMEOUT, "DEADLINE_EXCEEDED")
        }
        // Services authenticate each other, so UNAUTHENTICATED is a mistake in our configuration
        // and not the app's fault, unless its reason is one of SIGN_IN_FAILED.
        Code::Ok
        | Code::Unknown
        | Code::Internal
        | Code::Unimplemented
        | Code::DataLoss
        | Code::Unauthenticated => (StatusCode::INTERNAL_SERVER_ERROR, "INTERNAL"),
    }
}

/// An error, as RFC 9457 defines it. `reason` is for API clients.
#[derive(Serialize, JsonSchema)]
#[schemars(rename = "Problem")]
pub struct Body<'a> {
    /// `urn:hexcab:problem:` and the reason in lower case.
    #[schemars(example = &"urn:hexcab:problem:field_invalid")]
    r#type: String,
    /// The name of the status.
    #[schemars(example = &"Bad Request")]
    title: &'a str,
    /// The HTTP status.
    status: u16,
    /// What is wrong, for people.
    #[schemars(example = &"pickup.lat: is required")]
    detail: &'a str,
    /// The code of the error, for API clients.
    reason: &'a str,
    /// The id of the request's trace, for the support.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(example = &"0af7651916cd43dd8448eb211c80319c")]
    instance: Option<String>,
    /// The wrong field of the request, if there is one.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(example = &"pickup.lat")]
    field: Option<&'a str>,
    /// With `DEBTS_OPEN`, what the rider has to pay first, one amount for each currency.
    #[serde(skip_serializing_if = "<[_]>::is_empty")]
    debts: &'a [MoneyView],
}

impl IntoResponse for Problem {
    fn into_response(self) -> Response {
        let trace = hexcab_telemetry::current_traceparent();
        let body = Body {
            r#type: format!("urn:hexcab:problem:{}", self.reason.to_lowercase()),
            title: self.status.canonical_reason().unwrap_or("Error"),
            status: self.status.as_u16(),
            detail: &self.detail,
            reason: &self.reason,
            instance: trace
                .as_deref()
                .and_then(hexcab_telemetry::trace_id)
                .map(str::to_owned),
            field: self.field.as_deref(),
            debts: &self.debts,
        };
        let json = serde_json::to_vec(&body).unwrap_or_default();
        let mut response = (
            self.status,
            [(header::CONTENT_TYPE, "application/problem+json")],
            json,
        )
            .into_response();
        if let Some(after) = self.retry_after {
            let seconds = after.as_secs_f64().ceil().max(1.0) as u64;
            response
                .headers_mut()
                .insert(header::RETRY_AFTER, HeaderValue::from(seconds));
        }
        response.extensions_mut().insert(self.clone());
        if self.status == StatusCode::UNAUTHORIZED {
            response
                .headers_mut()
                .insert(header::WWW_AUTHENTICATE, HeaderValue::from_static("Bearer"));
        }
        response
    }
}

/// The error 503 OVERLOADED.
pub fn overloaded(busy: Busy) -> Problem {
    let detail = "very busy; please try again in a minute";
    Problem::new(StatusCode::SERVICE_UNAVAILABLE, "OVERLOADED", detail)
        .retry_after(busy.retry_after)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_grpc_code_has_an_http_status() {
        let table = [
            (Code::InvalidArgument, 400),
            (Code::OutOfRange, 400),
            (Code::NotFound, 404),
            (Code::FailedPrecondition, 409),
            (Code::AlreadyExists, 409),
            (Code::Aborted, 409),
            (Code::PermissionDenied, 403),
            (Code::ResourceExhausted, 429),
            (Code::Unavailable, 503),
            (Code::DeadlineExceeded, 504),
            (Code::Cancelled, 504),
            (Code::Unknown, 500),
            (Code::Internal, 500),
            (Code::Unimplemented, 500),
            (Code::DataLoss, 500),
            (Code::Unauthenticated, 500),
        ];
        for (code, http) in table {
            assert_eq!(
                Problem::from(Status::new(code, "x")).status.as_u16(),
                http,
                "{code:?}"
            );
        }
    }

    #[test]
    fn the_reason_and_field_of_another_service_are_kept() {
        let problem = Problem::from(Status::from(FieldError::new(
            "pickup_time",
            "is no instant",
        )));
        assert_eq!(
            (problem.reason.as_str(), problem.field.as_deref()),
            ("FIELD_INVALID", Some("pickup_at")),
            "the field has the name that the app sent"
        );
        assert_eq!(problem.detail, "pickup_at: is no instant");
        let late = status::error(
            Code::FailedPrecondition,
            "OFFER_EXPIRED",
            "trip.hexcab",
            "too late",
        );
        assert_eq!(Problem::from(late).reason, "OFFER_EXPIRED");
        let unknown = status::error(
            Code::InvalidArgument,
            "PRODUCT_UNKNOWN",
            "pricing.hexcab",
            "there is no helicopter",
        );
        assert_eq!(Problem::from(unknown).field.as_deref(), Some("product"));
    }

    #[test]
    fn another_users_trip_and_a_missing_trip_give_the_same_error() {
        let answers = [
            (Code::NotFound, "TRIP_NOT_FOUND"),
            (Code::PermissionDenied, "NOT_YOUR_TRIP"),
        ];
        for (code, reason) in answers {
            let status = status::error(code, reason, "trip.hexcab", reason);
            assert_eq!(Problem::from(status), Problem::no_such_trip());
        }
    }

    #[test]
    fn internal_details_of_other_services_are_hidden() {
        let bug = status::error(
            Code::Internal,
            "SQL",
            "trip.hexcab",
            "relation trips does not exist",
        );
        assert_eq!(Problem::from(bug), Problem::internal());
        let away = Problem::from(Status::unavailable("tcp connect error 10.0.0.7:4001"));
        assert!(!away.detail.contains("10.0.0.7"), "{}", away.detail);
        assert_eq!(away.retry_after, Some(RETRY_AFTER));
    }

    #[test]
    fn a_request_in_flight_has_a_retry_time() {
        let busy = status::error(
            Code::Aborted,
            "REQUEST_IN_FLIGHT",
            "trip.hexcab",
            "still at it",
        );
        let problem = Problem::from(busy);
        assert_eq!(
            (problem.status.as_u16(), problem.retry_after),
            (409, Some(RETRY_AFTER))
        );
    }
}
