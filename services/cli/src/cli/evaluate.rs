//! The command line of `hexcab evaluate`.

use std::{path::PathBuf, time::Duration};

use chrono::NaiveTime;
use clap::Args;
use hexcab_evaluate::{Assumptions, PolicyChoice, Setting};
use hexcab_stack::settings::duration;

use super::values::{DaySpan, days, number, share};

mod questions;

pub use questions::{
    CarsArguments, LearningArguments, Question, RecordingArguments, RepositioningArguments,
    SurgeArguments, TariffArguments, WeekTime, week_time,
};

/// Arguments of `hexcab evaluate`.
#[derive(Debug, Args)]
#[command(args_conflicts_with_subcommands = true, subcommand_negates_reqs = true)]
pub struct EvaluateArguments {
    /// A question of a fleet's owner. Without one, policies are compared.
    #[command(subcommand)]
    pub question: Option<Question>,
    /// Directory with recorded data: trips-*.csv.gz and shifts-*.csv.gz. One of the directories
    /// must also contain road-nodes.csv.gz, road-edges.csv.gz and speed-profile.csv. Repeat the
    /// flag for more directories. Forecasts are computed from the days before the simulated ones
    #[arg(
        long,
        value_name = "DIR",
        env = "HEXCAB_DATA",
        required_unless_present = "from_log"
    )]
    pub data: Vec<PathBuf>,
    /// Day to simulate, from 04:00 to 04:00 local time. For several days use commas, a range
    /// FROM..TO, or repeat the flag
    #[arg(long = "day", value_name = "DAY", required_unless_present = "from_log", value_delimiter = ',', value_parser = days)]
    pub days: Vec<DaySpan>,
    /// Simulate only a part of each day, starting at this local time. Cabs that are on shift then
    /// start at their last recorded position, as in `hexcab city --data`
    #[arg(long, value_name = "HH:MM", value_parser = clock_time, requires = "length")]
    pub from: Option<NaiveTime>,
    /// Length of that part, such as 2h
    #[arg(id = "length", long = "for", value_name = "TIME", value_parser = duration, requires = "from")]
    pub length: Option<Duration>,
    /// Share of the recorded cabs to use, above 0 and up to 1. Separate several shares with commas
    #[arg(long = "fleet", value_name = "SHARE", default_value = "1", value_delimiter = ',', value_parser = fleet_share)]
    pub fleets: Vec<f64>,
    /// Demand as a multiple of the recorded demand
    #[arg(long, value_name = "X", default_value_t = 1.0, value_parser = demand_factor)]
    pub demand: f64,
    /// Dispatch policy: nearest, batched, swaps or chained. Append +flow to also reposition idle
    /// cabs. Separate several policies with commas; each is compared with the first
    #[arg(
        long = "policy",
        value_name = "POLICY",
        value_delimiter = ',',
        default_values = ["nearest", "swaps", "swaps+flow"]
    )]
    pub policies: Vec<PolicyChoice>,
    /// Number of random samples of the cabs to simulate for each share in --fleet
    #[arg(long, value_name = "N", default_value_t = 3, value_parser = clap::value_parser!(u64).range(1..=1_000))]
    pub seeds: u64,
    /// Time between two assignments, such as 10s [default: assign when something changes, at most
    /// once in the city's dispatch.window_ms]
    #[arg(long, value_name = "TIME", value_parser = duration)]
    pub window: Option<Duration>,
    /// Share of offers that drivers decline, from 0 to 1
    #[arg(long, value_name = "SHARE", default_value_t = 0.0, value_parser = share)]
    pub refusals: f64,
    /// Shortest and longest time that a driver takes to answer an offer, in seconds. The simulated
    /// drivers of `hexcab city` take 1..6
    #[arg(long, value_name = "LEAST..MOST", default_value = "0..0", value_parser = answer_time)]
    pub answer: AnswerTime,
    /// Error of the estimated driving times, as the standard deviation divided by the estimate
    #[arg(long, value_name = "SHARE", default_value_t = 0.0, value_parser = share)]
    pub eta_error: f64,
    /// Riders cancel when no driver is on the way to them after this time, such as 5m
    #[arg(long, value_name = "TIME", value_parser = duration)]
    pub leave_unassigned: Option<Duration>,
    /// Share of repositioning suggestions that drivers follow, from 0 to 1
    #[arg(long, value_name = "SHARE", default_value_t = 1.0, value_parser = share)]
    pub follow: f64,
    /// Do not let an idle driver take over the rider of a driver who is on the way. Drivers who are
    /// on the way can still swap riders [default: as in the city's rules]
    #[arg(long)]
    pub no_takeover: bool,
    /// Change a tuning value of the policies or of repositioning, such as rider_worth_s=6000. Use
    /// commas or repeat the flag for several values. An unknown name prints the list of valid names
    #[arg(
        long,
        value_name = "NAME=VALUE",
        value_delimiter = ',',
        conflicts_with = "from_log"
    )]
    pub set: Vec<Setting>,
    /// Compare the city's rules with those of another city.toml: riders served, waits and income.
    /// Both use their own dispatch policy
    #[arg(long, value_name = "FILE", conflicts_with_all = ["policies", "from_log", "set", "bound"])]
    pub changed: Option<PathBuf>,
    /// Run with the lowest priority, so that other programs on this machine are not slower
    #[arg(long)]
    pub background: bool,
    /// Also compute the best possible result with perfect knowledge of the day (min-cost flow;
    /// takes about a minute for each day and share of cabs)
    #[arg(long)]
    pub bound: bool,
    /// Compute forecasts only from these days. They must come before every simulated day
    #[arg(long, value_name = "DAY", value_delimiter = ',', value_parser = days)]
    pub forecast_from: Vec<DaySpan>,
    /// Number of days to simulate in parallel [default: the number of CPU cores]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u16).range(1..=256))]
    pub threads: Option<u16>,
    /// City whose rules and time zone apply: a built-in city, or a directory with a city.toml
    /// [default: the --data directory with a city.toml, otherwise sf]
    #[arg(long, value_name = "CITY")]
    pub city: Option<String>,
    /// Write the results as JSON, separately for each day and sample
    #[arg(long, value_name = "FILE")]
    pub json: Option<PathBuf>,
    /// Insert the result tables into this Markdown page, between its markers, and write the plots
    /// to a directory next to it
    #[arg(long, value_name = "FILE")]
    pub into: Option<PathBuf>,
    /// Tell dispatch when each rider will leave. No real dispatch knows this
    #[arg(long)]
    pub known_patience: bool,
    /// Arguments for experiments.
    #[command(flatten)]
    pub experiment: ExperimentArguments,
    #[command(flatten)]
    pub assumptions: Assumptions,
}

/// Arguments for experiments, in which a city alternates between two policies.
#[derive(Debug, Args)]
#[command(next_help_heading = "Experiments")]
pub struct ExperimentArguments {
    /// Analyse this experiment log from `hexcab log` instead of running a simulation. Repeat the
    /// flag for several logs
    #[arg(long, value_name = "FILE", conflicts_with_all = ["days", "experiment", "into", "bound"])]
    pub from_log: Vec<PathBuf>,
    /// Simulate and analyse an experiment that alternates between two policies, A and B. It needs
    /// exactly one --fleet value
    #[arg(long, value_name = "A,B", value_parser = arms, conflicts_with_all = ["into", "bound"])]
    pub experiment: Option<Arms>,
    /// Write the log of the simulated experiment to this file
    #[arg(long, value_name = "FILE", requires = "experiment")]
    pub log: Option<PathBuf>,
    /// Length of one period of the simulated experiment, such as 60m
    #[arg(long, value_name = "TIME", default_value = "60m", value_parser = duration)]
    pub period: Duration,
    /// H3 resolution of the cell groups in the simulated experiment
    #[arg(long, value_name = "N", default_value_t = 6, value_parser = clap::value_parser!(u8).range(3..=9))]
    pub cell_resolution: u8,
    /// Random seed that assigns policy A or B to each period and cell group of the simulated
    /// experiment
    #[arg(long, value_name = "N", default_value_t = 1)]
    pub coins: u64,
    /// Ignore requests that were made within this time after a change of policy
    #[arg(long, value_name = "TIME", default_value = "10m", value_parser = duration)]
    pub burn_in: Duration,
}

/// The policies of arm A and arm B.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Arms(pub [PolicyChoice; 2]);

/// Parses two policies, such as `batched,swaps`.
fn arms(text: &str) -> Result<Arms, String> {
    let named: Vec<&str> = text.split(',').collect();
    let [a, b] = named.as_slice() else {
        return Err(format!(
            "{text:?} is not a pair of policies; write two names with a comma, such as batched,swaps"
        ));
    };
    let policy = |name: &str| {
        name.parse::<PolicyChoice>()
            .map_err(|error| error.to_string())
    };
    Ok(Arms([policy(a)?, policy(b)?]))
}

fn clock_time(text: &str) -> Result<NaiveTime, String> {
    NaiveTime::parse_from_str(text, "%H:%M").map_err(|_| {
        format!("{text:?} is not a time of day from 00:00 to 23:59; write it as 17:00")
    })
}

/// The time that drivers take to answer an offer.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct AnswerTime {
    pub least_s: f64,
    pub most_s: f64,
}

fn answer_time(text: &str) -> Result<AnswerTime, String> {
    let (least, most) = text.split_once("..").unwrap_or((text, text));
    let part = |text| {
        number(text, "a number of seconds from 0 to 60", |it| {
            (0.0..=60.0).contains(&it)
        })
    };
    let least_s = part(least)?;
    let most_s = part(most)?;
    if most_s < least_s {
        return Err(format!(
            "{text:?}: the shortest time is longer than the longest time; write SHORTEST..LONGEST"
        ));
    }
    Ok(AnswerTime { least_s, most_s })
}

fn fleet_share(text: &str) -> Result<f64, String> {
    number(text, "a share above 0 and up to 1", |it| {
        it > 0.0 && it <= 1.0
    })
}

fn demand_factor(text: &str) -> Result<f64, String> {
    number(text, "a number above 0 and up to 20", |it| {
        it > 0.0 && it <= 20.0
    })
}
