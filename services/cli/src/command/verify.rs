//! `hexcab verify`: checks the invariants in the live databases.

use std::{process::ExitCode, time::Duration};

use hexcab_chassis::ClockConfig;
use hexcab_stack::{folder::CityFile, terminal};
use hexcab_verify::{
    CheckResult, Databases,
    promises::{self, BrokenPromise},
    run_checks, summary, violations,
};
use serde_json::{Value, json};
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
    let results = run_checks(&mut databases, &clock, arguments.settle, progress).await?;
    let broken = promises::read(&mut databases).await?;
    if arguments.json {
        println!("{:#}", to_json(&results, &broken));
    } else {
        // Scripts expect the number of violations in the last line.
        summary::print_table(&results);
        promises::print(&broken);
        summary::print_violations(&results);
    }
    let is_kept = broken.is_empty() || !arguments.fail_on_broken_promises;
    Ok(super::exit_code(violations(&results) == 0 && is_kept))
}

/// Programs expect a list of checks, so the promises have the fields of one without violations.
fn to_json(results: &[CheckResult], broken: &[BrokenPromise]) -> Value {
    let rule = "a promise is kept, or somebody is told in time";
    let mut last = json!(CheckResult::new("promises", rule, broken.len(), Vec::new()));
    last["broken_promises"] = json!(broken);
    results
        .iter()
        .map(|result| json!(result))
        .chain([last])
        .collect()
}
