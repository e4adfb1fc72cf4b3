//! The reason that an operator gives for an action.

use schemars::JsonSchema;
use serde::Deserialize;

use crate::api::{problem::Problem, text::FreeText};

/// A request body with the operator's reason.
#[derive(Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct OperatorNote {
    /// The reason for this action.
    #[schemars(example = &"the car broke down")]
    pub note: FreeText,
}

impl OperatorNote {
    pub fn note(self) -> Result<String, Problem> {
        let note = String::from(self.note);
        if note.trim().is_empty() {
            return Err(Problem::field(
                "note",
                "is required: state the reason for this action",
            ));
        }
        Ok(note)
    }
}
