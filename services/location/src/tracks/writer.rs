//! Appends unsaved positions to the archive, in rounds that all waiting batches of pings share.

use std::{
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};

use hexcab_chassis::Clock;
use hexcab_types::DriverId;
use tokio::{
    sync::{Notify, watch},
    time::timeout,
};
use tokio_util::sync::CancellationToken;

use super::Archive;
use crate::domain::{FleetIndex, track::Chunk};

/// The time between two rounds that no batch has requested: for retries, and for the last chunk of
/// a silent driver.
const IDLE_INTERVAL: Duration = Duration::from_secs(1);
/// How long a batch's acknowledgement waits for a round.
const ROUND_TIMEOUT: Duration = Duration::from_secs(1);
const FINAL_ROUND_TIMEOUT: Duration = Duration::from_secs(5);

pub(super) struct Writer {
    index: Arc<FleetIndex>,
    clock: Clock,
    archive: Archive,
    wake: Notify,
    /// The number of the latest request, and of the latest that a finished round has covered.
    requested: AtomicU64,
    finished: watch::Sender<u64>,
}

impl Writer {
    pub(super) fn new(index: Arc<FleetIndex>, clock: Clock, archive: Archive) -> Self {
        Self {
            index,
            clock,
            archive,
            wake: Notify::new(),
            requested: AtomicU64::new(0),
            finished: watch::Sender::new(0),
        }
    }

    pub(super) const fn archive(&self) -> &Archive {
        &self.archive
    }

    /// Starts a round, even if the future is never polled. The future ends with that round.
    pub(super) fn request_round(&self) -> impl Future<Output = ()> + use<> {
        let request = self.requested.fetch_add(1, Ordering::AcqRel) + 1;
        let mut finished = self.finished.subscribe();
        self.wake.notify_one();
        async move {
            let _ = timeout(ROUND_TIMEOUT, finished.wait_for(|it| *it >= request)).await;
        }
    }

    pub(super) async fn run(self: Arc<Self>, shutdown: CancellationToken) -> anyhow::Result<()> {
        let woken = || timeout(IDLE_INTERVAL, self.wake.notified());
        while shutdown.run_until_cancelled(woken()).await.is_some() {
            let request = self.requested.load(Ordering::Acquire);
            self.save(self.archive.delay_ms(self.index.track_count()))
                .await;
            self.finished.send_replace(request);
        }
        if timeout(FINAL_ROUND_TIMEOUT, self.save(None)).await.is_err() {
            tracing::warn!("saving the tracks took too long; the ends of some are lost");
        }
        self.finished.send_replace(u64::MAX);
        Ok(())
    }

    async fn save(&self, delay_ms: Option<i64>) {
        if self.archive.is_down() {
            return;
        }
        let now_ms = self.clock.now().timestamp_millis();
        let due = self.index.take_unsaved_tracks(|driver, chunk| {
            delay_ms.is_none_or(|delay_ms| is_due(driver, chunk, delay_ms, now_ms))
        });
        if due.is_empty() {
            return;
        }
        for (driver, chunk) in self.archive.append(due).await {
            self.index.return_unsaved_track(driver, chunk);
        }
    }
}

/// A backlog is due at once, because its positions are old. The delay differs between drivers by up
/// to a quarter, or all chunks would be due together after a restart.
fn is_due(driver: DriverId, chunk: &Chunk, delay_ms: i64, now_ms: i64) -> bool {
    let spread_ms = delay_ms * i64::from(driver.uuid().as_bytes()[15]) / 1_024;
    chunk.oldest_ms() <= now_ms - delay_ms - spread_ms
}
