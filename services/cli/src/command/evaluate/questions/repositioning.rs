//! `hexcab evaluate repositioning`: what suggestions where to wait change.

use anyhow::{Context as _, bail};
use hexcab_evaluate::{Assumptions, Evaluation, Figures, PolicyChoice, compare::Gain};
use hexcab_types::Currency;

use super::{city, days, evaluation, money, off_the_map, percent, print, read, time};
use crate::{cli::RepositioningArguments, command::evaluate::Progress, table::aligned};

/// The highest number of recorded days that are simulated, unless they are named.
const DAYS_MAX: usize = 2;
/// The repositioning policy of a city whose rules have none.
const POLICY: &str = "flow";

/// Simulates and prints the difference.
pub fn answer(arguments: &RepositioningArguments) -> anyhow::Result<()> {
    let recording = &arguments.recording;
    let evaluator = read(recording, city(recording)?)?.with_assumptions(Assumptions::default());
    let parameters = evaluation(recording, &evaluator.city);
    let days = days(recording, &evaluator, DAYS_MAX, true, |_| true);
    if days.is_empty() {
        bail!(
            "repositioning needs a forecast, and so at least two complete recorded days; import more rides"
        );
    }
    let choice = parameters
        .policies
        .first()
        .context("the city has no policy")?;
    let reposition = choice
        .reposition
        .clone()
        .unwrap_or_else(|| POLICY.to_owned());
    let with = |reposition| PolicyChoice {
        matching: choice.matching.clone(),
        reposition,
    };
    let parameters = Evaluation {
        policies: vec![with(None), with(Some(reposition))],
        fleets: vec![arguments.fleet],
        days,
        ..parameters
    };
    let mut progress = Progress::new();
    let simulations = parameters.days.len() * parameters.policies.len() * parameters.seeds as usize;
    let mut done = 0;
    let report = evaluator.run(&parameters, &mut |_| {
        done += 1;
        progress.show(&format!("simulation {done} of {simulations}"));
    });
    progress.end();
    let report = report?;
    let [without, with] = report.lines.as_slice() else {
        bail!(
            "the evaluation has {} results instead of two",
            report.lines.len()
        );
    };
    let gain = with.gain.unwrap_or_default();
    let days: Vec<String> = report.days.iter().map(ToString::to_string).collect();
    let mut remarks = vec![
        format!(
            "Simulated the rides of {} with {} of the recorded cars, {} times each. The ranges contain the true value with a probability of about 95 %.",
            days.join(", "),
            percent(arguments.fleet),
            parameters.seeds
        ),
        "Drivers followed all suggestions.".to_owned(),
    ];
    remarks.extend(off_the_map(&evaluator, &report.days));
    let before = &without.figures;
    let after = &with.figures;
    let table = figures(before, after, evaluator.city.currency);
    let sentences = sentences(&gain, before, after, evaluator.city.currency);
    print(recording, &sentences, &report, &table, &remarks)
}

fn sentences(gain: &Gain, before: &Figures, after: &Figures, currency: Currency) -> Vec<String> {
    let served = gain.served_share;
    let wait = gain.wait_both_s;
    let mut effects = Vec::new();
    // An interval that contains 0 is no clear difference.
    if served.low > 0.0 || served.high < 0.0 {
        let more = if served.mean > 0.0 { "more" } else { "fewer" };
        let percent = |share: f64| (share * 100.0).abs();
        let mean = percent(served.mean);
        let low = percent(served.low).min(percent(served.high));
        let high = percent(served.low).max(percent(served.high));
        effects.push(format!(
            "{mean:.1} {more} riders out of 100 get a car ({low:.1} to {high:.1})"
        ));
    }
    if wait.low > 0.0 || wait.high < 0.0 {
        let less = if wait.mean < 0.0 { "less" } else { "longer" };
        let low = wait.low.abs().min(wait.high.abs());
        let high = wait.low.abs().max(wait.high.abs());
        effects.push(format!(
            "riders wait {} {less} ({} to {})",
            time(wait.mean),
            time(low),
            time(high)
        ));
    }
    let answer = if effects.is_empty() {
        "Repositioning makes no clear difference on these days.".to_owned()
    } else {
        format!("With repositioning, {}.", effects.join(", and "))
    };
    let extra_km = (after.empty_m_a_ride - before.empty_m_a_ride) / 1_000.0;
    let more = if extra_km < 0.0 { "less" } else { "more" };
    let mut cost = format!(
        "Cars drive {:.1} km {more} without a rider for each ride",
        extra_km.abs()
    );
    let extra_income = (after.fares_minor - before.fares_minor).round() as i64;
    if served.low > 0.0 && extra_income > 0 {
        let extra_income = money(extra_income, currency);
        cost += &format!(", and riders pay {extra_income} more a day");
    }
    vec![answer, cost + "."]
}

fn figures(before: &Figures, after: &Figures, currency: Currency) -> comfy_table::Table {
    type Row = (&'static str, fn(&Figures) -> String);
    const ROWS: [Row; 5] = [
        ("riders who get a car", |it| percent(it.served_share)),
        ("picked up within 5 minutes", |it| {
            percent(it.within_5_min_share)
        }),
        ("average wait", |it| time(it.wait_mean_s)),
        ("one in twenty waits longer than", |it| time(it.wait_p95_s)),
        ("km without a rider for each ride", |it| {
            format!("{:.1}", it.empty_m_a_ride / 1_000.0)
        }),
    ];
    let rows = ROWS.map(|(name, value)| [name.to_owned(), value(before), value(after)]);
    let paid = |figures: &Figures| money(figures.fares_minor.round() as i64, currency);
    let income = ["riders pay on a day".to_owned(), paid(before), paid(after)];
    let rows = rows.into_iter().chain([income]);
    aligned(["", "without", "with repositioning"], rows, 1)
}

#[cfg(test)]
mod tests {
    use hexcab_evaluate::compare::Difference;

    use super::*;

    #[test]
    fn only_clear_differences_are_named() {
        let difference = |mean, low, high| Difference { mean, low, high };
        let before = Figures::default();
        let after = Figures {
            empty_m_a_ride: 660.0,
            fares_minor: 892_300.0,
            ..Figures::default()
        };
        let mut gain = Gain {
            served_share: difference(0.034, 0.02, 0.047),
            wait_both_s: difference(-125.0, -140.0, -110.0),
            ..Gain::default()
        };
        let said = sentences(&gain, &before, &after, Currency::Usd);
        assert_eq!(
            said[0],
            "With repositioning, 3.4 more riders out of 100 get a car (2.0 to 4.7), and riders wait 2 min 5 s less (1 min 50 s to 2 min 20 s)."
        );
        assert_eq!(
            said[1],
            "Cars drive 0.7 km more without a rider for each ride, and riders pay 8,923 USD more a day."
        );
        gain.served_share.low = -0.01;
        gain.wait_both_s.high = 3.0;
        assert!(
            sentences(&gain, &before, &after, Currency::Usd)[0].contains("no clear difference")
        );
    }
}
