//! The gRPC service `hexcab.payment.v1.ReconciliationService`: starts comparisons, lists mismatches
//! and resolves them.

use std::time::Duration;

use hexcab_chassis::{Tasks, deadline, load, status};
use hexcab_proto::{
    convert::{self, FieldError},
    payment::v1::{
        self as proto, AdoptRefundRequest, AdoptRefundResponse, GetReconciliationRequest,
        GetReconciliationResponse, ListMismatchesRequest, ListMismatchesResponse, MismatchKind,
        MismatchState, ReconciliationState, ResolveMismatchRequest, ResolveMismatchResponse,
        RunReconciliationRequest, RunReconciliationResponse,
        reconciliation_service_server::ReconciliationService,
    },
};
use hexcab_types::{IntentId, OperatorId, Page};
use tonic::{Code, Request, Response, Status};
use uuid::Uuid;

use super::{
    Mismatch, Reconciler, Run, RunStart,
    adopt::AdoptError,
    finding::Kind,
    mismatches::{ResolveError, ResolveRequest, name},
};
use crate::{database::StoreError, wire::status::DOMAIN};

/// Maximum length of a reason in characters.
const REASON_MAX: usize = 500;
/// How often a request checks whether its comparison has finished.
const POLL_INTERVAL: Duration = Duration::from_millis(50);
/// How long a request without a deadline waits for the comparison.
const DEFAULT_WAIT: Duration = Duration::from_secs(30);
/// How long before the deadline the response is sent.
const RESPONSE_MARGIN: Duration = Duration::from_millis(250);

/// The implementation of the gRPC service.
#[derive(Clone)]
pub struct Reconciliations {
    reconciler: Reconciler,
    tasks: Tasks,
}

impl Reconciliations {
    /// Creates the service. Comparisons run in `tasks`, so they continue after the request ends.
    pub const fn new(reconciler: Reconciler, tasks: Tasks) -> Self {
        Self { reconciler, tasks }
    }

    async fn wait_for_end(&self, run: Run) -> Result<Run, Status> {
        let wait = deadline::remaining()
            .unwrap_or(DEFAULT_WAIT)
            .saturating_sub(RESPONSE_MARGIN);
        let until = tokio::time::Instant::now() + wait;
        let mut run = run;
        while run.ended_at.is_none() && tokio::time::Instant::now() < until {
            tokio::time::sleep(POLL_INTERVAL).await;
            let now = self.reconciler.runs().get(run.id).await;
            run = now.map_err(|error| error.status(DOMAIN))?.unwrap_or(run);
        }
        Ok(run)
    }
}

#[tonic::async_trait]
impl ReconciliationService for Reconciliations {
    async fn run_reconciliation(
        &self,
        request: Request<RunReconciliationRequest>,
    ) -> Result<Response<RunReconciliationResponse>, Status> {
        let id = request_id(&request.into_inner().request_id)?;
        let begun = self.reconciler.runs().begin(id).await;
        let run = match begun.map_err(|error| error.status(DOMAIN))? {
            RunStart::Existing(run) => run,
            RunStart::AnotherRuns => return Err(already_running()),
            RunStart::Started(run) => {
                let reconciler = self.reconciler.clone();
                let begun = run.clone();
                self.tasks.spawn("reconciliation", async move {
                    if let Err(error) = reconciler.carry_out(&begun).await {
                        tracing::warn!(%error, "the result of a comparison could not be stored");
                    }
                    Ok(())
                });
                run
            }
        };
        let ended = load::waiting(self.wait_for_end(run.clone())).await;
        // Without room to wait, the response has the running comparison, as at the deadline.
        let reconciliation = Some(ended.unwrap_or(Ok(run))?.into());
        Ok(Response::new(RunReconciliationResponse { reconciliation }))
    }

    async fn get_reconciliation(
        &self,
        request: Request<GetReconciliationRequest>,
    ) -> Result<Response<GetReconciliationResponse>, Status> {
        let requested = request.into_inner().name;
        let id = id_of(&requested, "reconciliations", "name")?;
        let run = self
            .reconciler
            .runs()
            .get(id)
            .await
            .map_err(|error| error.status(DOMAIN))?
            .ok_or_else(|| {
                let message = format!("reconciliation {requested} does not exist");
                status::error(Code::NotFound, "RECONCILIATION_NOT_FOUND", DOMAIN, message)
            })?;
        Ok(Response::new(GetReconciliationResponse {
            reconciliation: Some(run.into()),
        }))
    }

    async fn list_mismatches(
        &self,
        request: Request<ListMismatchesRequest>,
    ) -> Result<Response<ListMismatchesResponse>, Status> {
        let (states, page) = parse(&request.into_inner())?;
        let (mismatches, next) = self.reconciler.mismatches().list(&states, page).await?;
        Ok(Response::new(ListMismatchesResponse {
            mismatches: mismatches.into_iter().map(proto::Mismatch::from).collect(),
            next_page_token: next.map(|next| next.to_string()).unwrap_or_default(),
        }))
    }

    async fn resolve_mismatch(
        &self,
        request: Request<ResolveMismatchRequest>,
    ) -> Result<Response<ResolveMismatchResponse>, Status> {
        let resolve = resolve_request(&request.into_inner())?;
        let resolved = self.reconciler.mismatches().resolve(&resolve).await?;
        self.reconciler.update_metrics().await;
        Ok(Response::new(ResolveMismatchResponse {
            mismatch: Some(resolved.into()),
        }))
    }

    async fn adopt_refund(
        &self,
        request: Request<AdoptRefundRequest>,
    ) -> Result<Response<AdoptRefundResponse>, Status> {
        let request = request.into_inner();
        let resolve = resolve_request(&ResolveMismatchRequest {
            name: request.name,
            request_id: request.request_id,
            operator: request.operator,
            reason: request.reason,
        })?;
        let resolved = self.reconciler.adopt(&resolve, request.clawback).await?;
        self.reconciler.update_metrics().await;
        Ok(Response::new(AdoptRefundResponse {
            mismatch: Some(resolved.into()),
        }))
    }
}

fn already_running() -> Status {
    status::error(
        Code::FailedPrecondition,
        "RECONCILIATION_RUNNING",
        DOMAIN,
        "another comparison is already running; try again later",
    )
}

impl From<ResolveError> for Status {
    fn from(error: ResolveError) -> Self {
        let message = error.to_string();
        let (code, reason) = match error {
            ResolveError::Store(error) => return StoreError::into(error),
            ResolveError::NotFound => (Code::NotFound, "MISMATCH_NOT_FOUND"),
            ResolveError::Resolved => (Code::FailedPrecondition, "MISMATCH_RESOLVED"),
            ResolveError::RequestIdReused => (Code::InvalidArgument, "REQUEST_ID_REUSED"),
        };
        status::error(code, reason, DOMAIN, message)
    }
}

impl From<AdoptError> for Status {
    fn from(error: AdoptError) -> Self {
        let message = error.to_string();
        let (code, reason) = match error {
            AdoptError::Refused(error) => return error.into(),
            AdoptError::Resolve(error) => return error.into(),
            AdoptError::NotARefund => (Code::FailedPrecondition, "NOT_A_REFUND"),
            AdoptError::NotSucceeded => (Code::FailedPrecondition, "REFUND_NOT_SUCCEEDED"),
            AdoptError::Processor(_) => (Code::Unavailable, "PROCESSOR_UNAVAILABLE"),
        };
        status::error(code, reason, DOMAIN, message)
    }
}

fn resolve_request(request: &ResolveMismatchRequest) -> Result<ResolveRequest, FieldError> {
    let reason = request.reason.trim();
    if reason.is_empty() || reason.chars().count() > REASON_MAX {
        let problem = format!("must have 1 to {REASON_MAX} characters");
        return Err(FieldError::new("reason", problem));
    }
    Ok(ResolveRequest {
        id: id_of(&request.name, "mismatches", "name")?,
        request: request_id(&request.request_id)?,
        operator: convert::name::<OperatorId>(&request.operator, "operator")?,
        reason: reason.to_owned(),
    })
}

fn request_id(text: &str) -> Result<Uuid, FieldError> {
    let id = Uuid::parse_str(text).ok().filter(|id| !id.is_nil());
    id.ok_or_else(|| FieldError::new("request_id", "must be a UUID"))
}

fn id_of(text: &str, collection: &str, field: &'static str) -> Result<Uuid, FieldError> {
    let id = text
        .strip_prefix(collection)
        .and_then(|rest| rest.strip_prefix('/'))
        .and_then(|id| Uuid::parse_str(id).ok());
    id.ok_or_else(|| FieldError::new(field, format!("must be {collection}/{{uuid}}")))
}

fn parse(request: &ListMismatchesRequest) -> Result<(Vec<&'static str>, Page), FieldError> {
    let states = request
        .states
        .iter()
        .map(|state| convert::enum_text::<MismatchState>(*state, "states"))
        .collect::<Result<_, _>>();
    let page = convert::page(request.page_size, &request.page_token)?;
    Ok((states?, page))
}

impl From<Kind> for MismatchKind {
    fn from(kind: Kind) -> Self {
        match kind {
            Kind::MissingThere => Self::MissingThere,
            Kind::MissingHere => Self::MissingHere,
            Kind::AmountDiffers => Self::AmountDiffers,
            Kind::StateDiffers => Self::StateDiffers,
            Kind::LedgerDiffers => Self::LedgerDiffers,
            Kind::StuckUnknown => Self::StuckUnknown,
            Kind::StuckHold => Self::StuckHold,
            Kind::RefundReturned => Self::RefundReturned,
            Kind::ChargebackUnanswered => Self::ChargebackUnanswered,
        }
    }
}

impl From<Mismatch> for proto::Mismatch {
    fn from(mismatch: Mismatch) -> Self {
        let state = match mismatch.resolution {
            None => MismatchState::Open,
            Some(_) => MismatchState::Resolved,
        };
        let at = |resolution: &super::mismatches::Resolution| convert::to_timestamp(resolution.at);
        let resolution = mismatch.resolution.as_ref();
        Self {
            name: name(mismatch.id),
            kind: MismatchKind::from(mismatch.kind).into(),
            state: state.into(),
            subject: mismatch.subject.name(),
            intent: mismatch.intent.map(IntentId::name).unwrap_or_default(),
            ours: mismatch.ours,
            theirs: mismatch.theirs,
            find_time: Some(convert::to_timestamp(mismatch.found_at)),
            seen_time: Some(convert::to_timestamp(mismatch.seen_at)),
            times_seen: mismatch.times_seen,
            resolve_time: resolution.map(at),
            operator: resolution
                .and_then(|resolution| resolution.operator)
                .map(OperatorId::name)
                .unwrap_or_default(),
            reason: resolution
                .map(|resolution| resolution.reason.clone())
                .unwrap_or_default(),
        }
    }
}

impl From<Run> for proto::Reconciliation {
    fn from(run: Run) -> Self {
        let state = match (run.ended_at, &run.error) {
            (None, _) => ReconciliationState::Running,
            (Some(_), None) => ReconciliationState::Done,
            (Some(_), Some(_)) => ReconciliationState::Failed,
        };
        Self {
            name: format!("reconciliations/{}", run.id),
            state: state.into(),
            start_time: Some(convert::to_timestamp(run.started_at)),
            end_time: run.ended_at.map(convert::to_timestamp),
            payments: run.tally.payments,
            refunds: run.tally.refunds,
            disputes: run.tally.disputes,
            intents: run.tally.intents,
            found: run.tally.found,
            resolved: run.tally.resolved,
            open: run.open,
            error: run.error.unwrap_or_default(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn errors_for_invalid_requests_name_the_field() {
        let right = || ResolveMismatchRequest {
            name: format!("mismatches/{}", Uuid::from_u128(1)),
            request_id: Uuid::from_u128(2).to_string(),
            operator: format!("operators/{}", Uuid::from_u128(3)),
            reason: "paid by hand".into(),
        };
        assert!(resolve_request(&right()).is_ok());
        let wrong = |change: fn(&mut ResolveMismatchRequest)| {
            let mut request = right();
            change(&mut request);
            resolve_request(&request).unwrap_err().field
        };
        assert_eq!(wrong(|r| r.name = "intents/x".into()), "name");
        assert_eq!(wrong(|r| r.request_id.clear()), "request_id");
        assert_eq!(wrong(|r| r.operator = "riders/x".into()), "operator");
        assert_eq!(wrong(|r| r.reason = " ".into()), "reason");
        assert_eq!(wrong(|r| r.reason = "x".repeat(501)), "reason");
        let list = |states: Vec<i32>, page_size, page_token: &str| {
            let request = ListMismatchesRequest {
                states,
                page_size,
                page_token: page_token.into(),
            };
            parse(&request).map(|_| ()).unwrap_err().field
        };
        assert_eq!(list(vec![0], 0, ""), "states");
        assert_eq!(list(vec![], -1, ""), "page_size");
        assert_eq!(list(vec![], 0, "x"), "page_token");
    }
}
