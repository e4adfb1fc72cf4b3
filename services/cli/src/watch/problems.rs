//! Turns the findings of each round into problems that begin and end, and into messages about both.
//! It is saved as JSON, so that a restart repeats no message. The gateway reads `problems` there.

use chrono::TimeDelta;
use hexcab_types::Timestamp;
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use crate::command::doctor::finding::{Finding, Severity};

/// A problem is over when it was not found for this long. A value near its limit then causes fewer
/// messages.
const OVER_AFTER: TimeDelta = TimeDelta::seconds(110);
/// While a provider is down, older messages are dropped beyond this number.
const UNSENT_MAX: usize = 100;

#[derive(Debug, Default, Serialize, Deserialize)]
pub struct Problems {
    problems: Vec<Problem>,
    /// Those of the owner.
    addresses: Vec<String>,
    pub unsent: Vec<Message>,
    /// When a test restore last succeeded, for the console.
    pub restore_checked_at: Option<Timestamp>,
}

#[derive(Debug, Serialize, Deserialize)]
struct Problem {
    subject: String,
    message: String,
    since: Timestamp,
    good_since: Option<Timestamp>,
}

#[derive(Debug, Serialize, Deserialize)]
pub struct Message {
    pub id: Uuid,
    pub to: String,
    pub subject: String,
    pub text: String,
    pub has_failed: bool,
}

impl Message {
    fn new(to: &str, (subject, text): &(String, String)) -> Self {
        Self {
            id: Uuid::now_v7(),
            to: to.to_owned(),
            subject: subject.clone(),
            text: text.clone(),
            has_failed: false,
        }
    }
}

impl Problem {
    /// The subject and the text of a message.
    fn beginning(&self) -> (String, String) {
        (format!("problem: {}", self.subject), self.message.clone())
    }
}

impl Problems {
    /// A new address gets a message that shows that it works, and the present problems.
    pub fn set_addresses(&mut self, addresses: Vec<String>) {
        let greeting = (
            "alerts are on".to_owned(),
            "You get a message here when this server needs help, and when that is over.".to_owned(),
        );
        for new in addresses.iter().filter(|it| !self.addresses.contains(it)) {
            self.unsent.push(Message::new(new, &greeting));
            let present = self
                .problems
                .iter()
                .map(|it| Message::new(new, &it.beginning()));
            self.unsent.extend(present);
        }
        self.addresses = addresses;
    }

    /// Only a good finding ends a problem: a check that has no result changes nothing. Returns a line
    /// for the log about each change.
    pub fn update(&mut self, findings: &[Finding], now: Timestamp) -> Vec<String> {
        let mut changes = Vec::new();
        for same in findings.chunk_by(|a, b| a.subject == b.subject) {
            let finding = same
                .iter()
                .find(|it| it.severity == Severity::Fault)
                .unwrap_or(&same[0]);
            changes.extend(self.apply(finding, now));
        }
        for change in &changes {
            self.unsent
                .extend(self.addresses.iter().map(|to| Message::new(to, change)));
        }
        self.unsent
            .drain(..self.unsent.len().saturating_sub(UNSENT_MAX));
        changes
            .iter()
            .map(|(subject, text)| format!("{subject}: {text}"))
            .collect()
    }

    fn apply(&mut self, finding: &Finding, now: Timestamp) -> Option<(String, String)> {
        let known = self
            .problems
            .iter()
            .position(|it| it.subject == finding.subject);
        match (known, finding.severity == Severity::Fault) {
            (None, false) => None,
            (None, true) => {
                self.problems.push(Problem {
                    subject: finding.subject.to_owned(),
                    message: finding.message.clone(),
                    since: now,
                    good_since: None,
                });
                self.problems.last().map(Problem::beginning)
            }
            (Some(at), true) => {
                self.problems[at].message.clone_from(&finding.message);
                self.problems[at].good_since = None;
                None
            }
            (Some(at), false) => {
                let good_since = *self.problems[at].good_since.get_or_insert(now);
                (now - good_since >= OVER_AFTER).then(|| {
                    let over = self.problems.remove(at);
                    (
                        format!("resolved: {}", over.subject),
                        finding.message.clone(),
                    )
                })
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_problem_is_told_once_and_again_when_it_is_over() {
        let mut problems = Problems::default();
        problems.set_addresses(vec!["ana@example.com".to_owned()]);
        let mut told = Vec::new();
        // One letter for each minute: fault, good, or no result.
        for (minute, result) in (0..).zip("gffgf---gggf".chars()) {
            let findings = match result {
                'f' => vec![
                    Finding::good("disk", "data"),
                    Finding::fault("disk", "backups"),
                ],
                'g' => vec![Finding::good("disk", "data")],
                _ => Vec::new(),
            };
            problems.update(
                &findings,
                Timestamp::UNIX_EPOCH + TimeDelta::minutes(minute),
            );
            told.extend(
                problems
                    .unsent
                    .drain(..)
                    .map(|it| format!("{minute} {}", it.subject)),
            );
            // As after a restart.
            problems = serde_json::from_str(&serde_json::to_string(&problems).unwrap()).unwrap();
            problems.set_addresses(vec!["ana@example.com".to_owned()]);
        }
        assert_eq!(
            told,
            [
                "0 alerts are on",
                "1 problem: disk",
                "10 resolved: disk",
                "11 problem: disk"
            ]
        );

        problems.set_addresses(vec!["+14155550100".to_owned()]);
        let subjects: Vec<_> = problems.unsent.iter().map(|it| &it.subject).collect();
        assert_eq!(subjects, ["alerts are on", "problem: disk"]);
    }
}
