//! Creates the monthly partitions of the ledger's entries before they are needed.

use std::time::Duration;

use hexcab_chassis::{Clock, Periodic, Schedule, Tasks};
use hexcab_pg::Pg;
use hexcab_telemetry::with_causes;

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

    /// Calls [`Self::prepare`] after each pause.
    pub fn start(self, tasks: &Tasks) {
        let schedule = Schedule::every(INTERVAL).delayed();
        tasks.every("months", schedule, self);
    }
}

impl Periodic for LedgerMonths {
    async fn run_once(&mut self) {
        self.prepare().await;
    }
}
