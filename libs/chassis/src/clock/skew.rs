//! Simulates a wrong machine clock in chaos runs.
//!
//! `HEXCAB_CLOCK_SKEW` names a file. It contains the number of seconds by which every clock of this
//! process is wrong. The file is read repeatedly, so the clock can jump forward and back at any
//! moment, like a real clock that is set. The process writes the number that it uses to a second
//! file with the extension `.seen`, which tells the chaos run that the clock has changed.
//!
//! A file with the extension `.forward` moves only the city's clock. The machine's clock, which
//! tokens and leases use, stays right. The process confirms this number in a file with the
//! extension `.at`.
//!
//! This exists only with the feature `crash-points`. The offset is global to the process, like the
//! machine's clock. Timeouts are not affected, because they do not read a clock.

use chrono::TimeDelta;

/// The error of every running clock of this process.
#[cfg(feature = "crash-points")]
#[inline]
pub fn now() -> TimeDelta {
    TimeDelta::microseconds(watcher::MICROS.load(std::sync::atomic::Ordering::Relaxed))
}

/// How far the city's clock, but not the machine's, was moved forward.
#[cfg(feature = "crash-points")]
#[inline]
pub fn forward() -> TimeDelta {
    TimeDelta::microseconds(watcher::FORWARD_MICROS.load(std::sync::atomic::Ordering::Relaxed))
}

/// Without the feature, clocks are always right.
#[cfg(not(feature = "crash-points"))]
#[inline]
pub const fn now() -> TimeDelta {
    TimeDelta::zero()
}

/// Without the feature, the city's clock is never moved.
#[cfg(not(feature = "crash-points"))]
#[inline]
pub const fn forward() -> TimeDelta {
    TimeDelta::zero()
}

/// Starts to watch the files, if `HEXCAB_CLOCK_SKEW` is set.
///
/// # Errors
/// If the thread cannot be started.
pub fn watch() -> std::io::Result<()> {
    #[cfg(feature = "crash-points")]
    watcher::begin()?;
    Ok(())
}

#[cfg(feature = "crash-points")]
mod watcher {
    use std::{
        path::Path,
        sync::atomic::{AtomicI64, Ordering},
        time::Duration,
    };

    pub static MICROS: AtomicI64 = AtomicI64::new(0);
    pub static FORWARD_MICROS: AtomicI64 = AtomicI64::new(0);
    /// Interval at which the files are read.
    const POLL_INTERVAL: Duration = Duration::from_millis(200);
    const MICROS_PER_SECOND: i64 = 1_000_000;

    pub fn begin() -> std::io::Result<()> {
        #[expect(
            clippy::disallowed_methods,
            reason = "only chaos runs set this variable, so it is not a configuration key"
        )]
        let Ok(file) = std::env::var(crate::config::CLOCK_SKEW) else {
            return Ok(());
        };
        let file = Path::new(&file).to_owned();
        let poll = move || {
            let seen = file.with_extension("seen");
            let forward = file.with_extension("forward");
            let at = file.with_extension("at");
            loop {
                if let Some(off_s) = follow(&file, &MICROS, &seen) {
                    eprintln!("the clock of this process is off by {off_s} s now");
                }
                if let Some(by_s) = follow(&forward, &FORWARD_MICROS, &at) {
                    eprintln!("the city's clock is {by_s} s ahead now");
                }
                std::thread::sleep(POLL_INTERVAL);
            }
        };
        let named = std::thread::Builder::new().name("clock-skew".into());
        named.spawn(poll).map(|_| ())
    }

    /// Applies the number in `file` and confirms it in `answer`. Returns the number if it has
    /// changed.
    fn follow(file: &Path, micros: &AtomicI64, answer: &Path) -> Option<i64> {
        let off_s = off_s(file);
        let before = micros.swap(off_s * MICROS_PER_SECOND, Ordering::Relaxed);
        if before == off_s * MICROS_PER_SECOND {
            return None;
        }
        if let Err(error) = std::fs::write(answer, off_s.to_string()) {
            eprintln!("cannot write {}: {error}", answer.display());
        }
        Some(off_s)
    }

    /// The number in the file, or 0 if there is none.
    pub fn off_s(file: &Path) -> i64 {
        let text = std::fs::read_to_string(file).unwrap_or_default();
        text.trim().parse().unwrap_or(0)
    }

    #[cfg(test)]
    mod tests {
        use super::*;

        #[test]
        fn the_file_sets_the_error_of_the_clock() {
            let dir = tempfile::tempdir().unwrap();
            let file = dir.path().join("trip");
            assert_eq!(off_s(&file), 0);
            for (text, expected) in [("-300\n", -300), ("300", 300), ("", 0), ("soon", 0)] {
                std::fs::write(&file, text).unwrap();
                assert_eq!(off_s(&file), expected, "{text:?}");
            }
        }
    }
}
