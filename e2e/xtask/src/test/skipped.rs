//! Collects the tests that could not run, which `hexcab_fixtures::skip` reports in their output.

use std::{collections::BTreeSet, sync::Mutex};

const MARK: &str = "SKIPPED ";

/// Each entry is a test's name, a colon and the reason.
#[derive(Debug, Default)]
pub struct Skipped(Mutex<BTreeSet<String>>);

impl Skipped {
    pub fn read(&self, output: &str) {
        // The harness may have begun the line with the name of a test.
        let reports = output
            .lines()
            .filter_map(|line| Some(line.split_once(MARK)?.1.to_owned()));
        let mut skipped = self.0.lock().expect("no holder panics");
        skipped.extend(reports);
    }

    /// `None` if every test could run.
    pub fn summary(self) -> Option<String> {
        let skipped = Vec::from_iter(self.0.into_inner().expect("no holder panics"));
        let count = skipped.len();
        (count > 0).then(|| format!("{count} could not run ({})", skipped.join("; ")))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn skipped_tests_are_counted_and_named_once() {
        let skipped = Skipped::default();
        skipped.read("test a ... ok\ntest b ... SKIPPED b: no Node\nok\n");
        skipped.read("SKIPPED b: no Node\nSKIPPED c: no data\n");
        assert_eq!(
            skipped.summary().as_deref(),
            Some("2 could not run (b: no Node; c: no data)")
        );
        assert_eq!(Skipped::default().summary(), None);
    }
}
