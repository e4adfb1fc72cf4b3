//! Tells a command when to stop: the first request asks for a graceful stop, the second one for an
//! immediate stop.
//!
//! A request is Ctrl-C, SIGTERM, or the end of the parent process named in
//! `HEXCAB_EXIT_WITH_PARENT`. Invariant: after the second request this process exits within
//! [`FORCED_EXIT_AFTER`], even if the cleanup hangs. The processes that it started end with it.

use std::{future::Future, time::Duration};

use anyhow::Context as _;
use hexcab_chassis::{Tasks, shutdown_signal};
use tokio_util::sync::CancellationToken;

use crate::terminal;

/// The process id of the parent. The parent sets it when this process must not outlive it.
const EXIT_WITH_PARENT: &str = "HEXCAB_EXIT_WITH_PARENT";
/// How often to check whether the parent still runs.
const PARENT_POLL: Duration = Duration::from_millis(250);
/// The longest time that the cleanup may take after the second request.
const FORCED_EXIT_AFTER: Duration = Duration::from_secs(10);
/// The exit code that a shell reports for a process ended by Ctrl-C.
const INTERRUPTED: i32 = 130;

/// The stop requests of one command. All clones see the same requests.
#[derive(Debug, Clone, Default)]
pub struct Stop {
    graceful: CancellationToken,
    immediate: CancellationToken,
}

impl Stop {
    /// Handles signals, and watches the parent if one is named.
    ///
    /// # Errors
    /// Fails when `HEXCAB_EXIT_WITH_PARENT` is not a process id.
    pub fn listen() -> anyhow::Result<Self> {
        let tasks = Tasks::new();
        let stop = Self::default();
        if let Some(parent) = parent()? {
            let stop = stop.clone();
            tasks.spawn("parent", async move {
                until_orphaned(parent).await;
                terminal::warn("the process that started this one is gone; stopping");
                stop.cancel();
                Ok(())
            });
        }
        let signalled = stop.clone();
        tasks.spawn("signals", async move {
            shutdown_signal().await;
            signalled.cancel();
            shutdown_signal().await;
            terminal::warn("a second stop request arrived; stopping immediately");
            signalled.request_immediate_stop();
            tokio::time::sleep(FORCED_EXIT_AFTER).await;
            std::process::exit(INTERRUPTED)
        });
        Ok(stop)
    }

    pub fn cancel(&self) {
        self.graceful.cancel();
    }

    pub(crate) fn request_immediate_stop(&self) {
        self.graceful.cancel();
        self.immediate.cancel();
    }

    pub fn is_cancelled(&self) -> bool {
        self.graceful.is_cancelled()
    }

    /// Waits until a stop is requested.
    pub async fn cancelled(&self) {
        self.graceful.cancelled().await;
    }

    pub async fn immediate_stop_requested(&self) {
        self.immediate.cancelled().await;
    }

    /// Runs the work until a stop is requested. `before` completes the error message "stopped
    /// before …".
    ///
    /// # Errors
    /// Returns the error of the work, or an error that says that the command was stopped.
    pub async fn or<T>(
        &self,
        before: &str,
        work: impl Future<Output = anyhow::Result<T>>,
    ) -> anyhow::Result<T> {
        tokio::select! {
            biased;
            () = self.cancelled() => anyhow::bail!("stopped before {before}"),
            done = work => done,
        }
    }
}

fn parent() -> anyhow::Result<Option<i32>> {
    let Some(text) = std::env::var_os(EXIT_WITH_PARENT) else {
        return Ok(None);
    };
    let text = text.to_string_lossy();
    let id = text
        .parse()
        .with_context(|| format!("{EXIT_WITH_PARENT}={text}: the value must be a process id"))?;
    Ok(Some(id))
}

/// Waits until `parent` is no longer the parent of this process.
async fn until_orphaned(parent: i32) {
    while nix::unistd::getppid().as_raw() == parent {
        tokio::time::sleep(PARENT_POLL).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn only_the_end_of_the_named_parent_counts() {
        let own = nix::unistd::getppid().as_raw();
        let other = i32::MAX;
        let limit = Duration::from_secs(60);
        assert!(
            tokio::time::timeout(limit, until_orphaned(other))
                .await
                .is_ok()
        );
        assert!(
            tokio::time::timeout(limit, until_orphaned(own))
                .await
                .is_err()
        );
    }

    #[tokio::test]
    async fn work_does_not_start_after_a_stop_request() {
        let stop = Stop::default();
        assert_eq!(stop.or("it", async { Ok(1) }).await.unwrap(), 1);
        stop.cancel();
        let never: anyhow::Result<()> = stop
            .or("the work", async { panic!("the work must not start") })
            .await;
        assert_eq!(never.unwrap_err().to_string(), "stopped before the work");
    }

    #[tokio::test]
    async fn an_immediate_stop_is_also_a_graceful_stop() {
        let stop = Stop::default();
        stop.request_immediate_stop();
        stop.immediate_stop_requested().await;
        assert!(stop.is_cancelled());
    }
}
