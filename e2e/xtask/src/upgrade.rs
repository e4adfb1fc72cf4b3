//! Builds a release from its commit. `./dev upgrade-test` upgrades a city of the last one.

use std::{
    fs::{self, File},
    path::{Path, PathBuf},
    process::Stdio,
};

use anyhow::{anyhow, ensure};

use crate::{
    artifacts::Artifacts,
    compile, crate_cache, environment, process, releases, terminal,
    workspace::{Workspace, create_folder},
};

/// Names the folder with the binaries of a release that is already built.
const OLD_RELEASE: &str = "HEXCAB_OLD_RELEASE";
/// The profiles are the last tables of the workspace's manifest.
const PROFILES: &str = "\n[profile.";

pub fn run(workspace: &Workspace) -> anyhow::Result<()> {
    let old_release = release(workspace, "last")?;
    let mut scenarios = environment::command(compile::scenarios(workspace)?);
    scenarios
        .args(["upgrades::", "--test-threads=1"])
        .env(OLD_RELEASE, old_release)
        .env("HEXCAB_STACK", "embedded");
    process::exec(&mut scenarios)
}

/// The folder `target/debug` in a built checkout of a release.
pub fn release(workspace: &Workspace, commit: &str) -> anyhow::Result<PathBuf> {
    match environment::variable(OLD_RELEASE) {
        Some(folder) => Ok(folder.into()),
        None => build_release(workspace, commit),
    }
}

/// Builds `hexcab` of the last release for a benchmark, and returns the program.
pub fn optimized_release(workspace: &Workspace) -> anyhow::Result<PathBuf> {
    let commit = short_hash(releases::commit("last")?)?;
    let folder = workspace
        .target()
        .join("releases")
        .join(format!("{commit}-optimized"));
    let program = folder.join("target/release/hexcab");
    if !program.exists() {
        terminal::step(format_args!("making a release build of commit {commit}"));
        create_folder(&folder)?;
        extract(workspace, &commit, &folder)?;
        let mut cargo = environment::command("cargo");
        cargo
            .args(["build", "--locked", "--release", "-p", "hexcab"])
            .current_dir(&folder)
            .env("CARGO_TARGET_DIR", folder.join("target"));
        process::run(workspace, &mut cargo)?;
    }
    Ok(program)
}

/// Builds the binaries of a commit, unless that was done before, and returns their folder.
fn build_release(workspace: &Workspace, revision: &str) -> anyhow::Result<PathBuf> {
    let commit = short_hash(releases::commit(revision)?)?;
    let folder = workspace.target().join("releases").join(&commit);
    let complete = folder.join("complete");
    if !complete.exists() {
        terminal::step(format_args!("building the release of commit {commit}"));
        process::remove(&folder)?;
        create_folder(&folder)?;
        extract(workspace, &commit, &folder)?;
        use_present_profiles(&folder.join("Cargo.toml"))?;
        compile_binaries(workspace, &folder)
            .map_err(|error| anyhow!("the release of commit {commit} does not build: {error:#}"))?;
        File::create(complete)?;
    }
    Ok(folder.join("target/debug"))
}

/// A release has a cache of its own, because its third-party crates have other versions than those
/// of the present sources.
fn compile_binaries(workspace: &Workspace, sources: &Path) -> anyhow::Result<()> {
    let release = Workspace {
        root: sources.to_owned(),
        cache: workspace.cache.join("releases"),
        xtask: workspace.xtask.clone(),
    };
    let target = release.target();
    crate_cache::restore(&release, &target)?;
    // This copies nothing unless the releases' cache is empty.
    crate_cache::restore(workspace, &target)?;
    let messages = target.join("artifacts.json");
    let mut cargo = environment::command("cargo");
    cargo
        .args(["build", "--locked", "--workspace", "--bins"])
        .args(["--message-format", "json-render-diagnostics"])
        .current_dir(sources)
        .env("CARGO_TARGET_DIR", &target)
        .stdout(File::create(&messages)?);
    process::run(workspace, &mut cargo)?;
    crate_cache::save(&release, &Artifacts::parse(&fs::read_to_string(messages)?))
}

/// With the profiles of the present sources, third-party crates can be reused, and the rest
/// compiles quickly.
fn use_present_profiles(manifest: &Path) -> anyhow::Result<()> {
    let present = fs::read_to_string("Cargo.toml")?;
    let older = fs::read_to_string(manifest)?;
    let start = |text: &str| text.find(PROFILES).unwrap_or(text.len());
    let combined = [&older[..start(&older)], &present[start(&present)..]].concat();
    Ok(fs::write(manifest, combined)?)
}

fn short_hash(revision: &str) -> anyhow::Result<String> {
    let mut git = environment::command("git");
    git.args(["rev-parse", "--verify", "--short=12"])
        .arg(format!("{revision}^{{commit}}"))
        .stdout(Stdio::piped());
    let output = process::spawn(&mut git)?.wait_with_output()?;
    ensure!(
        output.status.success(),
        "there is no commit {revision} in this clone; fetch it first"
    );
    Ok(String::from_utf8_lossy(&output.stdout).trim().to_owned())
}

fn extract(workspace: &Workspace, commit: &str, folder: &Path) -> anyhow::Result<()> {
    let archive = folder.join("sources.tar");
    let mut git = environment::command("git");
    git.args(["archive", commit, "--output"]).arg(&archive);
    process::run(workspace, &mut git)?;
    let mut tar = environment::command("tar");
    tar.arg("-xf").arg(&archive).arg("-C").arg(folder);
    process::run(workspace, &mut tar)?;
    Ok(fs::remove_file(archive)?)
}
