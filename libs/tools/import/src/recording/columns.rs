//! The accepted names of each column.
//!
//! Names are compared by their letters and digits. Besides hexcab's own names, the names in
//! published data are accepted: New York (yellow and green taxis until June 2016, and the data of
//! 2013 with medallions), Chicago and Porto.

#[derive(Debug)]
pub(super) struct AcceptedNames {
    /// The names in docs/operate/cities.md.
    pub own: &'static [&'static str],
    pub published: &'static [&'static str],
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
