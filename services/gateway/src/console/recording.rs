//! Records what the live map of a city shows, so that operators can watch a past evening again
//! (`routes/console/replay.rs`).
//!
//! - [`folder`]: the files of a recording, and their limits
//! - [`route`]: the route of one driver in a recording
//! - `surge`: the compact form in which surge is stored
//!
//! A recording consists of parts of five minutes, or less in a very large city. Each begins with
//! everything that the map showed, so a replay can begin at any part. Parts contain the same
//! messages as the live map, so the console shows both with the same code.
//!
//! Several replicas can use one folder: the one that has its lock writes, and all of them read.
//! **Invariant:** nothing depends on a recording. If it cannot be written, the gateway warns and
//! tries again. On a full disk, it first deletes the oldest parts.

pub mod folder;
pub mod route;
pub(crate) mod surge;

use std::{io, sync::Arc, time::Duration};

use hexcab_chassis::{Clock, Schedule, Tasks};
use tokio::time::{MissedTickBehavior, interval, sleep};
use tokio_util::sync::CancellationToken;

use self::{
    folder::{Folder, OpenPart},
    surge::RecordedSurge,
};
use super::live::{Follower, LiveMap, LiveMaps, picture::Picture};
use crate::{cities::ShownCity, config::RecordingConfig, views::console::live::CityUpdate};

/// The shortest interval between messages in real time, for a city whose clock runs faster.
const EVERY_MIN: Duration = Duration::from_millis(500);
/// Pause before a recording that failed is continued, and before the lock of another replica is
/// tried again.
const RETRY_AFTER: Duration = Duration::from_secs(5);

/// Writes the recordings of all cities.
pub struct Recorder {
    pub config: RecordingConfig,
    pub live: Arc<LiveMaps>,
    pub follower: Follower,
    pub clock: Clock,
}

impl Recorder {
    /// The folder with the recording of a city, if there is one.
    pub fn recording(&self, city: &ShownCity) -> Option<Folder> {
        let folder = self.recording_folder(city)?;
        (self.config.max_days > 0).then_some(folder)
    }

    fn recording_folder(&self, city: &ShownCity) -> Option<Folder> {
        let dir = self.config.dir.as_ref()?;
        Some(Folder::new(dir.join(city.id())))
    }

    /// Records a city, if recordings are on. If they were switched off with `recording.max_days`,
    /// deletes them.
    pub fn start(self: Arc<Self>, city: ShownCity, tasks: &Tasks) {
        let Some(folder) = self.recording_folder(&city) else {
            return;
        };
        if self.live.recorded(&city.id()).is_none() {
            return;
        }
        if self.config.max_days == 0 {
            return tasks.spawn("recording", delete_recording(folder));
        }
        tasks.every("recording", Schedule::every(RETRY_AFTER), move || {
            self.clone()
                .record_until_failure(city.clone(), folder.clone())
        });
    }

    /// [`Self::start`] until `shutdown`.
    pub async fn record_city(
        self: Arc<Self>,
        city: ShownCity,
        shutdown: CancellationToken,
    ) -> anyhow::Result<()> {
        Tasks::run_until(shutdown, |tasks| self.start(city, tasks)).await
    }

    async fn record_until_failure(self: Arc<Self>, city: ShownCity, folder: Folder) {
        let Some(map) = self.live.recorded(&city.id()) else {
            return;
        };
        if let Err(error) = self.write_recording(map, &city, &folder).await {
            let path = folder.path().display();
            tracing::warn!(%error, folder = %path, "cannot record the live map; this is tried again");
            if folder::is_disk_full(&error) {
                make_room(&folder).await;
            }
        }
    }

    async fn write_recording(
        &self,
        map: &LiveMap,
        city: &ShownCity,
        folder: &Folder,
    ) -> io::Result<()> {
        // Replicas that do not get the lock keep trying, so one of them continues when the writer
        // stops.
        let _lock = loop {
            let folder = folder.clone();
            match blocking(move || folder.lock()).await? {
                Some(lock) => break lock,
                None => sleep(RETRY_AFTER).await,
            }
        };
        map.begin();
        let every = Duration::from_millis(self.config.interval_ms);
        let every = self.clock.to_real(every).max(EVERY_MIN);
        tokio::select! {
            written = self.write_changes(map, folder, every) => written,
            () = self.follower.follow_drivers(map, city, every) => Ok(()),
            () = self.follower.follow_trips(map, city) => Ok(()),
            () = self.follower.follow_surge(map, city) => Ok(()),
            () = self.live.follow_arrivals(map) => Ok(()),
        }
    }

    /// Writes what has changed since the last time, until it fails.
    async fn write_changes(
        &self,
        map: &LiveMap,
        folder: &Folder,
        every: Duration,
    ) -> io::Result<()> {
        let limits = &self.config;
        let max_age = chrono::TimeDelta::days(limits.max_days.into());
        let max_bytes = limits.max_mb.saturating_mul(1_000_000);
        let mut ticks = interval(every);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let mut open: Option<OpenPart> = None;
        let mut surge = RecordedSurge::default();
        loop {
            ticks.tick().await;
            let now = self.clock.now();
            open = open.filter(|part| part.has_room(now));
            let is_new = open.is_none();
            let update = if is_new {
                map.take(|picture| Some(picture.take_everything()))
            } else {
                map.take(Picture::take_changes)
            };
            let Some(update) = update else { continue };
            let update = CityUpdate {
                now,
                ..self.follower.timed(update.without_riders())
            };
            let line = serde_json::to_vec(&surge.compact(update))?;
            let part = open.get_or_insert(OpenPart {
                from: now,
                bytes: 0,
            });
            part.bytes += line.len();
            let from = part.from;
            let folder = folder.clone();
            blocking(move || {
                if is_new {
                    folder.finish_parts()?;
                    folder.delete_old(now - max_age, max_bytes)?;
                }
                folder.append(from, &line)
            })
            .await?;
        }
    }
}

async fn delete_recording(folder: Folder) -> anyhow::Result<()> {
    let old = folder.clone();
    if let Err(error) = blocking(move || old.delete()).await {
        let folder = folder.path().display();
        tracing::warn!(%error, %folder, "cannot delete an old recording; delete the directory yourself");
    }
    Ok(())
}

/// Deletes the oldest parts, so that the newest ones fit on a full disk.
async fn make_room(folder: &Folder) {
    let old = folder.clone();
    match blocking(move || old.delete_oldest()).await {
        Ok(deleted) => tracing::warn!(
            deleted,
            "the disk is full: the oldest parts of the recording were deleted"
        ),
        Err(error) => tracing::warn!(%error, "cannot delete old parts of the recording"),
    }
}

/// Runs work with files outside of the threads for requests.
///
/// # Errors
/// The error of the work, or an error if it has panicked.
pub async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> io::Result<T> + Send + 'static,
) -> io::Result<T> {
    tokio::task::spawn_blocking(work)
        .await
        .map_err(io::Error::other)?
}
