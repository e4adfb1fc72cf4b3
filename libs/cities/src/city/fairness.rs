//! The rule for sharing work between drivers.

use serde::{Deserialize, Serialize};

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct FairnessRules {
    /// A driver who has earned less per hour online than their colleagues counts as up to this many
    /// seconds nearer, and one who has earned more as up to half as many farther. At most 600; 0
    /// turns it off.
    pub credit_max_s: u32,
}

impl Default for FairnessRules {
    fn default() -> Self {
        Self { credit_max_s: 120 }
    }
}
