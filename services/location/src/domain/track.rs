//! Keeps the positions of a driver's current trip as the phone reported them. A ping only appends
//! one. [`hexcab_track`] filters them when somebody asks for the legs: one to the pickup, and one
//! with the rider.
//!
//! - `chunk`: the compact form of positions; `history`: merges those of several replicas

mod chunk;
mod history;

use hexcab_track::{Fix, Gap, Quality, can_drive};
use hexcab_types::Point;

pub(crate) use self::{
    chunk::{Chunk, Origin, Record, Records},
    history::{History, SHARING_DELAY_MAX_MS},
};
use super::{Position, Status};

/// With this many positions, a track drops every second one of its older half. At the usual
/// interval that happens after 4.5 hours.
pub(crate) const POSITIONS_MAX: usize = 4_096;
/// How long a track stays in memory after its newest position, in milliseconds of the city's clock.
/// A ride can go on that long without a network.
pub(crate) const KEEP_MS: i64 = 3_600_000;
/// Maximum number of gaps of a leg. The longest ones are kept.
const GAPS_MAX: usize = 8;
/// Positions from the minutes before a trip can still be on their way during it.
const COVERED_BEFORE_MS: i64 = 300_000;
/// A late position is compared with those that are this close in time.
const COMPARED_MS: i64 = 20_000;

#[derive(Debug, Clone, Default)]
pub struct Track {
    /// In the order of arrival.
    positions: Chunk,
    /// The time and the status of the newest position.
    newest: Option<(i64, Status)>,
    /// The time of the last position of the trip before.
    previous_end_ms: i64,
    /// By how much the times of the phone were corrected last, in seconds.
    clock_lag_s: i32,
    /// Whether the newest position came from the phone, and not from another replica.
    is_received_here: bool,
}

/// What is known about a position besides [`Position`].
#[derive(Debug, Clone, Copy)]
pub struct PhoneReport {
    pub quality: Quality,
    /// What the index has added to the phone's time; `None` for a position from the store.
    pub clock_lag_s: Option<i32>,
}

/// A part of the track during which the status did not change.
#[derive(Debug, Clone)]
pub struct Leg {
    /// What the driver was doing.
    pub status: Status,
    /// When the leg began, in milliseconds since 1970 by the city's clock.
    pub start_ms: i64,
    /// The time of the newest position, in milliseconds since 1970 by the city's clock.
    pub end_ms: i64,
    pub distance_m: f64,
    /// How far the filtered track may be from the line, in metres.
    pub tolerance_m: f64,
    /// The positions before and after each gap, the longest gap first.
    pub gaps: Vec<[Point; 2]>,
    line: Vec<Point>,
}

/// The store knows only whether a position was inaccurate.
pub fn stored_quality(position: &Position) -> Quality {
    let accuracy_m = if position.inaccurate { u32::MAX } else { 0 };
    Quality::new(accuracy_m, u32::MAX, false)
}

impl Track {
    /// Adds a position that is newer than all others, and returns it for the archive. `before` is
    /// the driver's previous status. Call this only for a status for which [`Track::is_tracked`] is
    /// true.
    pub(crate) fn record(
        &mut self,
        before: Option<Status>,
        position: &Position,
        report: PhoneReport,
    ) -> Record {
        // Without a previous status, the driver was silent for a while.
        let before = before.or(self.newest.map(|(_, status)| status));
        let starts_trip = match position.status {
            Status::EnRoute => before.is_some_and(|before| before != Status::EnRoute),
            // A street hail has no leg to the rider.
            Status::OnTrip => before.is_some_and(|before| !Self::is_tracked(before)),
            Status::Available | Status::Offline => false,
        };
        if starts_trip {
            *self = Self {
                previous_end_ms: self.end_ms(),
                ..Self::default()
            };
        }
        let backlog_ms = self.backlog_time_ms(position, report);
        if backlog_ms.is_none() {
            self.clock_lag_s = report.clock_lag_s.unwrap_or(self.clock_lag_s);
        }
        self.is_received_here = report.clock_lag_s.is_some();
        let origin = match (report.clock_lag_s, backlog_ms) {
            (None, _) => Origin::Shared,
            (Some(_), None) => Origin::Current,
            (Some(_), Some(_)) => Origin::Backlog,
        };
        let time_ms = backlog_ms.unwrap_or(position.recorded_ms);
        let record = Record {
            starts_trip,
            ..self.new_record(position, time_ms, report.quality, origin)
        };
        self.push(&record);
        record
    }

    /// Adds a position that is older than the newest one. One of an earlier trip is only returned
    /// for the archive.
    pub(crate) fn record_late(&mut self, position: &Position, report: PhoneReport) -> Record {
        let lag_s = report.clock_lag_s.unwrap_or(self.clock_lag_s);
        if self.newest.is_none() {
            self.clock_lag_s = lag_s;
        }
        let delay_s = (i64::from(lag_s) - i64::from(self.clock_lag_s)).max(0);
        let time_ms = position.recorded_ms - delay_s * 1_000;
        let record = self.new_record(position, time_ms, report.quality, Origin::Late);
        if time_ms > self.previous_end_ms {
            self.push(&record);
        }
        record
    }

    pub(crate) const fn is_received_here(&self) -> bool {
        self.is_received_here
    }

    /// `None` if the trip began before this replica has seen the driver.
    pub(crate) fn trip_start_ms(&self) -> Option<i64> {
        let has_start = self.records().any(|record| record.starts_trip);
        has_start.then(|| self.positions.oldest_ms())
    }

    pub(crate) const fn clock_lag_s(&self) -> i32 {
        self.clock_lag_s
    }

    /// The lag of the phone's clock, if this position with the phone's time fits into the track or
    /// shortly before it. It was then delayed or repeated, however long the phone has been silent.
    /// After a clock was set back, the time fits, but the place does not.
    pub(crate) fn lag_if_covered_s(&self, reported: Fix) -> Option<i32> {
        let start_ms = self.fixes().next()?.recorded_ms - COVERED_BEFORE_MS;
        let time_ms = reported
            .recorded_ms
            .saturating_add(i64::from(self.clock_lag_s) * 1_000);
        if !(start_ms..self.end_ms()).contains(&time_ms) {
            return None;
        }
        let fix = Fix::new(reported.point, time_ms);
        self.fixes()
            .filter(|known| {
                known.quality.is_usable() && (known.recorded_ms - time_ms).abs() <= COMPARED_MS
            })
            .all(|known| can_drive(&known, &fix))
            .then_some(self.clock_lag_s)
    }

    /// The real time of a position that the phone had stored. The index takes each position after a
    /// silence for a current one from a slow clock, and so dates a whole backlog to its arrival.
    fn backlog_time_ms(&self, position: &Position, report: PhoneReport) -> Option<i64> {
        let delay_s = i64::from(report.clock_lag_s?) - i64::from(self.clock_lag_s);
        let time_ms = position.recorded_ms - delay_s * 1_000;
        (delay_s > 0 && time_ms >= self.newest?.0).then_some(time_ms)
    }

    const fn new_record(
        &self,
        position: &Position,
        recorded_ms: i64,
        quality: Quality,
        origin: Origin,
    ) -> Record {
        Record {
            fix: Fix {
                point: position.point,
                recorded_ms,
                quality,
            },
            status: position.status,
            origin,
            starts_trip: false,
            clock_lag_s: self.clock_lag_s,
        }
    }

    fn push(&mut self, record: &Record) {
        self.thin(POSITIONS_MAX - 1);
        if record.fix.recorded_ms >= self.end_ms() {
            self.newest = Some((record.fix.recorded_ms, record.status));
        }
        self.positions.push(record);
    }

    pub(crate) fn thin(&mut self, positions_max: usize) {
        self.positions.thin(positions_max);
    }

    pub(crate) fn records(&self) -> Records<'_> {
        self.positions.records()
    }

    pub fn fixes(&self) -> impl Iterator<Item = Fix> {
        self.records().map(|record| record.fix)
    }

    /// The legs, in driving order. Each begins where the one before has ended.
    pub fn into_legs(self) -> Vec<Leg> {
        let mut positions: Vec<(Fix, Status)> =
            self.records().map(|it| (it.fix, it.status)).collect();
        positions.sort_by_key(|(fix, _)| fix.recorded_ms);
        let mut legs = Vec::new();
        let mut from = None;
        for part in positions.chunk_by(|a, b| a.1 == b.1) {
            let fixes = part.iter().map(|(fix, _)| *fix);
            let track = hexcab_track::Track::new(from.into_iter().chain(fixes));
            from = track
                .points
                .last()
                .map(|end| Fix::new(end.point, end.recorded_ms));
            legs.push(Leg::new(part, track));
        }
        legs
    }

    /// The time of the newest position in milliseconds since 1970; 0 for an empty track.
    pub fn end_ms(&self) -> i64 {
        self.newest.map_or(0, |(recorded_ms, _)| recorded_ms)
    }

    pub const fn is_tracked(status: Status) -> bool {
        match status {
            Status::EnRoute | Status::OnTrip => true,
            Status::Available | Status::Offline => false,
        }
    }
}

impl Leg {
    fn new(positions: &[(Fix, Status)], mut track: hexcab_track::Track) -> Self {
        let line = track.line();
        track
            .gaps
            .sort_by(|a, b| b.straight_m().total_cmp(&a.straight_m()));
        let ends = |gap: &Gap| [gap.from.point, gap.to.point];
        Self {
            status: positions[0].1,
            start_ms: positions[0].0.recorded_ms,
            end_ms: positions[positions.len() - 1].0.recorded_ms,
            distance_m: track.distance_m,
            tolerance_m: line.tolerance_m,
            gaps: track.gaps.iter().take(GAPS_MAX).map(ends).collect(),
            line: line.points,
        }
    }

    /// The simplified line, up to the newest position.
    pub fn line(&self) -> Vec<Point> {
        self.line.clone()
    }
}

#[cfg(test)]
mod tests;
