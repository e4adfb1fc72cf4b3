//! The command line of `hexcab city prices`.

use chrono::NaiveDate;
use clap::Args;

use super::values::{date, number};

/// The longest ride that is priced, kilometres and minutes.
const RIDE_MAX: f64 = 10_000.0;

fn length(text: &str) -> Result<f64, String> {
    let expected = format!("a number from 0 to {RIDE_MAX}, such as 12.5");
    number(text, &expected, |length| (0.0..=RIDE_MAX).contains(&length))
}

/// Arguments of `hexcab city prices`.
#[derive(Debug, Args)]
pub struct PricesArguments {
    /// City: a built-in city, a directory with a city.toml, or a file with the rules of a city
    #[arg(value_name = "CITY", default_value = "sf")]
    pub city: String,
    /// Print what a ride costs that begins at this time, such as "2027-01-01 23:00" [default: print
    /// the tariffs of seven days]
    #[arg(long, value_name = "TIME")]
    pub at: Option<String>,
    /// First of the seven days, such as 2027-01-01 [default: today]
    #[arg(long, value_name = "DATE", conflicts_with = "at", value_parser = date)]
    pub day: Option<NaiveDate>,
    /// Length of the ride in kilometres
    #[arg(long, value_name = "KM", default_value_t = 10.0, value_parser = length)]
    pub km: f64,
    /// Duration of the ride in minutes, with boarding
    #[arg(long, value_name = "MINUTES", default_value_t = 20.0, value_parser = length)]
    pub minutes: f64,
    /// Zone of city.toml where the ride begins [default: in no zone]
    #[arg(long, value_name = "ZONE")]
    pub from: Option<String>,
    /// Zone where the ride ends [default: in no zone]
    #[arg(long, value_name = "ZONE")]
    pub to: Option<String>,
    /// What the rider needs, such as large_luggage
    #[arg(long, value_name = "NEED", value_delimiter = ',')]
    pub needs: Vec<String>,
    /// Number of passengers
    #[arg(long, value_name = "COUNT", default_value_t = 1, value_parser = clap::value_parser!(u8).range(1..=100))]
    pub passengers: u8,
    /// Pieces of luggage
    #[arg(long, value_name = "COUNT", default_value_t = 0, value_parser = clap::value_parser!(u8).range(..=20))]
    pub luggage: u8,
}
