//! The records of the index: the newest position of each driver in 48 bytes, which are read without
//! a lock.
//!
//! A record has any number of readers, and one writer at a time: the thread that holds the driver's
//! shard. Each record has a version, which is odd during a write. A reader accepts what it read
//! only if the version was even and did not change.
//!
//! Records are stored in chunks that never move. When a driver is removed, the record is reused for
//! another driver.
//!
//! Finished: change it only to correct a fault, and run `./dev bench location` before and after.

use std::sync::{
    OnceLock,
    atomic::{AtomicU32, AtomicU64, Ordering, fence},
};

use hexcab_types::{DriverId, Point};
use uuid::Uuid;

use super::{CityNumber, ingest::Source};
use crate::domain::{
    FeaturesNumber, Position, ProductNumber, Status, position::DOUBTFUL_HEADING_DEG,
};

const CHUNK: usize = 4_096;
const CHUNKS: usize = 4_096;
/// How often a reader checks a record that is being written before it yields the thread.
const SPINS: u32 = 64;
pub const DRIVERS_MAX: usize = CHUNK * CHUNKS;

#[derive(Debug, Default, Clone, Copy, PartialEq, Eq, Hash)]
pub struct Slot(pub u32);

pub struct Records {
    chunks: Box<[OnceLock<Box<[Record]>>]>,
}

impl Records {
    pub fn new() -> Self {
        Self {
            chunks: (0..CHUNKS).map(|_| OnceLock::new()).collect(),
        }
    }

    pub fn get(&self, slot: Slot) -> &Record {
        let number = slot.0 as usize;
        let chunk = self.chunks[number / CHUNK]
            .get()
            .expect("slots are used only after their chunk was allocated");
        &chunk[number % CHUNK]
    }

    /// Loads these records into the processor's cache in parallel. Half of them lie in two cache
    /// lines, so both ends are read.
    pub fn prefetch<'a>(&self, slots: impl IntoIterator<Item = &'a Slot>) {
        let touched = slots.into_iter().map(|slot| {
            let record = self.get(*slot);
            let first = record.driver[0].load(Ordering::Relaxed) as u32;
            first.wrapping_add(record.version.load(Ordering::Relaxed))
        });
        // Nothing uses the values, so the compiler would remove the loads.
        std::hint::black_box(touched.fold(0, u32::wrapping_add));
    }

    /// Allocates the chunks that contain these slots.
    pub fn allocate(&self, numbers: std::ops::Range<u32>) {
        for chunk in numbers.start as usize / CHUNK..=(numbers.end as usize - 1) / CHUNK {
            self.chunks[chunk].get_or_init(|| (0..CHUNK).map(|_| Record::default()).collect());
        }
    }
}

/// The newest position of a driver. The record is empty when `attributes` is 0.
#[derive(Default)]
pub struct Record {
    driver: [AtomicU64; 2],
    point: AtomicU64,
    attributes: AtomicU64,
    version: AtomicU32,
    /// The city's number, the number of the driver's features from [`FEATURES_SHIFT`] on, and the
    /// bit [`CHANGED`].
    city: AtomicU32,
    cell_hint: AtomicU32,
    /// The clock error of the phone in seconds, XOR [`CLOCK_KNOWN`]; 0 while the error is not
    /// known.
    clock_lag: AtomicU32,
}

/// With this bit flipped, the smallest number becomes 0 and can mean "not known".
const CLOCK_KNOWN: u32 = 1 << 31;

/// Set in [`Record::city`] when the position changed since the last flush. The driver is then in
/// the shard's list of changes.
const CHANGED: u32 = 1 << 31;

/// The position of the features in [`Record::city`]. They have the 15 bits between the city and
/// [`CHANGED`].
const FEATURES_SHIFT: u32 = 16;

const fn features_of(city: u32) -> FeaturesNumber {
    FeaturesNumber::from_bits(((city & !CHANGED) >> FEATURES_SHIFT) as u16)
}

/// The contents of a record at one moment, without the driver and the city.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Snapshot {
    version: u32,
    point_bits: u64,
    /// The time, status and other attributes.
    pub attributes: Attributes,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RecordDriver {
    pub driver: DriverId,
    pub city: CityNumber,
    pub features: FeaturesNumber,
}

impl Snapshot {
    pub fn point(self) -> Point {
        point_of(self.point_bits)
    }
}

impl Record {
    /// Reads what a search needs first. [`Self::driver_if_unchanged`] tells whether it is
    /// consistent. `None` when empty.
    pub fn snapshot(&self) -> Option<Snapshot> {
        let version = self.stable_version();
        let point_bits = self.point.load(Ordering::Relaxed);
        let attributes = self.attributes.load(Ordering::Relaxed);
        (attributes != 0).then_some(Snapshot {
            version,
            point_bits,
            attributes: Attributes(attributes),
        })
    }

    /// Waits until nobody writes the record, and returns its version.
    fn stable_version(&self) -> u32 {
        for turn in 0_u32.. {
            let version = self.version.load(Ordering::Acquire);
            if version.is_multiple_of(2) {
                return version;
            }
            // A write takes nanoseconds, unless the operating system paused its thread.
            if turn % SPINS == SPINS - 1 {
                std::thread::yield_now();
            } else {
                std::hint::spin_loop();
            }
        }
        unreachable!("the loop ends when the version is even")
    }

    /// The driver of a snapshot. `None` when the record has changed since the snapshot began.
    pub fn driver_if_unchanged(&self, snapshot: Snapshot) -> Option<RecordDriver> {
        let driver = self.driver_relaxed();
        let city = self.city.load(Ordering::Relaxed);
        // Keeps the loads above before the second load of the version. An acquire load would only
        // order what follows it.
        fence(Ordering::Acquire);
        let is_same = self.version.load(Ordering::Relaxed) == snapshot.version;
        is_same.then_some(RecordDriver {
            driver,
            city: CityNumber(city as u16),
            features: features_of(city),
        })
    }

    /// The city and the position; `None` when the record is empty.
    pub fn read(&self) -> Option<(CityNumber, Position)> {
        loop {
            let snapshot = self.snapshot()?;
            if let Some(found) = self.driver_if_unchanged(snapshot) {
                let position = snapshot.attributes.into_position(&found, snapshot.point());
                return Some((found.city, position));
            }
        }
    }

    /// For the writer only: the attributes and the point. The attributes' time is 0 when the record
    /// is empty.
    pub fn read_as_writer(&self) -> (Attributes, Point) {
        (
            Attributes(self.attributes.load(Ordering::Relaxed)),
            point_of(self.point.load(Ordering::Relaxed)),
        )
    }

    /// For the writer only: the city.
    pub fn city_relaxed(&self) -> CityNumber {
        CityNumber(self.city.load(Ordering::Relaxed) as u16)
    }

    /// For the writer only: what the driver offers.
    pub fn features_relaxed(&self) -> FeaturesNumber {
        features_of(self.city.load(Ordering::Relaxed))
    }

    /// For the writer only: the driver.
    pub fn driver_relaxed(&self) -> DriverId {
        let [high, low] = &self.driver;
        DriverId::from(Uuid::from_u64_pair(
            high.load(Ordering::Relaxed),
            low.load(Ordering::Relaxed),
        ))
    }

    /// For the writer only: stores a newer position. Returns whether the record must be added to
    /// the shard's list of changes. Positions from the store do not count as changes.
    pub fn write(&self, city: CityNumber, position: &Position, source: Source) -> bool {
        let version = self.begin_write();
        let (high, low) = position.driver.uuid().as_u64_pair();
        self.driver[0].store(high, Ordering::Relaxed);
        self.driver[1].store(low, Ordering::Relaxed);
        self.point.store(bits_of(position.point), Ordering::Relaxed);
        self.attributes
            .store(Attributes::new(position).0, Ordering::Relaxed);
        // A load and a store are enough, because the lock of the shard allows only one writer.
        let known = self.city.load(Ordering::Relaxed);
        let changed = match source {
            Source::Ping => CHANGED,
            Source::Store => known & CHANGED,
        };
        let features = u32::from(position.features.bits()) << FEATURES_SHIFT;
        self.city
            .store(changed | features | u32::from(city.0), Ordering::Relaxed);
        self.end_write(version);
        (known ^ changed) & CHANGED != 0
    }

    /// For the writer only: empties the record. The bit [`CHANGED`] stays, because the record is
    /// still in the list of changes.
    pub fn clear(&self) {
        let version = self.begin_write();
        self.attributes.store(0, Ordering::Relaxed);
        let city = self.city.load(Ordering::Relaxed);
        self.city.store(city & CHANGED, Ordering::Relaxed);
        self.cell_hint.store(0, Ordering::Relaxed);
        self.clock_lag.store(0, Ordering::Relaxed);
        self.end_write(version);
    }

    /// For the writer only: marks the position as not saved. Returns whether it was not marked
    /// before.
    pub fn mark_changed(&self) -> bool {
        let city = self.city.load(Ordering::Relaxed);
        self.city.store(city | CHANGED, Ordering::Relaxed);
        city & CHANGED == 0
    }

    /// For the writer only: removes the mark that the position is not saved. Returns whether it was
    /// marked.
    pub fn take_changed(&self) -> bool {
        let city = self.city.load(Ordering::Relaxed);
        self.city.store(city & !CHANGED, Ordering::Relaxed);
        city & CHANGED != 0
    }

    /// For the writer only: how many seconds the phone's clock is behind; `None` before the first
    /// ping.
    pub fn clock_lag_s(&self) -> Option<i32> {
        let clock_lag_s = (self.clock_lag.load(Ordering::Relaxed) ^ CLOCK_KNOWN) as i32;
        (clock_lag_s != i32::MIN).then_some(clock_lag_s)
    }

    /// For the writer only: sets how many seconds the phone's clock is behind.
    pub fn set_clock_lag_s(&self, clock_lag_s: i32) {
        self.clock_lag
            .store(clock_lag_s as u32 ^ CLOCK_KNOWN, Ordering::Relaxed);
    }

    /// The number of the cell in which the driver was last found. Only [`super::cell_cache`] uses
    /// it.
    pub fn cell_hint(&self) -> &AtomicU32 {
        &self.cell_hint
    }

    fn begin_write(&self) -> u32 {
        let version = self.version.load(Ordering::Relaxed);
        self.version
            .store(version.wrapping_add(1), Ordering::Relaxed);
        // A reader that sees one of the following stores must also see the odd version.
        fence(Ordering::Release);
        version
    }

    fn end_write(&self, version: u32) {
        self.version
            .store(version.wrapping_add(2), Ordering::Release);
    }
}

fn bits_of(point: Point) -> u64 {
    (u64::from(point.lat_e7() as u32) << 32) | u64::from(point.lon_e7() as u32)
}

fn point_of(bits: u64) -> Point {
    Point::from_e7((bits >> 32) as i32, bits as i32).expect("the bits were made from a valid point")
}

/// The attributes of a position, packed into 64 bits: the time (42 bits of milliseconds since 1970,
/// enough until 2109), the status (2), the product (8), the heading (9), and whether the position
/// was inaccurate (1) and the driver moving (1).
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Attributes(u64);

const RECORDED_SHIFT: u32 = 22;
const STATUS_SHIFT: u32 = 20;
const PRODUCT_SHIFT: u32 = 12;
const HEADING_SHIFT: u32 = 3;
const INACCURATE_SHIFT: u32 = 2;
const MOVING_SHIFT: u32 = 1;
const RECORDED_MAX_MS: i64 = (1 << 42) - 1;

impl Attributes {
    fn new(position: &Position) -> Self {
        // At least 1, because attributes of 0 mean an empty record.
        let recorded = position.recorded_ms.clamp(1, RECORDED_MAX_MS) as u64;
        Self(
            (recorded << RECORDED_SHIFT)
                | (u64::from(position.status.bits()) << STATUS_SHIFT)
                | (u64::from(position.product.0) << PRODUCT_SHIFT)
                | (u64::from(position.heading_deg & 511) << HEADING_SHIFT)
                | (u64::from(position.inaccurate) << INACCURATE_SHIFT)
                | (u64::from(position.moving) << MOVING_SHIFT),
        )
    }

    /// Milliseconds since 1970; 0 when the record is empty.
    pub const fn recorded_ms(self) -> i64 {
        (self.0 >> RECORDED_SHIFT) as i64
    }

    pub const fn status_bits(self) -> u8 {
        (self.0 >> STATUS_SHIFT) as u8 & 3
    }

    pub const fn is_doubtful(self) -> bool {
        (self.0 >> HEADING_SHIFT) as u16 & 511 == DOUBTFUL_HEADING_DEG
    }

    pub const fn product(self) -> ProductNumber {
        ProductNumber((self.0 >> PRODUCT_SHIFT) as u8)
    }

    pub fn into_position(self, found: &RecordDriver, point: Point) -> Position {
        Position {
            driver: found.driver,
            point,
            recorded_ms: self.recorded_ms(),
            status: Status::from_bits(self.status_bits()),
            product: self.product(),
            features: found.features,
            heading_deg: (self.0 >> HEADING_SHIFT) as u16 & 511,
            moving: (self.0 >> MOVING_SHIFT) & 1 == 1,
            inaccurate: (self.0 >> INACCURATE_SHIFT) & 1 == 1,
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn a_record_reads_as_written(
            id in 1..=u128::MAX, lat in -900_000_000..=900_000_000_i32, lon in -1_800_000_000..=1_800_000_000_i32,
            recorded_ms in 1..=RECORDED_MAX_MS, status in 0..4_u8, product in 0..=u8::MAX, heading_deg in 0..360_u16,
            moving: bool, inaccurate: bool, city in 0..=u16::MAX, features in 0..=u16::MAX >> 1,
        ) {
            let position = Position {
                driver: DriverId::from(Uuid::from_u128(id)),
                point: Point::from_e7(lat, lon).unwrap(),
                recorded_ms,
                status: Status::from_bits(status),
                product: ProductNumber(product), features: FeaturesNumber::from_bits(features),
                heading_deg,
                moving,
                inaccurate,
            };
            let record = Record::default();
            prop_assert_eq!(record.read(), None);
            prop_assert!(record.write(CityNumber(city), &position, Source::Ping));
            prop_assert_eq!(record.read(), Some((CityNumber(city), position)));
            prop_assert!(!record.write(CityNumber(city), &position, Source::Ping), "the change is already known");
            prop_assert!(record.take_changed());
            prop_assert!(!record.take_changed());
            prop_assert_eq!(record.read(), Some((CityNumber(city), position)));
            record.clear();
            prop_assert_eq!(record.read(), None);
        }
    }

    /// One thread writes positions whose fields all follow from one number. The other must never
    /// read fields of two positions.
    #[test]
    fn a_reader_never_sees_a_partly_written_position() {
        let record = Record::default();
        let position = |number: u32| Position {
            driver: DriverId::from(Uuid::from_u128(u128::from(number))),
            point: Point::from_e7(number as i32, -(number as i32)).unwrap(),
            recorded_ms: i64::from(number),
            status: Status::Available,
            product: ProductNumber(0),
            features: FeaturesNumber::NONE,
            heading_deg: (number % 360) as u16,
            moving: number.is_multiple_of(2),
            inaccurate: false,
        };
        std::thread::scope(|scope| {
            let writer = scope.spawn(|| {
                for number in 1..200_000 {
                    record.write(
                        CityNumber((number % 7) as u16),
                        &position(number),
                        Source::Ping,
                    );
                }
            });
            while !writer.is_finished() {
                if let Some((city, read)) = record.read() {
                    let number = read.recorded_ms as u32;
                    assert_eq!((city.0, read), ((number % 7) as u16, position(number)));
                }
            }
        });
    }
}
