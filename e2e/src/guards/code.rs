//! Changes functions that enforce rules, one condition or result at a time (with cargo-mutants),
//! and expects a test to fail each time.
//!
//! For a change in a file, only the tests that belong to the file are run, and only its package is
//! compiled again. Third-party crates are reused from the build of the work tree; those that a
//! single package needs with other features are compiled once.

use std::{collections::BTreeSet, fmt::Write as _, path::Path, process::Command};

use anyhow::{Context as _, ensure};
use serde::Deserialize;

use super::{Choice, Tally, defined_in, rules, snapshot::Snapshot};

/// How long the tests may run for one change, in seconds. Some changes cause endless loops.
const TEST_TIMEOUT_S: u32 = 300;

/// Files that enforce rules, and the tests that detect errors in them.
struct Suite {
    package: &'static str,
    /// Files and folders.
    sources: &'static [&'static str],
    /// The test binaries of the package to run.
    targets: &'static [&'static str],
    /// The test modules to run; all if empty.
    modules: &'static [&'static str],
}

const SUITES: [Suite; 10] = [
    Suite {
        package: "hexcab-trip",
        sources: &["services/trip/src/domain"],
        targets: &["--test=it"],
        modules: &[
            "commands::",
            "domain::",
            "offers::",
            "rides::",
            "exchanges::",
        ],
    },
    Suite {
        package: "hexcab-trip",
        sources: &["services/trip/src/store", "services/trip/src/sweeper.rs"],
        targets: &["--test=it"],
        modules: &[
            "store::",
            "races::",
            "single_statement::",
            "deadlines::",
            "api::",
            "bookings::",
            "erasure::",
            "exchanges::",
            "handovers::",
        ],
    },
    Suite {
        package: "hexcab-payment",
        sources: &[
            "services/payment/src/intents/domain",
            "services/payment/src/cards/domain",
            "services/payment/src/payouts/domain",
            "services/payment/src/receipts/domain.rs",
            "services/payment/src/receipts/domain",
            "services/payment/src/invoices/domain.rs",
            "services/payment/src/invoices/domain",
            "services/payment/src/on_account/domain",
            "services/payment/src/books/domain.rs",
            "services/payment/src/books/domain",
            "services/payment/src/commissions/domain.rs",
            "services/payment/src/refusal.rs",
            "services/payment/src/processor/balance_change.rs",
            "services/payment/src/payouts/journal.rs",
            "services/payment/src/intents/journal.rs",
            "services/payment/src/webhook",
        ],
        targets: &["--lib"],
        modules: &[],
    },
    Suite {
        package: "hexcab-payment",
        sources: &[
            "services/payment/src/database.rs",
            "services/payment/src/database",
            "services/payment/src/intents/store",
            "services/payment/src/cards/store",
            "services/payment/src/payouts/store",
            "services/payment/src/receipts/store.rs",
            "services/payment/src/receipts/store",
            "services/payment/src/invoices/store.rs",
            "services/payment/src/invoices/store",
            "services/payment/src/on_account/store",
            "services/payment/src/books/store.rs",
            "services/payment/src/commissions/store.rs",
            "services/payment/src/processor_balance/store.rs",
            "services/payment/src/intents/worker.rs",
        ],
        targets: &["--lib", "--test=it"],
        modules: &[],
    },
    Suite {
        package: "hexcab-stripe",
        sources: &["services/payment/stripe/src"],
        targets: &["--lib"],
        modules: &[],
    },
    Suite {
        package: "hexcab-ledger",
        sources: &["services/payment/ledger/src"],
        targets: &["--test=it"],
        modules: &[],
    },
    Suite {
        package: "hexcab-identity",
        sources: &[
            "services/identity/src/sign_in/domain/code.rs",
            "services/identity/src/drivers/domain/driver.rs",
            "services/identity/src/drivers/domain/online.rs",
            "services/identity/src/operators/domain/operator_link.rs",
            "services/identity/src/sign_in/domain/session.rs",
            "services/identity/src/operators/domain/totp.rs",
        ],
        targets: &["--lib"],
        modules: &[],
    },
    Suite {
        package: "hexcab-matching",
        sources: &["libs/matching/src"],
        targets: &["--lib", "--test=plans"],
        modules: &[],
    },
    Suite {
        package: "hexcab-pg",
        sources: &["libs/pg/src/requests.rs"],
        targets: &["--test=it"],
        modules: &["requests::"],
    },
    Suite {
        package: "hexcab-bus",
        sources: &["libs/bus/src"],
        targets: &["--lib", "--test=it"],
        modules: &[],
    },
];

/// The results that cargo-mutants writes after a run.
#[derive(Debug, Deserialize)]
struct Outcomes {
    caught: usize,
    missed: usize,
    /// The tests did not finish, which also counts as detecting the change.
    timeout: usize,
}

/// Makes the selected changes. With `list`, only prints them.
///
/// # Errors
/// If cargo or cargo-mutants cannot be run.
pub fn run(root: &Path, choice: &Choice, list: bool) -> anyhow::Result<Tally> {
    let snapshot = Snapshot::take(root)?;
    let mut filter = Vec::new();
    let mut diff = None;
    match choice {
        Choice::All => {}
        Choice::Named(words) => {
            for pattern in patterns(root, words)? {
                filter.extend(["--re".to_owned(), pattern]);
            }
            if filter.is_empty() {
                return Ok(Tally::default());
            }
        }
        Choice::ChangedSince(commit) => {
            let path = root.join("target/guards/changed.diff");
            let text = diff.insert(snapshot.diff(commit)?);
            std::fs::write(&path, text)?;
            filter.extend(["--in-diff".to_owned(), path.display().to_string()]);
        }
    }
    let mut tally = Tally::default();
    for suite in &SUITES {
        let has_changed = diff.as_deref().map(|diff| suite.has_changed(diff));
        if has_changed == Some(false) {
            continue;
        }
        let mut changes = suite.changes(&snapshot, &filter)?;
        if matches!(choice, Choice::Named(_)) {
            // cargo-mutants 27.1 does not apply --re to these changes.
            changes.retain(|change| !change.contains(": delete field "));
        }
        if list {
            changes.iter().for_each(|change| println!("{change}"));
        } else if has_changed.is_some() || !changes.is_empty() {
            tally += suite.run(&snapshot, &filter, &changes)?;
        }
    }
    Ok(tally)
}

impl Suite {
    fn has_changed(&self, diff: &str) -> bool {
        self.sources
            .iter()
            .any(|path| diff.contains(&format!("diff --git a/{path}")))
    }

    /// The possible changes, one per line.
    fn changes(&self, snapshot: &Snapshot, filter: &[String]) -> anyhow::Result<Vec<String>> {
        let globs = self.sources.iter().map(|path| {
            if path.ends_with(".rs") {
                (*path).to_owned()
            } else {
                format!("{path}/**")
            }
        });
        let mut mutants = self.mutants(snapshot, filter, globs);
        let output = mutants.arg("--list").output()?;
        let errors = String::from_utf8_lossy(&output.stderr);
        ensure!(output.status.success(), "cargo mutants --list: {errors}");
        let changes = String::from_utf8_lossy(&output.stdout);
        Ok(changes.lines().map(str::to_owned).collect())
    }

    fn run(
        &self,
        snapshot: &Snapshot,
        filter: &[String],
        changes: &[String],
    ) -> anyhow::Result<Tally> {
        println!(
            "{}: {} changes to {}",
            self.package,
            changes.len(),
            self.sources.join(", ")
        );
        let mut test = self.cargo(snapshot);
        test.args(["test", "--locked", "--quiet", "--package", self.package])
            .args(self.targets)
            .arg("--")
            .args(self.modules);
        if !test.status().context("cannot run cargo test")?.success() {
            println!("FAILED with every guard in place: {}", self.package);
            return Ok(Tally::one(false));
        }
        if changes.is_empty() {
            return Ok(Tally::one(true));
        }
        let output = snapshot.root.join("target/guards");
        let outcomes = output.join("mutants.out/outcomes.json");
        let _of_the_last_run = std::fs::remove_file(&outcomes);
        let files: BTreeSet<String> = changes
            .iter()
            .filter_map(|change| change.split(':').next())
            .map(str::to_owned)
            .collect();
        let mut mutants = self.mutants(snapshot, filter, files);
        mutants
            .args(["--in-place", "--baseline=skip", "--cargo-arg=--locked"])
            .arg(format!("--timeout={TEST_TIMEOUT_S}"))
            .args(
                self.targets
                    .iter()
                    .map(|target| format!("--cargo-arg={target}")),
            )
            .arg("--cargo-test-arg=--")
            .args(
                self.modules
                    .iter()
                    .map(|module| format!("--cargo-test-arg={module}")),
            )
            .arg("--output")
            .arg(&output);
        // The exit code only reports the worst outcome, so the numbers are read from the file.
        mutants.status().context("cannot run cargo mutants")?;
        let written = std::fs::read_to_string(outcomes).context("cargo mutants ended early")?;
        let outcomes: Outcomes = serde_json::from_str(&written)?;
        Ok(Tally {
            caught: outcomes.caught + outcomes.timeout,
            failed: outcomes.missed,
        })
    }

    fn mutants(
        &self,
        snapshot: &Snapshot,
        filter: &[String],
        files: impl IntoIterator<Item = String>,
    ) -> Command {
        let mut mutants = self.cargo(snapshot);
        mutants.args(["mutants", "--package", self.package]);
        for file in files {
            mutants.args(["--file", &file]);
        }
        mutants.args(filter);
        mutants
    }

    /// A cargo command in the copy. It shares intermediate results with the work tree, so that
    /// third-party crates are not compiled again. hexcab's own crates are kept separate by a level
    /// of debug information that is used nowhere else. Binaries go to another folder, so that
    /// nobody runs a changed one by mistake.
    fn cargo(&self, snapshot: &Snapshot) -> Command {
        let target = snapshot.root.join("target");
        let mut cargo = Command::new("cargo");
        cargo
            .current_dir(&snapshot.copy)
            .env("CARGO_BUILD_BUILD_DIR", &target)
            .env("CARGO_TARGET_DIR", target.join("guards/out"))
            .env("CARGO_PROFILE_DEV_DEBUG", "line-directives-only")
            .env("CARGO_PROFILE_DEV_OPT_LEVEL", "0");
        cargo
    }
}

/// Regular expressions for the changes selected by these words, in the format of `cargo mutants
/// --list`.
fn patterns(root: &Path, words: &[String]) -> anyhow::Result<Vec<String>> {
    let rules = rules(root)?;
    let mut patterns = Vec::new();
    for word in words {
        let mut functions: Vec<(&str, &str)> = rules
            .iter()
            .filter(|rule| rule.id == *word)
            .flat_map(|rule| {
                rule.functions
                    .iter()
                    .map(|name| (&rule.folder[..], &name[..]))
            })
            .collect();
        if word.contains("::") {
            functions.extend(rules.iter().map(|rule| (&rule.folder[..], &word[..])));
        } else if rules.iter().all(|rule| rule.id != *word) {
            patterns.push(literal(word));
        }
        functions.sort_unstable();
        functions.dedup();
        for (folder, function) in functions {
            let name = function.rsplit("::").next().unwrap_or(function);
            for path in defined_in(root, folder, function)? {
                let path = path.strip_prefix(root)?.display().to_string();
                patterns.push(format!("^{}:.*\\b{name}\\b", literal(&path)));
            }
        }
    }
    Ok(patterns)
}

/// A regular expression that matches exactly this text.
fn literal(text: &str) -> String {
    let mut pattern = String::new();
    for letter in text.chars() {
        if letter.is_alphanumeric() || letter == '_' {
            pattern.push(letter);
        } else {
            let _ = write!(pattern, "\\x{{{:x}}}", u32::from(letter));
        }
    }
    pattern
}
