//! Changes the speed of a running city's clock, equally in all its processes, through a file.
//!
//! The file has two lines in the format `epoch,base,speed`: the present part of the city's time,
//! and the next one. A new part is written half a second before it begins ([`ANNOUNCED_BEFORE`]),
//! and nobody uses speeds that were read longer ago than that. So all clocks change their speed at
//! the same moment, however busy the machine is.

use std::{
    io,
    path::{Path, PathBuf},
    time::Duration,
};

use hexcab_types::Timestamp;
use parking_lot::Mutex;

use super::{ClockConfig, Segment, machine_now};

/// How long a change of the speed is written before it applies.
pub const ANNOUNCED_BEFORE: Duration = Duration::from_millis(500);
/// The age of the known speeds at which a clock reads the file again.
const READ_AFTER: Duration = Duration::from_millis(100);

/// Reads the file when someone reads the clock.
#[derive(Debug)]
pub(super) struct PaceReader {
    file: PathBuf,
    /// The speed that the user wants. The clock is only slowed down.
    pub speed_max: f64,
    known: Mutex<Known>,
}

#[derive(Debug)]
struct Known {
    read_at: Timestamp,
    present: Segment,
    next: Option<Segment>,
}

impl PaceReader {
    /// A clock that runs like `start` until the file says something else.
    pub fn new(file: PathBuf, start: Segment) -> Self {
        let known = Known {
            read_at: Timestamp::UNIX_EPOCH,
            present: start,
            next: None,
        };
        Self {
            file,
            speed_max: start.speed,
            known: Mutex::new(known),
        }
    }

    /// The part of the city's time to which this machine time belongs.
    pub fn segment(&self, machine: Timestamp) -> Segment {
        let mut known = self.known.lock();
        let age = (machine - known.read_at).to_std();
        if age.map_or(true, |age| age >= READ_AFTER) {
            known.read_at = machine;
            // The file is missing before the first change, and after the city has ended.
            if let Some((present, next)) = read(&self.file) {
                (known.present, known.next) = (present, next);
            }
        }
        match known.next {
            Some(next) if next.epoch_ms <= machine.timestamp_millis() => next,
            Some(_) | None => known.present,
        }
    }
}

/// Sets the speed of a city's clock. Only one process of a city may do so.
#[derive(Debug)]
pub struct PaceSetter {
    file: PathBuf,
    present: Segment,
    next: Option<Segment>,
}

impl PaceSetter {
    /// The setter of this clock, or none if its speed cannot change.
    pub fn new(clock: &ClockConfig) -> Option<Self> {
        let file = clock.pace_file()?.clone();
        let (present, next) = read(&file).unwrap_or((clock.start(), None));
        Some(Self {
            file,
            present,
            next,
        })
    }

    /// Changes the speed after [`ANNOUNCED_BEFORE`]. Does nothing while an earlier change has not
    /// begun. Returns whether the change was written.
    ///
    /// # Errors
    /// If the file cannot be written.
    pub fn set(&mut self, speed: f64) -> io::Result<bool> {
        self.set_at(speed, machine_now())
    }

    fn set_at(&mut self, speed: f64, now: Timestamp) -> io::Result<bool> {
        if let Some(next) = self.next {
            if next.epoch_ms > now.timestamp_millis() {
                return Ok(false);
            }
            self.present = next;
        }
        let epoch_ms = (now + ANNOUNCED_BEFORE).timestamp_millis();
        let begins = super::from_millis(epoch_ms);
        let next = Segment {
            epoch_ms,
            base_ms: self.present.at(begins).timestamp_millis(),
            speed: speed.clamp(0.01, 1_000.0),
        };
        replace(&self.file, &format!("{}\n{next}\n", self.present))?;
        self.next = Some(next);
        Ok(true)
    }
}

/// Replaces the file in one step, so that nobody reads half of it.
fn replace(file: &Path, text: &str) -> io::Result<()> {
    let new = file.with_extension("new");
    std::fs::write(&new, text)?;
    std::fs::rename(new, file)
}

fn read(file: &Path) -> Option<(Segment, Option<Segment>)> {
    let text = std::fs::read_to_string(file).ok()?;
    let mut segments = text
        .lines()
        .filter_map(|line| Some(line.parse::<ClockConfig>().ok()?.start()));
    Some((segments.next()?, segments.next()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn all_clocks_change_their_speed_at_the_same_moment() {
        let folder = tempfile::tempdir().unwrap();
        let start = ClockConfig::starting_now(Timestamp::UNIX_EPOCH, 20.0).unwrap();
        let config = start.paced_by(folder.path().join("pace"));
        let reader = || PaceReader::new(config.pace_file().unwrap().clone(), config.start());
        let known_before = reader();
        let mut setter = PaceSetter::new(&config).unwrap();
        let now = machine_now();
        assert!(setter.set_at(5.0, now).unwrap());
        let is_written = setter.set_at(10.0, now).unwrap();
        assert!(!is_written, "the first change has not begun");
        let begins = super::super::from_millis(setter.next.unwrap().epoch_ms);

        for clock in [&known_before, &reader()] {
            let before = begins - Duration::from_millis(200);
            let after = begins + Duration::from_millis(200);
            assert_eq!(clock.segment(before).speed, 20.0);
            assert_eq!(clock.segment(after).speed, 5.0);
            let city = |machine| clock.segment(machine).at(machine);
            let passed = city(after) - city(before);
            assert!((passed.num_milliseconds() - 5_000).abs() <= 1, "{passed}");
        }
    }

    #[test]
    fn the_speed_of_other_clocks_cannot_change() {
        assert!(PaceSetter::new(&ClockConfig::default()).is_none());
    }
}
