//! Reads an amount as banks write it in CSV files: `1.234,56`, `-1,234.56`, `(42.00)`, `42,00 €`.

use hexcab_types::Currency;

/// The amount in minor units, negative for a debit. `None` if the text is not one amount.
pub fn minor_units(text: &str, currency: Currency) -> Option<i64> {
    let first = text.find(|it: char| it.is_ascii_digit() || matches!(it, '.' | ','))?;
    let last = text.rfind(|it: char| it.is_ascii_digit())?;
    let number: String = text
        .get(first..=last)?
        .replace([' ', '\u{a0}', '\u{202f}', '\'', '’'], "");
    let around = [&text[..first], &text[last + 1..]];
    let is_negative = around.iter().any(|part| {
        part.contains(['-', '\u{2212}', '(']) || matches!(part.trim(), "DR" | "D" | "S")
    });
    let digits = currency.minor_digits() as usize;
    // A separator before three digits is that of thousands, unless the currency has three decimals.
    let (major, fraction) = number
        .rsplit_once(['.', ','])
        .filter(|(_, fraction)| fraction.len() != 3 || digits == 3)
        .unwrap_or((&number, ""));
    let groups: Vec<&str> = major.split(['.', ',']).skip(1).collect();
    // India writes 1,00,000.
    let is_grouped = groups.last().is_none_or(|group| group.len() == 3)
        && groups.iter().all(|group| matches!(group.len(), 2 | 3));
    let fraction = fraction.trim_end_matches('0');
    let minor: i64 = format!("0{}{fraction:0<digits$}", major.replace(['.', ','], ""))
        .parse()
        .ok()?;
    (is_grouped && fraction.len() <= digits).then_some(if is_negative { -minor } else { minor })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn amounts_are_read_in_the_notations_of_banks() {
        for (text, expected) in [
            ("1.234,56", Some(123_456)),
            ("-1,234.56", Some(-123_456)),
            ("1'234.5", Some(123_450)),
            ("1 234,56 €", Some(123_456)),
            ("$1,234", Some(123_400)),
            ("(42.00)", Some(-4_200)),
            ("42,00-", Some(-4_200)),
            ("42.00 DR", Some(-4_200)),
            ("+.50", Some(50)),
            ("42.5000", Some(4_250)),
            ("12.04.2027", None),
            ("1.23E+5", None),
            ("n/a", None),
        ] {
            assert_eq!(minor_units(text, Currency::Eur), expected, "{text}");
        }
    }
}
