//! Keeps the tracks of trips beyond one process, so that no restart or change of replica alters a
//! price or a fee (ADR 37).
//!
//! - [`archive`]: the store's table, or [`files`] in the state directory if there is no store
//! - [`writer`]: appends the positions that this replica has received
//!
//! Invariants:
//! - A position is archived by the replica that has received it, and by no other.
//! - A read merges the archive with this replica's memory. While the archive is unavailable, it has
//!   only the memory, and says so.

mod archive;
mod files;
mod writer;

use std::{sync::Arc, time::Duration};

use futures::{StreamExt as _, stream};
use hexcab_chassis::{Clock, Tasks};
use hexcab_track::Fix;
use hexcab_types::DriverId;
use tokio::time::timeout;

pub(crate) use self::archive::Archive;
use self::writer::Writer;
use crate::domain::{
    FleetIndex, PositionBatch, Track,
    track::{Record, SHARING_DELAY_MAX_MS},
};

/// How long the archive keeps a position, in real time.
pub(crate) const RETENTION: Duration = Duration::from_hours(24);
/// How far back a trip's start is looked for if this replica has not seen it: a full track.
const TRIP_MAX_MS: i64 = 5 * 3_600_000;
/// A day of a driver who reports every second. It keeps a response below gRPC's limit of 4 MiB.
const LISTED_MAX: usize = 100_000;
/// How long a batch of pings waits for the tracks that it continues, and how many are read at once.
const RESUME_TIMEOUT: Duration = Duration::from_secs(1);
const RESUMES_AT_ONCE: usize = 32;

#[derive(Clone)]
pub(crate) struct Tracks {
    index: Arc<FleetIndex>,
    clock: Clock,
    /// Without an archive, tracks are only in memory.
    writer: Option<Arc<Writer>>,
}

pub(crate) struct ListedPositions {
    pub(crate) fixes: Vec<Fix>,
    pub(crate) clock_lag_s: i32,
    /// Whether the archive was unavailable.
    pub(crate) is_partial: bool,
}

impl Tracks {
    pub(crate) const fn in_memory(index: Arc<FleetIndex>, clock: Clock) -> Self {
        Self {
            index,
            clock,
            writer: None,
        }
    }

    pub(crate) fn start(
        index: Arc<FleetIndex>,
        clock: Clock,
        archive: Archive,
        tasks: &Tasks,
    ) -> Self {
        index.keep_unsaved_tracks();
        let writer = Arc::new(Writer::new(index.clone(), clock.clone(), archive));
        tasks.spawn("track writer", writer.clone().run(tasks.shutdown()));
        Self {
            index,
            clock,
            writer: Some(writer),
        }
    }

    /// Loads the tracks that this batch continues with old or misdated positions. Only the track
    /// tells a backlog from a slow clock, and the positions before it may have gone elsewhere.
    pub(crate) async fn resume(&self, batch: &PositionBatch) {
        if self.writer.is_none() {
            return;
        }
        let mut drivers = batch.drivers_with_untimely_tracks(self.clock.now());
        drivers.retain(|driver| !self.index.receives_track(*driver));
        if drivers.is_empty() {
            return;
        }
        let resumed =
            stream::iter(drivers).for_each_concurrent(RESUMES_AT_ONCE, |driver| async move {
                if let Some(archived) = self.read_latest_trip(driver).await {
                    self.index.resume_track(driver, archived, self.clock.now());
                }
            });
        // The other drivers of the batch must not wait for a slow archive.
        let _ = timeout(RESUME_TIMEOUT, resumed).await;
    }

    /// Returns when the positions of this ingested batch that are due have been archived, or the
    /// writer has given up on them.
    pub(crate) fn saved(&self, batch: &PositionBatch) -> impl Future<Output = ()> + use<> {
        let writer = self.writer.as_ref().filter(|_| batch.extends_tracks());
        let round = writer.map(|writer| writer.request_round());
        async {
            if let Some(round) = round {
                round.await;
            }
        }
    }

    /// The track of the driver's latest trip.
    pub(crate) async fn latest(&self, driver: DriverId) -> Option<Track> {
        let archived = self.read_latest_trip(driver).await.unwrap_or_default();
        self.latest_with(driver, archived)
    }

    /// The positions of the driver's latest trip from this time on.
    pub(crate) async fn list_latest(&self, driver: DriverId, start_ms: i64) -> ListedPositions {
        let archived = self.read_latest_trip(driver).await;
        let is_partial = archived.is_none();
        let track = self
            .latest_with(driver, archived.unwrap_or_default())
            .unwrap_or_default();
        let fixes = track.fixes().filter(|fix| fix.recorded_ms >= start_ms);
        ListedPositions {
            fixes: fixes.collect(),
            clock_lag_s: track.clock_lag_s(),
            is_partial,
        }
    }

    /// The positions of all the driver's trips from this time on.
    pub(crate) async fn list_all(&self, driver: DriverId, start_ms: i64) -> ListedPositions {
        // The positions before it know the lag of the clock.
        let archived = self
            .read(driver, start_ms.saturating_sub(SHARING_DELAY_MAX_MS))
            .await;
        let is_partial = archived.is_none();
        let history = self
            .index
            .track_history(driver, archived.unwrap_or_default());
        ListedPositions {
            clock_lag_s: history.clock_lag_s(),
            fixes: history.into_fixes(start_ms, LISTED_MAX),
            is_partial,
        }
    }

    pub(crate) async fn erase(&self, driver: DriverId) -> anyhow::Result<()> {
        self.index.forget_track(driver);
        match &self.writer {
            Some(writer) => writer.archive().erase(driver).await,
            None => Ok(()),
        }
    }

    fn latest_with(&self, driver: DriverId, archived: Vec<Record>) -> Option<Track> {
        self.index
            .track_history(driver, archived)
            .into_latest_track(self.clock.now().timestamp_millis())
    }

    async fn read_latest_trip(&self, driver: DriverId) -> Option<Vec<Record>> {
        let start_ms = match self.index.trip_start_ms(driver) {
            Some(start_ms) => start_ms - SHARING_DELAY_MAX_MS,
            None => self.clock.now().timestamp_millis() - TRIP_MAX_MS,
        };
        self.read(driver, start_ms).await
    }

    /// `None` while the archive is unavailable.
    async fn read(&self, driver: DriverId, start_ms: i64) -> Option<Vec<Record>> {
        let Some(writer) = &self.writer else {
            return Some(Vec::new());
        };
        let mut records = writer.archive().read(driver, start_ms).await.ok()?;
        // A simulated city can be restarted at an earlier time.
        let latest_ms = self.clock.now().timestamp_millis() + crate::store::CLOCK_AHEAD_MAX_MS;
        records.retain(|record| record.fix.recorded_ms <= latest_ms);
        Some(records)
    }
}
