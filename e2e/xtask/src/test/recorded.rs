//! Counts the tests of the suite `recorded`, which need data that a clone does not have.
//! `hexcab_fixtures::san_francisco` reports them in their output.

use std::sync::atomic::{AtomicUsize, Ordering::Relaxed};

#[derive(Debug, Default)]
pub(super) struct RecordedSuite {
    run: AtomicUsize,
    left_out: AtomicUsize,
}

impl RecordedSuite {
    pub(super) fn read(&self, output: &str) {
        let count = |mark: &str| output.matches(mark).count();
        self.run.fetch_add(count("RECORDED DATA FOUND "), Relaxed);
        self.left_out
            .fetch_add(count("RECORDED DATA ABSENT "), Relaxed);
    }

    /// `None` if no test of the suite was selected.
    pub(super) fn summary(self) -> Option<String> {
        match (self.run.into_inner(), self.left_out.into_inner()) {
            (0, 0) => None,
            (run, 0) => Some(format!("the suite `recorded` ran (tests: {run})")),
            (_, left_out) => Some(format!(
                "the optional suite `recorded` did not run (tests: {left_out}), because it needs \
                 recorded rides (HEXCAB_DATA=DIR ./dev test; see docs/internals/development.md)"
            )),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn summary(output: &str) -> Option<String> {
        let suite = RecordedSuite::default();
        suite.read(output);
        suite.summary()
    }

    #[test]
    fn the_summary_says_whether_the_suite_ran() {
        assert_eq!(summary("test a ... ok\n"), None);
        let found = summary("RECORDED DATA FOUND a\ntest c ... RECORDED DATA FOUND b\n");
        assert!(found.unwrap().ends_with("ran (tests: 2)"));
        let absent = summary("RECORDED DATA ABSENT a\n");
        assert!(absent.unwrap().contains("did not run (tests: 1)"));
    }
}
