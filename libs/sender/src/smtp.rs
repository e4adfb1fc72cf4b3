//! Sends text messages by e-mail to a provider that forwards them. The recipient's address contains
//! the phone number: `14155550100@sms.example`.

use std::sync::Arc;

use anyhow::{Context as _, ensure};
use async_trait::async_trait;

use crate::{
    SendError,
    config::SenderConfig,
    mail::{Mail, Mailer},
    template::{check, fill},
    text::{Purpose, TextMessage, TextSender},
};

/// Sends text messages by e-mail.
pub struct SmtpSender {
    mailer: Arc<Mailer>,
    to: String,
    text: String,
    keep_letters: bool,
    purpose: Purpose,
}

impl SmtpSender {
    /// Creates a sender.
    ///
    /// # Errors
    /// If a setting is invalid, or no server for e-mail is configured.
    pub fn new(
        config: &SenderConfig,
        purpose: Purpose,
        mailer: Option<Arc<Mailer>>,
    ) -> anyhow::Result<Self> {
        let section = purpose.section;
        check(&config.to, &["phone", "phone_digits"]).with_context(|| format!("{section}.to"))?;
        ensure!(
            config.to.contains("{phone") && config.to.contains('@'),
            "{section}.to must be an address with the phone number, such as {{phone_digits}}@sms.example"
        );
        Ok(Self {
            mailer: mailer.with_context(|| format!("{section}.kind smtp needs mail.url"))?,
            to: config.to.clone(),
            text: purpose.text(config)?,
            keep_letters: config.keep_letters,
            purpose,
        })
    }
}

#[async_trait]
impl TextSender for SmtpSender {
    async fn send(&self, message: &TextMessage) -> Result<(), SendError> {
        let to = [
            ("phone", &*message.phone),
            ("phone_digits", message.phone_digits()),
        ];
        let mail = Mail {
            id: message.id,
            to: &fill(&self.to, &to),
            // Many providers would add it to the text message.
            subject: None,
            text: message.text(&self.text, self.purpose, self.keep_letters),
            html: None,
        };
        self.mailer.send(mail, &[]).await
    }

    fn is_idempotent(&self) -> bool {
        false
    }
}
