//! Builds targets of the workspace. Every build enables the same features, so that no crate is
//! compiled twice.

use std::{
    fs::{self, File},
    path::PathBuf,
};

use anyhow::Context as _;
use serde_json::Value;

use crate::{
    artifacts::{Artifacts, TestBinary},
    crate_cache, disk, environment, process, terminal,
    workspace::Workspace,
};

/// `hexcab chaos` uses the crash points. Released binaries have none.
pub const FEATURES: &str = "hexcab-chassis/crash-points";
/// The name of the test binary with the end-to-end scenarios.
pub const SCENARIOS: &str = "scenarios";
/// Selecting this package gives the dependencies the features that they have in a whole build.
const ALL_FEATURES: &str = "hexcab-features";

/// A library, program or file in `tests` that has a test binary.
#[derive(Debug)]
pub struct TestTarget {
    pub package: String,
    pub name: String,
    /// The root file of the crate.
    pub source: PathBuf,
    /// `lib`, `bin` or `test`.
    kind: String,
}

impl TestTarget {
    pub fn all() -> anyhow::Result<Vec<Self>> {
        let mut cargo = environment::command("cargo");
        cargo.args(["metadata", "--no-deps", "--format-version", "1"]);
        let metadata: Value = serde_json::from_str(&process::stdout(&mut cargo)?)?;
        let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
        let mut all = Vec::new();
        for package in metadata["packages"].as_array().into_iter().flatten() {
            let targets = package["targets"].as_array().into_iter().flatten();
            let tested = targets.filter(|target| target["test"] == true);
            all.extend(tested.map(|target| Self {
                package: text(&package["name"]),
                name: text(&target["name"]),
                source: text(&target["src_path"]).into(),
                kind: text(&target["kind"][0]),
            }));
        }
        Ok(all)
    }
}

/// Builds targets such as `--bins`, `--tests`, `--bin NAME` and `--test NAME`.
pub fn targets(workspace: &Workspace, targets: &[&str]) -> anyhow::Result<Artifacts> {
    let artifacts = cargo(workspace, &[&["build", "--workspace"], targets].concat())?;
    crate_cache::save(workspace, &artifacts)?;
    Ok(artifacts)
}

/// Builds `hexcab` for release, but with the crash points that `hexcab chaos` needs.
pub fn release_with_crash_points(workspace: &Workspace) -> anyhow::Result<PathBuf> {
    let mut build = environment::command("cargo");
    build.args(["build", "--locked", "--release", "--workspace"]);
    build.args(["--features", FEATURES, "--bin", "hexcab"]);
    process::run(workspace, &mut build)?;
    Ok(workspace.target().join("release/hexcab"))
}

/// Builds all test binaries, and the programs that they start.
pub fn all_tests(workspace: &Workspace) -> anyhow::Result<Vec<TestBinary>> {
    Ok(targets(workspace, &["--bins", "--tests"])?.test_binaries())
}

/// Builds the test binaries of these targets, and nothing that they do not need.
pub fn tests(workspace: &Workspace, targets: &[TestTarget]) -> anyhow::Result<Vec<TestBinary>> {
    let mut binaries = Vec::new();
    // One call for each package, because `--lib` and `--test NAME` apply to all selected ones.
    for targets in targets.chunk_by(|a, b| a.package == b.package) {
        let mut arguments = vec!["test", "--no-run", "--package", ALL_FEATURES];
        arguments.extend(["--package", &targets[0].package]);
        for target in targets {
            match target.kind.as_str() {
                "bin" => arguments.extend(["--bin", &target.name]),
                "test" => arguments.extend(["--test", &target.name]),
                _ => arguments.push("--lib"),
            }
        }
        binaries.extend(cargo(workspace, &arguments)?.test_binaries());
    }
    Ok(binaries)
}

fn cargo(workspace: &Workspace, arguments: &[&str]) -> anyhow::Result<Artifacts> {
    if !workspace.target().join("debug").exists() {
        terminal::step("building; the first build takes some minutes");
    }
    crate_cache::restore(workspace, &workspace.target())?;
    let _lock = workspace.lock("build")?;
    let list = workspace.target().join("artifacts.json");
    let output = File::create(&list).with_context(|| format!("cannot write {}", list.display()))?;
    let mut cargo = environment::command("cargo");
    cargo
        .args(arguments)
        .args(["--locked", "--features", FEATURES])
        .args(["--message-format", "json-render-diagnostics"])
        .stdout(output);
    process::run(workspace, &mut cargo)
        .map_err(|error| disk::explain(error, &workspace.target()))?;
    Ok(Artifacts::parse(&fs::read_to_string(&list)?))
}

/// Builds one binary and returns its file.
pub fn binary(workspace: &Workspace, name: &str) -> anyhow::Result<PathBuf> {
    // Cargo enables the features for tests only when it builds a test. This one is the smallest.
    targets(workspace, &["--bin", name, "--test", "errors"])?;
    Ok(workspace.binary(name))
}

/// Builds the scenarios and all binaries, and returns the file of the scenarios.
pub fn scenarios(workspace: &Workspace) -> anyhow::Result<PathBuf> {
    targets(workspace, &["--bins", "--test", SCENARIOS])?
        .test_binaries()
        .into_iter()
        .find(|binary| binary.target == SCENARIOS)
        .map(|binary| binary.file)
        .context("cargo lists no binary of the scenarios")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn clippy_checks_the_features_that_are_built() {
        assert!(
            include_str!("../../../infra/dev/checks.sh")
                .contains(&format!("--features {FEATURES} "))
        );
    }
}
