//! What a search for riders and drivers looks for, and in which order. Each [`Lookup`] is one
//! query with an index, and the search ends when it has found enough.

use hexcab_phone::{Phone, digits};

/// Fewer digits are part of too many phone numbers.
const PHONE_DIGITS_MIN: usize = 4;
/// Fewer letters and digits are part of too many names.
const LETTERS_MIN: usize = 2;
/// The indexes find a shorter part only at the beginning of a word.
const INNER_LETTERS_MIN: usize = 3;
/// Further words of a text are ignored.
const WORDS_MAX: usize = 8;

/// A text of an operator, also in the forms that the indexes have.
#[derive(Debug, Clone)]
pub struct SearchText<'a> {
    pub typed: &'a str,
    /// The result of `search_name` in the database.
    pub as_name: String,
    /// The result of `search_plate` in the database.
    pub as_plate: String,
}

/// One way to find accounts. In the parts of names and plates, a space stands for the beginning or
/// the end of a word.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Lookup {
    /// The name has all these parts.
    Name(Vec<String>),
    Plate(String),
    /// Such as `+1415`.
    PhoneBeginning(String),
    /// The last digits.
    PhoneEnd(String),
    EarlierPhone(Phone),
}

/// The lookups for a text, those with the best matches first. A phone number without a country code
/// is one of `country`.
pub fn lookups(text: &SearchText<'_>, country: Option<&str>) -> Vec<Lookup> {
    let plate = text.as_plate.trim();
    if plate.chars().count() < LETTERS_MIN {
        return Vec::new();
    }
    let words: Vec<&str> = text.as_name.split_whitespace().take(WORDS_MAX).collect();
    let name = |part: fn(&str) -> String| Lookup::Name(words.iter().copied().map(part).collect());
    let mut lookups = vec![Lookup::Plate(whole(plate))];
    lookups.extend(phone_lookups(text.typed, country));
    lookups.extend([name(whole), name(beginning)]);
    if words.iter().any(|word| can_be_inside(word)) {
        lookups.push(name(anywhere));
    }
    lookups.push(Lookup::Plate(anywhere(plate)));
    lookups
}

fn phone_lookups(typed: &str, country: Option<&str>) -> Vec<Lookup> {
    let dialled = digits(&typed.replacen('+', "", 1));
    let Some(dialled) = dialled.filter(|dialled| dialled.len() >= PHONE_DIGITS_MIN) else {
        return Vec::new();
    };
    let end = (!typed.contains('+')).then_some(Lookup::PhoneEnd(dialled));
    let beginning = Phone::beginning(typed, country).map(Lookup::PhoneBeginning);
    let lookups = match Phone::parse(typed, country) {
        Ok(complete) => [beginning, Some(Lookup::EarlierPhone(complete)), end],
        Err(_) => [end, beginning, None],
    };
    lookups.into_iter().flatten().collect()
}

fn whole(word: &str) -> String {
    format!(" {word} ")
}

fn beginning(word: &str) -> String {
    format!(" {word}")
}

fn anywhere(word: &str) -> String {
    if can_be_inside(word) {
        word.to_owned()
    } else {
        beginning(word)
    }
}

fn can_be_inside(word: &str) -> bool {
    word.chars().count() >= INNER_LETTERS_MIN
}

#[cfg(test)]
mod tests {
    use super::*;

    fn lookups_in_us(typed: &str) -> Vec<Lookup> {
        let text = SearchText {
            typed,
            as_name: format!(" {typed} "),
            as_plate: format!(" {} ", typed.replace(' ', "")),
        };
        lookups(&text, Some("US"))
    }

    #[test]
    fn one_letter_finds_nobody() {
        assert_eq!(lookups_in_us("a"), []);
        assert_eq!(lookups_in_us(" "), []);
    }

    #[test]
    fn whole_words_come_before_beginnings_and_those_before_inner_parts() {
        let name = |parts: [&str; 2]| Lookup::Name(parts.map(str::to_owned).into());
        let expected = [
            Lookup::Plate(" anas ".to_owned()),
            name([" ana ", " s "]),
            name([" ana", " s"]),
            name(["ana", " s"]),
            Lookup::Plate("anas".to_owned()),
        ];
        assert_eq!(lookups_in_us("ana s"), expected);
    }

    #[test]
    fn a_few_digits_are_first_the_end_of_a_number_and_then_its_beginning() {
        let expected = [
            Lookup::PhoneEnd("4155".to_owned()),
            Lookup::PhoneBeginning("+14155".to_owned()),
        ];
        assert_eq!(phone_lookups("4155", Some("US")), expected);
        assert_eq!(phone_lookups("415", Some("US")), []);
        assert_eq!(phone_lookups("cab 4155", Some("US")), []);
    }
}
