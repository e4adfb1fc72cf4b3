//! The command lines of `hexcab city` and its subcommands.

use std::{path::PathBuf, time::Duration};

use clap::{Args, Subcommand};
use hexcab_simulator::config::{drivers, scale};
use hexcab_stack::settings::duration;

use super::{
    ImportArguments, PricesArguments, UpArguments, import,
    values::{DaySpan, days, share, window},
};

/// Arguments of `hexcab city`.
#[derive(Debug, Args)]
#[command(args_conflicts_with_subcommands = true)]
pub struct CityArguments {
    /// The subcommand; without one an evening is simulated.
    #[command(subcommand)]
    pub command: Option<CityCommand>,
    /// The evening to simulate.
    #[command(flatten)]
    pub evening: EveningArguments,
}

/// The subcommands of `hexcab city`.
#[derive(Debug, Subcommand)]
pub enum CityCommand {
    /// Check a city.toml before you save it, or the one of a directory
    Check(CheckArguments),
    /// Compute a city's profile from recorded rides, shifts and a street graph
    Build(BuildArguments),
    /// Compute a city's forecast.json from recorded pickups; repositioning uses it
    Forecast(ForecastArguments),
    /// Create a data directory and a city.toml from an OpenStreetMap extract and CSV files with
    /// rides and shifts
    #[command(after_help = import::EXAMPLE)]
    Import(Box<ImportArguments>),
    /// Write the places of a city, which the address search needs, from a street graph, a map and
    /// house numbers. `import` writes them, too
    Places(PlacesArguments),
    /// Check a city.toml, and print its tariffs or what a ride costs at a time
    Prices(PricesArguments),
    /// Learn driving times from recorded rides. They are used only if they predict the newest rides
    /// better than the present times
    Learn(LearnArguments),
    /// Print the expected duration of each ride in a file, and a duration that covers nine rides
    /// of ten, as CSV
    Times(TimesArguments),
}

/// Arguments of `hexcab city learn`.
#[derive(Debug, Args)]
pub struct LearnArguments {
    /// Directory with a street graph, recorded rides, and the times that were learned from them
    #[arg(long, value_name = "DIR", env = "HEXCAB_DATA")]
    pub data: PathBuf,
    /// City, for its time zone and boarding time: a built-in city, or a directory with a city.toml
    /// [default: the --data directory with a city.toml, otherwise sf]
    #[arg(long, value_name = "CITY")]
    pub city: Option<String>,
}

/// Arguments of `hexcab city times`.
#[derive(Debug, Args)]
pub struct TimesArguments {
    #[command(flatten)]
    pub folder: LearnArguments,
    /// CSV file with the columns trip_id, pickup_utc (seconds since 1970), pickup_lat, pickup_lon,
    /// dropoff_lat and dropoff_lon
    #[arg(long, value_name = "FILE")]
    pub rides: PathBuf,
}

/// Arguments of `hexcab city check`.
#[derive(Debug, Default, Args)]
pub struct CheckArguments {
    /// Files with the rules of cities, or directories with a city.toml
    #[arg(value_name = "FILE", required = true)]
    pub files: Vec<String>,
    /// Fail if a real installation would refuse orders, because the company, a fare or the tax is
    /// missing
    #[arg(long)]
    pub real: bool,
    /// Also read the streets, forecast and texts in each directory, as the services do when they
    /// start. Use it with all cities of a cell before you add one
    #[arg(long)]
    pub all_files: bool,
    /// The setting `language` of notification, in which every city must have texts
    #[arg(long, value_name = "CODE", requires = "all_files")]
    pub language: Option<String>,
    /// Require that each directory has the name of its city's id, as the Helm chart does
    #[arg(long, requires = "all_files")]
    pub named_by_id: bool,
}

/// Arguments of `hexcab city places`.
#[derive(Debug, Args)]
pub struct PlacesArguments {
    /// Directory with a street graph. If it also has a map (basemap.pmtiles), the names of
    /// stations, hotels and so on are read from it, and house numbers from addresses.csv.gz
    #[arg(long, value_name = "DIR", env = "HEXCAB_DATA")]
    pub data: PathBuf,
    /// Write the places to this file, usually the city's places.csv
    #[arg(long, value_name = "FILE")]
    pub out: PathBuf,
    /// Also write the city's part of the map, with the house numbers, to this file, usually the
    /// city's basemap.pmtiles
    #[arg(long, value_name = "FILE")]
    pub map: Option<PathBuf>,
    /// The city whose area the map shows: a built-in city, or a directory with a city.toml
    /// [default: the --data directory if it has a city.toml, else sf]
    #[arg(long, value_name = "CITY", requires = "map")]
    pub city: Option<String>,
}

/// Arguments of `hexcab city forecast`.
#[derive(Debug, Args)]
pub struct ForecastArguments {
    /// City: a built-in city, or a directory with a city.toml [default: the --data directory with a
    /// city.toml, otherwise sf]
    #[arg(long, value_name = "CITY")]
    pub city: Option<String>,
    /// Directory with rides and shifts. One of the directories must also contain the street graph.
    /// Repeat the flag for more directories
    #[arg(long, value_name = "DIR", env = "HEXCAB_DATA", required = true)]
    pub data: Vec<PathBuf>,
    /// Days to count, from 04:00 to 04:00 local time. For several days use commas, a range
    /// FROM..TO, or repeat the flag [default: all complete days before the city's clock starts]
    #[arg(long = "days", value_name = "DAY", value_delimiter = ',', value_parser = days)]
    pub days: Vec<DaySpan>,
    /// Start time of the clock in the city that will use this forecast. Days that are not complete
    /// by then are rejected [default: the start time of `hexcab city`; if all recorded days are
    /// later, the end of the last recorded day]
    #[arg(long, value_name = "TIME")]
    pub from: Option<String>,
    /// Write the forecast to this file, usually the city's forecast.json
    #[arg(long, value_name = "FILE")]
    pub out: PathBuf,
}

/// Arguments of `hexcab city build`.
#[derive(Debug, Args)]
pub struct BuildArguments {
    /// City: a built-in city, or a directory with a city.toml [default: the --data directory with a
    /// city.toml, otherwise sf]
    #[arg(long, value_name = "CITY")]
    pub city: Option<String>,
    /// Directory with rides, shifts and a street graph
    #[arg(long, value_name = "DIR", env = "HEXCAB_DATA")]
    pub data: PathBuf,
    /// Write the profile to this directory, usually the city's profile/
    #[arg(long, value_name = "DIR")]
    pub out: PathBuf,
}

/// Arguments of a simulated evening.
#[derive(Debug, Clone, Args)]
pub struct EveningArguments {
    /// The city to start.
    #[command(flatten)]
    pub up: UpArguments,
    /// How long riders send requests, in city time, such as 90s, 60m or 2h, at most 168h. Rides that
    /// are open at the end are completed
    #[arg(long = "for", value_name = "TIME", default_value = "60m", value_parser = window)]
    pub window: String,
    /// Number of drivers at the start, at most 200000 [default: the usual number at that hour; with
    /// --data, the recorded shifts]
    #[arg(long, value_name = "N", value_parser = drivers)]
    pub drivers: Option<usize>,
    /// Number of gateway processes, up to 4 [default: as many as the limit of open files requires
    /// for --drivers]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u8).range(1..=i64::from(hexcab_stack::open_files::GATEWAYS_MAX)))]
    pub gateways: Option<u8>,
    /// Demand as a multiple of the usual demand, or of the recorded demand with --data, at most 100
    #[arg(long, value_name = "X", default_value_t = 1.0, value_parser = scale)]
    pub demand_scale: f64,
    /// Random seed for the requests and for the decisions of riders and drivers
    #[arg(long, value_name = "N", default_value_t = 7)]
    pub seed: u64,
    /// Share of repositioning suggestions that drivers follow, from 0 to 1
    #[arg(long, value_name = "SHARE", value_parser = share)]
    pub follow: Option<f64>,
    /// Let riders and drivers behave as in `hexcab evaluate`: drivers accept every offer and follow
    /// every suggestion; riders are on time, respond to price and wait, and leave if they are not
    /// picked up within about eight minutes
    #[arg(long, conflicts_with = "follow")]
    pub as_evaluated: bool,
    /// Let riders and drivers use tokens of the launcher, as if the fleet had its own sign-in
    /// service, and not accounts with which they sign in by phone
    #[arg(long)]
    pub no_accounts: bool,
    /// Write the report as JSON to this file (format: docs/reference/report.md)
    #[arg(long, value_name = "FILE")]
    pub report: Option<PathBuf>,
    /// Keep the city running afterwards, and print a curl and a grpcurl command to try
    #[arg(long)]
    pub stay: bool,
    /// How long to wait for events between services before a missing event counts as a violation
    #[arg(long, value_name = "TIME", default_value = "60s", value_parser = duration)]
    pub settle: Duration,
}
