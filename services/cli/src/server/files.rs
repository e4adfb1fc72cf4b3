//! Writes the files of a server so that a power cut leaves the old or the new content.

use std::{
    fs::{self, File, Permissions},
    io::{self, Read},
    os::unix::fs::{MetadataExt as _, PermissionsExt as _, fchown},
    path::{Path, PathBuf},
};

use anyhow::Context as _;

/// The mode of files without secrets.
pub const READABLE: u32 = 0o644;

/// Replaces or creates a file, and the folders above it. A replaced file keeps its owner.
///
/// # Errors
/// Fails when the file cannot be written.
pub fn write_file(path: &Path, text: &str, mode: u32) -> anyhow::Result<()> {
    write_from(path, text.as_bytes(), mode)
}

/// Like [`write_file`], with the content of another file.
///
/// # Errors
/// Fails when one of the files cannot be used.
pub fn copy_file(from: &Path, to: &Path, mode: u32) -> anyhow::Result<()> {
    let file = File::open(from).with_context(|| format!("cannot read {}", from.display()))?;
    write_from(to, file, mode)
}

/// Writes a file that its owner may have edited, unless it has this text. The replaced text stays
/// in `NAME.old`. Returns whether the file has changed.
///
/// # Errors
/// Fails when a file cannot be read or written.
pub fn replace_file(path: &Path, text: &str) -> anyhow::Result<bool> {
    match read_optional(path)? {
        Some(old) if old == text => return Ok(false),
        Some(old) => write_file(&old_copy(path), &old, READABLE)?,
        None => {}
    }
    write_file(path, text, READABLE)?;
    Ok(true)
}

/// The path at which [`replace_file`] keeps the replaced text.
pub fn old_copy(path: &Path) -> PathBuf {
    path.with_added_extension("old")
}

/// Returns the text of a file, if it exists.
///
/// # Errors
/// Fails when it exists but cannot be read.
pub fn read_optional(path: &Path) -> anyhow::Result<Option<String>> {
    match fs::read_to_string(path) {
        Ok(text) => Ok(Some(text)),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(error) => Err(error).with_context(|| format!("cannot read {}", path.display())),
    }
}

/// Whether both files exist and have the same bytes.
pub fn are_equal(one: &Path, other: &Path) -> bool {
    let length = |path: &Path| path.metadata().map(|file| file.len()).ok();
    length(one) == length(other)
        && fs::read(one).is_ok_and(|bytes| fs::read(other).is_ok_and(|others| bytes == others))
}

fn write_from(path: &Path, mut content: impl Read, mode: u32) -> anyhow::Result<()> {
    let mut write = || {
        let folder = path.parent().ok_or(io::ErrorKind::InvalidInput)?;
        fs::create_dir_all(folder)?;
        let mut new = tempfile::NamedTempFile::new_in(folder)?;
        io::copy(&mut content, new.as_file_mut())?;
        if let Ok(old) = path.metadata() {
            fchown(new.as_file(), Some(old.uid()), Some(old.gid()))?;
        }
        new.as_file()
            .set_permissions(Permissions::from_mode(mode))?;
        new.as_file().sync_all()?;
        new.persist(path)?;
        File::open(folder)?.sync_all()
    };
    write().with_context(|| format!("cannot write {}", path.display()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_replaced_text_is_kept_and_the_same_text_changes_nothing() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("new/a.service");
        assert!(replace_file(&path, "one").unwrap());
        assert!(!old_copy(&path).exists());
        assert!(replace_file(&path, "two").unwrap());
        assert!(!replace_file(&path, "two").unwrap());
        assert_eq!(fs::read_to_string(&path).unwrap(), "two");
        assert_eq!(fs::read_to_string(old_copy(&path)).unwrap(), "one");
    }
}
