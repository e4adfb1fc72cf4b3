//! Merges what all replicas have recorded about a driver, and finds the latest trip in it.

use std::collections::HashSet;

use hexcab_track::Fix;

use super::{
    KEEP_MS, POSITIONS_MAX, Track,
    chunk::{self, Origin, Record},
};
use crate::domain::Status;

/// A replica notices the start of a trip up to this long after the one that receives the pings.
pub(crate) const SHARING_DELAY_MAX_MS: i64 = 60_000;

/// A driver's positions on trips, each once, the oldest first.
pub(crate) struct History(Vec<Record>);

impl History {
    /// The records can come in any order, and more than once.
    pub(crate) fn new(mut records: Vec<Record>) -> Self {
        // A position of a backlog is shared with the time of its arrival, when the car was elsewhere.
        let backlog: HashSet<(i32, i32)> = records
            .iter()
            .filter(|record| record.origin == Origin::Backlog)
            .map(coordinates)
            .collect();
        records.retain(|it| it.origin != Origin::Shared || !backlog.contains(&coordinates(it)));
        records.sort_by_key(|it| (it.fix.recorded_ms, it.fix.quality.is_faked, it.origin));
        records.dedup_by_key(|it| (it.fix.recorded_ms, it.fix.quality.is_faked));
        Self(records)
    }

    /// The correction of the phone's clock, which only the receiver of a ping knows.
    pub(crate) fn clock_lag_s(&self) -> i32 {
        let received = self.0.iter().rfind(|it| it.origin != Origin::Shared);
        received.map_or(0, |record| record.clock_lag_s)
    }

    /// The positions from this time on, thinned out to at most `len_max`.
    pub(crate) fn into_fixes(mut self, start_ms: i64, len_max: usize) -> Vec<Fix> {
        self.0.retain(|record| record.fix.recorded_ms >= start_ms);
        chunk::thin(&mut self.0, len_max);
        self.0.into_iter().map(|record| record.fix).collect()
    }

    /// The track of the latest trip, unless it has been without positions for [`KEEP_MS`].
    pub(crate) fn into_latest_track(mut self, now_ms: i64) -> Option<Track> {
        let newest = *self.0.last()?;
        if newest.fix.recorded_ms < now_ms - KEEP_MS {
            return None;
        }
        let clock_lag_s = self.clock_lag_s();
        let mut trip = self.0.split_off(self.latest_start());
        chunk::thin(&mut trip, POSITIONS_MAX);
        Some(Track {
            positions: trip.iter().collect(),
            newest: Some((newest.fix.recorded_ms, newest.status)),
            previous_end_ms: self.0.last().map_or(0, |end| end.fix.recorded_ms),
            clock_lag_s,
            is_received_here: true,
        })
    }

    /// The index of the first record of the latest trip.
    fn latest_start(&self) -> usize {
        let start = (1..self.0.len()).rfind(|at| self.starts_trip(*at));
        let earlier = &self.0[..start.unwrap_or(0)];
        // Positions that the start has overtaken belong to its trip.
        let overtaken = earlier.iter().rev().take_while(|record| {
            record.origin == Origin::Late && record.status == self.0[earlier.len()].status
        });
        earlier.len() - overtaken.count()
    }

    fn starts_trip(&self, at: usize) -> bool {
        let record = &self.0[at];
        let previous = &self.0[at - 1];
        // A replica that has just started does not know the previous status, and sets no mark.
        let is_evident = (previous.status == Status::OnTrip && record.status == Status::EnRoute)
            || record
                .fix
                .recorded_ms
                .saturating_sub(previous.fix.recorded_ms)
                > KEEP_MS;
        is_evident || (record.starts_trip && !self.repeats_start(at))
    }

    /// Whether a shared position only marks a start that its receiver has marked before.
    fn repeats_start(&self, at: usize) -> bool {
        let record = &self.0[at];
        let since_ms = record.fix.recorded_ms - SHARING_DELAY_MAX_MS;
        record.origin == Origin::Shared
            && self.0[..at]
                .iter()
                .rev()
                .take_while(|earlier| earlier.fix.recorded_ms >= since_ms)
                .any(|earlier| earlier.starts_trip)
    }
}

fn coordinates(record: &Record) -> (i32, i32) {
    (record.fix.point.lat_e7(), record.fix.point.lon_e7())
}

#[cfg(test)]
mod tests {
    use Origin::{Backlog, Current, Late, Shared};
    use Status::{EnRoute, OnTrip};
    use hexcab_types::Point;

    use super::*;

    fn record(second: i32, status: Status, origin: Origin) -> Record {
        let point = Point::from_e7(second * 900, 0).unwrap();
        Record {
            fix: Fix::new(point, i64::from(second) * 1_000),
            status,
            origin,
            starts_trip: false,
            clock_lag_s: if origin == Shared { 0 } else { 7 },
        }
    }

    fn start(second: i32, status: Status, origin: Origin) -> Record {
        Record {
            starts_trip: true,
            ..record(second, status, origin)
        }
    }

    fn seconds(fixes: impl IntoIterator<Item = Fix>) -> Vec<i64> {
        fixes.into_iter().map(|it| it.recorded_ms / 1_000).collect()
    }

    #[test]
    fn shared_positions_fill_gaps_unless_they_repeat_a_backlog() {
        let mut misdated = record(8, OnTrip, Shared);
        misdated.fix.recorded_ms = 99_000;
        let history = History::new(vec![
            misdated,
            record(100, OnTrip, Shared),
            record(4, OnTrip, Shared),
            record(8, OnTrip, Backlog),
            record(4, OnTrip, Current),
            record(0, OnTrip, Current),
        ]);
        assert_eq!(history.clock_lag_s(), 7);
        assert_eq!(seconds(history.into_fixes(4_000, 10)), [4, 8, 100]);
    }

    #[test]
    fn the_latest_track_begins_with_the_latest_trip() {
        for (case, next, expected) in [
            ("street hail", vec![start(20, OnTrip, Current)], vec![20]),
            ("no start", vec![record(20, OnTrip, Current)], vec![4, 20]),
            ("unmarked", vec![record(20, EnRoute, Current)], vec![20]),
            (
                "hours later",
                vec![record(4_000, OnTrip, Current)],
                vec![4_000],
            ),
            ("only shared", vec![start(20, OnTrip, Shared)], vec![20]),
            (
                "also shared",
                vec![start(20, OnTrip, Current), start(24, OnTrip, Shared)],
                vec![20, 24],
            ),
            (
                "overtaken",
                vec![start(20, EnRoute, Current), record(16, EnRoute, Late)],
                vec![16, 20],
            ),
        ] {
            let records = [vec![record(4, OnTrip, Current)], next].concat();
            let track = History::new(records).into_latest_track(30_000).unwrap();
            assert_eq!(seconds(track.fixes()), expected, "{case}");
        }
        let ended = History::new(vec![record(4, OnTrip, Current)]);
        assert!(ended.into_latest_track(5_000 + KEEP_MS).is_none());
    }
}
