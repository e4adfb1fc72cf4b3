//! The compact form of a track's positions, in memory and in the archive: about ten bytes each.
//!
//! A record is a byte of flags, followed by zigzag varints: the differences of time, latitude and
//! longitude from the record before, the accuracy, and the speed and clock lag if the flags say so.

use hexcab_track::{Fix, Quality};
use hexcab_types::Point;

use crate::domain::Status;

/// The first byte of an archived chunk. Replicas skip chunks of other versions.
const FORMAT_VERSION: u8 = 1;
/// A vector that doubles would waste a third of the memory of all tracks.
const GROWTH_BYTES: usize = 128;
const RECORD_MAX_BYTES: usize = 32;

/// The two lowest bits of the flags are the status, and the next two the origin.
const STARTS_TRIP: u8 = 1 << 4;
const IS_FAKED: u8 = 1 << 5;
const HAS_SPEED: u8 = 1 << 6;
const CHANGES_LAG: u8 = 1 << 7;

/// A position of a trip, as one replica has seen it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Record {
    pub(crate) fix: Fix,
    pub(crate) status: Status,
    pub(crate) origin: Origin,
    pub(crate) starts_trip: bool,
    /// What was added to the times of the phone, in seconds.
    pub(crate) clock_lag_s: i32,
}

/// How a position has reached a replica. Of two records with the same time, the lesser one counts.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Origin {
    Current,
    /// The phone had stored it. The index, unlike the track, has dated it to its arrival.
    Backlog,
    /// It arrived after a newer one.
    Late,
    /// Another replica has shared it as the driver's newest position.
    Shared,
}

impl Origin {
    const ALL: [Self; 4] = [Self::Current, Self::Backlog, Self::Late, Self::Shared];
}

/// Records in the order in which they were added.
#[derive(Debug, Clone, Default)]
pub(crate) struct Chunk {
    bytes: Vec<u8>,
    len: usize,
    last: Base,
    oldest_ms: i64,
    newest_ms: i64,
}

/// What the next record is relative to.
#[derive(Debug, Clone, Copy, Default)]
struct Base {
    recorded_ms: i64,
    lat_e7: i32,
    lon_e7: i32,
    clock_lag_s: i32,
}

impl From<&Record> for Base {
    fn from(record: &Record) -> Self {
        Self {
            recorded_ms: record.fix.recorded_ms,
            lat_e7: record.fix.point.lat_e7(),
            lon_e7: record.fix.point.lon_e7(),
            clock_lag_s: record.clock_lag_s,
        }
    }
}

impl Chunk {
    pub(crate) fn push(&mut self, record: &Record) {
        let next = Base::from(record);
        let last = std::mem::replace(&mut self.last, next);
        let quality = record.fix.quality;
        let changes_lag = next.clock_lag_s != last.clock_lag_s;
        let flag = |is_set: bool, bit: u8| if is_set { bit } else { 0 };
        if self.bytes.capacity() - self.bytes.len() < RECORD_MAX_BYTES {
            self.bytes.reserve_exact(GROWTH_BYTES);
        }
        self.bytes.push(
            record.status.bits()
                | (record.origin as u8) << 2
                | flag(record.starts_trip, STARTS_TRIP)
                | flag(quality.is_faked, IS_FAKED)
                | flag(quality.speed_cm_s.is_some(), HAS_SPEED)
                | flag(changes_lag, CHANGES_LAG),
        );
        // Wrapping, because a phone can state any time, and a ride can cross the antimeridian.
        self.put(next.recorded_ms.wrapping_sub(last.recorded_ms));
        self.put(next.lat_e7.wrapping_sub(last.lat_e7).into());
        self.put(next.lon_e7.wrapping_sub(last.lon_e7).into());
        self.put(quality.accuracy_m.into());
        if let Some(speed_cm_s) = quality.speed_cm_s {
            self.put(speed_cm_s.into());
        }
        if changes_lag {
            self.put(next.clock_lag_s.into());
        }
        if self.len == 0 || next.recorded_ms < self.oldest_ms {
            self.oldest_ms = next.recorded_ms;
        }
        self.newest_ms = self.newest_ms.max(next.recorded_ms);
        self.len += 1;
    }

    fn put(&mut self, number: i64) {
        let mut zigzag = ((number << 1) ^ (number >> 63)).cast_unsigned();
        while zigzag >= 0x80 {
            self.bytes.push(zigzag as u8 | 0x80);
            zigzag >>= 7;
        }
        self.bytes.push(zigzag as u8);
    }

    pub(crate) fn records(&self) -> Records<'_> {
        Records::new(&self.bytes)
    }

    pub(crate) const fn len(&self) -> usize {
        self.len
    }

    pub(crate) const fn oldest_ms(&self) -> i64 {
        self.oldest_ms
    }

    pub(crate) const fn newest_ms(&self) -> i64 {
        self.newest_ms
    }

    /// Drops older positions until at most this many are left.
    pub(crate) fn thin(&mut self, len_max: usize) {
        if self.len > len_max {
            let mut records: Vec<Record> = self.records().collect();
            thin(&mut records, len_max);
            *self = records.iter().collect();
        }
    }

    pub(crate) fn to_archived(&self) -> Vec<u8> {
        [&[FORMAT_VERSION], self.bytes.as_slice()].concat()
    }
}

impl<'a> FromIterator<&'a Record> for Chunk {
    fn from_iter<I: IntoIterator<Item = &'a Record>>(records: I) -> Self {
        let mut chunk = Self::default();
        for record in records {
            chunk.push(record);
        }
        chunk
    }
}

/// Drops every second record of the older half, until at most `len_max` are left. The start of a
/// trip takes the place of its neighbour.
pub(crate) fn thin(records: &mut Vec<Record>, len_max: usize) {
    records.sort_by_key(|record| record.fix.recorded_ms);
    while records.len() > len_max.max(3) {
        let newer = records.split_off(records.len() / 2);
        let older = records
            .chunks(2)
            .map(|pair| *pair.iter().find(|it| it.starts_trip).unwrap_or(&pair[0]));
        *records = older.chain(newer).collect();
    }
}

/// Decodes records, up to the first one that is damaged.
pub(crate) struct Records<'a> {
    rest: &'a [u8],
    last: Base,
}

impl<'a> Records<'a> {
    fn new(bytes: &'a [u8]) -> Self {
        Self {
            rest: bytes,
            last: Base::default(),
        }
    }

    /// Reads what [`Chunk::to_archived`] has written.
    pub(crate) fn from_archived(bytes: &'a [u8]) -> Self {
        Self::new(bytes.strip_prefix(&[FORMAT_VERSION]).unwrap_or_default())
    }

    fn number<T: TryFrom<i64>>(&mut self) -> Option<T> {
        let mut zigzag = 0_u64;
        for shift in (0..u64::BITS).step_by(7) {
            let byte = *self.rest.split_off_first()?;
            zigzag |= u64::from(byte & 0x7f) << shift;
            if byte < 0x80 {
                let number = (zigzag >> 1).cast_signed() ^ -(zigzag & 1).cast_signed();
                return number.try_into().ok();
            }
        }
        None
    }
}

impl Iterator for Records<'_> {
    type Item = Record;

    fn next(&mut self) -> Option<Record> {
        let flags = *self.rest.split_off_first()?;
        let last = self.last;
        let recorded_ms = last.recorded_ms.wrapping_add(self.number()?);
        let lat_e7 = last.lat_e7.wrapping_add(self.number()?);
        let lon_e7 = last.lon_e7.wrapping_add(self.number()?);
        let quality = Quality {
            accuracy_m: self.number()?,
            speed_cm_s: if flags & HAS_SPEED == 0 {
                None
            } else {
                Some(self.number()?)
            },
            is_faked: flags & IS_FAKED != 0,
        };
        let record = Record {
            fix: Fix {
                point: Point::from_e7(lat_e7, lon_e7).ok()?,
                recorded_ms,
                quality,
            },
            status: Status::from_bits(flags),
            origin: Origin::ALL[usize::from(flags >> 2 & 3)],
            starts_trip: flags & STARTS_TRIP != 0,
            clock_lag_s: if flags & CHANGES_LAG == 0 {
                last.clock_lag_s
            } else {
                self.number()?
            },
        };
        self.last = Base::from(&record);
        Some(record)
    }
}

#[cfg(test)]
mod tests {
    use hexcab_testkit::seeded;
    use rand::RngExt as _;

    use super::*;

    fn driving(step: i32) -> Record {
        Record {
            fix: Fix {
                point: Point::from_e7(377_700_000 + step * 3_000, -1_224_200_000 - step * 2_000)
                    .unwrap(),
                recorded_ms: 1_700_000_000_000 + i64::from(step) * 4_000,
                quality: Quality::new(8, 1_000, false),
            },
            status: Status::OnTrip,
            origin: Origin::Current,
            starts_trip: step == 1,
            clock_lag_s: 0,
        }
    }

    #[test]
    fn a_chunk_keeps_every_field_of_any_record() {
        let (_, mut rng) = seeded("records");
        let records: Vec<Record> = (0..1_000)
            .map(|_| Record {
                fix: Fix {
                    point: Point::from_e7(
                        rng.random_range(-900_000_000..=900_000_000),
                        rng.random_range(-1_800_000_000..=1_800_000_000),
                    )
                    .unwrap(),
                    recorded_ms: rng.random(),
                    quality: Quality::new(
                        rng.random_range(0..70_000),
                        rng.random_range(0..130_000),
                        rng.random(),
                    ),
                },
                status: Status::from_bits(rng.random()),
                origin: Origin::ALL[rng.random_range(0..4)],
                starts_trip: rng.random(),
                clock_lag_s: if rng.random() { 0 } else { rng.random() },
            })
            .collect();
        let archived = records.iter().collect::<Chunk>().to_archived();
        assert!(Records::from_archived(&archived).eq(records));
    }

    #[test]
    fn the_archived_format_does_not_change() {
        let records = [driving(0), driving(1)];
        let archived = records.iter().collect::<Chunk>().to_archived();
        let second = [0x52, 0xc0, 0x3e, 0xf0, 0x2e, 0x9f, 0x1f, 0x10, 0xd0, 0x0f];
        assert_eq!(archived[..2], [1, 0x42]);
        assert_eq!(archived[21..], second);
        assert!(Records::from_archived(&archived[..25]).eq([driving(0)]));
        assert_eq!(Records::from_archived(&[2, 0, 0, 0, 0, 0]).count(), 0);
    }

    #[test]
    fn thinning_keeps_the_start_of_the_trip_and_the_newest_positions() {
        let mut records: Vec<Record> = (0..100).map(driving).collect();
        thin(&mut records, 40);
        assert!(records.len() <= 40);
        assert_eq!(records[0], driving(1));
        assert!(records.ends_with(&(85..100).map(driving).collect::<Vec<_>>()));
    }
}
