//! `cargo xtask`: builds the workspace, and runs its tests, chaos runs, guards and benchmarks.
//!
//! `./dev` installs the tools that a task needs and then calls this program. `./dev help` describes
//! the tasks and their options.

mod artifacts;
mod bench;
mod chaos;
mod cleanup;
mod compile;
mod crate_cache;
mod disk;
mod environment;
mod lint;
mod long_suites;
mod month;
mod package;
mod parallel;
mod process;
mod release_test;
mod releases;
mod terminal;
mod test;
mod upgrade;
mod workspace;

use std::{io::Write as _, process::ExitCode};

use anyhow::bail;

use crate::{process::Failed, workspace::Workspace};

const USAGE: &str = "usage: cargo xtask test | test-files | lint | chaos | guards | upgrade-test | \
                     release-test | api | month | bench | build-hexcab | build-tests | \
                     build-scenarios | build-release RELEASE | package-docs (`./dev help` lists the options)";

fn main() -> ExitCode {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let arguments: Vec<&str> = arguments.iter().map(String::as_str).collect();
    let Err(error) = run(&arguments) else {
        return ExitCode::SUCCESS;
    };
    if let Some(failed) = error.downcast_ref::<Failed>() {
        return ExitCode::from(failed.exit_code);
    }
    terminal::error(&error);
    ExitCode::FAILURE
}

fn run(arguments: &[&str]) -> anyhow::Result<()> {
    let Some((&task, options)) = arguments.split_first() else {
        bail!(USAGE);
    };
    if task == cleanup::TASK {
        return cleanup::after_parent(options);
    }
    let workspace = Workspace::enter()?;
    match task {
        "test" => test::run(&workspace, options),
        "test-files" => test::print_files(&workspace, options),
        "lint" => lint::run(&workspace),
        "api" => api(&workspace, options),
        "chaos" => chaos::run(&workspace, options),
        "guards" => guards(&workspace, options),
        "upgrade-test" if options.is_empty() => upgrade::run(&workspace),
        "release-test" => release_test::run(&workspace, options),
        "month" => month::run(&workspace, options.first().copied()),
        "bench" => bench::run(&workspace, options),
        "package-docs" => package::write_docs(&workspace, options),
        "build-hexcab" => compile::binary(&workspace, "hexcab").map(drop),
        "build-tests" => compile::all_tests(&workspace).map(drop),
        "build-scenarios" => {
            let scenarios = compile::scenarios(&workspace)?;
            Ok(writeln!(std::io::stdout(), "{}", scenarios.display())?)
        }
        "build-release" => {
            let [commit] = options else { bail!(USAGE) };
            let binaries = upgrade::release(&workspace, commit)?;
            Ok(writeln!(std::io::stdout(), "{}", binaries.display())?)
        }
        _ => bail!(USAGE),
    }
}

fn guards(workspace: &Workspace, options: &[&str]) -> anyhow::Result<()> {
    let guards = compile::binary(workspace, "guards")?;
    process::exec(environment::command(guards).args(options))
}

fn api(workspace: &Workspace, options: &[&str]) -> anyhow::Result<()> {
    let check = compile::binary(workspace, "api-check")?;
    process::exec(environment::command(check).args(options))
}
