//! `hexcab city forecast`: computes a city's `forecast.json` from recorded pickups.
//!
//! Invariant: only days that are complete when the city's clock starts are counted.

use std::process::ExitCode;

use anyhow::bail;
use chrono::{Days, NaiveDate};
use hexcab_cities::forecast::day_of;
use hexcab_evaluate::Evaluator;
use hexcab_stack::terminal;

use crate::{
    cli::ForecastArguments,
    command::city::{city_for_data, evening::DEFAULT_FROM},
    local_time,
};

/// Counts the pickups and writes the forecast.
///
/// # Errors
/// Fails when the data cannot be read, a day is not complete, or the file cannot be written.
pub fn run(arguments: &ForecastArguments) -> anyhow::Result<ExitCode> {
    let city = city_for_data(arguments.city.as_deref(), &arguments.data)?;
    let from = arguments.from.as_deref();
    let mut clock_start = day_of(
        &city,
        local_time::parse("--from", from.unwrap_or(DEFAULT_FROM), &city)?,
    );
    let mut days: Vec<NaiveDate> = arguments.days.iter().flat_map(|span| span.days()).collect();
    days.sort_unstable();
    if from.is_some() {
        ensure_complete(&days, clock_start)?;
    }
    let evaluator = Evaluator::read(city, &arguments.data)?;
    let recorded = evaluator.days();
    if from.is_none() && recorded.iter().all(|day| *day >= clock_start) {
        // All recorded days are after the default start time, so the clock starts after the last
        // recorded day.
        clock_start = recorded
            .last()
            .map_or(clock_start, |last| *last + Days::new(1));
    }
    if days.is_empty() {
        days = recorded;
        days.retain(|day| *day < clock_start);
    }
    ensure_complete(&days, clock_start)?;
    let forecast = evaluator.forecast(&days)?;
    forecast.write(&arguments.out)?;
    terminal::step(format_args!(
        "{}: {} zones from {} days, {} to {}",
        arguments.out.display(),
        forecast.zones.len(),
        forecast.days.len(),
        days.first().copied().unwrap_or(clock_start),
        days.last().copied().unwrap_or(clock_start),
    ));
    Ok(ExitCode::SUCCESS)
}

fn ensure_complete(days: &[NaiveDate], clock_start: NaiveDate) -> anyhow::Result<()> {
    match days.iter().find(|day| **day >= clock_start) {
        Some(day) => bail!(
            "--days {day}: this day is not complete when the city's clock starts on {clock_start}; choose earlier days or a later --from"
        ),
        None => Ok(()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_incomplete_day_is_refused() {
        let date = |day| NaiveDate::from_ymd_opt(2008, 5, day).unwrap();
        assert!(ensure_complete(&[date(28), date(29)], date(30)).is_ok());
        for day in [30, 31] {
            let error = ensure_complete(&[date(28), date(day)], date(30)).unwrap_err();
            assert!(error.to_string().contains("not complete"), "{error}");
        }
    }
}
