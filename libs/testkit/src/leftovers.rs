//! Removes the folders of test processes that have ended, because a static value is never dropped.

use std::{fs, path::Path};

/// The names of the folders consist of the prefix, the process id and a suffix.
pub(crate) fn remove(parent: &Path, prefix: &str) {
    let Ok(entries) = fs::read_dir(parent) else {
        return;
    };
    for entry in entries.flatten() {
        let name = entry.file_name();
        let owner = name
            .to_str()
            .and_then(|name| name.strip_prefix(prefix))
            .and_then(|rest| rest.split('-').next()?.parse::<u32>().ok());
        let is_left = owner.is_some_and(|pid| !Path::new(&format!("/proc/{pid}")).exists());
        if is_left && Path::new("/proc/self").exists() {
            let _ = fs::remove_dir_all(entry.path());
        }
    }
}
