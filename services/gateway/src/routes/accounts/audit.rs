//! The route with which operators read the audit log.

use axum::{Json, extract::State};
use hexcab_proto::{convert::to_timestamp, identity::v1::ListActionsRequest};
use hexcab_types::{ApiKeyId, OperatorId, Timestamp};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use crate::{
    api::{problem::Problem, text::non_empty},
    call,
    callers::access::{Access, Scope},
    rest::{
        Shared,
        errors::NOT_CONFIGURED,
        input::Query,
        route::{Route, get},
    },
    views::accounts::account::ActionView,
};

pub fn routes() -> Vec<Route> {
    vec![
        get(
            "/v1/operator/audit",
            Access::Operator(Scope::AuditRead),
            list,
            "List what operators and API keys have done",
        )
        .details("The newest first, 100 per page. Requests that only read are not listed.")
        .calls(&["AuditService/ListActions"])
        .fails(NOT_CONFIGURED),
    ]
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ActionsQuery {
    /// Only actions of this operator.
    #[serde(default)]
    #[schemars(with = "Option<Uuid>")]
    operator: Option<OperatorId>,
    /// Only actions of this API key.
    #[serde(default)]
    #[schemars(with = "Option<Uuid>")]
    key: Option<ApiKeyId>,
    /// Only actions of this kind.
    #[serde(default)]
    #[schemars(example = &"POST /v1/operator/trips/{id}/end")]
    action: String,
    /// Only actions on this object.
    #[serde(default)]
    #[schemars(example = &"trips/7f1f3a52-6f3e-4f43-8e3a-1a2b3c4d5e6f")]
    object: String,
    /// The start of the period, included.
    #[serde(default)]
    from: Option<Timestamp>,
    /// The end of the period, excluded.
    #[serde(default)]
    to: Option<Timestamp>,
    /// `next_page_token` of the previous page.
    #[serde(default)]
    page_token: String,
}

#[derive(Serialize, JsonSchema)]
pub struct Actions {
    /// The actions, the newest first.
    actions: Vec<ActionView>,
    /// The token of the next page; null on the last one.
    next_page_token: Option<String>,
}

/// `GET /v1/operator/audit`
pub async fn list(
    State(gateway): Shared,
    Query(query): Query<ActionsQuery>,
) -> Result<Json<Actions>, Problem> {
    let operator = query.operator.map(OperatorId::name);
    let actor = operator.or_else(|| query.key.map(ApiKeyId::name));
    let request = ListActionsRequest {
        actor: actor.unwrap_or_default(),
        object: query.object,
        method: query.action,
        from_time: query.from.map(to_timestamp),
        to_time: query.to.map(to_timestamp),
        page_token: query.page_token,
        ..ListActionsRequest::default()
    };
    let audit = &gateway.peers.identity()?.audit;
    let page = call!(audit, list_actions(request)).await?;
    Ok(Json(Actions {
        actions: page.actions.into_iter().map(Into::into).collect(),
        next_page_token: non_empty(page.next_page_token),
    }))
}
