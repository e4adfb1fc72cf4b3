//! Tells the streams of all replicas that a user has a new message. Postgres passes this on when
//! the message is committed.

use std::{sync::Arc, time::Duration};

use hexcab_chassis::{Schedule, Tasks};
use hexcab_pg::Pg;
use sqlx::{
    Executor as _,
    postgres::{PgListener, PgNotification},
};
use tokio::{sync::broadcast, time::timeout};

/// The channel in Postgres. Its notifications contain the name of a user.
pub const CHANNEL: &str = "messages";
/// How many notifications a stream can be behind. One that misses some reads the messages of all
/// its users.
const BEHIND_MAX: usize = 4_096;
/// Pause before listening again after a failure.
const RETRY_PAUSE: Duration = Duration::from_secs(1);
/// After this time without a notification, the connection is tested, with the same time limit.
const SILENCE_MAX: Duration = Duration::from_secs(20);

/// Who has new messages.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum NewMessages {
    ForUser(Arc<str>),
    /// Possibly everybody, because notifications were lost.
    ForEverybody,
}

/// Passes on the notifications of Postgres.
#[derive(Debug, Clone)]
pub struct WakeUps(broadcast::Sender<NewMessages>);

impl Default for WakeUps {
    fn default() -> Self {
        Self(broadcast::channel(BEHIND_MAX).0)
    }
}

impl WakeUps {
    /// All notifications from now on.
    pub fn subscribe(&self) -> broadcast::Receiver<NewMessages> {
        self.0.subscribe()
    }

    /// Listens to Postgres, and begins again after a failure.
    pub fn start(self, pg: Pg, tasks: &Tasks) {
        tasks.every("wake-ups", Schedule::every(RETRY_PAUSE), move || {
            self.clone().listen_until_failure(pg.clone())
        });
    }

    async fn listen_until_failure(self, pg: Pg) {
        if let Err(error) = self.listen(&pg).await {
            tracing::warn!(%error, "Postgres does not report new messages; retrying");
        }
    }

    async fn listen(&self, pg: &Pg) -> Result<(), sqlx::Error> {
        let mut listener = PgListener::connect_with(pg.pool()).await?;
        listener.listen(CHANNEL).await?;
        loop {
            // A connection that was lost may have missed notifications. This is also true for a new
            // one.
            self.send(NewMessages::ForEverybody);
            while let Some(notification) = next(&mut listener, SILENCE_MAX).await? {
                self.send(NewMessages::ForUser(notification.payload().into()));
            }
        }
    }

    /// Sending fails only if no stream is open. Then nobody needs to be woken.
    fn send(&self, wake_up: NewMessages) {
        let _ = self.0.send(wake_up);
    }
}

/// A listener sends nothing, so it would never notice that a router has forgotten its connection.
async fn next(
    listener: &mut PgListener,
    silence_max: Duration,
) -> Result<Option<PgNotification>, sqlx::Error> {
    loop {
        if let Ok(received) = timeout(silence_max, listener.try_recv()).await {
            return received;
        }
        timeout(silence_max, listener.execute("SELECT 1"))
            .await
            .map_err(std::io::Error::from)??;
    }
}
