//! What a user enters to sign in, and the session that follows.

use hexcab_types::{RequestId, SessionId, Timestamp};
use uuid::Uuid;

use super::accounts::PhoneOwner;
use crate::sign_in::domain::{code::Code, installation::Installation};

#[derive(Clone)]
pub struct Attempt {
    pub request: RequestId,
    pub owner: PhoneOwner,
    pub code: Code,
    pub device: String,
    /// The installation of their app; none if it has no id. Only codes that it has requested are
    /// right.
    pub installation: Option<Installation>,
}

/// An attempt to sign in, with the ids of the rows that it may add.
pub struct NewSignIn {
    pub attempt: Attempt,
    /// Used only if the phone has no account.
    pub new_account: Uuid,
    pub new_session: SessionId,
    pub at: Timestamp,
}
