//! `hexcab city` simulates an evening in a city and verifies the result. `hexcab city build`
//! computes a city's profile, `hexcab city forecast` its expected requests, `hexcab city places`
//! the places for the address search, `hexcab city check` checks a city's rules,
//! `hexcab city prices` prints tariffs, and `hexcab city import` creates a new city from map and
//! ride data. `hexcab city learn` learns driving times from rides, and `hexcab city times` predicts
//! with them.
//!
//! Start reading at [`evening`]. [`settle`] waits for outstanding events, and [`result`] prints the
//! result.

mod build;
pub(super) mod check;
pub mod evening;
mod forecast;
mod import;
mod learn;
mod next_steps;
mod places;
mod prices;
mod result;
pub mod settle;
mod times;

use std::{path::PathBuf, process::ExitCode};

use anyhow::{Context as _, bail};
use hexcab_cities::{City, city::CITY_FILE};
use hexcab_stack::stop::Stop;

use crate::cli::{CityArguments, CityCommand};

/// Returns the city whose rules and time zone apply to recorded data: the named city, otherwise the
/// one in the first data folder with a `city.toml`, otherwise the first built-in city.
///
/// # Errors
/// Fails when a folder is missing, or the city cannot be read.
pub fn city_for_data(named: Option<&str>, data: &[PathBuf]) -> anyhow::Result<City> {
    if let Some(missing) = data.iter().find(|folder| !folder.is_dir()) {
        let missing = missing.display();
        bail!("--data {missing}: this directory does not exist");
    }
    if let Some(named) = named {
        return City::load(named).with_context(|| format!("--city {named}"));
    }
    let own = data.iter().find(|folder| folder.join(CITY_FILE).is_file());
    match own {
        Some(folder) => City::read(folder).with_context(|| format!("--data {}", folder.display())),
        None => Ok(City::built_in(hexcab_cities::BUILT_IN[0])?),
    }
}

/// Simulates an evening, or runs the given subcommand.
///
/// # Errors
/// Returns the error of the subcommand.
pub async fn run(arguments: CityArguments) -> anyhow::Result<ExitCode> {
    match arguments.command {
        None => evening::run(arguments.evening, Stop::listen()?).await,
        // These subcommands have nothing to clean up, so Ctrl-C may end the process at once.
        Some(CityCommand::Check(arguments)) => check::run(&arguments),
        Some(CityCommand::Build(arguments)) => build::run(&arguments),
        Some(CityCommand::Forecast(arguments)) => forecast::run(&arguments),
        Some(CityCommand::Import(arguments)) => import::run(*arguments),
        Some(CityCommand::Places(arguments)) => places::run(&arguments),
        Some(CityCommand::Prices(arguments)) => prices::run(&arguments),
        Some(CityCommand::Learn(arguments)) => learn::run(&arguments),
        Some(CityCommand::Times(arguments)) => times::run(&arguments),
    }
}
