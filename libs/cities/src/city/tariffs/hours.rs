//! Times of day, such as `22:00-06:00`.

use std::{fmt, str::FromStr};

use chrono::NaiveDate;

use super::dates::LocalTime;

const DAY_MIN: u16 = 1_440;

/// A period of a day. The end does not belong to it. If the end is not after the begin, it is on
/// the next day.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Hours {
    /// The first minute, 0 to 1,439.
    pub from: u16,
    /// The minute after the last one, 1 to 1,440.
    pub until: u16,
}

impl Hours {
    pub(crate) const ALL_DAY: Self = Self {
        from: 0,
        until: DAY_MIN,
    };

    /// The day on which the period began that contains this time. `None` if the time is outside of
    /// it.
    pub(crate) fn begun_on(self, at: LocalTime) -> Option<NaiveDate> {
        let Self { from, until } = self;
        if from < until {
            return (from..until).contains(&at.minute).then_some(at.date);
        }
        if at.minute >= from {
            return Some(at.date);
        }
        (at.minute < until).then(|| at.date.pred_opt()).flatten()
    }

    /// The begin and the end in minutes after the midnight before the begin.
    pub fn minutes(self) -> (u16, u16) {
        let next_day = if self.from < self.until { 0 } else { DAY_MIN };
        (self.from, self.until + next_day)
    }
}

impl FromStr for Hours {
    type Err = String;
    fn from_str(text: &str) -> Result<Self, String> {
        let minute = |text: &str| {
            let (hour, minute) = text.trim().split_once(':')?;
            let is_number =
                |text: &str| text.len() == 2 && text.bytes().all(|b| b.is_ascii_digit());
            let (hour, minute): (u16, u16) = if is_number(hour) && is_number(minute) {
                (hour.parse().ok()?, minute.parse().ok()?)
            } else {
                return None;
            };
            (minute < 60 && hour * 60 + minute <= DAY_MIN).then_some(hour * 60 + minute)
        };
        let hours = || {
            let (from, until) = text.split_once(['-', '–'])?;
            let from = minute(from)?;
            let until = minute(until)?;
            // Until 00:00 is until the end of the day.
            let until = if until == 0 { DAY_MIN } else { until };
            (from < DAY_MIN && from != until).then_some(Self { from, until })
        };
        hours().ok_or_else(|| {
            format!("{text:?} are no hours; write them as 22:00-06:00, with two different times")
        })
    }
}

impl fmt::Display for Hours {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { from, until } = self;
        let [from, until] = [from, until].map(|at| format!("{:02}:{:02}", at / 60, at % 60));
        write!(f, "{from}-{until}")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn hours_over_midnight_belong_to_the_day_on_which_they_begin() {
        let day = NaiveDate::from_ymd_opt(2026, 12, 31).unwrap();
        let next = day.succ_opt().unwrap();
        for (hours, date, time, begun_on) in [
            ("22:00-06:00", day, (21, 59), None),
            ("22:00-06:00", day, (22, 0), Some(day)),
            ("22:00-06:00", next, (0, 0), Some(day)),
            ("22:00-06:00", next, (5, 59), Some(day)),
            ("22:00-06:00", next, (6, 0), None),
            ("07:00-09:30", day, (9, 29), Some(day)),
            ("07:00-09:30", day, (9, 30), None),
            ("18:00-00:00", day, (23, 59), Some(day)),
            ("18:00-24:00", next, (0, 0), None),
            ("00:00-24:00", day, (0, 0), Some(day)),
        ] {
            let at = LocalTime {
                date,
                minute: time.0 * 60 + time.1,
            };
            let parsed: Hours = hours.parse().unwrap();
            assert_eq!(parsed.begun_on(at), begun_on, "{hours} {at:?}");
        }
    }

    #[test]
    fn hours_that_are_not_clear_are_refused() {
        for wrong in [
            "22-6",
            "22:00",
            "24:00-06:00",
            "12:60-13:00",
            "08:00-08:00",
            "25:00-26:00",
            "+7:00-09:00",
        ] {
            assert!(
                wrong.parse::<Hours>().unwrap_err().contains("22:00-06:00"),
                "{wrong}"
            );
        }
        assert_eq!(
            "22:00 – 06:00".parse::<Hours>().unwrap().to_string(),
            "22:00-06:00"
        );
    }
}
