//! `hexcab city times`: prints the expected and the promised duration of each ride in a file.

use std::{io, process::ExitCode};

use hexcab_cities::{City, replay};
use hexcab_road::{LearnedTimes, RoadGraph, RoadTimes as _, learned::USUAL_PROMISE_FACTOR};
use hexcab_stack::terminal;
use hexcab_table::{ReadError, Rows};
use hexcab_types::{Point, Timestamp};

use super::learn::city_with_streets;
use crate::cli::TimesArguments;

/// Prints one row for each row of the file. A ride that is not on the map has empty times.
///
/// # Errors
/// Fails when the data or the rides cannot be read.
pub fn run(arguments: &TimesArguments) -> anyhow::Result<ExitCode> {
    let data = &arguments.folder.data;
    let city = city_with_streets(&arguments.folder)?;
    // All rows are read first, so that a bad row leaves no half result.
    let rides = read_rides(Rows::open(&arguments.rides, &[])?)?;
    let learned = LearnedTimes::read(data)?;
    let graph = RoadGraph::read_with(data, learned.as_ref())?;
    let promise_factor = learned.map_or(USUAL_PROMISE_FACTOR, |it| it.promise_factor());

    let mut out = csv::Writer::from_writer(io::stdout().lock());
    out.write_record(["trip_id", "duration_s", "promised_s"])?;
    let mut off_map = 0;
    for ride in rides {
        let [expected, promised] = if let Some(seconds) = ride.expected_s(&graph, &city) {
            [seconds, seconds * promise_factor].map(|seconds| format!("{seconds:.0}"))
        } else {
            off_map += 1;
            Default::default()
        };
        out.write_record([ride.id, expected, promised])?;
    }
    out.flush()?;
    if off_map > 0 {
        terminal::warn(format_args!(
            "rides without times, because they begin or end outside of the street graph: {off_map}"
        ));
    }
    Ok(ExitCode::SUCCESS)
}

struct PlannedRide {
    id: String,
    starts_at: Timestamp,
    from: Point,
    to: Point,
}

impl PlannedRide {
    fn expected_s(&self, graph: &RoadGraph, city: &City) -> Option<f64> {
        let [from, to] = [self.from, self.to].map(|end| graph.meeting_point(end).unwrap_or(end));
        let leg = graph.leg(from, to, city.hour_of_week(self.starts_at))?;
        Some(leg.seconds + f64::from(city.trip.boarding_s))
    }
}

fn read_rides(mut rows: Rows) -> Result<Vec<PlannedRide>, ReadError> {
    let id = rows.column("trip_id")?;
    let utc = rows.column("pickup_utc")?;
    let pickup_lat = rows.column("pickup_lat")?;
    let pickup_lon = rows.column("pickup_lon")?;
    let dropoff_lat = rows.column("dropoff_lat")?;
    let dropoff_lon = rows.column("dropoff_lon")?;
    let mut rides = Vec::new();
    while let Some(row) = rows.next_row()? {
        rides.push(PlannedRide {
            id: row.text(&id).to_owned(),
            starts_at: replay::time(&row, &utc)?,
            from: row.point(&pickup_lat, &pickup_lon)?,
            to: row.point(&dropoff_lat, &dropoff_lon)?,
        });
    }
    Ok(rides)
}
