//! Reads the booked entries of an account report (ISO 20022 camt.052), a bank statement
//! (camt.053) or a notification (camt.054).
//!
//! The crate `sepa` has readers, too. They refuse versions that banks deliver (camt.054.001.02,
//! and the Swiss .04), and do not report reversals or structured references.
//!
//! Invariant: a file is read whole or refused. No booked amount is dropped.

use std::collections::{HashMap, HashSet};

use chrono::NaiveDate;
use hexcab_text::{joined, plain};
use hexcab_types::{Currency, Money};
use sha2::{Digest as _, Sha256};

use self::tree::Element;
use crate::bank;

mod tree;

pub(crate) const FILE_BYTES_MAX: usize = 3_000_000;

/// Longer texts of an [`Entry`] are cut.
pub(crate) const TEXT_CHARS_MAX: usize = 1000;

/// The kinds of messages, and where each has its entries.
const MESSAGES: [(&str, &str); 4] = [
    ("camt.053", "Document/BkToCstmrStmt/Stmt"),
    ("camt.054", "Document/BkToCstmrDbtCdtNtfctn/Ntfctn"),
    ("camt.052", "Document/BkToCstmrAcctRpt/Rpt"),
    ("camt.052", "Document/BkToCstmrAcctRptV01/Rpt"),
];

/// What banks write instead of a reference.
const PLACEHOLDERS: [&str; 3] = ["NOTPROVIDED", "NONREF", "NOTAVAILABLE"];

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Direction {
    /// Money arrived in the account.
    Credit,
    Debit,
}

/// One payment into or out of an account.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Entry {
    /// 64 hexadecimal digits that are the same in every file that reports this payment. They come
    /// from the bank's reference, or without one from the texts. Keys are stored, so their
    /// calculation must not change.
    pub key: String,
    /// The IBAN or other number of the account that the file is about.
    pub account: String,
    /// The date of the file if the bank gives the entry none.
    pub booked_on: NaiveDate,
    /// Always positive.
    pub amount: Money,
    pub direction: Direction,
    /// Whether the entry takes back an earlier one, or is a payment that was returned.
    pub is_reversal: bool,
    /// The name of the payer of a credit, or of the payee of a debit. It can be empty.
    pub counterparty: String,
    /// The texts and references that came with the payment.
    pub remittance: String,
}

#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ReadError {
    #[error("the file has more than {FILE_BYTES_MAX} bytes; export a shorter period from the bank")]
    TooLarge,
    #[error("the file is a ZIP archive; unpack it, and import the XML files in it")]
    Archive,
    #[error(
        "the file is not a bank statement in the format camt.052, camt.053 or camt.054; choose one of these in the bank's export"
    )]
    NotCamt,
    #[error("the file is damaged at byte {at_byte}: {problem}; download it from the bank again")]
    Damaged { at_byte: u64, problem: String },
    #[error(
        "entry {number} has no valid <{element}>; download the file from the bank again, or record its payments by hand"
    )]
    InvalidEntry {
        /// It begins with 1.
        number: usize,
        element: &'static str,
    },
}

impl Entry {
    /// Whether the remittance contains the number of an invoice. Case, spaces and punctuation are
    /// ignored, because payers retype numbers and banks break lines in them.
    pub fn mentions(&self, number: &str) -> bool {
        mentions(&self.remittance, number)
    }
}

/// See [`Entry::mentions`].
pub fn mentions(remittance: &str, number: &str) -> bool {
    let text: Vec<char> = remittance.chars().collect();
    let found = letters_and_digits(remittance);
    let wanted = letters_and_digits(number);
    let Some(last) = wanted.len().checked_sub(1) else {
        return false;
    };
    found.windows(wanted.len()).any(|window| {
        // A longer prefix or counter belongs to another invoice.
        let before = text[..window[0].0].last();
        let after = text.get(window[last].0 + 1);
        window.iter().zip(&wanted).all(|(a, b)| a.1 == b.1)
            && !before.is_some_and(char::is_ascii_uppercase)
            && !after.is_some_and(char::is_ascii_digit)
    })
}

/// What [`mentions`] compares. A remittance can mention a number only if it contains it in this
/// form, which is much faster to test for many numbers.
pub fn compact(text: &str) -> String {
    letters_and_digits(text)
        .into_iter()
        .map(|(_, character)| character)
        .collect()
}

/// In upper case, each with its position in the text.
fn letters_and_digits(text: &str) -> Vec<(usize, char)> {
    text.chars()
        .map(|character| character.to_ascii_uppercase())
        .enumerate()
        .filter(|(_, character)| character.is_alphanumeric())
        .collect()
}

/// The booked entries of a file, in its order. A batch has one payment for each of its
/// transactions, if their amounts add up to it.
///
/// # Errors
/// If the file is too large or of another format, or a booked entry cannot be read.
pub(crate) fn read(
    file: &[u8],
    skipped: &mut Vec<String>,
) -> Result<Vec<bank::Booking>, ReadError> {
    if file.len() > FILE_BYTES_MAX {
        return Err(ReadError::TooLarge);
    }
    if file.starts_with(b"PK\x03\x04") {
        return Err(ReadError::Archive);
    }
    let root = Element::parse(&bank::encoding::camt_text(file))?;
    let statements: Vec<(&str, &Element)> = MESSAGES
        .into_iter()
        .flat_map(|(message, path)| root.all(path).into_iter().map(move |it| (message, it)))
        .collect();
    if statements.is_empty() {
        return Err(ReadError::NotCamt);
    }
    let created_on = first_day(
        &root,
        &[
            "Document/BkToCstmrStmt/GrpHdr/CreDtTm",
            "Document/BkToCstmrDbtCdtNtfctn/GrpHdr/CreDtTm",
            "Document/BkToCstmrAcctRpt/GrpHdr/CreDtTm",
        ],
    );
    let mut bookings = Vec::new();
    let mut numbers = 1..;
    for (message, statement) in statements {
        let account = statement.first_text(&["Acct/Id/IBAN", "Acct/Id/Othr/Id"]);
        let account = limited(&plain(account.unwrap_or_default()));
        let mut keys = Keys::default();
        for (element, number) in statement.all("Ntry").into_iter().zip(&mut numbers) {
            if element.first_text(&["Sts/Cd", "Sts"]) == Some("BOOK") {
                let booking = Booking::new(element, &account, created_on)
                    .map_err(|element| ReadError::InvalidEntry { number, element })?;
                bookings.push(booking.read(message, &mut keys));
            } else {
                skipped.push(format!("entry {number}: the bank has not booked it"));
            }
        }
    }
    let mut seen = HashSet::new();
    let mut is_new = |entry: &Entry| {
        let is_new = entry.amount.minor > 0 && seen.insert(entry.key.clone());
        if !is_new {
            let reason = if entry.amount.minor > 0 {
                "the file has its reference twice"
            } else {
                "it has no amount"
            };
            skipped.push(format!(
                "the entry of {} on {}: {reason}",
                entry.amount, entry.booked_on
            ));
        }
        is_new
    };
    bookings.retain_mut(|booking| {
        let is_batch = !booking.parts.is_empty();
        booking.parts.retain(&mut is_new);
        if is_batch {
            !booking.parts.is_empty()
        } else {
            is_new(&booking.total)
        }
    });
    Ok(bookings)
}

/// The end of a [`bank::Booking::source`] whose keys contain the payers' end-to-end ids.
pub const WITH_PAYER_IDS: &str = " with end-to-end ids";

pub(crate) fn limited(text: &str) -> String {
    text.chars().take(TEXT_CHARS_MAX).collect()
}

/// Counts the payments of one statement that look the same, so that each gets a key of its own.
#[derive(Default)]
pub(crate) struct Keys(HashMap<String, usize>);

impl Keys {
    pub(crate) fn next(&mut self, identity: &str) -> String {
        let count = self.0.entry(identity.to_owned()).or_default();
        *count += 1;
        hex::encode(Sha256::digest(format!("{identity}\n{count}")))
    }
}

/// An `<Ntry>`: one line of the statement, which can be a batch of transactions.
struct Booking<'a> {
    element: &'a Element,
    account: &'a str,
    booked_on: NaiveDate,
    has_own_date: bool,
    amount: Money,
    direction: Direction,
    is_reversal: bool,
    reference: Option<&'a str>,
    /// Whether only end-to-end ids tell its payments from others that look the same. An entry
    /// without a date does not use them: stored entries without a date have the key from their texts.
    has_only_payer_ids: bool,
}

impl<'a> Booking<'a> {
    /// The error is the name of the element that is missing or wrong.
    fn new(
        element: &'a Element,
        account: &'a str,
        file_created_on: Option<NaiveDate>,
    ) -> Result<Self, &'static str> {
        let day = first_day(
            element,
            &["BookgDt/Dt", "BookgDt/DtTm", "ValDt/Dt", "ValDt/DtTm"],
        );
        let transactions = element.all("NtryDtls/TxDtls");
        let has = |path| transactions.iter().any(|it| reference(it, path).is_some());
        let has_bank_reference =
            reference(element, "AcctSvcrRef").is_some() || has("Refs/AcctSvcrRef");
        Ok(Self {
            has_only_payer_ids: day.is_some() && !has_bank_reference && has("Refs/EndToEndId"),
            element,
            account,
            booked_on: day.or(file_created_on).ok_or("BookgDt")?,
            has_own_date: day.is_some(),
            amount: amount(element, "Amt").ok_or("Amt")?,
            direction: direction(element).ok_or("CdtDbtInd")?,
            is_reversal: matches!(element.first_text(&["RvslInd"]), Some("true" | "1")),
            reference: reference(element, "AcctSvcrRef"),
        })
    }

    fn read(&self, message: &str, keys: &mut Keys) -> bank::Booking {
        let transactions = self.element.all("NtryDtls/TxDtls");
        let own_reference = || reference(transactions.first()?, "Refs/AcctSvcrRef");
        let any_reference = self.reference.or_else(own_reference);
        // A bank can leave the reference out during the day, and the key then comes from the texts.
        let source = match any_reference {
            Some(_) => message.to_owned(),
            None if self.has_only_payer_ids => format!("{message}{WITH_PAYER_IDS}"),
            None => format!("{message} without references"),
        };
        let Some(amounts) = self.batch_amounts(&transactions) else {
            let note = self.element.texts(&["AddtlNtryInf"]);
            return bank::Booking {
                source,
                total: self.entry(self.amount, &transactions, any_reference, &note, keys),
                parts: Vec::new(),
            };
        };
        let parts: Vec<Entry> = transactions
            .iter()
            .zip(amounts)
            .map(|(transaction, amount)| {
                let reference = reference(transaction, "Refs/AcctSvcrRef").or(self.reference);
                self.entry(amount, &[*transaction], reference, &[], keys)
            })
            .collect();
        // With a reference, the total gets the key that it has in a file without the details. It
        // is not counted in `keys`, because that would change stored keys.
        let distinction = self.reference.unwrap_or(&parts[0].key);
        bank::Booking {
            source,
            total: self.entry(
                self.amount,
                &[],
                Some(distinction),
                &[],
                &mut Keys::default(),
            ),
            parts,
        }
    }

    /// The amounts of several transactions, if they explain the booked amount. They do not if the
    /// bank has deducted a fee, changed the currency, or set credits off against debits.
    fn batch_amounts(&self, transactions: &[&Element]) -> Option<Vec<Money>> {
        let amounts: Vec<Money> = transactions
            .iter()
            .map(|it| amount(it, "Amt").or_else(|| amount(it, "AmtDtls/TxAmt/Amt")))
            .collect::<Option<_>>()?;
        let sum = amounts
            .iter()
            .try_fold(Money::zero(self.amount.currency), |sum, it| sum.plus(*it));
        (amounts.len() > 1 && sum == Ok(self.amount)).then_some(amounts)
    }

    fn entry(
        &self,
        amount: Money,
        transactions: &[&Element],
        bank_reference: Option<&str>,
        note: &[&str],
        keys: &mut Keys,
    ) -> Entry {
        let texts =
            |paths: &[&str]| joined(transactions.iter().flat_map(|it| it.texts(paths)), " ");
        let (sign, counterparty) = match self.direction {
            Direction::Credit => ('+', texts(&["RltdPties/Dbtr/Nm", "RltdPties/Dbtr/Pty/Nm"])),
            Direction::Debit => ('-', texts(&["RltdPties/Cdtr/Nm", "RltdPties/Cdtr/Pty/Nm"])),
        };
        let payer_text = texts(&[
            "RmtInf/Ustrd",
            "RmtInf/Strd/RfrdDocInf/Nb",
            "RmtInf/Strd/CdtrRefInf/Ref",
            "RmtInf/Strd/AddtlRmtInf",
        ]);
        let payer_references = transactions
            .iter()
            .filter_map(|it| reference(it, "Refs/EndToEndId"));
        let bank_text = texts(&["AddtlTxInf"]);
        let remittance = [payer_text.as_str()]
            .into_iter()
            .chain(payer_references)
            .chain([bank_text.as_str()])
            .chain(note.iter().copied());
        // The bank's own texts differ between a notification and the statement of that day.
        let distinction = match bank_reference {
            Some(reference) => limited(reference),
            None if self.has_only_payer_ids => format!(
                "{counterparty}\n{payer_text}\n{}",
                texts(&["Refs/EndToEndId"])
            ),
            None => format!("{counterparty}\n{payer_text}"),
        };
        // The date of the file changes with each download.
        let day = if self.has_own_date {
            self.booked_on.to_string()
        } else {
            String::new()
        };
        let identity = format!(
            "{}\n{day}\n{sign}{} {}\n{distinction}",
            self.account, amount.minor, amount.currency
        );
        let is_returned = transactions.iter().any(|it| !it.all("RtrInf").is_empty());
        Entry {
            key: keys.next(&identity),
            account: self.account.to_owned(),
            booked_on: self.booked_on,
            amount,
            direction: self.direction,
            is_reversal: self.is_reversal || is_returned,
            counterparty: limited(&counterparty),
            remittance: limited(&joined(remittance, " ")),
        }
    }
}

fn reference<'a>(element: &'a Element, path: &str) -> Option<&'a str> {
    element
        .first_text(&[path])
        .filter(|text| !PLACEHOLDERS.contains(text))
}

/// The date of the first of these elements, in the bank's time zone.
fn first_day(element: &Element, paths: &[&str]) -> Option<NaiveDate> {
    element.first_text(paths)?.get(..10)?.parse().ok()
}

fn direction(element: &Element) -> Option<Direction> {
    match element.first_text(&["CdtDbtInd"])? {
        "CRDT" => Some(Direction::Credit),
        "DBIT" => Some(Direction::Debit),
        _ => None,
    }
}

/// `None` also for a negative amount, and for a fraction of the minor unit.
fn amount(parent: &Element, path: &str) -> Option<Money> {
    let element = *parent.all(path).first()?;
    let currency: Currency = element.currency.parse().ok()?;
    let digits = currency.minor_digits() as usize;
    let text = element.text();
    let (major, fraction) = text.split_once('.').unwrap_or((text, ""));
    let fraction = fraction.trim_end_matches('0');
    let minor = format!("0{major}{fraction:0<digits$}").parse().ok()?;
    let has_digit = text.contains(|c: char| c.is_ascii_digit());
    (has_digit && fraction.len() <= digits).then_some(Money::new(minor, currency))
}

#[cfg(test)]
mod tests;
