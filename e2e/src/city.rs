//! The city that the scenarios run against.
//!
//! - [`start`]: starts a city, or uses the one that the environment names
//! - [`rules`], [`settings`]: what a city that the tests start has of its own
//! - [`environment`]: the variables that name an existing city
//! - [`requirement`]: what a scenario requires of the city
//! - [`clock`]: the city's clock, which tests can set forward
//! - [`crate::process_control`]: stops, restarts and disconnects its processes

mod clock;
mod environment;
mod logs;
mod requirement;
mod rules;
mod settings;
mod start;

use std::{
    path::{Path, PathBuf},
    process::Stdio,
    time::Duration,
};

use parking_lot::Mutex;
use serde_json::Value;
use tokio::process::{Child, Command};

pub(crate) use clock::CityClock;
pub use requirement::Requirement;
pub use rules::{old_rules, san_francisco, san_francisco_without_streets};
pub use settings::embedded_settings;

use crate::{
    Api,
    collector::Spans,
    process_control::{ActiveFaults, ProcessControl},
};

/// The stores that location can keep positions in.
const POSITION_STORES: [&str; 2] = ["cassandra", "scylla"];

pub struct City {
    /// The id in the city's rules.
    pub id: String,
    pub api: Api,
    pub file: Value,
    pub spans: Spans,
    pub dir: PathBuf,
    pub(crate) clock: CityClock,
    pub(crate) process_control: ProcessControl,
    pub(crate) active_faults: Mutex<ActiveFaults>,
    prometheus: Option<String>,
    /// It is dropped before the directories below.
    logs: logs::Logs,
    scratch: tempfile::TempDir,
    /// The folder with the city's rules, if the tests created it.
    _rules: Option<tempfile::TempDir>,
    /// The process `hexcab up`, if the tests started it.
    launcher: Mutex<Option<Child>>,
}

impl City {
    /// Whether replicas of location may share the positions. A city that the tests start has one.
    pub(crate) fn may_share_positions() -> bool {
        environment::variable(environment::GATEWAY).is_some()
    }

    /// Clients for all gateways. A cluster may have two.
    pub fn gateways(&self) -> Vec<Api> {
        let sign_in = self.file["sign_in"].as_str().expect("an address");
        let others = self.file["more_gateways"]
            .as_array()
            .into_iter()
            .flatten()
            .filter_map(Value::as_str)
            .map(|gateway| Api::new(gateway, sign_in));
        std::iter::once(self.api.clone()).chain(others).collect()
    }

    /// The names of the stores that its services use, such as postgres, kafka and cassandra.
    pub fn stores(&self) -> Vec<String> {
        match self.file["stores"].as_object() {
            Some(stores) => stores.keys().cloned().collect(),
            None => ["postgres", "kafka"].map(str::to_owned).to_vec(),
        }
    }

    /// The store in which location keeps positions, if it has one.
    pub fn position_store(&self) -> Option<String> {
        self.stores()
            .into_iter()
            .find(|name| POSITION_STORES.contains(&name.as_str()))
    }

    pub fn prometheus(&self) -> Option<&str> {
        self.prometheus.as_deref()
    }

    /// The address of a service: gRPC, or HTTP for the sandbox.
    pub fn service(&self, name: &str) -> &str {
        self.file["services"][name]["grpc"]
            .as_str()
            .expect("a service's address")
    }

    /// The token that services send to each other.
    pub fn service_token(&self) -> String {
        let path = self.file["service_token_file"].as_str().expect("a path");
        let token = std::fs::read_to_string(path).expect("the service token");
        token.trim().to_owned()
    }

    /// Runs a command of `hexcab` for this city. Returns its exit code and output.
    pub async fn hexcab(&self, arguments: &[&str]) -> (i32, String) {
        let dir = self.dir.display().to_string();
        self.run("hexcab", &[arguments, &["--dir", &dir]].concat())
            .await
    }

    /// Runs a binary of the workspace. Returns its exit code and output.
    pub async fn run(&self, name: &str, arguments: &[&str]) -> (i32, String) {
        run(name, arguments).await
    }

    pub fn scratch(&self, file: &str) -> PathBuf {
        self.scratch.path().join(file)
    }

    /// Prints the end of each log in the city's directory.
    pub fn print_logs(&self) {
        self.logs.print();
    }

    /// Checks every invariant. Panics with the violations.
    pub async fn verify(&self) {
        // On a busy machine consumers may be minutes behind.
        let (code, text) = self.hexcab(&["verify", "--settle", "15m"]).await;
        assert_eq!(code, 0, "{text}");
    }

    /// The wait after which a driver can report a no-show.
    pub fn no_show_after(&self) -> Duration {
        self.rule("no_show_after_s")
    }

    /// How long the city looks for a driver.
    pub fn request_ttl(&self) -> Duration {
        self.rule("request_ttl_s")
    }

    /// How long a driver waits at the pickup for free.
    pub fn waiting_free(&self) -> Duration {
        self.rule("waiting_free_s")
    }

    /// The value of a rule, in city time.
    fn rule(&self, name: &str) -> Duration {
        let is_own = matches!(self.process_control, ProcessControl::Launcher { .. });
        rules::rule(name, is_own)
    }
}

/// Runs a binary of the workspace. Returns its exit code and output.
pub async fn run(name: &str, arguments: &[&str]) -> (i32, String) {
    let output = Command::new(binary(name))
        .args(arguments)
        .stdin(Stdio::null())
        .kill_on_drop(true)
        .output()
        .await
        .expect("run the binary");
    let text = [output.stdout, output.stderr].concat();
    (
        output.status.code().unwrap_or(-1),
        String::from_utf8_lossy(&text).into_owned(),
    )
}

/// The path of a binary, which is in the same target folder as this test.
pub fn binary(name: &str) -> PathBuf {
    let path = hexcab_stack::services::binaries()
        .expect("own path")
        .join(name);
    assert!(
        path.exists(),
        "{} is not built: run cargo build --bins",
        path.display()
    );
    path
}

/// The folder `target/debug` of a checkout of the last release, for [`Requirement::OldRelease`].
pub fn old_release() -> PathBuf {
    let folder = environment::variable(environment::OLD_RELEASE);
    folder.expect("the scenario requires it").into()
}

/// The folder for the files of the simulated month, for [`Requirement::Month`].
pub fn month_folder() -> PathBuf {
    let folder = environment::variable(environment::MONTH);
    folder.expect("the scenario requires it").into()
}

/// Reads `city.json`. Returns none if the city has not written it yet.
fn read_city_file(dir: &Path) -> Option<Value> {
    serde_json::from_str(&std::fs::read_to_string(dir.join("city.json")).ok()?).ok()
}
