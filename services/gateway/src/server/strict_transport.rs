//! Tells browsers to open this host only with HTTPS (RFC 6797), so that the first request of a
//! visit cannot be read or changed on its way.
//!
//! The gateway itself speaks HTTP, and a proxy in front of it HTTPS. That one says so in
//! `X-Forwarded-Proto`.

use axum::{extract::Request, middleware::Next, response::Response};
use http::{HeaderValue, header::STRICT_TRANSPORT_SECURITY};

use crate::api::scheme::came_through_https;

/// For a year after the last visit.
const ONLY_HTTPS: HeaderValue = HeaderValue::from_static("max-age=31536000");

/// Adds the header to the answers that a browser gets through HTTPS.
pub async fn run(request: Request, next: Next) -> Response {
    let is_https = came_through_https(request.headers());
    let mut response = next.run(request).await;
    if is_https {
        let headers = response.headers_mut();
        headers.insert(STRICT_TRANSPORT_SECURITY, ONLY_HTTPS);
    }
    response
}
