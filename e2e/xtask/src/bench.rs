//! `./dev bench`: builds and runs a benchmark.

mod city;

use std::{fs, path::PathBuf, process::Command};

use anyhow::bail;

use crate::{
    environment::{self, variable},
    process, upgrade,
    workspace::Workspace,
};

/// Debian has a folder here for each major version, and does not put all programs on the PATH.
const POSTGRES_VERSIONS: &str = "/usr/lib/postgresql";

pub fn run(workspace: &Workspace, arguments: &[&str]) -> anyhow::Result<()> {
    let (&name, options) = arguments.split_first().unwrap_or((&"", &[]));
    let mut command = match name {
        "trip" => with_pgbench(cargo_bench("hexcab-trip", "trip")),
        "sign-in" => {
            build_gateway(workspace)?;
            with_pgbench(cargo_bench("hexcab-identity", "sign_in"))
        }
        "notification" => {
            build_gateway(workspace)?;
            with_pgbench(cargo_bench("hexcab-notification", "notification"))
        }
        "payment" => with_pgbench(cargo_bench("hexcab-payment", "payment")),
        "location" => cargo_bench("hexcab-location", "location"),
        "matching" => cargo_bench("hexcab-matching", "matching"),
        "console" => {
            let mut node = environment::command("node");
            node.arg(workspace.root.join("services/web/tests/measure.mjs"));
            node
        }
        "city" => return city::run(workspace, options),
        "metropolis" => metropolis(workspace, options)?,
        "overload" => {
            let mut overload = environment::command(hexcab(workspace)?);
            overload.arg("overload");
            overload
        }
        "failover" | "gateway" | "market" | "positions" | "roads" | "rows" | "year" => {
            let mut script = environment::command(workspace.root.join(format!("e2e/{name}/run")));
            script.arg(hexcab(workspace)?);
            with_pgbench(script)
        }
        "" => {
            build_gateway(workspace)?;
            cargo(&["bench", "--locked", "--workspace"])
        }
        _ => bail!(
            "there is no benchmark {name}: use trip, sign-in, notification, payment, location, \
             matching, market, roads, gateway, positions, rows, console, city, metropolis, overload, failover or year"
        ),
    };
    process::exec(command.args(options))
}

fn metropolis(workspace: &Workspace, options: &[&str]) -> anyhow::Result<Command> {
    let hexcab = hexcab(workspace)?;
    let mut command = environment::command(hexcab.with_file_name("metropolis"));
    command.arg("--hexcab").arg(hexcab);
    let has = |start: &str| options.iter().any(|option| option.starts_with(start));
    let has_other_part = ["location", "pricing", "dispatch", "gateway", "replicas"]
        .into_iter()
        .any(has);
    if (has("payment") || !has_other_part) && !has("--against") && !has("--help") {
        command
            .arg("--against")
            .arg(upgrade::optimized_release(workspace)?);
    }
    Ok(command)
}

/// Builds `hexcab` for release, unless `BINARIES` names a folder in which it is already built.
fn hexcab(workspace: &Workspace) -> anyhow::Result<PathBuf> {
    if let Some(folder) = variable("BINARIES") {
        return Ok(workspace.root.join(folder).join("hexcab"));
    }
    let mut build = cargo(&[
        "build",
        "--locked",
        "--release",
        "-p",
        "hexcab",
        "-p",
        "hexcab-positions",
        "-p",
        "hexcab-metropolis",
    ]);
    process::run(workspace, &mut build)?;
    Ok(workspace.target().join("release/hexcab"))
}

fn build_gateway(workspace: &Workspace) -> anyhow::Result<()> {
    let mut build = cargo(&["build", "--locked", "--release", "-p", "hexcab-gateway"]);
    process::run(workspace, &mut build)
}

fn cargo_bench(package: &str, bench: &str) -> Command {
    cargo(&["bench", "--locked", "-p", package, "--bench", bench, "--"])
}

fn cargo(arguments: &[&str]) -> Command {
    let mut cargo = environment::command("cargo");
    cargo.args(arguments);
    cargo
}

fn with_pgbench(mut command: Command) -> Command {
    let newest = fs::read_dir(POSTGRES_VERSIONS)
        .into_iter()
        .flatten()
        .filter_map(|version| Some(version.ok()?.path().join("bin")))
        .filter(|programs| programs.is_dir())
        .max();
    if let Some(programs) = newest
        && which::which("pgbench").is_err()
    {
        let path = variable("PATH").unwrap_or_default();
        command.env("PATH", format!("{path}:{}", programs.display()));
    }
    command
}
