//! Summarises several runs as Markdown, and inserts their totals into the README of this crate.
//!
//! Invariant: only the text between the page's markers is replaced. No run is omitted.

use std::{
    collections::{BTreeMap, BTreeSet},
    fmt::Write as _,
    path::{Path, PathBuf},
};

use anyhow::{Context as _, ensure};
use clap::Subcommand;

use super::{
    points::{self, CrashPoint},
    report::Report,
};

/// The marker for the results of the last runs.
const FIGURES: &str = "chaos figures";
const POINTS: &str = "crash points";

/// The subcommands of `hexcab chaos`.
#[derive(Debug, Subcommand)]
pub enum ChaosCommand {
    /// Summarise several runs as Markdown, from their reports
    Summary {
        /// Reports that `hexcab chaos --report` wrote
        #[arg(required = true, value_name = "REPORT")]
        reports: Vec<PathBuf>,
        /// Insert the totals into this Markdown page, between its markers
        #[arg(long, value_name = "FILE")]
        into: Option<PathBuf>,
        /// Fail if no run reached one of the crash points
        #[arg(long)]
        every_point: bool,
    },
}

/// Summarises the runs, and prints the summary or inserts it into the page.
///
/// # Errors
/// Fails when a file cannot be read or written, or when a crash point was not reached although
/// every point is required.
pub fn run(command: ChaosCommand) -> anyhow::Result<()> {
    let ChaosCommand::Summary {
        reports,
        into,
        every_point,
    } = command;
    let read: anyhow::Result<Vec<Report>> = reports.iter().map(|file| Report::read(file)).collect();
    let reports = read?;
    match into {
        None => println!("{}", summarize(&reports)),
        Some(page) => {
            insert_into_page(&page, FIGURES, &totals(&reports))?;
            insert_into_page(&page, POINTS, &points())?;
        }
    }
    let never = never_reached(&reports);
    ensure!(
        !every_point || never.is_empty(),
        "no run reached these crash points: {}",
        never.join(", ")
    );
    Ok(())
}

/// Returns a table with one line for each run, and the totals.
fn summarize(reports: &[Report]) -> String {
    let mut text = String::from(
        "| seed | stack | faults for | rides completed | requested | could not order | served | faults | restarts | recovered after | violations | |\n\
         |---|---|---|---|---|---|---|---|---|---|---|---|\n",
    );
    for report in reports {
        let recovered = report
            .convergence_s
            .map_or_else(|| "not in time".to_owned(), |s| format!("{s:.1} s"));
        let restarts: u32 = report.restarts.values().sum();
        let injected_count: usize = report.faults.values().sum();
        let _cannot_fail = writeln!(
            text,
            "| {} | {} | {:.0} s | {} | {} | {} | {} % | {injected_count} | {restarts} | {recovered} | {} | {} |",
            report.seed,
            report.stack,
            report.for_s,
            report.rides.completed,
            report.rides.requested,
            report.riders_without_trip(),
            report.served_percent(),
            report.verify.violations,
            if report.passed {
                "passed"
            } else {
                "**failed**"
            },
        );
    }
    let commits: BTreeSet<&str> = reports
        .iter()
        .map(|report| report.commit.as_str())
        .collect();
    let commits: Vec<&str> = commits.into_iter().collect();
    let _cannot_fail = writeln!(text, "\n{} Commit {}.", totals(reports), commits.join(", "));
    text
}

fn totals(reports: &[Report]) -> String {
    let passed = reports.iter().filter(|report| report.passed).count();
    let rides: i64 = reports.iter().map(|report| report.rides.completed).sum();
    let mut kinds: BTreeMap<&str, usize> = BTreeMap::new();
    for (kind, count) in reports.iter().flat_map(|report| &report.faults) {
        *kinds.entry(kind).or_default() += count;
    }
    let faults: usize = kinds.values().sum();
    let each: Vec<String> = kinds
        .iter()
        .map(|(kind, n)| format!("{n} {kind}"))
        .collect();
    let mut slowest: Vec<f64> = reports
        .iter()
        .filter_map(|report| report.convergence_s)
        .collect();
    slowest.sort_by(f64::total_cmp);
    let slowest = slowest
        .last()
        .map_or_else(|| "–".to_owned(), |s| format!("{s:.1} s"));
    let served = reports.iter().map(Report::served_percent);
    let never = never_reached(reports);
    let points = if never.is_empty() {
        format!("all {} crash points were reached", points::POINTS.len())
    } else {
        format!("these crash points were not reached: {}", never.join(", "))
    };
    format!(
        "Total: {passed} of {} runs passed. {rides} rides were completed during {faults} faults ({}); {points}. The slowest \
         recovery took {slowest}. The runs served {} to {} % of their riders.",
        reports.len(),
        each.join(", "),
        served.clone().min().unwrap_or_default(),
        served.max().unwrap_or_default(),
    )
}

/// Returns the crash points that no run reached.
fn never_reached(reports: &[Report]) -> Vec<String> {
    let reached: BTreeSet<(&str, &str)> = reports
        .iter()
        .flat_map(|report| &report.schedule)
        .filter(|injected| injected.injected)
        .filter_map(|injected| {
            Some((
                injected.target.split(' ').next()?,
                injected.point.as_deref()?,
            ))
        })
        .collect();
    let never = |point: &&CrashPoint| !reached.contains(&(point.service.name(), point.name));
    points::POINTS
        .iter()
        .filter(never)
        .map(CrashPoint::to_string)
        .collect()
}

fn points() -> String {
    let mut text = String::from(
        "| service | crash point | what is still true after a crash there |\n|---|---|---|\n",
    );
    for point in points::POINTS {
        let _cannot_fail = writeln!(
            text,
            "| {} | `{}` | {} |",
            point.service.name(),
            point.name,
            point.proves
        );
    }
    text
}

/// Replaces the text between the markers with this name.
///
/// # Errors
/// Fails when the page cannot be read or written, or has no such markers.
fn insert_into_page(page: &Path, marker: &str, text: &str) -> anyhow::Result<()> {
    let before =
        std::fs::read_to_string(page).with_context(|| format!("cannot read {}", page.display()))?;
    let after = replace_between(&before, marker, text).with_context(|| {
        format!(
            "{} has no markers <!-- {marker}: begin --> and <!-- {marker}: end -->",
            page.display()
        )
    })?;
    std::fs::write(page, after).with_context(|| format!("cannot write {}", page.display()))
}

fn replace_between(page: &str, marker: &str, text: &str) -> Option<String> {
    let begin = format!("<!-- {marker}: begin -->");
    let end = format!("<!-- {marker}: end -->");
    let (head, rest) = page.split_once(&begin)?;
    let (_, tail) = rest.split_once(&end)?;
    Some(format!("{head}{begin}\n{}\n{end}{tail}", text.trim_end()))
}

#[cfg(test)]
mod tests {
    use super::*;

    const PAGE: &str = include_str!(concat!(env!("CARGO_MANIFEST_DIR"), "/README.md"));

    #[test]
    fn the_page_contains_the_current_table_of_crash_points() {
        let made = replace_between(PAGE, POINTS, &points()).unwrap();
        assert_eq!(
            made, PAGE,
            "update the page with: hexcab chaos summary REPORT… --into libs/tools/chaos/README.md"
        );
    }

    #[test]
    fn only_the_text_between_the_markers_changes() {
        let page = "a\n<!-- x: begin -->\nold\n<!-- x: end -->\nb\n";
        let made = replace_between(page, "x", "new\n").unwrap();
        assert_eq!(made, "a\n<!-- x: begin -->\nnew\n<!-- x: end -->\nb\n");
        assert_eq!(replace_between(&made, "x", "new").unwrap(), made);
        assert_eq!(replace_between(page, "y", "new"), None);
        assert!(replace_between(PAGE, FIGURES, "").is_some());
    }

    #[test]
    fn riders_who_could_not_order_are_counted() {
        let refused = serde_json::json!({"OVERLOADED": 606, "NO_ANSWER": 4});
        let mut report = Report {
            simulator: serde_json::json!({ "requests_refused": refused }),
            ..Report::default()
        };
        report.rides.requested = 390;
        report.rides.completed = 350;
        assert!(summarize(&[report]).contains("| 610 | 35 % |"));
    }

    #[test]
    fn without_runs_no_point_is_reached() {
        assert_eq!(never_reached(&[]).len(), points::POINTS.len());
        assert!(summarize(&[]).contains("0 of 0 runs passed"));
    }
}
