//! The control endpoint of `hexcab up` on loopback. It serves the status, the metrics and the
//! traces, and injects faults for tests.
//!
//! - `GET /status`, `GET /metrics`, `GET /traces`, `GET /traces/{trace}`
//! - `GET /api/traces/{trace}`: the spans, as Jaeger returns them, for the gateway
//! - `POST /services/{name}/kill`, `/stop` (pause), `/continue`, `/away` (kill, and do not restart
//!   before `/back`) and `/restart`. A restart starts the new process before the old one ends, and
//!   answers when the new one is healthy. The name may also be a store: `postgres` or `kafka`. If
//!   the file of the program was replaced, the new process of a service runs the new file.
//! - `POST /links/{link}/refuse` (no connection), `/hold` (no data passes) and `/pass`, for example
//!   for `trip->postgres` or `services->collector`. This needs a city that was started for fault
//!   injection.
//! - `POST /clock/forward/{seconds}` sets the city's clock forward. It answers when all services
//!   and `city.json` have the new time. This needs a city that was started for fault injection.
//!
//! Invariant: requests with an `Origin` header are refused, so web pages cannot use the endpoint.
//! [`super::access`] decides which local users can use it.

use std::{net::SocketAddr, sync::Arc};

use anyhow::Context as _;
use axum::{
    Json, Router,
    extract::{Path, Request, State},
    http::{StatusCode, header::ORIGIN},
    middleware::{self, Next},
    response::{IntoResponse, Response},
    routing::{get, post},
};
use futures::future::join_all;
use hexcab_chassis::Tasks;
use hexcab_proxy::Mode;
use serde::{Deserialize, Serialize};
use serde_json::json;

use crate::{
    health,
    process::{Fault, resident_bytes},
    running::{Running, member::wait_until_member_healthy},
    services::replacement,
};

/// The response of `GET /status`.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct StatusView {
    pub city: String,
    /// The city's clock, in the format of `HEXCAB_CLOCK`.
    pub clock: String,
    /// The current time of that clock.
    pub now: String,
    /// The speed of the clock, in city seconds per real second.
    pub speed: f64,
    /// How long the city has been running, in seconds.
    pub up_s: u64,
    pub brokers: String,
    /// The resident memory of `hexcab up` in bytes.
    pub launcher_bytes: u64,
    /// The number of span batches that an external collector did not accept.
    pub spans_dropped: u64,
    /// The stores and the services, in the order in which they started.
    pub services: Vec<ServiceView>,
    /// What the operator should know although all processes may be healthy.
    pub notices: Vec<String>,
}

/// The status of a store or a service.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct ServiceView {
    pub name: String,
    /// The process id, if it runs.
    pub pid: Option<u32>,
    /// How often it was restarted after a crash.
    pub restarts: u32,
    /// Why it is not healthy, or `None` if it is.
    pub complaint: Option<String>,
    pub resident_bytes: u64,
    pub log: String,
}

/// Serves the endpoint on loopback.
///
/// # Errors
/// Fails when the port is in use.
pub(crate) async fn serve(port: u16, running: Arc<Running>, tasks: &Tasks) -> anyhow::Result<()> {
    let address = SocketAddr::from(([127, 0, 0, 1], port));
    let listener = tokio::net::TcpListener::bind(address)
        .await
        .with_context(|| format!("cannot listen on {address}"))?;
    let stop = tasks.shutdown();
    let router = running.access.guard(router(running.clone()));
    tasks.spawn("control", async move {
        axum::serve(hexcab_chassis::http_listener!(listener), router)
            .with_graceful_shutdown(stop.cancelled_owned())
            .await
            .context("cannot serve the control endpoint")
    });
    Ok(())
}

fn router(running: Arc<Running>) -> Router {
    Router::new()
        .route("/status", get(status))
        .route("/metrics", get(metrics))
        .route("/traces", get(traces))
        .route("/traces/{trace}", get(trace))
        .route("/api/traces/{trace}", get(spans))
        .route("/services/{name}/restart", post(restart))
        .route("/services/{name}/away", post(take_down))
        .route("/services/{name}/back", post(allow_restart))
        .route("/services/{name}/{fault}", post(inject_fault))
        .route("/links/{link}/{mode}", post(set_link_mode))
        .route("/clock/forward/{seconds}", post(set_clock_forward))
        .layer(middleware::from_fn(refuse_web_pages))
        .with_state(running)
}

async fn refuse_web_pages(request: Request, next: Next) -> Response {
    if request.headers().contains_key(ORIGIN) {
        return (
            StatusCode::FORBIDDEN,
            "web pages may not use the control endpoint",
        )
            .into_response();
    }
    next.run(request).await
}

async fn status(State(running): State<Arc<Running>>) -> Json<StatusView> {
    let services = running.members.iter().map(|member| async {
        let status = member.process.status();
        ServiceView {
            name: member.name.to_owned(),
            pid: status.pid,
            restarts: status.restarts,
            complaint: health::problem(&member.probe).await,
            resident_bytes: status.pid.map_or(0, resident_bytes),
            log: member.log.display().to_string(),
        }
    });
    let file = running.file.lock().clone();
    let clock = running.clock.lock().clock();
    Json(StatusView {
        city: file.city,
        clock: file.clock,
        now: clock.now().to_rfc3339(),
        speed: clock.speed(),
        up_s: running.started.elapsed().as_secs(),
        brokers: file.brokers,
        launcher_bytes: resident_bytes(std::process::id()),
        spans_dropped: running.receiver.dropped(),
        services: join_all(services).await,
        notices: running.notices(),
    })
}

async fn metrics(State(running): State<Arc<Running>>) -> impl IntoResponse {
    Json(running.receiver.metrics().all())
}

async fn traces(State(running): State<Arc<Running>>) -> impl IntoResponse {
    Json(running.receiver.trace_index().lock().summary())
}

async fn trace(State(running): State<Arc<Running>>, Path(id): Path<String>) -> Response {
    let view = running.receiver.trace_index().lock().trace(&id);
    view.map_or_else(
        || (StatusCode::NOT_FOUND, "no span of this trace was received").into_response(),
        |view| Json(view).into_response(),
    )
}

async fn spans(State(running): State<Arc<Running>>, Path(id): Path<String>) -> Response {
    let trace = running.receiver.spans().lock().jaeger(&id);
    trace.map_or_else(
        || {
            let errors = json!([{"code": 404, "msg": "trace not found"}]);
            let answer =
                json!({"data": null, "total": 0, "limit": 0, "offset": 0, "errors": errors});
            (StatusCode::NOT_FOUND, Json(answer)).into_response()
        },
        |trace| Json(trace).into_response(),
    )
}

async fn inject_fault(
    State(running): State<Arc<Running>>,
    Path((name, fault)): Path<(String, Fault)>,
) -> Response {
    let Some(member) = running.member(&name) else {
        return unknown(&name);
    };
    let pid = member.process.status().pid;
    let result = member.process.inject_fault(fault);
    Json(json!({ "service": name, "pid": pid, "fault": fault, "done": result })).into_response()
}

async fn take_down(State(running): State<Arc<Running>>, Path(name): Path<String>) -> Response {
    let Some(member) = running.member(&name) else {
        return unknown(&name);
    };
    member.process.take_down().await;
    Json(json!({ "service": name })).into_response()
}

async fn allow_restart(State(running): State<Arc<Running>>, Path(name): Path<String>) -> Response {
    let Some(member) = running.member(&name) else {
        return unknown(&name);
    };
    member.process.allow_restart();
    Json(json!({ "service": name })).into_response()
}

/// What a proxy does with the connections of one process to another.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
enum LinkMode {
    Refuse,
    Hold,
    Pass,
}

async fn set_link_mode(
    State(running): State<Arc<Running>>,
    Path((link, mode)): Path<(String, LinkMode)>,
) -> Response {
    let Some(proxy) = running.links.named(&link) else {
        let none = format!(
            "there is no connection {link:?} with a proxy; start the city for fault injection and name a connection such as trip->postgres"
        );
        return (StatusCode::NOT_FOUND, none).into_response();
    };
    proxy.set(match mode {
        LinkMode::Refuse => Mode::Refuse,
        LinkMode::Hold => Mode::HalfOpen,
        LinkMode::Pass => Mode::Pass,
    });
    Json(json!({ "link": link, "treatment": mode })).into_response()
}

async fn set_clock_forward(
    State(running): State<Arc<Running>>,
    Path(seconds): Path<u32>,
) -> Response {
    let set = running.set_clock_forward(seconds).await;
    respond(set.map(|clock| json!({ "clock": clock.to_string() })))
}

async fn restart(State(running): State<Arc<Running>>, Path(name): Path<String>) -> Response {
    let Some(member) = running.member(&name) else {
        return unknown(&name);
    };
    let service = running.services.iter().find(|child| child.name() == name);
    if let Some((service, program)) = service.zip(replacement()) {
        service.set_program(program);
    }
    member.process.restart().await;
    let healthy = wait_until_member_healthy(member).await;
    respond(healthy.map(|()| json!({ "service": name, "pid": member.process.status().pid })))
}

fn unknown(name: &str) -> Response {
    (
        StatusCode::NOT_FOUND,
        format!("there is no service or store {name:?}; `hexcab status` lists them"),
    )
        .into_response()
}

fn respond(result: anyhow::Result<serde_json::Value>) -> Response {
    match result {
        Ok(body) => Json(body).into_response(),
        Err(error) => (StatusCode::INTERNAL_SERVER_ERROR, format!("{error:#}")).into_response(),
    }
}
