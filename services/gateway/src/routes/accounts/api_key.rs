//! The routes with which operators manage API keys.

use std::borrow::Cow;

use axum::{Json, extract::State, response::NoContent};
use hexcab_proto::identity::v1::{
    CreateApiKeyRequest, EndApiKeyRequest, ListApiKeysRequest, SetApiKeyCustomersRequest,
};
use hexcab_types::id::{CustomerId, FleetId};
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::{Deserialize, Serialize};
use serde_json::json;
use uuid::Uuid;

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
        route::{Route, delete, get, post, put},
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
        put("/v1/operator/keys/{id}/customers", ACCESS, set_customers, "Name the customers that an API key may bill")
            .details("The list replaces the former one, and applies to the key's next order. Rides that it has ordered stay.")
            .calls(&["ApiKeyService/SetApiKeyCustomers"])
            .fails(NOT_CONFIGURED),
        delete("/v1/operator/keys/{id}", ACCESS, end, "End an API key")
            .details("The key stops working within seconds.")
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
    /// The ids of the customers that a key with `orders:write` may bill, at most 1000. Without
    /// them, its rides are paid in the car.
    #[serde(default)]
    #[schemars(with = "Vec<Uuid>", example = json!([]))]
    customers: Vec<CustomerId>,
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
        customers: audited_names(&body.customers, &details),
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

#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct KeyCustomersBody {
    /// The ids of all customers that the key may bill, at most 1000. It needs `orders:write`.
    #[schemars(with = "Vec<Uuid>")]
    customers: Vec<CustomerId>,
}

/// `PUT /v1/operator/keys/{id}/customers`
pub async fn set_customers(
    State(gateway): Shared,
    KeyInPath(id): KeyInPath,
    key: IdempotencyKey,
    details: ActionDetails,
    Body(body): Body<KeyCustomersBody>,
) -> Result<Json<ApiKeyView>, Problem> {
    let request = SetApiKeyCustomersRequest {
        request_id: key.or_generate().to_string(),
        key: id.name(),
        customers: audited_names(&body.customers, &details),
    };
    let keys = &gateway.peers.identity()?.api_keys;
    let response = call!(keys, set_api_key_customers(request)).await?;
    Ok(Json(response.key.ok_or_else(Problem::internal)?.into()))
}

/// The resource names of a key's customers, which the audit log gets as the action's note.
fn audited_names(customers: &[CustomerId], details: &ActionDetails) -> Vec<String> {
    let names: Vec<String> = customers.iter().map(|id| id.name()).collect();
    details.set_note(&names.join(", "));
    names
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
