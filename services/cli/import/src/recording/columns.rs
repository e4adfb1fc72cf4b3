//! The accepted names of each column.
//!
//! Names are compared by their letters and digits. Besides hexcab's own names, the names in
//! published data are accepted: New York (yellow and green taxis until June 2016, and the data of
//! 2013 with medallions), Chicago and Porto.

use hexcab_road::{
    ReadError,
    rows::{Column, Row, Rows},
};
use hexcab_types::Point;

use super::{RecordingError, reading::Reading};

#[derive(Debug)]
pub(super) struct AcceptedNames {
    /// The names in docs/cities.md.
    own: &'static [&'static str],
    published: &'static [&'static str],
}

macro_rules! names {
    ($($constant:ident: $own:expr, $published:expr;)+) => {
        $(pub(super) const $constant: AcceptedNames = AcceptedNames { own: &$own, published: &$published };)+
        const ALL: &[AcceptedNames] = &[$($constant),+];
    };
}

names! {
    PICKUP_UTC: ["pickup_utc"], [];
    PICKUP_TIME: ["pickup_time"], [
        "pickup_datetime", "tpep_pickup_datetime", "lpep_pickup_datetime", "trip_pickup_datetime", "trip_start_timestamp",
        "timestamp",
    ];
    PICKUP_LAT: ["pickup_lat", "pickup_latitude"], ["start_lat", "pickup_centroid_latitude"];
    PICKUP_LON: ["pickup_lon", "pickup_longitude"], ["pickup_lng", "start_lon", "pickup_centroid_longitude"];
    DROPOFF_UTC: ["dropoff_utc"], [];
    DROPOFF_TIME: ["dropoff_time"], [
        "dropoff_datetime", "tpep_dropoff_datetime", "lpep_dropoff_datetime", "trip_dropoff_datetime", "trip_end_timestamp",
    ];
    DROPOFF_LAT: ["dropoff_lat", "dropoff_latitude"], ["end_lat", "dropoff_centroid_latitude"];
    DROPOFF_LON: ["dropoff_lon", "dropoff_longitude"], ["dropoff_lng", "end_lon", "dropoff_centroid_longitude"];
    TRACK: ["track"], ["polyline"];
    TRACK_HAS_GAPS: ["track_has_gaps"], ["missing_data"];
    DURATION_S: ["duration_s"], ["trip_time_in_secs", "trip_seconds"];
    DURATION_MIN: ["duration_min"], [];
    CAB: ["driver", "cab", "cab_id", "taxi_id"], ["driver_id", "vehicle", "vehicle_id", "medallion"];
    START_UTC: ["start_utc"], [];
    START_TIME: ["start_time"], [];
    START_LAT: ["start_lat", "start_latitude"], [];
    START_LON: ["start_lon", "start_longitude"], ["start_lng"];
    END_UTC: ["end_utc"], [];
    END_TIME: ["end_time"], [];
    END_LAT: ["end_lat", "end_latitude"], [];
    END_LON: ["end_lon", "end_longitude"], ["end_lng"];
}

/// Values that programs write for unknown data. An empty field is also unknown.
const UNKNOWN: [&str; 14] = [
    "NULL", "null", "Null", "(null)", "\\N", "None", "NaN", "nan", "NA", "N/A", "n/a", "#N/A", "-",
    "?",
];

/// Hexcab's own column names, which `--columns` accepts.
pub(super) fn own_names() -> Vec<&'static str> {
    ALL.iter()
        .flat_map(|names| names.own.iter().copied())
        .collect()
}

pub(super) fn all_names() -> Vec<&'static str> {
    ALL.iter()
        .flat_map(|names| names.own.iter().chain(names.published))
        .copied()
        .collect()
}

/// The header of a file, with what the user has said about it.
#[derive(Clone, Copy)]
pub(super) struct Header<'a> {
    pub rows: &'a Rows,
    pub file: &'a str,
    pub reading: &'a Reading,
}

impl Header<'_> {
    /// Finds a column: the one that the user specified, or else the first accepted name that exists
    /// and that the user has not assigned to another column.
    pub(super) fn optional(&self, names: &AcceptedNames) -> Result<Option<Column>, ReadError> {
        Ok(self.first_of(&[names])?.map(|(_, column)| column))
    }

    /// Finds the first of several alternative columns. Returns its index in `alternatives` as well.
    pub(super) fn first_of(
        &self,
        alternatives: &[&AcceptedNames],
    ) -> Result<Option<(usize, Column)>, ReadError> {
        for (at, names) in alternatives.iter().enumerate() {
            let Some(renamed) = self
                .reading
                .columns
                .iter()
                .find(|it| names.own.contains(&it.ours.as_str()))
            else {
                continue;
            };
            let column = self.rows.column(&renamed.theirs);
            // If there are two files, the name for the cab column may apply to only one of them.
            if column.is_ok() || !names.own.contains(&"cab") {
                return column.map(|column| Some((at, column)));
            }
        }
        for (at, names) in alternatives.iter().enumerate() {
            for name in names.own.iter().chain(names.published) {
                match self.rows.column(name) {
                    Err(ReadError::MissingColumn { .. }) => (),
                    Ok(column) if self.is_renamed(&column) => (),
                    column => return column.map(|column| Some((at, column))),
                }
            }
        }
        Ok(None)
    }

    fn is_renamed(&self, column: &Column) -> bool {
        self.reading
            .columns
            .iter()
            .map(|it| it.theirs.as_str())
            .filter_map(|name| self.rows.column(name).ok())
            .any(|own| own.name() == column.name())
    }

    /// Finds a column that must exist.
    pub(super) fn required(&self, names: &AcceptedNames) -> Result<Column, RecordingError> {
        self.optional(names)?.ok_or_else(|| self.missing(&[names]))
    }

    /// Finds the columns for latitude and longitude.
    pub(super) fn place(
        &self,
        lat: &AcceptedNames,
        lon: &AcceptedNames,
    ) -> Result<CoordinateColumns, RecordingError> {
        Ok(CoordinateColumns {
            lat: self.required(lat)?,
            lon: self.required(lon)?,
        })
    }

    pub(super) fn missing(&self, names: &[&AcceptedNames]) -> RecordingError {
        let columns = self.rows.columns();
        let there: Vec<&str> = columns.iter().map(Column::name).collect();
        let has = |part: &str| {
            there
                .iter()
                .map(|name| name.to_lowercase())
                .any(|name| name.contains(part))
        };
        let is_row = there.iter().any(|name| name.parse::<f64>().is_ok());
        let remedy = if is_row {
            "the first line must have the column names"
        } else if has("locationid") || has("zone") || has("community area") {
            "it has zone numbers, but hexcab needs coordinates"
        } else {
            "if the column has another name, specify it with --columns"
        };
        let wanted = names.iter().flat_map(|names| names.own);
        RecordingError::MissingColumn {
            file: self.file.to_owned(),
            wanted: wanted.copied().collect::<Vec<_>>().join(" or "),
            there: there.join(", "),
            remedy,
        }
    }
}

/// The text of a field, or `None` if the value is unknown.
pub(crate) fn known<'a>(row: &Row<'a>, column: &Column) -> Option<&'a str> {
    let text = row.text(column);
    (!text.is_empty() && !UNKNOWN.contains(&text)).then_some(text)
}

#[derive(Debug, Clone)]
pub(super) struct CoordinateColumns {
    pub lat: Column,
    pub lon: Column,
}

impl CoordinateColumns {
    /// Reads the coordinates. 0, 0 is refused, because devices without a position report it.
    pub(super) fn read(&self, row: &Row<'_>) -> Result<Point, ReadError> {
        let point = row.point(&self.lat, &self.lon)?;
        if (point.lat_e7(), point.lon_e7()) == (0, 0) {
            return Err(row.field_error(&self.lat, "coordinates other than 0, 0"));
        }
        Ok(point)
    }

    pub(super) fn has_comma(&self, row: &Row<'_>) -> bool {
        row.text(&self.lat).contains(',')
    }
}
