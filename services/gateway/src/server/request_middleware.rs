//! The middleware of every request: authentication, limits, reading the body, the trace and the
//! deadline. If a handler panics, the response is 500.
//!
//! Invariants:
//! - While the platform has too much work, the least important requests ([`super::priority`]) are
//!   refused before anything is done for them.
//! - A request uses capacity only once its body has arrived, so that clients with slow networks do
//!   not block others. It uses none while it waits for an event ([`super::long_polls`]), or while
//!   the body of its response is sent.
//! - Every user has their own limits, and so has every address without a valid token.
//! - The caller is authenticated once, here, before anything is done for them. The trace of a ride
//!   is looked up only for a user with a valid token who is within their rate limit.
//! - Requests to sign in count for their address, whatever token they have.
//!
//! The access of the route ([`crate::rest::route`]) is checked after this.

use std::{
    borrow::Cow, collections::HashMap, net::IpAddr, panic::AssertUnwindSafe, sync::Arc,
    time::Duration,
};

use axum::{
    body::{Body, HttpBody as _},
    extract::{ConnectInfo, MatchedPath, Request, State},
    middleware::Next,
    response::{IntoResponse, Response},
};
use futures::FutureExt as _;
use hexcab_chassis::{
    Priority, deadline,
    load::{LoadLimit, LoadPermit},
};
use hexcab_telemetry::metrics::{Histogram, KeyValue};
use hexcab_types::TripId;
use http::{Extensions, HeaderMap, HeaderValue, Method, StatusCode};
use tokio::time::{Instant, timeout, timeout_at};
use tracing::{Instrument as _, Span};

use super::{
    cors, graceful_shutdown::PeerConnection, long_polls::is_long_poll, priority,
    run_to_end::run_to_end,
};
use crate::{
    api::{
        path_parameter::PathParameter,
        problem::{Problem, overloaded},
        spans,
        text::non_empty,
    },
    callers::{
        access::Access,
        api_keys,
        audit::Recording,
        auth::{self, Authentication, Login, User},
        browser,
        fleet_access::trip_of_fleet,
        limits::{ConcurrencyLimit, Permit, WAITING_FACTOR, forwarded_address, rate_limited},
        position_keys,
    },
    gateway::Gateway,
    peers::REPORT_DEADLINE,
    rest::{
        input::{ClientAddress, read_body},
        route::{RideStep, Route, Upload},
    },
};

/// Rate, errors and durations of all requests, by the OpenTelemetry conventions for HTTP.
static REQUESTS: Histogram = Histogram::new(
    "http.server.request.duration",
    "s",
    "time from the request to the start of the response, by route; includes rejected requests",
);

/// How long a client should wait after it sent a body too slowly or too many requests at once.
const RETRY: Duration = Duration::from_secs(1);

#[derive(Clone)]
pub struct MiddlewareState {
    gateway: Arc<Gateway>,
    load: Arc<LoadLimit>,
    users: Arc<ConcurrencyLimit<User>>,
    long_polls: Arc<ConcurrencyLimit<User>>,
    uploads: Arc<ConcurrencyLimit<User>>,
    routes: Arc<HashMap<(Method, &'static str), Declared>>,
}

/// What the middleware needs of the declaration of a route.
#[derive(Clone, Copy)]
struct Declared {
    access: Access,
    ride_step: Option<RideStep>,
    takes_upload: bool,
    deadline: Duration,
}

/// The ride that a request is a step of.
struct Ride {
    traceparent: String,
    /// None while the trip is requested.
    trip: Option<TripId>,
}

impl MiddlewareState {
    pub fn new(gateway: Arc<Gateway>, routes: &[Route]) -> Self {
        let config = &gateway.config.http;
        let load = gateway.load.clone();
        let per_user = config.max_per_user.max(1);
        let usual = Duration::from_millis(config.deadline_ms);
        let declared = routes.iter().map(|route| {
            let declared = Declared {
                access: route.access,
                ride_step: route.ride_step,
                takes_upload: route.takes_upload,
                deadline: if route.is_long_report {
                    usual.max(REPORT_DEADLINE)
                } else {
                    usual
                },
            };
            ((route.method.clone(), route.path), declared)
        });
        Self {
            gateway,
            load,
            users: ConcurrencyLimit::new(per_user),
            long_polls: ConcurrencyLimit::new(per_user.saturating_mul(WAITING_FACTOR)),
            uploads: ConcurrencyLimit::new(Upload::PER_USER_MAX),
            routes: Arc::new(declared.collect()),
        }
    }

    /// A request with HEAD is handled like one with GET.
    fn declared(&self, method: &Method, route: &str) -> Option<Declared> {
        let method = if method == Method::HEAD {
            Method::GET
        } else {
            method.clone()
        };
        self.routes.get(&(method, route)).copied()
    }

    /// Reserves capacity for one more request in progress.
    fn capacity(&self) -> Result<LoadPermit, Problem> {
        self.load.begin(Priority::current()).map_err(overloaded)
    }
}

/// Runs the middleware and the handler, and records the duration.
pub async fn run(State(state): State<MiddlewareState>, request: Request, next: Next) -> Response {
    let begun = Instant::now();
    let method = request.method().clone();
    let matched = request.extensions().get::<MatchedPath>().cloned();
    let route = matched.as_ref().map_or("", MatchedPath::as_str);
    let priority = priority::find(&method, route);
    let origins = &state.gateway.config.http.allowed_origins;
    // The request is consumed below, so its origin is read first.
    let origin = origins.allowed(request.headers());
    let mut response = if cors::is_preflight(&request) {
        let span = span(&request, route, None);
        let answer = span.in_scope(|| cors::preflight(origins, request.headers()).into_response());
        finish(&span, answer)
    } else if let Err(busy) = state.load.check(priority) {
        refuse(&span(&request, route, None), overloaded(busy))
    } else if method.is_safe() {
        // A read changes nothing, so it may end with its connection.
        let processed = Box::pin(process(&state, route, request, next));
        priority.scope(processed).await
    } else {
        let state = state.clone();
        let matched = matched.clone();
        let tasks = state.gateway.tasks.clone();
        let work = async move {
            let route = matched.as_ref().map_or("", MatchedPath::as_str);
            let processed = Box::pin(process(&state, route, request, next));
            priority.scope(processed).await
        };
        run_to_end(&tasks, work).await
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

async fn process(
    state: &MiddlewareState,
    route: &str,
    mut request: Request,
    next: Next,
) -> Response {
    PathParameter::decode(route, &mut request).await;
    let client = address(
        request.headers(),
        request.extensions(),
        state.gateway.config.http.proxies,
    );
    request.extensions_mut().insert(ClientAddress(client));
    let declared = state.declared(request.method(), route);
    let access = declared.map(|declared| declared.access);
    // An unknown route counts as one that needs a token, so the body of a stranger is not read.
    let needs_token = access.is_none_or(Access::needs_token);
    let gateway = &state.gateway;
    let Gateway { peers, limits, .. } = &**gateway;
    let authentication = match credentials(gateway, &request, route, needs_token) {
        Credentials::PositionKey(key) => {
            let found = gateway
                .position_keys
                .login(peers, limits, &key, client)
                .await;
            found.map(|(login, key)| {
                request.extensions_mut().insert(key);
                login
            })
        }
        Credentials::ApiKey(key) => gateway.api_keys.login(peers, limits, &key, client).await,
        Credentials::Browser(secret) => gateway.browsers.login(peers, limits, secret, client).await,
        Credentials::Checked(login) => login,
    };
    // On a public route the token is ignored, so that a sign-in counts for its address.
    let login = authentication.as_ref().ok().filter(|_| needs_token);
    let is_allowed = access.is_some_and(|access| access.check(&authentication).is_ok());
    let is_upload = is_allowed && declared.is_some_and(|declared| declared.takes_upload);
    let admitted = admit(state, &mut request, login, needs_token, is_upload).await;
    let usual = Duration::from_millis(gateway.config.http.deadline_ms);
    let time_limit = declared.map_or(usual, |declared| declared.deadline);
    // The deadline begins after the body has arrived. The body has its own limit, `http.body_ms`.
    let late = Instant::now() + time_limit;
    let step = declared.and_then(|declared| declared.ride_step);
    // The trace would reveal to others that the trip exists.
    let ride = match login.zip(step).filter(|_| admitted.is_ok() && is_allowed) {
        Some((login, step)) => {
            let ride = find_ride(gateway, step, &mut request, login);
            timeout_at(late, deadline::scope(time_limit, ride)).await
        }
        None => Ok(None),
    };
    let is_late = ride.is_err();
    // A span gets its parent when it begins, so it cannot exist before the ride is known.
    let span = span(&request, route, ride.ok().flatten().as_ref());
    if let Some(login) = login {
        span.record("hexcab.user", login.user.to_string());
    }
    let (_share, capacity) = match admitted {
        Ok(_) if is_late => return refuse(&span, deadline_exceeded()),
        Ok(permits) => permits,
        Err(problem) => return refuse(&span, problem),
    };
    let mut recording = Recording::new(login, &mut request, client, &span);
    request
        .extensions_mut()
        .insert(Authentication(authentication));
    if let Some(recording) = &mut recording {
        recording.begin(&gateway.audit).await;
        hexcab_chassis::crash::point("gateway.action.begun");
    }
    let handled = capacity.scope(handle(late, request, next));
    let response = handled.instrument(span.clone()).await;
    let response = finish(&span, response);
    if let Some(mut recording) = recording {
        hexcab_chassis::crash::point("gateway.action.done");
        recording.set_result(&response);
        recording.end(&gateway.audit).await;
    }
    response
}

/// The permits that a request holds until its response.
type Permits = (Option<Permit<User>>, LoadPermit);

/// Checks the rate limits, waits until the whole request has arrived, and reserves capacity. A
/// request without the token that it needs passes with its body unread; the handler refuses it.
async fn admit(
    state: &MiddlewareState,
    request: &mut Request,
    login: Option<&Login>,
    needs_token: bool,
    is_upload: bool,
) -> Result<Permits, Problem> {
    let limits = &state.gateway.limits;
    let config = &state.gateway.config.http;
    let body_time = Duration::from_millis(config.body_ms);
    let Some(login) = login else {
        let address = address(request.headers(), request.extensions(), config.proxies);
        limits.count_unauthenticated(address)?;
        if !needs_token {
            receive_body(request, config.max_body_bytes, body_time).await?;
        }
        return Ok((None, state.capacity()?));
    };
    limits.count(login.user)?;
    let shares = if is_long_poll(request.uri().path()) {
        &state.long_polls
    } else {
        &state.users
    };
    let Some(share) = shares.acquire(login.user) else {
        let detail = "this user has too many requests in progress; wait for their answers";
        return Err(rate_limited(detail, RETRY));
    };
    // The share of the user is taken before the body, and the common capacity after it. So a slow
    // client uses up only its own share.
    if is_upload {
        let Some(_upload) = state.uploads.acquire(login.user) else {
            let detail = "this user has too many uploads in progress; wait for their answers";
            return Err(rate_limited(detail, RETRY));
        };
        receive_body(request, Upload::MAX_BYTES, Upload::TIME_MAX).await?;
    } else {
        receive_body(request, config.max_body_bytes, body_time).await?;
    }
    Ok((Some(share), state.capacity()?))
}

/// Waits until the whole body has arrived.
async fn receive_body(
    request: &mut Request,
    max_bytes: usize,
    time: Duration,
) -> Result<(), Problem> {
    if !request.body().is_end_stream() {
        let body = std::mem::replace(request.body_mut(), Body::empty());
        let read = read_body(body, max_bytes);
        let read = timeout(time, read).await;
        *request.body_mut() = Body::from(read.map_err(|_| body_too_slow())??);
    }
    Ok(())
}

/// The address of the client: as the gateway of another cell stated it, as our outermost proxy saw
/// it, or else the peer address of the connection.
pub(super) fn address(headers: &HeaderMap, extensions: &Extensions, proxies: usize) -> IpAddr {
    if let Some(ClientAddress(known)) = extensions.get::<ClientAddress>() {
        return *known;
    }
    let connection = extensions.get::<ConnectInfo<PeerConnection>>();
    let direct = || {
        connection.map_or(IpAddr::from([0, 0, 0, 0]), |connection| {
            connection.0.address
        })
    };
    forwarded_address(headers, proxies).unwrap_or_else(direct)
}

/// How the caller authenticates.
enum Credentials {
    /// Identity knows this API key.
    ApiKey(String),
    /// Identity knows this position key.
    PositionKey(String),
    /// Identity knows this secret of a browser's cookie.
    Browser(String),
    /// The gateway has checked the token.
    Checked(Result<Login, Problem>),
}

/// What the caller has sent: an API key, a token, or else a cookie. Public routes ignore the
/// cookie, because browsers send it with every request.
fn credentials(
    gateway: &Gateway,
    request: &Request,
    route: &str,
    needs_token: bool,
) -> Credentials {
    let headers = request.headers();
    let of_websocket = || {
        let is_upgrade = is_upgrade(request);
        let subprotocol = || auth::subprotocol(headers).map(Cow::Borrowed);
        is_upgrade.then(|| subprotocol().or_else(|| auth::access_token(request.uri())))?
    };
    let token = match auth::bearer(headers) {
        Some(key) if api_keys::is_key(key) => return Credentials::ApiKey(key.to_owned()),
        Some(key) if position_keys::is_key(key) => return Credentials::PositionKey(key.to_owned()),
        Some(token) => Some(Cow::Borrowed(token)),
        None => of_websocket(),
    };
    if token.is_none()
        && let Some(key) = position_keys::in_path(route, request)
    {
        return Credentials::PositionKey(key);
    }
    if token.is_none() && needs_token {
        match browser::secret(request, &gateway.config.http.allowed_origins) {
            Some(Ok(secret)) => return Credentials::Browser(secret),
            Some(Err(problem)) => return Credentials::Checked(Err(problem)),
            None => {}
        }
    }
    Credentials::Checked(auth::login(&gateway.user_keys, token.as_deref()))
}

/// Only a WebSocket may send its token outside of the `Authorization` header, because browsers
/// cannot set that header for it.
fn is_upgrade(request: &Request) -> bool {
    request.headers().contains_key(http::header::UPGRADE)
}

/// None also for a trip that the caller may not see.
async fn find_ride(
    gateway: &Gateway,
    step: RideStep,
    request: &mut Request,
    login: &Login,
) -> Option<Ride> {
    match step {
        RideStep::Request(parse) => {
            let sent = std::mem::take(request.body_mut());
            let body = read_body(sent, gateway.config.http.max_body_bytes).await;
            let token = parse(body, request.extensions_mut())?;
            let verified = gateway.quote_verifier.verify(&token).await;
            request.extensions_mut().insert(verified.clone());
            Some(Ride {
                traceparent: verified.ok()?.trace_context()?,
                trip: None,
            })
        }
        RideStep::Command => {
            let trip = PathParameter::get(request.extensions())
                .ok()?
                .id()
                .ok()?
                .into();
            let peers = &gateway.peers;
            let traceparent = match &login.fleet {
                // The cache lets every operator see every trip, so it cannot answer for a fleet.
                Some(fleet) => {
                    non_empty(trip_of_fleet(peers, fleet, trip).await.ok()??.traceparent)
                }
                None => {
                    gateway
                        .trip_cache
                        .ride_context(peers, login.user, trip)
                        .await
                }
            }?;
            Some(Ride {
                traceparent,
                trip: Some(trip),
            })
        }
    }
}

fn span(request: &Request, route: &str, ride: Option<&Ride>) -> Span {
    let traceparent = request
        .headers()
        .get("traceparent")
        .and_then(|value| value.to_str().ok());
    spans::request(
        &spans::RequestInfo {
            method: request.method().as_str(),
            route,
            path: spans::path_without_secret(route, request.uri().path()),
            traceparent,
            trip: ride.and_then(|ride| ride.trip),
        },
        ride.map(|ride| ride.traceparent.as_str()),
    )
}

async fn handle(late: Instant, request: Request, next: Next) -> Response {
    let left = late.saturating_duration_since(Instant::now());
    // Without this, a panic would close the connection, and the client would get no response.
    let handled = AssertUnwindSafe(deadline::scope(left, next.run(request))).catch_unwind();
    match timeout_at(late, handled).await {
        Ok(Ok(response)) => response,
        Ok(Err(_)) => {
            tracing::error!("a request handler panicked");
            Problem::internal().into_response()
        }
        Err(_) => deadline_exceeded().into_response(),
    }
}

fn body_too_slow() -> Problem {
    let status = StatusCode::REQUEST_TIMEOUT;
    let detail = "the body did not arrive in time";
    Problem::new(status, "REQUEST_TIMEOUT", detail).retry_after(RETRY)
}

fn deadline_exceeded() -> Problem {
    let status = StatusCode::GATEWAY_TIMEOUT;
    let detail = "the request took too long; try again";
    Problem::new(status, "DEADLINE_EXCEEDED", detail)
}

/// Adds the `traceparent` to the response, and records the response in the span.
fn finish(span: &Span, mut response: Response) -> Response {
    span.record("http.response.status_code", response.status().as_u16());
    if let Some(problem) = response.extensions().get::<Problem>() {
        spans::record_error(span, Some(problem));
    }
    let traceparent = hexcab_telemetry::traceparent_of(span);
    if let Some(value) = traceparent.and_then(|text| HeaderValue::from_str(&text).ok()) {
        response.headers_mut().insert("traceparent", value);
    }
    response
}

pub(super) fn refuse(span: &Span, problem: Problem) -> Response {
    let response = span.in_scope(|| problem.into_response());
    finish(span, response)
}
