//! Prints the results of the checks, and summarises them for reports.

use comfy_table::{ContentArrangement, Table, presets::UTF8_FULL_CONDENSED};
use terminal_size::{Width, terminal_size_of};
use serde::{Deserialize, Serialize};

use crate::{CheckResult, MAX_FINDINGS, violations};

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct CheckSummary {
    pub checks: usize,
    pub violations: usize,
    /// The names of the checks that found violations.
    pub failed: Vec<String>,
}

impl CheckSummary {
    pub fn new(results: &[CheckResult]) -> Self {
        let failed = results.iter().filter(|result| result.violations > 0);
        Self {
            checks: results.len(),
            violations: violations(results),
            failed: failed.map(|result| result.name.to_owned()).collect(),
        }
    }
}

/// Prints a table of the checks, and below it the ids that violate them.
pub fn print(results: &[CheckResult]) {
    print_table(results);
    print_violations(results);
}

pub fn print_table(results: &[CheckResult]) {
    println!("{}", table(results));
}

/// Prints the ids that violate checks, and the number of checks and violations.
pub fn print_violations(results: &[CheckResult]) {
    for result in results.iter().filter(|result| result.violations > 0) {
        println!("{}: {}", result.name, result.rule);
        for finding in &result.findings {
            println!("  {}  {}", finding.id, finding.detail);
        }
        if result.violations > MAX_FINDINGS {
            println!("  … and {} more", result.violations - MAX_FINDINGS);
        }
    }
    println!(
        "{} checks, {} violations",
        results.len(),
        violations(results)
    );
}

fn table(results: &[CheckResult]) -> Table {
    let mut table = Table::new();
    if let Some((Width(columns), _)) = terminal_size_of(std::io::stdout()) {
        table.set_width(columns);
    }
    table
        .load_style(UTF8_FULL_CONDENSED)
        .set_content_arrangement(ContentArrangement::Dynamic)
        .set_header(["check", "rule", "rows checked", "violations"]);
    for result in results {
        let counts = [
            result.rows_checked.to_string(),
            result.violations.to_string(),
        ];
        let [rows_checked, violations] = counts;
        table.add_row([
            result.name.to_owned(),
            result.rule.to_owned(),
            rows_checked,
            violations,
        ]);
    }
    table
}
