//! Creates the monthly partitions of the ledger's entries before they are needed.

use std::time::Duration;

use hexcab_chassis::{Clock, Schedule};
use hexcab_pg::Pg;
use hexcab_telemetry::with_causes;
use tokio_util::sync::CancellationToken;

/// Pause between two checks, in machine time. It is short because the clock of a simulated city
/// can pass a month in less than an hour.
const INTERVAL: Duration = Duration::from_secs(60);

pub struct LedgerMonths {
    /// Has the role that owns the tables.
    pub owner: Pg,
    /// The city's clock, which gives transfers their time.
    pub clock: Clock,
}

impl LedgerMonths {
    /// A failure is only logged, because entries without a partition go to the default partition.
    pub async fn prepare(&self) {
        if let Err(error) = hexcab_ledger::prepare_months(&self.owner, self.clock.now()).await {
            let error = with_causes(&error);
            tracing::warn!(error, "cannot create the ledger's next months; retrying");
        }
    }

    /// Calls [`Self::prepare`] after each pause, until `shutdown` is cancelled.
    pub async fn run(self, shutdown: CancellationToken) -> anyhow::Result<()> {
        Schedule::every(INTERVAL)
            .delayed()
            .until(&shutdown, async || {
                self.prepare().await;
            })
            .await;
        Ok(())
    }
}
