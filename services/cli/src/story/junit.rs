//! The results as JUnit XML, with a test case for each story.

use std::{path::PathBuf, time::Duration};

#[derive(Default)]
pub struct TestCase {
    pub name: String,
    pub file: PathBuf,
    pub took: Duration,
    pub failure: Option<String>,
}

pub fn to_xml(cases: &[TestCase]) -> String {
    let tests = cases.len();
    let failures = cases.iter().filter(|case| case.failure.is_some()).count();
    let elements: String = cases.iter().map(to_element).collect();
    format!(
        r#"<?xml version="1.0" encoding="UTF-8"?>
<testsuite name="hexcab scenario" tests="{tests}" failures="{failures}" errors="0">
{elements}</testsuite>
"#
    )
}

fn to_element(case: &TestCase) -> String {
    let name = escape(&case.name);
    let file = escape(&case.file.to_string_lossy());
    let time = case.took.as_secs_f64();
    let failure = case
        .failure
        .as_deref()
        .map(escape)
        .map_or_else(String::new, |text| {
            let message = Vec::from_iter(text.lines().take(3).map(str::trim)).join("; ");
            format!(r#"<failure message="{message}">{text}</failure>"#)
        });
    format!(
        "  <testcase name=\"{name}\" classname=\"{file}\" file=\"{file}\" time=\"{time:.3}\">{failure}</testcase>\n"
    )
}

/// XML 1.0 cannot contain control characters, even escaped ones.
fn escape(text: &str) -> String {
    quick_xml::escape::escape(
        text.replace(|letter: char| letter.is_control() && letter != '\n', " "),
    )
    .into_owned()
}
