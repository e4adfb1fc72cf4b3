//! Reads and writes the log of an experiment. It has one JSON object per line and request.
//!
//! ```json
//! {"trip":"…","experiment":"swaps-2026-11","arm":"B","policy":"swaps","group":"86283082fffffff","period":336720,
//!  "period_start":"2008-05-31T00:00:00Z","asked_at":"2008-05-31T00:12:07Z","end":"picked_up","wait_s":161.5}
//! ```
//!
//! A line that cannot be read is skipped. The error has its line number and field.

use std::fmt;

use hexcab_matching::Arm;
use hexcab_types::{Cell, Timestamp};
use serde::{Deserialize, Serialize, de::DeserializeOwned};
use serde_json::{Map, Value};

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum RequestEnd {
    PickedUp,
    /// No driver was found in time.
    Expired,
    /// The request was cancelled before the pickup.
    Cancelled,
    /// The request has not ended yet.
    Open,
}

#[derive(Debug, Clone, PartialEq, Serialize)]
pub struct LogLine {
    /// The id of the request. If two lines have the same id, the later one counts.
    pub trip: String,
    pub experiment: String,
    /// The arm to which the request was assigned.
    pub arm: Arm,
    pub policy: String,
    pub group: Cell,
    pub period: i64,
    pub period_start: Timestamp,
    pub asked_at: Timestamp,
    pub end: RequestEnd,
    /// The seconds from the request until the driver was at the pickup. Only for riders who were
    /// picked up.
    pub wait_s: Option<f64>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct InvalidLine {
    /// The line number, starting at 1.
    pub line: usize,
    /// The field. Empty if the line is not a JSON object.
    pub field: &'static str,
    pub problem: String,
}

impl fmt::Display for InvalidLine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "line {}: ", self.line)?;
        if !self.field.is_empty() {
            write!(f, "{}: ", self.field)?;
        }
        f.write_str(&self.problem)
    }
}

/// Reads all lines. Returns the valid ones and the errors of the others. Empty lines are ignored.
pub fn read(text: &str) -> (Vec<LogLine>, Vec<InvalidLine>) {
    let mut lines = Vec::new();
    let mut bad = Vec::new();
    for (at, text) in text.lines().enumerate() {
        if text.trim().is_empty() {
            continue;
        }
        match parse(text) {
            Ok(line) => lines.push(line),
            Err((field, problem)) => bad.push(InvalidLine {
                line: at + 1,
                field,
                problem,
            }),
        }
    }
    (lines, bad)
}

/// Formats a line without the line break.
pub fn write(line: &LogLine) -> String {
    serde_json::to_string(line).expect("a line has only strings and numbers")
}

type FieldProblem = (&'static str, String);

fn parse(text: &str) -> Result<LogLine, FieldProblem> {
    let object: Map<String, Value> =
        serde_json::from_str(text).map_err(|error| ("", format!("not a JSON object: {error}")))?;
    let line = LogLine {
        trip: word(&object, "trip")?,
        experiment: word(&object, "experiment")?,
        arm: field(&object, "arm")?,
        policy: word(&object, "policy")?,
        group: field(&object, "group")?,
        period: field(&object, "period")?,
        period_start: field(&object, "period_start")?,
        asked_at: field(&object, "asked_at")?,
        end: field(&object, "end")?,
        wait_s: field(&object, "wait_s")?,
    };
    if line.asked_at < line.period_start {
        return Err(("asked_at", "is before period_start".to_owned()));
    }
    match (line.end, line.wait_s) {
        (RequestEnd::PickedUp, None) => Err((
            "wait_s",
            "is missing, but the rider was picked up".to_owned(),
        )),
        (_, Some(wait_s)) if wait_s < 0.0 => Err(("wait_s", format!("is {wait_s}"))),
        (RequestEnd::Expired | RequestEnd::Cancelled | RequestEnd::Open, Some(_)) => Err((
            "wait_s",
            "is present, but the rider was not picked up".to_owned(),
        )),
        (RequestEnd::PickedUp, Some(_))
        | (RequestEnd::Expired | RequestEnd::Cancelled | RequestEnd::Open, None) => Ok(line),
    }
}

/// Reads a field. A missing field is read as null, which is valid only for optional fields.
fn field<T: DeserializeOwned>(
    object: &Map<String, Value>,
    name: &'static str,
) -> Result<T, FieldProblem> {
    let value = object.get(name).cloned().unwrap_or(Value::Null);
    serde_json::from_value(value).map_err(|error| (name, error.to_string()))
}

fn word(object: &Map<String, Value>, name: &'static str) -> Result<String, FieldProblem> {
    let text: String = field(object, name)?;
    if text.is_empty() {
        return Err((name, "is empty".to_owned()));
    }
    Ok(text)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn line() -> LogLine {
        LogLine {
            trip: "t1".to_owned(),
            experiment: "x".to_owned(),
            arm: Arm::B,
            policy: "swaps".to_owned(),
            group: "86283082fffffff".parse().unwrap(),
            period: -3,
            period_start: "2008-05-31T00:00:00Z".parse().unwrap(),
            asked_at: "2008-05-31T00:12:07.250Z".parse().unwrap(),
            end: RequestEnd::PickedUp,
            wait_s: Some(161.5),
        }
    }

    #[test]
    fn written_lines_can_be_read_again() {
        let gone = LogLine {
            end: RequestEnd::Expired,
            wait_s: None,
            ..line()
        };
        let text = format!("{}\n\n{}\n", write(&line()), write(&gone));
        assert_eq!(read(&text), (vec![line(), gone], Vec::new()));
    }

    #[test]
    fn an_invalid_line_is_reported_and_the_others_are_read() {
        let good = write(&line());
        let table = [
            ("\"trip\":\"t1\"", "\"trip\":\"\"", "trip", "is empty"),
            ("\"experiment\":\"x\",", "", "experiment", "null"),
            ("\"arm\":\"B\"", "\"arm\":\"C\"", "arm", "C"),
            ("86283082fffffff", "nowhere", "group", "nowhere"),
            ("\"period\":-3", "\"period\":\"-3\"", "period", "-3"),
            ("2008-05-31T00:12:07.250Z", "noon", "asked_at", ""),
            (
                "2008-05-31T00:12:07.250Z",
                "2008-05-30T23:00:00Z",
                "asked_at",
                "before",
            ),
            ("picked_up", "beamed_up", "end", "beamed_up"),
            ("161.5", "-1", "wait_s", "-1"),
            ("161.5", "null", "wait_s", "missing"),
            ("picked_up", "expired", "wait_s", "not picked up"),
        ];
        for (from, to, field, problem) in table {
            assert!(good.contains(from), "{from}");
            let text = format!("{good}\n{}\n{good}", good.replacen(from, to, 1));
            let (lines, bad) = read(&text);
            assert_eq!(lines.len(), 2, "{to}");
            let [bad] = bad.as_slice() else {
                panic!("{to}: {bad:?}");
            };
            assert_eq!((bad.line, bad.field), (2, field), "{to}");
            assert!(bad.problem.contains(problem), "{to}: {bad}");
        }
        let (_, bad) = read("{\"trip\":\n[1]");
        assert_eq!(bad.iter().map(|it| it.line).collect::<Vec<_>>(), [1, 2]);
        assert!(bad[0].to_string().starts_with("line 1: not a JSON object"));
    }
}
