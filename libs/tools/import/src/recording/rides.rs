//! Reads rides from a CSV file. docs/operate/cities.md lists the columns. The rows may be in any order. All
//! rides are in memory, 56 bytes each.

use std::path::Path;

use hexcab_cities::Tz;
use hexcab_table::{Column, ReadError, Row};
use hexcab_types::{Point, Timestamp};

pub use super::rows::Ride;
use super::{
    Cabs, RecordingError, SkippedRows,
    clock::{DateOrderDetector, PossibleTimes, TimeColumn},
    columns, fields,
    header::{CoordinateColumns, Header},
    plausible,
    reading::Reading,
    rounded,
};
use crate::{ImportProgress, ProgressCallback, shown};

/// The maximum duration of a ride in seconds: one day.
const LONGEST_S: i64 = 86_400;

/// The seconds between two points of a track in the data of Porto.
const TRACK_STEP_S: i64 = 15;

/// The rides of a file, sorted by pickup time.
#[derive(Debug)]
pub struct Rides {
    /// The rides that can be used.
    pub rides: Vec<Ride>,
    pub skipped: SkippedRows,
    /// Notes for the user about how the rides were read.
    pub notes: Vec<String>,
    /// The columns for the coordinates of pickup and drop-off.
    pub(super) places: [Option<CoordinateColumns>; 2],
    pub(super) duration_column: Option<String>,
    pub(super) file: String,
}

/// Reads the rides of a file.
///
/// # Errors
/// Fails if the file cannot be read, if a column is missing, or if more than half of its rows
/// cannot be read.
pub fn rides(
    path: &Path,
    zone: Tz,
    reading: &Reading,
    cabs: &mut Cabs,
    report: ProgressCallback<'_>,
) -> Result<Rides, RecordingError> {
    let file = shown(path);
    let mut csv = reading.open(path)?;
    let header = Header {
        rows: &csv,
        file: &file,
        reading,
    };
    let columns = Columns::find(&header, zone)?;
    let dates = DateOrderDetector::new(
        path,
        reading,
        std::iter::once(&columns.at).chain(&columns.until),
    );
    let (mut rides, mut skipped) =
        SkippedRows::read_rows(&mut csv, &file, |row| columns.ride(row, &dates, cabs))?;
    rides.sort_by_key(|ride| (ride.at, ride.cab));
    let times = columns.at.column().name();
    plausible::skip_distant_dates(
        &mut rides,
        |ride| (ride.at, ride.line),
        times,
        &file,
        &mut skipped,
    );
    let mut notes = Vec::from_iter(rounded::spread(&mut rides));
    let repeated = columns.at.repeated() + columns.until.as_ref().map_or(0, TimeColumn::repeated);
    notes.extend(fields::notes_about(csv.not_utf8(), repeated));
    notes.extend(fields::unused_columns(&csv));
    let unnamed = rides.iter().filter(|ride| !ride.has_cab).count();
    if columns.cab.is_some() && unnamed > 0 {
        notes.push(format!(
            "{unnamed} rides have no cab, so no shifts can be estimated from them"
        ));
    }
    let kept = rides.len();
    let read = skipped.read;
    report(ImportProgress::Step(&format!(
        "read {kept} rides from {read} rows"
    )));
    Ok(Rides {
        rides,
        skipped,
        notes,
        duration_column: columns
            .duration
            .as_ref()
            .map(|(it, _)| it.name().to_owned()),
        places: columns.end_columns.places(),
        file,
    })
}

enum EndColumns {
    Places(CoordinateColumns, CoordinateColumns),
    /// All points of the ride as `[[longitude, latitude], …]`, and a column that says whether some
    /// are missing.
    Track(Column, Option<Column>),
}

struct Columns {
    at: TimeColumn,
    end_columns: EndColumns,
    /// The column and the seconds per unit.
    duration: Option<(Column, f64)>,
    until: Option<TimeColumn>,
    cab: Option<Column>,
}

impl Columns {
    fn find(header: &Header<'_>, zone: Tz) -> Result<Self, RecordingError> {
        let duration = header
            .first_of(&[&columns::DURATION_S, &columns::DURATION_MIN])?
            .map(|(at, column)| (column, if at == 0 { 1.0 } else { 60.0 }));
        Ok(Self {
            at: TimeColumn::required(header, &columns::PICKUP_UTC, &columns::PICKUP_TIME, zone)?,
            end_columns: EndColumns::find(header)?,
            duration,
            until: TimeColumn::optional(
                header,
                &columns::DROPOFF_UTC,
                &columns::DROPOFF_TIME,
                zone,
            )?,
            cab: header.optional(&columns::CAB)?,
        })
    }

    fn ride(
        &self,
        row: &Row<'_>,
        dates: &DateOrderDetector<'_>,
        cabs: &mut Cabs,
    ) -> Result<Ride, ReadError> {
        let (from, to, track_s) = self.end_columns.read(row)?;
        let starts = self.at.read(row, dates)?;
        let (at, duration_s) = match self.duration(row, starts, dates)? {
            (at, None) => (at, track_s),
            known => known,
        };
        let cab = self.cab.as_ref().and_then(|column| row.known(column));
        Ok(Ride {
            at,
            from,
            to,
            duration_s,
            // Each ride without a known cab gets a number of its own, because two of them may be
            // from different cabs.
            cab: match cab {
                Some(name) => cabs.number(name),
                None => cabs.unnamed(),
            },
            has_cab: cab.is_some(),
            line: u32::try_from(row.line()).unwrap_or(u32::MAX),
        })
    }

    /// The pickup time and the duration. If the clocks were set back, the possible times with the
    /// shortest ride are used.
    fn duration(
        &self,
        row: &Row<'_>,
        starts: PossibleTimes,
        dates: &DateOrderDetector<'_>,
    ) -> Result<(Timestamp, Option<u32>), ReadError> {
        let believed = |seconds: &i64| (1..=LONGEST_S).contains(seconds);
        if let Some((column, unit_s)) = &self.duration
            && let Some(text) = row.known(column)
        {
            let seconds = fields::duration(text, self.end_columns.has_comma(row))
                .map(|amount| (amount * unit_s).round() as i64)
                .filter(believed)
                .ok_or_else(|| {
                    row.field_error(
                        column,
                        "a duration from one second to one day, such as 370 or 0:06:10",
                    )
                })?;
            return Ok((starts.first, Some(seconds as u32)));
        }
        let Some(until) = self
            .until
            .as_ref()
            .filter(|until| row.known(until.column()).is_some())
        else {
            return Ok((starts.first, None));
        };
        let ends = until.read(row, dates)?;
        let rides = starts
            .all()
            .flat_map(|at| ends.all().map(move |end| ((end - at).num_seconds(), at)));
        let shortest = rides.filter(|(seconds, _)| believed(seconds)).min();
        let (seconds, at) = shortest.ok_or_else(|| {
            row.field_error(
                until.column(),
                "an end one second to one day after the pickup",
            )
        })?;
        Ok((at, Some(seconds as u32)))
    }
}

impl EndColumns {
    fn find(header: &Header<'_>) -> Result<Self, RecordingError> {
        if header.optional(&columns::PICKUP_LAT)?.is_none()
            && let Some(track) = header.optional(&columns::TRACK)?
        {
            return Ok(Self::Track(
                track,
                header.optional(&columns::TRACK_HAS_GAPS)?,
            ));
        }
        Ok(Self::Places(
            header.place(&columns::PICKUP_LAT, &columns::PICKUP_LON)?,
            header.place(&columns::DROPOFF_LAT, &columns::DROPOFF_LON)?,
        ))
    }

    fn places(self) -> [Option<CoordinateColumns>; 2] {
        match self {
            Self::Places(from, to) => [Some(from), Some(to)],
            Self::Track(..) => [None, None],
        }
    }

    fn has_comma(&self, row: &Row<'_>) -> bool {
        matches!(self, Self::Places(from, _) if from.has_comma(row))
    }

    /// The two ends, and the duration if the row has a track.
    fn read(&self, row: &Row<'_>) -> Result<(Point, Point, Option<u32>), ReadError> {
        let (column, has_gaps) = match self {
            Self::Places(from, to) => return Ok((from.read(row)?, to.read(row)?, None)),
            Self::Track(column, has_gaps) => (column, has_gaps),
        };
        let track = fields::track(row.text(column));
        let (from, to, steps) = track.ok_or_else(|| {
            row.field_error(
                column,
                "two points or more such as [[13.4045,52.5027],[13.4178,52.5081]]",
            )
        })?;
        let has_gaps = has_gaps
            .as_ref()
            .is_some_and(|column| row.text(column).eq_ignore_ascii_case("true"));
        let seconds = u32::try_from(steps * TRACK_STEP_S).ok();
        Ok((from, to, seconds.filter(|_| !has_gaps)))
    }
}
