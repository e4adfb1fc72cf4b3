//! `hexcab city build`: computes a city's profile from its recorded data.

use std::process::ExitCode;

use anyhow::Context as _;
use hexcab_cities::build;
use hexcab_stack::terminal;

use crate::{cli::BuildArguments, command::city::city_for_data};

/// Builds the profile and prints a summary.
///
/// # Errors
/// Fails when the data cannot be read or the profile cannot be written.
pub fn run(arguments: &BuildArguments) -> anyhow::Result<ExitCode> {
    let city = city_for_data(
        arguments.city.as_deref(),
        std::slice::from_ref(&arguments.data),
    )?;
    std::fs::create_dir_all(&arguments.out)
        .with_context(|| format!("cannot create the directory {}", arguments.out.display()))?;
    let report = build::build(&city, &arguments.data, &arguments.out, &mut |text| {
        terminal::step(text)
    })?;
    print!("{report}");
    Ok(ExitCode::SUCCESS)
}
