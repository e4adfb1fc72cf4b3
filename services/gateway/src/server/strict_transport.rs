//! Tells browsers to open this host only with HTTPS (RFC 6797), so that the first request of a
//! visit cannot be read or changed on its way.
//!
//! The gateway itself speaks HTTP, and a proxy in front of it HTTPS. That one says so in
//! `X-Forwarded-Proto`.

use axum::{extract::Request, middleware::Next, response::Response};
use http::{HeaderMap, HeaderValue, header::STRICT_TRANSPORT_SECURITY};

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

/// Several proxies write a list, which begins with the protocol of the browser.
pub fn came_through_https(headers: &HeaderMap) -> bool {
    let protocol = headers.get("x-forwarded-proto");
    protocol
        .and_then(|protocol| protocol.to_str().ok()?.split(',').next())
        .is_some_and(|protocol| protocol.trim().eq_ignore_ascii_case("https"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_protocol_is_that_of_the_browser() {
        for (value, expected) in [
            ("https", true),
            ("HTTPS, http", true),
            ("http, https", false),
            ("http", false),
            ("", false),
        ] {
            let mut headers = HeaderMap::new();
            headers.insert("x-forwarded-proto", HeaderValue::from_static(value));
            assert_eq!(came_through_https(&headers), expected, "{value}");
        }
        assert!(!came_through_https(&HeaderMap::new()));
    }
}
