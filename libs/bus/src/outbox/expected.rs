//! The events that this process has begun to write, and that no relay has published yet.
//!
//! They only tell a relay when a read is worthwhile, so all databases of a process share them.

use std::{collections::VecDeque, sync::LazyLock, time::Duration};

use tokio::{sync::watch, time::Instant};
use uuid::Uuid;

/// How long an event is expected. Its transaction may have been rolled back.
pub const EXPECTED_FOR: Duration = Duration::from_secs(1);

static OF_PROCESS: LazyLock<ExpectedEvents> = LazyLock::new(ExpectedEvents::default);

/// The ids of events with the times of their creation, oldest first. Clones share them.
#[derive(Debug, Clone, Default)]
pub struct ExpectedEvents(watch::Sender<VecDeque<(Uuid, Instant)>>);

impl ExpectedEvents {
    pub fn of_process() -> &'static Self {
        &OF_PROCESS
    }

    pub fn add(&self, id: Uuid) {
        self.0.send_modify(|events| {
            // Not every process has an active relay that removes them.
            let expired = events.partition_point(|(_, at)| at.elapsed() >= EXPECTED_FOR);
            events.drain(..expired);
            events.push_back((id, Instant::now()));
        });
    }

    pub fn remove(&self, is_published: impl Fn(&Uuid) -> bool) {
        self.0.send_if_modified(|events| {
            events.retain(|(id, _)| !is_published(id));
            false
        });
    }

    /// Waits until an event is expected. Returns when the oldest one was created.
    pub async fn oldest(&self) -> Instant {
        let mut events = self.0.subscribe();
        loop {
            let oldest = events
                .borrow_and_update()
                .iter()
                .map(|(_, at)| *at)
                .find(|at| at.elapsed() < EXPECTED_FOR);
            if let Some(oldest) = oldest {
                return oldest;
            }
            events.changed().await.expect("self is the sender");
        }
    }
}
