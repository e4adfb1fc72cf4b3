//! `hexcab chaos`: runs an evening with faults, or summarises several runs. The crate
//! `hexcab-chaos` does both.

use std::process::ExitCode;

use hexcab_stack::{Options, stop::Stop};

use super::city::evening;
use crate::cli::{ChaosArguments, UpArguments};

/// Runs a city with faults, or summarises earlier runs.
///
/// # Errors
/// Returns an error when the run cannot be completed. A completed run that fails has the exit
/// code 1.
pub async fn run(arguments: ChaosArguments) -> anyhow::Result<ExitCode> {
    let ChaosArguments {
        command,
        up,
        run,
        adaptive_clock,
    } = arguments;
    if let Some(command) = command {
        hexcab_chaos::summarize(command)?;
        return Ok(ExitCode::SUCCESS);
    }
    let stop = Stop::listen()?;
    let city = city_options(&up, adaptive_clock)?;
    evening::city_window("--for", run.window, city.clock.speed())?;
    let from = evening::local_start(&city)?;
    hexcab_chaos::run(run, city, &from, stop).await
}

fn city_options(up: &UpArguments, adaptive_clock: bool) -> anyhow::Result<Options> {
    let speed = up.speed.unwrap_or(evening::DEFAULT_SPEED);
    Ok(Options {
        // A clock that waits for the platform also waits for the end of each fault.
        keeps_pace: adaptive_clock,
        ..evening::city_options(up, speed)?
    })
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::*;

    #[derive(Parser)]
    struct CommandLine {
        #[command(flatten)]
        arguments: ChaosArguments,
    }

    fn clock_adapts(words: &[&str]) -> bool {
        let arguments = CommandLine::parse_from(words).arguments;
        let city = city_options(&arguments.up, arguments.adaptive_clock).unwrap();
        city.keeps_pace
    }

    #[test]
    fn faults_slow_the_clock_down_only_on_request() {
        assert!(!clock_adapts(&["chaos"]));
        assert!(clock_adapts(&["chaos", "--adaptive-clock"]));
    }
}
