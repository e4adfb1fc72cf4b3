//! Configures and runs pgBackRest for one cluster. Every option here exists since version 2.37,
//! which Ubuntu 22.04 has, except those of `verify`. Without them, no archive counts as verified.

use std::{
    os::unix::fs::MetadataExt as _,
    path::{Path, PathBuf},
    time::Duration,
};

use anyhow::{Context as _, ensure};
use hexcab_pg::embedded::USER;
use hexcab_types::Timestamp;
use reqwest::Url;
use serde::Deserialize;
use tokio::process::Command;

use crate::server::{files, is_root, programs};

pub const PROGRAM: &str = "pgbackrest";
pub const STANZA: &str = "hexcab";
/// The archive reaches back at least this far, and a full backup is made this often.
pub const RETENTION_DAYS: i64 = 7;
const COPY_TIMEOUT: Duration = Duration::from_secs(6 * 3_600);
const OTHER_TIMEOUT: Duration = Duration::from_secs(180);

#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum BaseKind {
    Full,
    #[serde(alias = "incr")]
    Diff,
}

#[derive(Debug, Deserialize)]
pub struct BaseBackup {
    #[serde(rename = "type")]
    pub kind: BaseKind,
    timestamp: UnixTimes,
}

#[derive(Debug, Deserialize)]
struct UnixTimes {
    stop: i64,
}

#[derive(Debug, Deserialize)]
struct Stanza {
    backup: Vec<BaseBackup>,
}

impl BaseBackup {
    /// pgBackRest restores a time only from a backup that has ended in an earlier second.
    pub fn usable_from(&self) -> Timestamp {
        Timestamp::from_timestamp(self.timestamp.stop + 1, 0).unwrap_or_default()
    }
}

#[derive(Debug, Clone)]
pub struct PgBackRest {
    /// The folder of the embedded Postgres.
    cluster: PathBuf,
}

impl PgBackRest {
    /// Writes the configuration into the folder of the cluster.
    ///
    /// # Errors
    /// Fails when it has changed and cannot be written.
    pub fn configure(cluster: &Path, repository: &Path) -> anyhow::Result<Self> {
        let text = format!(
            "# Written by hexcab at each start.
[global]
repo1-path={repository}
repo1-retention-full-type=time
repo1-retention-full={RETENTION_DAYS}
repo1-retention-diff=1
compress-type=zst
start-fast=y
# Beyond this, the log is dropped: a missing disk for backups must not fill that of the data.
archive-push-queue-max=2GB
lock-path={cluster}/pgbackrest
spool-path={cluster}/pgbackrest
log-level-file=off
log-level-console=off
log-level-stderr=warn

[{STANZA}]
pg1-path={cluster}/data
pg1-user={USER}
",
            repository = repository.display(),
            cluster = cluster.display(),
        );
        let configured = Self::configured(cluster);
        files::replace_file(&configured.file(), &text)?;
        Ok(configured)
    }

    /// For a cluster that has its configuration.
    pub fn configured(cluster: &Path) -> Self {
        Self {
            cluster: cluster.to_owned(),
        }
    }

    fn file(&self) -> PathBuf {
        self.cluster.join("pgbackrest.conf")
    }

    /// For Postgres, whose working directory is `data`.
    pub fn archive_command() -> String {
        format!("{PROGRAM} --config=\"$PWD/../pgbackrest.conf\" --stanza={STANZA} archive-push %p")
    }

    /// Does nothing if the repository exists.
    pub async fn create_repository(&self, server: &Url) -> anyhow::Result<()> {
        run(self.connected("stanza-create", server)?, OTHER_TIMEOUT)
            .await
            .map(drop)
    }

    /// Returns when the log that has been written so far is in the repository.
    pub async fn flush_log(&self, server: &Url) -> anyhow::Result<()> {
        run(self.connected("check", server)?, OTHER_TIMEOUT)
            .await
            .map(drop)
    }

    /// Also deletes the base backups and the log that have expired.
    pub async fn back_up(&self, server: &Url, kind: BaseKind) -> anyhow::Result<()> {
        let mut command = self.connected("backup", server)?;
        command.arg(match kind {
            BaseKind::Full => "--type=full",
            BaseKind::Diff => "--type=diff",
        });
        run(command, COPY_TIMEOUT).await.map(drop)
    }

    /// Compares all base backups and the log with their checksums, and returns a sentence about
    /// each that differs. Version 2.45 exits with 0 either way.
    pub async fn find_damage(&self) -> anyhow::Result<Vec<String>> {
        let mut command = self.command("verify")?;
        command.args(["--output=text", "--verbose"]);
        let printed = run(command, COPY_TIMEOUT).await?;
        let report = String::from_utf8_lossy(&printed);
        let status = report
            .lines()
            .find_map(|line| line.strip_prefix("status: "));
        let status = status.with_context(|| format!("pgBackRest reports no status: {report}"))?;
        if status == "ok" {
            return Ok(Vec::new());
        }
        Ok(invalid_parts(&report))
    }

    /// The oldest is the first.
    pub async fn base_backups(&self) -> anyhow::Result<Vec<BaseBackup>> {
        let mut command = self.command("info")?;
        command.arg("--output=json");
        let stanzas: Vec<Stanza> = serde_json::from_slice(&run(command, OTHER_TIMEOUT).await?)
            .context("cannot read pgBackRest's list of backups")?;
        Ok(stanzas
            .into_iter()
            .flat_map(|stanza| stanza.backup)
            .collect())
    }

    /// Creates `data`. At its next start, Postgres replays the log up to this time, or all of it.
    pub async fn restore(&self, time: Option<Timestamp>) -> anyhow::Result<()> {
        let mut command = self.command("restore")?;
        if let Some(time) = time {
            command.args(["--type=time", "--target-action=promote"]);
            command.arg(time.format("--target=%Y-%m-%d %H:%M:%S%.6f+00").to_string());
        }
        run(command, COPY_TIMEOUT).await.map(drop)
    }

    /// The embedded Postgres has no Unix socket, and pgBackRest no option for a host or password.
    fn connected(&self, action: &str, server: &Url) -> anyhow::Result<Command> {
        let mut command = self.command(action)?;
        command
            .args(server.port().map(|port| format!("--pg1-port={port}")))
            .env("PGHOST", server.host_str().unwrap_or_default())
            .env("PGPASSWORD", server.password().unwrap_or_default());
        Ok(command)
    }

    fn command(&self, action: &str) -> anyhow::Result<Command> {
        let program = programs::find(PROGRAM)
            .context("pgBackRest is not installed: sudo apt install pgbackrest")?;
        // Rides come first.
        let mut command = Command::from(programs::command("nice"));
        command
            .arg(program)
            .arg(format!("--config={}", self.file().display()))
            .args([&format!("--stanza={STANZA}"), action])
            .kill_on_drop(true);
        if is_root() {
            let owner = self.cluster.metadata()?;
            command.uid(owner.uid()).gid(owner.gid());
        }
        Ok(command)
    }
}

/// The report has two lines about each part: its name with totals, which grow every minute and are
/// left out, and its numbers of errors.
fn invalid_parts(report: &str) -> Vec<String> {
    let lines: Vec<&str> = report.lines().map(str::trim).collect();
    let mut parts: Vec<String> = lines
        .array_windows()
        .filter(|[_, errors]| {
            errors.starts_with("missing:") && errors.contains(|c| ('1'..='9').contains(&c))
        })
        .map(|[part, errors]| format!("{} ({errors})", part.split(',').next().unwrap_or(part)))
        .collect();
    if parts.is_empty() {
        parts.push("`pgbackrest verify` reports an error".to_owned());
    }
    parts
}

async fn run(mut command: Command, timeout: Duration) -> anyhow::Result<Vec<u8>> {
    let output = tokio::time::timeout(timeout, command.output())
        .await
        .with_context(|| format!("pgBackRest has not ended within {} s", timeout.as_secs()))?
        .context("cannot run pgBackRest")?;
    ensure!(
        output.status.success(),
        "pgBackRest failed: {}",
        String::from_utf8_lossy(&output.stderr).trim()
    );
    Ok(output.stdout)
}
