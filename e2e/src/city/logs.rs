//! Keeps a city's logs after a failure and prints their ends, because its directory is temporary.

use std::{
    fs,
    path::{Path, PathBuf},
    sync::atomic::{AtomicBool, Ordering::Relaxed},
};

const LINES_PER_LOG: usize = 8;
const LINE_CHARS_MAX: usize = 400;

/// Prints the logs when it is dropped, unless the city was stopped in order.
pub(super) struct Logs {
    folder: PathBuf,
    is_stopped: AtomicBool,
}

impl Logs {
    pub(super) fn new(city: &Path) -> Self {
        Self {
            folder: city.join("logs"),
            is_stopped: AtomicBool::new(false),
        }
    }

    pub(super) fn mark_stopped(&self) {
        self.is_stopped.store(true, Relaxed);
    }

    /// Copies a log to `target/test-logs`.
    fn keep(&self, log: &fs::DirEntry) -> Option<PathBuf> {
        let binaries = hexcab_stack::services::binaries().ok()?;
        let city = self.folder.parent()?.file_name()?;
        let folder = binaries.parent()?.join("test-logs").join(city);
        fs::create_dir_all(&folder).ok()?;
        let copy = folder.join(log.file_name());
        fs::copy(log.path(), &copy).ok()?;
        Some(copy)
    }

    pub(super) fn print(&self) {
        for file in fs::read_dir(&self.folder).into_iter().flatten().flatten() {
            let log = fs::read(file.path()).unwrap_or_default();
            let log = String::from_utf8_lossy(&log);
            let last: Vec<&str> = log.lines().rev().take(LINES_PER_LOG).collect();
            let kept = self.keep(&file).unwrap_or_else(|| file.path());
            eprintln!("the end of {}:", kept.display());
            for line in last.iter().rev() {
                eprintln!("    {line:.LINE_CHARS_MAX$}");
            }
        }
    }
}

impl Drop for Logs {
    fn drop(&mut self) {
        if !*self.is_stopped.get_mut() {
            self.print();
        }
    }
}
