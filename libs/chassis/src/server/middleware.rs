//! The middleware for all gRPC calls: authentication, load limit, deadline and tracing.
//!
//! Order: service token (unless the service is for apps, [`super::callers`]) → load limit →
//! deadline → span → handler. A panic in the handler becomes INTERNAL. An error without `ErrorInfo`
//! gets one here, so that callers can rely on it. Every call is measured with its status code and
//! duration. Health checks and reflection bypass all of this. Public services that admit their calls
//! by themselves get neither load limit nor span.

use std::{
    collections::{BTreeMap, BTreeSet},
    convert::Infallible,
    future::Future,
    panic::AssertUnwindSafe,
    pin::Pin,
    sync::Arc,
    task::{Context, Poll},
    time::{Duration, Instant},
};

use futures::FutureExt as _;
use hexcab_telemetry::metrics::{self, Histogram, KeyValue};
use http::{Request, Response};
use tonic::{
    Code, Status,
    body::Body,
    transport::server::{TcpConnectInfo, TlsConnectInfo},
};
use tower::{Layer, Service};
use tracing::{Instrument as _, Span, field::Empty};

use crate::{
    Priority, ServerConfig,
    credentials::{KnownCallers, Refusal},
    deadline,
    load::LoadLimit,
    status,
};

/// Rate, errors and duration of all calls, named by the semantic conventions of OpenTelemetry.
static CALLS: Histogram = Histogram::new(
    "rpc.server.call.duration",
    "s",
    "duration of gRPC calls, including rejected ones, until the response starts",
);

/// A read without a trace is a poll. Traces of polls would evict those of rides.
const READING_VERBS: [&str; 7] = ["Count", "Find", "Get", "List", "Sample", "Search", "Watch"];

#[derive(Clone)]
pub struct MiddlewareLayer(Arc<CallPolicy>);

struct CallPolicy {
    domain: String,
    /// `None` if everybody may call.
    callers: Option<KnownCallers>,
    requires_tls: bool,
    load: Arc<LoadLimit>,
    quiet: BTreeSet<&'static str>,
    /// The services that need no service token.
    open: BTreeSet<String>,
    /// The services that admit their calls by themselves, with their time limits.
    self_admitting: BTreeMap<&'static str, Duration>,
}

impl MiddlewareLayer {
    pub fn new(
        service: &str,
        config: &ServerConfig,
        quiet: Vec<&'static str>,
        open: BTreeSet<String>,
        self_admitting: BTreeMap<&'static str, Duration>,
    ) -> anyhow::Result<Self> {
        Ok(Self(Arc::new(CallPolicy {
            domain: format!("{service}.hexcab"),
            callers: KnownCallers::new(
                config.caller_hashes.as_deref(),
                config.service_token.as_ref(),
            )?,
            requires_tls: config.has_tls() && !config.accepts_clear_text,
            load: LoadLimit::new(
                "grpc",
                config.max_concurrent_calls,
                Duration::from_millis(config.expected_ms),
            ),
            quiet: quiet.into_iter().collect(),
            open,
            self_admitting,
        })))
    }
}

impl<S> Layer<S> for MiddlewareLayer {
    type Service = Middleware<S>;
    fn layer(&self, inner: S) -> Middleware<S> {
        Middleware {
            policy: self.0.clone(),
            inner,
        }
    }
}

#[derive(Clone)]
pub struct Middleware<S> {
    policy: Arc<CallPolicy>,
    inner: S,
}

impl<S> Service<Request<Body>> for Middleware<S>
where
    S: Service<Request<Body>, Response = Response<Body>, Error = Infallible>
        + Clone
        + Send
        + 'static,
    S::Future: Send + 'static,
{
    type Response = Response<Body>;
    type Error = Infallible;
    type Future = Pin<Box<dyn Future<Output = Result<Response<Body>, Infallible>> + Send>>;

    fn poll_ready(&mut self, cx: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        self.inner.poll_ready(cx)
    }

    fn call(&mut self, request: Request<Body>) -> Self::Future {
        // `poll_ready` has reserved room in this instance and not in a clone, so this one is taken.
        let spare = self.inner.clone();
        let inner = std::mem::replace(&mut self.inner, spare);
        if request.uri().path().starts_with("/grpc.") {
            let mut inner = inner;
            return Box::pin(async move { inner.call(request).await });
        }
        let policy = self.policy.clone();
        Box::pin(async move {
            let begun = Instant::now();
            // Before the load limit, so that strangers cannot use it up.
            if let Err(refused) = policy.check_caller(&request) {
                count(None, refused.code(), begun.elapsed());
                return Ok(refused.into_http());
            }
            if !metrics::are_exported() {
                return Ok(policy.pass(inner, request).await);
            }
            let method = Some(method_of(&request).to_owned());
            let response = policy.pass(inner, request).await;
            count(method, code_of(&response), begun.elapsed());
            Ok(response)
        })
    }
}

impl CallPolicy {
    async fn pass<S>(&self, inner: S, mut request: Request<Body>) -> Response<Body>
    where
        S: Service<Request<Body>, Response = Response<Body>, Error = Infallible>,
    {
        let time_left = request
            .headers()
            .get("grpc-timeout")
            .and_then(|value| deadline::parse_grpc_timeout(value.to_str().ok()?));
        if let Some(&limit) = self.self_admitting.get(service_of(&request)) {
            let uri = request.uri().clone();
            request.extensions_mut().insert(uri);
            let left = time_left.map_or(limit, |left| left.min(limit));
            let response = self.within_deadline(Some(left), inner, request).await;
            if is_message_too_long(&response) {
                let message = "the message is longer than the limit, http.max_body_bytes";
                return status::error(
                    Code::InvalidArgument,
                    "BODY_TOO_LARGE",
                    &self.domain,
                    message,
                )
                .into_http();
            }
            return self.with_error_info(response);
        }
        let priority = self.priority(&request);
        let permit = match self.load.begin(priority) {
            Ok(permit) => permit,
            Err(busy) => {
                let message = "this service is very busy; retry later";
                let full =
                    status::error(Code::ResourceExhausted, "OVERLOADED", &self.domain, message);
                return status::with_retry(&full, busy.retry_after).into_http();
            }
        };
        let span = self.span(&request);
        let handled = permit.scope(self.within_deadline(time_left, inner, request));
        let response = priority.scope(handled).instrument(span.clone()).await;
        let response = self.with_error_info(response);
        let code = code_of(&response);
        span.record("rpc.status_code", code_name(code));
        span.record("rpc.response.status_code", code_name(code));
        if is_server_error(code) {
            span.record("otel.status_code", "ERROR");
            span.record("error.type", code_name(code));
        }
        response
    }

    fn is_for_apps(&self, request: &Request<Body>) -> bool {
        self.open.contains(service_of(request))
    }

    /// The priority of a call. Apps cannot choose theirs: their calls are sessions of drivers.
    fn priority(&self, request: &Request<Body>) -> Priority {
        if self.is_for_apps(request) {
            Priority::Ride
        } else {
            Priority::read(request.headers())
        }
    }

    fn check_caller(&self, request: &Request<Body>) -> Result<(), Status> {
        if self.requires_tls
            && request
                .extensions()
                .get::<TlsConnectInfo<TcpConnectInfo>>()
                .is_none()
        {
            let message = "this service requires TLS; call it at an https:// address";
            return Err(status::error(
                Code::Unauthenticated,
                "TLS_REQUIRED",
                &self.domain,
                message,
            ));
        }
        let Some(callers) = self.callers.as_ref().filter(|_| !self.is_for_apps(request)) else {
            return Ok(());
        };
        let token = request
            .headers()
            .get(http::header::AUTHORIZATION)
            .and_then(|value| value.to_str().ok()?.strip_prefix("Bearer "))
            .unwrap_or_default();
        let rpc = method_of(request);
        callers.check(token, rpc).map_err(|refusal| match refusal {
            Refusal::UnknownToken => {
                let message =
                    "the service token is missing or wrong; send it as `authorization: Bearer …`";
                status::error(
                    Code::Unauthenticated,
                    "SERVICE_TOKEN_WRONG",
                    &self.domain,
                    message,
                )
            }
            Refusal::NotAllowed { caller } => {
                tracing::warn!(caller, rpc, "refused a call that the service may not make");
                let message = format!("proto/calls.toml does not let {caller} call this RPC");
                status::error(
                    Code::PermissionDenied,
                    "CALL_NOT_ALLOWED",
                    &self.domain,
                    message,
                )
            }
        })
    }

    /// Creates a server span in the caller's trace. Without a trace it starts a new one, unless the
    /// method only reads or is quiet. A call of an app starts its own trace, too, with a link: otherwise
    /// apps could add spans to the trace of any ride.
    fn span(&self, request: &Request<Body>) -> Span {
        let path = method_of(request);
        let traceparent = request
            .headers()
            .get("traceparent")
            .and_then(|value| value.to_str().ok());
        let method = path.rsplit('/').next().unwrap_or_default();
        if traceparent.is_none()
            && (self.quiet.contains(method)
                || READING_VERBS.iter().any(|verb| method.starts_with(verb)))
        {
            return Span::none();
        }
        let span = tracing::info_span!(
            parent: None,
            "rpc.server",
            otel.name = path,
            otel.kind = "server",
            otel.status_code = Empty,
            rpc.system.name = "grpc",
            rpc.method = path,
            rpc.status_code = Empty,
            // The deprecated name, which dashboards may still use.
            rpc.response.status_code = Empty,
            error.type = Empty,
        );
        match traceparent {
            Some(client) if self.is_for_apps(request) => hexcab_telemetry::add_link(&span, client),
            Some(parent) => hexcab_telemetry::set_parent(&span, parent),
            None => {}
        }
        span
    }

    async fn within_deadline<S>(
        &self,
        left: Option<Duration>,
        inner: S,
        request: Request<Body>,
    ) -> Response<Body>
    where
        S: Service<Request<Body>, Response = Response<Body>, Error = Infallible>,
    {
        let Some(left) = left else {
            return self.catch_panic(inner, request).await;
        };
        // The timeout cancels the handler, and the scope passes the deadline on to its own calls.
        let handled = deadline::scope(left, self.catch_panic(inner, request));
        match tokio::time::timeout(left, handled).await {
            Ok(response) => response,
            Err(_) => {
                let message = format!("no response within the deadline of {left:?}");
                status::error(
                    Code::DeadlineExceeded,
                    "DEADLINE_EXCEEDED",
                    &self.domain,
                    message,
                )
                .into_http()
            }
        }
    }

    async fn catch_panic<S>(&self, mut inner: S, request: Request<Body>) -> Response<Body>
    where
        S: Service<Request<Body>, Response = Response<Body>, Error = Infallible>,
    {
        match AssertUnwindSafe(inner.call(request)).catch_unwind().await {
            Ok(Ok(response)) => response,
            Ok(Err(never)) => match never {},
            Err(_) => {
                tracing::error!("a gRPC handler panicked");
                status::internal(&self.domain).into_http()
            }
        }
    }

    fn with_error_info(&self, response: Response<Body>) -> Response<Body> {
        let Some(found) = Status::from_header_map(response.headers()) else {
            return response;
        };
        if found.code() == Code::Ok || !found.details().is_empty() {
            return response;
        }
        let reason = code_name(found.code());
        let message = match (found.code(), found.message()) {
            (Code::Unimplemented, "") => "this port has no such RPC; reflection lists its services",
            (_, message) => message,
        };
        status::error(found.code(), reason, &self.domain, message).into_http()
    }
}

/// The method name, such as `hexcab.trip.v1.TripService/OfferTrip`.
fn method_of(request: &Request<Body>) -> &str {
    request.uri().path().trim_start_matches('/')
}

/// tonic has one code for a plain message and another for a compressed one, both without details.
fn is_message_too_long(response: &Response<Body>) -> bool {
    Status::from_header_map(response.headers()).is_some_and(|status| {
        status.details().is_empty()
            && matches!(status.code(), Code::OutOfRange | Code::ResourceExhausted)
    })
}

fn service_of(request: &Request<Body>) -> &str {
    method_of(request).split('/').next().unwrap_or_default()
}

/// Measures a call. `method` is none for a caller without the service token.
fn count(method: Option<String>, code: Code, took: Duration) {
    CALLS.record(
        took.as_secs_f64(),
        &[
            KeyValue::new("rpc.system.name", "grpc"),
            KeyValue::new("rpc.method", metric_name(method, code)),
            KeyValue::new("rpc.status_code", code_name(code)),
            KeyValue::new("rpc.response.status_code", code_name(code)),
        ],
    );
}

/// The method in the metrics. Strangers choose its name, as everybody does for an unknown method.
/// All of these share one series.
fn metric_name(method: Option<String>, code: Code) -> String {
    let known = method.filter(|_| code != Code::Unimplemented);
    known.unwrap_or_else(|| "_OTHER".to_owned())
}

/// The status code of the response headers. A stream that fails later counts as OK here.
fn code_of(response: &Response<Body>) -> Code {
    Status::from_header_map(response.headers()).map_or(Code::Ok, |status| status.code())
}

/// Whether the cause of the code is the server, by the semantic conventions of OpenTelemetry for
/// gRPC.
fn is_server_error(code: Code) -> bool {
    matches!(
        code,
        Code::Unknown
            | Code::DeadlineExceeded
            | Code::Unimplemented
            | Code::Internal
            | Code::Unavailable
            | Code::DataLoss
    )
}

/// The code's name as written in the gRPC specification.
pub fn code_name(code: Code) -> &'static str {
    match code {
        Code::Ok => "OK",
        Code::Cancelled => "CANCELLED",
        Code::Unknown => "UNKNOWN",
        Code::InvalidArgument => "INVALID_ARGUMENT",
        Code::DeadlineExceeded => "DEADLINE_EXCEEDED",
        Code::NotFound => "NOT_FOUND",
        Code::AlreadyExists => "ALREADY_EXISTS",
        Code::PermissionDenied => "PERMISSION_DENIED",
        Code::ResourceExhausted => "RESOURCE_EXHAUSTED",
        Code::FailedPrecondition => "FAILED_PRECONDITION",
        Code::Aborted => "ABORTED",
        Code::OutOfRange => "OUT_OF_RANGE",
        Code::Unimplemented => "UNIMPLEMENTED",
        Code::Internal => "INTERNAL",
        Code::Unavailable => "UNAVAILABLE",
        Code::DataLoss => "DATA_LOSS",
        Code::Unauthenticated => "UNAUTHENTICATED",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn strangers_cannot_add_names_to_the_metrics() {
        let known = || Some("hexcab.trip.v1.TripService/GetTrip".to_owned());
        assert_eq!(Some(metric_name(known(), Code::NotFound)), known());
        assert_eq!(metric_name(known(), Code::Unimplemented), "_OTHER");
        assert_eq!(metric_name(None, Code::Unauthenticated), "_OTHER");
    }

    #[tokio::test]
    async fn a_call_above_the_limit_is_refused_with_the_time_to_wait() {
        let config = ServerConfig {
            max_concurrent_calls: 1,
            ..ServerConfig::default()
        };
        let layer = MiddlewareLayer::new(
            "test",
            &config,
            Vec::new(),
            BTreeSet::new(),
            BTreeMap::new(),
        )
        .unwrap();
        let mut server = layer.layer(tower::service_fn(async |_: Request<Body>| {
            std::future::pending::<Result<Response<Body>, Infallible>>().await
        }));
        let request = || {
            let request = Request::builder().uri("/hexcab.trip.v1.TripService/GetTrip");
            request.body(Body::empty()).unwrap()
        };
        let mut first = server.call(request());
        assert!(futures::poll!(&mut first).is_pending());

        let refused = server.call(request()).await.unwrap();
        let status = Status::from_header_map(refused.headers()).unwrap();
        assert_eq!(status.code(), Code::ResourceExhausted);
        assert_eq!(status::reason(&status).as_deref(), Some("OVERLOADED"));
        assert!(status::retry_after(&status).is_some());
    }

    #[tokio::test]
    async fn a_call_that_waits_leaves_room_for_others() {
        let config = ServerConfig {
            max_concurrent_calls: 1,
            ..ServerConfig::default()
        };
        let layer = MiddlewareLayer::new(
            "test",
            &config,
            Vec::new(),
            BTreeSet::new(),
            BTreeMap::new(),
        )
        .unwrap();
        let mut server = layer.layer(tower::service_fn(async |_: Request<Body>| {
            let response = std::future::pending::<Result<Response<Body>, Infallible>>();
            crate::load::waiting(response).await.unwrap()
        }));
        let mut calls = [(); 3].map(|()| server.call(Request::new(Body::empty())));
        for call in &mut calls {
            assert!(futures::poll!(call).is_pending());
        }
    }
}
