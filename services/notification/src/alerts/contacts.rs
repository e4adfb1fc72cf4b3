//! Sends each SOS to the phones and e-mail addresses that the city has for it, so that it also
//! reaches somebody at night.
//!
//! In contrast to messages to riders, these are repeated until a provider has certainly taken them:
//! it is better to be told twice about an SOS than never.

use std::{sync::Arc, time::Duration};

use chrono::TimeDelta;
use hexcab_chassis::{Clock, Schedule, Tasks};
use hexcab_pg::leased::{LeasedWork, Round, Runner};
use hexcab_proto::identity::v1::{GetContactRequest, GetDriverRequest};
use hexcab_sender::{
    SendError,
    mail::{Mail, Mailer},
    text::{TextMessage, TextSender},
};
use hexcab_types::Timestamp;
use serde_json::json;
use tokio::sync::Notify;

use crate::{
    channels::{notices::ride_text::car, retries::message_delay},
    domain::{
        alert::{Alert, AlertKind},
        channel::Channel,
        text,
    },
    peers::IdentityPeers,
    store::{Store, alert_notices::AlertNotice},
    texts::Texts,
};

/// How many messages are sent at the same time.
const AT_ONCE: u32 = 8;
/// Interval at which the database is searched for messages that another replica has written.
const POLL: Duration = Duration::from_secs(2);
/// How long one attempt can take, with the questions to identity.
const LEASE: Duration = Duration::from_secs(30);
/// Time limit for asking identity who the person is. Without an answer, the message is sent all the
/// same.
const ASK_WITHIN: Duration = Duration::from_secs(2);
/// How often old alerts are deleted.
const CLEANUP_INTERVAL: Duration = Duration::from_secs(3_600);
const PAGE: &str = "/console/alerts";

pub struct AlertSender {
    pub store: Store,
    /// The machine's time.
    pub clock: Clock,
    /// The provider of text messages, if there is one.
    pub sms: Option<Arc<dyn TextSender>>,
    /// The server for e-mail, if there is one.
    pub mailer: Option<Arc<Mailer>>,
    /// Knows the phone numbers and cars of people, if it is configured.
    pub identity: Option<IdentityPeers>,
    pub texts: Arc<Texts>,
    /// The address of the gateway, without a slash at its end. It can be empty.
    pub public_url: String,
    /// Signals that there are new messages.
    pub wake: Arc<Notify>,
    /// The city's clock.
    pub city: Clock,
    /// Days after which closed alerts are deleted.
    pub keep_days: u32,
}

impl AlertSender {
    /// Sends messages, and deletes old alerts. At shutdown, messages that have begun are finished.
    /// One without an answer does not delay the next SOS.
    pub fn start(self, tasks: &Tasks) {
        let runner = Runner {
            at_once: AT_ONCE,
            pause_min: POLL,
            poll_interval: POLL,
            clock: self.clock.clone(),
            wake: self.wake.clone(),
        };
        let schedule = Schedule::every(CLEANUP_INTERVAL).on(&self.clock);
        let sender = Arc::new(self);
        let cleaner = sender.clone();
        tasks.every("old alerts", schedule, move || cleaner.clone().delete_old());
        let shutdown = tasks.shutdown();
        tasks.spawn("alert messages", async move {
            runner.run(&*sender, &shutdown).await;
            Ok(())
        });
    }

    async fn delete_old(self: Arc<Self>) {
        let before = self.city.now() - TimeDelta::days(self.keep_days.into());
        if let Err(error) = self.store.delete_alerts(before).await {
            tracing::warn!(%error, "cannot delete old alerts; they are deleted later");
        }
    }

    async fn deliver(&self, notice: AlertNotice) {
        let alert = notice.alert.raised.id;
        let channel = notice.channel.as_str();
        let recorded = match self.send(&notice).await {
            Ok(()) => {
                tracing::info!(alert.id = %alert, channel, "sent an SOS to a contact");
                self.store.delete_alert_notice(notice.id).await
            }
            Err(SendError::Refused(error)) => {
                tracing::error!(alert.id = %alert, channel, error, "an SOS cannot be sent to a contact; check safety in city.toml, sms and mail");
                self.store.delete_alert_notice(notice.id).await
            }
            Err(error) => {
                tracing::error!(alert.id = %alert, channel, %error, "an SOS was not sent to a contact; retrying");
                let asked = match error {
                    SendError::NotSent { retry_after, .. } => retry_after,
                    SendError::Refused(_) | SendError::Unanswered(_) => None,
                };
                let wait = message_delay(notice.attempt, asked);
                let at = self.clock.now() + wait;
                self.store.retry_alert_notice(notice.id, at).await
            }
        };
        if let Err(error) = recorded {
            // The lease ends, and the message is sent again.
            tracing::warn!(%error, "cannot record that an SOS was sent");
        }
    }

    async fn send(&self, notice: &AlertNotice) -> Result<(), SendError> {
        let text = self.text(&notice.alert).await;
        let missing = |setting| SendError::Refused(format!("{setting} is not configured"));
        match notice.channel {
            Channel::Sms => {
                let sender = self.sms.as_ref().ok_or_else(|| missing("sms.kind"))?;
                let message = TextMessage {
                    id: notice.id,
                    event: "message.sms",
                    data: json!({"phone": notice.contact, "kind": AlertKind::Sos.as_str(), "text": text}),
                    phone: notice.contact.clone(),
                    content: text,
                };
                sender.send(&message).await
            }
            Channel::Email => {
                let mailer = self.mailer.as_ref().ok_or_else(|| missing("mail.url"))?;
                let mail = Mail {
                    id: notice.id,
                    to: &notice.contact,
                    subject: Some(AlertKind::Sos.as_str()),
                    text,
                    html: None,
                };
                mailer.send(mail, &[]).await
            }
        }
    }

    /// What a person needs to help: who it is, where they are, and in which car.
    async fn text(&self, alert: &Alert) -> String {
        let raised = &alert.raised;
        let asking = async { tokio::join!(self.phone(alert), self.car(alert)) };
        // An SOS without the phone number and the car is better than a late one.
        let (phone, car) = tokio::select! {
            biased;
            known = asking => known,
            () = self.clock.sleep(ASK_WITHIN) => (String::new(), String::new()),
        };
        let position = raised
            .position
            .map(|at| format!("{:.5}, {:.5}", at.lat(), at.lon()));
        let link = match self.public_url.as_str() {
            "" => String::new(),
            url => format!("{url}{PAGE}"),
        };
        let values = [
            ("phone", phone.as_str()),
            ("car", car.as_str()),
            ("position", position.as_deref().unwrap_or_default()),
            ("link", link.as_str()),
        ];
        let template = self.texts.language(&raised.city, "").text("alert.SOS");
        text::message(template, &values)
    }

    async fn phone(&self, alert: &Alert) -> String {
        let (Some(identity), Some(user)) = (&self.identity, alert.raised.user) else {
            return String::new();
        };
        let request = GetContactRequest {
            account: user.to_string(),
        };
        let found = identity.contacts.clone().get_contact(request).await;
        found.map_or_else(|_| String::new(), |found| found.into_inner().phone)
    }

    async fn car(&self, alert: &Alert) -> String {
        let (Some(identity), Some(driver)) = (&self.identity, alert.raised.driver) else {
            return String::new();
        };
        let request = GetDriverRequest {
            name: driver.name(),
        };
        let found = identity.drivers.clone().get_driver(request).await;
        let driver = found.ok().and_then(|found| found.into_inner().driver);
        driver.as_ref().map_or_else(String::new, car)
    }
}

impl LeasedWork for AlertSender {
    type Row = AlertNotice;

    const ROWS: &'static str = "messages about an SOS";

    async fn claim(&self, round: Round<'_>) -> anyhow::Result<Vec<AlertNotice>> {
        let Round { now, room, .. } = round;
        Ok(self.store.claim_alert_notices(now, LEASE, room).await?)
    }

    // A retry waits for the next poll.
    async fn next_due(&self, _: Round<'_>) -> anyhow::Result<Option<Timestamp>> {
        Ok(None)
    }

    async fn handle(&self, notice: AlertNotice) {
        self.deliver(notice).await;
    }
}
