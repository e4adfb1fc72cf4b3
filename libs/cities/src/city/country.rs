//! The country of a city, which decides what a phone number without a country code means, and the
//! language of messages to users who have chosen none.

use super::{
    City,
    check::{CheckResult, require},
};

const COUNTRIES: &str = include_str!("country/countries.txt");

impl City {
    /// The code of the country (ISO 3166-1 alpha-2): the one in the file, or else that of the time
    /// zone. `None` for a time zone that belongs to no country, such as `UTC`.
    pub fn country(&self) -> Option<&str> {
        self.country
            .as_deref()
            .or_else(|| country_of_time_zone(self.time_zone.name()))
    }

    /// The built-in language that suits the country: `de` or `en`. A country with several
    /// languages, such as Switzerland, has English.
    pub fn language(&self) -> &'static str {
        match self.country() {
            Some("AT" | "DE" | "LI") => "de",
            _ => "en",
        }
    }
}

/// The code of the country to which a time zone of the IANA database belongs.
pub fn country_of_time_zone(name: &str) -> Option<&'static str> {
    countries()
        .find(|(_, zones)| zones.split(' ').any(|zone| zone == name))
        .map(|(code, _)| code)
}

/// Each code with the names of its time zones.
fn countries() -> impl Iterator<Item = (&'static str, &'static str)> {
    COUNTRIES
        .lines()
        .filter(|line| !line.starts_with('#'))
        .map(|line| line.split_once(' ').unwrap_or((line, "")))
}

pub(super) fn is_country(text: &str) -> bool {
    countries().any(|(code, _)| code == text)
}

pub(super) fn check(city: &City) -> CheckResult {
    let Some(country) = &city.country else {
        return Ok(());
    };
    let is_known = is_country(country);
    let example = country_of_time_zone(city.time_zone.name()).unwrap_or("DE");
    let rule = format!("must be the two capital letters of ISO 3166, such as {example:?}");
    require("country", is_known, &rule, &format_args!("{country:?}"))
}
