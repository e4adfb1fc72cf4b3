//! A fleet's server runs `hexcab restore --check` once a month, in the quiet hours after a nightly
//! backup, and remembers the result for its owner.

use std::{
    fs,
    path::{Path, PathBuf},
    time::Duration,
};

use chrono::TimeDelta;
use hexcab_chassis::Clock;
use hexcab_stack::{disk::free_bytes, terminal};
use hexcab_types::Timestamp;
use serde::{Deserialize, Serialize};
use tokio::process::Command;

use super::{manifest, size};
use crate::{
    server::{Layout, files, programs},
    supervision,
};

const POLL: Duration = Duration::from_secs(30 * 60);
const EVERY: TimeDelta = TimeDelta::days(30);
/// So a failure is retried in the next night.
const RETRY_AFTER: TimeDelta = TimeDelta::hours(12);
const QUIET_AFTER_BACKUP: TimeDelta = TimeDelta::hours(2);
const TIMEOUT: Duration = Duration::from_secs(6 * 3_600);
/// What the city keeps for itself on the disk.
const RESERVE_BYTES: u64 = 2 << 30;

#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Drills {
    pub(crate) succeeded_at: Option<Timestamp>,
    /// Why the last one has not succeeded.
    pub(crate) setback: Option<Setback>,
    tried_at: Option<Timestamp>,
}

#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Setback {
    NoRoom(String),
    Failed(String),
}

impl Drills {
    pub(crate) fn read(layout: &Layout) -> Self {
        let json = fs::read(path(layout)).unwrap_or_default();
        serde_json::from_slice(&json).unwrap_or_default()
    }

    /// Records a drill that has just ended.
    pub(crate) fn record(layout: &Layout, setback: Option<Setback>) {
        let now = Clock::system().now();
        let drills = Self {
            succeeded_at: if setback.is_none() {
                Some(now)
            } else {
                Self::read(layout).succeeded_at
            },
            setback,
            tried_at: Some(now),
        };
        let json = serde_json::json!(drills).to_string();
        if let Err(error) = files::write_file(&path(layout), &json, files::READABLE) {
            terminal::warn(format_args!("cannot record the result: {error:#}"));
        }
    }

    fn is_due(&self, newest_backup: Timestamp, now: Timestamp) -> bool {
        let is_older = |time: Option<Timestamp>, age| time.is_none_or(|time| now - time >= age);
        now - newest_backup < QUIET_AFTER_BACKUP
            && is_older(self.tried_at, RETRY_AFTER)
            && (self.setback.is_some() || is_older(self.succeeded_at, EVERY))
    }
}

fn path(layout: &Layout) -> PathBuf {
    layout.data().join("restore-check.json")
}

/// Runs until it is dropped.
pub(crate) async fn run(layout: &Layout) {
    let work = layout.home().join(".restore-check");
    loop {
        // A drill that was killed has left its copy.
        let _absent = tokio::fs::remove_dir_all(&work).await;
        tokio::time::sleep(POLL).await;
        let newest = manifest::list(&layout.backups()).unwrap_or_default().pop();
        if newest.is_some_and(|(time, _)| Drills::read(layout).is_due(time, Clock::system().now()))
        {
            let setback = match lack_of_room(layout) {
                Some(lack) => Some(Setback::NoRoom(lack)),
                None => check(layout, &work)
                    .await
                    .err()
                    .map(|error| Setback::Failed(format!("{error:#}"))),
            };
            Drills::record(layout, setback);
        }
    }
}

/// The copy of the databases and their dumps together are smaller than twice the original.
fn lack_of_room(layout: &Layout) -> Option<String> {
    let needed = 2 * bytes_in(&layout.data().join("postgres")) + RESERVE_BYTES;
    let free = free_bytes(&layout.home()).unwrap_or_default();
    (free < needed).then(|| {
        format!(
            "it needs {}, and {} has {}",
            size(needed),
            layout.home().display(),
            size(free)
        )
    })
}

fn bytes_in(folder: &Path) -> u64 {
    let entries = fs::read_dir(folder).into_iter().flatten().flatten();
    entries
        .map(|entry| match entry.metadata() {
            Ok(file) if file.is_dir() => bytes_in(&entry.path()),
            file => file.map_or(0, |file| file.len()),
        })
        .sum()
}

async fn check(layout: &Layout, work: &Path) -> anyhow::Result<()> {
    fs::create_dir_all(work)?;
    // Rides come first. The program's file can have been replaced by an upgrade.
    let mut command = Command::from(programs::command("nice"));
    command
        .arg(format!("/proc/{}/exe", std::process::id()))
        .args(["restore", "--check"])
        .arg(layout.backups())
        .env("TMPDIR", work)
        .kill_on_drop(true);
    tokio::time::timeout(TIMEOUT, supervision::output(command)).await??;
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_drill_follows_a_backup_once_a_month_and_after_a_failure_the_next_night() {
        let now = Timestamp::UNIX_EPOCH + TimeDelta::days(100);
        let ago = |hours| now - TimeDelta::hours(hours);
        for (succeeded_h, failed_h, backup_h, is_due) in [
            (None, None, 1, true),
            (None, None, 9, false),
            (Some(24 * 29), None, 1, false),
            (Some(24 * 30), None, 1, true),
            (Some(24 * 30), Some(1), 1, false),
            (Some(24 * 3), Some(24), 1, true),
        ] {
            let drills = Drills {
                succeeded_at: succeeded_h.map(ago),
                setback: failed_h.map(|_| Setback::Failed(String::new())),
                tried_at: failed_h.or(succeeded_h).map(ago),
            };
            assert_eq!(drills.is_due(ago(backup_h), now), is_due, "{drills:?}");
        }
    }

    #[test]
    fn a_failure_keeps_the_time_of_the_last_success() {
        let root = tempfile::tempdir().unwrap();
        let layout = Layout::under(root.path());
        Drills::record(&layout, None);
        Drills::record(&layout, Some(Setback::Failed("damaged".to_owned())));
        let drills = Drills::read(&layout);
        assert!(
            drills.succeeded_at.is_some() && drills.setback.is_some(),
            "{drills:?}"
        );
    }
}
