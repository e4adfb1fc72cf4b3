//! The views of position keys.

use hexcab_proto::identity::v1::PositionKey;
use hexcab_types::Timestamp;
use schemars::JsonSchema;
use serde::Serialize;
use uuid::Uuid;

use crate::{
    callers::position_keys::PATH,
    views::{instant, resource_id},
};

/// A position key, with which another app reports where the driver is.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct PositionKeyView {
    /// The id of the key.
    #[schemars(with = "Uuid")]
    pub id: String,
    /// The phone that has it.
    #[schemars(example = &"Pixel 9")]
    pub title: String,
    /// The id of the city in which the driver works.
    #[schemars(example = &"sf")]
    pub city: String,
    /// Whether the driver is available for requests while they have no trip.
    pub available: bool,
    /// When it was created.
    pub created_at: Option<Timestamp>,
    /// When it was used last, up to a minute late; null if it was never used.
    pub last_used_at: Option<Timestamp>,
}

impl From<PositionKey> for PositionKeyView {
    fn from(key: PositionKey) -> Self {
        Self {
            id: resource_id(&key.name),
            title: key.title,
            city: key.city,
            available: key.available,
            created_at: instant(key.create_time),
            last_used_at: instant(key.last_use_time),
        }
    }
}

/// A new position key with its secret.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct NewPositionKeyView {
    /// The path to which the app sends positions. After the address of the gateway, it is the
    /// server URL in Traccar Client. It is never shown again.
    #[schemars(example = &"/v1/traccar/pos_09jv4dpz8ht3cny7gs2bmx6fr1")]
    pub path: String,
    /// The key.
    #[serde(flatten)]
    pub key: PositionKeyView,
}

impl NewPositionKeyView {
    pub fn new(key: PositionKey, secret: &str) -> Self {
        Self {
            path: PATH.replace("{key}", secret),
            key: key.into(),
        }
    }
}
