//! Checks how much a restore of a fleet's server would lose.

use std::{os::unix::fs::MetadataExt as _, path::Path};

use chrono::TimeDelta;
use hexcab_chassis::Clock;

use super::finding::Finding;
use crate::{
    backup::{age, archive::Archiver},
    server::Layout,
    supervision::documentation,
};

const SUBJECT: &str = "archive";
const LOSS_MAX: TimeDelta = TimeDelta::minutes(5);

pub fn check(layout: &Layout) -> Finding {
    if !layout.archiving().exists() {
        return Finding::note(
            SUBJECT,
            "there is none, so a restore loses up to a day; `sudo hexcab setup` adds it",
        );
    }
    let lag = Archiver::archive(layout).map(|archive| Clock::system().now() - archive.range.until);
    judge(lag, Archiver::failure(layout))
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
    use super::{super::finding::Severity, *};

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
