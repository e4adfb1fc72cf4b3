//! Copies and checks the files of a backup. All of them are private, because they contain keys and
//! personal data.

use std::{
    collections::BTreeMap,
    fs::{File, Permissions},
    io::{ErrorKind, Read as _},
    os::unix::fs::{DirBuilderExt as _, MetadataExt as _, PermissionsExt as _},
    path::Path,
};

use anyhow::{Context as _, ensure};
use hexcab_stack::terminal;
use nix::unistd::geteuid;
use sha2::{Digest as _, Sha256};

use super::manifest::{FILE, FileSum};

const BUFFER_BYTES: usize = 1 << 20;

/// Creates a folder that only this user can enter.
///
/// # Errors
/// Fails when it exists or cannot be created.
pub fn create_private(folder: &Path) -> anyhow::Result<()> {
    std::fs::DirBuilder::new()
        .mode(0o700)
        .create(folder)
        .with_context(|| format!("cannot create the directory {}", folder.display()))
}

/// Makes sure that only this user can read a file.
///
/// # Errors
/// Fails when the operating system refuses.
pub fn make_private(file: &Path) -> anyhow::Result<()> {
    std::fs::set_permissions(file, Permissions::from_mode(0o600))
        .with_context(|| format!("cannot set the permissions of {}", file.display()))
}

/// The beginning of the names with which Kubernetes stores the content of a mounted secret. The
/// files themselves are links to it, so it must not be copied a second time.
const CONTENT_OF_LINKS: &[u8] = b"..";

/// Copies the files of a folder and of the folders in it into a new folder. Links become files.
///
/// # Errors
/// Fails when the new folder exists, or when a file cannot be copied.
pub fn copy(from: &Path, to: &Path) -> anyhow::Result<()> {
    create_private(to)?;
    copy_into(from, to)
}

/// Copies the files of a folder and of the folders in it into a folder that exists.
///
/// # Errors
/// Fails when a file cannot be copied.
pub fn copy_into(from: &Path, to: &Path) -> anyhow::Result<()> {
    copy_entries(from, to, copy, |_| false)
}

/// Like [`copy`], for a folder of a city, and only warns about what its owner cannot read. The city
/// cannot use that either: it is usually a spare copy that was made with `sudo`.
pub(super) fn copy_readable(from: &Path, to: &Path) -> anyhow::Result<()> {
    create_private(to)?;
    let is_own = from
        .metadata()
        .is_ok_and(|folder| folder.uid() == geteuid().as_raw());
    copy_entries(from, to, copy_readable, |path| {
        let is_left_out = is_own
            && File::open(path).is_err_and(|error| error.kind() == ErrorKind::PermissionDenied);
        if is_left_out {
            terminal::warn(format_args!(
                "the backup lacks {}, which the city's user cannot read; move it elsewhere, or change its owner",
                path.display()
            ));
        }
        is_left_out
    })
}

fn copy_entries(
    from: &Path,
    to: &Path,
    copy_folder: fn(&Path, &Path) -> anyhow::Result<()>,
    leaves_out: impl Fn(&Path) -> bool,
) -> anyhow::Result<()> {
    let entries =
        std::fs::read_dir(from).with_context(|| format!("cannot read {}", from.display()))?;
    for entry in entries {
        let entry = entry.with_context(|| format!("cannot read {}", from.display()))?;
        let name = entry.file_name();
        let path = entry.path();
        if name.as_encoded_bytes().starts_with(CONTENT_OF_LINKS) || leaves_out(&path) {
            continue;
        }
        let copied = to.join(name);
        let result = if path.is_dir() {
            copy_folder(&path, &copied)
        } else {
            copy_file(&path, &copied)
        };
        // A gateway can rename a temporary file of the city's folder meanwhile.
        let is_gone = |error: std::io::Error| error.kind() == ErrorKind::NotFound;
        if !path.symlink_metadata().is_err_and(is_gone) {
            result?;
        }
    }
    Ok(())
}

/// Copies one file.
///
/// # Errors
/// Fails when it cannot be read or written.
pub fn copy_file(from: &Path, to: &Path) -> anyhow::Result<()> {
    std::fs::copy(from, to).with_context(|| format!("cannot copy {}", from.display()))?;
    make_private(to)
}

/// Returns the size and checksum of each file in a backup, by its path. The manifest is left out.
///
/// # Errors
/// Fails when a file cannot be read.
pub fn sums(backup: &Path) -> anyhow::Result<BTreeMap<String, FileSum>> {
    let mut sums = BTreeMap::new();
    add_sums(backup, "", &mut sums)?;
    sums.remove(FILE);
    Ok(sums)
}

fn add_sums(
    folder: &Path,
    prefix: &str,
    sums: &mut BTreeMap<String, FileSum>,
) -> anyhow::Result<()> {
    let entries =
        std::fs::read_dir(folder).with_context(|| format!("cannot read {}", folder.display()))?;
    for entry in entries {
        let path = entry
            .with_context(|| format!("cannot read {}", folder.display()))?
            .path();
        let file_name = path
            .file_name()
            .and_then(|name| name.to_str())
            .with_context(|| format!("{}: the name is not UTF-8", path.display()))?;
        let name = format!("{prefix}{file_name}");
        if path.is_dir() {
            add_sums(&path, &format!("{name}/"), sums)?;
        } else {
            sums.insert(name, sum(&path)?);
        }
    }
    Ok(())
}

pub(super) fn sum(path: &Path) -> anyhow::Result<FileSum> {
    let cannot_read = || format!("cannot read {}", path.display());
    let mut file = File::open(path).with_context(cannot_read)?;
    let mut hash = Sha256::new();
    let mut bytes = 0;
    let mut buffer = vec![0; BUFFER_BYTES];
    loop {
        let read = file.read(&mut buffer).with_context(cannot_read)?;
        let Some(part) = buffer.get(..read).filter(|part| !part.is_empty()) else {
            break;
        };
        hash.update(part);
        bytes += part.len() as u64;
    }
    let sha256 = hex::encode(hash.finalize());
    Ok(FileSum { bytes, sha256 })
}

/// Waits until all files of a folder, and the folder itself, are on the disk.
///
/// # Errors
/// Fails when the disk reports an error.
pub fn sync(folder: &Path) -> anyhow::Result<()> {
    let cannot_write = || format!("cannot write {} to the disk", folder.display());
    for entry in std::fs::read_dir(folder).with_context(cannot_write)? {
        let path = entry.with_context(cannot_write)?.path();
        if path.is_dir() {
            sync(&path)?;
        } else {
            File::open(&path)
                .and_then(|file| file.sync_all())
                .with_context(|| format!("cannot write {} to the disk", path.display()))?;
        }
    }
    File::open(folder)
        .and_then(|folder| folder.sync_all())
        .with_context(cannot_write)
}

/// Creates a folder with its parents, or accepts one that exists and is empty.
///
/// # Errors
/// Fails when the folder contains something.
pub fn create_empty(folder: &Path) -> anyhow::Result<()> {
    std::fs::create_dir_all(folder)
        .with_context(|| format!("cannot create the directory {}", folder.display()))?;
    let mut entries = std::fs::read_dir(folder)
        .with_context(|| format!("cannot read the directory {}", folder.display()))?;
    ensure!(
        entries.next().is_none(),
        "{} is not empty; choose a new directory, so that nothing is overwritten",
        folder.display()
    );
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn copies_are_private_and_have_the_same_checksums() {
        let folder = tempfile::tempdir().unwrap();
        let from = folder.path().join("from");
        let to = folder.path().join("to");
        std::fs::create_dir_all(from.join("profile")).unwrap();
        std::fs::write(from.join("city.toml"), "id = \"sf\"").unwrap();
        std::fs::write(from.join("profile/times"), "1").unwrap();
        copy(&from, &to).unwrap();
        let sums = sums(&to).unwrap();
        assert_eq!(
            sums.keys().collect::<Vec<_>>(),
            ["city.toml", "profile/times"]
        );
        assert_eq!(
            sums["profile/times"].sha256,
            "6b86b273ff34fce19d6b804eff5a3f5747ada4eaa22f1d49c01e52ddb7875b4b"
        );
        let mode = |path: &Path| path.metadata().unwrap().permissions().mode() & 0o777;
        assert_eq!((mode(&to), mode(&to.join("city.toml"))), (0o700, 0o600));
        sync(&to).unwrap();
        create_empty(&to).unwrap_err();
        create_empty(&folder.path().join("new/one")).unwrap();
    }

    #[test]
    fn a_mounted_secret_of_kubernetes_becomes_files() {
        let folder = tempfile::tempdir().unwrap();
        let from = folder.path().join("keys");
        let to = folder.path().join("copy");
        let content = from.join("..2026_12_22_04_15_02.123456789");
        std::fs::create_dir_all(&content).unwrap();
        std::fs::write(content.join("service-token"), "secret").unwrap();
        std::os::unix::fs::symlink(&content, from.join("..data")).unwrap();
        std::os::unix::fs::symlink("..data/service-token", from.join("service-token")).unwrap();
        copy(&from, &to).unwrap();
        assert_eq!(sums(&to).unwrap().len(), 1);
        let copied = to.join("service-token");
        assert!(copied.symlink_metadata().unwrap().is_file());
        assert_eq!(std::fs::read_to_string(copied).unwrap(), "secret");
    }

    #[test]
    fn a_file_that_the_citys_user_cannot_read_is_left_out() {
        const NOBODY: u32 = 65_534;
        let folder = tempfile::tempdir().unwrap();
        let keys = folder.path().join("keys");
        create_private(&keys).unwrap();
        for (name, mode) in [("secret", 0o644), ("secret.old", 0)] {
            std::fs::write(keys.join(name), "1").unwrap();
            std::fs::set_permissions(keys.join(name), Permissions::from_mode(mode)).unwrap();
        }
        let copied = folder.path().join("copy");
        let copying = || {
            // Root reads everything. This user is only that of the thread's access to files.
            if geteuid().is_root() {
                for path in [folder.path(), &keys] {
                    std::fs::set_permissions(path, Permissions::from_mode(0o777)).unwrap();
                }
                nix::unistd::setfsuid(NOBODY.into());
            }
            assert!(copy(&keys, &folder.path().join("strict")).is_err());
            copy_readable(&keys, &copied).unwrap();
        };
        std::thread::scope(|scope| scope.spawn(copying).join().unwrap());
        assert_eq!(
            Vec::from_iter(sums(&copied).unwrap().into_keys()),
            ["secret"]
        );
    }
}
