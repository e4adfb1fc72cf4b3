//! Authentication, and a server span for each request as a child of the caller's span.

use axum::{
    extract::{MatchedPath, Request, State},
    http::{HeaderValue, header::AUTHORIZATION},
    middleware::Next,
    response::{IntoResponse as _, Response},
};
use tracing::{Instrument as _, field::Empty};
use uuid::Uuid;

use super::Shared;
use crate::response::{ApiResponse, ErrorType};

/// Returns status 401 if the request does not have the secret key.
pub(super) async fn authenticate(State(sandbox): Shared, request: Request, next: Next) -> Response {
    let shown = request
        .headers()
        .get(AUTHORIZATION)
        .and_then(|value| value.to_str().ok());
    let token = shown
        .and_then(|value| value.strip_prefix("Bearer "))
        .unwrap_or_default();
    let same = subtle::ConstantTimeEq::ct_eq(token.as_bytes(), sandbox.api_key.expose().as_bytes());
    if sandbox.api_key.is_empty() || bool::from(same) {
        return next.run(request).await;
    }
    ApiResponse::error(
        401,
        ErrorType::InvalidRequest,
        "api_key_invalid",
        "Invalid API key provided.",
    )
    .into_response()
}

/// Creates a server span in the caller's trace, and adds the header `request-id` to the response.
pub(super) async fn trace(request: Request, next: Next) -> Response {
    let route = request
        .extensions()
        .get::<MatchedPath>()
        .map_or("", MatchedPath::as_str);
    let id = format!("req_{}", Uuid::now_v7().simple());
    let parent = request
        .headers()
        .get("traceparent")
        .and_then(|value| value.to_str().ok());
    let span = parent.map_or_else(tracing::Span::none, |parent| {
        let span = tracing::info_span!(
            "sandbox.request",
            otel.name = %format!("{} {route}", request.method()),
            otel.kind = "server",
            http.request.method = %request.method(),
            http.route = route,
            url.path = request.uri().path(),
            url.scheme = "http",
            http.response.status_code = Empty,
            hexcab.request.id = id,
        );
        hexcab_telemetry::set_parent(&span, parent);
        span
    });
    let mut response = next.run(request).instrument(span.clone()).await;
    span.record(
        "http.response.status_code",
        i64::from(response.status().as_u16()),
    );
    if let Ok(id) = HeaderValue::from_str(&id) {
        response.headers_mut().insert("request-id", id);
    }
    response
}
