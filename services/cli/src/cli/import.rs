//! The command line of `hexcab city import`.

use std::path::PathBuf;

use clap::Args;
use hexcab_cities::{Area, Tz};
use hexcab_import::recording::{ColumnName, DateOrder};
use hexcab_types::{CityId, Currency};

/// The example at the end of `hexcab city import --help`.
pub(super) const EXAMPLE: &str = "\
Example:
  hexcab city import --osm berlin-latest.osm.pbf --bbox 13.27,52.46,13.52,52.57 \\
      --trips rides.csv --shifts shifts.csv --time-zone Europe/Berlin --currency EUR --out berlin
  hexcab city build --city berlin --data berlin --out berlin/profile
  hexcab city --city berlin --data berlin --from 2024-05-31T17:00

docs/operate/cities.md explains each step.";

/// Arguments of `hexcab city import`.
#[derive(Debug, Args)]
pub struct ImportArguments {
    /// Street map: an OpenStreetMap extract, .osm.pbf or .osm
    #[arg(long, value_name = "FILE")]
    pub osm: PathBuf,
    /// Rides as CSV, with the columns pickup_utc or pickup_time, pickup_lat, pickup_lon,
    /// dropoff_lat and dropoff_lon. Optional columns: dropoff_utc, dropoff_time or duration_s, and
    /// driver or cab. Rows that cannot be read are reported and skipped
    #[arg(long, value_name = "FILE")]
    pub trips: Option<PathBuf>,
    /// Shifts as CSV, with the columns driver or cab, start_utc or start_time, start_lat,
    /// start_lon, end_utc or end_time, end_lat and end_lon [default: estimated from rides that name
    /// a driver or cab]
    #[arg(long, value_name = "FILE")]
    pub shifts: Option<PathBuf>,
    /// Names of columns that are called differently in your files, such as
    /// pickup_time=Abfahrt,cab=Wagen
    #[arg(long, value_name = "NAME=COLUMN", value_delimiter = ',')]
    pub columns: Vec<ColumnName>,
    /// Order of day, month and year in dates such as 05/06/2024 [default: detected from the other
    /// dates in the file]
    #[arg(long, value_name = "ORDER", value_parser = date_order)]
    pub dates: Option<DateOrder>,
    /// The town, in degrees: all streets and addresses within this box are imported [default: the whole extract]
    #[arg(long, value_name = "WEST,SOUTH,EAST,NORTH", value_parser = bbox, allow_hyphen_values = true)]
    pub bbox: Option<Area>,
    /// How far around --bbox main roads, towns, airports, stations and hospitals are imported; 0 for none
    #[arg(long, value_name = "KM", default_value_t = 100, requires = "bbox", value_parser = clap::value_parser!(u32).range(..=1_000))]
    pub region_km: u32,
    /// The city's time zone, such as Europe/Berlin
    #[arg(long, value_name = "ZONE", value_parser = str::parse::<Tz>)]
    pub time_zone: Tz,
    /// The city's currency, an ISO 4217 code such as EUR
    #[arg(long, value_name = "CODE", value_parser = str::parse::<Currency>)]
    pub currency: Currency,
    /// Id of the city, from a-z, 0-9 and _ [default: from the file name of the extract]
    #[arg(long, value_name = "ID", value_parser = str::parse::<CityId>)]
    pub id: Option<CityId>,
    /// Display name of the city [default: from its id]
    #[arg(long, value_name = "NAME")]
    pub name: Option<String>,
    /// Directory for the result; it is created if it does not exist. An existing city.toml is not
    /// changed
    #[arg(long, value_name = "DIR")]
    pub out: PathBuf,
}

/// Parses a box in the format of osmium: `13.27,52.46,13.52,52.57`.
pub fn bbox(text: &str) -> Result<Area, String> {
    let wrong = |why: &str| format!("{text:?} is not WEST,SOUTH,EAST,NORTH in degrees: {why}");
    let sides: Vec<f64> = text
        .split(',')
        .map(|side| side.trim().parse())
        .collect::<Result<_, _>>()
        .map_err(|_| wrong("one of the values is not a number"))?;
    let [west, south, east, north] = sides[..] else {
        return Err(wrong("there must be four values"));
    };
    let area = Area {
        south,
        west,
        north,
        east,
    };
    if !(-180.0..=180.0).contains(&west) || !(-180.0..=180.0).contains(&east) || west >= east {
        Err(wrong(
            "west and east must be longitudes from -180 to 180, and west must be less than east",
        ))
    } else if !(-90.0..=90.0).contains(&south) || !(-90.0..=90.0).contains(&north) || south >= north
    {
        Err(wrong(
            "south and north must be latitudes from -90 to 90, and south must be less than north",
        ))
    } else {
        Ok(area)
    }
}

/// Parses `day-first`, `month-first` or `year-first`.
pub(super) fn date_order(text: &str) -> Result<DateOrder, String> {
    let found = DateOrder::ALL
        .into_iter()
        .find(|order| order.name() == text);
    let names = DateOrder::ALL.map(DateOrder::name).join(", ");
    found.ok_or_else(|| format!("{text:?} is not a date order; use one of {names}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_box_lists_west_south_east_north() {
        let area = bbox("-122.5,37.7, -122.3,37.8").unwrap();
        assert_eq!(
            (area.west, area.south, area.east, area.north),
            (-122.5, 37.7, -122.3, 37.8)
        );
        for (text, why) in [
            ("1,2,3", "four values"),
            ("1,2,x,4", "not a number"),
            ("3,2,1,4", "west must be less"),
            ("1,4,3,2", "south must be less"),
            ("1,2,200,4", "longitudes"),
            ("1,NaN,3,4", "latitudes"),
        ] {
            let error = bbox(text).unwrap_err();
            assert!(error.contains(why), "{text}: {error}");
        }
    }
}
