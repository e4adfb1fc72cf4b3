//! The archive of a replica without a store: a folder for each driver, with a file for each hour.
//!
//! A file is a series of frames: a chunk's length and checksum, four bytes each, and the chunk. A
//! power cut or a full disk can leave a part of a frame, which a read skips.

use std::{
    collections::HashSet,
    fs::{self, File},
    io::{self, ErrorKind, Write as _},
    path::{Path, PathBuf},
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use hexcab_chassis::{Schedule, Tasks};
use hexcab_types::DriverId;
use parking_lot::Mutex;
use tokio::task::spawn_blocking;

use super::RETENTION;
use crate::domain::track::{Chunk, Record, Records};

const HOUR_MS: i64 = 3_600_000;
const EXPIRY_INTERVAL: Duration = Duration::from_mins(15);
const SYNC_INTERVAL: Duration = Duration::from_secs(5);
/// More syncs would delay PostgreSQL's on the same disk. A larger fleet's files are left to Linux,
/// which writes them within 30 s.
const SYNCED_FILES_MAX: usize = 128;

pub(crate) struct TrackFiles {
    folder: PathBuf,
    unsynced: Mutex<HashSet<PathBuf>>,
    is_failing: AtomicBool,
}

impl TrackFiles {
    fn new(folder: PathBuf) -> Self {
        Self {
            folder,
            unsynced: Mutex::default(),
            is_failing: AtomicBool::new(false),
        }
    }

    /// Also starts the tasks that sync and expire the files.
    pub(super) fn start(folder: PathBuf, tasks: &Tasks) -> Arc<Self> {
        let files = Arc::new(Self::new(folder));
        files.repeat("track sync", SYNC_INTERVAL, Self::sync, tasks);
        files.repeat("track expiry", EXPIRY_INTERVAL, Self::expire, tasks);
        files
    }

    fn repeat(
        self: &Arc<Self>,
        name: &'static str,
        interval: Duration,
        work: fn(&Self) -> io::Result<()>,
        tasks: &Tasks,
    ) {
        let files = self.clone();
        tasks.every(name, Schedule::every(interval), move || {
            let files = files.clone();
            async move {
                if let Ok(Err(error)) = spawn_blocking(move || work(&files)).await {
                    tracing::warn!(%error, task = name, "cannot maintain the files of tracks");
                }
            }
        });
    }

    /// Returns the chunks that were not written. A failure is logged once, until a write succeeds.
    pub(super) fn append(&self, mut chunks: Vec<(DriverId, Chunk)>) -> Vec<(DriverId, Chunk)> {
        while let Some((driver, chunk)) = chunks.last() {
            let appended = self.append_frame(*driver, chunk);
            let was_failing = self.is_failing.swap(appended.is_err(), Ordering::Relaxed);
            if let Err(error) = appended {
                if !was_failing {
                    tracing::error!(
                        %error,
                        folder = %self.folder.display(),
                        "cannot save tracks, so a restart would lose them; check the folder's disk"
                    );
                }
                break;
            }
            chunks.pop();
        }
        chunks
    }

    fn append_frame(&self, driver: DriverId, chunk: &Chunk) -> io::Result<()> {
        let folder = self.driver_folder(driver);
        let path = folder.join(chunk.newest_ms().div_euclid(HOUR_MS).to_string());
        let open = || File::options().create(true).append(true).open(&path);
        let mut file = open().or_else(|_| fs::create_dir_all(&folder).and_then(|()| open()))?;
        file.write_all(&frame(&chunk.to_archived()))?;
        let mut unsynced = self.unsynced.lock();
        if unsynced.len() <= SYNCED_FILES_MAX {
            unsynced.insert(path);
        }
        Ok(())
    }

    /// The records of the hours from this time on.
    pub(super) fn read(&self, driver: DriverId, start_ms: i64) -> io::Result<Vec<Record>> {
        let mut records = Vec::new();
        for path in list(&self.driver_folder(driver))? {
            let hour: Option<i64> = path.file_name().and_then(|it| it.to_str()?.parse().ok());
            if hour >= Some(start_ms.div_euclid(HOUR_MS)) {
                let bytes = unless_missing(fs::read(path))?;
                records.extend(chunks(&bytes).flat_map(Records::from_archived));
            }
        }
        Ok(records)
    }

    pub(super) fn erase(&self, driver: DriverId) -> io::Result<()> {
        unless_missing(fs::remove_dir_all(self.driver_folder(driver)))
    }

    fn sync(&self) -> io::Result<()> {
        let paths = std::mem::take(&mut *self.unsynced.lock());
        if paths.len() > SYNCED_FILES_MAX {
            return Ok(());
        }
        paths
            .iter()
            .try_for_each(|path| unless_missing(File::open(path).and_then(|it| it.sync_data())))
    }

    fn expire(&self) -> io::Result<()> {
        for folder in list(&self.folder)? {
            for path in list(&folder)? {
                let age = path.metadata()?.modified()?.elapsed().unwrap_or_default();
                if age > RETENTION {
                    unless_missing(fs::remove_file(path))?;
                }
            }
            // This fails, as it should, unless the folder is empty.
            let _ = fs::remove_dir(folder);
        }
        Ok(())
    }

    fn driver_folder(&self, driver: DriverId) -> PathBuf {
        self.folder.join(driver.uuid().to_string())
    }
}

fn list(folder: &Path) -> io::Result<Vec<PathBuf>> {
    let entries = fs::read_dir(folder);
    unless_missing(entries.and_then(|all| all.map(|entry| Ok(entry?.path())).collect()))
}

/// An erasure or the expiry can remove a file at any time.
fn unless_missing<T: Default>(result: io::Result<T>) -> io::Result<T> {
    match result {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(T::default()),
        result => result,
    }
}

fn frame(chunk: &[u8]) -> Vec<u8> {
    let len = u32::try_from(chunk.len()).unwrap_or(u32::MAX);
    let checksum = crc32fast::hash(chunk);
    [&len.to_le_bytes(), &checksum.to_le_bytes(), chunk].concat()
}

/// The chunks of the intact frames. After damage, each byte is tried as the start of a frame.
fn chunks(mut rest: &[u8]) -> impl Iterator<Item = &[u8]> {
    std::iter::from_fn(move || {
        loop {
            if let Some((chunk, after)) = split_frame(rest) {
                rest = after;
                return Some(chunk);
            }
            rest = rest.get(1..)?;
        }
    })
}

fn split_frame(bytes: &[u8]) -> Option<(&[u8], &[u8])> {
    let (len, rest) = bytes.split_first_chunk()?;
    let (checksum, rest) = rest.split_first_chunk()?;
    let (chunk, rest) = rest.split_at_checked(u32::from_le_bytes(*len) as usize)?;
    // Zeros, which a power cut can leave, would pass as an empty chunk.
    let is_intact = !chunk.is_empty() && crc32fast::hash(chunk) == u32::from_le_bytes(*checksum);
    is_intact.then_some((chunk, rest))
}

#[cfg(test)]
mod tests {
    use hexcab_track::Fix;
    use hexcab_types::Point;
    use uuid::Uuid;

    use super::*;
    use crate::domain::{Status, track::Origin};

    fn driver() -> DriverId {
        DriverId::from(Uuid::from_u128(7))
    }

    fn append(files: &TrackFiles, recorded_ms: i64) -> bool {
        let record = Record {
            fix: Fix::new(Point::from_e7(1, 1).unwrap(), recorded_ms),
            status: Status::OnTrip,
            origin: Origin::Current,
            starts_trip: false,
            clock_lag_s: 0,
        };
        let chunk = [record].iter().collect();
        files.append(vec![(driver(), chunk)]).is_empty()
    }

    fn times(files: &TrackFiles, start_ms: i64) -> Vec<i64> {
        let records = files.read(driver(), start_ms).unwrap();
        let mut times: Vec<i64> = records.iter().map(|it| it.fix.recorded_ms).collect();
        times.sort_unstable();
        times
    }

    #[test]
    fn the_frames_around_a_torn_one_are_read() {
        let folder = tempfile::tempdir().unwrap();
        let files = TrackFiles::new(folder.path().into());
        assert!(append(&files, 1));
        let path = files.driver_folder(driver()).join("0");
        let whole = fs::read(&path).unwrap();
        fs::write(&path, [&whole, &whole[..10], &[0; 19]].concat()).unwrap();
        assert!(append(&files, 2));
        assert_eq!(times(&files, 0), [1, 2]);
    }

    #[test]
    fn files_expire_a_day_after_their_last_write_and_then_their_folder() {
        let folder = tempfile::tempdir().unwrap();
        let files = TrackFiles::new(folder.path().into());
        assert!(append(&files, 1) && append(&files, HOUR_MS));
        assert_eq!(times(&files, HOUR_MS), [HOUR_MS]);
        for (hour, left) in [("0", vec![HOUR_MS]), ("1", vec![])] {
            let file = File::open(files.driver_folder(driver()).join(hour)).unwrap();
            let written = file.metadata().unwrap().modified().unwrap();
            file.set_modified(written - RETENTION - SYNC_INTERVAL)
                .unwrap();
            files.expire().unwrap();
            assert_eq!(times(&files, 0), left);
        }
        assert!(list(folder.path()).unwrap().is_empty());
    }

    #[test]
    fn a_chunk_that_cannot_be_written_is_returned() {
        let file = tempfile::NamedTempFile::new().unwrap();
        assert!(!append(&TrackFiles::new(file.path().into()), 1));
    }
}
