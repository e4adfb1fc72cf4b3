//! `hexcab verify`: checks the invariants in the live databases.

use std::{process::ExitCode, time::Duration};

use hexcab_chassis::ClockConfig;
use hexcab_stack::{folder::CityFile, terminal};
use hexcab_verify::{Databases, run_checks_with_progress, summary, violations};
use tokio::time::Instant;

use crate::cli::VerifyArguments;

const PROGRESS_INTERVAL: Duration = Duration::from_secs(20);

pub async fn run(arguments: VerifyArguments) -> anyhow::Result<ExitCode> {
    let (server, clock) = match &arguments.postgres {
        Some(server) => (server.clone(), arguments.clock),
        None => {
            let (_, city) = CityFile::find(arguments.city.dir.as_deref())?;
            let clock: ClockConfig = city.clock.parse()?;
            (city.postgres, clock)
        }
    };
    let mut databases = Databases::open(&server).await?;
    terminal::step("checking; waiting for outstanding events");
    databases.allow_long_statements().await?;
    let mut printed = Instant::now();
    let progress = |done, steps| {
        if printed.elapsed() >= PROGRESS_INTERVAL {
            terminal::step(format_args!("{done} of {steps} steps are done"));
            printed = Instant::now();
        }
    };
    let clock = clock.clock();
    let results =
        run_checks_with_progress(&mut databases, &clock, arguments.settle, progress).await?;
    if arguments.json {
        println!("{}", serde_json::to_string_pretty(&results)?);
    } else {
        summary::print(&results);
    }
    Ok(super::exit_code(violations(&results) == 0))
}
