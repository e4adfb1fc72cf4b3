//! Prepares Arabic and Hebrew for a page, on which glyphs are placed from left to right: joins the
//! letters of Arabic, and puts a line into its visual order.

use std::{collections::HashMap, sync::LazyLock};

use unicode_bidi::ParagraphBidiInfo;
use unicode_normalization::{UnicodeNormalization as _, char::is_combining_mark};

/// The bar that lengthens a word, and joins on both sides.
const TATWEEL: char = '\u{640}';

/// The presentation forms of each Arabic letter and lam-alef ligature. Unicode lists them in the
/// order isolated, final, initial, medial. A letter with two forms does not join the next one.
static FORMS: LazyLock<HashMap<String, Vec<char>>> = LazyLock::new(|| {
    let mut forms: HashMap<String, Vec<char>> = HashMap::new();
    for form in ('\u{fb50}'..='\u{fbb1}')
        .chain('\u{fbfc}'..='\u{fbff}')
        .chain('\u{fe80}'..='\u{fefc}')
    {
        forms
            .entry([form].into_iter().nfkc().collect())
            .or_default()
            .push(form);
    }
    forms
});

/// The characters of a line from left to right.
pub fn visual(line: &str) -> String {
    if line.is_ascii() {
        return line.to_owned();
    }
    let line = join(line);
    let bidi = ParagraphBidiInfo::new(&line, None);
    if !bidi.has_rtl() {
        return line;
    }
    let (levels, runs) = bidi.visual_runs(0..line.len());
    let mut visual = String::new();
    for run in runs {
        if levels[run.start].is_rtl() {
            visual.extend(line[run].chars().rev().map(mirrored));
        } else {
            visual.push_str(&line[run]);
        }
    }
    visual
}

const fn mirrored(character: char) -> char {
    match character {
        '(' => ')',
        ')' => '(',
        '[' => ']',
        ']' => '[',
        '→' => '←',
        _ => character,
    }
}

fn join(line: &str) -> String {
    // Vowel marks need a position of their own on each letter, and names are read without them.
    let is_vowel_mark = |it: char| matches!(it, '\u{590}'..='\u{8ff}') && is_combining_mark(it);
    let letters: Vec<char> = line.chars().filter(|it| !is_vowel_mark(*it)).collect();
    let forms = |letters: &[char]| FORMS.get(&String::from_iter(letters));
    let mut joined = String::new();
    let mut rest = letters.as_slice();
    let mut follows_joiner = false;
    while let Some(&letter) = rest.first() {
        let ligature = rest.get(..2).and_then(forms);
        let own = ligature.or_else(|| forms(&[letter]));
        rest = &rest[if ligature.is_some() { 2 } else { 1 }..];
        let next_joins = rest
            .first()
            .is_some_and(|&next| next == TATWEEL || forms(&[next]).is_some_and(|it| it.len() > 1));
        let joins_next = own.is_some_and(|forms| forms.len() == 4) && next_joins;
        let index = usize::from(follows_joiner) + 2 * usize::from(joins_next);
        joined.push(
            own.and_then(|forms| forms.get(index))
                .copied()
                .unwrap_or(letter),
        );
        follows_joiner = joins_next || letter == TATWEEL;
    }
    joined
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn hebrew_runs_from_right_to_left_and_its_numbers_do_not() {
        assert_eq!(visual("To: דן (12)"), "To: (12) ןד");
        assert_eq!(visual("Łódź → Київ"), "Łódź → Київ");
    }

    #[test]
    fn arabic_letters_take_the_form_of_their_place_in_the_word() {
        // An initial seen, a final lam-alef, and a meem by itself.
        assert_eq!(visual("سلام"), "\u{fee1}\u{fefc}\u{feb3}");
        // An initial beh, a medial yeh and a final teh.
        assert_eq!(visual("بيت"), "\u{fe96}\u{fef4}\u{fe91}");
    }
}
