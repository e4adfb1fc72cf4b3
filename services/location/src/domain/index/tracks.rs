//! The tracks of the index, and those of their positions that are not in the archive yet.

use std::collections::HashMap;

use hexcab_types::{DriverId, Timestamp};
use parking_lot::{MappedMutexGuard, MutexGuard};

use super::{FleetIndex, SHARDS, driver_table::Hash};
use crate::domain::{
    Position, Status, Track,
    track::{self, Chunk, History, Origin, PhoneReport, Record},
};

/// With an archive, all tracks in memory share this many positions: about 120 MB. They are the
/// fallback while the archive is unavailable.
const POSITIONS_IN_MEMORY_MAX: usize = 12_000_000;
/// Even in the largest fleet, a track has the positions that other replicas have not archived yet.
const POSITIONS_PER_TRACK_MIN: usize = 64;

/// The tracks of one shard's drivers.
#[derive(Default)]
pub(super) struct ShardTracks {
    /// A track outlasts the record of a silent driver, whose ride goes on.
    latest: HashMap<DriverId, Track>,
    /// `None` without an archive.
    unsaved: Option<HashMap<DriverId, Chunk>>,
}

impl ShardTracks {
    pub(super) fn get(&self, driver: &DriverId) -> Option<&Track> {
        self.latest.get(driver)
    }

    pub(super) fn add(&mut self, before: Option<Status>, position: &Position, report: PhoneReport) {
        let track = self.latest.entry(position.driver).or_default();
        let record = track.record(before, position, report);
        self.keep_unsaved(position.driver, &record);
    }

    pub(super) fn add_late(&mut self, position: &Position, report: PhoneReport) {
        let track = self.latest.entry(position.driver).or_default();
        let record = track.record_late(position, report);
        self.keep_unsaved(position.driver, &record);
    }

    /// Only the replica that receives a position archives it.
    fn keep_unsaved(&mut self, driver: DriverId, record: &Record) {
        if let Some(unsaved) = &mut self.unsaved
            && record.origin != Origin::Shared
        {
            unsaved.entry(driver).or_default().push(record);
        }
    }

    /// Drops the tracks that have ended, and keeps the others within their share of the memory.
    pub(super) fn sweep(&mut self, now: Timestamp) {
        let oldest_ms = now.timestamp_millis() - track::KEEP_MS;
        self.latest.retain(|_, track| track.end_ms() >= oldest_ms);
        let Some(unsaved) = &mut self.unsaved else {
            return;
        };
        let share = POSITIONS_IN_MEMORY_MAX / SHARDS / self.latest.len().max(1);
        let len_max = share.clamp(POSITIONS_PER_TRACK_MIN, track::POSITIONS_MAX);
        for track in self.latest.values_mut() {
            track.thin(len_max);
        }
        unsaved.retain(|driver, chunk| {
            chunk.thin(len_max);
            self.latest.contains_key(driver)
        });
    }

    fn history(&self, driver: DriverId, mut archived: Vec<Record>) -> History {
        let unsaved = self.unsaved.as_ref().and_then(|all| all.get(&driver));
        archived.extend(self.get(&driver).into_iter().flat_map(Track::records));
        archived.extend(unsaved.into_iter().flat_map(Chunk::records));
        History::new(archived)
    }
}

impl FleetIndex {
    fn tracks(&self, driver: DriverId) -> MappedMutexGuard<'_, ShardTracks> {
        let shard = self.shards[Hash::new(driver).shard(SHARDS)].lock();
        MutexGuard::map(shard, |shard| &mut shard.tracks)
    }

    /// From now on, keeps received positions of trips for [`Self::take_unsaved_tracks`].
    pub(crate) fn keep_unsaved_tracks(&self) {
        for shard in &self.shards {
            shard.lock().tracks.unsaved = Some(HashMap::new());
        }
    }

    /// The number of drivers who had a trip in the last hour, on any replica.
    pub(crate) fn track_count(&self) -> usize {
        let count = |shard: &parking_lot::Mutex<super::Shard>| shard.lock().tracks.latest.len();
        self.shards.iter().map(count).sum()
    }

    pub(crate) fn take_unsaved_tracks(
        &self,
        is_due: impl Fn(DriverId, &Chunk) -> bool,
    ) -> Vec<(DriverId, Chunk)> {
        let mut due = Vec::new();
        for shard in &self.shards {
            if let Some(unsaved) = &mut shard.lock().tracks.unsaved {
                due.extend(unsaved.extract_if(|driver, chunk| is_due(*driver, chunk)));
            }
        }
        due
    }

    /// Takes back a chunk that could not be saved.
    pub(crate) fn return_unsaved_track(&self, driver: DriverId, mut chunk: Chunk) {
        if let Some(unsaved) = &mut self.tracks(driver).unsaved {
            for record in unsaved.get(&driver).into_iter().flat_map(Chunk::records) {
                chunk.push(&record);
            }
            unsaved.insert(driver, chunk);
        }
    }

    /// The archived records of a driver, merged with those in memory.
    pub(crate) fn track_history(&self, driver: DriverId, archived: Vec<Record>) -> History {
        self.tracks(driver).history(driver, archived)
    }

    /// When the driver's latest trip began, if this replica has seen that.
    pub(crate) fn trip_start_ms(&self, driver: DriverId) -> Option<i64> {
        self.tracks(driver).get(&driver)?.trip_start_ms()
    }

    /// Whether this replica has received the newest position of the driver's track.
    pub(crate) fn receives_track(&self, driver: DriverId) -> bool {
        let tracks = self.tracks(driver);
        tracks.get(&driver).is_some_and(Track::is_received_here)
    }

    /// Continues the track that another replica or an earlier process has archived.
    pub(crate) fn resume_track(&self, driver: DriverId, archived: Vec<Record>, now: Timestamp) {
        let mut tracks = self.tracks(driver);
        let history = tracks.history(driver, archived);
        if let Some(track) = history.into_latest_track(now.timestamp_millis()) {
            tracks.latest.insert(driver, track);
        }
    }

    pub(crate) fn forget_track(&self, driver: DriverId) {
        let mut tracks = self.tracks(driver);
        tracks.latest.remove(&driver);
        if let Some(unsaved) = &mut tracks.unsaved {
            unsaved.remove(&driver);
        }
    }
}

#[cfg(test)]
mod tests {
    use hexcab_track::Quality;
    use hexcab_types::Point;
    use uuid::Uuid;

    use super::*;
    use crate::domain::{FeaturesNumber, ProductNumber};

    fn drive(tracks: &mut ShardTracks, number: u128, steps: i32, clock_lag_s: Option<i32>) {
        for step in 0..steps {
            let position = Position {
                driver: DriverId::from(Uuid::from_u128(number)),
                point: Point::from_e7(step * 3_000, 0).unwrap(),
                recorded_ms: i64::from(step) * 4_000,
                status: Status::OnTrip,
                product: ProductNumber(0),
                features: FeaturesNumber::NONE,
                heading_deg: 0,
                moving: true,
                inaccurate: false,
            };
            let report = PhoneReport {
                quality: Quality::default(),
                clock_lag_s,
            };
            tracks.add(None, &position, report);
        }
    }

    fn with_archive() -> ShardTracks {
        ShardTracks {
            unsaved: Some(HashMap::new()),
            ..ShardTracks::default()
        }
    }

    #[test]
    fn only_the_receiver_of_a_position_saves_it() {
        let mut tracks = with_archive();
        drive(&mut tracks, 1, 3, Some(0));
        drive(&mut tracks, 2, 5, None);
        let unsaved = tracks.unsaved.unwrap();
        assert_eq!(unsaved.values().map(Chunk::len).collect::<Vec<_>>(), [3]);
    }

    #[test]
    fn the_tracks_of_a_large_fleet_share_the_memory_even_while_nothing_is_saved() {
        let mut tracks = with_archive();
        for number in 0..2_500 {
            drive(&mut tracks, number, 200, Some(0));
        }
        tracks.sweep(Timestamp::UNIX_EPOCH);
        let kept: usize = tracks.latest.values().map(|it| it.fixes().count()).sum();
        let unsaved: usize = tracks.unsaved.unwrap().values().map(Chunk::len).sum();
        let share = POSITIONS_IN_MEMORY_MAX / SHARDS;
        assert!((share / 2..=share).contains(&kept), "{kept}");
        assert_eq!(unsaved, kept);
    }
}
