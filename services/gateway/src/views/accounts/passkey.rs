//! Passkeys and recovery codes of operators, and the options of a sign-in.

use hexcab_proto::identity::v1::{CountRecoveryCodesResponse, Passkey};
use hexcab_types::Timestamp;
use schemars::JsonSchema;
use serde::Serialize;
use serde_json::{Map, Value};
use uuid::Uuid;

use super::sign_in::seconds_until;
use crate::{
    api::problem::Problem,
    views::{instant, resource_id},
};

/// A passkey of an operator.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct PasskeyView {
    /// The id of the passkey.
    #[schemars(with = "Uuid")]
    pub id: String,
    /// What the operator calls it.
    #[schemars(example = &"laptop")]
    pub title: String,
    /// When it was added.
    pub created_at: Option<Timestamp>,
    /// When the operator last signed in with it; null if never.
    pub last_used_at: Option<Timestamp>,
}

impl From<Passkey> for PasskeyView {
    fn from(passkey: Passkey) -> Self {
        Self {
            id: resource_id(&passkey.name),
            title: passkey.title,
            created_at: instant(passkey.create_time),
            last_used_at: instant(passkey.last_use_time),
        }
    }
}

/// Options for the browser's functions `navigator.credentials.create` and
/// `navigator.credentials.get`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct BrowserOptionsView {
    /// The options, for `PublicKeyCredential.parseCreationOptionsFromJSON` or
    /// `parseRequestOptionsFromJSON`.
    pub options: Map<String, Value>,
    /// How long the browser's response is accepted, seconds.
    #[schemars(example = 300)]
    pub expires_in_s: i64,
}

impl BrowserOptionsView {
    /// Creates the view at this machine time.
    ///
    /// # Errors
    /// 500 INTERNAL if identity has sent no JSON.
    pub fn new(
        options: &str,
        expire_time: Option<prost_types::Timestamp>,
        now: Timestamp,
    ) -> Result<Self, Problem> {
        let options = serde_json::from_str(options).map_err(|error| {
            tracing::error!(%error, "the identity service has sent invalid options for a browser");
            Problem::internal()
        })?;
        Ok(Self {
            options,
            expires_in_s: seconds_until(expire_time, now),
        })
    }
}

/// How operators can sign in, in addition to password and code.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct SignInOptionsView {
    /// The label of the button for single sign-on; null if there is none.
    #[schemars(example = &"Sign in with Example")]
    pub single_sign_on: Option<String>,
}

/// New recovery codes.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct RecoveryCodesView {
    /// The codes. Each works once.
    #[schemars(example = ["k7qf-2m5x-6tna-wd3j"])]
    pub codes: Vec<String>,
}

/// The recovery codes that an operator has left.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct UnusedCodesView {
    /// How many.
    #[schemars(example = 9)]
    pub unused: i32,
    /// When they were made; null if there are none.
    pub created_at: Option<Timestamp>,
}

impl From<CountRecoveryCodesResponse> for UnusedCodesView {
    fn from(counted: CountRecoveryCodesResponse) -> Self {
        Self {
            unused: counted.unused,
            created_at: instant(counted.create_time),
        }
    }
}
