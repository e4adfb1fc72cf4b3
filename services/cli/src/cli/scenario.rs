//! The command line of `hexcab scenario`.

use std::{path::PathBuf, time::Duration};

use clap::{ArgGroup, Args, value_parser};
use hexcab_stack::{
    Stores,
    settings::{ServiceSetting, duration},
};

/// Arguments of `hexcab scenario`.
#[derive(Debug, Args)]
#[command(
    group = ArgGroup::new("existing").conflicts_with_all(["city", "speed", "stores", "settings", "share_city"]),
    after_help = "By default, each story gets a new city. docs/integrate/stories.md has the format and all steps."
)]
pub struct ScenarioArguments {
    /// Stories in TOML, or directories with them
    #[arg(value_name = "FILE", required = true)]
    pub files: Vec<PathBuf>,
    /// Use the running city that you started last
    #[arg(long, group = "existing")]
    pub running: bool,
    /// Use the running city whose city.json is in this directory
    #[arg(long, value_name = "DIR", group = "existing")]
    pub dir: Option<PathBuf>,
    /// Use the Compose trial on this machine [default project: hexcab]
    #[arg(long, value_name = "PROJECT", group = "existing", num_args = 0..=1, require_equals = true, default_missing_value = "hexcab")]
    pub compose: Option<String>,
    /// Also write the results to this file, as JUnit XML
    #[arg(long, value_name = "FILE")]
    pub junit: Option<PathBuf>,
    /// Print a link to the live map, and play slowly enough to follow it
    #[arg(long)]
    pub watch: bool,
    /// Also exit with 1 if a promise was broken, such as an order that expired beside a free car
    #[arg(long)]
    pub fail_on_broken_promises: bool,
    /// Real time that the services get to respond, to restart and to settle a payment
    #[arg(long, value_name = "TIME", default_value = "90s", value_parser = duration)]
    pub patience: Duration,
    /// For stories that name no town: a built-in city, or a directory with a city.toml [default: sf]
    #[arg(long, value_name = "CITY", help_heading = NEW_CITY)]
    pub city: Option<String>,
    /// Highest speed of the clock while a story waits [default: 30; with --watch: 4]
    #[arg(long, value_name = "N", help_heading = NEW_CITY, value_parser = value_parser!(u8).range(1..=120))]
    pub speed: Option<u8>,
    /// Which broker and position store to run [default: embedded]
    #[arg(long = "stack", value_name = "STACK", value_enum, help_heading = NEW_CITY)]
    pub stores: Option<Stores>,
    /// Set a configuration value of one service, as for `hexcab up`
    #[arg(long = "set", value_name = "SERVICE.KEY=VALUE", help_heading = NEW_CITY)]
    pub settings: Vec<ServiceSetting>,
    /// Play successive stories with the same town and rules in one city. This is faster, but they
    /// meet each other's surge, and a later time of day
    #[arg(long, help_heading = NEW_CITY)]
    pub share_city: bool,
}

const NEW_CITY: &str = "A new city";
