//! The rules of a city that the tests start.
//!
//! They give users at least a minute of real time for everything with a deadline, so that no
//! scenario depends on the machine's speed. Scenarios that need a deadline to pass set the clock
//! forward ([`super::City::advance_clock`]).

use std::{path::Path, time::Duration};

use super::old_release;

/// A rule of San Francisco that the tests change.
struct ChangedRule {
    name: &'static str,
    /// The usual value in seconds of city time.
    usual_s: u32,
    /// The value in the tests.
    test_s: u32,
    /// The next line in the rules, if several products have this rule.
    next_line: &'static str,
}

const CHANGED_RULES: [ChangedRule; 6] = [
    changed("quote_ttl_s", 120, 1_200),
    changed("offer_ttl_s", 15, 240),
    changed("request_ttl_s", 480, 1_440),
    changed("stall_min_s", 900, 3_600),
    // A driver at the pickup loses the trip a quarter of an hour after this.
    changed("no_show_after_s", 300, 3_600),
    ChangedRule {
        next_line: "\nwaiting_per_minute_minor = 45",
        ..changed("waiting_free_s", 120, 1_200)
    },
];

const fn changed(name: &'static str, usual_s: u32, test_s: u32) -> ChangedRule {
    ChangedRule {
        name,
        usual_s,
        test_s,
        next_line: "",
    }
}

/// The value of a changed rule, in a city of the tests or in another one.
pub(super) fn rule(name: &str, is_own_city: bool) -> Duration {
    let rule = CHANGED_RULES
        .iter()
        .find(|rule| rule.name == name)
        .expect("a changed rule");
    let seconds = if is_own_city {
        rule.test_s
    } else {
        rule.usual_s
    };
    Duration::from_secs(seconds.into())
}

/// Writes the data folder of San Francisco with the rules of the tests and with these changes. Each
/// change replaces a text that the rules must contain exactly once.
pub fn san_francisco(folder: &Path, changes: &[(&str, &str)]) {
    let sources = Path::new(env!("CARGO_MANIFEST_DIR")).join("..");
    write_rules(&sources, folder, changes);
}

/// Writes the same folder without the street graph, which three services prepare at every start.
pub fn san_francisco_without_streets(folder: &Path, changes: &[(&str, &str)]) {
    san_francisco(folder, changes);
    std::fs::remove_file(folder.join("road-edges.csv.gz")).expect("remove the streets");
}

/// Writes the same folder for the last release, which may not know all of today's rules.
pub fn old_rules(folder: &Path) {
    let binaries = old_release();
    let sources = binaries.ancestors().nth(2);
    write_rules(sources.expect("target/debug of a checkout"), folder, &[]);
}

fn write_rules(sources: &Path, folder: &Path, changes: &[(&str, &str)]) {
    let source = sources.join("infra/cities/sf");
    let mut rules = std::fs::read_to_string(source.join("city.toml")).expect("read the rules");
    let mut replace = |text: &str, other: &str| {
        assert_eq!(rules.matches(text).count(), 1, "{text}");
        rules = rules.replace(text, other);
    };
    for rule in &CHANGED_RULES {
        let line = |seconds| format!("{} = {seconds}{}", rule.name, rule.next_line);
        replace(&line(rule.usual_s), &line(rule.test_s));
    }
    for (text, other) in changes {
        replace(text, other);
    }
    copy_folder(&source, folder);
    std::fs::write(folder.join("city.toml"), rules).expect("write the rules");
}

fn copy_folder(from: &Path, to: &Path) {
    std::fs::create_dir_all(to).expect("create a folder");
    for entry in std::fs::read_dir(from).expect("read the city's folder") {
        let entry = entry.expect("an entry of the city's folder");
        let copy = to.join(entry.file_name());
        if entry.path().is_dir() {
            copy_folder(&entry.path(), &copy);
        } else {
            std::fs::copy(entry.path(), copy).expect("copy a file of the city");
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_rules_of_san_francisco_are_changed() {
        let folder = tempfile::tempdir().unwrap();
        san_francisco(folder.path(), &[("every_s = 60", "every_s = 10")]);
        let rules = std::fs::read_to_string(folder.path().join("city.toml")).unwrap();
        for rule in &CHANGED_RULES {
            let line = format!("{} = {}", rule.name, rule.test_s);
            assert!(rules.contains(&line), "{line}");
        }
        assert!(rules.contains("every_s = 10"));
    }
}
