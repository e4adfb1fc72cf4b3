//! Reads the rides and shifts of all data folders and groups them by day. They are sorted by time
//! and have no duplicates. A day begins at 04:00 local time, when there are few rides.

use std::{
    ops::Range,
    path::{Path, PathBuf},
};

use chrono::NaiveDate;
use hexcab_cities::forecast::day_of;
use hexcab_cities::{
    City,
    replay::{self, ReplayError, Ride, Shift},
};
use hexcab_types::Timestamp;

#[derive(Debug, Default)]
pub struct Recording {
    /// The rides, sorted by pickup time.
    pub rides: Vec<Ride>,
    /// The shifts, sorted by start time.
    pub shifts: Vec<Shift>,
}

impl Recording {
    /// Reads `trips-*` and `shifts-*` in these folders. A folder without such files is skipped.
    ///
    /// # Errors
    /// Fails if a file is invalid, or if no folder has a recording.
    pub fn read(folders: &[PathBuf]) -> Result<Self, ReplayError> {
        let all = Timestamp::MIN_UTC..Timestamp::MAX_UTC;
        let mut recording = Self::default();
        let mut missing = None;
        for folder in folders {
            match Self::of_folder(folder, all.clone()) {
                Ok(more) => {
                    recording.rides.extend(more.rides);
                    recording.shifts.extend(more.shifts);
                }
                Err(error @ ReplayError::NoFiles { .. }) => missing = Some(error),
                Err(error @ ReplayError::Read(_)) => return Err(error),
            }
        }
        if let (true, Some(error)) = (recording.rides.is_empty(), missing) {
            return Err(error);
        }
        recording
            .rides
            .sort_by_key(|ride| (ride.pickup_at, ride.driver));
        recording
            .rides
            .dedup_by_key(|ride| (ride.pickup_at, ride.driver));
        recording
            .shifts
            .sort_by_key(|shift| (shift.start_at, shift.driver));
        recording
            .shifts
            .dedup_by_key(|shift| (shift.start_at, shift.driver));
        Ok(recording)
    }

    fn of_folder(folder: &Path, all: Range<Timestamp>) -> Result<Self, ReplayError> {
        Ok(Self {
            rides: replay::rides(folder, all.clone())?.collect::<Result<_, _>>()?,
            shifts: replay::shifts(folder, all)?.collect::<Result<_, _>>()?,
        })
    }

    /// The rides with a pickup in this time range.
    pub fn rides_within(&self, time: &Range<Timestamp>) -> &[Ride] {
        let from = self
            .rides
            .partition_point(|ride| ride.pickup_at < time.start);
        let until = self.rides.partition_point(|ride| ride.pickup_at < time.end);
        &self.rides[from..until]
    }

    /// The rides with a pickup before this time.
    pub fn rides_before(&self, at: Timestamp) -> &[Ride] {
        &self.rides[..self.rides.partition_point(|ride| ride.pickup_at < at)]
    }

    /// The days that have rides, in ascending order.
    pub fn days(&self, city: &City) -> Vec<NaiveDate> {
        let mut days: Vec<_> = self
            .rides
            .iter()
            .map(|ride| day_of(city, ride.pickup_at))
            .collect();
        days.dedup();
        days
    }
}
