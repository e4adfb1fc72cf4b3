//! Runs rustdoc on the workspace's libraries, against the dependencies of the last build.
//! `cargo doc` would first check all of them again, which takes minutes.

use std::{
    collections::BTreeSet,
    fs,
    path::{Path, PathBuf},
    process::{Command, Stdio},
};

use anyhow::{Context as _, ensure};
use serde_json::Value;

/// Cargo's messages of the build that `cargo xtask api` has made.
const ARTIFACTS: &str = "target/artifacts.json";

#[derive(Default)]
pub(crate) struct Library {
    pub name: String,
    pub source: PathBuf,
    pub rlib: PathBuf,
    /// The folder for rustdoc's result.
    pub output: PathBuf,
    pub arguments: Vec<String>,
    pub variables: Vec<(&'static str, String)>,
}

impl Library {
    pub(crate) fn all() -> anyhow::Result<Vec<Self>> {
        let build = Build::read()?;
        list(&build.metadata["workspace_members"])
            .filter_map(|id| build.libraries(id).next())
            .map(|artifact| build.describe(artifact))
            .collect()
    }

    /// Returns the file with rustdoc's JSON.
    pub(crate) fn document(&self) -> anyhow::Result<PathBuf> {
        let status = Command::new("rustdoc")
            // The JSON format is unstable, but `rust-toolchain.toml` fixes its version.
            .env("RUSTC_BOOTSTRAP", "1")
            .envs(self.variables.iter().cloned())
            .args([
                "-Zunstable-options",
                "--output-format=json",
                "--document-hidden-items",
            ])
            .args(["--edition=2024", "--crate-type=lib", "--cap-lints=allow"])
            .args(["--crate-name", &self.name, "--out-dir"])
            .args([&self.output, &self.source])
            .args(&self.arguments)
            .status()
            .context("cannot run rustdoc")?;
        ensure!(status.success(), "rustdoc has failed for {}", self.name);
        Ok(self.output.join(&self.name).with_extension("json"))
    }

    /// Compiles and runs a program that uses this library, and returns its output.
    pub(crate) fn run(&self, code: &str) -> anyhow::Result<Vec<u8>> {
        let program = self.output.join("program");
        let source = program.with_extension("rs");
        fs::create_dir_all(&self.output)?;
        fs::write(&source, code)?;
        let status = Command::new("rustc")
            .args(["--edition=2024", "-o"])
            .args([&program, &source])
            .arg(format!("--extern={}={}", self.name, self.rlib.display()))
            .args(&self.arguments)
            .status()
            .context("cannot run rustc")?;
        ensure!(status.success(), "{} does not compile", source.display());
        let output = Command::new(&program).stderr(Stdio::inherit()).output()?;
        ensure!(output.status.success(), "{} has failed", program.display());
        Ok(output.stdout)
    }
}

struct Build {
    metadata: Value,
    messages: Vec<Value>,
}

impl Build {
    fn read() -> anyhow::Result<Self> {
        let cargo = Command::new("cargo")
            .args([
                "metadata",
                "--locked",
                "--format-version=1",
                "--all-features",
            ])
            .arg("--filter-platform=host-tuple")
            .stderr(Stdio::inherit())
            .output()?;
        ensure!(cargo.status.success(), "cargo metadata has failed");
        let messages = fs::read_to_string(ARTIFACTS).context("run this check as `./dev api`")?;
        Ok(Self {
            metadata: serde_json::from_slice(&cargo.stdout)?,
            messages: messages.lines().flat_map(serde_json::from_str).collect(),
        })
    }

    fn messages_of(&self, package: &Value) -> impl Iterator<Item = &Value> {
        self.messages
            .iter()
            .filter(move |message| message["package_id"] == *package)
    }

    /// A package has a second library if a build script or a macro uses it, too.
    fn libraries(&self, package: &Value) -> impl Iterator<Item = &Value> {
        self.messages_of(package)
            .filter(|message| message["profile"]["test"] == false)
            .filter(|message| {
                list(&message["target"]["kind"])
                    .any(|kind| matches!(text(kind), "lib" | "rlib" | "proc-macro"))
            })
    }

    /// Each compiled library has a folder of its own.
    fn search_path(&self) -> impl Iterator<Item = String> {
        let files = self.messages.iter().filter(|it| it["executable"].is_null());
        let folders: BTreeSet<&Path> = files
            .flat_map(|message| list(&message["filenames"]))
            .filter_map(|file| Path::new(text(file)).parent())
            .collect();
        folders
            .into_iter()
            .map(|folder| format!("-Ldependency={}", folder.display()))
    }

    fn describe(&self, artifact: &Value) -> anyhow::Result<Library> {
        let id = &artifact["package_id"];
        let node = list(&self.metadata["resolve"]["nodes"])
            .find(|node| node["id"] == *id)
            .with_context(|| format!("cargo has not resolved {id}"))?;
        let linked = linked_crates(text(&artifact["filenames"][0]))?;
        let dependencies = list(&node["deps"]).filter_map(|dependency| {
            let file = self
                .libraries(&dependency["pkg"])
                .map(|library| text(&library["filenames"][0]))
                .max_by_key(|file| linked.iter().any(|name| file.contains(name)))?;
            Some(format!("--extern={}={file}", text(&dependency["name"])))
        });
        let features = list(&artifact["features"]).map(|name| format!("--cfg=feature={name}"));
        let folder = Path::new(text(&artifact["manifest_path"])).with_file_name("");
        let generated = self.messages_of(id).find_map(|it| it["out_dir"].as_str());
        Ok(Library {
            name: text(&artifact["target"]["name"]).to_owned(),
            source: text(&artifact["target"]["src_path"]).into(),
            rlib: text(&artifact["filenames"][0]).into(),
            output: "target/api".into(),
            arguments: dependencies
                .chain(features)
                .chain(self.search_path())
                .collect(),
            variables: vec![
                ("CARGO_MANIFEST_DIR", folder.display().to_string()),
                ("CARGO_PKG_VERSION", env!("CARGO_PKG_VERSION").to_owned()),
                ("OUT_DIR", generated.unwrap_or_default().to_owned()),
            ],
        })
    }
}

/// The crates that a library was compiled against, with their hashes: `serde-0123456789abcdef`.
fn linked_crates(library: &str) -> anyhow::Result<Vec<String>> {
    let rustc = Command::new("rustc")
        .env("RUSTC_BOOTSTRAP", "1")
        .args(["-Zls=root", library])
        .output()?;
    ensure!(rustc.status.success(), "rustc cannot read {library}");
    Ok(String::from_utf8(rustc.stdout)?
        .lines()
        .filter(|line| line.starts_with(|first: char| first.is_ascii_digit()))
        .filter_map(|line| Some(line.split(' ').nth(1)?.to_owned()))
        .collect())
}

pub(crate) fn list(value: &Value) -> impl Iterator<Item = &Value> {
    value.as_array().into_iter().flatten()
}

pub(crate) fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}
