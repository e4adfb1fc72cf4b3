//! How a city's clock runs, as text for configuration and `city.json`.

use std::{fmt, path::PathBuf, str::FromStr, sync::Arc};

use chrono::TimeDelta;
use hexcab_types::Timestamp;
use serde::{Deserialize, Serialize};

use super::{Clock, Kind, Segment, machine_now, pace::PaceReader};

/// How a clock runs: `system`, or `epoch,base,speed`. At the machine time `epoch` (milliseconds
/// since 1970) the city's clock shows `base`, and from there it runs at `speed`. A fourth part
/// names the file of a clock whose speed can change ([`super::pace`]).
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct ClockConfig {
    start: Segment,
    pace: Option<PathBuf>,
}

impl ClockConfig {
    /// A clock that shows `base` now and runs at `speed`.
    ///
    /// # Errors
    /// If the speed is not between 0.01 and 1000.
    pub fn starting_now(base: Timestamp, speed: f64) -> Result<Self, ClockError> {
        let start = Segment {
            epoch_ms: machine_now().timestamp_millis(),
            base_ms: base.timestamp_millis(),
            speed,
        };
        Self { start, pace: None }.checked()
    }

    /// The same clock, moved forward by this time.
    pub fn shifted(self, by: TimeDelta) -> Self {
        let start = Segment {
            base_ms: self.start.base_ms.saturating_add(by.num_milliseconds()),
            ..self.start
        };
        Self { start, ..self }
    }

    /// The same clock, whose speed can change through this file. A path with a comma cannot be
    /// written in a configuration, so the speed then stays the same.
    pub fn paced_by(self, file: PathBuf) -> Self {
        let pace = Some(file).filter(|file| !file.to_string_lossy().contains(','));
        Self { pace, ..self }
    }

    /// The file through which the speed can change.
    pub fn pace_file(&self) -> Option<&PathBuf> {
        self.pace.as_ref()
    }

    /// A clock that goes on as this one runs now. Its speed cannot change.
    pub fn fixed(&self) -> Self {
        let start = match &self.pace {
            None => self.start,
            Some(file) => PaceReader::new(file.clone(), self.start).segment(machine_now()),
        };
        Self { start, pace: None }
    }

    /// The speed at the start.
    pub fn speed(&self) -> f64 {
        self.start.speed
    }

    /// Creates the clock.
    pub fn clock(&self) -> Clock {
        Clock::new(match &self.pace {
            None => Kind::Running(self.start),
            Some(file) => Kind::Paced(Arc::new(PaceReader::new(file.clone(), self.start))),
        })
    }

    pub(super) fn start(&self) -> Segment {
        self.start
    }

    fn checked(self) -> Result<Self, ClockError> {
        if (0.01..=1000.0).contains(&self.start.speed) {
            Ok(self)
        } else {
            Err(ClockError(self.to_string()))
        }
    }
}

impl Default for ClockConfig {
    fn default() -> Self {
        Self {
            start: Segment::SYSTEM,
            pace: None,
        }
    }
}

/// The text does not describe a clock.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error(
    "{0:?} is not a clock; write \"system\" or \"epoch_ms,base_ms,speed\" with a speed from 0.01 to 1000"
)]
pub struct ClockError(String);

impl FromStr for ClockConfig {
    type Err = ClockError;
    fn from_str(text: &str) -> Result<Self, ClockError> {
        if text == "system" {
            return Ok(Self::default());
        }
        let fail = || ClockError(text.to_owned());
        let mut parts = text.split(',').map(str::trim);
        let (Some(epoch), Some(base), Some(speed), pace, None) = (
            parts.next(),
            parts.next(),
            parts.next(),
            parts.next(),
            parts.next(),
        ) else {
            return Err(fail());
        };
        if pace.is_some_and(|file| !file.starts_with('/')) {
            return Err(fail());
        }
        let start = Segment {
            epoch_ms: epoch.parse().map_err(|_| fail())?,
            base_ms: base.parse().map_err(|_| fail())?,
            speed: speed.parse().map_err(|_| fail())?,
        };
        let pace = pace.map(PathBuf::from);
        Self { start, pace }.checked().map_err(|_| fail())
    }
}

impl TryFrom<String> for ClockConfig {
    type Error = ClockError;
    fn try_from(text: String) -> Result<Self, ClockError> {
        text.parse()
    }
}

impl fmt::Display for ClockConfig {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if *self == Self::default() {
            return f.write_str("system");
        }
        self.start.fmt(f)?;
        match &self.pace {
            Some(file) => write!(f, ",{}", file.display()),
            None => Ok(()),
        }
    }
}

impl From<ClockConfig> for String {
    fn from(config: ClockConfig) -> String {
        config.to_string()
    }
}

impl fmt::Display for Segment {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{},{},{}", self.epoch_ms, self.base_ms, self.speed)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_clock_can_be_written_and_parsed() {
        for text in ["system", "1000,2000,20", "1000,2000,20,/tmp/city/pace"] {
            assert_eq!(text.parse::<ClockConfig>().unwrap().to_string(), text);
        }
        for bad in [
            "",
            "fast",
            "1,2",
            "1,2,3,4",
            "1,2,3,",
            "1,2,0",
            "1,2,-1",
            "1,2,NaN",
            "1,x,1",
            "1,2,3,/a,/b",
        ] {
            assert!(bad.parse::<ClockConfig>().is_err(), "{bad:?}");
        }
    }

    #[test]
    fn a_shifted_clock_is_ahead_by_that_time() {
        let clock: ClockConfig = "1000,2000,20".parse().unwrap();
        let later = clock.shifted(TimeDelta::seconds(90));
        assert_eq!(later.to_string(), "1000,92000,20");
    }
}
