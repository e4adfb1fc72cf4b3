//! How banks write currencies beside amounts and in the names of columns.

use hexcab_types::Currency;

/// Each sign with the codes of the currencies that it can mean.
const SIGNS: [(&str, &str); 38] = [
    (
        "$",
        "ARS AUD BBD BMD BND BSD BZD CAD CLP COP DOP FJD GYD HKD JMD KYD MXN NAD NZD SGD TTD TWD USD UYU XCD",
    ),
    ("us$", "USD"),
    ("a$", "AUD"),
    ("au$", "AUD"),
    ("c$", "CAD NIO"),
    ("ca$", "CAD"),
    ("hk$", "HKD"),
    ("mx$", "MXN"),
    ("nt$", "TWD"),
    ("nz$", "NZD"),
    ("r$", "BRL"),
    ("s$", "SGD"),
    ("€", "EUR"),
    ("euro", "EUR"),
    ("£", "EGP GBP GIP"),
    ("¥", "CNY JPY"),
    ("￥", "CNY JPY"),
    ("円", "JPY"),
    ("₹", "INR"),
    ("rs", "INR LKR MUR NPR PKR"),
    ("kr", "DKK ISK NOK SEK"),
    ("fr", "CHF"),
    ("zł", "PLN"),
    ("kč", "CZK"),
    ("ft", "HUF"),
    ("lei", "MDL RON"),
    ("r", "ZAR"),
    ("rm", "MYR"),
    ("rp", "IDR"),
    ("tl", "TRY"),
    ("₺", "TRY"),
    ("₴", "UAH"),
    ("₩", "KRW"),
    ("₪", "ILS"),
    ("฿", "THB"),
    ("₱", "PHP"),
    ("₦", "NGN"),
    ("₫", "VND"),
];
/// ISO 4217 gives these two decimals, which banks often leave out.
const WITHOUT_CENTS: &str = "ARS COP HUF IDR KZT LAK LBP MNT PKR TWD TZS UZS";
/// The countries of these do not write a decimal comma.
const WITH_POINT: &str = "AUD CNY GBP HKD ILS INR MXN MYR NZD PHP SGD THB USD";

/// Whether the word is the code or a sign of the currency.
pub(super) fn is_name(word: &str, currency: Currency) -> bool {
    let lower = word.to_lowercase();
    let sign = lower.strip_suffix('.').unwrap_or(&lower);
    word.eq_ignore_ascii_case(currency.code())
        || SIGNS
            .iter()
            .any(|(known, codes)| *known == sign && codes.contains(currency.code()))
}

/// The currency that a word means in a file of this account. `None` if it means none or several.
pub(super) fn named(word: &str, account: Currency) -> Option<Currency> {
    if is_name(word, account) {
        return Some(account);
    }
    let mut meant = Currency::ALL.iter().filter(|it| is_name(word, **it));
    meant.next().copied().filter(|_| meant.next().is_none())
}

/// The currency at the end of a column's name, as in `Betrag (EUR)` or `Amount £`.
pub(super) fn of_column(name: &str) -> Option<&str> {
    let word = name
        .split([' ', '_', '(', ')', '[', ']'])
        .rfind(|word| !word.is_empty())?;
    // A word such as `all` is no code.
    let is_plain_word = word.contains(char::is_lowercase);
    (!is_plain_word && Currency::ALL.iter().any(|it| is_name(word, *it))).then_some(word)
}

/// Whether `1,500` or `1.500` is a thousand and a half if its file does not show it.
pub(super) fn has_thousands(currency: Currency, is_comma: bool) -> bool {
    currency.minor_digits() == 0
        || WITHOUT_CENTS.contains(currency.code())
        || is_comma && WITH_POINT.contains(currency.code())
}
