//! Times in arguments: RFC 3339, or without a zone in the city's time zone.

use anyhow::Context as _;
use chrono::{NaiveDate, NaiveDateTime, TimeZone as _};
use hexcab_cities::City;
use hexcab_types::Timestamp;

/// Accepted formats for a time without a time zone.
const LOCAL_FORMATS: [&str; 3] = ["%Y-%m-%dT%H:%M", "%Y-%m-%dT%H:%M:%S", "%Y-%m-%d %H:%M"];

/// Parses an RFC 3339 time, or a time without a zone, which is in the city's time zone.
///
/// # Errors
/// Fails when the text is neither, or when the local time does not exist because clocks were set
/// forward.
pub fn parse(flag: &str, text: &str, city: &City) -> anyhow::Result<Timestamp> {
    if let Ok(time) = text.parse::<Timestamp>() {
        return Ok(time);
    }
    let local = LOCAL_FORMATS
        .iter()
        .find_map(|format| NaiveDateTime::parse_from_str(text, format).ok()).with_context(|| {
        let problem = match (text.parse::<NaiveDate>().is_ok(), text.contains(':')) {
            (true, _) => "has no time of day",
            (false, true) => "has no date that can be read",
            (false, false) => "is not a date with a time of day",
        };
        format!(
            "{flag} {text:?} {problem}; write it as \"2027-01-01 23:00\", by the clocks of the city, or in RFC 3339 format"
        )
    })?;
    let zoned = city
        .time_zone
        .from_local_datetime(&local)
        .earliest()
        .with_context(|| {
            format!(
                "{flag} {text}: this time does not exist in {}, because clocks were set forward",
                city.time_zone
            )
        })?;
    Ok(zoned.to_utc())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_time_without_a_zone_is_in_the_citys_time_zone() {
        let city = City::load("sf").unwrap();
        let time = |text| parse("--from", text, &city).map(|time| time.to_rfc3339());
        assert_eq!(
            time("2008-05-30T17:00").unwrap(),
            "2008-05-31T00:00:00+00:00"
        );
        assert_eq!(
            time("2008-05-30T17:00:00Z").unwrap(),
            "2008-05-30T17:00:00+00:00"
        );
        for (wrong, problem) in [
            ("Friday 23:00", "\"Friday 23:00\" has no date"),
            ("2027-01-01", "has no time of day"),
            ("yesterday", "is not a date with a time of day"),
        ] {
            let error = time(wrong).unwrap_err().to_string();
            assert!(
                error.contains(problem) && error.contains("write it as \"2027-01-01 23:00\""),
                "{error}"
            );
        }
        assert!(
            time("2008-03-09T02:30")
                .unwrap_err()
                .to_string()
                .contains("does not exist")
        );
    }
}
