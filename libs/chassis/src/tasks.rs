//! The background tasks of a process. Services spawn their tasks here, so each has a name and is
//! stopped at shutdown. When a task fails, the process ends, and the launcher or orchestrator
//! restarts it.

use std::{future::Future, sync::Arc, time::Duration};

use anyhow::{Context as _, anyhow};
use futures::future::BoxFuture;
use parking_lot::Mutex;
use tokio::sync::Notify;
use tokio_util::{sync::CancellationToken, task::TaskTracker};
use tracing::Instrument as _;

use crate::{Periodic, Schedule};

/// The tasks of a process. Clones share them.
#[derive(Debug, Clone, Default)]
pub struct Tasks(Arc<Inner>);

#[derive(Debug, Default)]
struct Inner {
    tracker: TaskTracker,
    shutdown: CancellationToken,
    failure: Mutex<Option<anyhow::Error>>,
    failed: Notify,
}

impl Tasks {
    /// Starts without tasks.
    pub fn new() -> Self {
        Self::default()
    }

    /// Runs the tasks that `start` begins until `shutdown`, or until the future is dropped. This is
    /// for callers that run one part of a service by itself.
    ///
    /// # Errors
    /// The first failure of a task.
    pub async fn run_until(
        shutdown: CancellationToken,
        start: impl FnOnce(&Self),
    ) -> anyhow::Result<()> {
        let tasks = Self(Arc::new(Inner {
            shutdown: shutdown.child_token(),
            ..Inner::default()
        }));
        let _stop = tasks.shutdown().drop_guard();
        start(&tasks);
        tasks.0.tracker.close();
        tokio::select! {
            biased;
            error = tasks.failed() => Err(error),
            () = tasks.0.tracker.wait() => tasks.0.failure.lock().take().map_or(Ok(()), Err),
        }
    }

    /// A token that is cancelled at shutdown. Every task must watch it.
    pub fn shutdown(&self) -> CancellationToken {
        self.0.shutdown.clone()
    }

    /// Runs a task in the background. An error or a panic ends the process.
    pub fn spawn(
        &self,
        name: &'static str,
        work: impl Future<Output = anyhow::Result<()>> + Send + 'static,
    ) {
        self.spawn_boxed(name, Box::pin(work));
    }

    /// Repeats `work` in the background until shutdown, which also interrupts a run.
    pub fn every(
        &self,
        name: &'static str,
        schedule: Schedule,
        work: impl Periodic + Send + 'static,
    ) {
        let shutdown = self.shutdown();
        self.spawn(name, async move {
            shutdown.run_until_cancelled(schedule.forever(work)).await;
            Ok(())
        });
    }

    /// Tokio's code for a task is compiled once for each type of future.
    fn spawn_boxed(&self, name: &'static str, work: BoxFuture<'static, anyhow::Result<()>>) {
        let inner = self.0.clone();
        #[expect(
            clippy::disallowed_methods,
            reason = "the only place that spawns tasks"
        )]
        let task = tokio::spawn(work.in_current_span());
        // A second task watches the first, because only a join handle reports a panic.
        self.0.tracker.spawn(async move {
            let ended = match task.await {
                Ok(ended) => ended,
                Err(join) => Err(anyhow!("the task panicked: {join}")),
            };
            if let Err(error) = ended.with_context(|| format!("task {name}")) {
                tracing::error!(task = name, error = format!("{error:#}"), "a task failed");
                inner.failure.lock().get_or_insert(error);
                // Unlike `notify_waiters`, this also wakes a caller of `failed` who begins to wait
                // later.
                inner.failed.notify_one();
            }
        });
    }

    /// Returns the first failure of a task.
    pub(crate) async fn failed(&self) -> anyhow::Error {
        loop {
            if let Some(error) = self.0.failure.lock().take() {
                return error;
            }
            self.0.failed.notified().await;
        }
    }

    /// Tells all tasks to stop and waits for them, for at most `timeout`.
    pub async fn stop(&self, timeout: Duration) {
        self.0.shutdown.cancel();
        self.0.tracker.close();
        if tokio::time::timeout(timeout, self.0.tracker.wait())
            .await
            .is_err()
        {
            tracing::warn!(
                left = self.0.tracker.len(),
                "tasks did not stop in time and are abandoned"
            );
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_panic_in_a_task_is_a_failure() {
        let tasks = Tasks::new();
        tasks.spawn("bad", async { panic!("on purpose") });
        let error = tasks.failed().await;
        assert!(format!("{error:#}").contains("bad"), "{error:#}");
    }

    #[tokio::test(start_paused = true)]
    async fn periodic_work_ends_at_shutdown() {
        let tasks = Tasks::new();
        let runs = Arc::new(Mutex::new(0));
        let counted = runs.clone();
        let second = Duration::from_secs(1);
        tasks.every("count", Schedule::every(2 * second), move || {
            *counted.lock() += 1;
            async {}
        });
        tokio::time::sleep(5 * second).await;
        tasks.stop(60 * second).await;
        assert_eq!(*runs.lock(), 3);
    }

    #[tokio::test(start_paused = true)]
    async fn a_part_runs_until_shutdown_or_its_first_failure() {
        let idle = |tasks: &Tasks| {
            tasks.every("idle", Schedule::every(Duration::from_secs(1)), || async {});
        };
        let shutdown = CancellationToken::new();
        let mut running = Box::pin(Tasks::run_until(shutdown.clone(), idle));
        let early = tokio::time::timeout(Duration::from_secs(60), &mut running).await;
        assert!(early.is_err());
        shutdown.cancel();
        running.await.unwrap();

        let failed = Tasks::run_until(CancellationToken::new(), |tasks| {
            idle(tasks);
            tasks.spawn("bad", async { Err(anyhow!("on purpose")) });
        });
        assert!(format!("{:#}", failed.await.unwrap_err()).contains("bad"));
    }

    #[tokio::test]
    async fn stopping_waits_for_the_tasks() {
        let tasks = Tasks::new();
        let shutdown = tasks.shutdown();
        let done = Arc::new(Mutex::new(false));
        let flag = done.clone();
        tasks.spawn("good", async move {
            shutdown.cancelled().await;
            *flag.lock() = true;
            Ok(())
        });
        tasks.stop(Duration::from_secs(300)).await;
        assert!(*done.lock());
    }
}
