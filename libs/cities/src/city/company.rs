//! The company that runs the rides of a city, as its receipts and invoices show it.

use hexcab_types::Email;
use serde::{Deserialize, Serialize};

use super::{
    City,
    check::{CheckResult, require},
    country::is_country,
};

/// The maximum length of the name, a line of the address, the tax id and the contact, characters.
/// Longer ones do not fit on a receipt.
const TEXT_MAX: usize = 100;
const ADDRESS_MAX: usize = 6;
/// The maximum length of the prefix of receipt numbers.
const PREFIX_MAX: usize = 12;

/// The company that issues receipts. A trial needs none of its fields.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Company {
    /// The registered name. If it is empty, the receipts of a trial show the name of the city.
    pub name: String,
    /// Up to 6 lines.
    pub address: Vec<String>,
    /// For example, the VAT number.
    pub tax_id: String,
    /// Where riders can ask: an e-mail address, a phone number or a web page.
    pub contact: String,
    /// The beginning of receipt numbers: up to 12 of `A-Z`, `0-9`, `-` and `/`; by default the
    /// city's id in upper case. Cities with the same prefix share one series, so they must belong
    /// to the same company.
    pub receipt_prefix: String,
    /// Whether cancellation and no-show fees include tax, at the rate of the vehicle type.
    /// Countries differ.
    pub taxed_fees: bool,
    /// An electronic invoice needs the parts of the address apart. If the street is empty, this is
    /// the first line of `address`.
    pub street: String,
    /// For invoices. XRechnung requires it.
    pub post_code: String,
    /// For invoices. XRechnung requires it.
    pub town: String,
    /// ISO 3166-1 alpha-2. If it is empty, this is the country of the city.
    pub country: String,
    /// For questions about an invoice. XRechnung requires it.
    pub email: String,
    /// For questions about an invoice. XRechnung requires it.
    pub phone: String,
    /// The account to which customers pay invoices. Spaces are ignored.
    pub iban: String,
    /// The BIC of that account.
    pub bic: String,
    /// Where customers pay if the account has no IBAN, such as a routing and an account number.
    pub bank_details: String,
}

impl Company {
    /// Whether it has what no receipt may lack: a name and an address.
    pub fn can_issue_receipts(&self) -> bool {
        let has_address = self
            .address
            .iter()
            .chain([&self.street])
            .any(|line| !line.trim().is_empty());
        !self.name.trim().is_empty() && has_address
    }

    /// Whether it has what no invoice may lack: a name, a street and a town.
    pub fn is_complete(&self) -> bool {
        let has_street = !self.street.is_empty() || !self.address.is_empty();
        let has_town = !self.town.is_empty() || self.address.len() > 1;
        !self.name.is_empty() && has_street && has_town
    }
}

impl City {
    /// The company with the defaults for an empty name, prefix, street and country.
    pub fn company(&self) -> Company {
        let Company {
            name,
            receipt_prefix,
            address,
            street,
            country,
            iban,
            ..
        } = &self.company;
        let or = |text: &String, default: String| {
            if text.is_empty() {
                default
            } else {
                text.clone()
            }
        };
        let prefix = self.id.as_str().to_uppercase().replace('_', "-");
        Company {
            name: or(name, self.name.clone()),
            receipt_prefix: or(receipt_prefix, prefix),
            street: or(street, address.first().cloned().unwrap_or_default()),
            country: or(country, self.country().unwrap_or_default().to_owned()),
            iban: iban.replace(' ', ""),
            ..self.company.clone()
        }
    }
}

type HasForm = fn(&str) -> bool;

pub(super) fn check(company: &Company) -> CheckResult {
    let Company {
        name,
        address,
        tax_id,
        contact,
        receipt_prefix,
        taxed_fees: _,
        street,
        post_code,
        town,
        country,
        email,
        phone,
        iban,
        bic,
        bank_details,
    } = company;
    let texts = [
        ("company.name", name),
        ("company.tax_id", tax_id),
        ("company.contact", contact),
        ("company.street", street),
        ("company.post_code", post_code),
        ("company.town", town),
        ("company.phone", phone),
        ("company.bank_details", bank_details),
    ];
    let lines = address.iter().map(|line| ("company.address", line));
    for (field, text) in texts.into_iter().chain(lines) {
        let fits = text.chars().count() <= TEXT_MAX && !text.contains(char::is_control);
        let rule = format!("must be one line of at most {TEXT_MAX} characters");
        require(field, fits, &rule, &format_args!("{text:?}"))?;
    }
    let forms: [(&str, &String, HasForm, &str); 4] = [
        (
            "company.country",
            country,
            is_country,
            "must be the two capital letters of ISO 3166, such as \"DE\"",
        ),
        (
            "company.email",
            email,
            |text| text.parse::<Email>().is_ok(),
            "must be an e-mail address",
        ),
        (
            "company.iban",
            iban,
            is_iban,
            "must be an IBAN in capital letters with the right check digits",
        ),
        (
            "company.bic",
            bic,
            is_bic,
            "must be 8 or 11 capital letters and digits",
        ),
    ];
    for (field, text, has_form, rule) in forms {
        let fits = text.is_empty() || has_form(text);
        require(field, fits, rule, &format_args!("{text:?}"))?;
    }
    let rule = format!("must have at most {ADDRESS_MAX} lines");
    let lines = address.len();
    require("company.address", lines <= ADDRESS_MAX, &rule, &lines)?;
    let allowed = |letter: char| {
        letter.is_ascii_uppercase() || letter.is_ascii_digit() || matches!(letter, '-' | '/')
    };
    let rule = format!("must be at most {PREFIX_MAX} of A-Z, 0-9, - and /");
    let fits = receipt_prefix.len() <= PREFIX_MAX && receipt_prefix.chars().all(allowed);
    let given = format_args!("{receipt_prefix:?}");
    require("company.receipt_prefix", fits, &rule, &given)
}

fn is_capital_or_digit(letter: u8) -> bool {
    letter.is_ascii_uppercase() || letter.is_ascii_digit()
}

fn is_bic(text: &str) -> bool {
    matches!(text.len(), 8 | 11) && text.bytes().all(is_capital_or_digit)
}

/// ISO 13616: with its first four characters at the end, and letters as 10 to 35, an IBAN leaves
/// the remainder 1 when it is divided by 97.
fn is_iban(text: &str) -> bool {
    let iban = text.replace(' ', "");
    if !(15..=34).contains(&iban.len()) || !iban.bytes().all(is_capital_or_digit) {
        return false;
    }
    let remainder = (iban.chars().skip(4).chain(iban.chars().take(4)))
        .filter_map(|letter| letter.to_digit(36))
        .fold(0, |rest, value| {
            (rest * if value < 10 { 10 } else { 100 } + value) % 97
        });
    remainder == 1
}
