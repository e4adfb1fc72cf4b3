//! What a user has chosen: language, channels and quiet hours.

use chrono::NaiveTime;
use hexcab_cities::Tz;
use hexcab_types::Timestamp;

use super::message::Kind;

/// The form of the times of quiet hours.
pub const TIME: &str = "%H:%M";

/// The time of each day in which devices stay silent.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct QuietHours {
    pub from: NaiveTime,
    /// When the quiet hours end. If this is earlier than the beginning, they end on the next day.
    pub to: NaiveTime,
    /// The time zone of both.
    pub time_zone: Tz,
}

impl QuietHours {
    /// Whether it is quiet at this time. The clock on the wall counts, also on days on which it
    /// changes.
    pub fn contain(&self, at: Timestamp) -> bool {
        let time = at.with_timezone(&self.time_zone).time();
        if self.from <= self.to {
            (self.from..self.to).contains(&time)
        } else {
            time >= self.from || time < self.to
        }
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Preferences {
    /// The language, or an empty text for the default of the service.
    pub language: String,
    pub push: bool,
    /// Whether text messages are sent.
    pub sms: bool,
    /// When devices stay silent.
    pub quiet_hours: Option<QuietHours>,
}

/// The preferences of a user who has chosen nothing.
impl Default for Preferences {
    fn default() -> Self {
        Self {
            language: String::new(),
            push: true,
            sms: true,
            quiet_hours: None,
        }
    }
}

impl Preferences {
    /// Whether the user can be disturbed with a message of this kind at this time.
    pub fn allow(&self, kind: Kind, at: Timestamp) -> bool {
        let is_quiet = self.quiet_hours.is_some_and(|quiet| quiet.contain(at));
        !is_quiet || kind.ignores_quiet_hours()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn quiet(from: &str, to: &str, time_zone: &str) -> QuietHours {
        QuietHours {
            from: NaiveTime::parse_from_str(from, TIME).unwrap(),
            to: NaiveTime::parse_from_str(to, TIME).unwrap(),
            time_zone: time_zone.parse().unwrap(),
        }
    }

    #[test]
    fn quiet_hours_follow_the_clock_on_the_wall() {
        let night = quiet("22:00", "07:00", "Europe/Berlin");
        let noon = quiet("12:00", "13:30", "America/Los_Angeles");
        let never = quiet("08:00", "08:00", "UTC");
        for (hours, at, expected) in [
            (night, "2026-05-30T19:59:59Z", false),
            (night, "2026-05-30T20:00:00Z", true),
            (night, "2026-05-31T04:59:00Z", true),
            (night, "2026-05-31T05:00:00Z", false),
            // In winter, the same hours are an hour later in UTC.
            (night, "2026-12-30T20:30:00Z", false),
            (night, "2026-12-30T21:00:00Z", true),
            (noon, "2026-05-30T19:15:00Z", true),
            (noon, "2026-05-30T20:30:00Z", false),
            (never, "2026-05-30T08:00:00Z", false),
        ] {
            assert_eq!(hours.contain(at.parse().unwrap()), expected, "{at}");
        }
    }

    #[test]
    fn offers_and_what_people_in_the_street_need_ignore_quiet_hours() {
        let preferences = Preferences {
            quiet_hours: Some(quiet("22:00", "07:00", "UTC")),
            ..Preferences::default()
        };
        let at = |text: &str| text.parse().unwrap();
        let night = at("2026-05-30T23:00:00Z");
        let day = at("2026-05-30T12:00:00Z");
        for (kind, at_night) in [
            (Kind::OfferMade, true),
            (Kind::DriverArrived, true),
            (Kind::DriverFound, false),
            (Kind::Refunded, false),
        ] {
            assert_eq!(preferences.allow(kind, night), at_night, "{kind:?}");
            assert!(preferences.allow(kind, day), "{kind:?}");
        }
        assert!(Preferences::default().allow(Kind::Refunded, night));
    }
}
