//! The HTTP server: connections, and what happens to every request before its route gets it. Every
//! response has a `traceparent`, and every error is problem+json.
//!
//! - [`graceful_shutdown`]: accepts connections and ends them; `connection`: timeouts of silent
//!   ones
//! - `forwarding`: passes requests for other cells to their gateways
//! - [`request_middleware`]: passes a request to `admission`, which RPCs pass, too: `authentication`,
//!   limits, tracing and deadlines
//! - `priority`: which requests are refused first; `run_to_end`: completes requests whose client
//!   has left
//! - [`long_polls`]: which requests wait for an event
//! - [`cors`]: which web apps may call; `strict_transport`: HTTPS only
//! - `missing`: no 404 for pages that expect it

pub(crate) mod admission;
mod authentication;
mod connection;
pub mod cors;
mod forwarding;
pub mod graceful_shutdown;
pub mod long_polls;
mod missing;
mod priority;
pub mod request_middleware;
mod run_to_end;
mod strict_transport;

use std::sync::Arc;

use axum::{
    Json, Router,
    extract::State,
    middleware,
    response::{IntoResponse, Response},
    routing::get,
};
use http::StatusCode;
use serde_json::json;

use self::admission::MiddlewareState;
use crate::{
    api::problem::Problem,
    cells::other::CITIES_PATH,
    gateway::Gateway,
    rest::{Shared, route::Route},
    routes::{cell_cities, groups, web},
};

/// Also returns the admission of its routes, so that RPCs count for the same limits.
pub(crate) fn router(gateway: Arc<Gateway>) -> (Router, MiddlewareState) {
    let routes: Vec<Route> = groups()
        .into_iter()
        .flat_map(|(_, routes)| routes)
        .collect();
    let admission = MiddlewareState::new(gateway.clone(), &routes);
    // A layer runs after its router has chosen the route. So the layer that changes the path needs
    // a router of its own.
    let router = Router::new()
        .fallback_service(own_cell(gateway.clone(), routes, admission.clone()))
        .layer(middleware::from_fn_with_state(gateway, forwarding::run));
    (router, admission)
}

fn own_cell(gateway: Arc<Gateway>, routes: Vec<Route>, state: MiddlewareState) -> Router {
    let router = routes.into_iter().fold(Router::new(), |router, route| {
        route.add_to(router, &gateway)
    });
    router
        .method_not_allowed_fallback(wrong_method)
        .fallback(unknown_route)
        .layer(middleware::from_fn_with_state(
            state,
            request_middleware::run,
        ))
        .layer(middleware::from_fn(missing::run))
        .route("/healthz", get(healthz))
        .route("/readyz", get(readyz))
        .route(CITIES_PATH, get(cell_cities::own))
        .merge(web::router())
        .layer(middleware::from_fn_with_state(
            gateway.clone(),
            web::start_page::run,
        ))
        .layer(middleware::from_fn(strict_transport::run))
        .with_state(gateway)
}

async fn healthz() -> Response {
    Json(json!({"status": "ok"})).into_response()
}

async fn readyz(State(gateway): Shared) -> Response {
    let missing = gateway.readiness.missing();
    let is_serving = gateway.readiness.is_serving();
    let status = if is_serving {
        StatusCode::OK
    } else {
        StatusCode::SERVICE_UNAVAILABLE
    };
    (
        status,
        Json(json!({"ready": is_serving, "missing": missing})),
    )
        .into_response()
}

async fn unknown_route() -> Problem {
    Problem::new(
        StatusCode::NOT_FOUND,
        "ROUTE_NOT_FOUND",
        "there is no route for this path; /docs lists all",
    )
}

async fn wrong_method() -> Problem {
    Problem::new(
        StatusCode::METHOD_NOT_ALLOWED,
        "METHOD_NOT_ALLOWED",
        "this route does not support the method of the request",
    )
}
