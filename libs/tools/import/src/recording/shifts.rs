//! Reads shifts from a CSV file (docs/operate/cities.md lists the columns), or estimates them from rides.

use std::{collections::HashMap, path::Path};

use chrono::{Duration, TimeDelta};
use hexcab_cities::Tz;
use hexcab_table::{Column, ReadError, Row};

pub use super::rows::Shift;
use super::{
    Cabs, RecordedRide, RecordingError, SkippedRows,
    clock::{DateOrderDetector, TimeColumn},
    columns, fields,
    header::{CoordinateColumns, Header},
    plausible,
    reading::Reading,
};
use crate::{ImportProgress, ProgressCallback, shown};

/// If shifts are estimated from rides, a shift ends when the cab has no ride for this time, in
/// seconds.
pub const SHIFT_GAP_S: i64 = 3_600;

/// The maximum length of a shift. Some data combines the shifts of several drivers, up to whole
/// weeks.
const LONGEST: TimeDelta = TimeDelta::days(8);

/// The shifts of a file, sorted by start time.
#[derive(Debug)]
pub struct Shifts {
    /// The shifts that can be used.
    pub shifts: Vec<Shift>,
    pub skipped: SkippedRows,
    /// Notes for the user about how the shifts were read.
    pub notes: Vec<String>,
    pub(super) places: [CoordinateColumns; 2],
    pub(super) file: String,
}

/// Reads the shifts of a file.
///
/// # Errors
/// Fails for the same reasons as [`super::rides`].
pub fn shifts(
    path: &Path,
    zone: Tz,
    reading: &Reading,
    cabs: &mut Cabs,
    report: ProgressCallback<'_>,
) -> Result<Shifts, RecordingError> {
    let file = shown(path);
    let mut csv = reading.open(path)?;
    let header = Header {
        rows: &csv,
        file: &file,
        reading,
    };
    let columns = Columns::find(&header, zone)?;
    let dates = DateOrderDetector::new(path, reading, [&columns.start_at, &columns.end_at]);
    let (mut kept, mut skipped) =
        SkippedRows::read_rows(&mut csv, &file, |row| columns.shift(row, &dates, cabs))?;
    kept.sort_by_key(|(shift, _)| (shift.start_at, shift.cab));
    let times = columns.start_at.column().name();
    let time_and_line = |(shift, line): &(Shift, u32)| (shift.start_at, *line);
    plausible::skip_distant_dates(&mut kept, time_and_line, times, &file, &mut skipped);
    let repeated = columns.start_at.repeated() + columns.end_at.repeated();
    let notes = fields::notes_about(csv.not_utf8(), repeated)
        .chain(fields::unused_columns(&csv))
        .collect();
    report(ImportProgress::Step(&format!(
        "read {} shifts from {} rows",
        kept.len(),
        skipped.read
    )));
    Ok(Shifts {
        shifts: kept.into_iter().map(|(shift, _)| shift).collect(),
        skipped,
        notes,
        places: [columns.start, columns.end],
        file,
    })
}

/// Estimates shifts from rides. A shift lasts from the first pickup to the last drop-off of a cab,
/// and ends when two rides are more than [`SHIFT_GAP_S`] apart. The waiting times before and after
/// are not included. Rides without a known cab are ignored.
pub(super) fn from_rides(rides: &[RecordedRide]) -> Vec<Shift> {
    let mut open: HashMap<u32, Shift> = HashMap::new();
    let mut done = Vec::new();
    for RecordedRide {
        ride, duration_s, ..
    } in rides.iter().filter(|recorded| recorded.ride.has_cab)
    {
        let end_at = ride.at + Duration::seconds(i64::from(*duration_s));
        let own = open.entry(ride.cab).or_insert(Shift {
            cab: ride.cab,
            start_at: ride.at,
            start: ride.from,
            end_at,
            end: ride.to,
        });
        if ride.at - own.end_at > Duration::seconds(SHIFT_GAP_S) {
            done.push(*own);
            (own.start_at, own.start) = (ride.at, ride.from);
        }
        // Recorded rides of a cab can overlap, so the last pickup does not always have the last
        // drop-off.
        if end_at >= own.end_at {
            (own.end_at, own.end) = (end_at, ride.to);
        }
    }
    done.extend(open.into_values());
    // The open shifts come from a HashMap, and the same input must give the same file.
    done.sort_by_key(|shift| (shift.start_at, shift.cab));
    done
}

struct Columns {
    cab: Column,
    start_at: TimeColumn,
    start: CoordinateColumns,
    end_at: TimeColumn,
    end: CoordinateColumns,
}

impl Columns {
    fn find(header: &Header<'_>, zone: Tz) -> Result<Self, RecordingError> {
        Ok(Self {
            cab: header.required(&columns::CAB)?,
            start_at: TimeColumn::required(
                header,
                &columns::START_UTC,
                &columns::START_TIME,
                zone,
            )?,
            start: header.place(&columns::START_LAT, &columns::START_LON)?,
            end_at: TimeColumn::required(header, &columns::END_UTC, &columns::END_TIME, zone)?,
            end: header.place(&columns::END_LAT, &columns::END_LON)?,
        })
    }

    /// The shift and its line.
    fn shift(
        &self,
        row: &Row<'_>,
        dates: &DateOrderDetector<'_>,
        cabs: &mut Cabs,
    ) -> Result<(Shift, u32), ReadError> {
        let start_at = self.start_at.read(row, dates)?.first;
        let end_at = self
            .end_at
            .read(row, dates)?
            .all()
            .find(|end_at| (start_at..=start_at + LONGEST).contains(end_at))
            .ok_or_else(|| {
                let expected = "a time between the start and eight days after it";
                row.field_error(self.end_at.column(), expected)
            })?;
        let cab = row
            .known(&self.cab)
            .ok_or_else(|| row.field_error(&self.cab, "the name of the cab"))?;
        let shift = Shift {
            start_at,
            start: self.start.read(row)?,
            end_at,
            end: self.end.read(row)?,
            cab: cabs.number(cab),
        };
        Ok((shift, u32::try_from(row.line()).unwrap_or(u32::MAX)))
    }
}
