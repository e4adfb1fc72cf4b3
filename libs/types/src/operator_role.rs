//! The roles of operators. Identity stores them, and the gateway knows what each of them may do.

use serde::{Deserialize, Serialize};

use crate::{OperatorId, text_enum};

text_enum! {
    /// What an operator does. Who has several roles at the provider of the single sign-on gets the
    /// first of these.
    #[derive(Serialize, Deserialize)]
    #[serde(rename_all = "lowercase")]
    pub enum OperatorRole {
        /// May do everything.
        Administrator = "ADMINISTRATOR",
        /// Refunds riders and pays drivers.
        Accountant = "ACCOUNTANT",
        /// Takes orders and helps riders and drivers during the ride.
        Dispatcher = "DISPATCHER",
        /// Changes nothing.
        Viewer = "VIEWER",
    }
}

impl OperatorRole {
    /// The subject of a token for an operator in this role: `roles/dispatcher/operators/{uuid}`.
    pub fn subject(self, operator: OperatorId) -> String {
        format!("roles/{}/{}", self.as_str().to_lowercase(), operator.name())
    }
}
