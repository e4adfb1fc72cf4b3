//! Says what is wrong in a `city.toml`, in which line, and what to write instead.
//!
//! The authors of this file know prices, not TOML. So common mistakes, such as
//! `price_minor = 55.00`, get their own answer.

use chrono::NaiveDate;
use hexcab_types::Currency;
use toml::{
    Spanned,
    de::{DeTable, DeValue},
};

use super::{CityError, check::InvalidRule, percent};

/// Multipliers, which are in basis points.
const MULTIPLIERS: [&str; 5] = ["cap", "step", "hysteresis", "detour", "limit"];
/// Shares, which are in basis points.
const SHARES: [&str; 7] = [
    "tax",
    "driver_share",
    "surcharge",
    "reserve",
    "waiting_credit",
    "ride_weight",
    "assumed_follow",
];

#[derive(Debug, PartialEq, Eq)]
pub(super) struct Problem {
    /// The line, if it is known.
    pub(super) line: Option<usize>,
    pub(super) text: String,
}

impl Problem {
    /// A file that is not valid TOML, or has a value of the wrong type.
    pub(super) fn of_toml(text: &str, error: &toml::de::Error) -> Self {
        let message = error.message();
        let at = error.span().map(|span| span.start).filter(|at| *at > 0);
        let line = at.map(|at| line_at(text, at));
        if let Some(field) = message.strip_prefix("missing field ") {
            let text = format!("{field} is missing; docs/reference/city-toml.md describes it");
            return Self { line, text };
        }
        let setting = at.and_then(|at| Setting::at(text, at));
        let is_form = DeTable::parse(text).is_err()
            || message.starts_with("invalid type")
            || (message.contains("is not a date") && !message.contains("every year"));
        let right_form = setting
            .filter(|_| is_form)
            .and_then(|setting| setting.right_form(text, message));
        let message = message
            .replace("expected i64", "expected a whole number")
            .replace("expected u32", "expected a whole number of at least 0")
            .replace("expected u8", "expected a whole number of 0 to 255");
        let text = match (setting, right_form) {
            (Some(Setting { key, value }), Some(right)) => format!("{key} = {value}: {right}"),
            (Some(Setting { key, .. }), None) if !message.starts_with("unknown field") => {
                format!("{key}: {message}")
            }
            (Some(_) | None, _) => message,
        };
        Self { line, text }
    }

    /// The first share that looks like percent, such as `tax = 10`.
    pub(super) fn of_unclear_share(text: &str) -> Option<Self> {
        let (at, question) = percent::question(DeTable::parse(text).ok()?.get_ref())?;
        Some(Self {
            line: Some(line_at(text, at)),
            text: question,
        })
    }

    pub(super) fn in_file(self, file: &str) -> CityError {
        let Self { line, text } = self;
        CityError::Invalid {
            place: line.map_or_else(|| file.to_owned(), |line| format!("{file}: line {line}")),
            problem: text,
        }
    }

    /// A rule with a value that cannot be used.
    pub(super) fn of_rule(text: &str, invalid: &InvalidRule) -> Self {
        let InvalidRule {
            field,
            problem,
            same_name_above,
        } = invalid;
        let table = DeTable::parse(text).ok();
        let place = table.and_then(|table| place_in(table.get_ref(), field, *same_name_above));
        Self {
            line: place.filter(|at| *at > 0).map(|at| line_at(text, at)),
            text: format!("{field} {problem}"),
        }
    }
}

fn line_at(text: &str, at: usize) -> usize {
    let before = text.bytes().take(at);
    1 + before.filter(|byte| *byte == b'\n').count()
}

/// Where the value of a field is. A field can be a whole tariff, and the problem that something in
/// it is missing. This many items of a list with the same name are skipped.
fn place_in(table: &DeTable<'_>, field: &str, skipped: usize) -> Option<usize> {
    table.iter().find_map(|(name, value)| {
        let rest = below(field, name.get_ref())?;
        Some(place_of(value, rest, skipped))
    })
}

fn place_of(value: &Spanned<DeValue<'_>>, field: &str, skipped: usize) -> usize {
    let found = match value.get_ref() {
        DeValue::Table(table) => place_in(table, field, skipped),
        DeValue::Array(items) => {
            let mut places = items.iter().filter_map(|item| {
                let name = ["id", "name", "from"]
                    .into_iter()
                    .find_map(|name| item.get_ref().get(name)?.get_ref().as_str())?;
                Some(place_of(item, below(field, name)?, skipped))
            });
            places.nth(skipped)
        }
        DeValue::String(_)
        | DeValue::Integer(_)
        | DeValue::Float(_)
        | DeValue::Boolean(_)
        | DeValue::Datetime(_) => None,
    };
    found.unwrap_or_else(|| value.span().start)
}

/// The rest of a field after this name. Names of tariffs can contain dots.
fn below<'a>(field: &'a str, name: &str) -> Option<&'a str> {
    match field.strip_prefix(name)? {
        "" => Some(""),
        rest => rest.strip_prefix('.'),
    }
}

/// A line such as `price_minor = 55.00`, or a part of a line in an inline table.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Setting<'a> {
    key: &'a str,
    /// As it is written, with quotation marks.
    value: &'a str,
}

impl<'a> Setting<'a> {
    fn at(text: &'a str, at: usize) -> Option<Self> {
        let (before, after) = text.split_at_checked(at)?;
        let begin = before.rfind('\n').map_or(0, |end| end + 1);
        let end = after.find('\n').map_or(text.len(), |end| at + end);
        let line = text.get(begin..end)?;
        // In an inline table, the last `=` before the place belongs to it.
        let equals = before[begin..].rfind('=').or_else(|| line.find('='))?;
        let is_inline = line[..equals].contains(['{', '[']);
        let is_separator = |letter: char| !(letter.is_alphanumeric() || "_-".contains(letter));
        let mut names = line[..equals].trim_end().rsplit(is_separator);
        let value = line[equals + 1..].trim();
        let quote = value.chars().next().filter(|first| "\"'".contains(*first));
        let length = match quote {
            Some(quote) => value[1..].find(quote).map(|end| end + 2),
            None => value
                .find(|letter| letter == '#' || (is_inline && matches!(letter, ',' | '}' | ']'))),
        };
        Some(Self {
            key: names.next().filter(|key| !key.is_empty())?,
            value: value[..length.unwrap_or(value.len())].trim_end(),
        })
    }

    /// What to write instead, if this is a common mistake.
    fn right_form(self, text: &str, message: &str) -> Option<String> {
        let Self { key, value } = self;
        let inner = value.trim_matches(['"', '\'']);
        let is_text_wanted = message.contains("expected a string");
        if value.starts_with(['“', '”', '„', '‘', '’', '«']) {
            let inner = inner.trim_matches(['“', '”', '„', '‘', '’', '«', '»']);
            return Some(format!(
                "use straight quotation marks; write {key} = \"{inner}\""
            ));
        }
        if key.ends_with("_minor") {
            let amount = amount(inner, minor_digits(text))?;
            return Some(format!(
                "amounts are whole numbers in the smallest unit of the currency; write {key} = {amount}"
            ));
        }
        if SHARES.contains(&key) || MULTIPLIERS.contains(&key) {
            let rate = basis_points(key, inner)?;
            return Some(format!(
                "shares and multipliers are whole numbers, and 10000 is the whole; write {key} = {rate}"
            ));
        }
        if has_short_year(inner) {
            return Some("write the year with four digits, such as 2027-01-31".to_owned());
        }
        if let Some(date) = date(inner) {
            return Some(format!("dates begin with the year; write {key} = {date}"));
        }
        for (unit, meaning) in [("_ms", "milliseconds"), ("_s", "seconds"), ("_m", "metres")] {
            if key.ends_with(unit) {
                return Some(format!(
                    "write a whole number of {meaning} without the unit, such as {key} = 300"
                ));
            }
        }
        match inner.to_lowercase().as_str() {
            "true" | "yes" | "on" | "ja" => return Some(format!("write {key} = true")),
            "false" | "no" | "off" | "nein" => return Some(format!("write {key} = false")),
            _ => {}
        }
        let is_number = inner.parse::<f64>().is_ok();
        if value != inner && is_number && !is_text_wanted {
            return Some(format!(
                "numbers have no quotation marks; write {key} = {inner}"
            ));
        }
        let with_point = inner.replace(',', ".");
        if inner != with_point && with_point.parse::<f64>().is_ok() {
            return Some(format!(
                "numbers have a decimal point; write {key} = {with_point}"
            ));
        }
        let is_bare = value == inner && !value.is_empty() && !value.starts_with(['[', '{']);
        (is_bare && (is_text_wanted || !is_number))
            .then(|| format!("texts have quotation marks; write {key} = \"{value}\""))
    }
}

/// The digits after the decimal point in the currency of the file.
fn minor_digits(text: &str) -> u32 {
    let currency = text.lines().find_map(|line| {
        let rest = line.trim().strip_prefix("currency")?.trim_start();
        let code = rest.strip_prefix('=')?.trim_start().get(1..4)?;
        code.parse::<Currency>().ok()
    });
    currency.map_or(2, Currency::minor_digits)
}

/// `55.00`, `55,00` and `55 EUR` in the smallest unit of the currency. A plain number is one
/// already.
fn amount(text: &str, minor_digits: u32) -> Option<i64> {
    match text.parse() {
        Ok(amount) => Some(amount),
        Err(_) => {
            let scale = f64::from(10_u32.pow(minor_digits));
            Some((decimal(text)? * scale).round() as i64)
        }
    }
}

/// `0.19`, `19 %` and the multiplier `2.5` in basis points.
fn basis_points(key: &str, text: &str) -> Option<u32> {
    if let Ok(rate) = text.parse() {
        return Some(rate);
    }
    let number = decimal(text)?;
    let is_percent = text.contains('%') || (number > 1.0 && SHARES.contains(&key));
    let scale = if is_percent { 100.0 } else { 10_000.0 };
    Some((number * scale).round() as u32)
}

/// The number in a text such as `55,00 €`.
fn decimal(text: &str) -> Option<f64> {
    let number = text.trim_matches(|letter: char| !letter.is_ascii_digit());
    number.replace(',', ".").parse().ok()
}

/// Whether the text is a date such as `27-01-02`, which can begin with the year or with the day.
fn has_short_year(text: &str) -> bool {
    let is_short = |number: &str| number.len() <= 2 && number.parse::<u32>().is_ok();
    text.split('-').count() == 3 && text.split('-').all(is_short)
}

/// The date in a text such as `31.01.2027`.
fn date(text: &str) -> Option<NaiveDate> {
    let numbers: Vec<u32> = text
        .split(['.', '/', '-'])
        .map(|number| number.parse().ok())
        .collect::<Option<_>>()?;
    let &[first, second, third] = numbers.as_slice() else {
        return None;
    };
    let (year, month, day) = if first > 31 {
        (first, second, third)
    } else {
        (third, second, first)
    };
    let year = if year < 100 { 2_000 + year } else { year };
    let date = |month, day| NaiveDate::from_ymd_opt(year.cast_signed(), month, day);
    date(month, day).or_else(|| date(day, month))
}

#[cfg(test)]
mod tests {
    use crate::City;

    const SF: &str = include_str!("../../../../infra/cities/sf/city.toml");

    /// The error about a file with this line in a tariff.
    fn about(line: &str) -> String {
        let tariff = "[[tariffs]]\nname = \"Airport\"\nprice_minor = 1\n";
        let text = format!("{SF}\n{tariff}{line}\n");
        let error = City::parse("city.toml", &text).unwrap_err().to_string();
        let place = format!("city.toml: line {}: ", text.lines().count());
        let problem = error.strip_prefix(&place);
        problem
            .unwrap_or_else(|| panic!("{line}: {error}"))
            .to_owned()
    }

    #[test]
    fn a_common_mistake_is_answered_with_the_right_form() {
        for (line, right) in [
            ("surcharge_minor = 55.00", "surcharge_minor = 5500"),
            ("surcharge_minor = 55,00", "surcharge_minor = 5500"),
            ("surcharge_minor = 5 EUR", "surcharge_minor = 500"),
            ("surcharge_minor = \"550\"", "surcharge_minor = 550"),
            ("surcharge = 0.2", "surcharge = 2000"),
            ("surcharge = 20 %", "surcharge = 2000"),
            ("from = 01.02.2027", "from = 2027-02-01"),
            ("from = \"1.2.27\"", "from = 2027-02-01"),
            ("until = 2027-2-1", "until = 2027-02-01"),
            (
                "from = \"27-01-02\"",
                "the year with four digits, such as 2027-01-31",
            ),
            (
                "from = 27-01-02",
                "the year with four digits, such as 2027-01-31",
            ),
            ("hours = 22:00-06:00", "hours = \"22:00-06:00\""),
            ("days = sat # and more", "days = \"sat\""),
            ("days = “sat”", "days = \"sat\""),
            ("until = 12/31/2027", "until = 2027-12-31"),
            ("colour = 1,5", "colour = 1.5"),
            ("both_ways = yes", "both_ways = true"),
            ("both_ways = \"false\"", "both_ways = false"),
        ] {
            let problem = about(line);
            let expected = format!("write {right}");
            assert!(problem.ends_with(&expected), "{line}: {problem}");
        }
        let problem = about("surcharge_minor = 55.00");
        assert!(
            problem.starts_with("surcharge_minor = 55.00: amounts are"),
            "{problem}"
        );
    }

    #[test]
    fn other_errors_name_the_field() {
        for (line, expected) in [
            ("colour = \"red\"", "unknown field `colour`"),
            ("hours = \"22-6\"", "hours: \"22-6\" are no hours"),
            ("surcharge_minor =", "surcharge_minor: "),
        ] {
            let problem = about(line);
            assert!(problem.starts_with(expected), "{line}: {problem}");
        }
    }

    #[test]
    fn of_tariffs_with_the_same_name_the_invalid_one_is_found() {
        let night = |product: &str, per_km: i64| {
            format!(
                "[[tariffs]]\nname = \"Night\"\nproducts = \"{product}\"\nper_km_minor = {per_km}\n"
            )
        };
        let text = format!("{SF}\n{}{}", night("standard", 125), night("xl", -5));
        let line = text.lines().count();
        let error = City::parse("city.toml", &text).unwrap_err().to_string();
        let expected = format!("city.toml: line {line}: tariffs.Night.per_km_minor must be 0 to");
        assert!(error.starts_with(&expected), "{error}");
    }

    #[test]
    fn the_line_of_an_invalid_rule_is_found() {
        let zone = "[zones.airport]\nlat = 37.7\nlon = -122.4\nradius_m = 900\n";
        let tariff = "[[tariffs]]\nname = \"St. Mary\"\nprice_minor = 1\n";
        let text = format!("{SF}\n{zone}waiting_free_s = 90000\n");
        let line = text.lines().count();
        let error = City::parse("city.toml", &text).unwrap_err().to_string();
        let expected = format!("city.toml: line {line}: zones.airport.waiting_free_s must be 0 to");
        assert!(error.starts_with(&expected), "{error}");

        let text = format!("{SF}\n{zone}{tariff}pickup = \"moon\"\n");
        let error = City::parse("city.toml", &text).unwrap_err().to_string();
        assert!(
            error.contains("tariffs.St. Mary.pickup must be zones of this file (airport)"),
            "{error}"
        );
        assert!(error.starts_with("city.toml: line "), "{error}");
    }
}
