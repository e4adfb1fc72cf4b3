//! The responses of the sandbox: a status and Stripe's JSON.

use axum::{
    http::{HeaderName, HeaderValue, StatusCode},
    response::{IntoResponse, Json, Response},
};
use hexcab_stripe::card;
use serde_json::{Value, json};

/// The response header that marks a repeated response to an earlier request.
const REPLAYED: HeaderName = HeaderName::from_static("idempotent-replayed");

/// The error code for a payment that asks for a feature which the account does not have.
pub const INVALID_PARAMETER: &str = "payment_intent_invalid_parameter";

/// A response, as stored for an idempotency key.
#[derive(Debug, Clone, PartialEq)]
pub struct ApiResponse {
    pub status: u16,
    pub body: Value,
    /// Whether this repeats the response to an earlier request with the same key.
    pub replayed: bool,
}

hexcab_types::text_enum! {
    pub enum ErrorType {
        /// 402: the card was refused.
        Card = "card_error",
        /// 4xx: the request is invalid.
        InvalidRequest = "invalid_request_error",
        /// 400 or 409: the idempotency key was used for another request, or is in use.
        Idempotency = "idempotency_error",
        /// 500: an internal error.
        Api = "api_error",
    }
}

impl ApiResponse {
    /// Status 200 with this body.
    pub const fn ok(body: Value) -> Self {
        Self {
            status: 200,
            body,
            replayed: false,
        }
    }

    /// Status 200 with a page of items, newest first. `object` is `list` or `search_result`.
    pub fn page(object: &str, url: &str, data: Vec<Value>, has_more: bool) -> Self {
        Self::ok(json!({"object": object, "url": url, "has_more": has_more, "data": data}))
    }

    pub fn error(status: u16, kind: ErrorType, code: &str, message: impl Into<String>) -> Self {
        let error = json!({"type": kind.as_str(), "code": code, "message": message.into()});
        Self {
            status,
            body: json!({ "error": error }),
            replayed: false,
        }
    }

    /// Status 402 if the card was refused, or 400 for [`INVALID_PARAMETER`]. `payment` is the
    /// payment's current state.
    pub fn declined(code: &str, payment: Value) -> Self {
        let mut error = decline(code);
        error["payment_intent"] = payment;
        Self {
            status: if code == INVALID_PARAMETER { 400 } else { 402 },
            body: json!({ "error": error }),
            replayed: false,
        }
    }

    /// Status 404: the object does not exist.
    pub fn missing(object: &str, id: &str) -> Self {
        Self::error(
            404,
            ErrorType::InvalidRequest,
            "resource_missing",
            format!("No such {object}: '{id}'"),
        )
    }

    /// Status 400: the payment's state does not allow the operation.
    pub fn unexpected_state(verb: &str, status: &str) -> Self {
        Self::error(
            400,
            ErrorType::InvalidRequest,
            "payment_intent_unexpected_state",
            format!("You cannot {verb} this PaymentIntent because it has a status of {status}."),
        )
    }
}

/// Stripe's error object for a refused payment.
pub fn decline(code: &str) -> Value {
    if code == INVALID_PARAMETER {
        return json!({
            "type": ErrorType::InvalidRequest.as_str(),
            "code": code,
            "message": "The account is not eligible for a requested card feature.",
        });
    }
    let must_confirm = code == card::AUTHENTICATION_REQUIRED;
    json!({
        "type": "card_error",
        "code": if must_confirm { code } else { "card_declined" },
        "decline_code": code,
        "message": "Your card was declined.",
    })
}

impl IntoResponse for ApiResponse {
    fn into_response(self) -> Response {
        let status = StatusCode::from_u16(self.status).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR);
        let mut response = (status, Json(self.body)).into_response();
        if self.replayed {
            let yes = HeaderValue::from_static("true");
            response.headers_mut().insert(REPLAYED, yes);
        }
        response
    }
}
