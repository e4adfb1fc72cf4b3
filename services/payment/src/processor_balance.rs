//! Reads the changes of our balance at the processor, and posts its fees and its payouts to our
//! bank account. The ledger's account `processor` then has the balance that the processor shows.
//!
//! Invariant: each change is posted once, because the ids of its transfers follow from its id. So
//! readings may overlap, and one that is interrupted begins again.

pub(crate) mod journal;
pub(crate) mod store;

use std::{sync::Arc, time::Duration};

use hexcab_chassis::{Clock, Periodic, Schedule, Tasks};

use self::store::BalanceStore;
use crate::{
    context::Context,
    database::Database,
    processor::{
        TimeRange,
        balance_change::{BalanceChange, Cause},
        http::HttpProcessor,
    },
};

/// How much of the last reading is read again. The processor's clock can differ from ours, and a
/// change can appear in its list some time after its creation.
const OVERLAP: Duration = Duration::from_secs(15 * 60);
/// How often each replica checks whether a reading is due.
const CHECKS_PER_INTERVAL: u32 = 8;

pub(crate) fn start(context: &Context) {
    let interval_s = context.config.processor.balance_interval_s;
    if interval_s == 0 {
        return;
    }
    let reader = BalanceReader {
        store: context.db.clone(),
        processor: context.processor.clone(),
        interval: Duration::from_secs(interval_s.into()),
    };
    let tasks = &context.tasks;
    reader.start(tasks);
}

/// Posts the processor's fees and payouts.
pub struct BalanceReader {
    pub store: Database,
    pub processor: Arc<HttpProcessor>,
    /// Real time between two readings of any replica.
    pub interval: Duration,
}

impl BalanceReader {
    fn store(&self) -> BalanceStore {
        BalanceStore::new(self.store.clone())
    }

    /// Reads the balance whenever that is due.
    pub fn start(self, tasks: &Tasks) {
        let schedule = Schedule::every(self.interval / CHECKS_PER_INTERVAL).delayed();
        tasks.every("processor's balance", schedule, self);
    }

    /// Posts the changes since the last complete reading.
    ///
    /// # Errors
    /// Fails if the processor or the database does not answer. The next reading repeats this one.
    pub async fn read_if_due(&self) -> anyhow::Result<()> {
        let Some(from) = self
            .store()
            .begin_balance_reading(self.interval, OVERLAP)
            .await?
        else {
            return Ok(());
        };
        let now = Clock::system().now();
        let within = TimeRange {
            from,
            // The processor's times are whole seconds, and the end of the range is excluded.
            until: now + Duration::from_secs(1),
        };
        let mut after = None;
        loop {
            let page = self
                .processor
                .balance_changes(within, after.as_deref())
                .await?;
            for change in &page.items {
                self.post(change).await?;
            }
            after = page.next;
            if after.is_none() {
                return Ok(self.store().end_balance_reading(now).await?);
            }
        }
    }

    async fn post(&self, change: &BalanceChange) -> anyhow::Result<()> {
        if let Cause::Other { category } = &change.cause {
            tracing::warn!(
                id = change.id,
                category,
                amount = %change.amount,
                "the balance at the processor has changed for a reason that has no account; enter the transfer with SQL"
            );
        }
        Ok(self.store().post_balance_change(change).await?)
    }
}

impl Periodic for BalanceReader {
    async fn run_once(&mut self) {
        if let Err(error) = self.read_if_due().await {
            let error = format!("{error:#}");
            tracing::warn!(error, "cannot post the processor's fees and payouts");
        }
    }
}
