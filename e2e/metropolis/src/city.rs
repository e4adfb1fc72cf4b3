//! A city with real stores, whose services are started by the benchmark.

use std::{
    collections::HashMap,
    ffi::OsString,
    fs::{self, File, Permissions},
    net::{Ipv4Addr, SocketAddr, TcpListener},
    os::unix::fs::PermissionsExt as _,
    path::{Path, PathBuf},
    process::{Child, Command, Stdio},
    time::Duration,
};

use anyhow::{Context as _, ensure};
use hexcab_bus::{BusConfig, Producer};
use hexcab_chassis::{
    Clock, ClockConfig, Secret,
    client::{Channel, ClientConfig, channel},
};
use hexcab_stack::{control::StatusView, folder::CityFile};
use nix::{
    sys::signal::{Signal, kill},
    unistd::Pid,
};
use sqlx::{Connection as _, PgConnection};
use tempfile::TempDir;
use tokio::time::sleep;
use uuid::Uuid;

use crate::link::Link;

const ADDED_TO_ROUND_TRIP: Duration = Duration::from_millis(1);
const POLL_INTERVAL: Duration = Duration::from_millis(200);
const CALL_TIMEOUT_MS: u64 = 30_000;
/// Time for a consumer to join its group.
pub(crate) const WARM_UP: Duration = Duration::from_secs(10);

pub(crate) struct City {
    pub file: CityFile,
    pub clock: Clock,
    /// The services reach PostgreSQL through it.
    pub postgres: Link,
    hexcab: PathBuf,
    /// The environment that `hexcab up` gave each service.
    settings: HashMap<String, HashMap<OsString, OsString>>,
    launcher: Process,
    folder: TempDir,
}

impl City {
    /// Starts the stores and the payment sandbox. `options` are for `hexcab up`.
    pub async fn start(hexcab: &Path, options: &[&str]) -> anyhow::Result<Self> {
        let folder = tempfile::tempdir()?;
        // PostgreSQL does not run as root.
        fs::set_permissions(folder.path(), Permissions::from_mode(0o755))?;
        let dir = folder.path().join("city");
        let mut up = Command::new(hexcab);
        up.args(["up", "--stack", "local", "--dir"])
            .arg(&dir)
            .args(options);
        let launcher = Process::start(up, folder.path(), &dir.join("city.json")).await?;
        let (_, file) = CityFile::find(Some(&dir))?;
        let mut city = Self {
            clock: file.clock.parse::<ClockConfig>()?.clock(),
            postgres: Link::to_postgres(address(&file.postgres)?, ADDED_TO_ROUND_TRIP)?,
            hexcab: hexcab.to_owned(),
            settings: HashMap::new(),
            file,
            launcher,
            folder,
        };
        city.end_services().await?;
        Ok(city)
    }

    async fn end_services(&mut self) -> anyhow::Result<()> {
        let control = &self.file.control;
        let status: StatusView = reqwest::get(format!("{control}/status"))
            .await?
            .json()
            .await?;
        for service in status.services {
            let name = service.name;
            if name == "sandbox" || !self.file.services.contains_key(&name) {
                continue;
            }
            let pid = service
                .pid
                .with_context(|| format!("{name} does not run"))?;
            let settings = procfs::process::Process::new(pid.cast_signed())?.environ()?;
            let away = reqwest::Client::new().post(format!("{control}/services/{name}/away"));
            away.send().await?.error_for_status()?;
            self.settings.insert(name, settings);
        }
        Ok(())
    }

    pub fn setting(&self, service: &str, variable: &str) -> anyhow::Result<&str> {
        let value = self.settings[service].get(&OsString::from(format!("HEXCAB_{variable}")));
        value
            .and_then(|value| value.to_str())
            .with_context(|| format!("{service} has no {variable}"))
    }

    /// Starts a process of a service, and returns when it is ready. An empty value removes a setting.
    pub async fn run(&self, service: &str, changes: &[(&str, &str)]) -> anyhow::Result<Process> {
        let ready = self.folder.path().join(Uuid::now_v7().to_string());
        let mut command = Command::new(&self.hexcab);
        command
            .args(["service", service])
            .env_clear()
            .envs(&self.settings[service])
            .env("HEXCAB_SERVER__READY_FILE", &ready)
            .env("HEXCAB_EXIT_WITH_PARENT", std::process::id().to_string());
        if let Ok(url) = self.setting(service, "POSTGRES__URL") {
            let delayed = url.replace(
                &address(url)?.to_string(),
                &self.postgres.address.to_string(),
            );
            command.env("HEXCAB_POSTGRES__URL", delayed);
        }
        for (variable, value) in changes {
            if value.is_empty() {
                command.env_remove(format!("HEXCAB_{variable}"));
            } else {
                command.env(format!("HEXCAB_{variable}"), value);
            }
        }
        Process::start(command, self.folder.path(), &ready).await
    }

    pub fn url(&self, service: &str) -> &str {
        &self.file.services[service].grpc
    }

    pub fn channel(&self, url: &str) -> anyhow::Result<Channel> {
        let token = fs::read_to_string(&self.file.service_token_file)?;
        let config = ClientConfig {
            timeout_ms: CALL_TIMEOUT_MS,
            service_token: Some(Secret::new(token.trim())),
        };
        channel(url, &config)
    }

    pub fn producer(&self) -> anyhow::Result<Producer> {
        Ok(Producer::connect(&BusConfig {
            brokers: self.file.brokers.clone(),
            ..BusConfig::default()
        })?)
    }

    /// A connection without the added delay.
    pub async fn database(&self, name: &str) -> anyhow::Result<PgConnection> {
        Ok(PgConnection::connect(&self.file.database(name)).await?)
    }

    /// The CPU time of the stores, in microseconds.
    pub fn stores_cpu_us(&self) -> f64 {
        let pids = self.file.stores.values().filter_map(|store| store.pid);
        pids.map(hexcab_bench::used_with_children).sum()
    }
}

impl Drop for City {
    fn drop(&mut self) {
        // A launcher that is killed cannot stop its stores.
        let _ = kill(
            Pid::from_raw(self.launcher.pid().cast_signed()),
            Signal::SIGTERM,
        );
        let _ = self.launcher.0.wait();
    }
}

/// It is killed when it is dropped.
pub(crate) struct Process(Child);

impl Process {
    async fn start(mut command: Command, logs: &Path, ready: &Path) -> anyhow::Result<Self> {
        let log = logs.join(format!("{}.log", Uuid::now_v7()));
        let output = File::create(&log)?;
        command
            .stdin(Stdio::null())
            .stdout(output.try_clone()?)
            .stderr(output);
        let program = command.get_program().to_owned();
        let mut process = Self(
            command
                .spawn()
                .with_context(|| format!("cannot start {}", program.display()))?,
        );
        while !ready.exists() {
            ensure!(
                process.0.try_wait()?.is_none(),
                "a process has ended:\n{}",
                fs::read_to_string(&log)?
            );
            sleep(POLL_INTERVAL).await;
        }
        Ok(process)
    }

    pub fn pid(&self) -> u32 {
        self.0.id()
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

/// The host and port in a URL.
pub(crate) fn address(url: &str) -> anyhow::Result<SocketAddr> {
    let port = reqwest::Url::parse(url)?
        .port()
        .context("a URL of the city has no port")?;
    Ok((Ipv4Addr::LOCALHOST, port).into())
}

pub(crate) fn free_address() -> anyhow::Result<String> {
    Ok(TcpListener::bind((Ipv4Addr::LOCALHOST, 0))?
        .local_addr()?
        .to_string())
}
