//! The sandbox's HTTP API: Stripe's endpoints under `/v1`, faults and simulated events under
//! `/sandbox`, the pages for customers, and `/healthz`.
//!
//! - [`read`]: single objects and lists; [`control`]: faults and simulated events; [`layers`]:
//!   authentication and tracing
//!
//! Invariants:
//! - A second request with an idempotency key that is in use gets status 409.
//! - A request that has begun is completed, even if the caller disconnects.

use std::{collections::HashSet, sync::Arc};

use axum::{
    Extension, Router,
    body::Bytes,
    extract::{FromRequest, Path, Request, State, rejection::BytesRejection},
    http::StatusCode,
    middleware,
    routing::{delete, get, post},
};
use hexcab_chassis::{Clock, Secret, Tasks};
use hexcab_pg::PgError;
use parking_lot::Mutex;
use tokio::sync::{Notify, oneshot};

use super::{
    config::AccountConfig,
    faults::{ActiveFault, Faults, Kind},
    operation::{
        self, Metadata, Operation,
        fields::{self as field, invalid},
    },
    pages,
    response::{ApiResponse, ErrorType, INVALID_PARAMETER},
    store::{Action, KeyedRequest, Store},
};

mod control;
mod layers;
mod read;

/// The state that all request handlers share.
#[derive(Debug)]
pub struct Sandbox {
    pub store: Store,
    pub faults: Arc<Faults>,
    /// Real time.
    pub clock: Clock,
    /// The secret key that callers must send. If it is empty, all callers are accepted.
    pub api_key: Secret,
    /// The maximum simulated latency of a response in milliseconds.
    pub latency_ms: u64,
    /// The idempotency keys of requests in progress.
    pub in_flight: Mutex<HashSet<String>>,
    /// The requests in progress. They continue when their callers disconnect.
    pub tasks: Tasks,
    /// Notified after every change, so that webhooks are sent immediately.
    pub changed: Arc<Notify>,
}

pub(crate) type Shared = State<Arc<Sandbox>>;

pub fn router(sandbox: Arc<Sandbox>) -> Router {
    let api = Router::new()
        .route("/v1/payment_intents", post(create).get(read::payments))
        .route("/v1/payment_intents/search", get(read::search))
        .route("/v1/payment_intents/{id}", get(read::payment))
        .route(
            "/v1/payment_intents/{id}/increment_authorization",
            post(increment_authorization),
        )
        .route("/v1/payment_intents/{id}/confirm", post(confirm))
        .route("/v1/payment_intents/{id}/capture", post(capture))
        .route("/v1/payment_intents/{id}/cancel", post(cancel))
        .route("/v1/refunds", post(refund).get(read::refunds))
        .route("/v1/refunds/{id}", get(read::refund))
        .route("/v1/disputes", get(read::disputes))
        .route("/v1/disputes/{id}", get(read::dispute))
        .route("/v1/balance_transactions", get(read::balance_transactions))
        .route("/v1/customers", post(create_customer))
        .route("/v1/customers/{id}", delete(delete_customer))
        .route(
            "/v1/customers/{customer}/payment_methods/{id}",
            get(read::payment_method),
        )
        .route("/v1/payment_methods/{id}/detach", post(detach))
        .route("/v1/checkout/sessions", post(create_session))
        .route("/v1/checkout/sessions/{id}", get(read::session))
        .route("/v1/checkout/sessions/{id}/expire", post(expire_session))
        .route("/v1/events", get(read::events))
        .route("/v1/events/{id}", get(read::event))
        .route_layer(middleware::from_fn_with_state(
            sandbox.clone(),
            layers::authenticate,
        ))
        .route_layer(middleware::from_fn(layers::trace));
    api.merge(control::router())
        .merge(pages::router())
        .route("/healthz", get(health))
        .with_state(sandbox)
}

async fn create(
    Extension(account): Extension<AccountConfig>,
    request: ChangeRequest,
) -> ApiResponse {
    let mut operation = Operation::create(&request.fields);
    if let Ok(operation) = &mut operation
        && !operation::is_eligible(account, &request.fields)
    {
        // Stripe creates the payment before it checks the account, and keeps it.
        operation.refuse(INVALID_PARAMETER);
    }
    request.carry_out(operation).await
}

async fn confirm(Path(id): Path<String>, request: ChangeRequest) -> ApiResponse {
    let operation = Operation::confirm(id, &request.fields);
    request.carry_out(operation).await
}

async fn increment_authorization(Path(id): Path<String>, request: ChangeRequest) -> ApiResponse {
    let operation = Operation::increment_authorization(id, &request.fields);
    request.carry_out(operation).await
}

async fn capture(Path(id): Path<String>, request: ChangeRequest) -> ApiResponse {
    let operation = Operation::capture(id, &request.fields);
    request.carry_out(operation).await
}

async fn cancel(Path(id): Path<String>, request: ChangeRequest) -> ApiResponse {
    let operation = Operation::cancel(id, &request.fields);
    request.carry_out(Ok(operation)).await
}

async fn refund(request: ChangeRequest) -> ApiResponse {
    let operation = Operation::refund(&request.fields);
    request.carry_out(operation).await
}

async fn create_customer(request: ChangeRequest) -> ApiResponse {
    let operation = Operation::CreateCustomer(field::metadata(&request.fields));
    request.carry_out(Ok(operation)).await
}

async fn delete_customer(Path(id): Path<String>, request: ChangeRequest) -> ApiResponse {
    request.carry_out(Ok(Operation::DeleteCustomer(id))).await
}

async fn create_session(request: ChangeRequest) -> ApiResponse {
    let operation = Operation::create_session(&request.fields);
    request.carry_out(operation).await
}

async fn expire_session(Path(id): Path<String>, request: ChangeRequest) -> ApiResponse {
    request.carry_out(Ok(Operation::ExpireSession(id))).await
}

async fn detach(Path(id): Path<String>, request: ChangeRequest) -> ApiResponse {
    request.carry_out(Ok(Operation::Detach(id))).await
}

struct ChangeRequest {
    sandbox: Arc<Sandbox>,
    path: String,
    idempotency_key: Option<String>,
    fields: Vec<(String, String)>,
}

impl FromRequest<Arc<Sandbox>> for ChangeRequest {
    type Rejection = BytesRejection;

    async fn from_request(
        request: Request,
        sandbox: &Arc<Sandbox>,
    ) -> Result<Self, BytesRejection> {
        let path = request.uri().path().to_owned();
        let key = request
            .headers()
            .get("idempotency-key")
            .and_then(|key| key.to_str().ok())
            .map(ToOwned::to_owned);
        let body = Bytes::from_request(request, sandbox).await?;
        Ok(Self {
            sandbox: sandbox.clone(),
            path,
            idempotency_key: key,
            fields: fields(&body),
        })
    }
}

impl ChangeRequest {
    /// Carries out an operation once per idempotency key, with the fault that applies to it. The
    /// operation continues if the caller disconnects.
    async fn carry_out(self, operation: Result<Operation, ApiResponse>) -> ApiResponse {
        let operation = match operation {
            Ok(operation) => operation,
            Err(answer) => return answer,
        };
        let Self {
            sandbox,
            path,
            idempotency_key,
            fields,
        } = self;
        let Some(in_flight) = InFlight::enter(&sandbox, idempotency_key) else {
            let message =
                "There is currently another in-progress request using this Idempotency-Key.";
            return ApiResponse::error(
                409,
                ErrorType::Idempotency,
                "idempotency_key_in_use",
                message,
            );
        };
        let (done, answer) = oneshot::channel();
        let tasks = sandbox.tasks.clone();
        tasks.spawn("request", async move {
            let fingerprint = operation::fingerprint(&path, &fields);
            let answer = carry_out(&sandbox, in_flight, &fingerprint, operation).await;
            sandbox.changed.notify_one();
            // The caller may have disconnected.
            let _ = done.send(answer);
            Ok(())
        });
        answer.await.unwrap_or_else(|_| {
            ApiResponse::error(500, ErrorType::Api, "api_error", "Shutting down.")
        })
    }
}

async fn carry_out(
    sandbox: &Sandbox,
    in_flight: InFlight,
    fingerprint: &str,
    mut operation: Operation,
) -> ApiResponse {
    tokio::time::sleep(sandbox.faults.latency(sandbox.latency_ms)).await;
    let fault = match metadata(sandbox, &operation).await {
        Ok(metadata) => sandbox.faults.draw(operation.verb(), &metadata),
        Err(error) => return database_error(&error),
    };
    let fail = ApiResponse::error(500, ErrorType::Api, "fault", "A simulated error.");
    if let Some(error) = fault.as_ref().and_then(|fault| fault.rule.kind.error()) {
        return error;
    }
    match fault.as_ref().map(|fault| (fault.rule.kind, fault)) {
        Some((Kind::TimeoutBefore, fault)) => {
            drop(in_flight); // The request counts as lost on its way, so its key stays free.
            fault.wait().await;
            return fail;
        }
        Some((Kind::Slow, fault)) => fault.wait().await,
        Some((Kind::Decline, fault)) => operation.refuse(&fault.rule.code),
        Some((
            Kind::TimeoutAfter
            | Kind::Error500
            | Kind::Error401
            | Kind::Error403
            | Kind::Error424
            | Kind::Error429
            | Kind::Error500Kept
            | Kind::Error400Kept
            | Kind::WebhookDuplicate
            | Kind::WebhookReorder
            | Kind::WebhookWrongSignature
            | Kind::WebhookStale
            | Kind::WebhookLost,
            _,
        ))
        | None => {}
    }
    let kind = fault.as_ref().map(|fault| fault.rule.kind);
    let wrong = invalid("request", "rejected by a configured fault");
    let action = match kind {
        Some(Kind::Error500Kept) => Action::Fail(&fail),
        Some(Kind::Error400Kept) => Action::Fail(&wrong),
        _ => Action::Do(&operation),
    };
    let request = KeyedRequest {
        key: in_flight.key(),
        fingerprint,
        action,
    };
    let answer = sandbox.store.answer(request, sandbox.clock.now()).await;
    delay_response(fault.filter(|fault| fault.rule.kind == Kind::TimeoutAfter)).await;
    answer.unwrap_or_else(|error| database_error(&error))
}

/// Delays the response of an operation that was carried out.
async fn delay_response(fault: Option<ActiveFault>) {
    if let Some(fault) = fault {
        fault.wait().await;
    }
}

/// Returns the metadata of the payment that the operation changes.
async fn metadata(sandbox: &Sandbox, operation: &Operation) -> Result<Metadata, PgError> {
    if let Operation::Create(new) = operation {
        return Ok(new.metadata.clone());
    }
    let payment = match operation.payment() {
        Some(id) => sandbox.store.payment(id).await?,
        None => None,
    };
    Ok(payment
        .map(|payment| payment.metadata.0)
        .unwrap_or_default())
}

async fn health(State(sandbox): Shared) -> StatusCode {
    if sandbox.store.is_available().await {
        StatusCode::OK
    } else {
        StatusCode::SERVICE_UNAVAILABLE
    }
}

/// Status 500: the database request failed. Nothing was changed, or the result is unknown.
fn database_error(error: &PgError) -> ApiResponse {
    tracing::warn!(error = %error, "a database request of the sandbox failed");
    ApiResponse::error(
        500,
        ErrorType::Api,
        "api_error",
        "Something went wrong on our end.",
    )
}

pub(crate) fn fields(body: &[u8]) -> Vec<(String, String)> {
    form_urlencoded::parse(body).into_owned().collect()
}

/// Marks an idempotency key as in use until this value is dropped.
struct InFlight {
    sandbox: Arc<Sandbox>,
    key: Option<String>,
}

impl InFlight {
    fn enter(sandbox: &Arc<Sandbox>, key: Option<String>) -> Option<Self> {
        let free = key
            .as_ref()
            .is_none_or(|key| sandbox.in_flight.lock().insert(key.clone()));
        free.then(|| Self {
            sandbox: sandbox.clone(),
            key,
        })
    }

    fn key(&self) -> Option<&str> {
        self.key.as_deref()
    }
}

impl Drop for InFlight {
    fn drop(&mut self) {
        if let Some(key) = &self.key {
            self.sandbox.in_flight.lock().remove(key);
        }
    }
}
