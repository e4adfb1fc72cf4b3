//! Remembers why the last backup of a fleet's server has failed, so that its owner is told.

use std::{fs, path::PathBuf};

use hexcab_stack::{private_file, terminal};

use crate::server::Layout;

fn path(layout: &Layout) -> PathBuf {
    layout.data().join("backup-failure.txt")
}

/// Records the error of a backup, or that it has succeeded.
pub fn record(layout: &Layout, error: Option<&anyhow::Error>) {
    let path = path(layout);
    let recorded = match error {
        Some(error) => private_file::write(&path, &format!("{error:#}")),
        None if path.exists() => fs::remove_file(&path).map_err(Into::into),
        None => Ok(()),
    };
    if let Err(error) = recorded {
        terminal::warn(format_args!(
            "cannot record the result in {}: {error:#}",
            path.display()
        ));
    }
}

pub fn read(layout: &Layout) -> Option<String> {
    fs::read_to_string(path(layout)).ok()
}
