//! The times of rides that are booked together: on some days of the week until a date, and the way
//! back.
//!
//! Invariant: a ride is at the same time of day on each date, also after the clocks change. A time
//! that the clocks skip is one hour later, and of a time that occurs twice, the first one counts.

use std::collections::BTreeSet;

use chrono::{Datelike as _, NaiveDate, NaiveTime, TimeDelta, TimeZone as _, Weekday};
use hexcab_cities::{City, city::tariffs::dates::holiday_on};
use hexcab_types::Timestamp;

/// Maximum number of rides in a series: every day for three months, there and back.
pub const RIDES_MAX: usize = 200;

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SeriesPlan {
    /// The first possible date.
    pub from: NaiveDate,
    /// The last possible date.
    pub until: NaiveDate,
    /// The days of the week. An empty list means every day.
    pub days: Vec<Weekday>,
    /// Whether holidays of the city are left out.
    pub skip_holidays: bool,
    /// Other dates that are left out.
    pub except: BTreeSet<NaiveDate>,
    /// The time of the ride there.
    pub time: NaiveTime,
    /// The time of the way back. If it is not later than the ride there, it is on the next day.
    pub back: Option<NaiveTime>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct PlannedRide {
    pub pickup_at: Timestamp,
    /// Whether this is the way back.
    pub is_back: bool,
}

/// Why a plan has no rides.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum PlanError {
    /// The last date is before the first one.
    #[error("is before the first date")]
    EndsBeforeItBegins,
    #[error("gives more than {RIDES_MAX} rides; book them in two series")]
    TooMany,
    /// No ride is left.
    #[error("gives no ride after the present time; check the days and the dates")]
    Empty,
}

impl SeriesPlan {
    /// The rides after `now`, in order.
    pub fn rides(&self, city: &City, now: Timestamp) -> Result<Vec<PlannedRide>, PlanError> {
        if self.until < self.from {
            return Err(PlanError::EndsBeforeItBegins);
        }
        // Rides before now are left out. Yesterday counts, because its way back can be today.
        let today = now.with_timezone(&city.time_zone).date_naive();
        let from = today.pred_opt().map_or(self.from, |day| self.from.max(day));
        let mut rides = Vec::new();
        for date in from.iter_days().take_while(|date| *date <= self.until) {
            if !self.is_on(date, city) {
                continue;
            }
            let there = Some((date, self.time, false));
            let back = self.back.and_then(|time| {
                let is_next_day = time <= self.time;
                let date = if is_next_day { date.succ_opt()? } else { date };
                Some((date, time, true))
            });
            let planned = [there, back].into_iter().flatten();
            rides.extend(planned.filter_map(|(date, time, is_back)| {
                let pickup_at = local_time(city, date, time)?;
                (pickup_at > now).then_some(PlannedRide { pickup_at, is_back })
            }));
            if rides.len() > RIDES_MAX {
                return Err(PlanError::TooMany);
            }
        }
        rides.sort_unstable();
        if rides.is_empty() {
            return Err(PlanError::Empty);
        }
        Ok(rides)
    }

    fn is_on(&self, date: NaiveDate, city: &City) -> bool {
        (self.days.is_empty() || self.days.contains(&date.weekday()))
            && !self.except.contains(&date)
            && !(self.skip_holidays && holiday_on(&city.holidays, date).is_some())
    }
}

/// This time on this date, as the clocks of the city show it. Returns `None` for dates that the
/// calendar does not reach.
pub fn local_time(city: &City, date: NaiveDate, time: NaiveTime) -> Option<Timestamp> {
    let wanted = date.and_time(time);
    let clock = |at| city.time_zone.from_local_datetime(&at).earliest();
    let at = clock(wanted).or_else(|| clock(wanted.checked_add_signed(TimeDelta::hours(1))?))?;
    Some(at.to_utc())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn date(text: &str) -> NaiveDate {
        text.parse().unwrap()
    }

    fn time(text: &str) -> NaiveTime {
        NaiveTime::parse_from_str(text, "%H:%M").unwrap()
    }

    /// A patient drives to the dialysis on Tuesdays and Fridays at 07:30.
    fn plan() -> SeriesPlan {
        SeriesPlan {
            from: date("2027-03-01"),
            until: date("2027-03-31"),
            days: vec![Weekday::Tue, Weekday::Fri],
            skip_holidays: false,
            except: BTreeSet::new(),
            time: time("07:30"),
            back: Some(time("12:15")),
        }
    }

    fn times(plan: &SeriesPlan, now: &str) -> Vec<String> {
        let city = City::load("sf").unwrap();
        plan.rides(&city, now.parse().unwrap())
            .unwrap()
            .iter()
            .map(|ride| {
                let at = ride.pickup_at.with_timezone(&city.time_zone);
                format!(
                    "{}{}",
                    at.format("%m-%d %H:%M"),
                    if ride.is_back { " back" } else { "" }
                )
            })
            .collect()
    }

    #[test]
    fn rides_keep_their_time_of_day_when_the_clocks_change() {
        // The clocks are set forward on 14 March.
        let found = times(&plan(), "2027-03-01T00:00:00Z");
        assert_eq!(found.len(), 18);
        assert_eq!(found[..2], ["03-02 07:30", "03-02 12:15 back"]);
        assert!(found.contains(&"03-12 07:30".to_owned()));
        assert!(found.contains(&"03-16 07:30".to_owned()));
        let skipped = SeriesPlan {
            from: date("2027-03-14"),
            until: date("2027-03-14"),
            days: Vec::new(),
            time: time("02:30"),
            back: None,
            ..plan()
        };
        assert_eq!(times(&skipped, "2027-03-01T00:00:00Z"), ["03-14 03:30"]);
    }

    #[test]
    fn past_rides_and_chosen_dates_are_left_out() {
        let plan = SeriesPlan {
            until: date("2027-03-12"),
            except: [date("2027-03-09")].into(),
            ..plan()
        };
        // It is 11:00 on 5 March in San Francisco.
        assert_eq!(
            times(&plan, "2027-03-05T19:00:00Z"),
            ["03-05 12:15 back", "03-12 07:30", "03-12 12:15 back"]
        );
    }

    #[test]
    fn the_way_back_of_a_night_shift_is_on_the_next_day() {
        let plan = SeriesPlan {
            until: date("2027-03-02"),
            time: time("22:00"),
            back: Some(time("06:00")),
            ..plan()
        };
        assert_eq!(
            times(&plan, "2027-03-01T00:00:00Z"),
            ["03-02 22:00", "03-03 06:00 back"]
        );
    }

    #[test]
    fn dates_at_the_ends_of_the_calendar_are_no_fault() {
        let city = City::load("sf").unwrap();
        assert_eq!(local_time(&city, NaiveDate::MAX, time("23:30")), None);
        let plan = SeriesPlan {
            from: NaiveDate::MIN,
            until: date("2027-03-02"),
            back: None,
            ..plan()
        };
        assert_eq!(times(&plan, "2027-03-01T00:00:00Z"), ["03-02 07:30"]);
    }

    #[test]
    fn a_plan_without_rides_or_with_too_many_is_refused() {
        let city = City::load("sf").unwrap();
        let now = "2027-03-01T00:00:00Z".parse().unwrap();
        for (from, until, days, expected) in [
            (
                "2027-03-05",
                "2027-03-01",
                vec![],
                PlanError::EndsBeforeItBegins,
            ),
            ("2027-03-01", "2027-12-31", vec![], PlanError::TooMany),
            (
                "2027-03-01",
                "2027-03-01",
                vec![Weekday::Sun],
                PlanError::Empty,
            ),
            ("2027-01-01", "2027-02-01", vec![], PlanError::Empty),
        ] {
            let from = date(from);
            let until = date(until);
            let plan = SeriesPlan {
                from,
                until,
                days,
                ..plan()
            };
            assert_eq!(plan.rides(&city, now), Err(expected), "{from} to {until}");
        }
    }
}
