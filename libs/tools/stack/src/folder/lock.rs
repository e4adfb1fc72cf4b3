//! The lock that `hexcab up` holds on its folder. The kernel releases it when the process ends, so
//! it is also right after `kill -9` and after a power cut.

use std::{
    fs::{File, TryLockError},
    io,
    os::unix::fs::OpenOptionsExt as _,
    path::Path,
    time::Duration,
};

const LOCK_FILE: &str = "lock";
/// [`is_in_use`] holds the lock for a moment, and so does a killed process until it has ended.
const ATTEMPTS: u32 = 40;
const ATTEMPT_DELAY: Duration = Duration::from_millis(25);

/// Whether a city is starting, running or stopping in this folder.
pub fn is_in_use(dir: &Path) -> bool {
    File::open(dir.join(LOCK_FILE))
        .is_ok_and(|file| matches!(file.try_lock_shared(), Err(TryLockError::WouldBlock)))
}

/// Keeps cities from starting in the folder until the file is closed, while [`is_in_use`] stays
/// false. Returns none if a city has the lock.
pub(super) fn keep_unused(dir: &Path) -> io::Result<Option<File>> {
    let file = File::options()
        .read(true)
        .append(true)
        .create(true)
        .mode(0o600)
        .open(dir.join(LOCK_FILE))?;
    retry(file, File::try_lock_shared)
}

/// Locks the folder of [`keep_unused`] until the file is closed. Returns none if another city was
/// faster.
pub(super) fn acquire(unused: File) -> io::Result<Option<File>> {
    unused.unlock()?;
    retry(unused, File::try_lock)
}

fn retry(file: File, lock: fn(&File) -> Result<(), TryLockError>) -> io::Result<Option<File>> {
    for _ in 0..ATTEMPTS {
        match lock(&file) {
            Ok(()) => return Ok(Some(file)),
            Err(TryLockError::WouldBlock) => std::thread::sleep(ATTEMPT_DELAY),
            Err(TryLockError::Error(error)) => return Err(error),
        }
    }
    Ok(None)
}
