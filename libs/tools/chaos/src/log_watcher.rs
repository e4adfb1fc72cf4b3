//! Searches the new lines of a process's log, for example for a message about a crash point.

use std::{
    io::{Read as _, Seek as _, SeekFrom},
    path::{Path, PathBuf},
};

/// A log from a certain position on.
#[derive(Debug)]
pub struct LogWatcher {
    log: PathBuf,
    from: u64,
}

impl LogWatcher {
    /// Starts at the current end of the log.
    pub fn at_end(log: &Path) -> Self {
        Self {
            from: log.metadata().map_or(0, |about| about.len()),
            log: log.to_owned(),
        }
    }

    /// Whether the new part of the log contains this text. Returns false when the log cannot be
    /// read.
    pub fn contains(&self, wanted: &str) -> bool {
        let mut text = Vec::new();
        let read = std::fs::File::open(&self.log).and_then(|mut log| {
            log.seek(SeekFrom::Start(self.from))?;
            log.read_to_end(&mut text)
        });
        read.is_ok() && String::from_utf8_lossy(&text).contains(wanted)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_new_lines_are_searched() {
        let dir = tempfile::tempdir().unwrap();
        let log = dir.path().join("trip.log");
        let from_start = LogWatcher::at_end(&log);
        assert!(!from_start.contains("point"));
        std::fs::write(&log, "point one reached\n").unwrap();
        let later = LogWatcher::at_end(&log);
        assert!(from_start.contains("point one") && !later.contains("point one"));
        std::fs::write(&log, "point one reached\npoint two reached\n").unwrap();
        assert!(later.contains("point two") && !later.contains("point one"));
    }
}
