//! A change of somebody's access.

use std::time::Duration;

use hexcab_types::text_enum;
use uuid::Uuid;

/// For how long a change is sent to gateways that connect. It exceeds the lifetime of an access
/// token, with room for clocks that differ.
pub(crate) const RECENT: Duration = Duration::from_mins(15);

text_enum! {
    /// The triggers of the table `access_changes` write these texts.
    #[derive(Hash)]
    pub enum ChangeKind {
        SessionEnded = "SESSION_ENDED",
        ApiKeyRevoked = "API_KEY_REVOKED",
        PositionKeyRevoked = "POSITION_KEY_REVOKED",
        RoleChanged = "ROLE_CHANGED",
        DriverChanged = "DRIVER_CHANGED",
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct AccessChange {
    pub(crate) kind: ChangeKind,
    /// The id of the session, the key or the account.
    pub(crate) id: Uuid,
}

impl AccessChange {
    /// `None` for a kind that only a newer release knows.
    pub(crate) fn new(kind: &str, id: Uuid) -> Option<Self> {
        ChangeKind::parse(kind).map(|kind| Self { kind, id })
    }
}
