//! What the files for the bookkeeper need to know about their accounting program.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::check::{CheckResult, require};

/// The longest name of an account, in characters.
const NAME_MAX: usize = 100;

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct BooksRules {
    /// The chart of accounts of DATEV files: `SKR03` or `SKR04`.
    pub chart: Chart,
    /// The tax adviser's number at DATEV (Beraternummer).
    pub datev_consultant: u32,
    /// The company's number at its tax adviser (Mandantennummer).
    pub datev_client: u32,
    /// The month in which the fiscal year begins, 1 to 12.
    pub first_month: u32,
    /// Account numbers that replace those of the chart, by key, such as `bank` or `sales_19`.
    pub datev_accounts: BTreeMap<String, u32>,
    /// Account names that replace the default ones, by the same keys.
    pub quickbooks_accounts: BTreeMap<String, String>,
}

impl Default for BooksRules {
    fn default() -> Self {
        Self {
            chart: Chart::Skr03,
            datev_consultant: 1_001,
            datev_client: 1,
            first_month: 1,
            datev_accounts: BTreeMap::new(),
            quickbooks_accounts: BTreeMap::new(),
        }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "UPPERCASE")]
pub enum Chart {
    Skr03,
    Skr04,
}

hexcab_types::text_enum! {
    /// The accounts of the books, besides those of sales and of each customer.
    #[derive(PartialOrd, Ord)]
    pub enum BookAccount {
        Bank = "bank",
        /// What the card processor has taken and not paid out yet.
        Processor = "processor",
        /// The same for the provider of the terminals.
        Terminal = "terminal",
        /// What all riders owe.
        Riders = "riders",
        /// What is owed to all drivers.
        Drivers = "drivers",
        /// What is owed to all partner fleets.
        Fleets = "fleets",
        /// The drivers' shares of the sales.
        DriverPay = "driver_pay",
        Commissions = "commissions",
        /// The fees of the card processor.
        Fees = "fees",
        Losses = "losses",
        /// Tax that is owed.
        Tax = "tax",
        /// Changes of the revenue that have no receipt or invoice.
        Other = "other",
    }
}

/// Whether this is a [`BookAccount`], or the sales with a tax rate, such as `sales_7`.
fn is_account(key: &str) -> bool {
    let is_rate = |percent: &str| {
        let rate = percent.parse::<f64>();
        rate.is_ok_and(|rate| (0.0..=100.0).contains(&rate) && rate.to_string() == percent)
    };
    BookAccount::parse(key).is_some() || key.strip_prefix("sales_").is_some_and(is_rate)
}

pub(super) fn check(books: &BooksRules) -> CheckResult {
    let numbers = [
        (
            "books.datev_consultant",
            books.datev_consultant,
            1_001..=9_999_999,
        ),
        ("books.datev_client", books.datev_client, 1..=99_999),
        ("books.first_month", books.first_month, 1..=12),
    ];
    let accounts =
        (books.datev_accounts.values()).map(|number| ("books.datev_accounts", *number, 1..=99_999));
    for (field, number, range) in numbers.into_iter().chain(accounts) {
        let rule = format!("must be {} to {}", range.start(), range.end());
        require(field, range.contains(&number), &rule, &number)?;
    }
    let known: Vec<&str> = BookAccount::ALL.iter().map(|it| it.as_str()).collect();
    let rule = format!("must have keys such as sales_7, or {}", known.join(", "));
    for key in books.datev_accounts.keys() {
        require("books.datev_accounts", is_account(key), &rule, key)?;
    }
    for (key, name) in &books.quickbooks_accounts {
        let field = "books.quickbooks_accounts";
        require(field, is_account(key), &rule, key)?;
        let fits =
            (1..=NAME_MAX).contains(&name.chars().count()) && !name.contains(char::is_control);
        let rule = format!("must have names of one line and at most {NAME_MAX} characters");
        require(field, fits, &rule, &format_args!("{name:?}"))?;
    }
    Ok(())
}
