//! Reads the recorded rides and shifts of a data folder in order, one at a time.
//!
//! The files are `trips-*.csv.gz` and `shifts-*.csv.gz`. The rows of each must be sorted by time.
//! Files can overlap and have any names: their rows are merged, with one row of each in memory.

use std::{
    collections::HashMap,
    ops::Range,
    path::{Path, PathBuf},
};

use chrono::DateTime;
use hexcab_table::{Column, ReadError, Row, Rows};
use hexcab_types::{Point, Timestamp};

use crate::Area;

/// A recording that cannot be read.
#[derive(Debug, thiserror::Error)]
pub enum ReplayError {
    /// A file cannot be read.
    #[error(transparent)]
    Read(#[from] ReadError),
    #[error(
        "the directory {dir} has no file {pattern}; `hexcab city import` with --trips and --shifts creates it from recorded rides"
    )]
    NoFiles { dir: String, pattern: String },
}

#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Ride {
    pub trip: u64,
    /// The number of the driver in the recording. Shifts use the same number.
    pub driver: u32,
    /// The time when the meter was switched on. It stands for the time of the request, which was
    /// not recorded.
    pub pickup_at: Timestamp,
    pub pickup: Point,
    pub dropoff: Point,
    /// The seconds during which the meter was on. They include boarding and payment.
    pub duration_s: u32,
    /// Whether both ends are on the street graph.
    pub in_graph: bool,
}

impl Ride {
    /// The time when the meter was switched off.
    pub fn dropoff_at(&self) -> Timestamp {
        self.pickup_at + chrono::Duration::seconds(i64::from(self.duration_s))
    }
}

#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Shift {
    pub driver: u32,
    pub start_at: Timestamp,
    pub start: Point,
    pub end_at: Timestamp,
    pub end: Point,
}

/// The rides that begin in a time window, sorted by pickup time.
///
/// # Errors
/// Fails if the folder has no rides. If a file cannot be read any further, the iterator returns one
/// error and ends.
pub fn rides(dir: &Path, window: Range<Timestamp>) -> Result<Rides, ReplayError> {
    Ok(Rides {
        files: Files::find(dir, "trips-")?,
        window,
    })
}

/// The shifts that overlap with a time window, sorted by start time. Shifts are not shortened to
/// the window.
///
/// # Errors
/// Fails if the folder has no shifts. If a file cannot be read any further, the iterator returns
/// one error and ends.
pub fn shifts(dir: &Path, window: Range<Timestamp>) -> Result<Shifts, ReplayError> {
    Ok(Shifts {
        files: Files::find(dir, "shifts-")?,
        window,
    })
}

/// The last recorded position of each driver before a given time. A replay that begins in the
/// middle of a day uses it to place drivers, instead of the place where their shift began.
#[derive(Debug, Clone, Default)]
pub struct LastPositions(HashMap<u32, (Timestamp, Point)>);

impl LastPositions {
    /// Reads the positions from the rides in a folder.
    ///
    /// # Errors
    /// Fails if the folder has no rides or they cannot be read.
    pub fn read(dir: &Path, at: Timestamp) -> Result<Self, ReplayError> {
        let mut last_positions = Self::default();
        for ride in rides(dir, Timestamp::MIN_UTC..at)? {
            last_positions.update(&ride?, at);
        }
        Ok(last_positions)
    }

    /// Takes the positions from rides that are sorted by pickup time and begin before `at`.
    pub fn new<'a>(rides: impl IntoIterator<Item = &'a Ride>, at: Timestamp) -> Self {
        let mut last_positions = Self::default();
        for ride in rides {
            last_positions.update(ride, at);
        }
        last_positions
    }

    /// Uses the end of a ride, or the pickup if the ride is still in progress.
    fn update(&mut self, ride: &Ride, at: Timestamp) {
        let last_positions = if ride.dropoff_at() <= at {
            (ride.dropoff_at(), ride.dropoff)
        } else {
            (ride.pickup_at, ride.pickup)
        };
        self.0.insert(ride.driver, last_positions);
    }

    /// The position of a shift's driver when a replay begins at `from`. It is the start of the
    /// shift if the shift begins later, or if the driver has no recorded position since then within
    /// the area.
    pub fn start(&self, shift: &Shift, from: Timestamp, area: &Area) -> Point {
        let last = self.0.get(&shift.driver).filter(|(at, place)| {
            shift.start_at < from && (shift.start_at..=from).contains(at) && area.contains(*place)
        });
        last.map_or(shift.start, |(_, place)| *place)
    }
}

/// An iterator over rides; see [`rides`].
pub struct Rides {
    files: Files<RideColumns, Ride>,
    window: Range<Timestamp>,
}

impl Iterator for Rides {
    type Item = Result<Ride, ReplayError>;

    fn next(&mut self) -> Option<Self::Item> {
        let Range { start, end } = self.window;
        self.files.next_where(|columns, row| {
            let pickup_at = time(row, &columns.utc)?;
            if pickup_at >= end {
                return Ok(RowAction::Stop);
            }
            // A skipped row is not parsed further.
            Ok(if pickup_at < start {
                RowAction::Skip(pickup_at)
            } else {
                RowAction::Return(pickup_at, columns.ride(row, pickup_at)?)
            })
        })
    }
}

/// An iterator over shifts; see [`shifts`].
pub struct Shifts {
    files: Files<ShiftColumns, Shift>,
    window: Range<Timestamp>,
}

impl Iterator for Shifts {
    type Item = Result<Shift, ReplayError>;

    fn next(&mut self) -> Option<Self::Item> {
        let Range { start, end } = self.window;
        self.files.next_where(|columns, row| {
            let shift = columns.shift(row)?;
            if shift.start_at >= end {
                return Ok(RowAction::Stop);
            }
            Ok(if shift.end_at <= start {
                RowAction::Skip(shift.start_at)
            } else {
                RowAction::Return(shift.start_at, shift)
            })
        })
    }
}

enum RowAction<T> {
    Return(Timestamp, T),
    Skip(Timestamp),
    /// This row and all later ones are after the time window.
    Stop,
}

trait Columns: Sized {
    fn find(rows: &Rows) -> Result<Self, ReadError>;
    /// The column by which the file is sorted.
    fn time(&self) -> &Column;
}

/// The rows of several files, sorted by time.
struct Files<C, T> {
    unopened: Vec<PathBuf>,
    /// The files with further rows, in the order of their names.
    open: Vec<OpenFile<C, T>>,
}

struct OpenFile<C, T> {
    rows: Rows,
    columns: C,
    /// The time of the row that was read last.
    last: Timestamp,
    /// That row, until it is returned.
    next: Option<T>,
}

impl<C: Columns, T> Files<C, T> {
    fn find(dir: &Path, prefix: &str) -> Result<Self, ReplayError> {
        let missing = || ReplayError::NoFiles {
            dir: dir.display().to_string(),
            pattern: format!("{prefix}*.csv.gz"),
        };
        let listed = std::fs::read_dir(dir).map_err(|source| ReadError::Open {
            file: dir.display().to_string(),
            source,
        })?;
        let mut paths: Vec<PathBuf> = listed
            .filter_map(|entry| Some(entry.ok()?.path()))
            .filter(|path| {
                path.file_name()
                    .is_some_and(|name| is_recording(&name.to_string_lossy(), prefix))
            })
            .collect();
        if paths.is_empty() {
            return Err(missing());
        }
        paths.sort();
        Ok(Self {
            unopened: paths,
            open: Vec::new(),
        })
    }

    /// The next row to return. After the last row or an error, it returns `None`.
    fn next_where(
        &mut self,
        examine: impl Fn(&C, &Row<'_>) -> Result<RowAction<T>, ReadError>,
    ) -> Option<Result<T, ReplayError>> {
        let found = self.earliest(examine);
        if found.is_err() {
            self.open.clear();
        }
        found.map_err(ReplayError::from).transpose()
    }

    fn earliest(
        &mut self,
        examine: impl Fn(&C, &Row<'_>) -> Result<RowAction<T>, ReadError>,
    ) -> Result<Option<T>, ReadError> {
        for path in std::mem::take(&mut self.unopened) {
            let rows = Rows::open(&path, &[])?;
            let mut file = OpenFile {
                columns: C::find(&rows)?,
                rows,
                last: Timestamp::MIN_UTC,
                next: None,
            };
            file.read_next(&examine)?;
            // Files before and after the time window do not stay open.
            self.open.extend(Some(file).filter(|it| it.next.is_some()));
        }
        for file in self.open.iter_mut().filter(|file| file.next.is_none()) {
            file.read_next(&examine)?;
        }
        self.open.retain(|file| file.next.is_some());
        let earliest = self.open.iter_mut().min_by_key(|file| file.last);
        Ok(earliest.and_then(|file| file.next.take()))
    }
}

impl<C: Columns, T> OpenFile<C, T> {
    fn read_next(
        &mut self,
        examine: impl Fn(&C, &Row<'_>) -> Result<RowAction<T>, ReadError>,
    ) -> Result<(), ReadError> {
        while self.next.is_none()
            && let Some(row) = self.rows.next_row()?
        {
            let (at, returned) = match examine(&self.columns, &row)? {
                RowAction::Return(at, returned) => (at, Some(returned)),
                RowAction::Skip(at) => (at, None),
                RowAction::Stop => break,
            };
            if at < self.last {
                let expected = "a time that is not before the line above";
                return Err(row.field_error(self.columns.time(), expected));
            }
            self.last = at;
            self.next = returned;
        }
        Ok(())
    }
}

fn is_recording(name: &str, prefix: &str) -> bool {
    name.starts_with(prefix) && (name.ends_with(".csv.gz") || name.ends_with(".csv"))
}

/// Reads a time in the format of the recordings.
///
/// # Errors
/// Fails if the field is not a whole number of seconds since 1970.
pub fn time(row: &Row<'_>, column: &Column) -> Result<Timestamp, ReadError> {
    let expected = "seconds since 1970-01-01 UTC";
    DateTime::from_timestamp(row.get(column, expected)?, 0)
        .ok_or_else(|| row.field_error(column, expected))
}

struct RideColumns {
    trip: Column,
    driver: Column,
    utc: Column,
    pickup: (Column, Column),
    dropoff: (Column, Column),
    duration_s: Column,
    in_graph: Column,
}

impl Columns for RideColumns {
    fn find(rows: &Rows) -> Result<Self, ReadError> {
        Ok(Self {
            trip: rows.column("trip_id")?,
            driver: rows.column("driver")?,
            utc: rows.column("pickup_utc")?,
            pickup: (rows.column("pickup_lat")?, rows.column("pickup_lon")?),
            dropoff: (rows.column("dropoff_lat")?, rows.column("dropoff_lon")?),
            duration_s: rows.column("duration_s")?,
            in_graph: rows.column("in_graph")?,
        })
    }

    fn time(&self) -> &Column {
        &self.utc
    }
}

impl RideColumns {
    fn ride(&self, row: &Row<'_>, pickup_at: Timestamp) -> Result<Ride, ReadError> {
        let in_graph = match row.text(&self.in_graph) {
            "1" => true,
            "0" => false,
            _ => return Err(row.field_error(&self.in_graph, "0 or 1")),
        };
        Ok(Ride {
            trip: row.get(&self.trip, "the number of the trip")?,
            driver: row.get(&self.driver, "the number of the driver")?,
            pickup_at,
            pickup: row.point(&self.pickup.0, &self.pickup.1)?,
            dropoff: row.point(&self.dropoff.0, &self.dropoff.1)?,
            duration_s: row.get(&self.duration_s, "whole seconds")?,
            in_graph,
        })
    }
}

struct ShiftColumns {
    driver: Column,
    start_utc: Column,
    start: (Column, Column),
    end_utc: Column,
    end: (Column, Column),
}

impl Columns for ShiftColumns {
    fn find(rows: &Rows) -> Result<Self, ReadError> {
        Ok(Self {
            driver: rows.column("driver")?,
            start_utc: rows.column("start_utc")?,
            start: (rows.column("start_lat")?, rows.column("start_lon")?),
            end_utc: rows.column("end_utc")?,
            end: (rows.column("end_lat")?, rows.column("end_lon")?),
        })
    }

    fn time(&self) -> &Column {
        &self.start_utc
    }
}

impl ShiftColumns {
    fn shift(&self, row: &Row<'_>) -> Result<Shift, ReadError> {
        let start_at = time(row, &self.start_utc)?;
        let end_at = time(row, &self.end_utc)?;
        if end_at < start_at {
            return Err(row.field_error(&self.end_utc, "a time that is not before the start"));
        }
        Ok(Shift {
            driver: row.get(&self.driver, "the number of the driver")?,
            start_at,
            start: row.point(&self.start.0, &self.start.1)?,
            end_at,
            end: row.point(&self.end.0, &self.end.1)?,
        })
    }
}

#[cfg(test)]
mod tests;
