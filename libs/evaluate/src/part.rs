//! Selects a part of a day by the city's clock. Days of 23 and 25 hours are handled, too.

use std::ops::Range;

use chrono::{NaiveTime, TimeDelta, TimeZone as _};
use hexcab_cities::Tz;
use hexcab_types::Timestamp;

use crate::error::EvaluateError;

/// A part of a day. Cabs whose shift has already begun start at their last recorded position.
/// Earlier requests are left out.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Part {
    pub from: NaiveTime,
    pub length: TimeDelta,
}

impl Part {
    /// The time range on the day that begins at `day.start`. The part begins when the city's clock
    /// first shows `from` after that, also if the clocks change in between.
    pub(crate) fn time_on(
        self,
        day: &Range<Timestamp>,
        zone: Tz,
    ) -> Result<Range<Timestamp>, EvaluateError> {
        let begins = day.start.with_timezone(&zone).naive_local();
        let same_day = begins.date().and_time(self.from);
        let local = if same_day < begins {
            same_day + TimeDelta::days(1)
        } else {
            same_day
        };
        let start = zone
            .from_local_datetime(&local)
            .earliest()
            .ok_or(EvaluateError::Skipped(local))?
            .to_utc();
        let end = start + self.length;
        if end > day.end {
            return Err(EvaluateError::NotWithin {
                from: self.from,
                length_min: self.length.num_minutes(),
            });
        }
        Ok(start..end)
    }
}

#[cfg(test)]
mod tests {
    use chrono::{NaiveDate, Utc};

    use super::*;

    /// The beginning of a part on the day in Berlin that begins at 04:00 on this date.
    fn begins(date: &str, from: &str) -> Result<String, EvaluateError> {
        let zone = Tz::named("Europe/Berlin");
        let at_four = |date: NaiveDate| {
            let local = date.and_hms_opt(4, 0, 0).unwrap();
            let at = zone.from_local_datetime(&local).unwrap();
            at.with_timezone(&Utc)
        };
        let date: NaiveDate = date.parse().unwrap();
        let day = at_four(date)..at_four(date.succ_opt().unwrap());
        let part = Part {
            from: NaiveTime::parse_from_str(from, "%H:%M").unwrap(),
            length: TimeDelta::minutes(30),
        };
        let time = part.time_on(&day, zone)?;
        Ok(time.start.format("%d %H:%M").to_string())
    }

    #[test]
    fn a_part_begins_at_local_time_even_when_the_clocks_change() {
        for (date, from, expected) in [
            ("2024-05-30", "04:00", "30 02:00"),
            ("2024-05-30", "17:00", "30 15:00"),
            ("2024-05-30", "03:00", "31 01:00"),
            ("2024-03-30", "03:00", "31 01:00"),
            ("2024-10-26", "03:00", "27 02:00"),
            ("2024-10-26", "02:30", "27 00:30"),
        ] {
            assert_eq!(begins(date, from).unwrap(), expected, "{date} {from}");
        }
        let error = begins("2024-03-30", "02:30").unwrap_err().to_string();
        assert!(
            error.contains("2024-03-31 02:30:00 does not exist"),
            "{error}"
        );
    }
}
