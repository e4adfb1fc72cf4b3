//! Passes the changes that Postgres announces to the streams of this replica.

use std::{io, time::Duration};

use hexcab_chassis::{Schedule, Tasks};
use hexcab_pg::Pg;
use sqlx::{Executor as _, postgres::PgListener};
use tokio::{sync::broadcast, time::timeout};

use super::domain::AccessChange;

/// A notification has the kind of the change, a space, and the id.
const CHANNEL: &str = "access_changes";
/// How many changes a stream can be behind, as during an import of drivers.
const BEHIND_MAX: usize = 4_096;
const RETRY_PAUSE: Duration = Duration::from_secs(1);
/// After this time without a notification, the connection is tested, with the same time limit.
const SILENCE_MAX: Duration = Duration::from_secs(10);

#[derive(Debug, Clone, Copy)]
pub(super) enum Notice {
    Changed(AccessChange),
    /// The connection is new, so earlier notifications may be lost.
    Connected,
}

#[derive(Clone)]
pub(super) struct Listener(broadcast::Sender<Notice>);

impl Listener {
    pub(super) fn start(pg: Pg, tasks: &Tasks) -> Self {
        let listener = Self(broadcast::Sender::new(BEHIND_MAX));
        let running = listener.clone();
        tasks.every("access-changes", Schedule::every(RETRY_PAUSE), move || {
            running.clone().listen_until_failure(pg.clone())
        });
        listener
    }

    pub(super) fn subscribe(&self) -> broadcast::Receiver<Notice> {
        self.0.subscribe()
    }

    async fn listen_until_failure(self, pg: Pg) {
        if let Err(error) = self.listen(&pg).await {
            tracing::warn!(%error, "Postgres does not report changes of access; retrying");
        }
    }

    /// Returns when the connection was closed.
    async fn listen(&self, pg: &Pg) -> Result<(), sqlx::Error> {
        let mut connection = PgListener::connect_with(pg.pool()).await?;
        connection.listen(CHANNEL).await?;
        self.send(Notice::Connected);
        loop {
            let Ok(received) = timeout(SILENCE_MAX, connection.try_recv()).await else {
                // A listener sends nothing, so it would never notice a connection that died silently.
                timeout(SILENCE_MAX, connection.execute("SELECT 1"))
                    .await
                    .map_err(io::Error::from)??;
                continue;
            };
            let Some(notification) = received? else {
                return Ok(());
            };
            if let Some(change) = parse(notification.payload()) {
                self.send(Notice::Changed(change));
            }
        }
    }

    fn send(&self, notice: Notice) {
        // This fails only while no gateway is connected.
        let _ = self.0.send(notice);
    }
}

fn parse(payload: &str) -> Option<AccessChange> {
    let (kind, id) = payload.split_once(' ')?;
    AccessChange::new(kind, id.parse().ok()?)
}
