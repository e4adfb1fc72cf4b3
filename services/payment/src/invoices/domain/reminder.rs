//! Decides when a customer is reminded of an open invoice.

use chrono::{Days, NaiveDate, TimeDelta};
use hexcab_cities::Tz;
use hexcab_types::Timestamp;

use super::period::start_of;

/// Reminders are sent late in the morning, so that operators can import the bank's statement first.
const SENT_AFTER_MIDNIGHT: TimeDelta = TimeDelta::hours(11);

/// The days from the due date to each reminder, in ascending order.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ReminderSteps(Vec<u16>);

#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("must be days above 0 in ascending order, such as [7, 21, 35], or [] for no reminders")]
pub struct InvalidSteps;

impl ReminderSteps {
    /// # Errors
    /// If a step is not later than the due date and the step before it.
    pub fn new(days: Vec<u16>) -> Result<Self, InvalidSteps> {
        if days.first() == Some(&0) || !days.is_sorted_by(|one, next| one < next) {
            return Err(InvalidSteps);
        }
        Ok(Self(days))
    }

    /// When the next reminder is sent, if there is another one. `since` is the due date, or the day
    /// on which the last reminder was sent. So a customer has the whole time between two steps, also
    /// if a reminder was late.
    pub fn next(&self, sent: usize, since: NaiveDate, time_zone: Tz) -> Option<Timestamp> {
        let next = self.0.get(sent)?;
        let last = self.0[..sent].last().unwrap_or(&0);
        Some(time_on(since + Days::new((next - last).into()), time_zone))
    }
}

/// When the reminders of this day are sent.
pub(crate) fn time_on(day: NaiveDate, time_zone: Tz) -> Timestamp {
    start_of(day, time_zone) + SENT_AFTER_MIDNIGHT
}

#[cfg(test)]
mod tests {
    use hexcab_cities::Tz;

    use super::{
        super::samples::{date, time},
        *,
    };

    #[test]
    fn each_reminder_follows_the_one_before_it_by_the_days_between_their_steps() {
        let steps = ReminderSteps::new(vec![7, 21]).unwrap();
        for (sent, since, expected) in [
            (0, "2026-06-15", Some("2026-06-22T09:00:00Z")),
            (1, "2026-06-22", Some("2026-07-06T09:00:00Z")),
            (1, "2026-12-01", Some("2026-12-15T10:00:00Z")),
            (2, "2026-07-06", None),
            (3, "2026-07-06", None),
        ] {
            assert_eq!(
                steps.next(sent, date(since), Tz::named("Europe/Berlin")),
                expected.map(time)
            );
        }
    }

    #[test]
    fn steps_must_ascend_from_the_day_after_the_due_date() {
        for days in [vec![0], vec![7, 7], vec![21, 7]] {
            assert_eq!(ReminderSteps::new(days), Err(InvalidSteps));
        }
        let none = ReminderSteps::new(Vec::new()).unwrap();
        assert_eq!(
            none.next(0, date("2026-06-15"), Tz::named("Europe/Berlin")),
            None
        );
    }
}
