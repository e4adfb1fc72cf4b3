//! `city.json`, through which commands find a running city.
//!
//! A killed city leaves the file behind, and after a reboot another process can have its process
//! id. So the file counts only while the folder's [`lock`] is held.

use std::{
    collections::BTreeMap,
    ffi::OsString,
    io::ErrorKind,
    path::{Path, PathBuf},
};

use anyhow::{Context as _, anyhow, bail};
use hexcab_cities::City;
use serde::{Deserialize, Serialize};

use super::{CITY_FILE, SERVER_DIR, lock, owner};
use crate::{fleet::options_file::OPTIONS_FILE, stores::kafka};

/// The variable with the folder of a `city.json`, for commands in a cluster.
pub(super) const CITY_DIR: &str = "HEXCAB_CITY_DIR";
/// The variable with the clock of a cluster, whose `city.json` is the same for every clock.
pub(super) const CLOCK: &str = "HEXCAB_CLOCK";

/// The addresses and other details of a running city.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct CityFile {
    /// The URL of the gateway's REST API and WebSockets.
    pub gateway: String,
    /// The URL of the gateway's gRPC API for driver apps.
    pub gateway_grpc: String,
    /// The URL of the sign-in endpoint, which serves `POST /v1/tokens`.
    pub sign_in: String,
    /// The URL of the control endpoint: status, restarts, traces.
    pub control: String,
    /// The URL of the Postgres server with the password.
    pub postgres: String,
    /// Kafka's bootstrap servers.
    pub brokers: String,
    /// The password of the user `hexcab`, if Kafka requires one.
    #[serde(default)]
    pub kafka_password: Option<String>,
    /// The URL that receives spans, metrics and log lines (OTLP over gRPC).
    pub otlp: String,
    /// The city's clock, in the format of `HEXCAB_CLOCK`.
    pub clock: String,
    /// The id of a built-in city, or the folder of a city.
    pub city: String,
    /// The process id of `hexcab up`.
    pub pid: u32,
    /// The kind of stores: `embedded`, `local` or `kafka`.
    pub stack: String,
    pub stores: BTreeMap<String, StoreEntry>,
    pub services: BTreeMap<String, ServiceEntry>,
    pub service_token_file: PathBuf,
    /// The options with which the city was started, without those for its folder, its rules and its
    /// clock.
    #[serde(default)]
    pub options: Vec<String>,
    /// The directory of `--data`.
    pub data_dir: Option<PathBuf>,
    /// The address at which phones reach a real fleet. [`Self::sign_in`] and [`Self::control`] then
    /// contain the service token, and must not be shown.
    #[serde(default)]
    pub public_url: Option<String>,
    /// The program that runs the city's processes.
    #[serde(default)]
    pub program: PathBuf,
    /// The version of that program.
    #[serde(default)]
    pub version: String,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct ServiceEntry {
    /// The URL for calls. It is for gRPC, except for the sandbox, which uses HTTP.
    pub grpc: String,
    /// The process id at the start of the city. The control endpoint knows the current one.
    pub pid: Option<u32>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct StoreEntry {
    /// The process id at the start of the city. The control endpoint knows the current one.
    pub pid: Option<u32>,
}

impl CityFile {
    /// The address that people open in a browser.
    pub fn address(&self) -> &str {
        self.public_url.as_deref().unwrap_or(&self.gateway)
    }

    pub fn database(&self, name: &str) -> String {
        hexcab_verify::database_url(&self.postgres, name)
    }

    /// Reads the rules of the city.
    pub fn rules(&self) -> anyhow::Result<City> {
        City::load(&self.city).with_context(|| format!("cannot read the rules of {}", self.city))
    }

    /// The brokers as `hexcab-events` takes them: `USER:PASSWORD@HOST:PORT` if they have a password.
    pub fn brokers_with_password(&self) -> String {
        match &self.kafka_password {
            Some(password) => format!("{}:{password}@{}", kafka::USER, self.brokers),
            None => self.brokers.clone(),
        }
    }

    /// Replaces the clock, if there is another one.
    pub(super) fn with_clock(self, clock: Option<OsString>) -> Self {
        let clock = clock
            .and_then(|clock| clock.into_string().ok())
            .filter(|clock| !clock.is_empty());
        Self {
            clock: clock.unwrap_or(self.clock),
            ..self
        }
    }

    pub(super) fn running_in(dir: PathBuf) -> anyhow::Result<(PathBuf, Self)> {
        let file = Self::read(&dir)?;
        match file {
            // The lock can be that of the next city, which has removed this file meanwhile.
            Some(file) if file.is_running(&dir) && Self::read(&dir)?.as_ref() == Some(&file) => {
                Ok((dir, file))
            }
            Some(_) | None if lock::is_in_use(&dir) => bail!(
                "the city in {} is starting or stopping; try again in a moment",
                dir.display()
            ),
            Some(_) => bail!(
                "the city in {} is not running (it was killed, or the machine was restarted); {}",
                dir.display(),
                how_to_start(&dir)?
            ),
            None if dir.join(OPTIONS_FILE).exists() => bail!(
                "no city is running in {}; {}",
                dir.display(),
                how_to_start(&dir)?
            ),
            None => bail!(
                "no city is running in {} (it has no {CITY_FILE})",
                dir.display()
            ),
        }
    }

    /// Whether the city that has written this file still runs.
    fn is_running(&self, dir: &Path) -> bool {
        // A cluster has no `hexcab up`, and so neither a control endpoint nor a lock.
        self.control.is_empty() || lock::is_in_use(dir)
    }

    /// Reads the file, whether its city runs or not. One that a power cut has left empty counts as
    /// missing.
    pub(super) fn read(dir: &Path) -> anyhow::Result<Option<Self>> {
        let path = dir.join(CITY_FILE);
        let cannot_read = || format!("cannot read {}", path.display());
        match std::fs::read_to_string(&path) {
            Ok(text) if text.trim_matches('\0').is_empty() => Ok(None),
            Ok(text) => serde_json::from_str(&text).with_context(cannot_read),
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
            Err(error) if error.kind() == ErrorKind::PermissionDenied => bail!(
                "the city in {} belongs to the user {}; use sudo for this command",
                dir.display(),
                owner::name(&path)
            ),
            Err(error) => Err(error).with_context(cannot_read),
        }
    }
}

fn how_to_start(dir: &Path) -> anyhow::Result<String> {
    let by_hand = shlex::try_join(["hexcab", "up", "--dir", &dir.to_string_lossy()])?;
    // sd_booted(3) names this folder as the sign of a running systemd.
    Ok(if dir != Path::new(SERVER_DIR) {
        format!("start it with `{by_hand}`")
    } else if Path::new("/run/systemd/system").exists() {
        "start it with `sudo systemctl start hexcab`; `sudo journalctl -u hexcab` says why it has stopped".to_owned()
    } else {
        format!(
            "start it as root with `runuser -u {} -- {by_hand}`",
            owner::name(dir)
        )
    })
}

/// Whether this machine is a fleet's server. Other users cannot look into the parent of its folder.
pub(super) fn is_server() -> bool {
    !matches!(Path::new(SERVER_DIR).try_exists(), Ok(false))
}

pub(super) fn none_running() -> anyhow::Error {
    anyhow!("found no running city; start one with `hexcab up`, or select its directory with --dir")
}
