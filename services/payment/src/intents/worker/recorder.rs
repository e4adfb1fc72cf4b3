//! Records the results of many workers in one transaction: a group commit. Results that arrive
//! during a transaction share the next one, so none waits for a timer.
//!
//! Invariant: if a shared transaction fails, each result is recorded by itself. So an expired lease
//! or an invalid result affects no other step.

use parking_lot::Mutex;
use tokio::sync::oneshot::{self, error::TryRecvError};

use crate::{
    database::StoreError,
    intents::{
        domain::decide::Command,
        store::{Claim, IntentStore, StepResult},
    },
};

/// Limits how long a transaction keeps the accounts of its riders and drivers locked.
const RESULTS_TOGETHER: usize = 128;

pub(super) struct Recorder {
    store: IntentStore,
    /// Each sender is dropped if the transaction of its result fails.
    waiting: Mutex<Vec<(StepResult, oneshot::Sender<()>)>>,
    /// The worker that has it writes for all.
    writer: tokio::sync::Mutex<()>,
}

impl Recorder {
    pub fn new(store: IntentStore) -> Self {
        Self {
            store,
            waiting: Mutex::default(),
            writer: tokio::sync::Mutex::default(),
        }
    }

    /// Like [`IntentStore::record`].
    pub async fn record(&self, claim: &Claim, command: &Command) -> Result<(), StoreError> {
        let (sender, mut recorded) = oneshot::channel();
        self.waiting
            .lock()
            .push((StepResult::new(claim, command), sender));
        let writer = self.writer.lock().await;
        loop {
            match recorded.try_recv() {
                Ok(()) => return Ok(()),
                Err(TryRecvError::Empty) => self.record_waiting().await,
                Err(TryRecvError::Closed) => break,
            }
        }
        drop(writer);
        self.store.record(claim, command).await
    }

    async fn record_waiting(&self) {
        let (results, senders) = self.take_waiting();
        match self.store.record_together(&results).await {
            Ok(()) => {
                for sender in senders {
                    let _ = sender.send(());
                }
            }
            Err(error) => {
                tracing::info!(results = results.len(), %error, "results not recorded together; recording them one after the other");
            }
        }
    }

    fn take_waiting(&self) -> (Vec<StepResult>, Vec<oneshot::Sender<()>>) {
        let mut waiting = self.waiting.lock();
        let count = waiting.len().min(RESULTS_TOGETHER);
        waiting.drain(..count).unzip()
    }
}
