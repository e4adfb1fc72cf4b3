//! Sends text messages and e-mails to users whose app is not open.
//!
//! - [`sms`]: text messages about a ride; `ride_text`: their words
//! - [`receipts`]: e-mails with receipts; [`configured`]: which of them are on
//!
//! **Invariant:** a message whose fate is unknown, because the process died or the provider did not
//! answer, is sent again only if the provider recognises repetitions. So nobody gets it twice, and
//! in rare cases nobody gets it; it is in the user's log anyway.

pub mod configured;
pub mod receipts;
pub(crate) mod ride_text;
pub mod sms;

use std::{sync::Arc, time::Duration};

use async_trait::async_trait;
use hexcab_chassis::Clock;
use hexcab_pg::{
    PgError,
    leased::{LeasedWork, Round, Runner},
};
use hexcab_sender::SendError;
use hexcab_telemetry::metrics::{Counter, KeyValue};
use hexcab_types::Timestamp;
use tokio::sync::Notify;
use tokio_util::sync::CancellationToken;

use super::retries::message_delay;
use crate::{
    alerts::not_reached::NotReached,
    domain::{channel::Channel, message::Kind, user::User},
    store::{Store, notices::Notice, sent_texts::RideText},
};

static NOTICES: Counter = Counter::new(
    "hexcab.notification.notices",
    "{attempt}",
    "attempts to send an SMS or e-mail, by channel and result: sent, retried, refused, unwanted or unknown",
);

/// How many messages of a channel are sent at the same time.
const AT_ONCE: u32 = 16;
/// Time for the questions to other services before a message is sent, which is a part of its lease.
const COMPOSING: Duration = Duration::from_secs(20);
/// How often the database is asked for work that another replica has left.
const POLL: Duration = Duration::from_secs(5);
/// Shortest pause between two questions to the database, unless there is something new.
const PAUSE_MIN: Duration = Duration::from_millis(50);

/// Why there is no message to send.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum NotComposed {
    /// The user does not want it, or cannot get it.
    Unwanted,
    /// The user's phone can get no text messages.
    Landline,
    /// Another service is not available.
    Later(String),
}

impl From<tonic::Status> for NotComposed {
    /// What does not exist any more was erased with its account.
    fn from(status: tonic::Status) -> Self {
        if status.code() == tonic::Code::NotFound {
            Self::Unwanted
        } else {
            Self::Later(status.to_string())
        }
    }
}

/// Writes the messages of one channel, and passes them to its provider.
#[async_trait]
pub trait Transport: Send + Sync {
    type Message: Send + Sync;

    const CHANNEL: Channel;

    /// Prepares a message.
    ///
    /// # Errors
    /// If there is nothing to send, or not now.
    async fn compose(&self, notice: &Notice, now: Timestamp) -> Result<Self::Message, NotComposed>;

    /// Sends a message.
    ///
    /// # Errors
    /// If it was not sent, or if this is unknown.
    async fn send(&self, message: &Self::Message) -> Result<(), SendError>;

    /// Whether the provider recognises a repeated message by its id, and passes it on once.
    fn is_idempotent(&self) -> bool;
}

/// What happens with a notice after an attempt.
enum Next {
    Delete,
    /// Another attempt after a wait. `handed_over` says whether the provider may have taken the
    /// message.
    Retry {
        after: Option<Duration>,
        handed_over: bool,
    },
    /// Somebody else has deleted the notice or taken it.
    Gone,
}

pub struct NoticeSender<T> {
    pub store: Store,
    /// The machine's time.
    pub clock: Clock,
    pub transport: T,
    pub timeout: Duration,
    pub not_reached: NotReached,
    /// Signals that there are new notices.
    pub wake: Arc<Notify>,
}

impl<T: Transport> NoticeSender<T> {
    /// Sends notices until shutdown. Those that have begun are finished.
    pub async fn run(self, shutdown: CancellationToken) -> anyhow::Result<()> {
        let runner = Runner {
            at_once: AT_ONCE,
            pause_min: PAUSE_MIN,
            poll_interval: POLL,
            clock: self.clock.clone(),
            wake: self.wake.clone(),
        };
        runner.run(&self, &shutdown).await;
        Ok(())
    }

    async fn deliver(&self, notice: Notice) {
        let recorded = match self.attempt(&notice).await {
            Ok((result, next)) => {
                let channel = KeyValue::new("hexcab.notice.channel", T::CHANNEL.as_str());
                NOTICES.add(1, &[channel, KeyValue::new("hexcab.notice.result", result)]);
                self.record(&notice, next).await
            }
            Err(error) => Err(error),
        };
        if let Err(error) = recorded {
            // The lease ends, and the notice is handled as after a crash.
            tracing::warn!(%error, notice = %notice.id, "cannot record the result of an SMS or e-mail");
        }
    }

    async fn attempt(&self, notice: &Notice) -> Result<(&'static str, Next), PgError> {
        let id = notice.id;
        let channel = T::CHANNEL.as_str();
        let is_idempotent = self.transport.is_idempotent();
        if notice.was_handed_over && !is_idempotent {
            tracing::warn!(notice = %id, channel, "a message is not repeated, because it may have been sent");
            return Ok(("unknown", Next::Delete));
        }
        let text = Self::ride_text(notice);
        let message = match self.compose(notice, text.as_ref()).await? {
            Ok(message) => message,
            Err(NotComposed::Landline) => return self.skip_landline(notice, text).await,
            Err(NotComposed::Unwanted) => return Ok(("unwanted", Next::Delete)),
            Err(NotComposed::Later(error)) => {
                tracing::info!(notice = %id, channel, error, "a message cannot be written now; retrying");
                // The provider was not called, so what is known about earlier attempts stays.
                let retry = Next::Retry {
                    after: None,
                    handed_over: notice.was_handed_over,
                };
                return Ok(("retried", retry));
            }
        };
        // This is committed before the provider is called, so that after a crash the next attempt
        // knows that the message may have been sent. The provider's report can arrive before its
        // answer does, so the text is remembered at the same time.
        let is_wanted = match &text {
            Some(text) => {
                self.store
                    .hand_over_text(notice, text, self.clock.now())
                    .await?
            }
            None => self.store.hand_over(notice).await?,
        };
        if !is_wanted {
            if let Some(rider) = text.as_ref().map(|text| text.rider)
                && self.store.has_landline(rider).await?
            {
                return self.skip_landline(notice, text).await;
            }
            return Ok(("unwanted", Next::Gone));
        }
        Ok(match self.transport.send(&message).await {
            Ok(()) => ("sent", Next::Delete),
            Err(SendError::Refused(error)) => {
                tracing::warn!(notice = %id, channel, error, "the provider refuses a message");
                if let Some(text) = text {
                    self.not_reached.raise(text).await?;
                }
                ("refused", Next::Delete)
            }
            Err(SendError::NotSent { error, retry_after }) => {
                tracing::info!(notice = %id, channel, error, "a message was not sent; retrying");
                let retry = Next::Retry {
                    after: retry_after,
                    handed_over: false,
                };
                ("retried", retry)
            }
            Err(SendError::Unanswered(error)) if is_idempotent => {
                tracing::info!(notice = %id, channel, error, "a message may not have been sent; retrying");
                let retry = Next::Retry {
                    after: None,
                    handed_over: true,
                };
                ("retried", retry)
            }
            Err(SendError::Unanswered(error)) => {
                tracing::warn!(notice = %id, channel, error, "a message is not repeated, because it may have been sent");
                ("unknown", Next::Delete)
            }
        })
    }

    fn ride_text(notice: &Notice) -> Option<RideText> {
        let User::Rider(rider) = notice.user else {
            return None;
        };
        // What the provider reports about a passenger's number says nothing about the rider's.
        (T::CHANNEL == Channel::Sms && !notice.is_to_passenger).then(|| RideText {
            id: notice.id,
            rider,
            trip: notice.trip,
            city: notice.city.clone(),
        })
    }

    async fn compose(
        &self,
        notice: &Notice,
        text: Option<&RideText>,
    ) -> Result<Result<T::Message, NotComposed>, PgError> {
        let composed = self.transport.compose(notice, self.clock.now()).await;
        // For a message that is sent, the statement that hands it over checks this.
        if let (Err(_), Some(text)) = (&composed, text)
            && self.store.has_landline(text.rider).await?
        {
            return Ok(Err(NotComposed::Landline));
        }
        Ok(composed)
    }

    /// An operator who books for a landline knows that it gets no messages. They must learn only
    /// that the caller waits for a car that will not come.
    async fn skip_landline(
        &self,
        notice: &Notice,
        text: Option<RideText>,
    ) -> Result<(&'static str, Next), PgError> {
        if let Some(text) = text
            && matches!(notice.kind, Kind::TripCancelled | Kind::NoDriverFound)
        {
            self.not_reached.raise(text).await?;
        }
        Ok(("unwanted", Next::Delete))
    }

    async fn record(&self, notice: &Notice, next: Next) -> Result<(), PgError> {
        match next {
            Next::Delete => self.store.delete_notice(notice.id).await,
            Next::Retry { after, handed_over } => {
                let wait = message_delay(notice.attempt, after);
                let at = self.clock.now() + wait;
                self.store.retry_notice(notice, at, handed_over).await
            }
            Next::Gone => Ok(()),
        }
    }
}

impl<T: Transport> LeasedWork for NoticeSender<T> {
    type Row = Notice;

    const ROWS: &'static str = "text messages and e-mails";

    const CHECKS_BEFORE_CLAIM: bool = true;

    async fn claim(&self, round: Round<'_>) -> anyhow::Result<Vec<Notice>> {
        let Round { now, room, .. } = round;
        // The lease must outlast the attempt, or another replica would take the notice while it is
        // being sent.
        let lease = self.timeout + COMPOSING;
        Ok(self
            .store
            .claim_notices(T::CHANNEL, now, lease, room)
            .await?)
    }

    async fn next_due(&self, round: Round<'_>) -> anyhow::Result<Option<Timestamp>> {
        Ok(self.store.next_notice(T::CHANNEL, round.now).await?)
    }

    async fn handle(&self, notice: Notice) {
        self.deliver(notice).await;
    }
}
