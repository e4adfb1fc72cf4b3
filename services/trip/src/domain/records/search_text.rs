//! Reads what an operator has typed to find a trip: an id, the end of one, or words.

use hexcab_types::TripId;
use uuid::Uuid;

/// Pages show this many characters of the end of an id.
const SHORT_ID_CHARS: usize = 6;
/// Further words do not count. Postgres keeps 32 compiled patterns, and with more it would compile
/// them again for each row.
const WORDS_MAX: usize = 12;
/// Letters that count as the same one.
const SAME_LETTERS: [&str; 17] = [
    "aàáâãäåāăą",
    "cçćč",
    "dďđ",
    "eèéêëēėęě",
    "gğģ",
    "iìíîïīįıİ",
    "kķ",
    "lłľļ",
    "nñńňņ",
    "oòóôõöøōő",
    "rř",
    "sśšşș",
    "tťţț",
    "uùúûüūůűų",
    "yýÿ",
    "zźżž",
    "σς",
];

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SearchText(String);

impl SearchText {
    /// `None` if nothing was typed.
    pub fn new(text: &str) -> Option<Self> {
        // The lower case of the Turkish İ would be two characters.
        let text = text.trim().replace('İ', "i").to_lowercase();
        (!text.is_empty()).then_some(Self(text))
    }

    pub fn id(&self) -> Option<TripId> {
        Uuid::try_parse(&self.0).ok().map(TripId::from)
    }

    /// The text, if it can be the end of an id. It can be a word all the same, such as "facade".
    pub fn short_id(&self) -> Option<&str> {
        let is_hex = self.0.bytes().all(|byte| byte.is_ascii_hexdigit());
        (is_hex && self.0.len() == SHORT_ID_CHARS).then_some(self.0.as_str())
    }

    /// The end of a phone number, if the text is one. A national number begins with a zero that the
    /// stored one lacks.
    pub fn phone_digits(&self) -> Option<String> {
        const DIGITS_MIN: usize = 7;
        let digits: String = self
            .0
            .chars()
            .filter(char::is_ascii_digit)
            .skip_while(|digit| *digit == '0')
            .collect();
        let is_number = !self.0.contains(char::is_alphabetic) && digits.len() >= DIGITS_MIN;
        is_number.then_some(digits)
    }

    /// A regular expression of Postgres for each word. It lists all forms of each letter, because
    /// a database with the locale C knows the case of ASCII letters only.
    pub fn patterns(&self) -> Vec<String> {
        self.0
            .split(is_separator)
            .filter(|word| !word.is_empty())
            .take(WORDS_MAX)
            .map(word_pattern)
            .collect()
    }
}

/// Every character with a meaning in a regular expression is one, so words need no escaping.
fn is_separator(letter: char) -> bool {
    let is_sign = letter.is_ascii() && !letter.is_ascii_alphanumeric();
    is_sign || letter.is_whitespace() || "’·→–".contains(letter)
}

fn word_pattern(word: &str) -> String {
    let parts: Vec<String> = word
        .replace('ß', "ss")
        .split("ss")
        .map(|part| part.chars().map(letter_pattern).collect())
        .collect();
    let letters = parts.join(&format!("({0}{0}|ß)", letter_pattern('s')));
    // Scripts without case, such as Chinese, need not have spaces between words.
    if word.starts_with(|first: char| first.is_lowercase() || first.is_ascii_digit()) {
        format!("(^|[[:space:][:punct:]’]){letters}")
    } else {
        letters
    }
}

fn letter_pattern(letter: char) -> String {
    let same = SAME_LETTERS.iter().find(|same| same.contains(letter));
    let lower = same.map_or_else(|| letter.to_string(), |same| (*same).to_owned());
    format!("[{lower}{}]", lower.to_uppercase())
}
