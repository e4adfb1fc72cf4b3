//! Corrects the times of phones whose clock is wrong, which may be by seconds, hours or years.
//!
//! A phone sends its newest position at once, so the difference between that position's time and
//! its arrival is the error of the phone's clock. The exception is a position that was delayed. It
//! is treated as delayed when the index has a newer position of the same driver from the last
//! [`SILENT_MS`], or when the driver's track already covers its time or the start of its batch.
//!
//! A backlog that is sent oldest first looks like a slow clock, except that the lag keeps shrinking.
//! So an old position makes its driver available only if the previous one confirms its lag.
//!
//! After [`FleetIndex::correct_clocks`] no position in the batch is dated more than
//! [`FUTURE_MAX_MS`] after its arrival. The order of a driver's positions does not change.
//!
//! Finished: change it only to correct a fault, and run `./dev bench location` before and after.

use std::{
    cmp::{max_by_key, min_by_key},
    collections::{HashMap, HashSet},
    ops::RangeInclusive,
};

use hexcab_track::Fix;
use hexcab_types::{DriverId, Timestamp};

use super::{FleetIndex, SHARDS, driver_table::Hash, ingest::PositionBatch};
use crate::domain::{FUTURE_MAX_MS, Status, Track};

/// The delay between recording and arrival that is possible with a correct clock, in milliseconds.
const LATE_MS: RangeInclusive<i64> = -FUTURE_MAX_MS..=5_000;
/// When the index has no newer position of a driver for this long, an arriving position is assumed
/// to be current. Milliseconds.
const SILENT_MS: i64 = 15_000;
/// A position that is at most this late is current enough, even in a backlog. Seconds.
const HARMLESS_LAG_S: i32 = 60;
/// A driver's first position is believed up to this lag, which a clock can have by drift. Seconds.
const DRIFT_MAX_S: i32 = 300;
/// A position whose time is this far after the previous one repeats it.
const REPEATED_MS: RangeInclusive<i64> = -5_000..=100;

#[derive(Clone, Copy)]
struct ClockLag {
    /// How far the phone's clock is behind; negative when it is ahead.
    seconds: i32,
    may_be_backlog: bool,
}

impl PositionBatch {
    /// The drivers on trips with a position that is delayed, or dated by a wrong clock.
    pub(crate) fn drivers_with_untimely_tracks(&self, now: Timestamp) -> HashSet<DriverId> {
        let now_ms = now.timestamp_millis();
        self.positions()
            .filter(|position| !LATE_MS.contains(&now_ms.saturating_sub(position.recorded_ms)))
            .filter(|position| Track::is_tracked(position.status))
            .map(|position| position.driver)
            .collect()
    }
}

impl FleetIndex {
    pub fn correct_clocks(&self, batch: &mut PositionBatch, now: Timestamp) {
        let now_ms = now.timestamp_millis();
        let is_right = |recorded_ms: i64| LATE_MS.contains(&now_ms.saturating_sub(recorded_ms));
        if batch
            .recorded()
            .all(|(_, recorded_ms)| is_right(recorded_ms))
        {
            return;
        }
        let mut ends: HashMap<DriverId, [Fix; 2]> = HashMap::new();
        for position in batch.positions() {
            let fix = Fix::new(position.point, position.recorded_ms);
            let [oldest, newest] = ends.entry(position.driver).or_insert([fix; 2]);
            *oldest = min_by_key(*oldest, fix, |it| it.recorded_ms);
            *newest = max_by_key(*newest, fix, |it| it.recorded_ms);
        }
        ends.retain(|_, [_, newest]| !is_right(newest.recorded_ms));
        let mut clock_lag = HashMap::new();
        let mut in_backlog = HashSet::new();
        for (driver, ends) in ends {
            let lag = self.clock_lag(driver, ends, now_ms);
            clock_lag.insert(driver, lag.seconds);
            if lag.may_be_backlog && lag.seconds > HARMLESS_LAG_S {
                in_backlog.insert(driver);
            }
        }
        batch.apply_clock_lag(&clock_lag, now_ms + FUTURE_MAX_MS);
        batch.make_unavailable(&in_backlog);
    }

    fn clock_lag(&self, driver: DriverId, ends: [Fix; 2], now_ms: i64) -> ClockLag {
        let [_, newest] = ends;
        let newest_ms = newest.recorded_ms;
        // `i32::MIN` means "not known" in a record.
        let late_s = now_ms
            .saturating_sub(newest_ms)
            .div_euclid(1_000)
            .clamp(i64::from(i32::MIN + 1), i64::from(i32::MAX)) as i32;
        let hash = Hash::new(driver);
        let shard = self.shards[hash.shard(SHARDS)].lock();
        let track = shard.tracks.get(&driver);
        if let Some(lag_s) = ends
            .into_iter()
            .find_map(|end| track?.lag_if_covered_s(end))
        {
            return ClockLag {
                seconds: lag_s.min(late_s),
                may_be_backlog: false,
            };
        }
        let known = shard
            .drivers
            .find(hash, driver, &self.records)
            .and_then(|slot| {
                let record = self.records.get(slot);
                Some((record.clock_lag_s()?, record.read_as_writer().0))
            });
        let Some((known_s, known)) = known else {
            return ClockLag {
                seconds: late_s,
                may_be_backlog: late_s > DRIFT_MAX_S,
            };
        };
        let silent_ms = now_ms - known.recorded_ms();
        let shrunk_ms = (i64::from(known_s) - i64::from(late_s)) * 1_000;
        let advance_ms = newest_ms.saturating_add(i64::from(known_s) * 1_000 - known.recorded_ms());
        let may_be_backlog = if REPEATED_MS.contains(&advance_ms) {
            // Some browsers repeat one position while they lie still. That confirms and refutes nothing.
            known.status_bits() == Status::Offline.bits()
        } else {
            advance_ms < 0 || shrunk_ms > (silent_ms / 2).max(0)
        };
        ClockLag {
            // A position cannot arrive before it was recorded, so the smaller value is right.
            seconds: if silent_ms <= SILENT_MS {
                known_s.min(late_s)
            } else {
                late_s
            },
            may_be_backlog,
        }
    }
}

#[cfg(test)]
mod tests {
    use hexcab_types::{Point, ProductId};
    use uuid::Uuid;

    use super::*;
    use crate::domain::{FeaturesNumber, Position, ProductNumber};

    const MINUTE_MS: i64 = 60_000;

    /// The phone of one driver, and the index that receives its positions.
    struct Phone {
        index: FleetIndex,
        now_ms: i64,
        /// The error of the phone's clock.
        clock_ms: i64,
        status: Status,
    }

    impl Phone {
        fn new(clock_ms: i64) -> Self {
            let products = vec![ProductId::new("standard").unwrap()];
            Self {
                index: FleetIndex::new([("sf".to_owned(), products)]),
                now_ms: 1_200_000_000_000,
                clock_ms,
                status: Status::Available,
            }
        }

        /// After `after_s` seconds a batch arrives, with one position for each age in `ages_s`.
        fn sends(&mut self, after_s: i64, ages_s: &[i64]) {
            self.now_ms += after_s * 1_000;
            let mut batch = PositionBatch::default();
            for (number, age_s) in (0..).zip(ages_s) {
                let true_ms = self.now_ms - age_s * 1_000;
                let position = Position {
                    driver: DriverId::from(Uuid::from_u128(7)),
                    // The latitude encodes the true time, so that the test can tell which position
                    // the index kept.
                    point: Point::from_e7((true_ms / 1_000 % 100_000_000) as i32, 0).unwrap(),
                    recorded_ms: true_ms + self.clock_ms,
                    status: self.status,
                    product: ProductNumber(0),
                    features: FeaturesNumber::NONE,
                    heading_deg: 0,
                    moving: false,
                    inaccurate: false,
                };
                batch.push(number, position);
            }
            self.index.correct_clocks(&mut batch, self.now());
            let city = self.index.city("sf").unwrap();
            self.index.ingest(city, &mut batch, self.now());
        }

        fn now(&self) -> Timestamp {
            Timestamp::from_timestamp_millis(self.now_ms).unwrap()
        }

        fn is_available(&self) -> bool {
            let driver = DriverId::from(Uuid::from_u128(7));
            self.index
                .newest_position(driver, self.now())
                .unwrap()
                .1
                .status
                == Status::Available
        }

        /// The true age of the driver's position and the age that the index reports, in seconds.
        fn ages_s(&self) -> (i64, i64) {
            let driver = DriverId::from(Uuid::from_u128(7));
            let (_, position) = self.index.newest_position(driver, self.now()).unwrap();
            let true_s = self.now_ms / 1_000 % 100_000_000 - i64::from(position.point.lat_e7());
            (true_s, position.age_ms(self.now()) / 1_000)
        }
    }

    #[test]
    fn the_newest_position_wins_when_the_phones_clock_is_wrong() {
        let year = 365 * 24 * 60 * MINUTE_MS;
        for clock_ms in [
            0,
            -MINUTE_MS,
            -4 * MINUTE_MS,
            60 * MINUTE_MS,
            -30 * year,
            30 * year,
        ] {
            let mut phone = Phone::new(clock_ms);
            for _ in 0..5 {
                phone.sends(4, &[0]);
                assert_eq!(phone.ages_s(), (0, 0), "{clock_ms}");
            }
            phone.sends(4, &[3, 2, 1, 0]);
            assert_eq!(phone.ages_s(), (0, 0), "{clock_ms}, in one batch");
        }
    }

    #[test]
    fn a_backlog_makes_nobody_available() {
        let mut phone = Phone::new(0);
        for sent in 0..50 {
            phone.sends(sent % 2, &[86_400 - sent * 5]);
            assert!(!phone.is_available(), "position {sent}");
        }
        phone.sends(1, &[0]);
        assert!(phone.is_available());
        phone.sends(30, &[3_600, 3_596]);
        assert!(!phone.is_available());
    }

    #[test]
    fn a_backlog_that_begins_with_repeats_is_no_slow_clock() {
        for silent_s in [60, 600] {
            let mut phone = Phone::new(0);
            phone.status = Status::OnTrip;
            phone.sends(8, &[8, 4, 0]);
            let cut_ms = phone.now_ms;
            phone.sends(silent_s, &[4, 0, -4, -8].map(|age_s| age_s + silent_s));
            let driver = DriverId::from(Uuid::from_u128(7));
            assert_eq!(
                phone.index.track_history(driver, Vec::new()).clock_lag_s(),
                0
            );
            let history = phone.index.track_history(driver, Vec::new());
            let track = history.into_latest_track(phone.now_ms).unwrap();
            let times_ms: Vec<i64> = track
                .fixes()
                .map(|fix| fix.recorded_ms - cut_ms)
                .filter(|ms| *ms > 0)
                .collect();
            assert_eq!(times_ms, [4_000, 8_000]);
        }
    }

    #[test]
    fn a_repeated_position_keeps_its_driver_as_they_were() {
        for (first_age_s, is_available) in [(0, true), (86_400, false)] {
            let mut phone = Phone::new(0);
            for sent in 0..10 {
                phone.sends(20, &[first_age_s + sent * 20]);
                assert_eq!(phone.is_available(), is_available);
            }
        }
    }

    #[test]
    fn a_second_position_confirms_a_very_slow_clock() {
        let mut phone = Phone::new(-60 * MINUTE_MS);
        phone.sends(0, &[0]);
        for interval_s in [4, 60] {
            phone.sends(interval_s, &[0]);
            assert!(phone.is_available());
        }
    }

    #[test]
    fn late_positions_do_not_move_the_driver_back() {
        for clock_ms in [0, -4 * MINUTE_MS, 60 * MINUTE_MS] {
            let mut phone = Phone::new(clock_ms);
            phone.sends(4, &[0]);
            phone.sends(45, &[0, 30, 20, 10]);
            assert_eq!(phone.ages_s(), (0, 0), "{clock_ms}");
            phone.sends(1, &[40]);
            phone.sends(0, &[35, 25]);
            assert_eq!(phone.ages_s(), (1, 1), "{clock_ms}");
        }
    }

    #[test]
    fn a_driver_reappears_within_seconds_after_the_phones_clock_changes() {
        let mut phone = Phone::new(60 * MINUTE_MS);
        phone.sends(4, &[0]);
        phone.clock_ms = 0;
        phone.sends(3, &[0]);
        assert_eq!(phone.ages_s(), (0, 0));
        phone.clock_ms = -MINUTE_MS;
        for _ in 0..4 {
            phone.sends(4, &[0]);
        }
        assert_eq!(phone.ages_s(), (0, 0));
    }
}
