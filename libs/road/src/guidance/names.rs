//! Decides whether a change of a street's name is news to a driver.

/// `North Main Street` continues as `Main Street`.
const COMPASS_WORDS: [&str; 12] = [
    "N", "NE", "E", "SE", "S", "SW", "W", "NW", "North", "East", "South", "West",
];

/// Two roads without a name are not known to be the same street.
pub(super) fn is_same_street(one: &str, other: &str) -> bool {
    one == other && !one.is_empty() || words(one).next().is_some() && words(one).eq(words(other))
}

/// A road without a name is known by its number. It keeps that number where it has a name, as in a
/// village, so a change between the two is none.
pub(super) fn is_renamed(before: &str, after: &str) -> bool {
    !after.is_empty()
        && !is_same_street(before, after)
        && (before.is_empty() || is_road_number(before) == is_road_number(after))
}

fn words(name: &str) -> impl Iterator<Item = &str> {
    name.split_whitespace()
        .filter(|word| !COMPASS_WORDS.contains(word))
}

/// Such as `A1`, `St 2183` and `I-80`.
fn is_road_number(name: &str) -> bool {
    name.split_once(|letter: char| letter.is_ascii_digit())
        .map(|(prefix, _)| prefix.trim_end_matches([' ', '-']).chars().count())
        .is_some_and(|letters| (1..=3).contains(&letters))
}
