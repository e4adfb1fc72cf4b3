//! The schedule of the comparisons. All processes of the service share one schedule.

use std::time::Duration;

use hexcab_chassis::{Schedule, Tasks};
use uuid::Uuid;

use super::Reconciler;

/// How often each process checks whether a comparison is due. The first one that finds it due runs
/// it.
const CHECKS_PER_INTERVAL: u32 = 4;

/// How often the metrics are updated.
const METRICS_INTERVAL: Duration = Duration::from_secs(10);

impl Reconciler {
    /// Starts the comparisons and their metrics. If the interval is 0, comparisons run only on
    /// request.
    pub fn start_job(self, tasks: &Tasks) {
        let measured = self.clone();
        tasks.every(
            "reconciler metrics",
            Schedule::every(METRICS_INTERVAL),
            move || {
                let reconciler = measured.clone();
                async move { reconciler.update_metrics().await }
            },
        );
        let shutdown = tasks.shutdown();
        tasks.spawn("reconciler", async move {
            shutdown
                .run_until_cancelled(Box::pin(self.compare_regularly()))
                .await;
            Ok(())
        });
    }

    async fn compare_regularly(&self) {
        let interval = Duration::from_secs(self.config.interval_s.into());
        if interval.is_zero() {
            return;
        }
        loop {
            // The delay is random, so that replicas that started together do not check at the same
            // moment.
            let delay = (interval / CHECKS_PER_INTERVAL).mul_f64(0.5 + rand::random::<f64>());
            tokio::time::sleep(delay).await;
            self.run_if_due(interval).await;
        }
    }

    async fn run_if_due(&self, interval: Duration) {
        let compared = match self.runs.began_within(interval).await {
            Ok(true) => return,
            Ok(false) => self.run(Uuid::now_v7()).await,
            Err(error) => Err(error),
        };
        if let Err(error) = compared {
            tracing::warn!(%error, "the books could not be compared");
        }
    }
}
