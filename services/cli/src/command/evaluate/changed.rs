//! `hexcab evaluate --changed FILE`: what other rules of the city would have changed on recorded
//! days.

use std::{path::Path, process::ExitCode};

use anyhow::Context as _;
use comfy_table::Table;
use hexcab_cities::City;
use hexcab_evaluate::{Evaluation, Evaluator, Figures, Report, earnings::Earnings};
use serde::Serialize;

use super::{Progress, earnings, evaluation, questions::date_of_prices};
use crate::{cli::EvaluateArguments, report::write_json};

/// The results on the same requests and cabs.
#[derive(Serialize)]
struct Comparison {
    before: Report,
    after: Report,
}

/// Runs the evaluation with both sets of rules, and prints the difference.
///
/// # Errors
/// Fails when the file is not a valid `city.toml`, or for the same reasons as an evaluation.
pub fn compare(
    mut evaluator: Evaluator,
    arguments: &EvaluateArguments,
    file: &Path,
) -> anyhow::Result<ExitCode> {
    let name = file.display().to_string();
    let text = std::fs::read_to_string(file).with_context(|| format!("--changed {name}"))?;
    let changed = City::parse(&name, &text)?;
    let prices_on = date_of_prices(&[&evaluator.city, &changed]);
    let mut progress = Progress::new();
    let mut run = |evaluator: &Evaluator, rules: &str| {
        let mut evaluation = with_rules(arguments, &evaluator.city);
        evaluation.prices_on = Some(prices_on);
        let report = evaluator.run(&evaluation, &mut |text| {
            progress.show(&format!("{rules}: {text}"))
        });
        report.with_context(|| format!("with the rules {rules} the change"))
    };
    let before = run(&evaluator, "before")?;
    evaluator.city = changed;
    let after = run(&evaluator, "after")?;
    progress.end();
    if let [Some(before), Some(after)] = [&before, &after].map(|report| report.lines.first()) {
        println!(
            "{}",
            table(
                &evaluator.city,
                &before.figures,
                &after.figures,
                [before.earnings, after.earnings]
            )
        );
    }
    if let Some(json) = &arguments.json {
        write_json(json, &Comparison { before, after })?;
    }
    Ok(ExitCode::SUCCESS)
}

/// The parameters that follow from the rules of a city, as dispatch uses them.
fn with_rules(arguments: &EvaluateArguments, city: &City) -> Evaluation {
    let mut evaluation = evaluation(arguments, &city.dispatch, city.reposition.as_ref());
    let pace = evaluation.pace;
    evaluation.use_policy_of(city);
    if arguments.window.is_some() {
        evaluation.pace = pace;
    }
    evaluation
}

/// The name of a figure, and how to get it.
type Row = (&'static str, fn(&Figures) -> f64);

fn table(city: &City, before: &Figures, after: &Figures, earned: [Earnings; 2]) -> Table {
    const FIGURES: [Row; 5] = [
        ("riders served %", |it| it.served_share * 100.0),
        ("mean wait s", |it| it.wait_mean_s),
        ("95th percentile of the wait s", |it| it.wait_p95_s),
        ("picked up within 5 minutes %", |it| {
            it.within_5_min_share * 100.0
        }),
        ("empty km per ride", |it| it.empty_m_a_ride / 1_000.0),
    ];
    let mut table = crate::table::with_header(["", "before", "after"]);
    for (name, value) in FIGURES {
        let cells = [before, after].map(|figures| format!("{:.1}", value(figures)));
        table.add_row([name.to_owned()].into_iter().chain(cells));
    }
    let [earned_before, earned_after] = earned.map(|it| earnings::cells(&it, city.currency));
    for ((name, before), after) in earnings::NAMES
        .into_iter()
        .zip(earned_before)
        .zip(earned_after)
    {
        table.add_row([name.to_owned(), before, after]);
    }
    crate::table::align_right(table, 1)
}

#[cfg(test)]
mod tests {
    use clap::{Args as _, Command, FromArgMatches as _};

    use hexcab_evaluate::sim::Pace;

    use super::*;

    #[test]
    fn each_version_uses_its_own_rules() {
        let command = EvaluateArguments::augment_args(Command::new("evaluate"));
        let line = "evaluate --data . --day 2008-05-28 --changed city.toml --background";
        let given = command.get_matches_from(line.split(' '));
        let arguments = EvaluateArguments::from_arg_matches(&given).unwrap();
        let city = City::built_in("sf").unwrap();
        let changes = [
            ("dispatch.policy", "batched"),
            ("dispatch.window_ms", "9000"),
            ("reposition.suggestions", "false"),
        ]
        .map(|(key, value)| (key.to_owned(), value.to_owned()));
        let changed = city.with_changes(&changes).unwrap();
        let seen = [&city, &changed].map(|city| {
            let evaluation = with_rules(&arguments, city);
            (evaluation.policies[0].to_string(), evaluation.pace)
        });
        let expected = [
            ("swaps+flow".to_owned(), Pace::AtOnce(2_000)),
            ("batched".to_owned(), Pace::AtOnce(9_000)),
        ];
        assert_eq!(seen, expected);
    }
}
