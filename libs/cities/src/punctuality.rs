//! When a car is late. Riders, the console, the reports and the metric use this one rule.

use chrono::TimeDelta;
use hexcab_road::learned::USUAL_PROMISE_FACTOR;
use hexcab_types::{Timestamp, text_enum};

use crate::City;

/// A drive is on time if it differs from the announced time by at most this, or by at most half.
const TOLERANCE_MIN: TimeDelta = TimeDelta::minutes(3);
const SPARE_MIN: TimeDelta = TimeDelta::minutes(5);

text_enum! {
    pub enum Punctuality {
        Early = "early",
        OnTime = "on_time",
        Late = "late",
    }
}

impl Punctuality {
    pub fn new(announced: TimeDelta, real: TimeDelta) -> Self {
        if real > announced + tolerance(announced) {
            Self::Late
        } else if real < announced - tolerance(announced) {
            Self::Early
        } else {
            Self::OnTime
        }
    }
}

fn tolerance(announced: TimeDelta) -> TimeDelta {
    (announced / 2).max(TOLERANCE_MIN)
}

/// How long a ride keeps its driver from a booked one: a time that holds for nine rides of ten, and
/// at least five minutes more than expected.
pub fn reserved_time(expected: TimeDelta) -> TimeDelta {
    let promised_s = expected.as_seconds_f64() * USUAL_PROMISE_FACTOR;
    TimeDelta::seconds(promised_s as i64).max(expected + SPARE_MIN)
}

/// What was announced when a driver got a trip.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct AnnouncedPickup {
    pub accepted_at: Timestamp,
    /// A trip stores the announced arrival as this time, which is `dispatch.exchange.until_s`
    /// earlier.
    pub exchange_limit: Timestamp,
    pub booked_for: Option<Timestamp>,
}

impl AnnouncedPickup {
    /// The announced drive to the pickup. `None` if the driver's position was unknown.
    pub fn drive(&self, city: &City) -> Option<TimeDelta> {
        let margin = TimeDelta::seconds(city.dispatch.exchange.until_s.into());
        Some(self.exchange_limit + margin - self.accepted_at).filter(|it| it.num_seconds() > 0)
    }

    /// The time after which the car is late. A booked ride is never due before its pickup time.
    pub fn late_after(&self, city: &City) -> Option<Timestamp> {
        let by_drive = self
            .drive(city)
            .map(|drive| self.accepted_at + drive + tolerance(drive));
        by_drive.max(self.booked_for.map(|time| time + TOLERANCE_MIN))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_drive_may_differ_by_three_minutes_or_by_half() {
        for (announced_s, real_s, expected) in [
            (120, 300, Punctuality::OnTime),
            (120, 301, Punctuality::Late),
            (1_200, 1_800, Punctuality::OnTime),
            (1_200, 1_801, Punctuality::Late),
            (1_200, 599, Punctuality::Early),
        ] {
            let [announced, real] = [announced_s, real_s].map(TimeDelta::seconds);
            assert_eq!(Punctuality::new(announced, real), expected, "{real_s}");
        }
    }

    #[test]
    fn a_long_ride_gets_more_reserve_than_a_short_one() {
        let reserved_min = |minutes| reserved_time(TimeDelta::minutes(minutes)).num_minutes();
        assert_eq!([4, 10, 40].map(reserved_min), [9, 15, 60]);
    }

    #[test]
    fn a_pickup_is_due_after_the_announced_drive_and_the_booked_time() {
        let city = City::built_in("sf").unwrap();
        let at = |second| Timestamp::UNIX_EPOCH + TimeDelta::seconds(second);
        for (drive_s, booked_s, late_after_s) in [
            (100, None, Some(280)),
            (100, Some(900), Some(1_080)),
            (800, Some(60), Some(1_200)),
            (0, Some(900), Some(1_080)),
            (0, None, None),
        ] {
            let pickup = AnnouncedPickup {
                accepted_at: at(0),
                exchange_limit: at(drive_s - 30),
                booked_for: booked_s.map(at),
            };
            assert_eq!(pickup.late_after(&city), late_after_s.map(at), "{pickup:?}");
        }
    }
}
