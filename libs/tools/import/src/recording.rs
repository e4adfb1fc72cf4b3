//! Reads rides and shifts from a user's CSV files and writes them as the files of a data folder.
//!
//! - [`reading`]: what the user has said about the files
//! - [`columns`]: the accepted names of each column
//! - [`clock`]: dates and times
//! - [`fields`]: durations and tracks
//! - [`skipped`]: rows that cannot be used, and when the import stops
//! - [`rides()`] and [`shifts()`]: the rows of both files
//! - [`plausible`]: finds rows and files with impossible values
//! - [`rounded`]: spreads pickup times that were rounded
//! - [`write()`]: the files of the data folder
//!
//! A row is used completely or skipped with an error that names its line and field. The files are
//! written sorted by time. Missing durations and shifts are estimated, and the summary reports how
//! many. If a value has several possible meanings, the user is asked or informed.

mod cabs;
mod clock;
pub(crate) mod columns;
mod fields;
pub(crate) mod header;
mod plausible;
mod reading;
mod rides;
mod rounded;
mod rows;
mod shifts;
mod skipped;
mod write;

use hexcab_cities::{Area, Tz};
use hexcab_road::{HourOfWeek, RoadGraph, RoadTimes as _};

use crate::{
    ImportProgress, ProgressCallback,
    hours::{self, BOARDING_S, FittedFactors, TimedRide, TooFewRides},
};
pub(crate) use cabs::Cabs;

pub(crate) use self::rows::Ride;
pub(crate) use self::rows::Shift;
pub use hexcab_table::times::DateOrder;
pub use reading::{ColumnName, Reading};
pub(crate) use rides::{Rides, rides};
pub(crate) use shifts::{SHIFT_GAP_S, Shifts, shifts};
pub use skipped::{RecordingError, SkippedRows};
pub(crate) use write::write;

/// The rides and shifts of the user's files, before they are compared with the streets.
#[derive(Debug, Default)]
pub(crate) struct Files {
    rides: Option<Rides>,
    shifts: Option<Shifts>,
    cabs: Cabs,
}

impl Files {
    /// Reads the files that were given.
    ///
    /// # Errors
    /// Fails for the same reasons as [`rides()`] and [`shifts()`].
    pub fn read(
        request: &crate::ImportRequest,
        report: ProgressCallback<'_>,
    ) -> Result<Self, RecordingError> {
        let zone = request.time_zone;
        let reading = &request.reading;
        let mut cabs = Cabs::default();
        let rides = (request.trips.as_deref())
            .map(|file| rides(file, zone, reading, &mut cabs, report))
            .transpose()?;
        let shifts = (request.shifts.as_deref())
            .map(|file| shifts(file, zone, reading, &mut cabs, report))
            .transpose()?;
        Ok(Self {
            rides,
            shifts,
            cabs,
        })
    }

    /// Compares the coordinates with the area of the streets.
    ///
    /// # Errors
    /// Fails if most of them are elsewhere, and says if they seem to be mixed up. Also fails if most
    /// durations are impossible.
    pub(crate) fn locate(&mut self, area: Area) -> Result<(), RecordingError> {
        if let Some(rides) = &mut self.rides {
            let ends: [fn(&Ride) -> hexcab_types::Point; 2] = [|ride| ride.from, |ride| ride.to];
            for (columns, end) in rides.places.iter().zip(ends) {
                let points = rides.rides.iter().map(end);
                let note = plausible::places(&rides.file, columns.as_ref(), points, area)?;
                rides.notes.extend(note);
            }
            // After the places: with one wrong coordinate, every ride seems too fast.
            plausible::durations(&rides.rides, &rides.file, rides.duration_column.as_deref())?;
        }
        if let Some(shifts) = &mut self.shifts {
            let ends: [fn(&Shift) -> hexcab_types::Point; 2] =
                [|shift| shift.start, |shift| shift.end];
            for (columns, end) in shifts.places.iter().zip(ends) {
                let points = shifts.shifts.iter().map(end);
                let note = plausible::places(&shifts.file, Some(columns), points, area)?;
                shifts.notes.extend(note);
            }
        }
        Ok(())
    }
}

/// A ride with its duration, as it is written.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(crate) struct RecordedRide {
    pub ride: Ride,
    /// The recorded duration, or else an estimate from the street graph.
    pub duration_s: u32,
    /// Whether both ends are on the street graph.
    pub in_graph: bool,
}

/// The rides and shifts after they were compared with the street graph.
#[derive(Debug, Default)]
pub(crate) struct Recording {
    /// The rides sorted by pickup time, or `None` if no file was given.
    pub rides: Option<Vec<RecordedRide>>,
    /// Whether the rides say which cab they belong to.
    pub has_cabs: bool,
    /// The number of rides with an estimated duration.
    pub estimated_durations: u64,
    /// The rides that were left out because they have no duration and the street graph cannot
    /// estimate it.
    pub without_duration: u64,
    pub skipped_rides: SkippedRows,
    /// Notes for the user about how the rides were read.
    pub rides_notes: Vec<String>,
    /// The shifts sorted by start time, or `None` if there are neither shifts nor rides with cabs.
    pub shifts: Option<Vec<Shift>>,
    pub shifts_from_rides: bool,
    pub skipped_shifts: SkippedRows,
    /// Notes for the user about how the shifts were read.
    pub shifts_notes: Vec<String>,
}

impl Recording {
    /// Compares the rides with the street graph, and estimates missing durations and shifts.
    pub fn new(files: Files, graph: &RoadGraph) -> Self {
        let Files {
            rides,
            shifts,
            cabs,
        } = files;
        let mut recording = Self::default();
        let on_shift = shifts
            .as_ref()
            .map_or(&[][..], |shifts| shifts.shifts.as_slice());
        let of_rides = rides
            .as_ref()
            .map_or(&[][..], |rides| rides.rides.as_slice());
        let of_cabs = cabs.notes(of_rides, on_shift);
        if let Some(rides) = rides {
            recording.has_cabs = rides.rides.iter().any(|ride| ride.has_cab);
            recording.skipped_rides = rides.skipped;
            recording.rides_notes = rides.notes;
            recording.rides_notes.extend(of_cabs);
            recording.rides = Some(recording.add_durations(rides.rides, graph));
        }
        if let Some(shifts) = shifts {
            recording.skipped_shifts = shifts.skipped;
            recording.shifts_notes = shifts.notes;
            recording.shifts = Some(shifts.shifts);
        } else if let (Some(rides), true) = (&recording.rides, recording.has_cabs) {
            recording.shifts = Some(shifts::from_rides(rides));
            recording.shifts_from_rides = true;
        }
        recording
    }

    fn add_durations(&mut self, rides: Vec<Ride>, graph: &RoadGraph) -> Vec<RecordedRide> {
        let mut recorded = Vec::with_capacity(rides.len());
        for ride in rides {
            let in_graph = graph.snap(ride.from).is_some() && graph.snap(ride.to).is_some();
            let duration_s = ride.duration_s.or_else(|| {
                let leg = graph.leg(ride.from, ride.to, HourOfWeek::of_day(0, 0))?;
                self.estimated_durations += 1;
                Some((leg.seconds + BOARDING_S).round() as u32)
            });
            match duration_s {
                Some(duration_s) => recorded.push(RecordedRide {
                    ride,
                    duration_s,
                    in_graph,
                }),
                None => self.without_duration += 1,
            }
        }
        recorded
    }

    /// Computes the traffic factors from the rides that have a recorded duration.
    ///
    /// # Errors
    /// Fails if there are too few usable rides. The error says how many there are and why the
    /// others were left out.
    pub(crate) fn fit(
        &self,
        graph: &RoadGraph,
        zone: Tz,
        report: ProgressCallback<'_>,
    ) -> Result<FittedFactors, TooFewRides> {
        let rides: Vec<TimedRide> = (self.rides.iter().flatten())
            .filter(|recorded| recorded.in_graph && recorded.ride.duration_s.is_some())
            .map(|recorded| TimedRide {
                at: recorded.ride.at,
                from: recorded.ride.from,
                to: recorded.ride.to,
                seconds: f64::from(recorded.duration_s),
            })
            .collect();
        let fitted = hours::fit(&rides, graph, zone)?;
        report(ImportProgress::Step(&format!(
            "computed the traffic factors from {} rides",
            fitted.rides
        )));
        Ok(fitted)
    }
}
