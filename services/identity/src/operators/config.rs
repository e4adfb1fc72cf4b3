//! The settings for operators.

use std::num::NonZeroU32;

use serde::{Deserialize, Serialize};

#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct OperatorsConfig {
    /// How many hours after the sign-in with a password or passkey a session ends. After a single
    /// sign-on it is `single_sign_on.session_hours`.
    pub session_hours: NonZeroU32,
}

impl Default for OperatorsConfig {
    fn default() -> Self {
        Self {
            session_hours: NonZeroU32::new(30 * 24).expect("it is not 0"),
        }
    }
}
