//! The in-memory index: the newest position of every driver, by location.
//!
//! - [`records`]: one record per driver, which is read without a lock
//! - [`driver_table`]: finds the record of a driver
//! - [`grid`], [`sphere`]: the squares of the index, and distances
//! - [`tiles`]: which drivers are in which square
//! - [`clocks`]: corrects the times of phones whose clock is wrong
//! - [`ingest`]: writes a batch of positions
//! - [`search`]: finds the nearest drivers
//! - [`area`]: finds the drivers in an H3 cell
//! - [`cell_cache`]: the H3 cell of a driver, usually without a call to H3
//! - [`supply_counter`]: counts available drivers per cell
//! - [`tracks`]: the tracks of trips, and what is to be archived of them
//!
//! Invariants:
//! - The position with the latest `recorded_ms` wins. An equal or older one changes nothing.
//! - Every driver is in exactly one bucket of one city. During an update a driver may be in the old
//!   and the new bucket, but never in none.
//! - No lock covers the whole index. An update locks the shard of the driver, then the block
//!   directory of a city (shared), then one tile. A search locks a directory (shared), then one
//!   tile. All take locks in this order, so they cannot deadlock.
//!
//! The index does not write to disk. [`crate::store`] calls [`FleetIndex::take_changes`] to save
//! what has changed.
//!
//! The index is finished. Its speed is a headline figure in docs/reference/benchmarks.md. Change it only to
//! correct a fault, and run `./dev bench location` before and after.

mod area;
mod cell_cache;
mod clocks;
mod driver_table;
mod grid;
pub mod ingest;
mod records;
pub mod search;
mod sphere;
pub mod supply_counter;
mod tiles;
mod tracks;

use std::sync::atomic::{AtomicU32, Ordering};

use hexcab_types::{DriverId, ProductId, Timestamp};
use parking_lot::Mutex;

pub use self::{area::CellCandidates, records::DRIVERS_MAX};
use self::{
    cell_cache::CellCache,
    driver_table::{DriverTable, Hash},
    records::{Records, Slot},
    tiles::IndexedCity,
    tracks::ShardTracks,
};
use super::{FORGET_AFTER_S, KnownFeatures, Position, features::UsedNumbers};

/// Number of driver shards. It is well above the number of threads that ingest pings, and small
/// enough that each shard gets about 30 positions of a batch of 1,000.
pub const SHARDS: usize = 32;

/// Number of records that a shard reserves at a time.
const SLOTS_PER_ALLOCATION: u32 = 64;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum UpdateOutcome {
    /// It is the driver's newest position and was stored.
    Accepted,
    /// It was ignored: a position at least as new is known, or it is older than [`FORGET_AFTER_S`].
    Stale,
    /// It was refused: it comes from a second phone of a driver whose first phone is on a trip.
    OtherPhone,
    /// It was refused: the index already has [`DRIVERS_MAX`] drivers.
    Full,
}

/// The index of a city in the list of cities.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub struct CityNumber(u16);

/// The newest position of every driver.
pub struct FleetIndex {
    cities: boxcar::Vec<IndexedCity>,
    records: Records,
    shards: Vec<Mutex<Shard>>,
    /// Number of records that shards have reserved so far.
    allocated: AtomicU32,
    cell_cache: CellCache,
    features: KnownFeatures,
}

/// The drivers whose ids hash to the same shard.
#[derive(Default)]
struct Shard {
    drivers: DriverTable,
    free: Vec<Slot>,
    /// Drivers whose position changed since the last flush, each once.
    changed: Vec<Slot>,
    tracks: ShardTracks,
}

impl FleetIndex {
    /// An empty index for these cities, each with its id and products.
    pub fn new(cities: impl IntoIterator<Item = (String, Vec<ProductId>)>) -> Self {
        let index = Self {
            cities: boxcar::Vec::new(),
            records: Records::new(),
            shards: (0..SHARDS).map(|_| Mutex::default()).collect(),
            allocated: AtomicU32::new(0),
            cell_cache: CellCache::default(),
            features: KnownFeatures::default(),
        };
        for (id, products) in cities {
            index.add_city(id, products);
        }
        index
    }

    /// Adds a city without drivers. Readers and writers of other cities do not wait for this.
    ///
    /// # Panics
    /// When there are more than 65,536 cities.
    pub fn add_city(&self, id: String, products: Vec<ProductId>) -> CityNumber {
        let number = self.cities.push(IndexedCity::new(id, products));
        CityNumber(u16::try_from(number).expect("the index supports at most 65,536 cities"))
    }

    pub fn city(&self, id: &str) -> Option<CityNumber> {
        self.cities()
            .find(|(_, known)| *known == id)
            .map(|(number, _)| number)
    }

    pub fn cities(&self) -> impl Iterator<Item = (CityNumber, &str)> {
        (0..=u16::MAX).map_while(|number| {
            let city = self.cities.get(number.into())?;
            Some((CityNumber(number), city.id.as_str()))
        })
    }

    pub fn products(&self, city: CityNumber) -> &[ProductId] {
        &self.indexed_city(city).products
    }

    pub fn features(&self) -> &KnownFeatures {
        &self.features
    }

    pub fn city_id(&self, city: CityNumber) -> &str {
        &self.indexed_city(city).id
    }

    /// The newest position of a driver and its city, unless it is older than [`FORGET_AFTER_S`].
    pub fn newest_position(
        &self,
        driver: DriverId,
        now: Timestamp,
    ) -> Option<(CityNumber, Position)> {
        let hash = Hash::new(driver);
        let shard = self.shards[hash.shard(SHARDS)].lock();
        let slot = shard.drivers.find(hash, driver, &self.records)?;
        let (city, position) = self.records.get(slot).read()?;
        (position.recorded_ms >= oldest_valid_ms(now)).then_some((city, position))
    }

    /// Removes the drivers of one shard who have been silent for [`FORGET_AFTER_S`]. Returns their
    /// number.
    pub fn evict_silent(&self, shard: usize, now: Timestamp) -> usize {
        let oldest_ms = oldest_valid_ms(now);
        let mut shard = self.shards[shard].lock();
        let silent: Vec<Slot> = shard
            .drivers
            .slots()
            .filter(|slot| self.records.get(*slot).read_as_writer().0.recorded_ms() < oldest_ms)
            .collect();
        for slot in &silent {
            let record = self.records.get(*slot);
            let (_, point) = record.read_as_writer();
            let blocks = self.indexed_city(record.city_relaxed()).blocks();
            let grid_point = grid::GridPoint::from(point);
            if let Some(block) = blocks.get(grid_point.tile().block()) {
                block.remove_driver(grid_point, *slot, &self.records);
            }
            shard
                .drivers
                .remove(Hash::new(record.driver_relaxed()), *slot);
            record.clear();
            shard.free.push(*slot);
        }
        shard.tracks.sweep(now);
        silent.len()
    }

    pub fn add_used_features(&self, shard: usize, used: &mut UsedNumbers) {
        for slot in self.shards[shard].lock().drivers.slots() {
            used.add(self.records.get(slot).features_relaxed());
        }
    }

    /// Frees the memory of map areas without drivers.
    pub fn drop_empty_blocks(&self) {
        for (_, city) in &self.cities {
            city.drop_empty_blocks();
        }
    }

    /// Calls `visit` with the newest position of each driver of one shard who changed since the
    /// last call. Drivers who were removed in the meantime are left out. Returns the number of
    /// drivers.
    pub fn take_changes(
        &self,
        shard: usize,
        mut visit: impl FnMut(CityNumber, &Position),
    ) -> usize {
        let mut changes = 0;
        let mut shard = self.shards[shard].lock();
        for slot in std::mem::take(&mut shard.changed) {
            let record = self.records.get(slot);
            if record.take_changed()
                && let Some((city, position)) = record.read()
            {
                visit(city, &position);
                changes += 1;
            }
        }
        changes
    }

    /// Lets [`Self::take_changes`] return a driver again, because the position could not be saved.
    pub fn mark_unsaved(&self, driver: DriverId) {
        let hash = Hash::new(driver);
        let mut shard = self.shards[hash.shard(SHARDS)].lock();
        let Some(slot) = shard.drivers.find(hash, driver, &self.records) else {
            return; // removed in the meantime
        };
        if self.records.get(slot).mark_changed() {
            shard.changed.push(slot);
        }
    }

    /// Number of drivers in the index, including silent ones that are not yet removed.
    pub fn len(&self) -> usize {
        self.shards
            .iter()
            .map(|shard| shard.lock().drivers.len())
            .sum()
    }

    /// Whether the index has no drivers.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    fn indexed_city(&self, city: CityNumber) -> &IndexedCity {
        &self.cities[usize::from(city.0)]
    }

    /// A free record for a new driver of this shard; `None` when [`DRIVERS_MAX`] records are in
    /// use.
    fn new_slot(&self, shard: &mut Shard) -> Option<Slot> {
        if shard.free.is_empty() {
            // Allocate the records before `allocated` includes them: other threads read all records
            // below that number. Two threads may allocate the same chunk, which has no effect the
            // second time.
            let first = self
                .allocated
                .try_update(Ordering::AcqRel, Ordering::Acquire, |allocated| {
                    let next = allocated + SLOTS_PER_ALLOCATION;
                    (next as usize <= DRIVERS_MAX).then(|| {
                        self.records.allocate(allocated..next);
                        next
                    })
                })
                .ok()?;
            shard
                .free
                .extend((first..first + SLOTS_PER_ALLOCATION).rev().map(Slot));
        }
        shard.free.pop()
    }
}

/// Positions recorded before this time are ignored, in milliseconds since 1970.
fn oldest_valid_ms(now: Timestamp) -> i64 {
    now.timestamp_millis() - FORGET_AFTER_S * 1_000
}

#[cfg(test)]
mod tests;
