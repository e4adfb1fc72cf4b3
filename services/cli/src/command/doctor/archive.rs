//! Checks how much a restore of a fleet's server would lose, and whether one has worked.

use std::{os::unix::fs::MetadataExt as _, path::Path};

use chrono::TimeDelta;
use hexcab_chassis::Clock;
use hexcab_types::Timestamp;

use super::finding::{Finding, Severity};
use crate::{
    backup::{
        age,
        archive::{Archiver, Damage},
        drill::{Drills, Setback},
    },
    server::Layout,
    supervision::documentation,
};

const SUBJECT: &str = "archive";
const LOSS_MAX: TimeDelta = TimeDelta::minutes(5);
const DAMAGE_IS_FAULT_FOR: TimeDelta = TimeDelta::days(1);

pub fn check(layout: &Layout) -> Finding {
    if !layout.archiving().exists() {
        return Finding::note(
            SUBJECT,
            "there is none, so a restore loses up to a day; `sudo hexcab setup` adds it",
        );
    }
    let lag = Archiver::archive(layout).map(|archive| Clock::system().now() - archive.range.until);
    let finding = judge(lag, Archiver::failure(layout));
    match Archiver::archive(layout).and_then(|archive| Damage::read(&archive.folder)) {
        Some(damage) if finding.severity != Severity::Fault => {
            judge_damage(&damage, Clock::system().now())
        }
        Some(_) | None => finding,
    }
}

/// The archive repairs itself within minutes, but the owner must learn of the disk.
fn judge_damage(damage: &Damage, now: Timestamp) -> Finding {
    let severity = if now - damage.found_at < DAMAGE_IS_FAULT_FOR {
        Severity::Fault
    } else {
        Severity::Note
    };
    let message = format!(
        "a part is damaged: {damage}\nhexcab makes a new base backup, and keeps all nightly ones until that part has expired. Check the \
         disk of the backups, and run: sudo hexcab restore /var/backups/hexcab --check"
    );
    Finding::new(severity, SUBJECT, message)
}

pub fn check_restore(layout: &Layout) -> Finding {
    const SUBJECT: &str = "test restore";
    let drills = Drills::read(layout);
    let command = format!("sudo hexcab restore {} --check", layout.backups().display());
    match (drills.setback, drills.succeeded_at) {
        (Some(Setback::Failed(cause)), _) => Finding::fault(
            SUBJECT,
            format!("the last one has failed: {cause}\nCorrect that, and retry: {command}"),
        ),
        (Some(Setback::NoRoom(lack)), _) => Finding::note(
            SUBJECT,
            format!("it was left out, because {lack}; run it on another machine: {command}"),
        ),
        (None, Some(at)) => {
            let ago = age((Clock::system().now() - at).num_seconds());
            Finding::good(SUBJECT, format!("the last one succeeded {ago} ago"))
        }
        (None, None) => Finding::good(SUBJECT, "the first one follows the next backup"),
    }
}

fn judge(lag: Option<TimeDelta>, failure: Option<String>) -> Finding {
    let state = lag.map_or_else(
        || "it is empty".to_owned(),
        |lag| format!("it ends {} ago", age(lag.num_seconds())),
    );
    let is_current = lag.is_some_and(|lag| lag <= LOSS_MAX);
    match (failure, is_current) {
        (None, true) => Finding::good(SUBJECT, state),
        (None, false) => Finding::note(
            SUBJECT,
            format!("{state}; it continues when hexcab runs and has made a base backup"),
        ),
        (Some(cause), true) => Finding::note(SUBJECT, format!("{state}, but {cause}")),
        (Some(cause), false) => Finding::fault(
            SUBJECT,
            format!("{state}: {cause}\nCheck the disk of the backups; hexcab retries every minute"),
        ),
    }
}

pub fn check_disk(layout: &Layout) -> Option<Finding> {
    let message = format!(
        "it is on the disk of the data, so it needs a copy elsewhere: {}#6-copy-the-backups-elsewhere",
        documentation("operate/server.md")
    );
    (layout.archiving().exists() && device(&layout.data())? == device(&layout.backups())?)
        .then(|| Finding::note(SUBJECT, message))
}

fn device(path: &Path) -> Option<u64> {
    Some(path.metadata().ok()?.dev())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_owner_is_told_when_archiving_has_failed_for_five_minutes() {
        for (minutes, failure, is_fault) in [
            (Some(1), None, false),
            (Some(2), Some("no room"), false),
            (Some(6), Some("no room"), true),
            (None, Some("no room"), true),
            (None, None, false),
        ] {
            let finding = judge(minutes.map(TimeDelta::minutes), failure.map(str::to_owned));
            assert_eq!(finding.severity == Severity::Fault, is_fault, "{finding}");
        }
    }
}
