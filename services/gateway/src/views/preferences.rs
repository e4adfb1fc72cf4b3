//! How a user wants to be notified.

use hexcab_proto::notification::v1 as pb;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::api::text::non_empty;

/// The time of each day in which devices stay silent, except for what cannot wait.
#[derive(Debug, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct QuietHours {
    /// When they begin.
    #[schemars(example = &"22:00")]
    pub from: String,
    /// When they end; may be earlier than `from`.
    #[schemars(example = &"07:00")]
    pub to: String,
    /// The time zone of both.
    #[schemars(example = &"Europe/Berlin")]
    pub time_zone: String,
}

/// How a user is notified.
#[derive(Debug, Serialize, JsonSchema)]
pub struct PreferencesView {
    /// The language of SMS and e-mail; null for that of the city.
    #[schemars(example = &"de")]
    language: Option<String>,
    /// Whether devices get push notifications.
    #[schemars(example = true)]
    push: bool,
    /// Whether SMS are sent when no device can be reached.
    #[schemars(example = true)]
    sms: bool,
    /// When devices stay silent; null if they never do.
    quiet_hours: Option<QuietHours>,
    /// The address for receipts; null if there is none.
    #[schemars(example = &"ana@example.com")]
    email: Option<String>,
    /// Whether the address is confirmed. Before, no receipts are sent to it.
    #[schemars(example = true)]
    email_confirmed: bool,
}

impl From<pb::Preferences> for PreferencesView {
    fn from(preferences: pb::Preferences) -> Self {
        Self {
            language: non_empty(preferences.language),
            push: preferences.push,
            sms: preferences.sms,
            quiet_hours: preferences.quiet_hours.map(|quiet| QuietHours {
                from: quiet.from,
                to: quiet.to,
                time_zone: quiet.time_zone,
            }),
            email: non_empty(preferences.email),
            email_confirmed: preferences.email_confirmed,
        }
    }
}
