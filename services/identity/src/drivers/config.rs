//! The settings for drivers.

use serde::{Deserialize, Serialize};

use super::domain::document::DocumentKind;

#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct DriversConfig {
    /// The kinds of documents without which a driver may not go online. In the environment
    /// variable, write them as `["driving_licence", "taxi_permit"]`.
    pub required_documents: Vec<DocumentKind>,
    /// How many days the photo of a document is kept after an operator has approved it. A change
    /// counts for later approvals.
    pub document_photo_days: u16,
}

impl Default for DriversConfig {
    fn default() -> Self {
        let kind = |text: &str| text.parse().expect("the kind is valid");
        Self {
            required_documents: vec![kind("driving_licence"), kind("insurance")],
            document_photo_days: 30,
        }
    }
}
