//! Operators, API keys and the audit log.

use hexcab_proto::{
    convert::EnumText as _,
    identity::v1::{
        Action, ApiKey, GetOperatorLinkResponse, InviteOperatorResponse, Operator, OperatorRole,
    },
};
use hexcab_types::Timestamp;
use schemars::JsonSchema;
use serde::Serialize;
use uuid::Uuid;

use super::sign_in::{TokensView, seconds_until};
use crate::{
    api::text::{EnumName, non_empty},
    views::{instant, optional_resource_id, resource_id},
};

/// An operator.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct OperatorView {
    /// The id of the operator.
    #[schemars(with = "Uuid")]
    pub id: String,
    /// The address with which they sign in.
    #[schemars(example = &"ana@example.com")]
    pub email: String,
    /// The partner fleet to which they are limited; null for the host fleet.
    #[schemars(example = &"acme")]
    pub fleet: Option<String>,
    /// What they may do.
    #[schemars(with = "EnumName<OperatorRole>")]
    pub role: &'static str,
    /// When they set up their account.
    pub created_at: Option<Timestamp>,
}

impl From<Operator> for OperatorView {
    fn from(operator: Operator) -> Self {
        Self {
            id: resource_id(&operator.name),
            role: operator.role().text(),
            email: operator.email,
            fleet: optional_resource_id(&operator.fleet),
            created_at: instant(operator.create_time),
        }
    }
}

/// A one-time link for an operator.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct LinkView {
    /// The link, without the address of this server.
    #[schemars(example = &"/v1/operator/link#AZs0…")]
    pub link: String,
    /// Whether the link was sent to the operator's address. Otherwise pass it on.
    #[schemars(example = true)]
    pub email_sent: bool,
    /// How long the link works, seconds.
    #[schemars(example = 86_400)]
    pub expires_in_s: i64,
}

impl LinkView {
    /// Creates the view at this machine time.
    pub fn new(invited: InviteOperatorResponse, path: &str, now: Timestamp) -> Self {
        Self {
            link: format!("{path}#{}", invited.link_secret),
            email_sent: invited.email_sent,
            expires_in_s: seconds_until(invited.expire_time, now),
        }
    }
}

/// What an operator needs to set up their account.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct OpenedLinkView {
    /// The operator's address; null for the first operator, who chooses it.
    #[schemars(example = &"ana@example.com")]
    pub email: Option<String>,
    /// The key for the authenticator app.
    #[schemars(example = &"GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ")]
    pub totp_secret: String,
    /// The same key as a link, which an app reads from a QR code.
    #[schemars(
        example = "otpauth://totp/hexcab:ana@example.com?secret=GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ"
    )]
    pub totp_uri: String,
    /// How long the link works, seconds.
    #[schemars(example = 86_400)]
    pub expires_in_s: i64,
}

impl OpenedLinkView {
    /// Creates the view at this machine time.
    pub fn new(link: GetOperatorLinkResponse, now: Timestamp) -> Self {
        Self {
            email: non_empty(link.email),
            totp_secret: link.totp_secret,
            totp_uri: link.totp_uri,
            expires_in_s: seconds_until(link.expire_time, now),
        }
    }
}

/// A new session of an operator.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct OperatorSessionView {
    /// The id of the operator.
    #[schemars(with = "Uuid")]
    pub id: String,
    /// The id of the session.
    #[schemars(with = "Uuid")]
    pub session: String,
    /// The tokens. A web app gets a cookie instead.
    #[serde(flatten)]
    pub tokens: Option<TokensView>,
}

impl OperatorSessionView {
    pub fn new(operator: &str, session: &str, tokens: Option<TokensView>) -> Self {
        Self {
            id: resource_id(operator),
            session: resource_id(session),
            tokens,
        }
    }
}

/// An API key.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct ApiKeyView {
    /// The id of the key.
    #[schemars(with = "Uuid")]
    pub id: String,
    /// What the key is for.
    #[schemars(example = &"accounting")]
    pub title: String,
    /// What it may do.
    #[schemars(example = ["trips:read"])]
    pub scopes: Vec<String>,
    /// The partner fleet to which it is limited; null for the host fleet.
    #[schemars(example = &"acme")]
    pub fleet: Option<String>,
    /// The ids of the customers that a key with `orders:write` may bill.
    #[schemars(with = "Vec<Uuid>")]
    pub customers: Vec<String>,
    /// The id of the operator who created it.
    #[schemars(with = "Uuid")]
    pub created_by: String,
    /// When it was created.
    pub created_at: Option<Timestamp>,
    /// When it was used last, up to a minute late; null if it was never used.
    pub last_used_at: Option<Timestamp>,
    /// When it was ended; null while it works.
    pub ended_at: Option<Timestamp>,
}

impl From<ApiKey> for ApiKeyView {
    fn from(key: ApiKey) -> Self {
        Self {
            id: resource_id(&key.name),
            title: key.title,
            scopes: key.scopes,
            customers: key.customers.iter().map(|name| resource_id(name)).collect(),
            fleet: optional_resource_id(&key.fleet),
            created_by: resource_id(&key.created_by),
            created_at: instant(key.create_time),
            last_used_at: instant(key.last_use_time),
            ended_at: instant(key.end_time),
        }
    }
}

/// A new API key with its secret.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct NewApiKeyView {
    /// The key itself, for the header `Authorization: Bearer …`. It is never shown again.
    #[schemars(example = &"hexcab_key_5f0c…")]
    pub secret: String,
    /// The key.
    #[serde(flatten)]
    pub key: ApiKeyView,
}

/// What an operator or an API key did.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct ActionView {
    /// The id of the action.
    #[schemars(with = "Uuid")]
    pub id: String,
    /// When it happened.
    pub at: Option<Timestamp>,
    /// The operator; null if it was an API key, or somebody with access to the services themselves.
    #[schemars(with = "Option<Uuid>")]
    pub operator: Option<String>,
    /// The API key; null if it was an operator.
    #[schemars(with = "Option<Uuid>")]
    pub key: Option<String>,
    /// The operator's address, or what the API key is for; null for an operator without an account.
    #[schemars(example = &"ana@example.com")]
    pub name: Option<String>,
    /// What they did.
    #[schemars(example = &"POST /v1/operator/trips/{id}/end")]
    pub action: String,
    /// The object; null if there is none.
    #[schemars(example = &"trips/7f1f3a52-6f3e-4f43-8e3a-1a2b3c4d5e6f")]
    pub object: Option<String>,
    /// The HTTP status of the result; null if it is unknown, because the gateway or the client
    /// stopped before.
    #[schemars(example = 200)]
    pub status: Option<i32>,
    /// Why the request was rejected; null if it was not.
    #[schemars(example = &"TRIP_ENDED")]
    pub reason: Option<String>,
    /// Why they did it, in their words, for requests with such a field.
    #[schemars(example = &"They have a new phone.")]
    pub note: Option<String>,
    /// The `Idempotency-Key` of the request, if it had one.
    #[schemars(example = &"0198c0de-6f3e-7f43-8e3a-1a2b3c4d5e6f")]
    pub idempotency_key: Option<String>,
    /// The id of the request's trace.
    #[schemars(example = &"0af7651916cd43dd8448eb211c80319c")]
    pub trace: Option<String>,
    /// The address that the request came from.
    #[schemars(example = &"192.0.2.1")]
    pub address: Option<String>,
}

impl From<Action> for ActionView {
    fn from(action: Action) -> Self {
        let is_key = action.actor.starts_with("keys/");
        let actor = optional_resource_id(&action.actor);
        let (key, operator) = if is_key { (actor, None) } else { (None, actor) };
        Self {
            id: resource_id(&action.name),
            at: instant(action.create_time),
            operator,
            key,
            name: non_empty(action.actor_title),
            action: action.method,
            object: non_empty(action.object),
            status: Some(action.http_status).filter(|status| *status != 0),
            reason: non_empty(action.reason),
            note: non_empty(action.note),
            idempotency_key: non_empty(action.idempotency_key),
            trace: non_empty(action.trace_id),
            address: non_empty(action.address),
        }
    }
}
