//! When and where rides may be ordered at a customer's cost.

use std::fmt;

use chrono::{Datelike as _, NaiveDateTime, NaiveTime, Weekday};
use hexcab_types::Point;
use serde::{Deserialize, Serialize};

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct OrderRules {
    /// Without any, all times are allowed.
    pub hours: Vec<OrderHours>,
    /// Without any, all places are allowed.
    pub areas: Vec<OrderArea>,
    pub max_ride_minor: Option<i64>,
}

impl OrderRules {
    /// `pickup_at` is the local time of the city.
    pub fn allows_time(&self, pickup_at: NaiveDateTime) -> bool {
        self.hours.is_empty() || self.hours.iter().any(|hours| hours.contains(pickup_at))
    }

    /// One end is enough: a patient rides from home to the clinic and back.
    pub fn allows_way(&self, pickup: Point, dropoff: Option<Point>) -> bool {
        let is_inside = |point| self.areas.iter().any(|area| area.contains(point));
        self.areas.is_empty() || is_inside(pickup) || dropoff.is_some_and(is_inside)
    }
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct OrderHours {
    /// The days on which the hours begin. Without any, they begin on every day.
    pub weekdays: Vec<Weekday>,
    pub from: NaiveTime,
    /// Excluded. If it is not after `from`, it is on the next day.
    pub to: NaiveTime,
}

impl OrderHours {
    fn contains(&self, at: NaiveDateTime) -> bool {
        let begins_on = |day| self.weekdays.is_empty() || self.weekdays.contains(&day);
        let time = at.time();
        if self.from < self.to {
            begins_on(at.weekday()) && (self.from..self.to).contains(&time)
        } else if time >= self.from {
            begins_on(at.weekday())
        } else {
            time < self.to && begins_on(at.weekday().pred())
        }
    }
}

impl fmt::Display for OrderHours {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for day in &self.weekdays {
            write!(f, "{day} ")?;
        }
        let from = self.from.format("%H:%M");
        write!(f, "{from} to {}", self.to.format("%H:%M"))
    }
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct OrderArea {
    pub title: String,
    pub centre: Point,
    pub radius_m: i32,
}

impl OrderArea {
    fn contains(&self, point: Point) -> bool {
        self.centre.distance_m(point) <= f64::from(self.radius_m)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn hours_that_pass_midnight_belong_to_the_day_on_which_they_begin() {
        // 29 May 2026 is a Friday.
        for (from, to, at, expected) in [
            ("06:00", "20:00", "29T06:00", true),
            ("06:00", "20:00", "29T05:59", false),
            ("06:00", "20:00", "29T20:00", false),
            ("06:00", "20:00", "30T12:00", false),
            ("22:00", "05:00", "29T22:00", true),
            ("22:00", "05:00", "30T04:59", true),
            ("22:00", "05:00", "30T05:00", false),
            ("22:00", "05:00", "29T04:00", false),
            ("22:00", "05:00", "30T23:00", false),
            ("00:00", "00:00", "29T23:59", true),
            ("00:00", "00:00", "30T00:00", false),
        ] {
            let hours = OrderHours {
                weekdays: vec![Weekday::Fri],
                from: from.parse().unwrap(),
                to: to.parse().unwrap(),
            };
            let pickup_at = format!("2026-05-{at}:00").parse().unwrap();
            assert_eq!(hours.contains(pickup_at), expected, "{hours} at {at}");
        }
    }

    #[test]
    fn a_ride_begins_or_ends_in_an_area() {
        let north = |degrees: f64| Point::from_degrees(48.0 + degrees, 11.0).unwrap();
        let rules = OrderRules {
            areas: vec![OrderArea {
                title: "Clinic".to_owned(),
                centre: north(0.0),
                radius_m: 200,
            }],
            ..OrderRules::default()
        };
        let inside = north(0.0017);
        let outside = north(0.0019);
        for (pickup, dropoff, expected) in [
            (inside, Some(outside), true),
            (outside, Some(inside), true),
            (inside, None, true),
            (outside, Some(outside), false),
            (outside, None, false),
        ] {
            assert_eq!(rules.allows_way(pickup, dropoff), expected);
        }
        assert!(OrderRules::default().allows_way(outside, None));
    }
}
