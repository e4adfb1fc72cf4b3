//! The file of a payout batch for SEPA credit transfers: ISO 20022 pain.001.001.09, the version of
//! the SEPA rulebooks.
//!
//! The message id is the id of the batch, so a bank can recognise a file that was sent twice. Only
//! the requested execution date depends on the day of the download, because some banks refuse dates
//! in the past.

use hexcab_cities::Tz;
use hexcab_types::{Currency, Timestamp};
use sepa::{
    Bic, CreditTransferEntry, CreditTransferGroup, Iban, IsoDate, IsoDateTime, Pain001Builder,
    PostalAddress, address::AddressError,
};

use super::{
    payout::{AccountRule, Batch, Line},
    payout_account::{AccountInput, AccountNumber, GERMAN_SPELLING, PayoutAccount, latin},
};

/// Stands for the account of an erased driver, because the schema requires one. Its check digits are
/// right, and no bank has its code.
const ERASED_IBAN: &str = "DE36000000000000000000";

/// The account from which drivers are paid.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Debtor {
    account: PayoutAccount,
    address: Option<PostalAddress>,
}

/// The address of the account's holder, as it is configured.
#[derive(Debug, Clone, Copy, Default)]
pub struct AddressInput<'a> {
    /// The street with the number; optional.
    pub street: &'a str,
    /// Optional.
    pub postcode: &'a str,
    pub town: &'a str,
    /// ISO 3166-1, such as `DE`.
    pub country: &'a str,
}

/// Why there is no file for a batch.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Pain001Error {
    /// The batch also pays drivers whose account is outside SEPA, or not stored.
    #[error(
        "the batch pays to other accounts too; create it with accounts SEPA to get a pain.001 file"
    )]
    NotSepa,
    /// The batch has values that the file cannot contain. All of them are checked before, so this
    /// is a bug.
    #[error("the batch cannot be written as pain.001: {0}")]
    Unwritable(String),
}

impl Debtor {
    /// Checks the settings of the account. Returns `None` if they are empty.
    ///
    /// # Errors
    /// Returns the name of the wrong setting, and what is wrong with it.
    pub fn new(name: &str, iban: &str, bic: &str) -> Result<Option<Self>, (&'static str, String)> {
        if [name, iban, bic].iter().all(|text| text.trim().is_empty()) {
            return Ok(None);
        }
        let input = AccountInput {
            holder: name,
            iban,
            bic,
            ..AccountInput::default()
        };
        let account = PayoutAccount::new(input).map_err(|invalid| match invalid.field {
            "holder" => ("debtor_name", invalid.problem),
            "bic" => ("debtor_bic", invalid.problem),
            _ => ("debtor_iban", invalid.problem),
        })?;
        if !account.is_in_sepa() {
            let problem = "must be an account in the SEPA area";
            return Err(("debtor_iban", problem.to_owned()));
        }
        Ok(Some(Self {
            account,
            address: None,
        }))
    }

    /// Adds the address of the holder, unless it is empty.
    ///
    /// # Errors
    /// Returns the name of the wrong setting, and what is wrong with it.
    pub fn with_address(self, input: AddressInput<'_>) -> Result<Self, (&'static str, String)> {
        let AddressInput {
            street,
            postcode,
            town,
            country,
        } = input;
        if [street, postcode, town, country]
            .iter()
            .all(|text| text.trim().is_empty())
        {
            return Ok(self);
        }
        let latin = |setting, text: &str| {
            let is_german = GERMAN_SPELLING.contains(&country.trim());
            let refused = |letter| format!("has the letter {letter:?}, which SEPA does not allow");
            latin(text.trim(), is_german).map_err(|letter: char| (setting, refused(letter)))
        };
        let town = latin("debtor_town", town)?;
        let mut address = PostalAddress::new(town, country.trim()).map_err(|error| {
            if error == AddressError::EmptyTown {
                ("debtor_town", "is missing".to_owned())
            } else {
                ("debtor_country", error.to_string())
            }
        })?;
        let street = latin("debtor_street", street)?;
        if !street.is_empty() {
            address = address.street(street);
        }
        let postcode = latin("debtor_postcode", postcode)?;
        if !postcode.is_empty() {
            address = address.post_code(postcode);
        }
        Ok(Self {
            address: Some(address),
            ..self
        })
    }
}

pub(crate) fn filename(batch: &Batch) -> String {
    format!("hexcab-payout-{}.xml", batch.id)
}

/// The content of the file, for a download at this time.
///
/// # Errors
/// Fails if the batch also pays to other accounts.
pub(crate) fn file(batch: &Batch, debtor: &Debtor, now: Timestamp) -> Result<String, Pain001Error> {
    if batch.accounts != Some(AccountRule::Sepa) || batch.currency != Currency::Eur {
        return Err(Pain001Error::NotSepa);
    }
    // Payments in euros follow Central European Time.
    let today = now
        .with_timezone(&Tz::named("Europe/Brussels"))
        .format("%Y-%m-%d")
        .to_string();
    let today = IsoDate::parse(&today).map_err(unwritable)?;
    let created = batch.created_at.format("%Y-%m-%dT%H:%M:%SZ").to_string();
    let created = IsoDateTime::parse(&created).map_err(unwritable)?;

    let from = Party::new(&debtor.account)?;
    let mut group = CreditTransferGroup::new(&*from.name, &from.iban, today);
    if let Some(bic) = from.bic {
        group = group.debtor_bic(bic);
    }
    if let Some(address) = &debtor.address {
        group = group.debtor_address(address.clone());
    }
    for line in &batch.lines {
        group = group.add_entry(entry(batch, line)?);
    }
    Pain001Builder::new(from.name, batch.id.uuid().simple().to_string())
        .created_at(created)
        .add_group(group)
        .build()
        .map_err(unwritable)
}

fn entry(batch: &Batch, line: &Line) -> Result<CreditTransferEntry, Pain001Error> {
    let saved = line.account.as_ref().ok_or(Pain001Error::NotSepa)?;
    let to = Party::new(&saved.account)?;
    let entry =
        CreditTransferEntry::new(to.name, to.iban, line.amount.minor, batch.reference(line))
            .with_description(format!("Rides until {}", batch.as_of.format("%Y-%m-%d")));
    Ok(match to.bic {
        Some(bic) => entry.with_bic(bic),
        None => entry,
    })
}

/// The holder of an account, as the file has it.
struct Party {
    name: String,
    iban: Iban,
    bic: Option<Bic>,
}

impl Party {
    fn new(account: &PayoutAccount) -> Result<Self, Pain001Error> {
        if account.is_erased() {
            return Ok(Self {
                name: account.holder.clone(),
                iban: ERASED_IBAN.parse().map_err(unwritable)?,
                bic: None,
            });
        }
        let AccountNumber::Iban { iban, bic } = &account.number else {
            return Err(Pain001Error::NotSepa);
        };
        let bic = bic.as_deref().map(str::parse::<Bic>).transpose();
        Ok(Self {
            name: account.latin_holder().map_err(unwritable)?,
            iban: iban.parse::<Iban>().map_err(unwritable)?,
            bic: bic.map_err(unwritable)?,
        })
    }
}

fn unwritable(error: impl std::fmt::Display) -> Pain001Error {
    Pain001Error::Unwritable(error.to_string())
}

#[cfg(test)]
mod tests;
