//! Decides when the rides of a customer are invoiced. A ride belongs to the period in which it has
//! ended, in the city's time zone.

use chrono::{Datelike as _, Days, Months, NaiveDate, NaiveTime, TimeDelta};
use hexcab_cities::Tz;
use hexcab_types::Timestamp;

use super::{RIDES_MAX, local_date};

/// The time between the end of a period and its invoice. Payment learns of the last rides a little
/// later, and they would otherwise get an invoice of their own.
const GRACE: TimeDelta = TimeDelta::hours(1);

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum InvoicePeriod {
    Monthly,
    /// From Monday to Sunday.
    Weekly,
    ByRide,
}

/// Which of the rides that are on no invoice go on the next one.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RideSelection {
    pub ended_before: Option<Timestamp>,
    /// The oldest ones come first.
    pub most: usize,
}

impl RideSelection {
    pub const ALL: Self = Self {
        ended_before: None,
        most: RIDES_MAX,
    };
}

impl InvoicePeriod {
    /// The rides that are due. `oldest` is the end of the oldest ride that is on no invoice. After
    /// an outage, each period so still gets an invoice of its own.
    pub fn due(self, oldest: Timestamp, now: Timestamp, time_zone: Tz) -> Option<RideSelection> {
        let day = local_date(oldest, time_zone);
        let next_begins_on = match self {
            Self::Monthly => day - Days::new(day.day0().into()) + Months::new(1),
            Self::Weekly => day + Days::new((7 - day.weekday().num_days_from_monday()).into()),
            Self::ByRide => {
                return Some(RideSelection {
                    most: 1,
                    ..RideSelection::ALL
                });
            }
        };
        let end = start_of(next_begins_on, time_zone);
        (now >= end + GRACE).then_some(RideSelection {
            ended_before: Some(end),
            ..RideSelection::ALL
        })
    }
}

/// The first moment of a day. Where clocks are set forward at midnight, that is a later hour.
pub(crate) fn start_of(day: NaiveDate, time_zone: Tz) -> Timestamp {
    let midnight = day.and_time(NaiveTime::MIN);
    (0..=24)
        .map(|hour| midnight + TimeDelta::hours(hour))
        .find_map(|local| local.and_local_timezone(time_zone).earliest())
        .map_or(midnight.and_utc(), |start| start.to_utc())
}

#[cfg(test)]
mod tests {
    use hexcab_cities::Tz;

    use super::{
        super::samples::{date, time},
        InvoicePeriod::{ByRide, Monthly, Weekly},
        *,
    };

    #[test]
    fn a_period_is_invoiced_an_hour_after_its_end_in_the_city() {
        for (period, oldest, end) in [
            (Monthly, "2026-05-31T21:59:59Z", "2026-05-31T22:00:00Z"),
            (Monthly, "2026-05-31T22:00:00Z", "2026-06-30T22:00:00Z"),
            (Monthly, "2026-01-31T12:00:00Z", "2026-01-31T23:00:00Z"),
            (Monthly, "2026-12-01T12:00:00Z", "2026-12-31T23:00:00Z"),
            // Sunday, and the Monday after it.
            (Weekly, "2026-05-24T21:59:59Z", "2026-05-24T22:00:00Z"),
            (Weekly, "2026-05-24T22:00:00Z", "2026-05-31T22:00:00Z"),
        ] {
            let due = |now| period.due(time(oldest), now, Tz::named("Europe/Berlin"));
            let end = time(end);
            assert_eq!(due(end + GRACE - TimeDelta::seconds(1)), None, "{oldest}");
            for now in [end + GRACE, end + TimeDelta::days(100)] {
                assert_eq!(due(now).unwrap().ended_before, Some(end), "{oldest}");
            }
        }
    }

    #[test]
    fn by_ride_each_ride_is_invoiced_at_once() {
        let now = time("2026-05-20T12:00:00Z");
        let due = ByRide.due(now, now, Tz::named("Europe/Berlin")).unwrap();
        assert_eq!((due.most, due.ended_before), (1, None));
    }

    #[test]
    fn a_day_without_midnight_begins_at_its_first_hour() {
        let start = start_of(date("2024-09-08"), Tz::named("America/Santiago"));
        assert_eq!(start, time("2024-09-08T04:00:00Z"));
    }
}
