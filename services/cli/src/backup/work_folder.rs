//! A temporary directory for a copy of the databases. If its process is killed, the next one that
//! is created beside it deletes it, so that retries cannot fill the disk.

use std::{
    fs::{self, File, TryLockError},
    io,
    path::{Path, PathBuf},
    time::Duration,
};

use tempfile::TempDir;

/// Without a lock to go by, a directory of this age was left by a process that was killed.
const ABANDONED_AFTER: Duration = Duration::from_secs(24 * 3_600);

#[derive(Debug)]
pub(crate) struct WorkFolder {
    dir: TempDir,
    /// The kernel releases its lock when the process ends.
    _locked: File,
}

impl WorkFolder {
    pub(crate) fn create(parent: &Path, prefix: &str) -> io::Result<Self> {
        for entry in fs::read_dir(parent).into_iter().flatten().flatten() {
            let is_sibling = entry
                .file_name()
                .as_encoded_bytes()
                .starts_with(prefix.as_bytes())
                && entry.file_type().is_ok_and(|kind| kind.is_dir());
            if is_sibling && is_abandoned(&entry.path()).unwrap_or(false) {
                // That of another user cannot be deleted, which is no reason to fail.
                let _kept = fs::remove_dir_all(entry.path());
            }
        }
        let dir = TempDir::with_prefix_in(prefix, parent)?;
        let locked = File::open(dir.path())?;
        // A network volume may have no locks for directories.
        let _unsupported = locked.lock();
        Ok(Self {
            dir,
            _locked: locked,
        })
    }

    pub(crate) fn path(&self) -> &Path {
        self.dir.path()
    }

    /// Lets `rename` move the directory to its lasting place.
    pub(crate) fn keep(
        self,
        rename: impl FnOnce(&Path) -> anyhow::Result<PathBuf>,
    ) -> anyhow::Result<PathBuf> {
        let kept = rename(self.dir.path())?;
        let _moved = self.dir.keep();
        Ok(kept)
    }
}

fn is_abandoned(path: &Path) -> io::Result<bool> {
    let dir = File::open(path)?;
    let is_old = dir.metadata()?.modified()?.elapsed().unwrap_or_default() > ABANDONED_AFTER;
    Ok(match dir.try_lock() {
        // An empty one can be so new that it has no lock yet.
        Ok(()) => is_old || fs::read_dir(path)?.next().is_some(),
        Err(TryLockError::WouldBlock) => false,
        Err(TryLockError::Error(_)) => is_old,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_directory_of_a_process_that_has_ended_is_deleted() {
        let parent = tempfile::tempdir().unwrap();
        let running = WorkFolder::create(parent.path(), ".work-").unwrap();
        let [killed, other] = [".work-killed", "other"].map(|name| parent.path().join(name));
        for dir in [running.path(), &killed, &other] {
            fs::create_dir_all(dir.join("copy")).unwrap();
        }
        WorkFolder::create(parent.path(), ".work-").unwrap();
        assert!(running.path().exists() && other.exists() && !killed.exists());
    }
}
