//! Lets a new clone start with the third-party crates that another clone on this machine has
//! compiled. Cargo checks which of them it can use, by version, features, profile and compiler.

use std::{
    collections::BTreeSet,
    ffi::OsString,
    fs::{self, File},
    path::{Path, PathBuf},
    process::Command,
};

use anyhow::Context as _;

use crate::{
    artifacts::{self, Artifacts},
    cleanup::Folders,
    environment, process, terminal,
    workspace::{Workspace, create_folder, unique_folder},
};

/// The folders of `target/debug` with the files of a crate. Their names contain the crate's hash.
const FOLDERS: [&str; 3] = ["deps", "build", ".fingerprint"];
/// The file that lists the hashes of the stored crates.
const HASHES: &str = "hashes";
/// The file in the target folder with cargo's messages of the last run of clippy.
pub const CHECKED: &str = "checked.json";

/// Copies the stored crates to a target folder in which nothing was built yet.
pub fn restore(workspace: &Workspace, target: &Path) -> anyhow::Result<()> {
    create_folder(target)?;
    let cache = cache(workspace);
    let debug = target.join("debug");
    if debug.exists() {
        return Ok(());
    }
    let _lock = lock(workspace)?;
    // Another task of this clone may have made the copy meanwhile.
    if debug.exists() || !cache.join("debug").is_dir() {
        return Ok(());
    }
    terminal::step(format_args!(
        "reusing compiled third-party crates from {}",
        cache.display()
    ));
    // Cargo must not find half a copy after an interruption.
    let fresh = target.join("debug.new");
    process::remove(&fresh)?;
    process::run(workspace, copy().arg(cache.join("debug")).arg(&fresh))?;
    rename(&fresh, &debug)
}

/// Stores the third-party crates of a build and those that clippy has checked, unless all of them
/// are stored.
pub fn save(workspace: &Workspace, artifacts: &Artifacts) -> anyhow::Result<()> {
    let cache = cache(workspace);
    let checked = fs::read_to_string(workspace.target().join(CHECKED)).unwrap_or_default();
    let checked = Artifacts::parse(&checked);
    let hashes = &artifacts.third_party_hashes() | &checked.third_party_hashes();
    let stored = fs::read_to_string(cache.join(HASHES)).unwrap_or_default();
    if hashes.is_subset(&stored.lines().collect()) {
        return Ok(());
    }
    create_folder(&workspace.cache)?;
    let fresh = unique_folder(&workspace.cache, ".crates")?;
    let mut unfinished = Folders::default();
    unfinished.add(&fresh);
    for folder in FOLDERS {
        let from = workspace.target().join("debug").join(folder);
        let to = fresh.join("debug").join(folder);
        create_folder(&to)?;
        let names = names_with(&hashes, &from)?;
        if !names.is_empty() {
            process::run(workspace, copy().current_dir(from).args(names).arg(to))?;
        }
    }
    let list: String = hashes.iter().flat_map(|hash| [hash, "\n"]).collect();
    fs::write(fresh.join(HASHES), list)?;
    let _lock = lock(workspace)?;
    process::remove(&cache)?;
    rename(&fresh, &cache)
}

/// Waits until no other clone copies or replaces the stored crates.
fn lock(workspace: &Workspace) -> anyhow::Result<File> {
    create_folder(&workspace.cache)?;
    let path = workspace.cache.join("crates.lock");
    File::create(&path)
        .and_then(|file| file.lock().map(|()| file))
        .with_context(|| format!("cannot lock {}", path.display()))
}

fn cache(workspace: &Workspace) -> PathBuf {
    workspace.cache.join("crates")
}

/// Keeps the times of the files, by which cargo decides what to build again.
fn copy() -> Command {
    let mut copy = environment::command("cp");
    copy.arg("-a");
    copy
}

fn names_with(hashes: &BTreeSet<&str>, folder: &Path) -> anyhow::Result<Vec<OsString>> {
    let mut names = Vec::new();
    for entry in fs::read_dir(folder).with_context(|| format!("cannot read {folder:?}"))? {
        let name = entry?.file_name();
        let hash = name.to_str().and_then(artifacts::hash);
        if hash.is_some_and(|hash| hashes.contains(hash)) {
            names.push(name);
        }
    }
    Ok(names)
}

fn rename(from: &Path, to: &Path) -> anyhow::Result<()> {
    fs::rename(from, to).with_context(|| format!("cannot rename {from:?} to {to:?}"))
}

#[cfg(test)]
mod tests {
    use std::thread;

    use serde_json::json;

    use super::*;
    use crate::workspace::temporary;

    const FILES: usize = 100;
    const ROUNDS: usize = 10;

    /// Writes the files of a crate that no other round has, so that `save` replaces the cache.
    fn build(workspace: &Workspace, round: usize) -> Artifacts {
        let name = format!("serde-{round:016x}");
        for folder in FOLDERS {
            let folder = workspace.target().join("debug").join(folder);
            create_folder(&folder).unwrap();
            for file in 0..FILES {
                File::create(folder.join(format!("{name}.{file}"))).unwrap();
            }
        }
        let message = json!({"package_id": "registry+x#serde@1", "filenames": [name]});
        Artifacts::parse(&message.to_string())
    }

    #[test]
    fn a_clone_gets_all_crates_while_another_one_replaces_them() {
        let root = unique_folder(&temporary(), "hexcab-crates").unwrap();
        let mut folders = Folders::default();
        folders.add(&root);
        let workspace = Workspace {
            cache: root.join("cache"),
            root,
            xtask: "true".into(),
        };
        let store = |round| save(&workspace, &build(&workspace, round)).unwrap();
        store(0);

        thread::scope(|scope| {
            let storing = scope.spawn(|| (1..=ROUNDS).for_each(store));
            let target = workspace.root.join("other");
            while !storing.is_finished() {
                restore(&workspace, &target).unwrap();
                for folder in FOLDERS {
                    let files = fs::read_dir(target.join("debug").join(folder)).unwrap();
                    assert_eq!(files.count(), FILES, "{folder}");
                }
                process::remove(&target).unwrap();
            }
        });
    }
}
