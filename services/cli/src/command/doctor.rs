//! `hexcab doctor`: says what is wrong, and how to fix it. It changes nothing.
//!
//! On a fleet's server it checks the `city`, its `storage`, its public `address`, and work that is
//! `stuck`. Elsewhere it checks whether the `machine` can start a city.

pub(crate) mod address;
pub(crate) mod archive;
mod city;
pub(crate) mod finding;
mod machine;
pub(crate) mod postgres;
pub(crate) mod storage;
pub(crate) mod stuck;
mod time_zone;

use std::process::ExitCode;

use anyhow::ensure;
use hexcab_stack::{fleet::options_file::OptionsFile, folder::CityFile, rules};

use crate::{
    cli::DoctorArguments,
    server::{Layout, is_root},
};
use finding::{Finding, Severity};

/// Runs all checks and prints the findings. The exit code is 1 when one of them is a fault.
///
/// # Errors
/// Fails only when the checks cannot run, not when something is wrong.
pub async fn run(arguments: DoctorArguments) -> anyhow::Result<ExitCode> {
    let layout = Layout::system();
    let named = arguments.dir.as_deref();
    let is_server = layout.is_set_up() && named.is_none_or(|dir| dir == layout.data());
    let findings = if is_server {
        ensure!(
            is_root(),
            "this machine is a fleet's server, which only root can check: sudo hexcab doctor. \
             With --dir, it checks a directory for a city of your own"
        );
        check_server(&layout).await
    } else {
        let mut findings = machine::check(&arguments).await;
        if let Ok((dir, running)) = CityFile::find(named) {
            findings.extend(time_zone::check(&running).await);
            if running.public_url.is_some()
                && let Ok(rules) = rules::present(&running.city, &dir)
            {
                findings.push(city::orders(&rules));
            }
        }
        findings
    };
    for finding in &findings {
        println!("{finding}");
    }
    let faults = findings
        .iter()
        .filter(|finding| finding.severity == Severity::Fault)
        .count();
    match faults {
        0 if is_server => println!("the server is in order"),
        0 => println!("a city can start here"),
        1 => println!("1 problem to fix"),
        _ => println!("{faults} problems to fix; begin with the first one"),
    }
    Ok(super::exit_code(faults == 0))
}

/// Causes come before their effects.
async fn check_server(layout: &Layout) -> Vec<Finding> {
    let options = OptionsFile::read(&layout.data());
    let mut findings = storage::check(layout);
    findings.extend(city::check(layout, &options).await);
    if let Ok(Some(options)) = &options {
        findings.extend(address::check(layout, options).await);
    }
    findings.extend(storage::check_backups(layout));
    findings.push(archive::check(layout));
    findings.extend(archive::check_disk(layout));
    findings.push(archive::check_restore(layout));
    findings
}
