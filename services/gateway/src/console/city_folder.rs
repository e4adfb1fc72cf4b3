//! Writes files in the folder of a city, which all services and all gateway replicas share.

use std::{
    fs::{self, File, Permissions, TryLockError},
    io::{self, Write as _},
    os::unix::fs::PermissionsExt as _,
    path::Path,
};

use http::StatusCode;
use nix::unistd::{AccessFlags, access};
use tempfile::NamedTempFile;

use crate::api::problem::Problem;

/// The mode of a new file. Other services can run as other users.
pub(super) const READABLE: u32 = 0o644;

/// Excludes other replicas until it is dropped, or until the process ends.
#[derive(Debug)]
pub struct FileLock(File);

impl FileLock {
    /// Waits for the lock.
    pub(super) fn take(path: &Path) -> io::Result<Self> {
        let lock = Self::open(path)?;
        lock.0.lock()?;
        Ok(lock)
    }

    /// `None` if somebody else has the lock.
    pub(super) fn try_take(path: &Path) -> io::Result<Option<Self>> {
        let lock = Self::open(path)?;
        match lock.0.try_lock() {
            Ok(()) => Ok(Some(lock)),
            Err(TryLockError::WouldBlock) => Ok(None),
            Err(TryLockError::Error(error)) => Err(error),
        }
    }

    fn open(path: &Path) -> io::Result<Self> {
        fs::create_dir_all(folder_of(path))?;
        File::options()
            .create(true)
            .append(true)
            .open(path)
            .map(Self)
    }
}

impl Drop for FileLock {
    fn drop(&mut self) {
        // Closing is not enough: a child process that is just being started shares the open file.
        let _ = self.0.unlock();
    }
}

/// Runs work that uses the folder of a city.
///
/// # Errors
/// 409 CITY_FOLDER_READ_ONLY, or 500 INTERNAL for another failure of the disk.
pub async fn with_folder<T: Send + 'static>(
    work: impl FnOnce() -> io::Result<T> + Send + 'static,
) -> Result<T, Problem> {
    let done = tokio::task::spawn_blocking(work).await;
    done.unwrap_or_else(|panic| Err(panic.into()))
        .map_err(|error| {
            if [
                io::ErrorKind::PermissionDenied,
                io::ErrorKind::ReadOnlyFilesystem,
            ]
            .contains(&error.kind())
            {
                return read_only();
            }
            tracing::error!(%error, "cannot read or write the directory of a city");
            Problem::internal()
        })
}

pub fn read_only() -> Problem {
    let detail = "the gateway cannot write the city's directory; give its user write access";
    Problem::new(StatusCode::CONFLICT, "CITY_FOLDER_READ_ONLY", detail)
}

/// Whether this process may create a file, and the folders above it.
pub(super) fn can_create(file: &Path) -> bool {
    let folder = file.ancestors().skip(1).find(|folder| folder.is_dir());
    folder.is_some_and(|folder| access(folder, AccessFlags::W_OK).is_ok())
}

/// Replaces a file in one step.
pub(super) fn replace(path: &Path, bytes: &[u8]) -> io::Result<()> {
    fs::create_dir_all(folder_of(path))?;
    rename(
        written_beside(path, bytes, Permissions::from_mode(READABLE))?,
        path,
    )
}

/// A complete file in the folder of `path`, under another name.
pub(super) fn written_beside(
    path: &Path,
    bytes: &[u8],
    mode: Permissions,
) -> io::Result<NamedTempFile> {
    // Backups leave out names that begin with two dots.
    let mut file = tempfile::Builder::new()
        .prefix("..new-")
        .tempfile_in(folder_of(path))?;
    file.write_all(bytes)?;
    file.as_file().set_permissions(mode)?;
    file.as_file().sync_all()?;
    Ok(file)
}

/// Readers see the old file or the new one, also after a power failure.
pub(super) fn rename(file: NamedTempFile, path: &Path) -> io::Result<()> {
    file.persist(path)?;
    File::open(folder_of(path))?.sync_all()
}

fn folder_of(path: &Path) -> &Path {
    path.parent().unwrap_or(Path::new("."))
}
