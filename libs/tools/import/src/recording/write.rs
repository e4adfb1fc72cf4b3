//! Writes rides and shifts as the files of a data folder: `trips-<id>.csv.gz` and
//! `shifts-<id>.csv.gz`.

use std::{io, path::Path};

use hexcab_types::{Point, Timestamp};

use super::Recording;
use crate::{ImportRequest, streets};

/// Writes the rides and shifts that exist.
///
/// # Errors
/// Fails if a file cannot be written.
pub fn write(recording: &Recording, request: &ImportRequest, dir: &Path) -> io::Result<()> {
    let local = |at: Timestamp| {
        let at = at.with_timezone(&request.time_zone);
        at.format("%Y-%m-%dT%H:%M:%S%:z").to_string()
    };
    let utc = |at: Timestamp| at.timestamp().to_string();
    let place = |at: Point| {
        let (lat, lon) = streets::degrees(at);
        [lat, lon]
    };
    if let Some(rides) = &recording.rides {
        let rows = rides.iter().enumerate().map(|(number, recorded)| {
            let ride = recorded.ride;
            let until = ride.at + chrono::Duration::seconds(i64::from(recorded.duration_s));
            let mut row = vec![(number + 1).to_string(), ride.cab.to_string()];
            row.extend([local(ride.at), utc(ride.at)]);
            row.extend(place(ride.from));
            row.push(utc(until));
            row.extend(place(ride.to));
            row.push(recorded.duration_s.to_string());
            row.push(u8::from(recorded.in_graph).to_string());
            row
        });
        streets::table(
            &dir.join(format!("trips-{}.csv.gz", request.id)),
            &RIDES,
            rows,
        )?;
    }
    if let Some(shifts) = &recording.shifts {
        let rows = shifts.iter().enumerate().map(|(number, shift)| {
            let mut row = vec![(number + 1).to_string(), shift.cab.to_string()];
            row.extend([local(shift.start_at), utc(shift.start_at)]);
            row.extend(place(shift.start));
            row.push(utc(shift.end_at));
            row.extend(place(shift.end));
            row
        });
        streets::table(
            &dir.join(format!("shifts-{}.csv.gz", request.id)),
            &SHIFTS,
            rows,
        )?;
    }
    Ok(())
}

const RIDES: [&str; 11] = [
    "trip_id",
    "driver",
    "pickup_time",
    "pickup_utc",
    "pickup_lat",
    "pickup_lon",
    "dropoff_utc",
    "dropoff_lat",
    "dropoff_lon",
    "duration_s",
    "in_graph",
];

const SHIFTS: [&str; 9] = [
    "shift_id",
    "driver",
    "start_time",
    "start_utc",
    "start_lat",
    "start_lon",
    "end_utc",
    "end_lat",
    "end_lon",
];
