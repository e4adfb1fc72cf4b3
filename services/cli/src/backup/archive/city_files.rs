//! Copies the keys, the town and the options into the archive whenever one of them has changed.

use std::{
    fs,
    os::unix::fs::MetadataExt as _,
    path::{Path, PathBuf},
};

use anyhow::Context as _;
use hexcab_types::Timestamp;

use super::Damage;
use crate::backup::{
    manifest::{self, Manifest},
    named_files,
    take::{self, Sources},
};

/// `manifest` has the present time, and no files yet.
///
/// # Errors
/// Fails when a file cannot be copied.
pub fn copy_if_changed(
    sources: &Sources,
    mut manifest: Manifest,
    archive: &Path,
) -> anyhow::Result<()> {
    let previous = manifest::list(archive)?
        .pop()
        .and_then(|(_, folder)| Some((Manifest::read(&folder).ok()?, folder)))
        // A copy from before a damage is neither relied on nor shared.
        .filter(|(previous, _)| {
            Damage::read(archive).is_none_or(|damage| damage.found_at < previous.time)
        });
    if let Some((previous, _)) = &previous
        && !paths(sources)
            .iter()
            .any(|path| has_changed(path, previous.time))
    {
        return Ok(());
    }
    let unfinished = take::begin(archive)?;
    take::complete(sources, &mut manifest, unfinished.path())?;
    if let Some((previous, folder)) = &previous {
        for (name, sum) in &manifest.files {
            if previous.files.get(name) == Some(sum) {
                share(&folder.join(name), &unfinished.path().join(name))?;
            }
        }
    }
    unfinished
        .keep(|path| take::publish(path, archive, manifest.time))
        .map(drop)
}

/// Deletes the copies that no time from this one on needs.
///
/// # Errors
/// Fails when one cannot be deleted.
pub fn delete_before(archive: &Path, time: Timestamp) -> anyhow::Result<()> {
    let copies = manifest::list(archive)?;
    for (_, copy) in copies
        .iter()
        .rev()
        .filter(|(copied_at, _)| *copied_at <= time)
        .skip(1)
    {
        fs::remove_dir_all(copy).with_context(|| format!("cannot delete {}", copy.display()))?;
    }
    Ok(())
}

fn paths(sources: &Sources) -> Vec<PathBuf> {
    let own = [
        &sources.keys,
        &sources.city,
        &sources.changed_rules,
        &sources.options_file,
    ];
    let city_folder = sources.options_file.as_deref().and_then(Path::parent);
    let named = city_folder.map(named_files::originals).unwrap_or_default();
    own.into_iter().flatten().cloned().chain(named).collect()
}

/// Goes by the inode's time, which `cp -p` and `mv` do not preserve. A deletion changes that of the
/// folder. The kernel's clock for files lags by some milliseconds, so one more second counts.
fn has_changed(path: &Path, since: Timestamp) -> bool {
    let mut entries = fs::read_dir(path).into_iter().flatten().flatten();
    path.metadata()
        .is_ok_and(|file| file.ctime() + 1 >= since.timestamp())
        || entries.any(|entry| has_changed(&entry.path(), since))
}

/// Stores an unchanged file, such as the map, only once, where the file system has hard links.
fn share(original: &Path, copy: &Path) -> std::io::Result<()> {
    let link = copy.with_file_name(".link");
    fs::hard_link(original, &link).map_or(Ok(()), |()| fs::rename(link, copy))
}
