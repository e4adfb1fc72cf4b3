//! Reads whether a taxi with a passenger may pass, from the access tags of a way or a node.
//!
//! As "Conditional restrictions" on wiki.openstreetmap.org says, a more specific kind of vehicle
//! overrules a general one. For the same kind, a tag with a direction overrules one without.

use crate::extract::Tags;

/// The kinds of vehicle that include taxis, the most specific one first.
pub(crate) const MODES: [&str; 6] = [
    "taxi",
    "psv",
    "motorcar",
    "motor_vehicle",
    "vehicle",
    "access",
];
pub(super) const DIRECTIONS: [&str; 2] = ["forward", "backward"];
/// The words of `opening_hours` that name a part of a week or a day.
const RECURRING: [&str; 13] = [
    "Mo", "Tu", "We", "Th", "Fr", "Sa", "Su", "PH", "SH", "dawn", "sunrise", "sunset", "dusk",
];

/// From the most to the least permissive.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Access {
    Open,
    /// No through traffic.
    Destination,
    SomeHours,
    /// Only with the consent of somebody who lives or works there.
    Private,
    Closed,
}

impl Access {
    /// Of several values, the most permissive one counts.
    pub fn parse(values: &str) -> Self {
        let all = values.split(';').map(|value| match value.trim() {
            "yes" | "taxi" | "psv" | "hov" | "motorcar" | "motor_vehicle" | "permissive"
            | "designated" | "public" | "unknown" => Self::Open,
            "destination" | "customers" | "discouraged" => Self::Destination,
            "no" | "emergency" | "emergency_vehicle" | "military" | "bus" | "minibus"
            | "share_taxi" | "foot" | "bicycle" => Self::Closed,
            _ => Self::Private,
        });
        all.min().unwrap_or(Self::Private)
    }

    pub fn is_public(self) -> bool {
        self < Self::Private
    }
}

/// Returns `None` if no tag applies to taxis.
pub(super) fn find(tags: Tags<'_>, direction: &str) -> Option<Access> {
    let mut at_times = Vec::new();
    let mut usual = None;
    for mode in MODES {
        let rules = [
            get(tags, &[mode, direction, "conditional"]),
            get(tags, &[mode, "conditional"]),
        ];
        at_times.extend(
            rules
                .into_iter()
                .flatten()
                .flat_map(recurring_values)
                .map(Access::parse),
        );
        usual = get(tags, &[mode, direction])
            .or(tags.get(mode))
            .map(Access::parse);
        if usual.is_some() {
            break;
        }
    }
    if at_times.is_empty() {
        return usual;
    }
    let all = at_times.into_iter().chain([usual.unwrap_or(Access::Open)]);
    let best = all.clone().min()?;
    let worst = all.max()?;
    Some(worst.min(Access::SomeHours).max(best))
}

/// A general `access=yes` does not open a pedestrian street to cars.
pub(super) fn admits_cars_by_name(tags: Tags<'_>) -> bool {
    let modes = &MODES[..MODES.len() - 1];
    DIRECTIONS.iter().any(|direction| {
        modes
            .iter()
            .find_map(|mode| get(tags, &[mode, direction]).or(tags.get(mode)))
            .is_some_and(|value| Access::parse(value).is_public())
    })
}

/// The value of the key that has these parts, with colons between them.
fn get<'a>(tags: Tags<'a>, parts: &[&str]) -> Option<&'a str> {
    let found = tags
        .0
        .iter()
        .find(|(key, _)| key.starts_with(parts[0]) && key.split(':').eq(parts.iter().copied()));
    found.map(|(_, value)| *value)
}

/// The values of a conditional tag that apply at certain hours or on certain weekdays. Rules for
/// dates, weather or heavy vehicles are left out.
pub(crate) fn recurring_values(rules: &str) -> Vec<&str> {
    let mut depth = 0;
    let split = rules.split(|letter| {
        depth += i32::from(letter == '(') - i32::from(letter == ')');
        letter == ';' && depth == 0
    });
    split
        .filter_map(|rule| rule.split_once('@'))
        .filter(|(_, condition)| is_recurring(condition))
        .map(|(value, _)| value.trim())
        .collect()
}

fn is_recurring(condition: &str) -> bool {
    let has_time = condition
        .as_bytes()
        .windows(2)
        .any(|pair| pair[0].is_ascii_digit() && pair[1] == b':');
    let has_word = condition
        .split(|letter: char| !letter.is_alphabetic())
        .any(|word| RECURRING.contains(&word));
    (has_time || has_word) && !names_year(condition) && !condition.contains('>')
}

pub(super) fn names_year(condition: &str) -> bool {
    condition
        .split(|letter: char| !letter.is_ascii_digit())
        .any(|number| number.len() == 4 && number.starts_with("20"))
}
