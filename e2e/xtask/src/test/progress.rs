//! Waits for a test binary, shows how far it is, and kills it if it hangs.

use std::{
    fmt, fs,
    io::Write as _,
    path::Path,
    process::{Child, ExitStatus},
    time::{Duration, Instant},
};

use anyhow::Context as _;

use crate::{environment::variable, process, terminal};

const LIMIT_VARIABLE: &str = "HEXCAB_TEST_LIMIT_S";
/// Longer than the limit of a scenario, whose own report has the logs of its city.
const DEFAULT_LIMIT: Duration = Duration::from_mins(35);
const REPORT_INTERVAL: Duration = Duration::from_mins(1);
const READ_INTERVAL: Duration = Duration::from_secs(2);

/// How long a binary may run without finishing a test. A limit for its whole run would depend on
/// the machine's speed and on the number of tests.
pub(super) fn limit() -> anyhow::Result<Duration> {
    variable(LIMIT_VARIABLE).map_or(Ok(DEFAULT_LIMIT), |text| {
        let seconds = text.parse().ok().filter(|&seconds| seconds > 0);
        seconds.map(Duration::from_secs).with_context(|| {
            format!("{LIMIT_VARIABLE} is {text:?}; set it to a number of seconds, such as 1200")
        })
    })
}

/// If it kills the binary, it appends the reason to the binary's log.
pub(super) fn wait(
    binary: &mut Child,
    name: &str,
    log: &Path,
    limit: Duration,
) -> anyhow::Result<ExitStatus> {
    let began = Instant::now();
    let mut advanced_at = began;
    let mut reported_at = began;
    let mut finished = 0;
    loop {
        if let Some(status) = process::wait_for(binary, READ_INTERVAL)? {
            return Ok(status);
        }
        let progress = Progress::parse(&String::from_utf8_lossy(&fs::read(log)?));
        if progress.finished > finished {
            finished = progress.finished;
            advanced_at = Instant::now();
        } else if advanced_at.elapsed() >= limit {
            binary.kill()?;
            let status = binary.wait()?;
            // The harness keeps what a test prints in memory until the test ends.
            writeln!(
                fs::File::options().append(true).open(log)?,
                "\nkilled, because no test finished in {limit:?} ({LIMIT_VARIABLE}): {progress}\n\
                 to see what an unfinished test prints, run ./dev test NAME --nocapture"
            )?;
            return Ok(status);
        }
        if reported_at.elapsed() >= REPORT_INTERVAL {
            reported_at = Instant::now();
            let seconds = began.elapsed().as_secs();
            terminal::line(format_args!("    {name}, after {seconds} s: {progress}"));
        }
    }
}

/// How many tests have passed, or `None` if the binary has ended before its harness said so.
pub(super) fn passed(output: &str) -> Option<usize> {
    let result = output
        .lines()
        .rev()
        .find_map(|line| line.strip_prefix("test result: "))?;
    result.split(' ').nth(1)?.parse().ok()
}

#[derive(Debug, Default)]
struct Progress {
    total: usize,
    finished: usize,
    /// The unfinished tests that the harness has reported as slow.
    slow: Vec<String>,
}

impl Progress {
    fn parse(output: &str) -> Self {
        let mut progress = Self::default();
        for line in output.lines() {
            match line.split_whitespace().collect::<Vec<_>>()[..] {
                ["running", count, "test" | "tests"] => progress.total = count.parse().unwrap_or(0),
                // With one thread, the harness names a test when it starts.
                ["test", name, "has", "been", "running", ..] | ["test", name, .., "..."] => {
                    progress.slow.push(name.to_owned());
                }
                ["test", name, ..] if line.contains(" ... ") => {
                    progress.finished += 1;
                    progress.slow.retain(|slow| slow != name);
                }
                _ => {}
            }
        }
        progress
    }
}

impl fmt::Display for Progress {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{} of {} tests done", self.finished, self.total)?;
        if !self.slow.is_empty() {
            write!(formatter, "; still running: {}", self.slow.join(", "))?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use std::process::Command;

    use super::*;
    use crate::{cleanup::Folders, workspace};

    const OUTPUT: &str = "running 3 tests\n\
        test a has been running for over 60 seconds\n\
        test b has been running for over 60 seconds\n\
        test a ... ok\n\
        test c - should panic ... FAILED\n";

    #[test]
    fn a_binary_that_hangs_is_killed_and_its_log_names_the_test() {
        let folder = workspace::unique_folder(&workspace::temporary(), "progress").unwrap();
        let mut folders = Folders::default();
        folders.add(&folder);
        let log = folder.join("log");
        fs::write(&log, OUTPUT).unwrap();
        let mut binary = Command::new("sleep").arg("600").spawn().unwrap();

        let status = wait(&mut binary, "sleep", &log, Duration::from_millis(1)).unwrap();

        assert!(!status.success());
        let log = fs::read_to_string(log).unwrap();
        assert!(
            log.contains("2 of 3 tests done; still running: b\n"),
            "{log}"
        );
    }

    #[test]
    fn with_one_thread_a_test_without_a_result_is_still_running() {
        let progress = Progress::parse("running 2 tests\ntest a ... ok\ntest b ... ");
        assert_eq!(progress.to_string(), "1 of 2 tests done; still running: b");
    }

    #[test]
    fn only_the_result_line_says_how_many_tests_have_passed() {
        for (end, expected) in [
            ("test result: ok. 2 passed; 0 failed; 1 ignored", Some(2)),
            ("test result: ok. 0 passed; 0 failed; 3 ignored", Some(0)),
            ("test a ... ok", None),
        ] {
            assert_eq!(passed(&format!("running 3 tests\n{end}\n")), expected);
        }
    }
}
