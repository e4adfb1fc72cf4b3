//! Payouts to drivers: the lines of a payout batch, and its CSV file. [`super::pain001`] has the
//! file for SEPA.
//!
//! The file is CSV with record types, like other batch files of banks: a header line, a line for
//! each driver, and a trailer line with the number of payouts and their sum. Amounts are integers
//! in minor units. A batch that pays to stored accounts has them in further columns; the file of
//! any other batch contains only the drivers' ids.
//!
//! Invariants: a batch has one line per driver, ordered by driver id, and its file changes only
//! when an erasure masks the account of a line.

use std::fmt::Write as _;

use hexcab_text::csv::{Cell, Separator};
use hexcab_types::{Currency, DriverId, Money, MoneyError, PayoutId, Timestamp};

use super::payout_account::{AccountNumber, SavedAccount};

const COLUMNS: &str = "record,batch,number,driver,amount_minor,currency,exponent,as_of";
/// The further columns of a batch that pays to stored accounts.
const ACCOUNT_COLUMNS: &str = ",holder,country,bank_code,account,reference";

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Batch {
    pub id: PayoutId,
    pub currency: Currency,
    /// The batch pays what drivers were owed at this time, in city time.
    pub as_of: Timestamp,
    /// City time.
    pub created_at: Timestamp,
    /// When an operator confirmed what the bank paid, in city time; `None` while the batch is open.
    pub confirmed_at: Option<Timestamp>,
    /// The SHA-256 hash of the file.
    pub sha256: [u8; 32],
    /// One line per driver, ordered by driver id.
    pub lines: Vec<Line>,
    /// The accounts that the batch pays to. `None` for a batch that also pays drivers without an
    /// account.
    pub accounts: Option<AccountRule>,
    /// Drivers who are owed money, but whose account the batch cannot pay; ordered by driver id.
    pub left_out: Vec<LeftOut>,
}

/// A batch in a list, without its lines.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BatchSummary {
    pub id: PayoutId,
    pub total: Money,
    pub count: i32,
    /// See [`Batch::as_of`].
    pub as_of: Timestamp,
    /// City time.
    pub created_at: Timestamp,
    pub confirmed_at: Option<Timestamp>,
    /// The SHA-256 hash of the CSV file.
    pub sha256: [u8; 32],
    pub accounts: Option<AccountRule>,
}

hexcab_types::text_enum! {
    pub enum AccountRule {
        /// Every stored account.
        Any = "ANY",
        /// Accounts that can receive a SEPA credit transfer.
        Sepa = "SEPA",
    }
}

hexcab_types::text_enum! {
    /// Why a driver who is owed money is not in a batch.
    pub enum LeftOutReason {
        /// The driver has no stored account.
        NoAccount = "NO_ACCOUNT",
        /// The account cannot receive a SEPA credit transfer.
        NotSepa = "NOT_SEPA",
        /// The account was replaced a short time ago. Whoever steals a driver's phone changes the
        /// account first.
        AccountChanged = "ACCOUNT_CHANGED",
        /// The account is outside the EEA, and the payer's address is not configured.
        PayerAddressMissing = "PAYER_ADDRESS_MISSING",
    }
}

/// A driver who is owed money, but is not in the batch.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct LeftOut {
    pub driver: DriverId,
    pub amount: Money,
    /// Why the batch does not pay them.
    pub reason: LeftOutReason,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Line {
    /// The line's number in the batch; the first is 1.
    pub number: i32,
    pub driver: DriverId,
    /// More than zero.
    pub amount: Money,
    pub state: LineState,
    /// The account that is paid, as it was when the batch was created. `None` if the batch has no
    /// [`AccountRule`].
    pub account: Option<SavedAccount>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum LineState {
    /// The bank's result is not known yet.
    Pending,
    Paid,
    /// The bank did not pay; the driver's balance contains the amount again.
    Failed {
        reason: String,
    },
}

impl LineState {
    pub const fn as_str(&self) -> &'static str {
        match self {
            Self::Pending => "PENDING",
            Self::Paid => "PAID",
            Self::Failed { .. } => "FAILED",
        }
    }
}

/// Why a payout batch cannot be created or confirmed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum PayoutRefusal {
    #[error("no driver is owed the minimum amount")]
    NothingToPayOut,
    /// The batch's time is in the future, when balances are not known yet.
    #[error("as_of_time: must not be in the future")]
    AsOfInFuture,
    /// The minimum is not positive or has another currency than the batch.
    #[error("minimum: must be a positive amount in the batch's currency")]
    Minimum,
    #[error("the batch is already confirmed")]
    Closed,
    /// A driver in `failed` is not in the batch, or is listed twice.
    #[error("failed: each driver must be in the batch and be listed once")]
    NoSuchLine,
    #[error(
        "drivers are owed money, but none of them has an account that this batch can pay; store their accounts, or create the batch without accounts"
    )]
    NoPayableAccount,
    /// No driver can be paid now, but at least one after the waiting period of their new account.
    #[error(
        "drivers are owed money, but their accounts have just been changed; try again after payouts.changed_account_wait_h"
    )]
    AccountsChanged,
}

/// What decides whether a batch can pay an account.
#[derive(Debug, Clone, Copy)]
pub struct PayableRules {
    pub accounts: AccountRule,
    /// Accounts that replaced another one after this time are not paid yet.
    pub settled_since: Timestamp,
    pub has_payer_address: bool,
}

/// Returns the driver's account if a batch with these rules can pay it.
///
/// # Errors
/// Returns why the batch leaves the driver out.
pub(crate) fn payable(
    rules: PayableRules,
    account: Option<SavedAccount>,
) -> Result<SavedAccount, LeftOutReason> {
    let saved = account.ok_or(LeftOutReason::NoAccount)?;
    let is_sepa = rules.accounts == AccountRule::Sepa;
    if is_sepa && !saved.account.is_in_sepa() {
        return Err(LeftOutReason::NotSepa);
    }
    // A first account is paid at once: there is no earlier one from which a thief could divert
    // money.
    if saved.is_replacement && saved.changed_at > rules.settled_since {
        return Err(LeftOutReason::AccountChanged);
    }
    if is_sepa && !rules.has_payer_address && !saved.account.is_in_eea() {
        return Err(LeftOutReason::PayerAddressMissing);
    }
    Ok(saved)
}

/// Creates a line for every driver who is owed at least `minimum`.
pub(crate) fn lines(owed: impl IntoIterator<Item = (DriverId, Money)>, minimum: i64) -> Vec<Line> {
    let mut owed: Vec<(DriverId, Money)> = owed
        .into_iter()
        .filter(|(_, amount)| amount.minor > 0 && amount.minor >= minimum)
        .collect();
    owed.sort_by_key(|(driver, _)| *driver);
    (1..)
        .zip(owed)
        .map(|(number, (driver, amount))| Line {
            number,
            driver,
            amount,
            state: LineState::Pending,
            account: None,
        })
        .collect()
}

/// The sum of the lines.
///
/// # Errors
/// Fails if the sum exceeds the range of 64-bit integers.
pub(crate) fn total(currency: Currency, lines: &[Line]) -> Result<Money, MoneyError> {
    lines
        .iter()
        .try_fold(Money::zero(currency), |sum, line| sum.plus(line.amount))
}

impl Batch {
    /// The batch as in a list.
    ///
    /// # Errors
    /// Fails if the sum exceeds the range of 64-bit integers.
    pub fn summary(&self) -> Result<BatchSummary, MoneyError> {
        Ok(BatchSummary {
            id: self.id,
            total: total(self.currency, &self.lines)?,
            count: i32::try_from(self.lines.len()).unwrap_or(i32::MAX),
            as_of: self.as_of,
            created_at: self.created_at,
            confirmed_at: self.confirmed_at,
            sha256: self.sha256,
            accounts: self.accounts,
        })
    }

    pub fn filename(&self) -> String {
        format!("hexcab-payout-{}.csv", self.id)
    }

    /// The content of the file for the bank.
    ///
    /// # Errors
    /// Fails if the sum exceeds the range of 64-bit integers.
    pub fn file(&self) -> Result<String, MoneyError> {
        let currency = self.currency;
        let total = total(self.currency, &self.lines)?;
        let mut text = COLUMNS.to_owned();
        if self.accounts.is_some() {
            text.push_str(ACCOUNT_COLUMNS);
        }
        text.push('\n');
        let digits = currency.minor_digits();
        let as_of = self.as_of.format("%Y-%m-%dT%H:%M:%S%.6fZ");
        for line in &self.lines {
            let Line {
                number,
                driver,
                amount,
                // The state changes later, and the file must not.
                state: _,
                account,
            } = line;
            let _ = write!(
                text,
                "payout,{},{number},{driver},{},{currency},{digits},{as_of}",
                self.id, amount.minor
            );
            if let Some(saved) = account {
                text.push_str(&account_cells(saved));
                let _ = write!(text, ",{}", self.reference(line));
            }
            text.push('\n');
        }
        let _ = write!(
            text,
            "total,{},{},,{},{currency},{digits},{as_of}",
            self.id,
            self.lines.len(),
            total.minor
        );
        // Strict CSV readers refuse a line with fewer cells than the header.
        if self.accounts.is_some() {
            text.extend(ACCOUNT_COLUMNS.chars().filter(|letter| *letter == ','));
        }
        text.push('\n');
        Ok(text)
    }

    /// The reference of a line's payment, which banks repeat in their reports: the batch's id, and
    /// the line's number in hexadecimal. It has 35 characters, the maximum in SEPA.
    pub fn reference(&self, line: &Line) -> String {
        format!("{}{:03x}", self.id.uuid().simple(), line.number)
    }
}

/// The cells of [`ACCOUNT_COLUMNS`] but the last. Only a holder's name can contain commas.
fn account_cells(saved: &SavedAccount) -> String {
    let (bank_code, number) = match &saved.account.number {
        AccountNumber::Iban { iban, bic } => (bic, iban),
        AccountNumber::Local {
            bank_code, number, ..
        } => (bank_code, number),
    };
    let holder = Cell::text(&saved.account.holder).write(Separator::Comma);
    let country = saved.account.country();
    let bank_code = bank_code.as_deref();
    format!(
        ",{holder},{country},{},{number}",
        bank_code.unwrap_or_default()
    )
}

#[cfg(test)]
mod tests;
