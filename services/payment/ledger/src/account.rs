//! The accounts of the ledger and their names.
//!
//! A balance is credits minus debits. It is positive when we owe the account's owner money, and
//! negative when the owner owes us. "Normal side" in the docs below is the side on which an account
//! usually grows. An account with the normal side debit therefore usually has a negative balance:
//! the processor, for example, owes us. Invariant: [`Account::is_hot`] gives the same result as the
//! SQL function `ledger.is_hot`. A test compares them.

use std::fmt;

use hexcab_types::{
    DriverId, RiderId,
    id::{CustomerId, FleetId, Named as _},
};

use crate::FleetName;

#[derive(Debug, Clone, Copy)]
pub(crate) enum Side {
    /// A debit lowers the balance.
    Debit,
    /// A credit raises the balance.
    Credit,
}

/// An account of the ledger. Each currency has its own balance, which is created when it is first
/// used.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Account {
    /// `processor`: money that the card processor has captured for us and has not yet settled to
    /// our bank. Captures are debits; refunds, chargebacks and settlements are credits. Normal
    /// side: debit. Hot.
    Processor,
    /// `processor:disputes`: money that the processor has taken back for open disputes. Normal
    /// side: debit.
    Disputes,
    /// `terminal`: what riders paid by card in the cars, until the provider of the terminals has
    /// paid it to our bank. Normal side: debit. Hot.
    Terminal,
    /// `platform:revenue`: the platform's share of fares, and its fees. Normal side: credit. Hot.
    Revenue,
    /// `platform:commissions`: what the house is owed for trips that it handed over to partner
    /// fleets, less what it owes for trips that it took over. Normal side: credit.
    Commissions,
    /// `platform:tax`: tax that we owe the tax office. Normal side: credit. Hot.
    Tax,
    /// `platform:fees`: what the processor charges for its services, disputes included. Normal
    /// side: debit (an expense).
    Fees,
    /// `platform:losses`: written-off debts, lost disputes, goodwill, and compensation for drivers
    /// whose trip was reassigned. Normal side: debit (an expense).
    Losses,
    /// `platform:payouts`: payouts that are in a batch but not yet confirmed by the bank. Normal
    /// side: credit.
    Payouts,
    /// `bank`: our bank account. Normal side: debit (the bank owes us).
    Bank,
    /// `riders/{rider}`: a clearing account. A charge is a debit and a payment is a credit, so the
    /// balance is zero when the rider has paid everything. A negative balance is the rider's debt;
    /// a positive one is a refund that is not sent yet. Normal side: debit.
    Rider(RiderId),
    /// `drivers/{driver}`: what we owe the driver. Fare shares and tips are credits; payouts and
    /// collected cash are debits. A negative balance is commission that the driver owes for cash
    /// rides. Normal side: credit.
    Driver(DriverId),
    /// `fleets/{fleet}`: what a partner fleet is owed for trips that it handed over, less what it
    /// owes for trips that it took over. Normal side: either.
    Fleet(FleetName),
    /// `customers/{customer}`: rides on account are debits; payments and credit notes are credits.
    /// A negative balance is what the customer owes, invoiced or not. Normal side: debit.
    Customer(CustomerId),
}

#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{0:?} is not an account name; expected for example \"bank\" or \"riders/<uuid>\"")]
pub struct AccountError(pub String);

impl Account {
    /// The accounts that exist once, unlike those of riders, drivers, fleets and customers.
    pub const FIXED: [Self; 10] = [
        Self::Processor,
        Self::Disputes,
        Self::Terminal,
        Self::Revenue,
        Self::Commissions,
        Self::Tax,
        Self::Fees,
        Self::Losses,
        Self::Payouts,
        Self::Bank,
    ];

    /// Returns whether most rides change this account. The balance of a hot account is divided
    /// into shards to avoid lock conflicts.
    pub const fn is_hot(self) -> bool {
        match self {
            Self::Processor | Self::Terminal | Self::Revenue | Self::Tax => true,
            Self::Disputes
            | Self::Commissions
            | Self::Fees
            | Self::Losses
            | Self::Payouts
            | Self::Bank
            | Self::Rider(_)
            | Self::Driver(_)
            | Self::Fleet(_)
            | Self::Customer(_) => false,
        }
    }
}

impl fmt::Display for Account {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Processor => f.write_str("processor"),
            Self::Disputes => f.write_str("processor:disputes"),
            Self::Terminal => f.write_str("terminal"),
            Self::Revenue => f.write_str("platform:revenue"),
            Self::Commissions => f.write_str("platform:commissions"),
            Self::Tax => f.write_str("platform:tax"),
            Self::Fees => f.write_str("platform:fees"),
            Self::Losses => f.write_str("platform:losses"),
            Self::Payouts => f.write_str("platform:payouts"),
            Self::Bank => f.write_str("bank"),
            Self::Rider(rider) => f.write_str(&rider.name()),
            Self::Driver(driver) => f.write_str(&driver.name()),
            Self::Fleet(fleet) => write!(f, "{}/{}", FleetId::COLLECTION, fleet.as_str()),
            Self::Customer(customer) => f.write_str(&customer.name()),
        }
    }
}

impl std::str::FromStr for Account {
    type Err = AccountError;
    fn from_str(text: &str) -> Result<Self, AccountError> {
        if let Some(fixed) = Self::FIXED
            .into_iter()
            .find(|account| account.to_string() == text)
        {
            return Ok(fixed);
        }
        let rider = RiderId::from_name(text).map(Self::Rider);
        rider
            .or_else(|_| DriverId::from_name(text).map(Self::Driver))
            .or_else(|_| CustomerId::from_name(text).map(Self::Customer))
            .or_else(|_| FleetId::from_name(text).map(|fleet| Self::Fleet(FleetName::from(&fleet))))
            .map_err(|_| AccountError(text.to_owned()))
    }
}
