//! Answers questions of a fleet's owner with recorded days. The first line is the answer; the
//! figures behind it follow.

mod cars;
mod learning;
mod repositioning;
mod surge;
mod tariff;

use std::{num::NonZero, process::ExitCode};

use chrono::NaiveDate;
use comfy_table::Table;
use hexcab_chassis::Clock;
use hexcab_cities::City;
use hexcab_evaluate::{Evaluation, Evaluator};
use hexcab_stack::terminal;
use hexcab_types::Currency;
use serde::Serialize;

use crate::{
    cli::{Question, RecordingArguments},
    command::city::city_for_data,
};

/// Answers a question.
///
/// # Errors
/// Fails when the data or a city's rules cannot be read, or when no recorded day fits the question.
pub fn answer(question: &Question) -> anyhow::Result<ExitCode> {
    match question {
        Question::Cars(arguments) => cars::answer(arguments)?,
        Question::Tariff(arguments) => tariff::answer(arguments)?,
        Question::Repositioning(arguments) => repositioning::answer(arguments)?,
        Question::Learning(arguments) => learning::answer(arguments)?,
        Question::Surge(arguments) => surge::answer(arguments)?,
    }
    Ok(ExitCode::SUCCESS)
}

/// The first day on which all prices of these cities are valid, but not a day before today.
pub fn date_of_prices(cities: &[&City]) -> NaiveDate {
    let changes = |city: &&City| {
        let products = city
            .products
            .iter()
            .flat_map(|product| &product.changes)
            .map(|change| change.from.0);
        let tariffs = city
            .tariffs
            .iter()
            .filter_map(|tariff| tariff.from)
            .map(|from| from.0);
        products.chain(tariffs).max()
    };
    let latest = cities.iter().filter_map(changes).max();
    let today = Clock::system().now().date_naive();
    latest.map_or(today, |latest| latest.max(today))
}

/// The city whose rules apply.
fn city(arguments: &RecordingArguments) -> anyhow::Result<City> {
    city_for_data(arguments.city.as_deref(), &arguments.data)
}

fn read(arguments: &RecordingArguments, city: City) -> anyhow::Result<Evaluator> {
    terminal::step("reading the recorded days");
    Ok(Evaluator::read(city, &arguments.data)?)
}

/// The parameters that follow from the city's rules.
fn evaluation(arguments: &RecordingArguments, city: &City) -> Evaluation {
    Evaluation {
        threads: arguments.threads.map_or_else(
            || std::thread::available_parallelism().map_or(1, NonZero::get),
            usize::from,
        ),
        ..Evaluation::of_city(city)
    }
}

/// The latest complete days for which `fits` holds, up to `most`, or all of those that were named.
/// With `has_earlier`, the first recorded day is left out, because a forecast needs an earlier one.
fn days(
    arguments: &RecordingArguments,
    evaluator: &Evaluator,
    most: usize,
    has_earlier: bool,
    fits: impl Fn(NaiveDate) -> bool,
) -> Vec<NaiveDate> {
    let mut days: Vec<NaiveDate> = if arguments.days.is_empty() {
        evaluator.days()
    } else {
        arguments.days.iter().flat_map(|span| span.days()).collect()
    };
    days.sort_unstable();
    days.dedup();
    if arguments.days.is_empty() && has_earlier && !days.is_empty() {
        days.remove(0);
    }
    days.retain(|&day| fits(day));
    if arguments.days.is_empty() {
        days.drain(..days.len().saturating_sub(most));
    }
    days
}

/// Says how many rides of these days are left out. An airport is often outside of the map, and its
/// rides are the long ones.
fn off_the_map(evaluator: &Evaluator, days: &[NaiveDate]) -> Option<String> {
    let (off, all) = evaluator.rides_off_the_map(days);
    (off > 0).then(|| {
        format!(
            "{} of the recorded rides ({off} of {all}) are left out, because one of their ends is not on the street map. To include them, import a larger map (hexcab city import --osm).",
            percent(off as f64 / all as f64)
        )
    })
}

/// Prints an answer: its sentences, a table and remarks, or everything as JSON.
fn print<T: Serialize>(
    arguments: &RecordingArguments,
    sentences: &[String],
    figures: &T,
    table: &Table,
    remarks: &[String],
) -> anyhow::Result<()> {
    #[derive(Serialize)]
    struct Answer<'a, T> {
        answer: String,
        figures: &'a T,
        remarks: &'a [String],
    }
    if arguments.json {
        let answer = Answer {
            answer: sentences.join(" "),
            figures,
            remarks,
        };
        println!("{}", serde_json::to_string_pretty(&answer)?);
        return Ok(());
    }
    for sentence in sentences {
        println!("{sentence}");
    }
    println!("\n{table}");
    for remark in remarks {
        println!("{remark}");
    }
    Ok(())
}

/// A time in words: `45 s`, `2 min 5 s`.
fn time(seconds: f64) -> String {
    let seconds = seconds.abs().round() as u64;
    match (seconds / 60, seconds % 60) {
        (0, seconds) => format!("{seconds} s"),
        (minutes, 0) => format!("{minutes} min"),
        (minutes, seconds) => format!("{minutes} min {seconds} s"),
    }
}

/// An amount without cents and with separators, because sums of whole days are large:
/// `216,228 USD`.
fn money(minor: i64, currency: Currency) -> String {
    let minor_per_major = 10_u64.pow(currency.minor_digits());
    let major = (minor.unsigned_abs() + minor_per_major / 2) / minor_per_major;
    let digits = major.to_string();
    let mut text = if minor < 0 && major > 0 { "−" } else { "" }.to_owned();
    for (at, digit) in digits.chars().enumerate() {
        if at > 0 && (digits.len() - at).is_multiple_of(3) {
            text.push(',');
        }
        text.push(digit);
    }
    format!("{text} {currency}")
}

/// A share as a percentage with one digit, unless it is a whole number.
fn percent(share: f64) -> String {
    let tenths = (share * 1_000.0).round();
    if tenths % 10.0 == 0.0 {
        format!("{:.0} %", tenths / 10.0)
    } else {
        format!("{:.1} %", tenths / 10.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn times_and_shares_are_written_for_people() {
        assert_eq!(
            [45.2, 120.0, 125.4].map(time),
            ["45 s", "2 min", "2 min 5 s"]
        );
        let usd = [21_622_822, -99_950, 40].map(|minor| money(minor, Currency::Usd));
        assert_eq!(usd, ["216,228 USD", "−1,000 USD", "0 USD"]);
        assert_eq!(
            [0.95, 0.9512, 1.0].map(percent),
            ["95 %", "95.1 %", "100 %"]
        );
    }

    #[test]
    fn prices_are_compared_when_all_of_them_are_valid() {
        let city = City::built_in("sf").unwrap();
        assert!(date_of_prices(&[&city]) >= Clock::system().now().date_naive());
    }
}
