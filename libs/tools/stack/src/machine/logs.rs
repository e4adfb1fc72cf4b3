//! Limits the size of the log files, and reads their last lines for error messages.
//!
//! Invariant: a process has at most [`OLDER_FILES`] older logs (`trip.log.1` is the newest) of about
//! [`MAX_BYTES`] each. Processes keep their file open and append to it, so a full log is copied and
//! then emptied. A line that is written between these two steps is lost.

use std::{
    fs::File,
    io,
    path::{Path, PathBuf},
    time::Duration,
};

use hexcab_chassis::{Schedule, Tasks};

use crate::terminal;

const MAX_BYTES: u64 = 20_000_000;
const OLDER_FILES: u32 = 4;
const CHECK_INTERVAL: Duration = Duration::from_secs(30);
const LINES_SHOWN: usize = 15;

/// Rotates these logs until the tasks are stopped.
pub(crate) fn rotate_in_task(logs: Vec<PathBuf>, tasks: &Tasks) {
    tasks.every("logs", Schedule::every(CHECK_INTERVAL), move || {
        let logs = logs.clone();
        async move {
            let rotated = tokio::task::spawn_blocking(move || rotate_all(&logs)).await;
            rotated.expect("rotating the logs does not panic");
        }
    });
}

fn rotate_all(logs: &[PathBuf]) {
    for log in logs {
        if let Err(error) = rotate(log, MAX_BYTES) {
            terminal::warn(format_args!("cannot rotate {}: {error}", log.display()));
        }
    }
}

fn rotate(log: &Path, max_bytes: u64) -> io::Result<()> {
    if !log.metadata().is_ok_and(|file| file.len() > max_bytes) {
        return Ok(());
    }
    let older = |number: u32| log.with_added_extension(number.to_string());
    // The copy comes first, so that a full disk does not cost the older files.
    let copy = log.with_added_extension("new");
    std::fs::copy(log, &copy)?;
    File::options().write(true).open(log)?.set_len(0)?;
    for number in (1..OLDER_FILES).rev() {
        if older(number).exists() {
            std::fs::rename(older(number), older(number + 1))?;
        }
    }
    std::fs::rename(copy, older(1))
}

/// The last lines of a log. Backtraces are left out, because they would hide the message before
/// them, and so are the repetitions of a process that fails again and again.
pub(crate) fn tail(log: &Path) -> String {
    let bytes = std::fs::read(log).unwrap_or_default();
    let text = String::from_utf8_lossy(&bytes);
    let mut lines = Vec::new();
    let mut is_in_backtrace = false;
    for line in text.lines().filter(|line| !line.is_empty()) {
        is_in_backtrace = line.eq_ignore_ascii_case("stack backtrace:")
            || (is_in_backtrace && line.starts_with(' '));
        if !is_in_backtrace && lines.last() != Some(&line) {
            lines.push(line);
        }
    }
    if lines.is_empty() {
        return "(empty)".to_owned();
    }
    // The error with which a service has ended says more than the lines of its earlier runs.
    if let Some(error) = lines.last().and_then(|line| line.strip_prefix("! ")) {
        return error.to_owned();
    }
    lines[lines.len().saturating_sub(LINES_SHOWN)..].join("\n")
}

#[cfg(test)]
mod tests {
    use std::io::Write as _;

    use super::*;

    #[test]
    fn a_process_keeps_writing_while_its_oldest_logs_are_deleted() {
        let dir = tempfile::tempdir().unwrap();
        let log = dir.path().join("trip.log");
        let mut output = File::options()
            .append(true)
            .create(true)
            .open(&log)
            .unwrap();
        for round in 1..=6 {
            write!(output, "round {round}").unwrap();
            rotate(&log, 5).unwrap();
        }
        write!(output, "short").unwrap();
        rotate(&log, 5).unwrap();
        let read = |name| std::fs::read_to_string(dir.path().join(name)).unwrap();
        assert_eq!(
            ["trip.log", "trip.log.1", "trip.log.4"].map(read),
            ["short", "round 6", "round 3"]
        );
        assert_eq!(dir.path().read_dir().unwrap().count(), 5);
    }

    #[test]
    fn a_backtrace_does_not_hide_the_message() {
        let log = tempfile::NamedTempFile::new().unwrap();
        let frames = "   0: main\n             at ./main.rs:1\n".repeat(LINES_SHOWN);
        let crash = format!("started\n! unknown key\n\nStack backtrace:\n{frames}");
        std::fs::write(log.path(), crash.repeat(4)).unwrap();
        assert_eq!(tail(log.path()), "unknown key");
    }
}
