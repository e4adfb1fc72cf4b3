//! Values that several commands have in their arguments.

use chrono::NaiveDate;
use hexcab_chassis::ClockConfig;
use hexcab_simulator::config::{CityDuration, InvalidDuration};
use hexcab_types::Timestamp;

/// One day or several consecutive days.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct DaySpan {
    pub from: NaiveDate,
    /// The last day, included.
    pub to: NaiveDate,
}

impl DaySpan {
    pub fn days(self) -> impl Iterator<Item = NaiveDate> {
        self.from.iter_days().take_while(move |&day| day <= self.to)
    }
}

pub(super) fn date(text: &str) -> Result<NaiveDate, String> {
    text.parse()
        .map_err(|_| format!("{text:?} is not a date; write it as 2008-05-28"))
}

pub(super) fn days(text: &str) -> Result<DaySpan, String> {
    let (from, to) = text.split_once("..").unwrap_or((text, text));
    let span = DaySpan {
        from: date(from)?,
        to: date(to)?,
    };
    if span.to < span.from {
        return Err(format!(
            "{text:?} is not a range of days: the last day is before the first"
        ));
    }
    Ok(span)
}

pub(super) fn number(
    text: &str,
    expected: &str,
    fits: impl Fn(f64) -> bool,
) -> Result<f64, String> {
    text.parse()
        .ok()
        .filter(|&number| fits(number))
        .ok_or_else(|| format!("{text:?} is not {expected}"))
}

pub(super) fn share(text: &str) -> Result<f64, String> {
    number(text, "a share from 0 to 1", |it| (0.0..=1.0).contains(&it))
}

pub(super) fn speed(text: &str) -> Result<f64, String> {
    number(text, "a speed from 0.01 to 1000", |speed| {
        ClockConfig::starting_now(Timestamp::UNIX_EPOCH, speed).is_ok()
    })
}

/// The length of a simulation, which the simulator gets as it was written.
pub(super) fn window(text: &str) -> Result<String, InvalidDuration> {
    text.parse::<CityDuration>().map(|_| text.to_owned())
}

#[cfg(test)]
mod tests {
    use clap::Parser as _;

    use crate::cli::Cli;

    #[test]
    fn a_flag_beyond_its_limit_is_refused_with_the_limit() {
        for (line, limit) in [
            ("city --drivers 1000000000", "to 200000"),
            ("city --demand-scale 1e12", "to 100"),
            ("city --demand-scale NaN", "to 100"),
            ("city --for 99999999h", "168h"),
            ("city --settle 99999999h", "8760h"),
            ("up --speed 0", "to 1000"),
            ("chaos --drivers 1000000000", "to 200000"),
            ("chaos --demand-scale 1e12", "to 100"),
            ("overload --drivers 1000000000", "to 200000"),
            ("overload --demand 1,1e12", "to 100"),
        ] {
            let words = ["hexcab"].into_iter().chain(line.split(' '));
            let error = Cli::try_parse_from(words).unwrap_err().to_string();
            assert!(error.contains(limit), "{line}: {error}");
        }
    }
}
