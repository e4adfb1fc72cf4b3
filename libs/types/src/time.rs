//! Time in UTC and whole microseconds, which Postgres stores without loss.

use chrono::{Datelike as _, NaiveDate};

/// A point in time. Get the current one from `hexcab_chassis::Clock`, never from the system clock.
pub type Timestamp = chrono::DateTime<chrono::Utc>;

/// Reads a date such as `2026-12-31`. The year must have four digits, because `26-12-31` would be
/// in the year 26.
pub fn parse_date(text: &str) -> Option<NaiveDate> {
    text.parse::<NaiveDate>()
        .ok()
        .filter(|date| (0..=9999).contains(&date.year()))
        .filter(|date| text.contains(&format!("{:04}", date.year())))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_date_has_a_year_of_four_digits() {
        for (text, read) in [
            ("2026-12-31", "2026-12-31"),
            ("2026-5-3", "2026-05-03"),
            ("0001-01-01", "0001-01-01"),
        ] {
            assert_eq!(parse_date(text).unwrap().to_string(), read);
        }
        for wrong in [
            "",
            "26-12-31",
            "2026-02-30",
            "31.12.2026",
            "-2026-12-31",
            "+12026-12-31",
        ] {
            assert_eq!(parse_date(wrong), None, "{wrong}");
        }
    }
}
