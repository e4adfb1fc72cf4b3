//! Finds the reason for a failure in a test binary's output. It is repeated at the end of a run,
//! because CI may keep only the last lines.

const HEADING: &str = "\nfailures:\n";
/// How many lines are kept of a report's beginning, and of its end.
const KEPT_LINES: usize = 20;
const LINE_CHARS_MAX: usize = 300;

/// The harness's report, which begins with the first message and ends with the names of all failed
/// tests. If there is none, as after a crash, the last lines.
pub fn excerpt(output: &str) -> Vec<String> {
    let (text, head) = output
        .split_once(HEADING)
        .map_or((output, 0), |(_, report)| (report, KEPT_LINES));
    let mut lines: Vec<&str> = text.lines().filter(|line| !line.is_empty()).collect();
    let tail = lines.len().saturating_sub(KEPT_LINES);
    if head < tail {
        lines.splice(head..tail, ["…"]);
    }
    let shortened = |line: &str| line.chars().take(LINE_CHARS_MAX).collect();
    lines.into_iter().map(shortened).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_long_report_keeps_its_first_message_and_the_names() {
        let log = "a line of a log\n".repeat(100);
        let lines = excerpt(&format!(
            "test a ... ok\n\nfailures:\n\n---- b ----\nno offer\n{log}\nfailures:\n    b\n"
        ));
        assert_eq!(lines[..2], ["---- b ----", "no offer"]);
        assert_eq!(lines[39..], ["failures:", "    b"]);
    }

    #[test]
    fn a_crash_is_shown_by_its_last_lines() {
        let lines = excerpt(&("test a ... ok\n".repeat(100) + "stack overflow"));
        assert_eq!(lines[20..], ["stack overflow"]);
        assert_eq!(excerpt("aborted\n"), ["aborted"]);
    }
}
