//! Records what operators and API keys do, in the audit log of the identity service.
//!
//! Each request that changes something is recorded before it is carried out, and again with its
//! result. If the gateway stops in between, the result stays unknown.
//!
//! An action that moves money is refused unless it is recorded. Dispatching and SOS must go on
//! while identity is away, so other requests wait for the audit log for [`WAIT_MAX`] at most. The
//! action is then written to this process's log, and recorded when identity is back.

use std::{collections::VecDeque, net::IpAddr, sync::Arc, time::Duration};

use axum::extract::{FromRequestParts, Request};
use hexcab_chassis::Clock;
use hexcab_proto::{
    convert::to_timestamp,
    identity::v1::{Action, RecordActionRequest},
};
use hexcab_types::ApiKeyId;
use http::{Extensions, Method, StatusCode, request::Parts};
use parking_lot::Mutex;
use tokio_util::sync::CancellationToken;
use tracing::Span;
use uuid::Uuid;

use super::{
    auth::{Login, User},
    request_ids::{idempotency_key, sent_key},
};
use crate::{
    api::{operation::Describe, path_parameter::PathParameter, problem::Problem, text::FreeText},
    call,
    peers::Peers,
};

/// The longest time that a request waits for the audit log, before and after its action.
const WAIT_MAX: Duration = Duration::from_secs(1);
/// How long an action that moves money waits for its record, so that a busy identity refuses none.
const MONEY_WAIT_MAX: Duration = Duration::from_secs(5);
/// Pause between two attempts to record what could not be recorded at once.
const RETRY_INTERVAL: Duration = Duration::from_secs(1);
/// Maximum number of actions that wait. Further ones are only in this process's log.
const WAITING_MAX: usize = 10_000;
/// The routes on which a caller without a token can become an operator.
const OPERATOR_ROUTES: &str = "/v1/operator/";

/// Where browsers come back from the provider of the single sign-on. They open it as a page, so
/// this GET signs in.
pub const SINGLE_SIGN_ON_CALLBACK: &str = "/v1/operator/sign-in/single-sign-on/callback";
/// These routes only read. They are a `POST`, so that the text of a search gets into no address, or
/// because their request does not fit into one.
const READING_POSTS: [&str; 4] = [
    "/v1/operator/rules/preview",
    "/v1/operator/trip-search",
    "/v1/operator/trip-totals",
    "/v1/places/search",
];

pub struct AuditLog {
    peers: Arc<Peers>,
    /// Actions that could not be recorded yet.
    waiting: Mutex<VecDeque<RecordActionRequest>>,
}

/// What only the handler knows about its action. The handler gets it as an argument.
#[derive(Debug, Clone, Default)]
pub struct ActionDetails(Arc<Mutex<Details>>);

#[derive(Debug, Default)]
struct Details {
    actor: String,
    object: String,
    note: String,
}

impl ActionDetails {
    /// Names the operator who has signed in.
    pub fn set_actor(&self, name: &str) {
        name.clone_into(&mut self.0.lock().actor);
    }

    /// Names the object that the path does not name, such as a new one.
    pub fn set_object(&self, name: impl Into<String>) {
        self.0.lock().object = name.into();
    }

    pub(crate) fn set_agreed_price(&self, price: hexcab_types::Money) {
        self.set_note(&format!("agreed price: {price}"));
    }

    /// Stores why the operator does it, in their words.
    pub fn set_note(&self, note: &str) {
        note.clone_into(&mut self.0.lock().note);
    }
}

impl Describe for ActionDetails {}

impl<S: Sync> FromRequestParts<S> for ActionDetails {
    type Rejection = Problem;
    async fn from_request_parts(parts: &mut Parts, _: &S) -> Result<Self, Problem> {
        Ok(parts.extensions.get().cloned().unwrap_or_default())
    }
}

/// An action that is being carried out.
pub struct Recording {
    id: Uuid,
    action: Action,
    details: ActionDetails,
    /// Whether the audit log was available when the action began.
    is_available: bool,
}

impl Recording {
    /// Describes the action of a request. Returns none for a request that changes nothing, and for
    /// riders and drivers.
    pub fn new(
        route: &str,
        login: Option<&Login>,
        request: &mut Request,
        address: IpAddr,
        span: &Span,
    ) -> Option<Self> {
        let reads = [Method::GET, Method::HEAD, Method::OPTIONS].contains(request.method());
        if (reads && route != SINGLE_SIGN_ON_CALLBACK) || READING_POSTS.contains(&route) {
            return None;
        }
        let actor = match login {
            Some(login) => actor(login)?,
            None if route.starts_with(OPERATOR_ROUTES) => String::new(),
            None => return None,
        };
        // Handlers refuse or ignore an invalid key.
        let key = idempotency_key(request.headers())
            .ok()
            .and(sent_key(request.headers()));
        let traceparent = hexcab_telemetry::traceparent_of(span);
        let trace_id = traceparent.as_deref().and_then(hexcab_telemetry::trace_id);
        let action = Action {
            actor,
            method: format!("{} {route}", request.method()),
            object: object(route, request.extensions()).unwrap_or_default(),
            idempotency_key: FreeText::from(key.unwrap_or_default()).into(),
            trace_id: trace_id.unwrap_or_default().to_owned(),
            address: address.to_string(),
            // The machine's time, also in a city whose clock is simulated.
            create_time: Some(to_timestamp(Clock::system().now())),
            ..Action::default()
        };
        let details = ActionDetails::default();
        request.extensions_mut().insert(details.clone());
        Some(Self {
            id: Uuid::now_v7(),
            action,
            details,
            is_available: true,
        })
    }

    /// Records the action before it is carried out. A caller without a token is not recorded until
    /// they have signed in.
    ///
    /// # Errors
    /// 503 DEPENDENCY_UNAVAILABLE if the action moves money and could not be recorded.
    pub async fn begin(&mut self, log: &AuditLog, moves_money: bool) -> Result<(), Problem> {
        if self.action.actor.is_empty() {
            return Ok(());
        }
        let wait = if moves_money {
            MONEY_WAIT_MAX
        } else {
            WAIT_MAX
        };
        self.is_available = log.record(&self.request(), wait).await;
        if self.is_available || !moves_money {
            return Ok(());
        }
        let detail = "the audit log is not available, and money moves only with an entry in it; nothing was changed, so retry when the identity service is back";
        let problem = Problem::new(
            StatusCode::SERVICE_UNAVAILABLE,
            "DEPENDENCY_UNAVAILABLE",
            detail,
        );
        Err(problem.retry_after(RETRY_INTERVAL))
    }

    pub fn set_result(&mut self, response: &axum::response::Response) {
        self.action.http_status = i32::from(response.status().as_u16());
        let problem = response.extensions().get::<Problem>();
        self.action.reason = problem.map_or_else(String::new, |problem| problem.reason.clone());
        let details = self.details.0.lock();
        for (given, field) in [
            (&details.actor, &mut self.action.actor),
            (&details.object, &mut self.action.object),
            (&details.note, &mut self.action.note),
        ] {
            if !given.is_empty() {
                given.clone_into(field);
            }
        }
    }

    /// Records the result, now or later.
    pub async fn end(self, log: &AuditLog) {
        if self.action.actor.is_empty() {
            return;
        }
        let request = self.request();
        // If the audit log was away a moment ago, the request does not wait again.
        if !(self.is_available && log.record(&request, WAIT_MAX).await) {
            log.record_later(request);
        }
    }

    fn request(&self) -> RecordActionRequest {
        RecordActionRequest {
            // The same id before and after the action, so that the result completes the first
            // record.
            request_id: self.id.to_string(),
            action: Some(self.action.clone()),
        }
    }
}

/// The resource name of an operator or an API key.
fn actor(login: &Login) -> Option<String> {
    match (login.user, login.scopes) {
        (User::Operator(key), Some(_)) => Some(ApiKeyId::from(key.uuid()).name()),
        (User::Operator(operator), None) => Some(operator.name()),
        (User::Rider(_) | User::Driver(_), _) => None,
    }
}

/// The resource name of the object in a path: `trips/…` for `/v1/operator/trips/{id}/end`.
fn object(route: &str, extensions: &Extensions) -> Option<String> {
    let (before, _) = route.split_once("/{id}")?;
    let collection = before.rsplit('/').next()?;
    let id = PathParameter::get(extensions).ok()?.id().ok()?;
    Some(format!("{collection}/{id}"))
}

impl AuditLog {
    pub fn new(peers: Arc<Peers>) -> Self {
        Self {
            peers,
            waiting: Mutex::default(),
        }
    }

    /// Records an action. Returns false if this has to be done later.
    async fn record(&self, request: &RecordActionRequest, wait: Duration) -> bool {
        let Ok(peers) = self.peers.identity() else {
            // Identity has the audit log. Without it, the action is written to the log of this
            // process.
            log(request, "an operator acts");
            return true;
        };
        let call = call!(peers.audit, record_action(request.clone()));
        let recorded = tokio::time::timeout(wait, call).await;
        matches!(recorded, Ok(Ok(_)))
    }

    pub async fn record_waiting(
        self: Arc<Self>,
        shutdown: CancellationToken,
    ) -> anyhow::Result<()> {
        loop {
            let pause = tokio::time::sleep(RETRY_INTERVAL);
            // At shutdown, the waiting actions get one more attempt.
            let is_last = shutdown.run_until_cancelled(pause).await.is_none();
            while let Some(request) = self.first() {
                if !self.record(&request, WAIT_MAX).await {
                    break;
                }
                // Removed only after it is recorded. Only this task removes, so the first one is
                // still the same.
                self.waiting.lock().pop_front();
            }
            if is_last {
                return Ok(());
            }
        }
    }

    fn first(&self) -> Option<RecordActionRequest> {
        self.waiting.lock().front().cloned()
    }

    fn record_later(&self, request: RecordActionRequest) {
        log(
            &request,
            "the audit log is not available; this action is added to it later",
        );
        let mut waiting = self.waiting.lock();
        if waiting.len() < WAITING_MAX {
            waiting.push_back(request);
        }
    }
}

fn log(request: &RecordActionRequest, message: &'static str) {
    let action = request.action.clone().unwrap_or_default();
    tracing::warn!(
        action = request.request_id,
        actor = action.actor,
        method = action.method,
        object = action.object,
        address = action.address,
        status = action.http_status,
        reason = action.reason,
        "{message}"
    );
}
