//! The outboxes of the services. They contain the events that a broker may lose.
//!
//! This module only moves the position from which each service's relay publishes. The relay sends
//! the events.

use std::{fmt, time::Duration};

use anyhow::Context as _;
use futures::future::try_join_all;
use hexcab_bus::retention::{self, Table};
use hexcab_chassis::Secret;
use hexcab_pg::{Pg, PgConfig, PgError};
use hexcab_types::Timestamp;
use hexcab_verify::{Databases, across, database_url};

/// The databases with an outbox. A cluster in which nobody signs in has no database `identity`.
const OUTBOXES: [&str; 4] = ["trip", "payment", "pricing", "identity"];

/// After a loss, the events of this time are always published again. Consumers without an inbox may
/// have missed some.
const REPUBLISH_BEFORE: Duration = Duration::from_secs(3_600);

/// The events of one outbox that will be published again.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Republished {
    pub outbox: &'static str,
    pub count: u64,
    /// The time of the oldest event that the outbox still stores (real time), if older events were
    /// requested.
    pub oldest_available: Option<Timestamp>,
}

impl fmt::Display for Republished {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: publishing {} events again", self.outbox, self.count)?;
        match self.oldest_available {
            Some(at) => write!(
                f,
                "; events before {} were already deleted",
                at.to_rfc3339()
            ),
            None => Ok(()),
        }
    }
}

/// Lets every relay publish all events again that were written since this time (real time).
/// `server` is the URL of the Postgres server.
pub async fn republish(server: &str, since: Timestamp) -> anyhow::Result<Vec<Republished>> {
    republish_each(server, |_| since).await
}

/// Like [`republish`], from the oldest event of a ride that a consumer has not handled. Nobody
/// compares identity's events with inboxes, and an erasure must not be lost, so those go further
/// back.
pub(crate) async fn republish_unhandled(
    server: &str,
    oldest: Timestamp,
) -> anyhow::Result<Vec<Republished>> {
    let since = |outbox: &str| match outbox {
        "identity" => oldest - REPUBLISH_BEFORE,
        _ => oldest,
    };
    republish_each(server, since).await
}

async fn republish_each(
    server: &str,
    since: impl Fn(&str) -> Timestamp,
) -> anyhow::Result<Vec<Republished>> {
    let first = open(server, OUTBOXES[0]).await?;
    let databases: Vec<String> = sqlx::query_scalar("SELECT datname::text FROM pg_database")
        .fetch_all(first.pool())
        .await
        .context("cannot list the databases")?;
    let mut all = Vec::new();
    for outbox in OUTBOXES {
        if databases.iter().all(|database| database != outbox) {
            continue;
        }
        let pg = open(server, outbox).await?;
        let (count, oldest_available) = rewind(&pg, since(outbox))
            .await
            .with_context(|| format!("cannot publish the events of {outbox} again"))?;
        all.push(Republished {
            outbox,
            count,
            oldest_available,
        });
    }
    Ok(all)
}

/// Publishes again what a consumer had not handled when the broker's events were lost, at this time
/// (real time). Consumers ignore the others.
pub async fn republish_after_loss(server: &str, at: Timestamp) -> anyhow::Result<Vec<Republished>> {
    let unhandled = async {
        let mut databases = Databases::open(server).await?;
        across::oldest_undelivered(&mut databases).await
    };
    // Without all databases, it is unknown what was handled.
    let oldest = unhandled.await.unwrap_or(Some(Timestamp::UNIX_EPOCH));
    republish(server, (at - REPUBLISH_BEFORE).min(oldest.unwrap_or(at))).await
}

/// Waits until the relays have discarded the events that they queued before [`republish`] returned
/// `republished`. The broker must be down.
pub(crate) async fn recall(server: &str, republished: &[Republished]) -> anyhow::Result<()> {
    let recalls = republished
        .iter()
        .filter(|again| again.count > 0)
        .map(|again| async move {
            let pg = open(server, again.outbox).await?;
            hexcab_bus::recall(&pg)
                .await
                .with_context(|| format!("cannot recall the events of {}", again.outbox))
        });
    try_join_all(recalls).await?;
    Ok(())
}

async fn open(server: &str, database: &str) -> anyhow::Result<Pg> {
    let config = PgConfig {
        url: Secret::new(database_url(server, database)),
        max_connections: 1,
        // This includes connecting, which is slow on a busy machine.
        acquire_timeout_ms: 30_000,
        // Counting the events of a week can take long.
        statement_timeout_ms: 60_000,
        // A recall waits for a lock of the relay.
        lock_timeout_ms: 60_000,
        ..PgConfig::default()
    };
    Pg::connect(&config, "hexcab")
        .await
        .with_context(|| format!("cannot open the database {database}"))
}

/// Moves the relay's position back. A service that never ran has no outbox yet.
async fn rewind(pg: &Pg, since: Timestamp) -> Result<(u64, Option<Timestamp>), PgError> {
    let exists: bool = sqlx::query_scalar("SELECT to_regclass('outbox_cursor') IS NOT NULL")
        .fetch_one(pg.pool())
        .await?;
    if !exists {
        return Ok((0, None));
    }
    let count = hexcab_bus::republish(pg, since).await?;
    let kept_from = retention::complete_since(pg, Table::Outbox).await?;
    Ok((count, kept_from.filter(|at| *at > since)))
}

/// Describes the numbers of events in one line.
pub fn summary(sent: &[Republished]) -> String {
    let parts: Vec<String> = sent
        .iter()
        .map(|republished| format!("{} of {}", republished.count, republished.outbox))
        .collect();
    parts.join(", ")
}
