//! Handles the prefix `/cells/NAME` before the routes. For this gateway's cell it is removed. A
//! request for another cell is passed to a gateway of that cell, which authenticates and limits it.
//!
//! Invariants:
//! - A request is passed on at most once, so a wrong directory causes no loop.
//! - Only a gateway with the key can state the address of a client.
//! - `Host` and `Origin` stay as they are, so cookies and their checks work as without forwarding.

mod tunnel;

use std::{sync::Arc, time::Duration};

use axum::{
    body::HttpBody as _,
    extract::{Request, State},
    middleware::Next,
    response::Response,
};
use http::{
    HeaderMap, HeaderValue, StatusCode, Uri,
    header::{CONNECTION, EXPECT, HOST, TE, TRANSFER_ENCODING, UPGRADE},
};

use super::{
    admission::{address, refuse},
    cors,
    long_polls::is_long_poll,
};
use crate::{
    api::{problem::Problem, spans},
    callers::browser,
    cells::{PREFIX, other::KEY_HEADER},
    config::HttpConfig,
    gateway::Gateway,
    rest::{Shared, input::ClientAddress, route::Upload},
};

/// The address of the client, as the first gateway found it.
const CLIENT_HEADER: &str = "x-hexcab-client";
/// What the span of a refused request has in place of its path, which can contain a secret.
const ROUTE: &str = "/cells/{cell}";

pub async fn run(State(gateway): Shared, mut request: Request, next: Next) -> Response {
    let Some((cell, rest)) = split(request.uri()) else {
        return next.run(request).await;
    };
    if gateway.cells.is_own(&cell) {
        *request.uri_mut() = rest;
        if let Some(client) = stated_client(&gateway, request.headers()) {
            request.extensions_mut().insert(client);
        }
        return next.run(request).await;
    }
    let origins = &gateway.config.http.allowed_origins;
    let origin = origins.allowed(request.headers());
    let method = request.method().clone();
    let traceparent = request.headers().get("traceparent").cloned();
    let forwarded = Box::pin(forward(&gateway, &cell, request)).await;
    forwarded.unwrap_or_else(|problem| {
        let info = spans::RequestInfo {
            method: method.as_str(),
            route: ROUTE,
            path: ROUTE,
            traceparent: traceparent.as_ref().and_then(|value| value.to_str().ok()),
            trip: None,
        };
        let mut response = refuse(&spans::request(&info, None), problem);
        cors::add_headers(origins, origin, &mut response);
        response
    })
}

/// The name of the cell in the prefix, and the address without the prefix.
fn split(uri: &Uri) -> Option<(String, Uri)> {
    let cell = uri.path().strip_prefix(PREFIX)?.split_once('/')?.0;
    let whole = uri.path_and_query()?.as_str();
    let mut parts = uri.clone().into_parts();
    parts.path_and_query = Some(whole.get(PREFIX.len() + cell.len()..)?.parse().ok()?);
    Some((cell.to_owned(), Uri::from_parts(parts).ok()?))
}

fn stated_client(gateway: &Gateway, headers: &HeaderMap) -> Option<ClientAddress> {
    let client = headers.get(CLIENT_HEADER)?.to_str().ok()?.parse().ok()?;
    let is_trusted = gateway.cells.is_from_gateway(headers);
    is_trusted.then_some(ClientAddress(client))
}

async fn forward(
    gateway: &Arc<Gateway>,
    name: &str,
    mut request: Request,
) -> Result<Response, Problem> {
    let cell = gateway.cells.other(name).ok_or_else(|| {
        let detail = "there is no cell with this name; GET /v1/cities has the cell of each city";
        Problem::new(StatusCode::NOT_FOUND, "CELL_UNKNOWN", detail)
    })?;
    if request.headers().contains_key(KEY_HEADER) {
        return Err(cell.unavailable());
    }
    let config = &gateway.config.http;
    let client = address(request.headers(), request.extensions(), config.proxies);
    let _permits = if is_waiting(config, &request) {
        cell.admit_waiting(client)?
    } else {
        cell.admit(client)?
    };

    let app = is_websocket(request.headers()).then(|| hyper::upgrade::on(&mut request));
    // HTTP/2 has the host in the address, which is replaced.
    let host = browser::host(request.headers(), request.uri()).map(HeaderValue::from_str);
    let headers = request.headers_mut();
    if let Some(Ok(host)) = host {
        headers.insert(HOST, host);
    }
    if app.is_none() {
        remove_connection_headers(headers);
    }
    let stated = HeaderValue::try_from(client.to_string());
    headers.insert(CLIENT_HEADER, stated.map_err(|_| Problem::internal())?);

    let limit = time_limit(config, &request);
    let sent = tokio::time::timeout(limit, cell.send(request)).await;
    let mut response = sent.map_err(|_| cell.unavailable())?.map_err(|error| {
        tracing::debug!(cell = name, %error, "cannot pass a request to its cell");
        cell.unavailable()
    })?;
    match app {
        Some(app) if response.status() == StatusCode::SWITCHING_PROTOCOLS => {
            let other = hyper::upgrade::on(&mut response);
            let idle = gateway.config.session.idle();
            let session = tunnel::run(app, other, idle, gateway.tasks.shutdown());
            gateway.tasks.spawn("forwarded-session", session);
        }
        Some(_) | None => remove_connection_headers(response.headers_mut()),
    }
    Ok(response)
}

fn is_websocket(headers: &HeaderMap) -> bool {
    let protocol = headers.get(UPGRADE);
    protocol.is_some_and(|protocol| protocol.as_bytes().eq_ignore_ascii_case(b"websocket"))
}

/// Removes the headers that describe one connection and not the message (RFC 9110, 7.6.1).
fn remove_connection_headers(headers: &mut HeaderMap) {
    for name in [CONNECTION, EXPECT, TE, TRANSFER_ENCODING, UPGRADE] {
        headers.remove(name);
    }
}

/// Whether the request spends its time waiting for an event or for its own body.
fn is_waiting(config: &HttpConfig, request: &Request) -> bool {
    is_upload(config, request)
        || split(request.uri()).is_some_and(|(_, rest)| is_long_poll(rest.path()))
}

fn is_upload(config: &HttpConfig, request: &Request) -> bool {
    let size = request.body().size_hint().upper();
    size.is_none_or(|bytes| bytes > config.max_body_bytes as u64)
}

/// The time that the other gateway may need to receive and to handle a request.
fn time_limit(config: &HttpConfig, request: &Request) -> Duration {
    let body = if is_upload(config, request) {
        Upload::TIME_MAX
    } else {
        Duration::from_millis(config.body_ms)
    };
    body + Duration::from_millis(config.deadline_ms)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_polls_and_uploads_count_as_waiting() {
        let config = HttpConfig::default();
        for (uri, body_bytes, expected) in [
            ("/cells/west/v1/operator/alerts?after=1", 0, true),
            ("/cells/west/v1/driver/photos", 1 << 20, true),
            ("/cells/west/v1/quotes", 100, false),
        ] {
            let body = axum::body::Body::from(vec![0_u8; body_bytes]);
            let request = http::Request::builder().uri(uri).body(body).unwrap();
            assert_eq!(is_waiting(&config, &request), expected, "{uri}");
        }
    }

    #[test]
    fn the_prefix_names_the_cell() {
        for (uri, expected) in [
            ("/cells/west/v1/trips?a=/b", Some("west /v1/trips?a=/b")),
            ("/cells/west/", Some("west /")),
            ("https://host/cells/west/f/x", Some("west https://host/f/x")),
            ("/cells/west?next=/v1", None),
            ("/v1/cells/west/trips", None),
        ] {
            let found = split(&Uri::from_static(uri)).map(|(cell, rest)| format!("{cell} {rest}"));
            assert_eq!(found.as_deref(), expected, "{uri}");
        }
    }
}
