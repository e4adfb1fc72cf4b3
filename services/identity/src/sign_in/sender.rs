//! Sends sign-in codes to phones.
//!
//! `hexcab_sender` has the ways to send them. No code is ever logged: whoever has one can sign in.
//!
//! Nothing is retried here. The app is told to request the code again, and the limits count a code
//! that may have been sent.

use std::sync::Arc;

use async_trait::async_trait;
use hexcab_chassis::Clock;
use hexcab_phone::Phone;
use hexcab_sender::{
    SendError,
    config::{SenderConfig, SenderKind},
    mail::Mailer,
    text::{self, Purpose, TextMessage, TextSender},
};
use hexcab_types::Timestamp;
use serde_json::json;
use uuid::Uuid;

use super::domain::code::Code;
use crate::domain::account::Role;

const PURPOSE: Purpose = Purpose {
    section: "sender",
    content: "code",
    text: "{code} is your code to sign in.",
};

#[derive(Clone)]
pub struct CodeMessage {
    pub id: Uuid,
    pub phone: Phone,
    pub role: Role,
    pub code: Code,
    pub expires_at: Timestamp,
}

#[async_trait]
pub trait Sender: Send + Sync {
    /// Sends a code.
    ///
    /// # Errors
    /// If it was not sent, or if this is unknown.
    async fn send(&self, message: &CodeMessage) -> Result<(), SendError>;

    /// Whether codes reach no phone, so that `hexcab codes` may show them.
    fn shows_codes(&self) -> bool {
        false
    }
}

pub struct CodeSender {
    shows_codes: bool,
    text: Option<Arc<dyn TextSender>>,
}

impl CodeSender {
    /// Reads the configuration. Only `smtp` needs the mailer.
    ///
    /// # Errors
    /// If a setting is invalid.
    pub fn new(
        config: &SenderConfig,
        clock: &Clock,
        mailer: Option<Arc<Mailer>>,
    ) -> anyhow::Result<Self> {
        Ok(Self {
            shows_codes: [SenderKind::Log, SenderKind::LogAndWebhook].contains(&config.kind),
            text: text::sender(config, PURPOSE, clock, mailer)?,
        })
    }
}

#[async_trait]
impl Sender for CodeSender {
    async fn send(&self, message: &CodeMessage) -> Result<(), SendError> {
        let phone = message.phone.as_str();
        let role = message.role.as_str();
        let code = message.code.as_str();
        let Some(sender) = &self.text else {
            return Ok(());
        };
        let message = TextMessage {
            id: message.id,
            phone: phone.to_owned(),
            content: code.to_owned(),
            event: "sign_in.code",
            data: json!({
                "phone": phone, "role": role, "code": code, "expire_time": message.expires_at,
            }),
        };
        sender.send(&message).await
    }

    fn shows_codes(&self) -> bool {
        self.shows_codes
    }
}
