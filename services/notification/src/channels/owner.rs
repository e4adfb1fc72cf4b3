//! Sends messages to the owner of a server. It needs no database and no running service, because
//! these can be what the message is about.

use std::sync::Arc;

use anyhow::{Context as _, ensure};
use hexcab_chassis::Clock;
use hexcab_sender::{
    SendError,
    mail::{Mail, Mailer},
    text::{self, TextMessage, TextSender},
};
use hexcab_text::printable;
use reqwest::Url;
use serde_json::json;
use uuid::Uuid;

use super::notices::sms::PURPOSE;
use crate::config::Config;

/// A text message is cut after this many letters.
const SMS_MAX: usize = 450;

pub struct Owner {
    email: Option<(String, Arc<Mailer>)>,
    phone: Option<(String, Arc<dyn TextSender>)>,
    pub heartbeat: Option<Url>,
}

impl Owner {
    /// Fails when an address is invalid, or has no provider.
    pub fn new(config: &Config) -> anyhow::Result<Self> {
        let set = |text: &str| Some(text.trim().to_owned()).filter(|text| !text.is_empty());
        let mailer = Mailer::new(&config.mail)?.map(Arc::new);
        let email = set(&config.owner.email).map(|address| {
            ensure!(
                address.contains('@'),
                "owner.email must be an e-mail address"
            );
            let mailer = mailer
                .clone()
                .context("owner.email needs a mail server; set mail.url")?;
            Ok((address, mailer))
        });
        let phone = set(&config.owner.phone).map(|number| {
            let digits = number.strip_prefix('+').unwrap_or_default();
            ensure!(
                digits.parse::<u64>().is_ok(),
                "owner.phone must be a + and digits, such as +14155550100"
            );
            let sender = text::sender(&config.sms, PURPOSE, &Clock::system(), mailer.clone())?;
            Ok((
                number,
                sender.context("owner.phone needs a provider; set sms.kind")?,
            ))
        });
        let heartbeat = set(config.owner.heartbeat_url.expose()).map(|text| {
            let url = Url::parse(&text)
                .ok()
                .filter(|url| ["http", "https"].contains(&url.scheme()));
            url.context("owner.heartbeat_url must begin with https:// or http://")
        });
        Ok(Self {
            email: email.transpose()?,
            phone: phone.transpose()?,
            heartbeat: heartbeat.transpose()?,
        })
    }

    pub fn addresses(&self) -> Vec<String> {
        let email = self.email.iter().map(|(address, _)| address.clone());
        email
            .chain(self.phone.iter().map(|(number, _)| number.clone()))
            .collect()
    }

    /// Sends to one of [`Self::addresses`]. All attempts of a message have the same `id`.
    pub async fn send(
        &self,
        id: Uuid,
        to: &str,
        subject: &str,
        text: &str,
    ) -> Result<(), SendError> {
        if let Some((_, mailer)) = self.email.as_ref().filter(|(address, _)| address == to) {
            let mail = Mail {
                id,
                to,
                subject: Some(subject),
                text: text.to_owned(),
                html: None,
            };
            return mailer.send(mail, &[]).await;
        }
        let Some((phone, sender)) = self.phone.as_ref().filter(|(number, _)| number == to) else {
            return Err(SendError::Refused(
                "the owner has another address now".to_owned(),
            ));
        };
        let content = format!("{subject}\n{text}");
        let content: String = printable(&content).chars().take(SMS_MAX).collect();
        let message = TextMessage {
            id,
            phone: phone.clone(),
            data: json!({"phone": phone, "text": content}),
            content,
            event: "server.problem",
        };
        sender.send(&message).await
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_address_that_cannot_be_reached_is_refused_with_its_setting() {
        for (setting, expected) in [
            ("owner.email=ana", "must be an e-mail address"),
            ("owner.email=ana@example.com", "set mail.url"),
            ("owner.phone=0171 555", "a + and digits"),
            ("owner.phone=+14155550100", "set sms.kind"),
            ("owner.heartbeat_url=beat.example", "https://"),
        ] {
            let config = hexcab_chassis::config::read(None, &[], &[setting.to_owned()]).unwrap();
            let error = Owner::new(&config).err().unwrap().to_string();
            assert!(error.contains(expected), "{setting}: {error}");
        }
    }
}
