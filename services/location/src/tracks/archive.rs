//! Where chunks are kept, and how often each kind of archive can take one from every driver.

use std::{path::Path, sync::Arc};

use futures::{StreamExt as _, stream};
use hexcab_chassis::Tasks;
use hexcab_types::DriverId;
use parking_lot::Mutex;
use tokio::task::spawn_blocking;

use super::files::TrackFiles;
use crate::{
    domain::track::{Chunk, Record},
    store::{Store, TrackTable},
};

/// Up to this many tracks, each position is written at once: 1,000 rows or 125 appends a second.
const TABLE_IMMEDIATE_MAX: usize = 4_000;
const FILES_IMMEDIATE_MAX: usize = 500;
/// Otherwise a chunk collects positions for this long. Meanwhile, the other replicas of a store
/// know them as shared positions. Files have no such second copy.
const TABLE_DELAY_MS: i64 = 30_000;
const FILES_DELAY_MS: i64 = 5_000;
const TABLE_WRITES_AT_ONCE: usize = 64;

pub(crate) enum Archive {
    Table(TrackTable),
    Files(Arc<TrackFiles>),
}

impl Archive {
    pub(crate) fn in_store(store: &Store) -> Self {
        Self::Table(store.track_table())
    }

    pub(crate) fn in_files(state_directory: &Path, tasks: &Tasks) -> Self {
        Self::Files(TrackFiles::start(state_directory.join("tracks"), tasks))
    }

    /// How old a chunk's oldest position gets before it is written; `None` for no wait.
    pub(super) fn delay_ms(&self, track_count: usize) -> Option<i64> {
        match self {
            Self::Table(_) => (track_count > TABLE_IMMEDIATE_MAX).then_some(TABLE_DELAY_MS),
            Self::Files(_) => (track_count > FILES_IMMEDIATE_MAX).then_some(FILES_DELAY_MS),
        }
    }

    pub(super) fn is_down(&self) -> bool {
        match self {
            Self::Table(table) => table.is_down(),
            Self::Files(_) => false,
        }
    }

    /// Returns the chunks that may not have been written. The first failure ends the attempt.
    pub(super) async fn append(&self, chunks: Vec<(DriverId, Chunk)>) -> Vec<(DriverId, Chunk)> {
        match self {
            Self::Table(table) => append_rows(table, chunks).await,
            Self::Files(files) => {
                let files = files.clone();
                let appended = spawn_blocking(move || files.append(chunks));
                appended.await.unwrap_or_default()
            }
        }
    }

    /// At least the records from this time on.
    pub(super) async fn read(
        &self,
        driver: DriverId,
        start_ms: i64,
    ) -> anyhow::Result<Vec<Record>> {
        match self {
            Self::Table(table) => Ok(table.read(driver, start_ms).await?),
            Self::Files(files) => {
                let files = files.clone();
                Ok(spawn_blocking(move || files.read(driver, start_ms)).await??)
            }
        }
    }

    pub(super) async fn erase(&self, driver: DriverId) -> anyhow::Result<()> {
        match self {
            Self::Table(table) => Ok(table.erase(driver).await?),
            Self::Files(files) => {
                let files = files.clone();
                Ok(spawn_blocking(move || files.erase(driver)).await??)
            }
        }
    }
}

async fn append_rows(table: &TrackTable, chunks: Vec<(DriverId, Chunk)>) -> Vec<(DriverId, Chunk)> {
    let unwritten = Mutex::new(Vec::new());
    stream::iter(chunks)
        .for_each_concurrent(TABLE_WRITES_AT_ONCE, |(driver, chunk)| {
            let unwritten = &unwritten;
            async move {
                let has_failed = !unwritten.lock().is_empty();
                if has_failed || table.append(driver, &chunk).await.is_err() {
                    unwritten.lock().push((driver, chunk));
                }
            }
        })
        .await;
    unwritten.into_inner()
}
