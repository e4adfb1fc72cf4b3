//! Admits a request of either transport: authentication, limits, reading the body, the trace, the
//! audit log and the deadline. If a handler panics, the response is 500.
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
    extract::{ConnectInfo, Request},
    response::{IntoResponse, Response},
};
use futures::{FutureExt as _, future::BoxFuture};
use hexcab_chassis::{
    Priority, deadline,
    load::{LoadLimit, LoadPermit},
};
use hexcab_types::TripId;
use http::{Extensions, HeaderMap, HeaderValue, Method, StatusCode};
use tokio::time::{Instant, timeout, timeout_at};
use tracing::{Instrument as _, Span};

use super::{
    authentication::authenticate, graceful_shutdown::PeerConnection, long_polls::is_long_poll,
    priority, run_to_end::run_to_end,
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
        audit::Recording,
        auth::{Authentication, Login, User},
        fleet_access::trip_of_fleet,
        limits::{ConcurrencyLimit, Permit, WAITING_FACTOR, forwarded_address, rate_limited},
    },
    gateway::Gateway,
    peers::REPORT_DEADLINE,
    rest::{
        input::{ClientAddress, read_body},
        route::{Gate, RideStep, Route, Upload},
    },
};

/// How long a client should wait after it sent a body too slowly or too many requests at once.
const RETRY: Duration = Duration::from_secs(1);

/// Apps call these routes every few seconds. Their traces would evict those of rides.
const POLLS: [&str; 3] = [
    "/v1/driver/current",
    "/v1/driver/pings",
    "/v1/operator/alerts",
];

/// What runs after the admission.
pub(crate) type Handler = Box<dyn FnOnce(Request) -> BoxFuture<'static, Response> + Send>;

/// An extension of a request that came over gRPC, and so has no body.
#[derive(Clone)]
pub(crate) struct Rpc {
    /// Such as `hexcab.gateway.v1.RiderAppService/GetTrip`.
    pub(crate) name: &'static str,
    pub(crate) quote_token: Option<String>,
}

/// Clones share their limits.
#[derive(Clone)]
pub struct MiddlewareState {
    pub(crate) gateway: Arc<Gateway>,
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
    gate: Gate,
    ride_step: Option<RideStep>,
    takes_upload: bool,
    moves_money: bool,
    deadline: Duration,
}

/// The ride that a request is a step of.
pub(super) struct Ride {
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
                gate: route.gate(),
                ride_step: route.ride_step,
                takes_upload: route.takes_upload,
                moves_money: route.moves_money,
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

    pub(crate) async fn serve(
        &self,
        route: Cow<'static, str>,
        request: Request,
        handler: Handler,
    ) -> Response {
        let priority = priority::find(request.method(), &route);
        if let Err(busy) = self.load.check(priority) {
            return refuse(&span(&request, &route, None), overloaded(busy));
        }
        if request.method().is_safe() {
            // A read changes nothing, so it may end with its connection.
            return priority
                .scope(Box::pin(process(self, &route, request, handler)))
                .await;
        }
        let state = self.clone();
        let work = async move {
            priority
                .scope(Box::pin(process(&state, &route, request, handler)))
                .await
        };
        run_to_end(&self.gateway.tasks, work).await
    }

    pub(crate) fn gate(&self, method: &Method, route: &str) -> Option<Gate> {
        self.declared(method, route).map(|declared| declared.gate)
    }

    /// Counts an open stream like a long poll.
    pub(crate) fn admit_stream(&self, user: User) -> Result<Permit<User>, Problem> {
        self.long_polls
            .acquire(user)
            .ok_or_else(|| rate_limited("this user has too many open streams; close one", RETRY))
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

async fn process(
    state: &MiddlewareState,
    route: &str,
    mut request: Request,
    handler: Handler,
) -> Response {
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
    let authentication = authenticate(gateway, &mut request, route, needs_token, client).await;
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
    let mut recording = Recording::new(route, login, &mut request, client, &span);
    request
        .extensions_mut()
        .insert(Authentication(authentication));
    let mut begun = Ok(());
    if let Some(recording) = &mut recording {
        let moves_money = is_allowed && declared.is_some_and(|declared| declared.moves_money);
        begun = recording.begin(&gateway.audit, moves_money).await;
        hexcab_chassis::crash::point("gateway.action.begun");
    }
    let response = match begun {
        Ok(()) => {
            let handled = capacity.scope(handle(late, request, handler));
            handled.instrument(span.clone()).await
        }
        Err(problem) => span.in_scope(|| problem.into_response()),
    };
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

/// None also for a trip that the caller may not see.
async fn find_ride(
    gateway: &Gateway,
    step: RideStep,
    request: &mut Request,
    login: &Login,
) -> Option<Ride> {
    match step {
        RideStep::Request(parse) => {
            let token = if let Some(rpc) = request.extensions_mut().get_mut::<Rpc>() {
                rpc.quote_token.take()?
            } else {
                let sent = std::mem::take(request.body_mut());
                let body = read_body(sent, gateway.config.http.max_body_bytes).await;
                parse(body, request.extensions_mut())?
            };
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

pub(super) fn span(request: &Request, route: &str, ride: Option<&Ride>) -> Span {
    let traceparent = request
        .headers()
        .get("traceparent")
        .and_then(|value| value.to_str().ok());
    let info = spans::RequestInfo {
        method: request.method().as_str(),
        route,
        path: spans::path_without_secret(route, request.uri().path()),
        traceparent,
        trip: ride.and_then(|ride| ride.trip),
    };
    let unsampled = (POLLS.contains(&route) && !traceparent.is_some_and(spans::is_sampled))
        .then(spans::unsampled_context);
    let parent = ride
        .map(|ride| ride.traceparent.as_str())
        .or(unsampled.as_deref());
    match request.extensions().get::<Rpc>() {
        Some(rpc) => spans::rpc(rpc.name, &info, parent),
        None => spans::request(&info, parent),
    }
}

async fn handle(late: Instant, request: Request, handler: Handler) -> Response {
    let left = late.saturating_duration_since(Instant::now());
    // Without this, a panic would close the connection, and the client would get no response.
    let handled = AssertUnwindSafe(deadline::scope(left, handler(request))).catch_unwind();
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
pub(super) fn finish(span: &Span, mut response: Response) -> Response {
    spans::record_response(span, response.status(), response.extensions().get());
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
