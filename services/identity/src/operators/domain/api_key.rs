//! API keys: random secrets with a prefix, by which people and scanners recognise them in files.
//!
//! The gateway interprets the scopes of a key. This service only knows which keys name customers.

use hexcab_types::{
    ApiKeyId, OperatorId, Timestamp,
    id::{CustomerId, FleetId},
};
use sha2::{Digest as _, Sha256};

/// How each secret begins. The gateway recognises keys by it.
const PREFIX: &str = "hexcab_key_";
/// Maximum number of customers that a key names.
pub const CUSTOMERS_MAX: usize = 1_000;

/// An API key without its secret.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ApiKey {
    pub id: ApiKeyId,
    pub title: String,
    /// The names of its scopes, such as `trips:read`.
    pub scopes: Vec<String>,
    /// The fleet to which it is limited; none for the house.
    pub fleet: Option<FleetId>,
    /// The only customers that it may bill, if it is one that [`names_customers`].
    pub customers: Vec<CustomerId>,
    pub created_by: OperatorId,
    pub created_at: Timestamp,
    /// When it was used last, up to a minute late.
    pub last_used_at: Option<Timestamp>,
    pub ended_at: Option<Timestamp>,
}

/// Whether a key is limited to named customers. One with `trips:write` bills all of them, and one of
/// a partner fleet none, so a list would only mislead.
pub fn names_customers(scopes: &[String], fleet: Option<&FleetId>) -> bool {
    fleet.is_none() && scopes.iter().any(|scope| scope == "orders:write")
}

/// The secret of a key. It has no `Debug`, so that it gets into no log by mistake.
pub struct KeySecret(String);

impl KeySecret {
    pub fn new(random: [u8; 32]) -> Self {
        Self(format!("{PREFIX}{}", hex::encode(random)))
    }

    pub fn sent(text: &str) -> Self {
        Self(text.trim().to_owned())
    }

    pub fn into_text(self) -> String {
        self.0
    }

    /// The hash by which a key is found. The secret has 256 random bits, so nobody can find it by
    /// trying, and a hash without a key is enough.
    pub fn hash(&self) -> [u8; 32] {
        Sha256::digest(&self.0).into()
    }
}
