//! The gRPC API of the audit log.

use hexcab_chassis::Clock;
use hexcab_proto::{
    convert::{FieldError, page, parsed, required, timestamp, to_timestamp},
    identity::v1::{self as pb, audit_service_server::AuditService},
};
use hexcab_types::{ApiKeyId, OperatorId, RequestId};
use tonic::{Request, Response, Status};

use crate::{
    database::Database,
    operators::store::{
        OperatorStore,
        actions::{Action, ActionFilter},
    },
    status::Failure,
};

/// Maximum length of each text of an action, characters. Longer ones are cut.
const TEXT_MAX: usize = 200;

/// Implements the gRPC service `AuditService`.
#[derive(Clone)]
pub struct AuditApi {
    pub store: Database,
    /// The machine's time.
    pub clock: Clock,
}

impl AuditApi {
    fn store(&self) -> OperatorStore {
        OperatorStore::new(self.store.clone())
    }
}

#[tonic::async_trait]
impl AuditService for AuditApi {
    async fn record_action(
        &self,
        request: Request<pb::RecordActionRequest>,
    ) -> Result<Response<pb::RecordActionResponse>, Status> {
        let request = request.into_inner();
        let id: RequestId = parsed(&request.request_id, "request_id")?;
        let action = required(request.action, "action")?;
        let action = Action {
            action_id: id.uuid(),
            actor: actor(&action.actor)?,
            actor_title: String::new(),
            method: required(Some(action.method).filter(|it| !it.is_empty()), "method").map(cut)?,
            object: cut(action.object),
            idempotency_key: cut(action.idempotency_key),
            trace_id: cut(action.trace_id),
            address: cut(action.address),
            http_status: Some(action.http_status).filter(|status| *status != 0),
            reason: cut(action.reason),
            note: cut(action.note),
            create_time: match action.create_time {
                Some(at) => timestamp(Some(at), "create_time")?,
                None => self.clock.now(),
            },
        };
        let recorded = self.store().record_action(&action).await;
        recorded.map_err(Failure::from)?;
        Ok(Response::new(pb::RecordActionResponse {}))
    }

    async fn list_actions(
        &self,
        request: Request<pb::ListActionsRequest>,
    ) -> Result<Response<pb::ListActionsResponse>, Status> {
        let request = request.into_inner();
        let given = |text: String| Some(text).filter(|text| !text.is_empty());
        let from = request.from_time.map(|at| timestamp(Some(at), "from_time"));
        let to = request.to_time.map(|at| timestamp(Some(at), "to_time"));
        let filter = ActionFilter {
            actor: given(actor(&request.actor)?),
            object: given(cut(request.object)),
            method: given(cut(request.method)),
            from: from.transpose()?,
            to: to.transpose()?,
            page: page(request.page_size, &request.page_token)?,
        };
        let (actions, next) = self.store().actions(&filter).await.map_err(Failure::from)?;
        Ok(Response::new(pb::ListActionsResponse {
            actions: actions.into_iter().map(Into::into).collect(),
            next_page_token: next.map_or_else(String::new, |token| token.to_string()),
        }))
    }
}

/// Reads the name of an operator or an API key. It may be empty.
fn actor(name: &str) -> Result<String, FieldError> {
    if name.is_empty() {
        return Ok(String::new());
    }
    let operator = OperatorId::from_name(name).map(OperatorId::name);
    let read = operator.or_else(|_| ApiKeyId::from_name(name).map(ApiKeyId::name));
    read.map_err(|_| {
        let problem = "must be of the form operators/{uuid} or keys/{uuid}";
        FieldError::new("actor", problem)
    })
}

/// Postgres stores no NUL characters.
fn cut(text: String) -> String {
    hexcab_text::plain(&text).chars().take(TEXT_MAX).collect()
}

impl From<Action> for pb::Action {
    fn from(action: Action) -> Self {
        Self {
            name: format!("actions/{}", action.action_id),
            actor: action.actor,
            actor_title: action.actor_title,
            method: action.method,
            object: action.object,
            idempotency_key: action.idempotency_key,
            trace_id: action.trace_id,
            address: action.address,
            http_status: action.http_status.unwrap_or_default(),
            reason: action.reason,
            note: action.note,
            create_time: Some(to_timestamp(action.create_time)),
        }
    }
}
