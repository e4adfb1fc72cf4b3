//! Writes batches of positions to the index.
//!
//! A batch is processed shard by shard, in three passes: look up every driver's record, prefetch
//! the buckets that change, then write the positions. The memory reads of a pass do not depend on
//! each other, so the processor does them in parallel. With a million drivers this halves the time;
//! with ten thousand, which fit into the processor's cache, it costs 10 %. The positions of a
//! driver keep their order.
//!
//! Finished: change it only to correct a fault, and run `./dev bench location` before and after.

use std::collections::{HashMap, HashSet};

use hexcab_track::{Fix, Quality, can_drive};
use hexcab_types::{DriverId, Point, Timestamp};

use super::{
    CityNumber, FleetIndex, SHARDS, Shard, UpdateOutcome,
    driver_table::Hash,
    grid::GridPoint,
    oldest_valid_ms,
    records::{Attributes, Slot},
    tiles::{self, Blocks},
};
use crate::domain::{
    Position, Status, Track,
    track::{PhoneReport, stored_quality},
};

/// A second phone within this distance of the phone on the trip may be in the same car. Metres.
const SAME_CAR_M: f64 = 500.0;
/// The distance grows by this for each second between the two positions. Metres per second.
const SPEED_MAX_M_S: f64 = 50.0;

/// Positions to be written, with working memory that is reused for the next batch.
#[derive(Default)]
pub struct PositionBatch {
    entries: Vec<Entry>,
    /// Indexes of the entries, sorted by shard.
    order: Vec<u32>,
    slots: Vec<Option<Slot>>,
}

struct Entry {
    hash: Hash,
    /// The index of the ping in the request. Refused pings leave gaps.
    number: u32,
    position: Position,
    /// How many seconds the phone's clock is behind.
    clock_lag_s: i32,
    quality: Quality,
    /// Whether a jump makes it doubtful.
    is_checked: bool,
}

impl Entry {
    fn report(&self, source: Source) -> PhoneReport {
        PhoneReport {
            quality: self.quality,
            clock_lag_s: (source == Source::Ping).then_some(self.clock_lag_s),
        }
    }
}

/// Where a position comes from.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Source {
    /// A driver's ping to this replica. It is saved to the store.
    Ping,
    /// The store, where another replica or an earlier process saved it.
    Store,
}

#[derive(Debug, Default, PartialEq, Eq)]
pub struct BatchOutcome {
    /// Number of positions that were the newest of their drivers.
    pub accepted: u32,
    /// Number of late and duplicate positions, which were ignored.
    pub stale: u32,
    /// The numbers of the positions that were refused because the index is full.
    pub full: Vec<u32>,
    /// The numbers of the positions that were refused because they come from a second phone.
    pub other_phone: Vec<u32>,
}

impl PositionBatch {
    /// Adds a position. The result refers to it by `number`.
    pub fn push(&mut self, number: u32, position: Position) {
        self.push_entry(number, position, stored_quality(&position), false);
    }

    /// Adds a position with what its phone says about it. A faked one only extends the track, and
    /// a jump becomes doubtful.
    pub fn push_reported(&mut self, number: u32, position: Position, quality: Quality) {
        self.push_entry(number, position, quality, true);
    }

    fn push_entry(&mut self, number: u32, position: Position, quality: Quality, is_checked: bool) {
        self.entries.push(Entry {
            hash: Hash::new(position.driver),
            number,
            position,
            clock_lag_s: 0,
            quality,
            is_checked,
        });
    }

    /// The driver and time of each position, in milliseconds since 1970.
    pub fn recorded(&self) -> impl Iterator<Item = (DriverId, i64)> {
        let recorded = |entry: &Entry| (entry.position.driver, entry.position.recorded_ms);
        self.entries.iter().map(recorded)
    }

    /// Adds the clock error of each driver's phone to the times of their positions. No time becomes
    /// later than `latest_ms`.
    pub fn apply_clock_lag(&mut self, clock_lag_s: &HashMap<DriverId, i32>, latest_ms: i64) {
        for entry in &mut self.entries {
            if let Some(clock_lag_s) = clock_lag_s.get(&entry.position.driver) {
                entry.clock_lag_s = *clock_lag_s;
                let right_ms = entry
                    .position
                    .recorded_ms
                    .saturating_add(i64::from(*clock_lag_s) * 1_000);
                entry.position.recorded_ms = right_ms.min(latest_ms);
            }
        }
    }

    pub(crate) fn extends_tracks(&self) -> bool {
        self.positions().any(|it| Track::is_tracked(it.status))
    }

    pub(super) fn positions(&self) -> impl Iterator<Item = &Position> {
        self.entries.iter().map(|entry| &entry.position)
    }

    pub(super) fn make_unavailable(&mut self, drivers: &HashSet<DriverId>) {
        for Entry { position, .. } in &mut self.entries {
            if position.status == Status::Available && drivers.contains(&position.driver) {
                position.status = Status::Offline;
            }
        }
    }

    pub fn clear(&mut self) {
        self.entries.clear();
    }

    /// Sorts `order` by shard. Returns where each shard begins, and the end.
    fn sort(&mut self) -> [usize; SHARDS + 1] {
        let mut starts = [0; SHARDS + 1];
        for entry in &self.entries {
            starts[entry.hash.shard(SHARDS) + 1] += 1;
        }
        for shard in 0..SHARDS {
            starts[shard + 1] += starts[shard];
        }
        // A counting sort. It is stable, so the positions of a driver keep their order.
        self.order.resize(self.entries.len(), 0);
        let mut next = starts;
        for (at, entry) in (0..).zip(&self.entries) {
            let place = &mut next[entry.hash.shard(SHARDS)];
            self.order[*place] = at;
            *place += 1;
        }
        starts
    }
}

impl FleetIndex {
    /// Writes a batch of positions from drivers' pings.
    pub fn ingest(
        &self,
        city: CityNumber,
        batch: &mut PositionBatch,
        now: Timestamp,
    ) -> BatchOutcome {
        self.ingest_from(Source::Ping, city, batch, now)
    }

    pub fn ingest_from(
        &self,
        source: Source,
        city: CityNumber,
        batch: &mut PositionBatch,
        now: Timestamp,
    ) -> BatchOutcome {
        let mut batch_outcome = BatchOutcome::default();
        let oldest_ms = oldest_valid_ms(now);
        let starts = batch.sort();
        for (number, part) in starts.windows(2).enumerate() {
            let part = &batch.order[part[0]..part[1]];
            if part.is_empty() {
                continue;
            }
            let mut shard = self.shards[number].lock();
            let entries = || part.iter().map(|at| &batch.entries[*at as usize]);
            // All look-ups come before all writes, so that their cache misses overlap (ADR 10).
            batch.slots.clear();
            batch.slots.extend(entries().map(|entry| {
                shard
                    .drivers
                    .find(entry.hash, entry.position.driver, &self.records)
            }));
            self.records.prefetch(batch.slots.iter().flatten());
            let mut writer = CityWriter::new(self, city, source);
            writer.prefetch(entries().zip(&batch.slots));
            for (entry, slot) in entries().zip(&batch.slots) {
                if entry.quality.is_faked {
                    extend_track_late(&mut shard, entry, source);
                    continue;
                }
                let outcome = if entry.position.recorded_ms < oldest_ms {
                    extend_track_late(&mut shard, entry, source);
                    UpdateOutcome::Stale
                } else {
                    self.update(&mut shard, &mut writer, entry, *slot)
                };
                match outcome {
                    UpdateOutcome::Accepted => batch_outcome.accepted += 1,
                    UpdateOutcome::Stale => batch_outcome.stale += 1,
                    UpdateOutcome::OtherPhone => batch_outcome.other_phone.push(entry.number),
                    UpdateOutcome::Full => batch_outcome.full.push(entry.number),
                }
            }
        }
        batch_outcome
    }

    #[cfg(test)]
    pub fn report(&self, city: CityNumber, position: Position, now: Timestamp) -> UpdateOutcome {
        let mut batch = PositionBatch::default();
        batch.push(0, position);
        let batch_outcome = self.ingest(city, &mut batch, now);
        match (
            batch_outcome.accepted,
            batch_outcome.stale,
            batch_outcome.full.len(),
        ) {
            (1, _, _) => UpdateOutcome::Accepted,
            (_, 1, _) => UpdateOutcome::Stale,
            (_, _, 1) => UpdateOutcome::Full,
            _ => UpdateOutcome::OtherPhone,
        }
    }

    fn update(
        &self,
        shard: &mut Shard,
        writer: &mut CityWriter<'_>,
        entry: &Entry,
        slot: Option<Slot>,
    ) -> UpdateOutcome {
        let Entry {
            hash,
            position,
            clock_lag_s,
            ..
        } = entry;
        // A driver who was unknown in the first pass may have been added by an earlier entry of
        // this batch.
        let known = slot.or_else(|| shard.drivers.find(*hash, position.driver, &self.records));
        let Some(slot) = known else {
            let Some(slot) = self.new_slot(shard) else {
                return UpdateOutcome::Full;
            };
            shard.drivers.insert(*hash, slot);
            self.add_to_tile(shard, writer, slot, position);
            extend_track(shard, None, entry, writer.source);
            if writer.source == Source::Ping {
                self.records.get(slot).set_clock_lag_s(*clock_lag_s);
            }
            return UpdateOutcome::Accepted;
        };
        let record = self.records.get(slot);
        let (attributes, point) = record.read_as_writer();
        if attributes.recorded_ms() >= position.recorded_ms {
            extend_track_late(shard, entry, writer.source);
            return UpdateOutcome::Stale;
        }
        if is_other_phone(shard, attributes, point, position) {
            return UpdateOutcome::OtherPhone;
        }
        if writer.source == Source::Ping {
            record.set_clock_lag_s(*clock_lag_s);
        }
        let from = GridPoint::from(point);
        let to = GridPoint::from(position.point);
        let old_city = record.city_relaxed();
        let before = Status::from_bits(attributes.status_bits());
        extend_track(shard, Some(before), entry, writer.source);
        let position = &if entry.is_checked && is_jump(attributes, point, entry) {
            position.doubted()
        } else {
            *position
        };
        if old_city == writer.city && from.tile() == to.tile() {
            let mut is_first_change = false;
            let source = writer.source;
            let tile = writer.get(to).tile(to.tile());
            // The record is written under the lock of the tile, so that its position and its bucket
            // change together.
            tile.move_driver(from, to, slot, || {
                is_first_change = record.write(old_city, position, source);
            });
            if is_first_change {
                shard.changed.push(slot);
            }
            return UpdateOutcome::Accepted;
        }
        // Add the driver to the new bucket before removing them from the old one. A search in
        // between finds them twice and keeps one; the other order could miss them.
        self.add_to_tile(shard, writer, slot, position);
        writer.remove_driver(old_city, from, slot);
        UpdateOutcome::Accepted
    }

    fn add_to_tile(
        &self,
        shard: &mut Shard,
        writer: &mut CityWriter<'_>,
        slot: Slot,
        position: &Position,
    ) {
        let grid_point = GridPoint::from(position.point);
        let city = writer.city;
        let source = writer.source;
        let mut is_first_change = false;
        writer
            .get(grid_point)
            .add_driver(grid_point, slot, &self.records, || {
                is_first_change = self.records.get(slot).write(city, position, source);
            });
        if is_first_change {
            shard.changed.push(slot);
        }
    }
}

/// Whether a driver on a trip seems to be available or offline at a place that they cannot have
/// reached. Then the app also runs on a second phone.
fn is_other_phone(shard: &Shard, known: Attributes, at: Point, position: &Position) -> bool {
    if !Track::is_tracked(Status::from_bits(known.status_bits()))
        || Track::is_tracked(position.status)
    {
        return false;
    }
    // The index dates a backlog to its arrival. The track has its real time.
    let track = shard.tracks.get(&position.driver);
    let known_ms = track.map_or(known.recorded_ms(), Track::end_ms);
    let later_s = (position.recorded_ms - known_ms.min(known.recorded_ms())) as f64 / 1_000.0;
    at.distance_m(position.point) > SAME_CAR_M + SPEED_MAX_M_S * later_s
}

/// Whether no car can have come from the known position. The return from a doubtful one is no jump.
fn is_jump(known: Attributes, at: Point, entry: &Entry) -> bool {
    let new = Fix {
        quality: entry.quality,
        ..Fix::new(entry.position.point, entry.position.recorded_ms)
    };
    !can_drive(&Fix::new(at, known.recorded_ms()), &new) && !known.is_doubtful()
}

/// Adds a position to the track that has not become the driver's newest.
fn extend_track_late(shard: &mut Shard, entry: &Entry, source: Source) {
    if source == Source::Ping && Track::is_tracked(entry.position.status) {
        shard.tracks.add_late(&entry.position, entry.report(source));
    }
}

/// Positions from the store count, too. They stand in for those that another replica has not
/// archived yet, or never will.
fn extend_track(shard: &mut Shard, before: Option<Status>, entry: &Entry, source: Source) {
    if Track::is_tracked(entry.position.status) {
        shard
            .tracks
            .add(before, &entry.position, entry.report(source));
    }
}

/// Writes positions to one city. It holds the city's block directory for reading until a block has
/// to be added.
struct CityWriter<'a> {
    index: &'a FleetIndex,
    city: CityNumber,
    source: Source,
    blocks: Option<Blocks<'a>>,
}

impl<'a> CityWriter<'a> {
    fn new(index: &'a FleetIndex, city: CityNumber, source: Source) -> Self {
        Self {
            index,
            city,
            source,
            blocks: None,
        }
    }

    /// Loads the buckets that these positions leave and enter into the processor's cache, before
    /// any of them changes.
    fn prefetch<'b>(&mut self, moves: impl Iterator<Item = (&'b Entry, &'b Option<Slot>)>) {
        for (entry, slot) in moves {
            let Some(slot) = slot else { continue };
            let (_, point) = self.index.records.get(*slot).read_as_writer();
            let from = GridPoint::from(point);
            let to = GridPoint::from(entry.position.point);
            if from.tile() == to.tile() {
                self.get(to).tile(to.tile()).prefetch([from, to]);
            }
        }
    }

    /// The block at a point. It is created when it does not exist.
    fn get(&mut self, grid_point: GridPoint) -> &tiles::Block {
        let key = grid_point.tile().block();
        while self
            .blocks
            .as_ref()
            .is_none_or(|blocks| blocks.get(key).is_none())
        {
            let city = self.index.indexed_city(self.city);
            // Release the read lock first. Another thread may drop the new block while it is still
            // empty, so try again.
            if self.blocks.take().is_some() {
                city.add_block(key);
            }
            self.blocks = Some(city.blocks());
        }
        let blocks = self
            .blocks
            .as_ref()
            .expect("the loop ends when the directory is locked");
        blocks
            .get(key)
            .expect("a block cannot be dropped while the directory is locked")
    }

    /// Removes a driver from a bucket of this or another city.
    fn remove_driver(&mut self, city: CityNumber, grid_point: GridPoint, slot: Slot) {
        if city != self.city {
            self.blocks = None; // never hold the directories of two cities
            let blocks = self.index.indexed_city(city).blocks();
            if let Some(block) = blocks.get(grid_point.tile().block()) {
                block.remove_driver(grid_point, slot, &self.index.records);
            }
        } else {
            let index = self.index;
            self.get(grid_point)
                .remove_driver(grid_point, slot, &index.records);
        }
    }
}
