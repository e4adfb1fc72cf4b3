//! Adds the receipts from before an upgrade to the daily sums of sales, the newest first. Until
//! then the report reads these receipts, which is slower.

use std::time::Duration;

use hexcab_chassis::Tasks;
use hexcab_pg::Pg;
use hexcab_telemetry::with_causes;

const RECEIPTS_PER_STEP: i32 = 2_000;
/// Leaves about half of a core to the rides.
const PAUSE: Duration = Duration::from_millis(50);
const RETRY_DELAY: Duration = Duration::from_secs(10);

/// The task ends when all receipts are summed.
pub fn start(pg: Pg, tasks: &Tasks) {
    let shutdown = tasks.shutdown();
    tasks.spawn("earlier sales", async move {
        shutdown.run_until_cancelled(sum_all(&pg)).await;
        Ok(())
    });
}

async fn sum_all(pg: &Pg) {
    loop {
        let step = sqlx::query_scalar("SELECT sum_earlier_sales($1)").bind(RECEIPTS_PER_STEP);
        let delay = match step.fetch_one(pg.pool()).await {
            Ok(false) => return,
            Ok(true) => PAUSE,
            Err(error) => {
                let error = with_causes(&error);
                tracing::warn!(error, "cannot sum the sales of earlier days; retrying");
                RETRY_DELAY
            }
        };
        tokio::time::sleep(delay).await;
    }
}
