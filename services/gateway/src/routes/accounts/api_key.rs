//! The routes with which operators manage API keys.

use std::borrow::Cow;

use axum::{Json, extract::State, response::NoContent};
use hexcab_proto::identity::v1::{CreateApiKeyRequest, EndApiKeyRequest, ListApiKeysRequest};
use hexcab_types::id::FleetId;
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::{Deserialize, Serialize};

use crate::{
    api::{
        problem::Problem,
        text::{FreeText, non_empty},
    },
    call,
    callers::{
        access::{Access, ORDER_SCOPES, Scope},
        audit::ActionDetails,
        fleet_access,
    },
    rest::{
        Shared,
        errors::NOT_CONFIGURED,
        input::{Body, IdempotencyKey, KeyInPath, Operator, Query},
        output::Created,
        paging::PageQuery,
        route::{Route, delete, get, post},
    },
    views::accounts::account::{ApiKeyView, NewApiKeyView},
};

pub fn routes() -> Vec<Route> {
    const ACCESS: Access = Access::OperatorInPerson;
    vec![
        get("/v1/operator/keys", ACCESS, list, "List API keys")
            .details("Also those that have ended; the newest first, 100 per page.")
            .calls(&["ApiKeyService/ListApiKeys"])
            .fails(NOT_CONFIGURED),
        post("/v1/operator/keys", ACCESS, create, "Create an API key")
            .details(
                "The secret of the key is in the response, and never shown again. A retry replaces the secret of \
                 the same key, unless the key has been used.",
            )
            .calls(&["ApiKeyService/CreateApiKey"])
            .fails(NOT_CONFIGURED),
        delete("/v1/operator/keys/{id}", ACCESS, end, "End an API key")
            .details("The key stops working within a minute.")
            .calls(&["ApiKeyService/EndApiKey"])
            .fails(NOT_CONFIGURED),
    ]
}

#[derive(Serialize, JsonSchema)]
pub struct ApiKeys {
    /// The keys, the newest first.
    keys: Vec<ApiKeyView>,
    /// The token of the next page; null on the last one.
    next_page_token: Option<String>,
}

/// `GET /v1/operator/keys`
pub async fn list(
    State(gateway): Shared,
    Query(query): Query<PageQuery>,
) -> Result<Json<ApiKeys>, Problem> {
    let request = ListApiKeysRequest {
        page_token: query.page_token,
        ..ListApiKeysRequest::default()
    };
    let keys = &gateway.peers.identity()?.api_keys;
    let page = call!(keys, list_api_keys(request)).await?;
    Ok(Json(ApiKeys {
        keys: page.keys.into_iter().map(Into::into).collect(),
        next_page_token: non_empty(page.next_page_token),
    }))
}

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NewKeyBody {
    /// What the key is for, at most 60 characters.
    #[schemars(example = &"accounting")]
    title: FreeText,
    /// What it may do. With `orders:read` and `orders:write` it sees only the trips that it has booked.
    scopes: Vec<ScopeName>,
    /// The partner fleet to which the key is limited. Without it, the key is for all fleets.
    #[serde(default)]
    #[schemars(with = "Option<String>", example = &"acme")]
    fleet: Option<FleetId>,
}

/// The name of a scope, such as `trips:read`.
#[derive(Deserialize)]
#[serde(try_from = "String")]
struct ScopeName(String);

impl ScopeName {
    fn all() -> Vec<&'static str> {
        let limited = ORDER_SCOPES.map(|(name, _)| name);
        Scope::ALL
            .map(Scope::as_str)
            .into_iter()
            .chain(limited)
            .collect()
    }
}

impl TryFrom<String> for ScopeName {
    type Error = String;

    fn try_from(name: String) -> Result<Self, String> {
        let names = Self::all();
        let known = names.iter().find(|known| known.eq_ignore_ascii_case(&name));
        known
            .map(|known| Self((*known).to_owned()))
            .ok_or_else(|| format!("{name:?} is not one of {}", names.join(", ")))
    }
}

impl JsonSchema for ScopeName {
    fn inline_schema() -> bool {
        true
    }

    fn schema_name() -> Cow<'static, str> {
        "Scope".into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        json_schema!({"type": "string", "enum": Self::all()})
    }
}

/// `POST /v1/operator/keys`
pub async fn create(
    State(gateway): Shared,
    Operator(operator): Operator,
    key: IdempotencyKey,
    details: ActionDetails,
    Body(body): Body<NewKeyBody>,
) -> Result<Created<NewApiKeyView>, Problem> {
    let scopes = body.scopes.iter().map(|scope| scope.0.as_str());
    let limited = scopes
        .clone()
        .filter(|name| name.starts_with("orders:"))
        .count();
    if limited > 0 && limited < scopes.len() {
        return Err(Problem::field(
            "scopes",
            "cannot mix orders:read or orders:write with other scopes; create two keys",
        ));
    }
    let request = CreateApiKeyRequest {
        request_id: key.or_generate().to_string(),
        created_by: operator.name(),
        title: body.title.into(),
        scopes: scopes.map(str::to_owned).collect(),
        fleet: fleet_access::name(body.fleet.as_ref()),
    };
    let keys = &gateway.peers.identity()?.api_keys;
    let response = call!(keys, create_api_key(request)).await?;
    let key = response.key.ok_or_else(Problem::internal)?;
    details.set_object(&key.name);
    Ok(Created(NewApiKeyView {
        secret: response.secret,
        key: key.into(),
    }))
}

/// `DELETE /v1/operator/keys/{id}`
pub async fn end(
    State(gateway): Shared,
    KeyInPath(id): KeyInPath,
    key: IdempotencyKey,
) -> Result<NoContent, Problem> {
    let request = EndApiKeyRequest {
        request_id: key.or_generate().to_string(),
        key: id.name(),
    };
    let keys = &gateway.peers.identity()?.api_keys;
    call!(keys, end_api_key(request)).await?;
    Ok(NoContent)
}
