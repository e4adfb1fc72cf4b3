//! Decides which backups are deleted.

use std::collections::BTreeSet;

use chrono::{TimeDelta, Utc};
use hexcab_types::Timestamp;

/// The default of `--keep-days`.
pub(crate) const KEEP_DAYS: u32 = 14;
/// For this time, every backup stays. Of each earlier day, the newest one stays.
pub(crate) const ALL_KEPT_FOR: TimeDelta = TimeDelta::hours(24);
/// A fault of a new version can show only at the end of a month.
const KEPT_AFTER_UPGRADE: TimeDelta = TimeDelta::days(30);

/// Whether a backup from before an upgrade stays, whatever [`expired`] would decide.
pub fn is_kept_after_upgrade(backup: Timestamp, now: Timestamp) -> bool {
    now - backup <= KEPT_AFTER_UPGRADE
}

pub fn is_too_old(backup: Timestamp, now: Timestamp, keep_days: u32) -> bool {
    now - backup > TimeDelta::days(keep_days.into())
}

/// Returns the backups that are deleted: those older than `keep_days`, and all but the newest of
/// each day if they are older than [`ALL_KEPT_FOR`]. The newest backup always stays, however old it
/// is.
pub fn expired(backups: &[Timestamp], now: Timestamp, keep_days: u32) -> Vec<Timestamp> {
    let mut newest_first = backups.to_vec();
    newest_first.sort_by_key(|time| std::cmp::Reverse(*time));
    let mut days_kept = BTreeSet::new();
    let mut expired = Vec::new();
    for (position, time) in newest_first.into_iter().enumerate() {
        let age = now - time;
        let is_newest_of_day = days_kept.insert(time.with_timezone(&Utc).date_naive());
        let is_recent = age <= ALL_KEPT_FOR;
        if position > 0 && (is_too_old(time, now, keep_days) || !(is_recent || is_newest_of_day)) {
            expired.push(time);
        }
    }
    expired
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(text: &str) -> Timestamp {
        text.parse().unwrap()
    }

    #[test]
    fn all_backups_of_a_day_and_the_last_one_of_earlier_days_are_kept() {
        let now = at("2026-12-22T12:00:00Z");
        let backups = [
            "2026-12-22T11:00:00Z",
            "2026-12-22T10:00:00Z",
            "2026-12-21T23:00:00Z",
            "2026-12-21T13:00:00Z",
            "2026-12-21T11:00:00Z",
            "2026-12-20T23:00:00Z",
            "2026-12-20T22:00:00Z",
            "2026-12-08T13:00:00Z",
            "2026-12-08T11:00:00Z",
            "2026-12-07T23:00:00Z",
        ]
        .map(at);
        let expected = [
            "2026-12-21T11:00:00Z",
            "2026-12-20T22:00:00Z",
            "2026-12-08T11:00:00Z",
            "2026-12-07T23:00:00Z",
        ]
        .map(at);
        assert_eq!(expired(&backups, now, 14), expected);
    }

    #[test]
    fn the_newest_backup_is_kept_however_old_it_is() {
        let old = ["2020-01-01T00:00:00Z", "2020-01-02T00:00:00Z"].map(at);
        let now = at("2026-12-22T12:00:00Z");
        assert_eq!(expired(&old, now, 14), [old[0]]);
        assert!(expired(&[], now, 14).is_empty());
    }
}
