//! Tells the earlier phone number of an account that it was changed, so that nobody takes over an
//! account without being noticed.

use std::sync::Arc;

use hexcab_chassis::Clock;
use hexcab_phone::Phone;
use hexcab_sender::{
    config::SenderConfig,
    mail::Mailer,
    text::{self, Purpose, TextMessage, TextSender},
};
use serde_json::json;
use uuid::Uuid;

/// The message goes the way of sign-in codes. The fields of its requests are those in
/// `sender.body`, which can name `{code}`.
const PURPOSE: Purpose = Purpose {
    section: "sender",
    content: "code",
    text: "{code}",
};
/// The message if the configuration has none.
const TEXT: &str =
    "The phone number of your account was changed. If you did not ask for this, call us at once.";

#[derive(Clone)]
pub struct PhoneNotice {
    text: String,
    sender: Option<Arc<dyn TextSender>>,
}

impl PhoneNotice {
    /// Sends `text` in the configured way. Only `smtp` needs the mailer.
    ///
    /// # Errors
    /// If a setting is invalid.
    pub fn new(
        config: &SenderConfig,
        text: &str,
        clock: &Clock,
        mailer: Option<Arc<Mailer>>,
    ) -> anyhow::Result<Self> {
        // `sender.text` is about codes.
        let config = SenderConfig {
            text: String::new(),
            ..config.clone()
        };
        Ok(Self {
            text: match text.trim() {
                "" => TEXT.to_owned(),
                text => text.to_owned(),
            },
            sender: text::sender(&config, PURPOSE, clock, mailer)?,
        })
    }

    /// Sends the message to this number, once. A failure is only logged, because the number was
    /// changed.
    pub async fn send(&self, to: &Phone) {
        let phone = to.as_str();
        let text = self.text.as_str();
        let Some(sender) = &self.sender else {
            return;
        };
        let message = TextMessage {
            id: Uuid::now_v7(),
            phone: phone.to_owned(),
            content: text.to_owned(),
            event: "message.sms",
            data: json!({"phone": phone, "kind": "PHONE_CHANGED", "text": text}),
        };
        if let Err(error) = sender.send(&message).await {
            tracing::warn!(%error, "the earlier number of an account was not told that it was changed");
        }
    }
}
