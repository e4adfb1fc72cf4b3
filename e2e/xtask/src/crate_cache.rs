//! Lets a new clone start with the third-party crates that another clone on this machine has
//! compiled. Cargo checks which of them it can use, by version, features, profile and compiler.

use std::{
    fs::{self, File},
    path::{Path, PathBuf},
    process::Command,
};

use anyhow::Context as _;

use crate::{
    artifacts::Artifacts,
    cleanup::Folders,
    environment, process, terminal,
    workspace::{Workspace, create_folder, unique_folder},
};

/// Cargo keeps all files of a compiled crate in a folder `PACKAGE/HASH` below this one.
const BUILD: &str = "debug/build";
/// The file that lists the folders of the stored crates.
const STORED: &str = "folders";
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
    let folders = &artifacts.third_party_folders() | &checked.third_party_folders();
    let stored = fs::read_to_string(cache.join(STORED)).unwrap_or_default();
    if folders.is_subset(&stored.lines().collect()) {
        return Ok(());
    }
    create_folder(&workspace.cache)?;
    let fresh = unique_folder(&workspace.cache, ".crates")?;
    let mut unfinished = Folders::default();
    unfinished.add(&fresh);
    let from = workspace.target().join(BUILD);
    let to = fresh.join(BUILD);
    create_folder(&to)?;
    // `cargo clean --package` may have removed what clippy has checked.
    let present = folders.iter().filter(|folder| from.join(folder).is_dir());
    process::run(
        workspace,
        copy()
            .current_dir(&from)
            .arg("--parents")
            .args(present)
            .arg(to),
    )?;
    let list: String = folders.iter().flat_map(|folder| [folder, "\n"]).collect();
    fs::write(fresh.join(STORED), list)?;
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

fn rename(from: &Path, to: &Path) -> anyhow::Result<()> {
    fs::rename(from, to).with_context(|| format!("cannot rename {from:?} to {to:?}"))
}

#[cfg(test)]
mod tests {
    use std::thread;

    use serde_json::json;

    use super::*;
    use crate::workspace::temporary;

    const FILES: usize = 300;
    const ROUNDS: usize = 10;

    /// Writes the files of a crate that no other round has, so that `save` replaces the cache.
    fn build(workspace: &Workspace, round: usize) -> Artifacts {
        let out = workspace
            .target()
            .join(BUILD)
            .join(format!("serde/{round:016x}/out"));
        create_folder(&out).unwrap();
        for file in 0..FILES {
            File::create(out.join(file.to_string())).unwrap();
        }
        let message = json!({"package_id": "registry+x#serde@1", "out_dir": out});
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
                let files: Vec<usize> = fs::read_dir(target.join(BUILD).join("serde"))
                    .unwrap()
                    .map(|folder| {
                        fs::read_dir(folder.unwrap().path().join("out"))
                            .unwrap()
                            .count()
                    })
                    .collect();
                assert_eq!(files, [FILES]);
                process::remove(&target).unwrap();
            }
        });
    }
}
