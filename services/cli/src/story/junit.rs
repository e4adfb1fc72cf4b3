//! The results as JUnit XML, with a test case for each story.

use std::{path::PathBuf, time::Duration};

use hexcab_text::printable;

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

fn escape(text: &str) -> String {
    quick_xml::escape::escape(printable(text)).into_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_report_has_no_character_that_xml_forbids() {
        let xml = to_xml(&[TestCase {
            name: "A\u{ffff}<B>".to_owned(),
            failure: Some("one\u{1b}\n  two".to_owned()),
            ..TestCase::default()
        }]);
        assert!(xml.contains(r#"name="A &lt;B&gt;""#), "{xml}");
        assert!(xml.contains(">one \n  two</failure>"), "{xml}");
    }
}
