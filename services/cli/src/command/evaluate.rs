//! `hexcab evaluate`: measures dispatch on recorded days without running any service, analyses the
//! log of an experiment, or answers [`questions`] of a fleet's owner.

mod changed;
mod earnings;
mod experiment;
mod questions;

use std::{
    io::{IsTerminal as _, Write as _},
    num::NonZero,
    path::Path,
    process::ExitCode,
    time::Instant,
};

use anyhow::Context as _;
use chrono::TimeDelta;
use hexcab_cities::{DispatchRules, RepositionRules};
use hexcab_evaluate::{
    Evaluation, Evaluator, Part, Report, page,
    sim::{Pace, Rules},
};
use hexcab_stack::terminal;

use crate::{
    cli::{DaySpan, EvaluateArguments},
    command::city::city_for_data,
    report::write_json,
    table::aligned,
};

/// The priority of `--background`, as for the command `nice`.
const LOWEST_PRIORITY: i32 = 19;

/// Runs the evaluation and prints the result.
///
/// # Errors
/// Fails when the data cannot be read, a forecast would use data from the future, or a file cannot
/// be written.
pub fn run(arguments: &EvaluateArguments) -> anyhow::Result<ExitCode> {
    if let Some(question) = &arguments.question {
        return questions::answer(question);
    }
    if !arguments.experiment.from_log.is_empty() {
        return experiment::from_logs(&arguments.experiment, arguments.json.as_deref());
    }
    if arguments.background {
        // Without this, the evaluation only takes longer for others.
        let _same = rustix::process::nice(LOWEST_PRIORITY);
    }
    let city = city_for_data(arguments.city.as_deref(), &arguments.data)?;
    let started = Instant::now();
    let dispatch = city.dispatch.clone();
    let reposition = city.reposition.clone();
    // The log of an experiment has only orders.
    let assumptions = if arguments.experiment.experiment.is_some() {
        arguments.assumptions.with_everybody_ordering()
    } else {
        arguments.assumptions
    };
    let evaluator = Evaluator::read(city, &arguments.data)?
        .with_assumptions(assumptions)
        .with_known_patience(arguments.known_patience);
    terminal::step(format_args!(
        "read the data in {:.1} s",
        started.elapsed().as_secs_f64()
    ));
    if let Some(file) = &arguments.changed {
        return changed::compare(evaluator, arguments, file);
    }
    let mut parameters = evaluation(arguments, &dispatch, reposition.as_ref());
    for setting in &arguments.set {
        parameters.set(setting.clone())?;
    }
    if let Some(arms) = &arguments.experiment.experiment {
        let json = arguments.json.as_deref();
        return experiment::simulated(&evaluator, &parameters, arms, &arguments.experiment, json);
    }
    let mut progress = Progress::new();
    let started = Instant::now();
    let report = evaluator.run(&parameters, &mut |text| progress.show(text))?;
    let took_s = started.elapsed().as_secs_f64();
    progress.end();
    print(&report);
    let earned = report.lines.iter().map(|line| {
        (
            format!("{:.0} %, {}", line.fleet * 100.0, line.policy),
            line.earnings,
        )
    });
    println!("{}", earnings::table(earned, evaluator.city.currency));
    let rides: u64 = report.lines.iter().map(|line| line.figures.requests).sum();
    println!(
        "simulated {rides} rides in {took_s:.1} s: {:.0} per second on {} threads, including the forecasts",
        rides as f64 / took_s,
        parameters.threads
    );
    if let Some(file) = &arguments.json {
        write_json(file, &report)?;
    }
    if let Some(file) = &arguments.into {
        insert_into_page(file, &report)?;
    }
    Ok(ExitCode::SUCCESS)
}

/// Builds the evaluation's parameters. Exchanges and repositioning follow the city's rules, as in a
/// live city.
fn evaluation(
    arguments: &EvaluateArguments,
    dispatch: &DispatchRules,
    reposition: Option<&RepositionRules>,
) -> Evaluation {
    let all = |spans: &[DaySpan]| {
        let mut days: Vec<_> = spans.iter().flat_map(|span| span.days()).collect();
        days.sort_unstable();
        days.dedup();
        days
    };
    let mut defaults = Evaluation::with_options_of(dispatch, reposition);
    defaults.options.takeover &= !arguments.no_takeover;
    let ms = |time: std::time::Duration| i64::try_from(time.as_millis()).unwrap_or(i64::MAX);
    Evaluation {
        days: all(&arguments.days),
        part: arguments
            .from
            .zip(arguments.length)
            .map(|(from, length)| Part {
                from,
                length: TimeDelta::from_std(length).unwrap_or(TimeDelta::MAX),
            }),
        fleets: arguments.fleets.clone(),
        demand: arguments.demand,
        policies: arguments.policies.clone(),
        seeds: arguments.seeds,
        rules: Rules {
            unassigned_ms: arguments.leave_unassigned.map(ms),
            refusals: arguments.refusals,
            answer_ms: (
                (arguments.answer.least_s * 1e3) as i64,
                (arguments.answer.most_s * 1e3) as i64,
            ),
            eta_error: arguments.eta_error,
            follow: arguments.follow,
            ..Rules::default()
        },
        pace: match arguments.window.map(ms) {
            Some(period_ms) if period_ms > 0 => Pace::Every(period_ms),
            Some(_) => Pace::AtOnce(0),
            None => defaults.pace,
        },
        forecast_from: (!arguments.forecast_from.is_empty()).then(|| all(&arguments.forecast_from)),
        bound: arguments.bound,
        threads: arguments.threads.map_or_else(
            || std::thread::available_parallelism().map_or(1, NonZero::get),
            usize::from,
        ),
        ..defaults
    }
}

fn print(report: &Report) {
    println!("{}", page::summary(report));
    println!(
        "{}",
        aligned(page::COLUMNS, report.lines.iter().map(page::row), 2)
    );
    if let Some(base) = report.lines.first()
        && report.lines.iter().any(|line| line.gain.is_some())
    {
        println!(
            "compared with {} on the same requests and cabs, with 95 % confidence intervals:",
            base.policy
        );
        let gains = report.lines.iter().filter_map(page::gain_row);
        println!("{}", aligned(page::GAIN_COLUMNS, gains, 2));
    }
    for perfect in &report.perfect {
        println!(
            "with perfect knowledge and {:.0} % of the cabs: {:.1} % of the riders served if every pickup is on time, {:.1} % at most",
            perfect.fleet * 100.0,
            perfect.on_time_share * 100.0,
            perfect.at_most_share * 100.0
        );
    }
    for line in &report.lines {
        println!(
            "{} with {:.0} % of the cabs: {:.0} rides per second and core; an assignment takes {:.2} ms (p99)",
            line.policy,
            line.fleet * 100.0,
            line.rides_a_second,
            line.figures.window_p99_ms
        );
    }
}

/// Inserts the tables into a Markdown page, and writes the plots to the folder with the page's
/// name.
fn insert_into_page(file: &Path, report: &Report) -> anyhow::Result<()> {
    let page =
        std::fs::read_to_string(file).with_context(|| format!("cannot read {}", file.display()))?;
    let folder = file.with_extension("");
    let name = folder
        .file_name()
        .unwrap_or_default()
        .to_string_lossy()
        .into_owned();
    let page = page::into_page(&page, report, &name)
        .with_context(|| format!("--into {}", file.display()))?;
    std::fs::create_dir_all(&folder)
        .with_context(|| format!("cannot create the directory {}", folder.display()))?;
    for plot in page::plots(report) {
        let path = folder.join(plot.file);
        std::fs::write(&path, plot.svg)
            .with_context(|| format!("cannot write {}", path.display()))?;
    }
    std::fs::write(file, page).with_context(|| format!("cannot write {}", file.display()))
}

/// Prints progress: on a terminal in one line that is overwritten, otherwise one line per step.
struct Progress {
    is_terminal: bool,
}

impl Progress {
    fn new() -> Self {
        Self {
            is_terminal: std::io::stderr().is_terminal(),
        }
    }

    fn show(&mut self, text: &str) {
        if self.is_terminal {
            eprint!("\r\x1b[K  {text}");
            // Progress is optional, so a failed write does not stop the evaluation.
            let _shown = std::io::stderr().flush();
        } else {
            terminal::step(text);
        }
    }

    fn end(&mut self) {
        if self.is_terminal {
            eprint!("\r\x1b[K");
        }
    }
}

#[cfg(test)]
mod tests {
    use clap::{Args as _, Command, FromArgMatches as _};
    use hexcab_cities::City;
    use hexcab_types::BasisPoints;

    use super::*;

    #[test]
    fn the_evaluation_uses_the_citys_rules() {
        let command = EvaluateArguments::augment_args(Command::new("evaluate"));
        let line = ["evaluate", "--data", ".", "--day", "2008-05-28"];
        let given = command.get_matches_from(line);
        let arguments = EvaluateArguments::from_arg_matches(&given).unwrap();
        let mut rules = City::load("sf").unwrap().dispatch;
        rules.waiting_credit = BasisPoints(1_500);
        rules.ride_weight = BasisPoints(3_500);
        rules.exchange.min_gain_s = 17;
        rules.exchange.takeover = false;
        let options = evaluation(&arguments, &rules, None).options;
        assert_eq!((options.waiting_credit, options.ride_weight), (0.15, 0.35));
        assert_eq!((options.swap_price_s, options.takeover), (17.0, false));
    }
}
