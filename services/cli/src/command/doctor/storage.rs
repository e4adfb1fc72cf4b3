//! Checks where a fleet's server keeps its data: folders, disks, PostgreSQL's programs and backups.

use std::{
    fs,
    os::unix::fs::MetadataExt as _,
    path::{Path, PathBuf},
};

use chrono::TimeDelta;
use hexcab_chassis::Clock;
use hexcab_pg::embedded::Binaries;
use hexcab_stack::{disk::free_bytes, fleet::options_file::OPTIONS_FILE};
use hexcab_types::Timestamp;

use super::{finding::Finding, machine::gib};
use crate::{
    backup::{
        age, failure,
        fleet_server::REPLACED,
        integrity::{self, Depth},
        take::next_backup_bytes,
    },
    server::{
        Account, BACKUP_SERVICE, BACKUP_TIMER, Layout, SERVICE, USER, postgres::data_version,
    },
    supervision::{documentation, unit_property},
};

/// With less free space, Postgres can soon be unable to write.
const DISK_FAULT_BYTES: u64 = 1 << 30;
const DISK_NOTE_BYTES: u64 = 5 << 30;
/// The same limit as that of the alert backup-too-old.
const BACKUP_AGE_MAX: TimeDelta = TimeDelta::hours(26);

pub fn check(layout: &Layout) -> Vec<Finding> {
    let mut findings = vec![match Account::find() {
        Ok(Some(account)) => folders(layout, account.uid),
        Ok(None) => Finding::fault(
            "directories",
            format!("there is no user {USER}; `sudo hexcab setup` creates it"),
        ),
        Err(error) => Finding::fault("directories", format!("{error:#}")),
    }];
    findings.extend(replaced_data(layout));
    findings.extend([check_disk(&layout.data()), check_backup_disk(layout)]);
    let installed: Vec<u32> = Binaries::installed()
        .iter()
        .filter_map(|binaries| binaries.major.parse().ok())
        .collect();
    findings.push(postgres(data_version(layout), &installed));
    findings
}

fn folders(layout: &Layout, uid: u32) -> Finding {
    const SUBJECT: &str = "directories";
    let mut problems = Vec::new();
    for (folder, contents) in [
        (layout.home(), vec![layout.data(), layout.town()]),
        (layout.backups(), Vec::new()),
    ] {
        let shown = folder.display();
        if !folder.is_dir() {
            problems.push(format!(
                "{shown} is missing; mount its disk, or create it with `sudo hexcab setup`"
            ));
            continue;
        }
        let foreign = if is_foreign(&folder, uid) {
            Some(folder.clone())
        } else if contents.is_empty() {
            find_foreign(&folder, uid)
        } else {
            contents.iter().find_map(|part| find_foreign(part, uid))
        };
        problems.extend(foreign.map(|path| {
            format!(
                "{} does not belong to {USER}: sudo chown -R {USER}: {shown}/",
                path.display()
            )
        }));
    }
    // Postgres refuses a data folder that everybody can read, and the others contain secrets.
    for (path, forbidden, mode) in [
        (layout.home(), 0o007, "750"),
        (layout.backups(), 0o007, "750"),
        (layout.data().join("postgres/data"), 0o027, "700"),
        (layout.data().join(OPTIONS_FILE), 0o077, "600"),
    ] {
        let is_wrong = |found: u32| found & forbidden != 0 || found & 0o600 != 0o600;
        if path.metadata().is_ok_and(|file| is_wrong(file.mode())) {
            let path = path.display();
            problems.push(format!(
                "{path} has the wrong mode: sudo chmod {mode} {path}"
            ));
        }
    }
    if problems.is_empty() {
        Finding::good(SUBJECT, format!("they are private, and belong to {USER}"))
    } else {
        Finding::fault(SUBJECT, problems.join("\n"))
    }
}

fn is_foreign(path: &Path, uid: u32) -> bool {
    path.metadata().is_ok_and(|file| file.uid() != uid)
}

/// The first file or folder at or below this path that belongs to another user.
fn find_foreign(path: &Path, uid: u32) -> Option<PathBuf> {
    if is_foreign(path, uid) {
        return Some(path.to_owned());
    }
    fs::read_dir(path)
        .ok()?
        .flatten()
        // A folder that is a disk of its own has this entry of root.
        .filter(|entry| entry.file_name() != "lost+found")
        .map(|entry| entry.path())
        .filter(|path| !path.is_symlink())
        .find_map(|path| find_foreign(&path, uid))
}

fn replaced_data(layout: &Layout) -> Vec<Finding> {
    let entries = fs::read_dir(layout.home()).into_iter().flatten().flatten();
    entries
        .filter(|entry| entry.file_name().to_string_lossy().starts_with(REPLACED))
        .map(|entry| {
            let message = format!(
                "{} has personal data from before a restore; delete it when you no longer need it",
                entry.path().display()
            );
            Finding::note("directories", message)
        })
        .collect()
}

pub fn check_disk(dir: &Path) -> Finding {
    check_room(dir, 0)
}

/// A backup is written before an old one is deleted, and that of a large fleet has several GiB.
pub fn check_backup_disk(layout: &Layout) -> Finding {
    let folder = layout.backups();
    check_room(&folder, next_backup_bytes(&folder))
}

fn check_room(dir: &Path, backup_bytes: u64) -> Finding {
    match free_bytes(dir) {
        Ok(free) => disk(dir, free, backup_bytes),
        Err(error) => Finding::note("disk", format!("{error:#}")),
    }
}

fn disk(dir: &Path, free_bytes: u64, backup_bytes: u64) -> Finding {
    const SUBJECT: &str = "disk";
    let free = format!("{:.1} GiB free in {}", gib(free_bytes), dir.display());
    let remedy = "enlarge the disk, or move old backups to another one";
    if free_bytes < DISK_FAULT_BYTES {
        Finding::fault(SUBJECT, format!("{free}; {remedy}"))
    } else if (DISK_NOTE_BYTES..DISK_NOTE_BYTES + backup_bytes).contains(&free_bytes) {
        let needed = format!("the next backup needs {:.1} GiB", gib(backup_bytes));
        Finding::note(SUBJECT, format!("{free}, and {needed}; {remedy}"))
    } else if free_bytes < DISK_NOTE_BYTES {
        Finding::note(SUBJECT, format!("{free}; soon {remedy}"))
    } else {
        Finding::good(SUBJECT, free)
    }
}

/// Compares the major version of the data, if there is any, with the installed ones.
fn postgres(of_data: Option<u32>, installed: &[u32]) -> Finding {
    const SUBJECT: &str = "postgres";
    let steps = format!("{}#postgresql", documentation("operate/upgrades.md"));
    match (of_data, installed.iter().max()) {
        (None, None) => Finding::fault(SUBJECT, "not installed: sudo apt install postgresql"),
        (None, Some(newest)) => Finding::good(SUBJECT, format!("version {newest}")),
        (Some(major), _) if !installed.contains(&major) => Finding::fault(
            SUBJECT,
            format!(
                "the data needs version {major}, which is not installed. Do not delete the data: \
                 sudo apt install postgresql-{major}\nIf your system no longer has it: {steps}"
            ),
        ),
        (Some(major), Some(&newest)) if newest > major => Finding::note(
            SUBJECT,
            format!(
                "the data uses version {major}. Keep it installed until you have moved the data \
                 to {newest}: {steps}"
            ),
        ),
        (Some(major), _) => Finding::good(SUBJECT, format!("version {major}")),
    }
}

pub fn check_backups(layout: &Layout) -> Vec<Finding> {
    let now = Clock::system().now();
    let set_up_at = layout
        .unit(SERVICE)
        .metadata()
        .and_then(|unit| unit.modified())
        .map_or(now, Timestamp::from);
    let newest = integrity::newest_whole(&layout.backups()).map(|(time, _)| time);
    let failed = failure::read(layout).map(|cause| {
        let message = format!(
            "the last one has failed: {cause}\nCorrect that, and retry: sudo hexcab backup"
        );
        Finding::fault("backup", message)
    });
    let last = failed.or_else(|| unwritable_backups(layout));
    vec![
        last.unwrap_or_else(|| newest_backup(newest, set_up_at, now)),
        timer(layout),
        kept_backups(layout),
    ]
}

/// The nightly backup reads them, and marks the damaged ones.
fn kept_backups(layout: &Layout) -> Finding {
    const SUBJECT: &str = "kept backups";
    let damaged = integrity::find_damaged(&layout.backups(), Depth::Sizes);
    if damaged.is_empty() {
        return Finding::good(SUBJECT, "none is damaged");
    }
    let mut lines: Vec<String> = damaged.iter().map(ToString::to_string).collect();
    lines.push(format!(
        "Check the disk. Then replace them with your copy or delete them: {}",
        documentation("runbooks/backup-damaged.md")
    ));
    Finding::fault(SUBJECT, lines.join("\n"))
}

/// Looks at owner and mode, because the unit of the city may not write there.
fn unwritable_backups(layout: &Layout) -> Option<Finding> {
    let uid = layout.home().metadata().ok()?.uid();
    let folder = layout.backups();
    let is_writable = folder
        .metadata()
        .is_ok_and(|it| it.uid() == uid && it.mode() & 0o700 == 0o700);
    let shown = folder.display();
    let message = format!(
        "{USER} cannot write to {shown}, so the next one will fail. Mount its disk if it has one, \
         and run: sudo install -d -o {USER} -g {USER} -m 750 {shown}"
    );
    (!is_writable).then(|| Finding::fault("backup", message))
}

fn newest_backup(newest: Option<Timestamp>, set_up_at: Timestamp, now: Timestamp) -> Finding {
    const SUBJECT: &str = "backup";
    const REMEDY: &str = "make one, and see whether it fails: sudo hexcab backup";
    let Some(newest) = newest else {
        return if now - set_up_at > BACKUP_AGE_MAX {
            Finding::fault(SUBJECT, format!("there is none; {REMEDY}"))
        } else {
            Finding::note(SUBJECT, "none yet; `sudo hexcab backup` makes one at once")
        };
    };
    let old = format!(
        "the newest one is {} old",
        age((now - newest).num_seconds())
    );
    if newest - now > BACKUP_AGE_MAX {
        let message =
            format!("the newest one is of {newest}, in the future; check the clock: date");
        Finding::fault(SUBJECT, message)
    } else if now - newest > BACKUP_AGE_MAX {
        Finding::fault(SUBJECT, format!("{old}; {REMEDY}"))
    } else {
        Finding::good(SUBJECT, old)
    }
}

fn timer(layout: &Layout) -> Finding {
    const SUBJECT: &str = "nightly backup";
    if !layout.has_systemd() {
        return Finding::note(
            SUBJECT,
            "systemd does not run; let cron run `hexcab backup` as root every night",
        );
    }
    if unit_property(BACKUP_TIMER, "ActiveState") != "active"
        || unit_property(BACKUP_TIMER, "UnitFileState") != "enabled"
    {
        let message = format!("it is switched off: sudo systemctl enable --now {BACKUP_TIMER}");
        return Finding::fault(SUBJECT, message);
    }
    // A backup that has recorded its failure is reported with the cause.
    if unit_property(BACKUP_SERVICE, "ActiveState") == "failed" && failure::read(layout).is_none() {
        let message = format!(
            "the last one has failed. `sudo journalctl -e -u {BACKUP_SERVICE}` says why, and \
             `sudo systemctl start {BACKUP_SERVICE}` tries again"
        );
        return Finding::fault(SUBJECT, message);
    }
    let next = unit_property(BACKUP_TIMER, "NextElapseUSecRealtime");
    Finding::good(SUBJECT, format!("the next one begins {next}"))
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::PermissionsExt as _;

    use super::{
        super::finding::Severity::{Fault, Good, Note},
        *,
    };

    #[test]
    fn a_wrong_owner_or_mode_is_named_with_its_command() {
        let root = tempfile::tempdir().unwrap();
        let layout = Layout::under(root.path());
        let uid = root.path().metadata().unwrap().uid();
        let set_mode = |path: PathBuf, mode| {
            fs::create_dir_all(&path).unwrap();
            fs::set_permissions(path, fs::Permissions::from_mode(mode)).unwrap();
        };
        assert!(folders(&layout, uid).message.contains("is missing"));
        set_mode(layout.home(), 0o750);
        set_mode(layout.backups(), 0o750);
        assert_eq!(folders(&layout, uid).severity, Good);
        assert!(folders(&layout, uid + 1).message.contains("sudo chown -R"));
        set_mode(layout.data().join("postgres/data"), 0o755);
        assert!(folders(&layout, uid).message.contains("sudo chmod 700"));
    }

    #[test]
    fn a_backup_is_a_fault_when_it_cannot_be_written_and_until_one_succeeds() {
        let root = tempfile::tempdir().unwrap();
        let layout = Layout::under(root.path());
        let backup = || check_backups(&layout).remove(0);
        fs::create_dir_all(layout.data()).unwrap();
        fs::create_dir_all(layout.backups()).unwrap();
        assert_eq!(backup().severity, Note);
        fs::set_permissions(layout.backups(), fs::Permissions::from_mode(0o550)).unwrap();
        assert!(backup().message.contains("cannot write to"));
        fs::set_permissions(layout.backups(), fs::Permissions::from_mode(0o750)).unwrap();

        failure::record(&layout, Some(&anyhow::anyhow!("no space left")));
        assert!(backup().message.contains("has failed: no space left"));
        failure::record(&layout, None);
        assert_eq!(backup().severity, Note);
    }

    #[test]
    fn a_damaged_backup_is_a_fault_and_not_the_newest_one() {
        let root = tempfile::tempdir().unwrap();
        let layout = Layout::under(root.path());
        let name = crate::backup::manifest::name(Clock::system().now());
        fs::create_dir_all(layout.data()).unwrap();
        fs::create_dir_all(layout.backups().join(&name)).unwrap();
        let findings = check_backups(&layout);
        assert!(findings[0].message.contains("none yet"), "{}", findings[0]);
        assert_eq!(findings[2].severity, Fault);
        assert!(findings[2].message.contains(&name), "{}", findings[2]);
    }

    #[test]
    fn the_version_of_the_data_must_be_installed() {
        for (of_data, installed, expected) in [
            (None, vec![], Fault),
            (None, vec![17], Good),
            (Some(15), vec![15], Good),
            (Some(15), vec![17, 15], Note),
            (Some(15), vec![17], Fault),
            (Some(15), vec![], Fault),
        ] {
            let finding = postgres(of_data, &installed);
            assert_eq!(finding.severity, expected, "{finding}");
        }
    }

    #[test]
    fn a_missing_backup_is_a_fault_only_after_the_first_night() {
        let now = Timestamp::UNIX_EPOCH + TimeDelta::days(100);
        let ago = |hours| now - TimeDelta::hours(hours);
        for (newest_h, set_up_h, expected) in [
            (None, 2, Note),
            (None, 27, Fault),
            (Some(25), 99, Good),
            (Some(27), 99, Fault),
            (Some(-27), 99, Fault),
        ] {
            let finding = newest_backup(newest_h.map(ago), ago(set_up_h), now);
            assert_eq!(finding.severity, expected, "{finding}");
        }
    }

    #[test]
    fn a_disk_gets_a_note_before_it_is_a_fault() {
        let severities = [DISK_FAULT_BYTES - 1, DISK_FAULT_BYTES, DISK_NOTE_BYTES]
            .map(|free| disk(Path::new("/"), free, 0).severity);
        assert_eq!(severities, [Fault, Note, Good]);
    }

    #[test]
    fn the_disk_of_the_backups_needs_room_for_the_next_one() {
        let severities =
            [14, 15].map(|free_gib| disk(Path::new("/"), free_gib << 30, 10 << 30).severity);
        assert_eq!(severities, [Note, Good]);
    }
}
