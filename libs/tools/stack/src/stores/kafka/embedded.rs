//! Runs the embedded stack's broker: `hexcab broker` as a child process.
//!
//! The broker is empty at each start. Before each start, every service's relay is therefore set
//! back to the oldest event that a consumer has not processed, or to the first event if that is
//! unknown. Newer events that a relay has queued meanwhile are recalled, so that they do not arrive
//! first. Consumers ignore events that they have already processed.
//!
//! Events that are never in an outbox (surge, supply, demand, decisions) are lost. Newer ones
//! follow soon.

use std::{path::Path, time::Duration};

use anyhow::Context as _;
use async_trait::async_trait;
use hexcab_chassis::Clock;
use hexcab_types::Timestamp;
use hexcab_verify::{Databases, across};

use super::NAME;
use crate::{
    child::{Child, Prepare, Spec},
    services::{self, Environment},
    stores::outboxes,
    terminal,
};

/// Comparing the events of a week with the inboxes can take long.
const REPUBLISH_TIMEOUT: Duration = Duration::from_secs(300);
/// A service that hangs must not keep the broker from starting.
const RECALL_TIMEOUT: Duration = Duration::from_secs(10);

/// Prepares the broker on this port without starting it. `postgres` is the URL of the server with
/// the outboxes.
///
/// # Errors
/// Fails when the `hexcab` binary is missing.
pub fn child(binaries: &Path, port: u16, postgres: &str, log: &Path) -> anyhow::Result<Child> {
    let mut environment = Environment::inherited();
    environment.set("EXIT_WITH_PARENT", std::process::id());
    let spec = Spec {
        name: NAME.to_owned(),
        program: services::hexcab(binaries)?,
        arguments: vec!["broker".into(), "--port".into(), port.to_string()],
        environment: environment.into(),
        log: log.to_owned(),
        ready: None,
    };
    let postgres = postgres.to_owned();
    Ok(Child::new(spec).prepared_by(RepublishOutboxes { postgres }))
}

#[derive(Debug)]
struct RepublishOutboxes {
    /// The server's URL with the password.
    postgres: String,
}

impl RepublishOutboxes {
    /// Returns the time from which on events must be published again. Fails when the services have
    /// not created their tables yet.
    async fn oldest_unprocessed(&self) -> anyhow::Result<Timestamp> {
        let now = Clock::system().now();
        let mut databases = Databases::open(&self.postgres).await?;
        let oldest = across::oldest_undelivered(&mut databases).await?;
        Ok(oldest.unwrap_or(now))
    }
}

#[async_trait]
impl Prepare for RepublishOutboxes {
    async fn prepare(&self, previous_starts: u32) -> anyhow::Result<Vec<String>> {
        let republish = async {
            let since = self.oldest_unprocessed().await;
            outboxes::republish_unhandled(&self.postgres, since.unwrap_or(Timestamp::UNIX_EPOCH))
                .await
        };
        let sent = tokio::time::timeout(REPUBLISH_TIMEOUT, republish)
            .await
            .context("the databases with the outboxes do not answer")??;
        let recall = outboxes::recall(&self.postgres, &sent);
        match tokio::time::timeout(RECALL_TIMEOUT, recall).await {
            Ok(recalled) => recalled?,
            Err(_) => terminal::warn(format_args!(
                "a service did not react within {RECALL_TIMEOUT:?}; some of its events may arrive out of order"
            )),
        }
        if sent.iter().any(|again| again.count > 0) {
            terminal::step(format_args!(
                "kafka starts empty; publishing events again: {}",
                outboxes::summary(&sent)
            ));
        }
        Ok(vec!["--generation".into(), previous_starts.to_string()])
    }
}
