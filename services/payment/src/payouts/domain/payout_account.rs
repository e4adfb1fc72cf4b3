//! The bank accounts that drivers are paid to: which accounts are accepted, and what is shown of
//! them.
//!
//! An account is either an IBAN or a local account number with its country. Accounts are checked
//! when they are entered, because a bank refuses a whole file for one wrong line.
//!
//! Invariant: the holder's name, the bank code and the account number begin with a letter or a
//! digit, so a spreadsheet does not read them as formulas.

use hexcab_types::{DriverId, OperatorId, Timestamp};
use sepa::{Bic, Iban, IbanError, Transliteration, is_country_code};
use unicode_normalization::{UnicodeNormalization as _, char::is_combining_mark};
use uuid::Uuid;

/// Maximum length of a holder's name in characters, in SEPA messages and here.
const HOLDER_MAX: usize = 70;
/// Maximum length of a local account number or bank code in characters, as for other accounts in
/// ISO 20022.
const NUMBER_MAX: usize = 34;
/// How much of an account number is shown to people, in characters.
const SHOWN_MAX: usize = 4;
/// The holder of an account whose driver was erased. No real name begins with a bracket.
pub(crate) const ERASED_HOLDER: &str = "(erased)";
/// The countries where ä is written ae when a system has no umlauts.
pub(super) const GERMAN_SPELLING: [&str; 4] = ["AT", "CH", "DE", "LI"];

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PayoutAccount {
    /// The holder's name, as it was entered.
    pub holder: String,
    pub number: AccountNumber,
}

/// The number of a bank account, without spaces.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum AccountNumber {
    Iban {
        iban: String,
        /// The BIC of the bank. Banks in the SEPA area do not need it.
        bic: Option<String>,
    },
    /// An account without an IBAN.
    Local {
        /// ISO 3166-1, such as US.
        country: String,
        /// Identifies the bank or branch, such as a routing number or a sort code.
        bank_code: Option<String>,
        number: String,
    },
}

/// An account that a driver had or has. It is never changed, only replaced.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SavedAccount {
    pub id: Uuid,
    pub account: PayoutAccount,
    /// Who entered it.
    pub changed_by: String,
    /// When it was entered, in city time.
    pub changed_at: Timestamp,
    /// Whether the driver had another account before.
    pub is_replacement: bool,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Editor {
    Driver(DriverId),
    Operator(OperatorId),
}

impl Editor {
    /// The resource name.
    pub fn name(self) -> String {
        match self {
            Self::Driver(driver) => driver.name(),
            Self::Operator(operator) => operator.name(),
        }
    }
}

/// An account as somebody typed it. Empty fields are absent.
#[derive(Debug, Clone, Copy, Default)]
pub struct AccountInput<'a> {
    pub holder: &'a str,
    pub iban: &'a str,
    pub bic: &'a str,
    pub country: &'a str,
    pub bank_code: &'a str,
    pub account_number: &'a str,
}

/// Why an account is not accepted.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct InvalidAccount {
    pub field: &'static str,
    pub problem: String,
}

fn invalid(field: &'static str, problem: impl Into<String>) -> InvalidAccount {
    InvalidAccount {
        field,
        problem: problem.into(),
    }
}

/// The countries in IBANs of SEPA that are not in the European Economic Area. Jersey, Guernsey and
/// the Isle of Man have IBANs of GB.
const SEPA_OUTSIDE_EEA: [&str; 12] = [
    "AD", "AL", "CH", "GB", "GI", "MC", "MD", "ME", "MK", "RS", "SM", "VA",
];

impl PayoutAccount {
    /// Checks an account that somebody entered.
    ///
    /// # Errors
    /// Fails with the first wrong field.
    pub fn new(input: AccountInput<'_>) -> Result<Self, InvalidAccount> {
        let holder = holder(input.holder)?;
        let number = if input.iban.trim().is_empty() {
            local(input)?
        } else {
            iban(input)?
        };
        let account = Self { holder, number };
        if let AccountNumber::Iban { .. } = account.number {
            let latin = account.latin_holder().map_err(|letter| {
                invalid(
                    "holder",
                    format!(
                        "{letter:?} is not possible in a SEPA payment; write the name in Latin letters, as on the bank card"
                    ),
                )
            })?;
            check_length("holder", &latin, HOLDER_MAX)?;
        }
        Ok(account)
    }

    /// The holder's name in the letters that SEPA messages allow.
    ///
    /// # Errors
    /// Returns the first letter that has no equivalent.
    pub fn latin_holder(&self) -> Result<String, char> {
        let german = GERMAN_SPELLING.contains(&self.country());
        latin(&self.holder, german)
    }

    /// The country of the account, ISO 3166-1.
    pub fn country(&self) -> &str {
        match &self.number {
            AccountNumber::Iban { iban, .. } => iban.get(..2).unwrap_or_default(),
            AccountNumber::Local { country, .. } => country,
        }
    }

    /// Whether the account can receive a SEPA credit transfer.
    pub fn is_in_sepa(&self) -> bool {
        matches!(self.number, AccountNumber::Iban { .. }) && sepa::is_sepa_country(self.country())
    }

    /// Whether the account is in the European Economic Area. Payments to other countries of SEPA
    /// need the payer's address (Regulation (EU) 2015/847).
    pub fn is_in_eea(&self) -> bool {
        self.is_in_sepa() && !SEPA_OUTSIDE_EEA.contains(&self.country())
    }

    /// Whether the account of its driver was erased. Then only the last characters of the number
    /// are left.
    pub fn is_erased(&self) -> bool {
        self.holder == ERASED_HOLDER
    }

    /// The last characters of the number, by which its holder recognises the account. At most half
    /// of the number.
    pub fn number_end(&self) -> &str {
        let number = match &self.number {
            AccountNumber::Iban { iban, .. } => iban,
            AccountNumber::Local { number, .. } => number,
        };
        if self.is_erased() {
            return number;
        }
        let shown = SHOWN_MAX.min(number.len() / 2);
        number.get(number.len() - shown..).unwrap_or_default()
    }
}

/// Converts a name to the letters that SEPA messages allow, or returns the first letter that has no
/// equivalent.
pub(super) fn latin(name: &str, german: bool) -> Result<String, char> {
    let style = if german {
        Transliteration::German
    } else {
        Transliteration::Epc
    };
    // The crate writes a dot for a letter without an equivalent.
    let convert = |letter: char| {
        let text = sepa::transliterate(letter.encode_utf8(&mut [0; 4]), style).into_owned();
        Some(text).filter(|text| text != "." || letter == '.')
    };
    name.nfc()
        .filter(|letter| !is_combining_mark(*letter))
        .map(|letter| {
            // The banks' table lacks letters with several accents, such as ế.
            let base = || std::iter::once(letter).nfd().next().and_then(convert);
            convert(letter).or_else(base).ok_or(letter)
        })
        .collect()
}

/// Checks a name, and removes superfluous spaces. Phones type curved apostrophes, and some send
/// accents as separate characters.
fn holder(entered: &str) -> Result<String, InvalidAccount> {
    let words: Vec<&str> = entered.split_whitespace().collect();
    let name: String = words
        .join(" ")
        .nfc()
        .map(|letter| match letter {
            '\u{2018}' | '\u{2019}' | '\u{2bc}' => '\'',
            '\u{2010}'..='\u{2015}' => '-',
            other => other,
        })
        .collect();
    let Some(first) = name.chars().next() else {
        return Err(invalid("holder", "is required"));
    };
    if !first.is_alphanumeric() {
        return Err(invalid("holder", "must begin with a letter or a digit"));
    }
    let is_allowed = |letter: char| {
        letter.is_alphanumeric() || is_combining_mark(letter) || " .,'-+&/()".contains(letter)
    };
    if let Some(letter) = name.chars().find(|letter| !is_allowed(*letter)) {
        return Err(invalid("holder", format!("must not contain {letter:?}")));
    }
    check_length("holder", &name, HOLDER_MAX)?;
    Ok(name)
}

fn check_length(field: &'static str, text: &str, max: usize) -> Result<(), InvalidAccount> {
    if text.chars().count() > max {
        return Err(invalid(
            field,
            format!("must have at most {max} characters"),
        ));
    }
    Ok(())
}

fn iban(input: AccountInput<'_>) -> Result<AccountNumber, InvalidAccount> {
    let local = [
        ("country", input.country),
        ("bank_code", input.bank_code),
        ("account_number", input.account_number),
    ];
    let mut entered = local
        .into_iter()
        .filter(|(_, value)| !value.trim().is_empty());
    if let Some((field, _)) = entered.next() {
        return Err(invalid(field, "must be empty for an account with an IBAN"));
    }
    let iban = parse_iban(input.iban).map_err(|problem| invalid("iban", problem))?;
    let bic = if input.bic.trim().is_empty() {
        None
    } else {
        Some(parse_bic(input.bic).map_err(|problem| invalid("bic", problem))?)
    };
    Ok(AccountNumber::Iban {
        iban: iban.as_str().to_owned(),
        bic: bic.map(String::from),
    })
}

/// Checks an IBAN, or returns what is wrong with it.
fn parse_iban(entered: &str) -> Result<Iban, String> {
    let iban = entered
        .parse::<Iban>()
        .map_err(|error| iban_problem(&error))?;
    if sepa::iban_country_length(iban.country_code()).is_none() {
        return Err(format!(
            "{} has no IBANs; check the first two letters",
            iban.country_code()
        ));
    }
    Ok(iban)
}

/// Checks a BIC, or returns what is wrong with it.
fn parse_bic(entered: &str) -> Result<Bic, String> {
    entered.parse::<Bic>().map_err(|_| {
        "is not a BIC, which has 8 or 11 letters and digits, such as COBADEFF".to_owned()
    })
}

fn iban_problem(error: &IbanError) -> String {
    match error {
        IbanError::InvalidLength { len } => {
            format!("has {len} characters; an IBAN has 15 to 34")
        }
        IbanError::InvalidCharacter { ch } => {
            format!("contains {ch:?}; an IBAN has only letters and digits")
        }
        IbanError::InvalidCountryCode { .. } => {
            "must begin with the two letters of a country, such as DE".to_owned()
        }
        IbanError::NonNumericCheckDigits { .. } => {
            "must have two digits after the letters of the country".to_owned()
        }
        IbanError::WrongLengthForCountry {
            country,
            expected,
            actual,
        } => format!("has {actual} characters; an IBAN of {country} has {expected}"),
        IbanError::InvalidBbanFormat {
            position,
            expected,
            found,
            ..
        } => format!("character {position} is {found:?}, but must be {expected}"),
        IbanError::InvalidChecksum { .. } => {
            "the checksum is wrong: a character is mistyped, or two are swapped".to_owned()
        }
        _ => error.to_string(),
    }
}

fn local(input: AccountInput<'_>) -> Result<AccountNumber, InvalidAccount> {
    if input.account_number.trim().is_empty() {
        return Err(invalid(
            "iban",
            "is required, or country and account_number for an account without an IBAN",
        ));
    }
    if !input.bic.trim().is_empty() {
        return Err(invalid(
            "bic",
            "must be empty for an account without an IBAN",
        ));
    }
    let country = input.country.trim().to_ascii_uppercase();
    if !is_country_code(&country) {
        return Err(invalid(
            "country",
            "must be the two letters of a country, such as US",
        ));
    }
    let number = code("account_number", input.account_number)?;
    let bank_code = if input.bank_code.trim().is_empty() {
        None
    } else {
        Some(code("bank_code", input.bank_code)?)
    };
    if country == "US" && !bank_code.as_deref().is_some_and(is_routing_number) {
        return Err(invalid(
            "bank_code",
            "must be a routing number with nine digits and a correct checksum",
        ));
    }
    Ok(AccountNumber::Local {
        country,
        bank_code,
        number,
    })
}

/// Checks a local account number or bank code, and removes its spaces.
fn code(field: &'static str, entered: &str) -> Result<String, InvalidAccount> {
    let code: String = entered
        .chars()
        .filter(|letter| !letter.is_whitespace())
        .map(|letter| letter.to_ascii_uppercase())
        .collect();
    let allowed = |letter: char| letter.is_ascii_alphanumeric() || "-/.".contains(letter);
    if !code.starts_with(|first: char| first.is_ascii_alphanumeric()) || !code.chars().all(allowed)
    {
        return Err(invalid(
            field,
            "must begin with a letter or a digit, and contain only letters, digits and - / .",
        ));
    }
    check_length(field, &code, NUMBER_MAX)?;
    Ok(code)
}

/// Whether this is a routing number of the American Bankers Association. Its digits, weighted with
/// 3, 7 and 1, add up to a multiple of 10.
fn is_routing_number(code: &str) -> bool {
    let digits: Option<Vec<u32>> = code.chars().map(|digit| digit.to_digit(10)).collect();
    digits.is_some_and(|digits| {
        let sum: u32 = digits
            .iter()
            .zip([3, 7, 1].into_iter().cycle())
            .map(|(digit, weight)| digit * weight)
            .sum();
        digits.len() == 9 && sum > 0 && sum.is_multiple_of(10)
    })
}

#[cfg(test)]
mod tests;
