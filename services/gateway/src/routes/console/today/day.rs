//! A day in a city's time zone, with its hours. When the clocks change, it has 23 or 25 of them.

use std::ops::Range;

use chrono::{NaiveDate, NaiveDateTime, NaiveTime, TimeDelta, TimeZone as _};
use hexcab_cities::Tz;
use hexcab_types::Timestamp;

const HOUR: TimeDelta = TimeDelta::hours(1);
/// The longest time that clocks have skipped: a day, at the date line.
const SKIPPED_MINUTES_MAX: i64 = 24 * 60;

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Day {
    pub date: NaiveDate,
    /// The part of the day that its figures are about.
    pub counted: Range<Timestamp>,
    /// The hours that have begun. The present one ends at the present time.
    pub hours: Vec<Range<Timestamp>>,
}

impl Day {
    fn new(date: NaiveDate, until: Option<Timestamp>, zone: Tz, now: Timestamp) -> Self {
        let midnight = date.and_time(NaiveTime::MIN);
        let start = instant(midnight, zone);
        let end = instant(midnight + TimeDelta::days(1), zone).min(now);
        let hours = std::iter::successors(Some(start), |at| Some(*at + HOUR))
            .take_while(|at| *at < end)
            .map(|at| at..(at + HOUR).min(end));
        Self {
            date,
            counted: start..until.unwrap_or(end),
            hours: hours.collect(),
        }
    }

    /// The day before a date, and that date. If the date is the present one, the day before counts
    /// until its clocks showed the present time.
    pub fn with_day_before(date: NaiveDate, zone: Tz, now: Timestamp) -> [Self; 2] {
        let before = date - TimeDelta::days(1);
        let local = now.with_timezone(&zone).naive_local();
        let same_time =
            (local.date() == date).then(|| instant(before.and_time(local.time()), zone));
        [
            Self::new(before, same_time, zone, now),
            Self::new(date, None, zone, now),
        ]
    }

    /// The counted part, and then the hours.
    pub fn periods(&self) -> impl Iterator<Item = &Range<Timestamp>> {
        std::iter::once(&self.counted).chain(&self.hours)
    }
}

/// When the clocks first showed this time. For a time that they skipped, the minute after the gap.
fn instant(local: NaiveDateTime, zone: Tz) -> Timestamp {
    (0..=SKIPPED_MINUTES_MAX)
        .map(|minutes| local + TimeDelta::minutes(minutes))
        .find_map(|later| zone.from_local_datetime(&later).earliest())
        .map_or_else(|| local.and_utc(), |at| at.to_utc())
}

#[cfg(test)]
mod tests {

    use super::*;

    fn at(text: &str) -> Timestamp {
        text.parse().unwrap()
    }

    fn days(date: &str, zone: Tz, now: &str) -> [Day; 2] {
        Day::with_day_before(date.parse().unwrap(), zone, at(now))
    }

    #[test]
    fn a_day_begins_at_midnight_in_the_city_and_has_the_hours_of_its_clocks() {
        for (date, zone, start, hours) in [
            (
                "2024-05-30",
                Tz::named("Europe/Berlin"),
                "2024-05-29T22:00:00Z",
                24,
            ),
            (
                "2024-03-31",
                Tz::named("Europe/Berlin"),
                "2024-03-30T23:00:00Z",
                23,
            ),
            (
                "2024-10-27",
                Tz::named("Europe/Berlin"),
                "2024-10-26T22:00:00Z",
                25,
            ),
            (
                "2024-05-30",
                Tz::named("Asia/Kathmandu"),
                "2024-05-29T18:15:00Z",
                24,
            ),
            // The clocks skip midnight.
            (
                "2024-03-10",
                Tz::named("America/Havana"),
                "2024-03-10T05:00:00Z",
                23,
            ),
        ] {
            let [before, day] = days(date, zone, "2025-01-01T00:00:00Z");
            assert_eq!(day.counted.start, at(start), "{date} in {zone}");
            assert_eq!(day.hours.len(), hours, "{date} in {zone}");
            assert_eq!(day.counted.end, day.hours[hours - 1].end);
            assert_eq!(before.counted.end, day.counted.start);
        }
    }

    #[test]
    fn the_day_before_counts_until_the_same_time_on_the_clock() {
        for (date, now, same_time) in [
            ("2024-05-30", "2024-05-30T08:30:00Z", "2024-05-29T08:30:00Z"),
            ("2024-03-31", "2024-03-31T08:30:00Z", "2024-03-30T09:30:00Z"),
            ("2024-10-27", "2024-10-27T08:30:00Z", "2024-10-26T07:30:00Z"),
            // The day before had no 2:30.
            ("2024-04-01", "2024-04-01T00:30:00Z", "2024-03-31T01:00:00Z"),
        ] {
            let [before, day] = days(date, Tz::named("Europe/Berlin"), now);
            assert_eq!(before.counted.end, at(same_time), "{now}");
            assert_eq!(before.hours.last().unwrap().end, day.counted.start);
            assert_eq!(day.counted.end, at(now));
            assert_eq!(day.hours.last().unwrap().end, at(now));
        }
    }
}
