//! The caller's own session, and the public keys of access tokens.

use hexcab_chassis::token::keys::PublicKey;
use hexcab_proto::identity::v1::{GetSessionResponse, OperatorRole};
use hexcab_types::Timestamp;
use schemars::JsonSchema;
use serde::Serialize;
use uuid::Uuid;

use crate::{
    api::text::{EnumName, non_empty},
    callers::{
        access::{Scope, Scopes},
        auth::{Login, User},
    },
    views::{instant, resource_id},
};

/// What an account is for.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "UPPERCASE")]
pub enum AccountRole {
    /// A rider.
    Rider,
    /// A driver.
    Driver,
    /// An operator.
    Operator,
}

/// Who has signed in, and on which device.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct CurrentSessionView {
    /// What the account is for.
    pub role: AccountRole,
    /// The id of the rider, driver or operator.
    #[schemars(with = "Uuid")]
    pub id: String,
    /// The phone number of a rider or driver; null for an operator.
    #[schemars(example = &"+14155550100")]
    pub phone: Option<String>,
    /// The address of an operator; null for a rider or driver.
    #[schemars(example = &"ana@example.com")]
    pub email: Option<String>,
    /// The partner fleet to which an operator is limited; null for the host fleet.
    #[schemars(example = &"acme")]
    pub fleet: Option<String>,
    /// The name of the fleet's company.
    #[schemars(example = &"Acme Taxi")]
    pub fleet_name: Option<String>,
    /// What an operator may do; null for a rider or driver.
    #[schemars(with = "Option<EnumName<OperatorRole>>")]
    pub operator_role: Option<&'static str>,
    /// The scopes that belong to the role of an operator.
    #[schemars(example = ["trips:read", "trips:write"])]
    pub scopes: Vec<&'static str>,
    /// The id of the session; null for a token without one, which also has no phone number or
    /// address.
    #[schemars(with = "Option<Uuid>")]
    pub session: Option<String>,
    /// The name of the device, as it was given at sign-in.
    #[schemars(example = &"Firefox")]
    pub device: Option<String>,
    /// When the session started.
    pub created_at: Option<Timestamp>,
}

impl CurrentSessionView {
    pub fn new(login: &Login, found: GetSessionResponse) -> Self {
        let user = login.user;
        let role = match user {
            User::Rider(_) => AccountRole::Rider,
            User::Driver(_) => AccountRole::Driver,
            User::Operator(_) => AccountRole::Operator,
        };
        let operator_role = login.operator_role;
        let scopes = Scope::ALL
            .into_iter()
            .filter(|scope| {
                operator_role.is_some_and(|role| Scopes::of_role(role).contains(*scope))
            })
            .map(Scope::as_str);
        let session = found.session.unwrap_or_default();
        Self {
            role,
            id: resource_id(&user.to_string()),
            phone: non_empty(found.phone),
            email: non_empty(found.email),
            fleet: login.fleet.as_ref().map(ToString::to_string),
            fleet_name: non_empty(found.fleet_title),
            operator_role: operator_role.map(hexcab_types::OperatorRole::as_str),
            scopes: scopes.collect(),
            session: non_empty(resource_id(&session.name)),
            device: non_empty(session.device),
            created_at: instant(session.create_time),
        }
    }
}

/// A public key as a JSON Web Key (RFC 8037).
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct KeyView {
    /// The id that tokens have in their header.
    #[schemars(example = &"kPrK_qmxVWaYVA9wwBF6Iuo3vVzz7TxHCTwXBygrS4k")]
    pub kid: String,
    /// `OKP`
    #[schemars(example = &"OKP")]
    pub kty: &'static str,
    /// `Ed25519`
    #[schemars(example = &"Ed25519")]
    pub crv: &'static str,
    /// `EdDSA`
    #[schemars(example = &"EdDSA")]
    pub alg: &'static str,
    /// `sig`
    #[schemars(example = &"sig")]
    pub r#use: &'static str,
    /// The key.
    #[schemars(example = &"11qYAYKxCrfVS_7TyWQHOg7hcvPapiMlrwIaaPcHURo")]
    pub x: String,
}

impl From<&PublicKey> for KeyView {
    fn from(key: &PublicKey) -> Self {
        Self {
            kid: key.kid().to_owned(),
            kty: "OKP",
            crv: "Ed25519",
            alg: "EdDSA",
            r#use: "sig",
            x: key.x().to_owned(),
        }
    }
}
