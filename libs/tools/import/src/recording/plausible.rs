//! Finds impossible values: rides in another year, durations in the wrong unit, and mixed up
//! coordinates. A few such rows are skipped and listed. If most rows are affected, the file is
//! refused early with an error that names the cause.

use chrono::TimeDelta;
use hexcab_cities::Area;
use hexcab_types::{Point, Timestamp};

use super::{RecordingError, Ride, SkippedRows, header::CoordinateColumns};

/// Rows that are separated from all others by more than this time come from a wrong clock.
const DISTANT: TimeDelta = TimeDelta::days(30);

/// The minimum share of rows that must be close together in time for the others to be skipped.
const TOGETHER_SHARE: f64 = 0.95;

/// The minimum distance of a ride for checking its speed, in metres.
const WAY_MIN_M: f64 = 500.0;

/// The maximum straight-line speed of a cab, in metres per second (180 km/h).
const FASTEST_M_S: f64 = 50.0;

/// The distance from the streets at which rides out of the city are still expected, in degrees.
const AROUND_DEG: f64 = 0.2;

/// Skips rows that are far in time from nearly all others. `rows` must be sorted by time.
pub(super) fn skip_distant_dates<T>(
    rows: &mut Vec<T>,
    time_and_line: impl Fn(&T) -> (Timestamp, u32),
    column: &str,
    file: &str,
    skipped: &mut SkippedRows,
) {
    let groups = rows.chunk_by(|a, b| time_and_line(b).0 - time_and_line(a).0 < DISTANT);
    let mut begin = 0;
    let mut largest = 0..0;
    for group in groups {
        if group.len() > largest.len() {
            largest = begin..begin + group.len();
        }
        begin += group.len();
    }
    if largest.len() == rows.len() || (largest.len() as f64) < rows.len() as f64 * TOGETHER_SHARE {
        return;
    }
    let day = |row: &T| time_and_line(row).0.format("%Y-%m-%d");
    let others = format!(
        "{} to {}",
        day(&rows[largest.start]),
        day(&rows[largest.end - 1])
    );
    for row in rows[..largest.start].iter().chain(&rows[largest.end..]) {
        let line = time_and_line(row).1;
        let on = day(row);
        let message = format!(
            "{file}:{line}: the date in field {column:?} is {on}, but nearly all others are from {others}"
        );
        skipped.leave_out(
            &format!("a date in {column} that is far from all others"),
            message,
        );
    }
    rows.truncate(largest.end);
    rows.drain(..largest.start);
}

/// Refuses a file if most of its durations are impossibly short.
pub(super) fn durations(
    rides: &[Ride],
    file: &str,
    column: Option<&str>,
) -> Result<(), RecordingError> {
    let mut checked = 0_u64;
    let mut fast = 0_u64;
    let mut example = None;
    for ride in rides {
        let way_m = ride.from.distance_m(ride.to);
        let Some(seconds) = ride.duration_s.filter(|_| way_m >= WAY_MIN_M) else {
            continue;
        };
        checked += 1;
        if way_m / f64::from(seconds) > FASTEST_M_S {
            fast += 1;
            example.get_or_insert((ride.line, seconds, way_m / 1e3));
        }
    }
    let Some((line, seconds, km)) = example.filter(|_| fast * 2 > checked) else {
        return Ok(());
    };
    let remedy = match column {
        Some(column) => format!("if {column:?} has minutes, use --columns duration_min={column:?}"),
        None => "check the times of pickup and drop-off".to_owned(),
    };
    Err(RecordingError::Implausible {
        file: file.to_owned(),
        problem: format!(
            "the durations of {fast} of {checked} rides are too short for the distance, such as {seconds} seconds for {km:.1} km in line {line}; {remedy}"
        ),
    })
}

/// A way in which coordinates can be mixed up, and the function that corrects them.
type CoordinateMixup = (&'static str, fn(f64, f64) -> (f64, f64));

const COORDINATE_MIXUPS: [CoordinateMixup; 4] = [
    ("latitude and longitude seem to be swapped", |lat, lon| {
        (lon, lat)
    }),
    ("the longitude seems to lack its minus sign", |lat, lon| {
        (lat, -lon)
    }),
    ("the latitude seems to lack its minus sign", |lat, lon| {
        (-lat, lon)
    }),
    (
        "latitude and longitude seem to be swapped, and one of them seems to lack its minus sign",
        |lat, lon| (lon, -lat),
    ),
];

/// Refuses a file if its coordinates are not near the streets. Returns a note if some rows would be
/// near the streets with swapped coordinates.
pub(super) fn places(
    file: &str,
    columns: Option<&CoordinateColumns>,
    points: impl Iterator<Item = Point> + Clone,
    area: Area,
) -> Result<Option<String>, RecordingError> {
    let south = area.south - AROUND_DEG;
    let north = area.north + AROUND_DEG;
    let west = area.west - AROUND_DEG;
    let east = area.east + AROUND_DEG;
    let is_near =
        |(lat, lon): (f64, f64)| (south..=north).contains(&lat) && (west..=east).contains(&lon);
    let all = points.clone().count();
    let degrees = points.map(|point| (point.lat(), point.lon()));
    let far: Vec<(f64, f64)> = degrees.filter(|&it| !is_near(it)).collect();
    let Some(&(lat, lon)) = far.first() else {
        return Ok(None);
    };
    let (lat_column, lon_column) = columns.map_or(("latitude", "longitude"), |columns| {
        (columns.lat.name(), columns.lon.name())
    });
    let refuse = |problem: String| {
        Err(RecordingError::Implausible {
            file: file.to_owned(),
            problem,
        })
    };
    let back = |mixup: &CoordinateMixup| {
        far.iter()
            .filter(|&&(lat, lon)| is_near(mixup.1(lat, lon)))
            .count()
    };
    if far.len() * 2 > all {
        for mixup in &COORDINATE_MIXUPS {
            let count = back(mixup);
            if count * 2 > all {
                return refuse(format!(
                    "{} in {lat_column:?} and {lon_column:?}; after a correction, {count} of {all} places, such as {lat}, {lon}, would be near the streets",
                    mixup.0
                ));
            }
        }
    }
    if far.len() == all {
        return refuse(format!(
            "no coordinates in {lat_column:?} and {lon_column:?} are near the streets; one of them is {lat}, {lon}, but the streets are \
             between {:.2}, {:.2} and {:.2}, {:.2}; check that the extract is of the right city",
            area.south, area.west, area.north, area.east
        ));
    }
    let swapped = back(&COORDINATE_MIXUPS[0]);
    Ok((swapped > 0).then(|| {
        format!("{swapped} places would be near the streets if {lat_column:?} and {lon_column:?} were swapped")
    }))
}
