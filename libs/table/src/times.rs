//! Parses dates and times as people, spreadsheets and databases write them. The result does not
//! depend on a time zone or on other rows.
//!
//! Accepted are `2024-05-30T08:00:00+02:00`, `2024-05-30 08:00:00+02`, `… UTC`, `30.05.2024 08:00`,
//! `5/30/2024 8:00 AM`, `30-May-24 08:00`, `20240530080000`, and seconds, milliseconds,
//! microseconds and nanoseconds since 1970.

use chrono::{DateTime, NaiveDate, NaiveDateTime, NaiveTime, TimeDelta};
use hexcab_types::Timestamp;

/// The order of day, month and year in a date such as 05/06/24.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DateOrder {
    /// The date means 5 June 2024.
    DayFirst,
    /// The date means 6 May 2024.
    MonthFirst,
    /// The date means 24 June 2005.
    YearFirst,
}

impl DateOrder {
    pub const ALL: [Self; 3] = [Self::DayFirst, Self::MonthFirst, Self::YearFirst];

    /// The order with this [`DateOrder::name`].
    pub fn named(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|order| order.name() == name)
    }

    /// The name on the command line.
    pub const fn name(self) -> &'static str {
        match self {
            Self::DayFirst => "day-first",
            Self::MonthFirst => "month-first",
            Self::YearFirst => "year-first",
        }
    }
}

/// A parsed date and time.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ParsedTime {
    /// An exact time, because the text has an offset or counts from 1970.
    Instant(Timestamp),
    /// A local time without an offset.
    Local(NaiveDateTime),
}

/// The reason why a text is not a date and time.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum TimeProblem {
    Unknown,
    /// An Excel date number, which counts days since 1900.
    DateNumber,
    /// A date without a time of day.
    DateOnly,
    /// The date depends on the order of day, month and year.
    Order,
}

/// The three numbers of a date with an unknown order, with their number of digits.
#[derive(Debug, Clone, Copy)]
pub(crate) struct DateNumbers([(i32, usize); 3]);

#[derive(Debug, Clone, Copy)]
enum DatePart {
    Number(i32, usize),
    Month(i32),
}

const MONTHS: [&str; 12] = [
    "jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec",
];

/// The spaces that programs write before AM and PM.
const BLANKS: [char; 4] = [' ', '\t', '\u{a0}', '\u{202f}'];

/// Parses a date and time. `order` is used for dates such as 05/06/2024.
///
/// # Errors
/// Fails if the text is no date and time, or needs an `order` and there is none.
pub fn read(text: &str, order: Option<DateOrder>) -> Result<ParsedTime, TimeProblem> {
    if let Some(number) = number(text) {
        return number;
    }
    let (date, rest) = day(text, order)?;
    if rest.is_empty() {
        return Err(TimeProblem::DateOnly);
    }
    let (time, rest) = clock(rest).ok_or(TimeProblem::Unknown)?;
    let local = date.and_time(time);
    match offset_s(rest).ok_or(TimeProblem::Unknown)? {
        None => Ok(ParsedTime::Local(local)),
        Some(offset_s) => Ok(ParsedTime::Instant(
            (local - TimeDelta::seconds(offset_s)).and_utc(),
        )),
    }
}

/// Parses a date without a time. Spreadsheets may write midnight behind it.
///
/// # Errors
/// Fails if the text is no date, or needs an `order` and there is none.
pub(crate) fn read_date(text: &str, order: Option<DateOrder>) -> Result<NaiveDate, TimeProblem> {
    match number(text) {
        Some(Err(TimeProblem::DateOnly)) => {
            NaiveDate::parse_from_str(text, "%Y%m%d").map_err(|_| TimeProblem::Unknown)
        }
        Some(Err(problem)) => Err(problem),
        Some(Ok(_)) => Err(TimeProblem::Unknown),
        None => {
            let (date, rest) = day(text, order)?;
            let is_midnight = clock(rest).is_some_and(|(time, _)| time == NaiveTime::MIN);
            let is_date = rest.is_empty() || is_midnight;
            is_date.then_some(date).ok_or(TimeProblem::Unknown)
        }
    }
}

/// Parses a date, and ignores a time behind it.
///
/// # Errors
/// Fails for the same reasons as [`read_date`].
pub fn read_day(text: &str, order: Option<DateOrder>) -> Result<NaiveDate, TimeProblem> {
    read_date(text, order).or_else(|_| Ok(day(text, order)?.0))
}

/// Parses the date at the beginning of the text. Returns it with the time behind it.
fn day(text: &str, order: Option<DateOrder>) -> Result<(NaiveDate, &str), TimeProblem> {
    let (parts, by_dots, rest) = parts(text).ok_or(TimeProblem::Unknown)?;
    let date = match numbers(parts, by_dots) {
        Some(numbers) => numbers.date(order.ok_or(TimeProblem::Order)?),
        None => date(parts),
    };
    let is_between = |letter| BLANKS.contains(&letter) || matches!(letter, 'T' | 't' | ',');
    let rest = rest.trim_start_matches(is_between);
    Ok((date.ok_or(TimeProblem::Unknown)?, rest))
}

/// The numbers of a date whose order is unknown, if the text begins with one.
pub(crate) fn ordered(text: &str) -> Option<DateNumbers> {
    let (parts, by_dots, _) = parts(text)?;
    numbers(parts, by_dots)
}

impl DateNumbers {
    /// The date in a given order, or `None` if there is no such day.
    pub(crate) fn date(self, order: DateOrder) -> Option<NaiveDate> {
        let [a, b, c] = self.0;
        let ((year, digits), month, day) = match order {
            DateOrder::DayFirst => (c, b.0, a.0),
            DateOrder::MonthFirst => (c, a.0, b.0),
            // With the year first, the year must have two digits, and the last number must be a
            // day.
            DateOrder::YearFirst if a.1 == 2 && c.1 <= 2 => (a, b.0, c.0),
            DateOrder::YearFirst => return None,
        };
        day_of(full_year(year, digits)?, month, day)
    }
}

/// Parses a number, such as the seconds since 1970.
fn number(text: &str) -> Option<Result<ParsedTime, TimeProblem>> {
    let (whole, fraction) = text.split_once('.').unwrap_or((text, "0"));
    let is_number = |text: &str| !text.is_empty() && text.bytes().all(|it| it.is_ascii_digit());
    if !is_number(whole) || !is_number(fraction) {
        return None;
    }
    let since_1970 = |a_second: i64| {
        let at = whole.parse::<i64>().ok()? / a_second;
        Some(ParsedTime::Instant(DateTime::from_timestamp(at, 0)?))
    };
    let found = match whole.len() {
        9 | 10 => since_1970(1),
        13 => since_1970(1_000),
        16 => since_1970(1_000_000),
        19 => since_1970(1_000_000_000),
        14 => NaiveDateTime::parse_from_str(whole, "%Y%m%d%H%M%S")
            .ok()
            .map(ParsedTime::Local),
        8 => return Some(Err(TimeProblem::DateOnly)),
        5 => return Some(Err(TimeProblem::DateNumber)),
        _ => None,
    };
    Some(found.ok_or(TimeProblem::Unknown))
}

/// The three parts of a date, whether they are separated by dots, and the rest of the text.
fn parts(text: &str) -> Option<([DatePart; 3], bool, &str)> {
    let (a, rest) = part(text)?;
    let by_dots = rest.starts_with('.');
    let (b, rest) = part(between(rest)?)?;
    let (c, rest) = part(between(rest)?)?;
    Some(([a, b, c], by_dots, rest))
}

fn part(text: &str) -> Option<(DatePart, &str)> {
    let is_digit = text.starts_with(|letter: char| letter.is_ascii_digit());
    let end = text.find(|letter: char| {
        letter.is_ascii_digit() != is_digit || !letter.is_ascii_alphanumeric()
    });
    let (part, rest) = text.split_at(end.unwrap_or(text.len()));
    if is_digit {
        let number = part.parse().ok().filter(|_| part.len() <= 4)?;
        return Some((DatePart::Number(number, part.len()), rest));
    }
    let letters = part.get(..3)?;
    let month = MONTHS
        .iter()
        .position(|month| month.eq_ignore_ascii_case(letters))?;
    Some((DatePart::Month(month as i32 + 1), rest))
}

/// The text after the separator between two parts of a date, or `None` if there is no separator.
fn between(text: &str) -> Option<&str> {
    let rest = text.trim_start_matches(|letter| {
        BLANKS.contains(&letter) || matches!(letter, '-' | '/' | '.' | ',')
    });
    (rest.len() < text.len()).then_some(rest)
}

/// The three numbers of a date, if they have several possible orders. With dots, the day is always
/// first.
fn numbers([a, b, c]: [DatePart; 3], by_dots: bool) -> Option<DateNumbers> {
    let [
        DatePart::Number(a, a_digits),
        DatePart::Number(b, b_digits),
        DatePart::Number(c, c_digits),
    ] = [a, b, c]
    else {
        return None;
    };
    let is_ordered = !by_dots && a_digits <= 2 && b_digits <= 2;
    is_ordered.then_some(DateNumbers([(a, a_digits), (b, b_digits), (c, c_digits)]))
}

/// Reads a date that has only one possible order.
fn date([a, b, c]: [DatePart; 3]) -> Option<NaiveDate> {
    match (a, b, c) {
        (
            DatePart::Number(year, 4),
            DatePart::Number(month, _) | DatePart::Month(month),
            DatePart::Number(day, _),
        ) => day_of(year, month, day),
        (
            DatePart::Number(day, _),
            DatePart::Number(month, _) | DatePart::Month(month),
            DatePart::Number(year, digits),
        )
        | (DatePart::Month(month), DatePart::Number(day, _), DatePart::Number(year, digits)) => {
            day_of(full_year(year, digits)?, month, day)
        }
        _ => None,
    }
}

fn full_year(year: i32, digits: usize) -> Option<i32> {
    match digits {
        4 => Some(year),
        2 if year < 70 => Some(2000 + year),
        2 => Some(1900 + year),
        _ => None,
    }
}

fn day_of(year: i32, month: i32, day: i32) -> Option<NaiveDate> {
    NaiveDate::from_ymd_opt(year, month.try_into().ok()?, day.try_into().ok()?)
}

/// Parses a time of day. Returns it with the rest of the text.
fn clock(text: &str) -> Option<(NaiveTime, &str)> {
    let (hour, rest) = two_digits(text)?;
    let minutes = next_two(rest);
    let (minute, rest) = minutes.unwrap_or((0, rest));
    let (second, mut rest) = next_two(rest).unwrap_or((0, rest));
    if let Some(fraction) = rest.strip_prefix(['.', ',']) {
        rest = fraction.trim_start_matches(|letter: char| letter.is_ascii_digit());
    }
    let behind = rest.trim_start_matches(BLANKS);
    let half = |name: &str| {
        let own = behind.get(..name.len())?;
        own.eq_ignore_ascii_case(name)
            .then(|| &behind[name.len()..])
    };
    let before_noon = half("am").or_else(|| half("a.m."));
    let after_noon = half("pm").or_else(|| half("p.m."));
    let hour = match (before_noon, after_noon) {
        (None, None) if minutes.is_none() => return None,
        (None, None) => hour,
        _ if !(1..=12).contains(&hour) => return None,
        (Some(_), _) => hour % 12,
        (None, Some(_)) => hour % 12 + 12,
    };
    let time = NaiveTime::from_hms_opt(hour, minute, second)?;
    Some((time, before_noon.or(after_noon).unwrap_or(rest)))
}

fn two_digits(text: &str) -> Option<(u32, &str)> {
    let end = text.find(|letter: char| !letter.is_ascii_digit());
    let (digits, rest) = text.split_at(end.unwrap_or(text.len()));
    let number = digits.parse().ok().filter(|_| digits.len() <= 2)?;
    Some((number, rest))
}

/// Parses minutes or seconds after a colon, or after a dot as in Finland.
fn next_two(text: &str) -> Option<(u32, &str)> {
    let (number, rest) = two_digits(text.strip_prefix([':', '.'])?)?;
    (text.len() - rest.len() == 3).then_some((number, rest))
}

/// Parses the offset from UTC in seconds. The inner value is `None` if there is no offset, and the
/// outer one if it is invalid.
fn offset_s(text: &str) -> Option<Option<i64>> {
    // Java writes the time zone after the offset: +02:00[Europe/Berlin].
    let text = text.split('[').next()?.trim_matches(BLANKS);
    if text.is_empty() {
        return Some(None);
    }
    if ["z", "utc", "gmt"]
        .iter()
        .any(|name| text.eq_ignore_ascii_case(name))
    {
        return Some(Some(0));
    }
    let (sign, digits) = match text.strip_prefix('+') {
        Some(digits) => (1, digits),
        None => (-1, text.strip_prefix(['-', '\u{2212}'])?),
    };
    let digits = digits.replace(':', "");
    let number: i64 = digits.parse().ok()?;
    let minutes = match digits.len() {
        2 => number * 60,
        4 => number / 100 * 60 + number % 100,
        _ => return None,
    };
    (minutes <= 14 * 60).then_some(Some(sign * minutes * 60))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Formats the result. `Z` at the end marks an exact time.
    fn formatted(text: &str, order: Option<DateOrder>) -> Result<String, TimeProblem> {
        read(text, order).map(|moment| match moment {
            ParsedTime::Instant(at) => at.format("%Y-%m-%d %H:%M:%SZ").to_string(),
            ParsedTime::Local(at) => at.format("%Y-%m-%d %H:%M:%S").to_string(),
        })
    }

    #[test]
    fn times_are_read_in_many_formats() {
        for text in [
            "2024-05-30T14:00:00",
            "2024-05-30 14:00",
            "2024-05-30T14:00",
            "2024-05-30 14:00:00.123456",
            "2024/05/30 14:00:00",
            "30.05.2024 14:00",
            "30.5.24 14.00",
            "30.05.2024, 14:00:00",
            "30-May-2024 14:00:00",
            "30-MAY-24 02.00.00 PM",
            "May 30, 2024 2:00 PM",
            "30 May 2024 2 pm",
            "20240530140000",
        ] {
            assert_eq!(
                formatted(text, None).as_deref(),
                Ok("2024-05-30 14:00:00"),
                "{text}"
            );
        }
        for text in [
            "2024-05-30T14:00:00Z",
            "2024-05-30 16:00:00+02",
            "2024-05-30 16:00:00 +0200",
            "2024-05-30T19:30:00+05:30",
            "2024-05-30T16:00:00+02:00[Europe/Berlin]",
            "2024-05-30 07:00:00-07",
            "2024-05-30 14:00:00 UTC",
            "2024-05-30 14:00:00.000000 UTC",
            "1717077600",
            "1717077600.0",
            "1717077600000",
            "1717077600000000",
            "1717077600000000000",
        ] {
            assert_eq!(
                formatted(text, None).as_deref(),
                Ok("2024-05-30 14:00:00Z"),
                "{text}"
            );
        }
    }

    #[test]
    fn dates_are_read_without_a_time() {
        let read = |text: &str| read_date(text, None).map(|date| date.to_string());
        for text in [
            "2027-05-30",
            "20270530",
            "30.05.2027",
            "30-May-27",
            "May 30, 2027",
            "2027-05-30 00:00:00",
            "2027-05-30T00:00:00",
        ] {
            assert_eq!(read(text).as_deref(), Ok("2027-05-30"), "{text}");
        }
        for (text, expected) in [
            ("05/06/2027", TimeProblem::Order),
            ("46537", TimeProblem::DateNumber),
            ("2027-05-30 08:00", TimeProblem::Unknown),
            ("05/2027", TimeProblem::Unknown),
            ("1717077600", TimeProblem::Unknown),
            ("20271330", TimeProblem::Unknown),
            ("soon", TimeProblem::Unknown),
        ] {
            assert_eq!(read(text), Err(expected), "{text}");
        }
    }

    #[test]
    fn the_order_of_day_and_month_is_never_guessed() {
        use DateOrder::{DayFirst, MonthFirst, YearFirst};
        for (text, order, expected) in [
            ("05/06/2024 08:00", None, Err(TimeProblem::Order)),
            ("05/30/2024 08:00", None, Err(TimeProblem::Order)),
            (
                "05/06/2024 08:00",
                Some(DayFirst),
                Ok("2024-06-05 08:00:00"),
            ),
            (
                "05/06/2024 08:00",
                Some(MonthFirst),
                Ok("2024-05-06 08:00:00"),
            ),
            ("5/30/24 8:00", Some(MonthFirst), Ok("2024-05-30 08:00:00")),
            ("24-05-30 08:00", Some(YearFirst), Ok("2024-05-30 08:00:00")),
            (
                "05/30/2024 08:00",
                Some(DayFirst),
                Err(TimeProblem::Unknown),
            ),
            (
                "05/06/2024 08:00",
                Some(YearFirst),
                Err(TimeProblem::Unknown),
            ),
        ] {
            let formatted = formatted(text, order);
            assert_eq!(formatted.as_deref().map_err(|it| *it), expected, "{text}");
        }
    }

    #[test]
    fn the_error_says_why_a_text_is_not_a_time() {
        for (text, expected) in [
            ("45442", TimeProblem::DateNumber),
            ("45442.3333333", TimeProblem::DateNumber),
            ("20240530", TimeProblem::DateOnly),
            ("2024-05-30", TimeProblem::DateOnly),
            ("30.05.2024", TimeProblem::DateOnly),
            ("yesterday", TimeProblem::Unknown),
            ("2024-05-30 25:00", TimeProblem::Unknown),
            ("2024-05-30 14:00 PM", TimeProblem::Unknown),
            ("2024-05-30 14:00 CEST", TimeProblem::Unknown),
            ("2024-05-30 14", TimeProblem::Unknown),
            ("2024-13-30 14:00", TimeProblem::Unknown),
            ("1.7E+09", TimeProblem::Unknown),
            ("12", TimeProblem::Unknown),
            ("", TimeProblem::Unknown),
        ] {
            assert_eq!(read(text, None), Err(expected), "{text}");
        }
    }
}
