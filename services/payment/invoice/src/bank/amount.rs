//! Reads an amount as banks write it in CSV files: `1.234,56`, `-1,234.56`, `(42.00)`, `42,00 € S`.
//!
//! Invariant: every character of the cell is understood, or there is no amount. An unknown word can
//! mean a debit or another currency.

use hexcab_types::Currency;

use super::{currency, direction};
use crate::camt::Direction;

/// Hyphens, dashes and minus signs.
const DASHES: [char; 10] = [
    '-', '\u{2010}', '\u{2011}', '\u{2012}', '\u{2013}', '\u{2014}', '\u{2015}', '\u{2212}',
    '\u{fe63}', '\u{ff0d}',
];
/// Exports in Hebrew and Arabic put these around a sign.
const DIRECTION_MARKS: [char; 3] = ['\u{200e}', '\u{200f}', '\u{61c}'];

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum DecimalMark {
    Point,
    Comma,
}

#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub(super) enum InvalidAmount {
    #[error("is not an amount such as 1,234.56 or 1.234,56")]
    Number,
    #[error("has a word or sign that is neither {0} nor a known mark of a debit or credit")]
    Unknown(Currency),
    #[error("is not in {0}, the currency of the account")]
    OtherCurrency(Currency),
    #[error("has marks that contradict each other")]
    Contradiction,
    #[error("can have thousands or decimals; export the amounts with two decimals")]
    Ambiguous,
}

/// The parts of a cell.
#[derive(Debug)]
pub(super) struct Amount {
    /// Digits and separators, without a sign.
    number: String,
    currency: Currency,
    /// What a sign, parentheses or a word say.
    pub(super) direction: Option<Direction>,
    /// Whether a word such as `Cr` says it.
    pub(super) has_word: bool,
}

impl Amount {
    /// Splits a cell of an account in this currency.
    pub(super) fn parse(text: &str, currency: Currency) -> Result<Self, InvalidAmount> {
        let text = text.replace(DIRECTION_MARKS, "");
        let [before, number, after] = split(&text).ok_or(InvalidAmount::Number)?;
        let around = format!("{before} {after}");
        let mut directions = signs(before, after)?;
        let mut has_word = false;
        let is_gap = |it: char| it.is_whitespace() || DASHES.contains(&it) || "+()".contains(it);
        for word in around.split(is_gap).filter(|word| !word.is_empty()) {
            if let Some(direction) = direction::mark(word) {
                directions.push(direction);
                has_word = true;
            } else if !currency::is_name(word, currency) {
                let is_other = Currency::ALL.iter().any(|it| currency::is_name(word, *it));
                return Err(if is_other {
                    InvalidAmount::OtherCurrency(currency)
                } else {
                    InvalidAmount::Unknown(currency)
                });
            }
        }
        directions.dedup();
        if directions.len() > 1 {
            return Err(InvalidAmount::Contradiction);
        }
        Ok(Self {
            number: number.replace(|it: char| it.is_whitespace() || "'’".contains(it), " "),
            currency,
            direction: directions.pop(),
            has_word,
        })
    }

    pub(super) fn is_zero(&self) -> bool {
        !self.number.contains(|it| matches!(it, '1'..='9'))
    }

    /// The decimal mark that this number proves for its file.
    pub(super) fn decimal_mark(&self) -> Option<DecimalMark> {
        match self.readings() {
            _ if self.is_ambiguous() => None,
            [Some(_), None] => Some(DecimalMark::Point),
            [None, Some(_)] => Some(DecimalMark::Comma),
            [Some(_), Some(_)] | [None, None] => None,
        }
    }

    /// The amount without its sign. `of_file` is the decimal mark that the other rows agree on.
    pub(super) fn minor(&self, of_file: Option<DecimalMark>) -> Result<i64, InvalidAmount> {
        if let Some(mark) = of_file.filter(|_| self.is_ambiguous()) {
            return self.read(mark).ok_or(InvalidAmount::Number);
        }
        match self.readings() {
            [Some(one), Some(other)] if one != other => {
                if self.currency.minor_digits() == 3 {
                    Ok(one.min(other))
                } else if currency::has_thousands(self.currency, self.number.contains(',')) {
                    Ok(one.max(other))
                } else {
                    Err(InvalidAmount::Ambiguous)
                }
            }
            [Some(minor), _] | [_, Some(minor)] => Ok(minor),
            [None, None] => Err(InvalidAmount::Number),
        }
    }

    /// Whether its only separator can be that of thousands or of decimals, as in `1.500`.
    fn is_ambiguous(&self) -> bool {
        let groups: Vec<&str> = self.number.split(['.', ',']).collect();
        groups.len() == 2 && are_thousands(&groups)
    }

    fn readings(&self) -> [Option<i64>; 2] {
        [DecimalMark::Point, DecimalMark::Comma].map(|mark| self.read(mark))
    }

    fn read(&self, mark: DecimalMark) -> Option<i64> {
        let (decimal, thousands) = match mark {
            DecimalMark::Point => ('.', ','),
            DecimalMark::Comma => (',', '.'),
        };
        let (major, fraction) = self
            .number
            .split_once(decimal)
            .unwrap_or((&self.number, ""));
        let separator = if major.contains(' ') { ' ' } else { thousands };
        let groups: Vec<&str> = major.split(separator).collect();
        let fraction = fraction.trim_end_matches('0');
        let digits = self.currency.minor_digits() as usize;
        if fraction.len() > digits || groups.len() > 1 && !are_thousands(&groups) {
            return None;
        }
        format!("0{}{fraction:0<digits$}", groups.concat())
            .parse()
            .ok()
    }
}

/// The text before the number, the number, and the text after it.
fn split(text: &str) -> Option<[&str; 3]> {
    let first = text.find(|it: char| it.is_ascii_digit())?;
    let end = text.rfind(|it: char| it.is_ascii_digit())? + 1;
    // The point of `.50` is part of the number, and that of `Fr.50` is not.
    let before = text[..first]
        .strip_suffix(['.', ','])
        .filter(|rest| !rest.ends_with(char::is_alphabetic))
        .unwrap_or(&text[..first]);
    // The dash of `61.–` stands for zero cents.
    let after = text[end..]
        .strip_prefix(['.', ','])
        .filter(|rest| rest.starts_with(DASHES))
        .map_or(&text[end..], |rest| rest.trim_start_matches(DASHES));
    Some([before, &text[before.len()..end], after])
}

/// What the signs and parentheses around a number say.
fn signs(before: &str, after: &str) -> Result<Vec<Direction>, InvalidAmount> {
    let parentheses = |text: &str| text.matches(['(', ')']).collect::<String>();
    let mut directions = match (&*parentheses(before), &*parentheses(after)) {
        ("", "") => Vec::new(),
        ("(", ")") => vec![Direction::Debit],
        // These enclose a word, as in `61.00 (Cr)`.
        ("()", "") | ("", "()") => Vec::new(),
        _ => return Err(InvalidAmount::Number),
    };
    let around = [before, after].concat();
    match (around.matches(DASHES).count(), around.matches('+').count()) {
        (0, 0) => {}
        (1, 0) => directions.push(Direction::Debit),
        (0, 1) => directions.push(Direction::Credit),
        _ => return Err(InvalidAmount::Contradiction),
    }
    Ok(directions)
}

/// Whether these are groups as in 1,234,567, or as India writes them: 12,34,567.
fn are_thousands(groups: &[&str]) -> bool {
    let [first, middle @ .., last] = groups else {
        return false;
    };
    let has_size = |size| first.len() <= size && middle.iter().all(|group| group.len() == size);
    first.starts_with(|it| matches!(it, '1'..='9'))
        && last.len() == 3
        && (has_size(3) || has_size(2))
}

#[cfg(test)]
mod tests {
    use Currency::{Chf, Eur, Idr, Inr, Jpy, Kwd, Usd};

    use super::{InvalidAmount as Invalid, *};

    fn signed(text: &str, currency: Currency, mark: Option<DecimalMark>) -> Result<i64, Invalid> {
        let amount = Amount::parse(text, currency)?;
        let is_debit = amount.direction == Some(Direction::Debit);
        Ok(amount.minor(mark)? * if is_debit { -1 } else { 1 })
    }

    #[test]
    fn amounts_are_read_in_the_notations_of_banks() {
        for (text, currency, expected) in [
            ("1.234,56", Eur, 123_456),
            ("-1,234.56", Eur, -123_456),
            ("1'234.5", Chf, 123_450),
            ("1\u{202f}234,56\u{a0}€", Eur, 123_456),
            ("1.234.567", Eur, 123_456_700),
            ("Rs.12,34,567.00 Cr", Inr, 123_456_700),
            ("$1,234", Usd, 123_400),
            ("$1,500", Usd, 150_000),
            ("1250.500", Usd, 125_050),
            ("0.500", Usd, 50),
            ("+.50", Usd, 50),
            ("42.5000", Usd, 4_250),
            ("000042.50", Usd, 4_250),
            ("¥1,000", Jpy, 1_000),
            ("150.000", Idr, 15_000_000),
            ("1.500", Kwd, 1_500),
            ("Fr. 61.–", Chf, 6_100),
            ("-61,- EUR", Eur, -6_100),
            ("($42.00)", Usd, -4_200),
            ("US$ -42.00", Usd, -4_200),
            ("42,00-", Eur, -4_200),
            ("–65.00", Usd, -6_500),
            ("\u{200e}\u{2212}65.00", Usd, -6_500),
            ("61.00Dr.", Usd, -6_100),
            ("-62.00 Debit", Usd, -6_200),
            ("63,00 Soll", Eur, -6_300),
            ("64,00 usd S", Usd, -6_400),
            ("64,00 H", Eur, 6_400),
            ("64.00 (Cr)", Usd, 6_400),
        ] {
            assert_eq!(signed(text, currency, None), Ok(expected), "{text}");
        }
    }

    #[test]
    fn a_cell_that_is_not_understood_has_no_amount() {
        for (text, expected) in [
            ("12.04.2027", Invalid::Number),
            ("1.23E+5", Invalid::Number),
            ("n/a", Invalid::Number),
            ("1234,567.00", Invalid::Number),
            ("12 34", Invalid::Number),
            ("61.00 2", Invalid::Number),
            ("1,234.567,00", Invalid::Number),
            ("0.505", Invalid::Number),
            ("(61.00", Invalid::Number),
            ("99999999999999999999", Invalid::Number),
            ("61.00 Addebito", Invalid::Unknown(Usd)),
            ("1.5k", Invalid::Unknown(Usd)),
            ("<61.00>", Invalid::Unknown(Usd)),
            ("▲61.00", Invalid::Unknown(Usd)),
            ("61.00*", Invalid::Unknown(Usd)),
            ("69.00 EUR", Invalid::OtherCurrency(Usd)),
            ("€68.00", Invalid::OtherCurrency(Usd)),
            ("C$68.00", Invalid::OtherCurrency(Usd)),
            ("-61.00 Cr", Invalid::Contradiction),
            ("--61.00", Invalid::Contradiction),
            ("1.500", Invalid::Ambiguous),
        ] {
            assert_eq!(signed(text, Usd, None), Err(expected), "{text}");
        }
    }

    #[test]
    fn the_decimal_mark_of_the_file_decides_between_thousands_and_decimals() {
        let point = Some(DecimalMark::Point);
        assert_eq!(signed("1.500", Eur, point), Ok(150));
        assert_eq!(signed("1,500", Eur, point), Ok(150_000));
        assert_eq!(signed("1,500", Kwd, point), Ok(1_500_000));
        assert_eq!(signed("1.234", Eur, point), Err(Invalid::Number));
    }
}
