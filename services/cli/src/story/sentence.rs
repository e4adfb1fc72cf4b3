//! Finds the phrase that a sentence uses, and reads its blanks. Case and the word "the" do not count.

use std::{cell::RefCell, collections::HashMap};

use chrono::TimeDelta;
use hexcab_client::Role;
use hexcab_proto::convert::EnumText;

use super::{
    phrases::{FACTS, STEPS},
    step::{Bound, DriverName, Fact, Mention, Period, RiderAction, RiderFact, Step},
};

/// A pattern, and the meaning of a sentence that fits it.
pub type Phrase<T> = (&'static str, fn(&Blanks) -> Result<T, String>);

const WORDS_MAX: usize = 60;
const CROWD_MAX: usize = 500;
const TIME_MAX_S: f64 = 7.0 * 86_400.0;
const POSSESSIVE: &str = "'s";

pub fn parse(sentence: &str) -> Result<(Step, Vec<Mention>), String> {
    let words = split(sentence);
    if words.len() > WORDS_MAX {
        return Err(format!("a step has at most {WORDS_MAX} words"));
    }
    for pattern in [
        "expect a refusal with KIND when REST",
        "expect a refusal when REST",
    ] {
        if let Some(blanks) = fill(pattern, &words) {
            let (Step::Rider(name, action), mentions) = read(STEPS, &split(blanks.text("REST")))?
            else {
                return Err("only a step of a rider or the office can be refused".to_owned());
            };
            let reason = blanks
                .get("KIND")
                .map(|kind| kind.to_uppercase().replace(' ', "_"));
            return Ok((Step::Refused(name, action, reason), mentions));
        }
    }
    if let Some(blanks) = ["expect that REST", "expect REST", "wait until REST"]
        .iter()
        .find_map(|pattern| fill(pattern, &words))
    {
        return read_expectation(&split(blanks.text("REST")));
    }
    read(STEPS, &words).map_err(|problem| {
        match (0..words.len().min(3)).find(|skipped| read_expectation(&words[*skipped..]).is_ok()) {
            Some(skipped) => format!(
                "unknown step; did you mean \"expect that {}\"?",
                join(&words[skipped..])
            ),
            None => problem,
        }
    })
}

fn read_expectation(words: &[String]) -> Result<(Step, Vec<Mention>), String> {
    // The name of a place can contain "for", too.
    let lasting = fill("REST for TIME", words).filter(|it| split(it.text("TIME")).len() <= 2);
    let (words, period) = match (fill("REST within TIME", words), lasting) {
        (Some(blanks), _) => (split(blanks.text("REST")), Period::Within(blanks.time()?)),
        (None, Some(blanks)) => (
            split(blanks.text("REST")),
            Period::Throughout(blanks.time()?),
        ),
        (None, None) => (words.to_vec(), Period::Eventually),
    };
    let (fact, mentions) = read(FACTS, &words)?;
    Ok((Step::Expect(fact, period), mentions))
}

fn read<T>(phrases: &[Phrase<T>], words: &[String]) -> Result<(T, Vec<Mention>), String> {
    for (pattern, meaning) in phrases {
        if let Some(blanks) = fill(pattern, words) {
            return Ok((meaning(&blanks)?, blanks.mentions.into_inner()));
        }
    }
    let (nearest, _) = phrases
        .iter()
        .min_by_key(|(pattern, _)| -likeness(pattern, words))
        .expect("there are phrases");
    Err(format!(
        "unknown step; did you mean \"{}\"?",
        shown(nearest)
    ))
}

/// The letters of the pattern's words that the sentence has, less half of those that it lacks.
fn likeness(pattern: &str, words: &[String]) -> isize {
    split(&shown(pattern))
        .iter()
        .filter(|part| !is_blank(part))
        .map(|part| {
            let is_there = words.iter().any(|word| {
                strsim::normalized_damerau_levenshtein(part, &word.to_lowercase()) > 0.65
            });
            part.len().cast_signed() * if is_there { 2 } else { -1 }
        })
        .sum()
}

/// A pattern as the manual prints it.
pub fn shown(pattern: &str) -> String {
    Vec::from_iter(pattern.split(' ').filter_map(|part| part.split('/').next())).join(" ")
}

/// What to write instead of an unknown word.
pub fn suggest<'a>(word: &str, known: impl IntoIterator<Item = &'a str>) -> String {
    let known = Vec::from_iter(known);
    let distance = |other: &str| strsim::damerau_levenshtein(word, other);
    match known.iter().min_by_key(|other| distance(other)) {
        Some(nearest) if distance(nearest) * 3 <= nearest.len() => {
            format!("did you mean \"{nearest}\"?")
        }
        Some(_) => format!("write one of: {}", known.join(", ")),
        None => "introduce them in an earlier step".to_owned(),
    }
}

fn split(sentence: &str) -> Vec<String> {
    let text = sentence
        .trim_end()
        .trim_end_matches('.')
        .replace('’', "'")
        .replace('%', " %");
    let mut words = Vec::new();
    for word in text
        .split_whitespace()
        .filter(|word| !word.eq_ignore_ascii_case("the"))
    {
        match word
            .strip_suffix(POSSESSIVE)
            .or_else(|| word.strip_suffix('\''))
        {
            Some(owner) => words.extend([owner.to_owned(), POSSESSIVE.to_owned()]),
            None => words.push(word.to_owned()),
        }
    }
    words
}

fn join(words: &[String]) -> String {
    words.join(" ").replace(" 's", POSSESSIVE)
}

fn is_blank(part: &str) -> bool {
    part.bytes().all(|letter| letter.is_ascii_uppercase())
}

fn fill(pattern: &str, words: &[String]) -> Option<Blanks> {
    fill_parts(&split(pattern), words)
}

fn fill_parts(pattern: &[String], words: &[String]) -> Option<Blanks> {
    let Some((part, rest)) = pattern.split_first() else {
        return words.is_empty().then(Blanks::default);
    };
    (1..=words.len())
        .rev()
        .filter(|length| fits(part, &words[..*length]))
        .find_map(|length| {
            let mut blanks = fill_parts(rest, &words[length..])?;
            blanks.texts.insert(part.clone(), join(&words[..length]));
            Some(blanks)
        })
}

fn fits(part: &str, words: &[String]) -> bool {
    match (part, words) {
        ("PLACE" | "TIME" | "AMOUNT" | "STATE" | "KIND" | "REST", _) => true,
        ("DRIVER", [_, of, driver]) => of == POSSESSIVE && driver.trim_end_matches('s') == "driver",
        (_, [word]) => {
            is_blank(part) || part.split('/').any(|form| form.eq_ignore_ascii_case(word))
        }
        _ => false,
    }
}

/// The blanks of a phrase, as a sentence has filled them.
#[derive(Default)]
pub struct Blanks {
    texts: HashMap<String, String>,
    mentions: RefCell<Vec<Mention>>,
}

impl Blanks {
    pub fn get(&self, blank: &str) -> Option<&str> {
        self.texts.get(blank).map(String::as_str)
    }

    fn text(&self, blank: &str) -> &str {
        self.get(blank).expect("a phrase reads only its own blanks")
    }

    fn mention(&self, text: String, kind: impl FnOnce(String) -> Mention) -> String {
        self.mentions.borrow_mut().push(kind(text.clone()));
        text
    }

    pub fn person(&self, role: Role, blank: &str) -> String {
        self.mention(self.text(blank).to_lowercase(), |name| {
            Mention::Person(role, name)
        })
    }

    pub fn rider(&self) -> String {
        self.person(Role::Rider, "RIDER")
    }

    pub fn act(&self, action: RiderAction) -> Result<Step, String> {
        Ok(Step::Rider(self.rider(), action))
    }

    pub fn state(&self, fact: RiderFact) -> Result<Fact, String> {
        Ok(Fact::Rider(self.rider(), fact))
    }

    pub fn driver(&self) -> DriverName {
        match self.text("DRIVER").split_once("'s ") {
            Some((rider, _)) => DriverName::OfRider(self.mention(rider.to_lowercase(), |name| {
                Mention::Person(Role::Rider, name)
            })),
            None => DriverName::Own(self.person(Role::Driver, "DRIVER")),
        }
    }

    pub fn place(&self) -> String {
        self.mention(self.text("PLACE").to_owned(), Mention::Place)
    }

    pub fn part(&self) -> String {
        let name = match self.text("PART").to_lowercase().as_str() {
            "processor" => "sandbox".to_owned(),
            "postgresql" => "postgres".to_owned(),
            "scylladb" => "scylla".to_owned(),
            name => name.to_owned(),
        };
        self.mention(name, Mention::Part)
    }

    pub fn count(&self) -> Result<usize, String> {
        let text = self.text("COUNT");
        text.parse()
            .ok()
            .filter(|count| *count <= CROWD_MAX)
            .ok_or_else(|| format!("{text:?} must be a whole number up to {CROWD_MAX}, in digits"))
    }

    pub fn number(&self) -> Result<f64, String> {
        read_number(self.text("NUMBER"))
    }

    pub fn bound(&self) -> Result<Bound, String> {
        let text = self.text("AMOUNT").to_lowercase();
        let (comparison, number) = text.rsplit_once(' ').unwrap_or(("exactly", &text));
        let bound = match comparison {
            "exactly" => Bound::Exactly,
            "at least" => Bound::AtLeast,
            "at most" => Bound::AtMost,
            "more than" => Bound::MoreThan,
            "less than" | "fewer than" => Bound::LessThan,
            _ => {
                return Err(format!(
                    "{text:?} is no amount; write a number without a currency, alone or after \"at least\", \"at most\", \"more than\" or \"less than\""
                ));
            }
        };
        read_number(number).map(bound)
    }

    pub fn time(&self) -> Result<TimeDelta, String> {
        let text = self.text("TIME").to_lowercase();
        let (number, unit) = text.split_at(text.find(char::is_alphabetic).unwrap_or(0));
        let unit_s = match unit {
            "s" | "second" | "seconds" => Some(1.0),
            "m" | "min" | "minute" | "minutes" => Some(60.0),
            "h" | "hour" | "hours" => Some(3_600.0),
            _ => None,
        };
        read_number(number.trim()).ok().zip(unit_s).map(|(count, unit_s)| count * unit_s)
            .filter(|seconds| *seconds <= TIME_MAX_S)
            .map(|seconds| TimeDelta::milliseconds((seconds * 1_000.0) as i64))
            .ok_or_else(|| format!("{text:?} is no time; write \"30 seconds\", \"5 minutes\" or \"2 hours\", up to a week"))
    }

    /// A value of an enum of the API, such as `en route` or `EN_ROUTE`.
    pub fn choice<T: EnumText>(&self, blank: &str) -> Result<T, String> {
        let text = in_words(self.text(blank));
        let values: Vec<T> = (1..).map_while(|number| T::try_from(number).ok()).collect();
        let names: Vec<String> = values.iter().map(|value| in_words(value.text())).collect();
        names
            .iter()
            .position(|name| *name == text)
            .map(|at| values[at])
            .ok_or_else(|| {
                format!(
                    "{text:?} is unknown; {}",
                    suggest(&text, names.iter().map(String::as_str))
                )
            })
    }
}

/// `en route` for `EN_ROUTE`.
pub fn in_words(name: &str) -> String {
    name.to_lowercase().replace('_', " ")
}

fn read_number(text: &str) -> Result<f64, String> {
    if ["nothing", "none"].contains(&text) {
        return Ok(0.0);
    }
    text.parse()
        .ok()
        .filter(|number| (0.0..1e12).contains(number))
        .ok_or_else(|| {
            format!("{text:?} is no number; write one such as 12.50, without a currency")
        })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sentences_are_read_as_people_write_them() {
        for (sentence, expected) in [
            (
                "The fans order a ride to Fisherman’s Wharf.",
                r#"Rider("fans", Order { to: "Fisherman's Wharf", ahead: None })"#,
            ),
            (
                "Zoë books a ride to Inn in Town in 1.5 hours",
                r#"Rider("zoë", Order { to: "Inn in Town", ahead: Some(TimeDelta { secs: 5400, nanos: 0 }) })"#,
            ),
            (
                "Ben's driver gives the trip back",
                r#"GiveBack(OfRider("ben"))"#,
            ),
            (
                "wait until the fans' trips are EN_ROUTE",
                r#"Expect(Rider("fans", State(EnRoute)), Eventually)"#,
            ),
            (
                "expect at least 80% of the fans are served within 90s",
                r#"Expect(Served { riders: "fans", bound: AtLeast(80.0), is_percent: true }, Within(TimeDelta { secs: 90, nanos: 0 }))"#,
            ),
            (
                "expect that the surge at Center for the Arts is 1",
                r#"Expect(Surge("Center for Arts", Exactly(1.0)), Eventually)"#,
            ),
            (
                "expect a refusal with TRIP_STARTED when Ben cancels",
                r#"Refused("ben", Cancel, Some("TRIP_STARTED"))"#,
            ),
        ] {
            assert_eq!(format!("{:?}", parse(sentence).unwrap().0), expected);
        }
    }

    #[test]
    fn a_mistyped_sentence_gets_a_suggestion() {
        for (sentence, expected) in [
            (
                "Ben oders a ride to Pier 39",
                "\"RIDER orders a ride to PLACE\"",
            ),
            ("kafka is donw", "\"PART is down\""),
            ("expect that Ben's trip is complete", "\"completed\"?"),
            (
                "expcet that Ben has paid 5",
                "\"expect that Ben has paid 5\"",
            ),
            ("expect that Ben has paid 12,50", "such as 12.50"),
            ("wait 5", "\"5 minutes\""),
            ("wait NaN hours", "\"5 minutes\""),
            ("9000 riders are near Pier 39", "up to 500"),
            ("", "unknown step"),
        ] {
            let problem = parse(sentence).unwrap_err();
            assert!(problem.contains(expected), "{sentence}: {problem}");
        }
    }
}
