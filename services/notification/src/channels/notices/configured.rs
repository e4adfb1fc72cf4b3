//! The ways to reach users that are configured: text messages with `sms.kind`, and e-mail with
//! `mail.url`.

use std::{sync::Arc, time::Duration};

use anyhow::{Context as _, ensure};
use hexcab_chassis::{Clock, Tasks};
use hexcab_sender::{
    config::SenderKind,
    mail::Mailer,
    text::{self, TextSender},
};
use tokio::sync::Notify;

use super::{
    NoticeSender,
    receipts::ReceiptTransport,
    sms::{PURPOSE, SmsTransport},
};
use crate::{
    alerts::{Alerts, not_reached::NotReached},
    config::Config,
    domain::channel::Channel,
    peers,
    texts::Texts,
};

/// What is needed to send text messages and e-mails.
pub struct Notices {
    pub texts: Arc<Texts>,
    /// The server for e-mail, if users can get receipts.
    pub mailer: Option<Arc<Mailer>>,
    pub text_sender: Option<Arc<dyn TextSender>>,
    /// The server for all e-mails.
    pub any_mailer: Option<Arc<Mailer>>,
    sms: Option<(SmsTransport, Duration)>,
    receipts: Option<(ReceiptTransport, Duration)>,
}

impl Notices {
    /// Reads the configuration and the built-in texts.
    ///
    /// # Errors
    /// If a setting or a text is invalid.
    pub fn new(config: &Config, clock: &Clock) -> anyhow::Result<Self> {
        let texts = Arc::new(Texts::new(&config.language).context("texts")?);
        let mailer = Mailer::new(&config.mail)?.map(Arc::new);
        let mail_timeout = Duration::from_millis(config.mail.timeout_ms);
        let sender = text::sender(&config.sms, PURPOSE, clock, mailer.clone())?;
        let text_sender = sender.clone();
        let any_mailer = mailer.clone();
        let public_url = config.public_url.trim_end_matches('/');
        let sms = match sender {
            None => None,
            Some(sender) => {
                let transport = SmsTransport {
                    sender,
                    identity: peers::identity(config)?,
                    trips: peers::trips(config)?,
                    links: peers::links(config)?,
                    public_url: public_url.to_owned(),
                    texts: texts.clone(),
                };
                let timeout = Duration::from_millis(config.sms.timeout_ms);
                Some((transport, timeout.max(mail_timeout)))
            }
        };
        // The server for e-mail can also be only for text messages.
        let is_for_sms = config.public_url.is_empty() && config.sms.kind == SenderKind::Smtp;
        let receipts = match mailer.filter(|_| !is_for_sms) {
            None => None,
            Some(mailer) => {
                ensure!(
                    public_url.starts_with("https://") || public_url.starts_with("http://"),
                    "public_url must be the address at which riders reach the gateway, such as https://rides.example, \
                     because e-mails (mail.url) link to receipts there"
                );
                let transport = ReceiptTransport {
                    mailer,
                    receipts: peers::receipts(config)?,
                    texts: texts.clone(),
                    public_url: public_url.to_owned(),
                };
                Some((transport, mail_timeout))
            }
        };
        Ok(Self {
            texts,
            text_sender,
            any_mailer,
            mailer: receipts
                .as_ref()
                .map(|(transport, _)| transport.mailer.clone()),
            sms,
            receipts,
        })
    }

    pub fn channels(&self) -> Vec<Channel> {
        let sms = self.sms.is_some().then_some(Channel::Sms);
        let email = self.receipts.is_some().then_some(Channel::Email);
        sms.into_iter().chain(email).collect()
    }

    /// Starts the tasks that send messages. They wait for these signals.
    pub fn spawn(
        self,
        tasks: &Tasks,
        not_reached: &NotReached,
        texts: Arc<Notify>,
        emails: Arc<Notify>,
    ) {
        let Alerts { store, clock, .. } = &not_reached.alerts;
        if let Some((transport, timeout)) = self.sms {
            let sender = NoticeSender {
                store: store.clone(),
                clock: clock.clone(),
                transport,
                timeout,
                not_reached: not_reached.clone(),
                wake: texts,
            };
            tasks.spawn("text messages", sender.run(tasks.shutdown()));
        }
        if let Some((transport, timeout)) = self.receipts {
            let sender = NoticeSender {
                store: store.clone(),
                clock: clock.clone(),
                transport,
                timeout,
                not_reached: not_reached.clone(),
                wake: emails,
            };
            tasks.spawn("e-mails", sender.run(tasks.shutdown()));
        }
    }
}
