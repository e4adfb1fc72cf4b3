//! Compares the kept backups with their checksums, and marks the damaged ones.
//!
//! The marks are files in a backup's directory, so they go with its copies. A backup that is whole
//! again, because it was copied back, loses its mark at the next verification.

use std::{
    fs::{self, OpenOptions},
    io::{self, ErrorKind, Write as _},
    os::unix::fs::{MetadataExt as _, OpenOptionsExt as _, fchown},
    path::{Path, PathBuf},
    time::Duration,
};

use hexcab_types::Timestamp;

use super::manifest::{self, Manifest};

/// Says what is damaged. The health check of Docker Compose looks for it, too.
const DAMAGE: &str = "damage.txt";
/// Its time of modification is that of the last successful verification.
const VERIFIED: &str = "verified";
/// Less than a day, so that each nightly backup reads all others, and an hourly one only a few.
const VERIFIED_FOR: Duration = Duration::from_secs(20 * 3_600);

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Depth {
    /// Only the marks and the sizes of the files. It writes nothing.
    Sizes,
    /// Reads the backups that were changed or not verified lately.
    Due,
    All,
}

#[derive(Debug)]
pub struct Damaged {
    pub backup: PathBuf,
    pub cause: String,
}

impl std::fmt::Display for Damaged {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{} is damaged: {}", self.backup.display(), self.cause)
    }
}

/// [`find_damaged`] on a thread of its own, because reading all backups takes long.
///
/// # Errors
/// Fails only if that thread panics.
pub async fn verify(folder: &Path, depth: Depth) -> anyhow::Result<Vec<Damaged>> {
    let folder = folder.to_owned();
    Ok(tokio::task::spawn_blocking(move || find_damaged(&folder, depth)).await?)
}

/// The newest backup in a folder that is not known to be damaged, with its time.
pub fn newest_whole(folder: &Path) -> Option<(Timestamp, PathBuf)> {
    let backups = manifest::list(folder).unwrap_or_default();
    backups
        .into_iter()
        .rfind(|(_, backup)| damage(backup, Depth::Sizes).is_none())
}

/// The damaged backups in a folder, the oldest first.
pub fn find_damaged(folder: &Path, depth: Depth) -> Vec<Damaged> {
    let backups = manifest::list(folder).unwrap_or_default();
    backups
        .into_iter()
        .filter_map(|(_, backup)| {
            let cause = damage(&backup, depth)?;
            // Another command can have deleted it meanwhile.
            backup.exists().then_some(Damaged { backup, cause })
        })
        .collect()
}

/// What is wrong with a backup. That of another user, who shares the directory, is not judged.
pub fn damage(backup: &Path, depth: Depth) -> Option<String> {
    let is_read = match depth {
        Depth::Sizes => false,
        Depth::Due => is_due(backup),
        Depth::All => true,
    };
    let marked = fs::read_to_string(backup.join(DAMAGE)).ok();
    let checked = Manifest::read(backup).and_then(|manifest| {
        if is_read {
            manifest.check_sums(backup)
        } else {
            manifest.check_sizes(backup)
        }
    });
    let cause = match checked {
        Err(error) if is_denied(&error) => return marked,
        Err(error) => Some(format!("{error:#}")),
        Ok(()) if is_read => None,
        Ok(()) => return marked,
    };
    if depth != Depth::Sizes {
        // The damage is reported even if the disk is read-only or full.
        let _unmarked = mark(backup, cause.as_deref());
    }
    cause
}

fn is_denied(error: &anyhow::Error) -> bool {
    error
        .chain()
        .filter_map(|cause| cause.downcast_ref::<io::Error>())
        .any(|cause| cause.kind() == ErrorKind::PermissionDenied)
}

fn is_due(backup: &Path) -> bool {
    let modified = |name: &str| backup.join(name).metadata().and_then(|it| it.modified());
    let Ok(verified_at) = modified(VERIFIED) else {
        return true;
    };
    let is_recent = verified_at.elapsed().is_ok_and(|age| age < VERIFIED_FOR);
    let is_unchanged = |name: &String| modified(name).is_ok_and(|at| at < verified_at);
    !(is_recent && Manifest::read(backup).is_ok_and(|it| it.files.keys().all(is_unchanged)))
}

fn mark(backup: &Path, damage: Option<&str>) -> io::Result<()> {
    for name in [DAMAGE, VERIFIED] {
        let _absent = fs::remove_file(backup.join(name));
    }
    let mut file = OpenOptions::new()
        .write(true)
        .create_new(true)
        .mode(0o600)
        .open(backup.join(if damage.is_some() { DAMAGE } else { VERIFIED }))?;
    // A check with `sudo` must leave no file that the owner of the backups cannot use.
    let owner = backup.metadata()?;
    let _not_root = fchown(&file, Some(owner.uid()), Some(owner.gid()));
    file.write_all(damage.unwrap_or_default().as_bytes())
}

#[cfg(test)]
mod tests {
    use super::{super::take, *};

    #[test]
    fn a_flipped_bit_is_marked_until_the_backup_is_whole_again() {
        let folder = tempfile::tempdir().unwrap();
        let backup = folder.path().join(manifest::name(Timestamp::UNIX_EPOCH));
        let dump = backup.join("trip.dump");
        fs::create_dir(&backup).unwrap();
        fs::write(&dump, "rows").unwrap();
        take::seal(&mut Manifest::new(Timestamp::UNIX_EPOCH), &backup).unwrap();
        let count = |depth| find_damaged(folder.path(), depth).len();
        let set_age = |file: &Path, age| {
            let file = fs::File::open(file).unwrap();
            file.set_modified(
                std::time::SystemTime::from(hexcab_chassis::Clock::system().now()) - age,
            )
            .unwrap();
        };
        assert_eq!(count(Depth::Due), 0);

        // A disk changes neither the size nor the time of a file.
        fs::write(&dump, "rowz").unwrap();
        set_age(&dump, 2 * VERIFIED_FOR);
        assert_eq!([count(Depth::Sizes), count(Depth::Due)], [0, 0]);
        set_age(&backup.join(VERIFIED), VERIFIED_FOR);
        assert_eq!([count(Depth::Due), count(Depth::Sizes)], [1, 1]);

        fs::write(&dump, "rows").unwrap();
        assert_eq!([count(Depth::Due), count(Depth::Sizes)], [0, 0]);
        for lost in [dump, backup.join(manifest::FILE)] {
            fs::write(lost, "").unwrap();
            assert_eq!(count(Depth::Sizes), 1);
        }
    }
}
