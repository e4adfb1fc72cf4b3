//! The middleware of every REST request: CORS, the admission that it shares with gRPC, and its
//! metric.

use axum::{
    extract::{MatchedPath, Request, State},
    middleware::Next,
    response::{IntoResponse as _, Response},
};
use futures::FutureExt as _;
use hexcab_telemetry::metrics::{Histogram, KeyValue};
use http::Method;
use tokio::time::Instant;

pub use super::admission::MiddlewareState;
use super::{
    admission::{finish, span},
    cors,
};
use crate::api::path_parameter::PathParameter;

/// Rate, errors and durations of all requests, by the OpenTelemetry conventions for HTTP.
static REQUESTS: Histogram = Histogram::new(
    "http.server.request.duration",
    "s",
    "time from the request to the start of the response, by route; includes rejected requests",
);

/// Runs the middleware and the handler, and records the duration.
pub async fn run(
    State(state): State<MiddlewareState>,
    mut request: Request,
    next: Next,
) -> Response {
    let begun = Instant::now();
    let method = request.method().clone();
    let matched = request.extensions().get::<MatchedPath>().cloned();
    let route = matched.as_ref().map_or("", MatchedPath::as_str);
    let origins = &state.gateway.config.http.allowed_origins;
    // The request is consumed below, so its origin is read first.
    let origin = origins.allowed(request.headers());
    let mut response = if cors::is_preflight(&request) {
        let span = span(&request, route, None);
        let answer = span.in_scope(|| cors::preflight(origins, request.headers()).into_response());
        finish(&span, answer)
    } else {
        PathParameter::decode(route, &mut request).await;
        let handler = Box::new(|request| next.run(request).boxed());
        state.serve(route.to_owned().into(), request, handler).await
    };
    cors::add_headers(origins, origin, &mut response);
    REQUESTS.record(
        begun.elapsed().as_secs_f64(),
        &[
            KeyValue::new("http.request.method", method_label(&method)),
            // The template and not the path, which would create a time series for every id.
            KeyValue::new("http.route", route.to_owned()),
            KeyValue::new(
                "http.response.status_code",
                i64::from(response.status().as_u16()),
            ),
        ],
    );
    response
}

/// The HTTP method as a metric label. All unknown methods share one label, so that clients cannot
/// create new time series.
fn method_label(method: &Method) -> &'static str {
    match *method {
        Method::GET => "GET",
        Method::POST => "POST",
        Method::PUT => "PUT",
        Method::PATCH => "PATCH",
        Method::DELETE => "DELETE",
        Method::HEAD => "HEAD",
        Method::OPTIONS => "OPTIONS",
        _ => "_OTHER",
    }
}
