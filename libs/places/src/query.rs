//! Splits what a user typed into words, and removes the flat and the floor. What the other words
//! mean depends on the place that they are compared with.

use crate::{
    spelling::{self, Gap, Word},
    vocabulary,
};

/// Further characters and words of a query are ignored.
const CHARS_MAX: usize = 300;
const WORDS_MAX: usize = WordSet::BITS as usize;

/// How much a word such as `Street` says, compared with other words.
pub(crate) const LIGHT_WEIGHT: f32 = 0.3;

/// Some words of a query or of a name. Bit n stands for word n.
pub(crate) type WordSet = u32;

/// The set of `count` words from word `first` on.
pub(crate) const fn word_range(first: usize, count: usize) -> WordSet {
    (((1_u64 << count) - 1) << first) as WordSet
}

pub(crate) fn members(set: WordSet) -> impl DoubleEndedIterator<Item = usize> {
    let end = WordSet::BITS - set.leading_zeros();
    (set.trailing_zeros()..end)
        .filter(move |at| set & (1 << at) != 0)
        .map(|at| at as usize)
}

/// The set of the words that pass a test.
pub(crate) fn words_where(words: &[Word], test: impl Fn(&Word) -> bool) -> WordSet {
    (0..WordSet::BITS)
        .zip(words)
        .filter(|(_, word)| test(word))
        .fold(0, |set, (at, _)| set | 1 << at)
}

#[derive(Debug)]
pub(crate) struct Query<'a> {
    text: &'a str,
    pub words: Vec<Word>,
    pub light: WordSet,
    pub numbers: WordSet,
    pub street_types: WordSet,
    /// The words that come after a comma.
    after_comma: WordSet,
    /// The words before which the second street of a crossing begins, as the user says with a sign
    /// or a word such as `and`.
    pub second_streets: WordSet,
    /// Whether it ends with `&`, so that the second street is still missing.
    pub awaits_second_street: bool,
}

impl<'a> Query<'a> {
    pub fn parse(text: &'a str) -> Self {
        let end = text.char_indices().nth(CHARS_MAX);
        let text = end.map_or(text, |(at, _)| &text[..at]);
        let mut words = without_flat(spelling::words(text));
        words.truncate(WORDS_MAX);
        let numbers = words_where(&words, Word::is_number);
        let crossing_words = words_where(&words, |word| vocabulary::is_crossing_word(&word.plain));
        let signs = words_where(&words, |word| word.gap == Gap::And);
        // A slash between digits is a part of a house number.
        let slashes = words_where(&words, |word| word.gap == Gap::Slash) & !(numbers << 1);
        // `Corner of` and `Ecke` can stand before both streets.
        let between = (crossing_words & !1) << 1;
        Self {
            text,
            light: words_where(&words, Word::is_light),
            numbers,
            street_types: words_where(&words, |word| vocabulary::is_street_type(&word.plain)),
            after_comma: words_where(&words, |word| word.gap == Gap::Comma),
            second_streets: (signs | slashes | between) & word_range(0, words.len()),
            awaits_second_street: text.trim_end().ends_with(['&', '/', '+', '@']),
            words,
        }
    }

    pub fn all(&self) -> WordSet {
        word_range(0, self.words.len())
    }

    /// The words by which a name can be recognised. In a query such as `Avenue`, all count.
    pub fn distinctive(&self) -> WordSet {
        let distinctive = self.all() & !self.light;
        if distinctive == 0 {
            self.all()
        } else {
            distinctive
        }
    }

    pub fn weight(&self, words: WordSet) -> f32 {
        let light = (words & self.light).count_ones() as f32;
        let others = (words & !self.light).count_ones() as f32;
        others + light * LIGHT_WEIGHT
    }

    /// The words directly before and after these, without a comma between them.
    pub fn neighbours(&self, words: WordSet) -> WordSet {
        let before = (words & !self.after_comma) >> 1;
        let after = (words << 1) & !self.after_comma;
        (before | after) & self.all() & !words
    }

    /// These words, and all others up to the commas around them.
    pub fn between_commas(&self, mut words: WordSet) -> WordSet {
        while self.neighbours(words) != 0 {
            words |= self.neighbours(words);
        }
        words
    }

    /// The flat and the floor as the user typed them, such as `Apt 4`.
    pub fn flat(&self) -> Option<String> {
        let mut removed = spelling::words(self.text);
        removed.truncate(WORDS_MAX);
        removed.retain(|word| self.words.iter().all(|kept| kept.source != word.source));
        let first = removed.first()?;
        let sign = if first.gap == Gap::Hash { "#" } else { "" };
        Some(format!(
            "{sign}{}",
            &self.text[first.source.start..removed.last()?.source.end]
        ))
    }

    /// These words as the user typed them.
    pub fn typed(&self, words: WordSet) -> String {
        let mut typed = String::new();
        let mut end = 0;
        for at in members(words) {
            let source = &self.words[at].source;
            if typed.is_empty() {
                end = source.start;
            } else if words & (1 << (at - 1)) == 0 && source.start >= end {
                typed.push(' ');
                end = source.start;
            }
            // Both parts of a split word have the same source, so the second one adds nothing.
            typed += &self.text[end..source.end];
            end = source.end;
        }
        typed
    }
}

/// Removes `Apt 4`, `#5` and `3rd floor`. In `Top 10` or `Flat Iron` these are parts of a name, so
/// a house number must remain.
fn without_flat(words: Vec<Word>) -> Vec<Word> {
    let mut is_flat = vec![false; words.len()];
    for (at, word) in words.iter().enumerate() {
        let next = words.get(at + 1).filter(|next| next.gap != Gap::Comma);
        let number_at = if word.gap == Gap::Hash {
            Some(at)
        } else if vocabulary::is_flat_word(&word.plain) {
            next.filter(|next| next.is_number() || next.is_letter())
                .map(|_| at + 1)
        } else {
            None
        };
        if let Some(number_at) = number_at {
            let joined = words[number_at + 1..]
                .iter()
                .take_while(|word| word.gap == Gap::Joined);
            is_flat[at..=number_at + joined.count()].fill(true);
        } else if vocabulary::is_floor_word(&word.plain)
            && let Some(floor) = floor_before(&words[..at])
        {
            is_flat[floor..=at].fill(true);
        }
    }
    let kept: Vec<Word> = words
        .iter()
        .zip(is_flat)
        .filter(|(_, is_flat)| !is_flat)
        .map(|(word, _)| word.clone())
        .collect();
    if kept.iter().any(Word::is_number) {
        kept
    } else {
        words
    }
}

/// Where the number begins with which these words end: `2`, `2nd` or `2e`.
fn floor_before(words: &[Word]) -> Option<usize> {
    let start = words.iter().rposition(|word| word.gap != Gap::Joined)?;
    (words[start].is_number() || words[start].ordinal.is_some()).then_some(start)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn flats_and_floors_are_removed() {
        for (text, expected) in [
            ("Flat 3, 14 High Street", "14 high street"),
            ("2401 Mission St #5b", "2401 mission st"),
            ("Ring 41 Stiege 2 Top 5", "ring 41"),
            ("Ring 12 c, 2. Stock", "ring 12 c"),
            ("2 rue Haute, 3e étage", "2 rue haute"),
            ("Top 10", "top 10"),
            ("#12 Main Street", "12 main street"),
        ] {
            let words = Query::parse(text).words;
            let plain: Vec<&str> = words.iter().map(|word| word.plain.as_str()).collect();
            assert_eq!(plain.join(" "), expected);
        }
    }

    #[test]
    fn the_flat_is_kept_for_the_driver() {
        for (text, expected) in [
            ("2600 22nd Ave Apt 4, San Francisco", Some("Apt 4")),
            ("2401 Mission St #5b", Some("#5b")),
            ("Ring 41 Stiege 2 Top 5", Some("Stiege 2 Top 5")),
            ("Top 10", None),
        ] {
            assert_eq!(Query::parse(text).flat().as_deref(), expected);
        }
    }

    #[test]
    fn words_are_quoted_as_they_were_typed() {
        let query = Query::parse("Große Mühlstraße 12-14, Krems");
        assert_eq!(query.typed(0b01_1110), "Mühlstraße 12-14");
        assert_eq!(query.typed(0b10_0001), "Große Krems");
    }
}
