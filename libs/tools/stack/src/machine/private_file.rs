//! Writes files that only their owner can read.
//!
//! Invariant: after a power cut a file has either its old or its new content.

use std::{
    fs::File,
    io::{self, Write as _},
    os::unix::fs::{MetadataExt as _, fchown},
    path::Path,
};

use anyhow::Context as _;
use nix::unistd::Uid;

/// Creates or replaces a file with mode 0600. A file that root writes belongs to the owner of its
/// folder, so that a city of that user can read it.
///
/// # Errors
/// Fails when the folder cannot be written.
pub fn write(path: &Path, content: &str) -> anyhow::Result<()> {
    replace(path, content).with_context(|| format!("cannot write {}", path.display()))
}

fn replace(path: &Path, content: &str) -> io::Result<()> {
    let parent = path.parent().filter(|dir| !dir.as_os_str().is_empty());
    let dir = parent.unwrap_or(Path::new("."));
    let mut new = tempfile::Builder::new().prefix(".new-").tempfile_in(dir)?;
    new.write_all(content.as_bytes())?;
    let folder = dir.metadata()?;
    if Uid::effective().is_root() && folder.uid() != 0 {
        fchown(new.as_file(), Some(folder.uid()), Some(folder.gid()))?;
    }
    new.as_file().sync_all()?;
    new.persist(path)?;
    File::open(dir)?.sync_all()
}
