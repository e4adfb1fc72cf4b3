//! The questions of a fleet's owner, such as `hexcab evaluate cars`.

use std::{path::PathBuf, time::Duration};

use chrono::{NaiveDate, NaiveTime, Weekday};
use clap::{Args, Subcommand};
use hexcab_evaluate::Assumptions;
use hexcab_stack::settings::duration;

use super::{clock_time, demand_factor};
use crate::cli::values::{DaySpan, date, days, number};

/// A question that is answered with recorded days.
#[derive(Debug, Subcommand)]
pub enum Question {
    /// How many cars do we need at a time of the week? Simulates recorded days with different
    /// numbers of cars
    #[command(after_help = CARS_EXAMPLE)]
    Cars(CarsArguments),
    /// What would these prices have earned? Compares the prices of two city.toml files on recorded
    /// rides
    #[command(after_help = TARIFF_EXAMPLE)]
    Tariff(TariffArguments),
    /// What do we gain when idle drivers are told where to wait? Simulates recorded days with and
    /// without it
    #[command(after_help = REPOSITIONING_EXAMPLE)]
    Repositioning(RepositioningArguments),
    /// How well does a town do that starts from a map alone? Simulates recorded days one after the
    /// other, with a town that learns each night from its own trips
    #[command(after_help = LEARNING_EXAMPLE)]
    Learning(LearningArguments),
    /// What does surge gain and cost? Simulates recorded days with and without it
    #[command(after_help = SURGE_EXAMPLE)]
    Surge(SurgeArguments),
}

const CARS_EXAMPLE: &str =
    "Example:\n  hexcab evaluate cars --data berlin --at \"Friday 22:00\" --served 95%";
const TARIFF_EXAMPLE: &str =
    "Example:\n  hexcab evaluate tariff --data berlin --with new/city.toml";
const REPOSITIONING_EXAMPLE: &str =
    "Example:\n  hexcab evaluate repositioning --data berlin --fleet 80%";
const LEARNING_EXAMPLE: &str =
    "Example:\n  hexcab evaluate learning --data berlin --fleet 10%,60% --demand 0.12,1";
const SURGE_EXAMPLE: &str = "Example:\n  hexcab evaluate surge --data berlin --fleet 100%,60%";

/// Where the recorded days are, and how the response is printed.
#[derive(Debug, Args)]
pub struct RecordingArguments {
    /// Directory with recorded rides, shifts and streets, as `hexcab city import` writes it. Repeat
    /// the flag for more directories
    #[arg(long, value_name = "DIR", env = "HEXCAB_DATA", required = true)]
    pub data: Vec<PathBuf>,
    /// City whose rules and time zone apply: a built-in city, or a directory with a city.toml
    /// [default: the --data directory with a city.toml, otherwise sf]
    #[arg(long, value_name = "CITY")]
    pub city: Option<String>,
    /// Use only these recorded days. For several days use commas, a range FROM..TO, or repeat the
    /// flag [default: the latest ones]
    #[arg(long = "day", value_name = "DAY", value_delimiter = ',', value_parser = days)]
    pub days: Vec<DaySpan>,
    /// Number of simulations that run at the same time [default: the number of CPU cores]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u16).range(1..=256))]
    pub threads: Option<u16>,
    /// Print the result as JSON
    #[arg(long)]
    pub json: bool,
}

/// Arguments of `hexcab evaluate cars`.
#[derive(Debug, Args)]
pub struct CarsArguments {
    /// Day of the week and local time, such as "Friday 22:00", with or without quotation marks
    #[arg(long, value_name = "TIME", num_args = 1..=2, required = true)]
    pub at: Vec<String>,
    /// Length of the time in question
    #[arg(id = "length", long = "for", value_name = "TIME", default_value = "1h", value_parser = duration)]
    pub length: Duration,
    /// Share of the riders who must be served
    #[arg(long, value_name = "SHARE", default_value = "95%", value_parser = percentage)]
    pub served: f64,
    /// A rider is served if they are picked up within this time. Otherwise they leave
    #[arg(long, value_name = "TIME", default_value = "8m", value_parser = duration)]
    pub within: Duration,
    /// Expected demand as a multiple of the recorded demand, such as 1.2
    #[arg(long, value_name = "X", default_value_t = 1.0, value_parser = demand_factor)]
    pub demand: f64,
    /// The recorded days.
    #[command(flatten)]
    pub recording: RecordingArguments,
}

/// Arguments of `hexcab evaluate tariff`.
#[derive(Debug, Args)]
pub struct TariffArguments {
    /// city.toml with the prices in question, or its directory. They are compared with those of the
    /// city
    #[arg(long, value_name = "FILE")]
    pub with: PathBuf,
    /// Use the prices that are valid in the weeks from this date on [default: when all prices of
    /// both files are valid, but not before today]
    #[arg(long, value_name = "DATE", value_parser = date)]
    pub on: Option<NaiveDate>,
    /// The recorded days.
    #[command(flatten)]
    pub recording: RecordingArguments,
}

/// Arguments of `hexcab evaluate repositioning`.
#[derive(Debug, Args)]
pub struct RepositioningArguments {
    /// Share of the recorded cabs to use, such as 80%. The fewer there are, the more it matters
    /// where they wait
    #[arg(long, value_name = "SHARE", default_value = "100%", value_parser = percentage)]
    pub fleet: f64,
    /// The recorded days.
    #[command(flatten)]
    pub recording: RecordingArguments,
}

/// Arguments of `hexcab evaluate learning`.
#[derive(Debug, Args)]
pub struct LearningArguments {
    /// Share of the recorded cabs that the town has. Separate several towns with commas
    #[arg(long = "fleet", value_name = "SHARE", default_value = "100%", value_delimiter = ',', value_parser = percentage)]
    pub fleets: Vec<f64>,
    /// Demand of each town as a multiple of the recorded demand
    #[arg(long = "demand", value_name = "X", default_value = "1", value_delimiter = ',', value_parser = demand_factor)]
    pub demands: Vec<f64>,
    /// Write a plot for each town to this directory
    #[arg(long, value_name = "DIR")]
    pub plots: Option<PathBuf>,
    #[command(flatten)]
    pub recording: RecordingArguments,
    #[command(flatten)]
    pub assumptions: Assumptions,
}

/// Arguments of `hexcab evaluate surge`.
#[derive(Debug, Args)]
pub struct SurgeArguments {
    /// Share of the recorded cabs to use. Separate several shares with commas
    #[arg(long = "fleet", value_name = "SHARE", default_value = "100%", value_delimiter = ',', value_parser = percentage)]
    pub fleets: Vec<f64>,
    /// Riders who look at a price, as a multiple of the recorded rides
    #[arg(long, value_name = "X", default_value_t = 1.0, value_parser = demand_factor)]
    pub demand: f64,
    /// Write a plot of the worst rush with the last --fleet to this SVG file
    #[arg(long, value_name = "FILE")]
    pub plot: Option<PathBuf>,
    #[command(flatten)]
    pub recording: RecordingArguments,
    #[command(flatten)]
    pub assumptions: Assumptions,
}

/// A time that returns every week.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct WeekTime {
    pub day: Weekday,
    pub time: NaiveTime,
}

/// Parses a day of the week and a time.
///
/// # Errors
/// With the part that is wrong, and how to write it.
pub fn week_time(text: &str) -> Result<WeekTime, String> {
    let Some((day, time)) = text.trim().split_once(char::is_whitespace) else {
        return Err(format!(
            "{text:?} is not a day of the week with a time; write both, as in \"Friday 22:00\""
        ));
    };
    let day = day.trim_end_matches(',');
    Ok(WeekTime {
        day: day.parse().map_err(|_| {
            format!("{day:?} is not a day of the week; write it in English, as in \"Friday 22:00\"")
        })?,
        time: clock_time(time.trim())?,
    })
}

/// Parses a share: `95%`, `95` or `0.95`.
fn percentage(text: &str) -> Result<f64, String> {
    let expected = "a share above 0 and up to 100 %; write it as 95%";
    let (value, is_percent) = match text.trim().strip_suffix('%') {
        Some(value) => (value.trim(), true),
        None => (text.trim(), false),
    };
    let value = number(value, expected, |it| it > 0.0 && it <= 100.0)
        .map_err(|_| format!("{text:?} is not {expected}"))?;
    Ok(if is_percent || value > 1.0 {
        value / 100.0
    } else {
        value
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_time_of_the_week_is_a_day_and_a_time() {
        for text in ["Friday 22:00", "fri 22:00", " FRIDAY,  22:00 "] {
            let at = week_time(text).unwrap();
            assert_eq!(
                (at.day, at.time),
                (Weekday::Fri, clock_time("22:00").unwrap())
            );
        }
        for (text, problem) in [
            ("Friday", "write both"),
            ("22:00", "write both"),
            ("", "write both"),
            ("Someday 10:00", "\"Someday\" is not a day of the week"),
            ("Friday 25:00", "\"25:00\" is not a time of day"),
            ("Friday 10 pm", "\"10 pm\" is not a time of day"),
        ] {
            let error = week_time(text).unwrap_err();
            assert!(error.contains(problem), "{error}");
        }
    }

    #[test]
    fn a_share_can_be_written_in_per_cent() {
        for (text, share) in [
            ("95%", 0.95),
            ("95 %", 0.95),
            ("95", 0.95),
            ("0.95", 0.95),
            ("1", 1.0),
            ("1%", 0.01),
        ] {
            assert_eq!(percentage(text), Ok(share), "{text}");
        }
        for text in ["0", "101%", "-5", "many"] {
            assert!(percentage(text).is_err(), "{text}");
        }
    }
}
