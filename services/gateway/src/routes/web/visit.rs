//! Tells a page what it cannot find out by itself: whether the browser has a cookie, and whether
//! this is a test city.
//!
//! Invariant: the gateway passes on no code and no token of a test city. It only names the city's
//! sign-in server, which listens on loopback. So a proxy or tunnel in front of the gateway gives
//! nobody access to them.

use std::net::SocketAddr;

use axum::{
    Json,
    extract::{Request, State},
    response::{IntoResponse as _, Response},
};
use http::{HeaderMap, Uri, header::CACHE_CONTROL};
use serde::Serialize;

use crate::{callers::browser, gateway::Gateway, rest::Shared};

#[derive(Serialize)]
struct Visit {
    /// Without a cookie, a page shows its sign-in at once, and the browser logs no 401.
    has_cookie: bool,
    /// The URL of the sign-in server of a test city.
    test_city: Option<String>,
}

/// `GET /visit.json`
pub async fn visit(State(gateway): Shared, request: Request) -> Response {
    let visit = Visit {
        has_cookie: browser::secret(&request, &gateway.config.http.allowed_origins).is_some(),
        test_city: test_city(&gateway, request.headers(), request.uri()),
    };
    ([(CACHE_CONTROL, "no-store")], Json(visit)).into_response()
}

/// The URL of the sign-in server, if this is a test city on the browser's own computer.
pub fn test_city(gateway: &Gateway, headers: &HeaderMap, uri: &Uri) -> Option<String> {
    sign_in_server(gateway).filter(|_| browser::calls_own_computer(headers, uri))
}

/// The URL of the sign-in server, if this is a test city.
pub fn sign_in_server(gateway: &Gateway) -> Option<String> {
    let address: SocketAddr = gateway.config.web.test_city?;
    address
        .ip()
        .is_loopback()
        .then(|| format!("http://{address}"))
}
