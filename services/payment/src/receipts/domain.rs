//! What a receipt or a credit note says. A [`Document`] stores everything that it shows, so it
//! stays the same when the city's fares, names or company change.
//!
//! Invariants:
//! - The lines of a document add up to its total.
//! - A document contains no name of a person. Those of passenger and driver are in the [`Route`].
//!
//! Prices are not calculated here: the lines of a fare come from the quote.

use hexcab_cities::Tz;
use hexcab_types::{BasisPoints, CityId, Money, MoneyError, Timestamp, id::ReceiptId};
use serde::{Deserialize, Serialize};

pub use self::route::{Place, RideDriver, Route, Stop};
use crate::intents::domain::settlement::{Ending, EndingKind};

mod route;

hexcab_types::text_enum! {
    /// The labels of lines that do not come from the quote.
    pub enum Label {
        /// The fare without tax, when the quote with its lines was deleted.
        Ride = "ride",
        Tax = "tax",
        Waiting = "waiting",
        Cancellation = "cancellation",
        /// The fee for a rider who did not appear.
        NoShow = "no_show",
        /// The difference between the quoted and the final price, for example when an operator
        /// reduced it.
        Adjustment = "adjustment",
        /// What rounding to the smallest coin added or took off.
        Rounding = "rounding",
        /// The refunded amount without tax.
        Refund = "refund",
        /// The amount of a refund that the rider's bank returned, without tax.
        RefundReturned = "refund_returned",
    }
}

/// Who issues receipts in a city, or a partner fleet.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Company {
    pub name: String,
    pub address: Vec<String>,
    pub tax_id: String,
    /// Where riders can ask.
    pub contact: String,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Line {
    /// A [`Label`](crate::intents::domain::reported::Label), the label of a fare line, or the name
    /// of an extra.
    pub label: String,
    pub amount: Money,
    /// Of a cost that the driver entered: its id in the city's rules.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub extra_kind: Option<String>,
}

impl Line {
    pub fn new(label: Label, amount: Money) -> Self {
        Self {
            label: label.as_str().to_owned(),
            amount,
            extra_kind: None,
        }
    }
}

/// What decided the price of a ride.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum PricedBy {
    Quote,
    Taximeter,
    /// The tariff's price for the way that was driven.
    DrivenWay,
}

/// What the rider was charged for.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RideSummary {
    pub city_name: String,
    pub product_name: String,
    /// When the ride began; `None` if the rider was not driven.
    pub started_at: Option<Timestamp>,
    pub ended_at: Timestamp,
    /// The distance by which the fare was calculated, metres; 0 without a ride.
    pub distance_m: i32,
    /// The duration by which the fare was calculated, seconds; 0 without a ride.
    pub duration_s: i32,
    pub surge: BasisPoints,
    /// `None` without a ride, and if a stored document does not say.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub priced_by: Option<PricedBy>,
}

/// The price of a ride as it was quoted.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct QuotedFare {
    /// The lines, which add up to the quoted price.
    pub lines: Vec<Line>,
    pub tax_rate: BasisPoints,
}

impl QuotedFare {
    /// The same price with another tax rate. The net lines change in proportion.
    pub(crate) fn with_rate(
        &self,
        price: Money,
        tax_rate: BasisPoints,
    ) -> Result<Self, MoneyError> {
        let whole = i64::from(BasisPoints::ONE.0);
        let net = price.per(whole, whole + i64::from(tax_rate.0))?.payable()?;
        let former_net_minor = (price.minor - self.tax_minor()).max(1);
        let mut lines = self.lines_without_tax();
        let mut former_sum_minor = 0;
        let mut sum = Money::zero(price.currency);
        for line in &mut lines {
            // The running sum is rounded, so that the lines add up.
            former_sum_minor += line.amount.minor;
            line.amount = net
                .per(former_sum_minor, former_net_minor)?
                .payable()?
                .minus(sum)?;
            sum = sum.plus(line.amount)?;
        }
        lines.push(Line::new(Label::Tax, price.minus(net)?));
        Ok(Self { lines, tax_rate })
    }

    fn is_tax(line: &Line) -> bool {
        line.label == Label::Tax.as_str()
    }

    fn tax_minor(&self) -> i64 {
        self.lines
            .iter()
            .filter(|line| Self::is_tax(line))
            .map(|line| line.amount.minor)
            .sum()
    }

    fn lines_without_tax(&self) -> Vec<Line> {
        self.lines
            .iter()
            .filter(|line| !Self::is_tax(line))
            .cloned()
            .collect()
    }
}

/// The content of a receipt, a credit note or a debit note.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Document {
    pub city: CityId,
    /// The city's time zone, an IANA name. The year of the number follows it.
    pub time_zone: String,
    pub company: Company,
    /// The partner fleet whose car drove the rider; `None` for a car of `company`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub carrier: Option<Company>,
    pub lines: Vec<Line>,
    /// The amount; negative for a credit note.
    pub total: Money,
    /// The tax in `total`.
    pub tax: Money,
    /// The part of `total` that contains `tax`; `None` if that is all of it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub taxed: Option<Money>,
    /// The tax rate; 0 if there is no tax or the rate is unknown.
    pub tax_rate: BasisPoints,
    /// The part of `total` that the rider had not paid yet.
    pub owed: Money,
    /// Of a credit note: the number of the receipt. Of a debit note: the number of the credit note.
    pub receipt_number: Option<String>,
    /// What the rider was charged for.
    pub ride: RideSummary,
}

/// The lines of a trip's charge. `extras` and the rounding contain no tax, so they are the last
/// ones.
///
/// # Errors
/// If the amounts have different currencies or do not fit into 64 bits.
pub(crate) fn charge_lines(
    ending: &Ending,
    waiting_fee: Money,
    quoted: Option<&QuotedFare>,
    extras: &[Line],
) -> Result<Vec<Line>, MoneyError> {
    let price = ending.charge.price();
    let tax = ending.charge.tax;
    // The lines are without tax, which has a line of its own.
    let waiting = match quoted {
        // The quote has the tax in the fare. The rest is in the waiting fee.
        Some(quoted) if waiting_fee.minor > 0 => {
            let rest = tax.minor - quoted.tax_minor();
            let tax = Money::new(rest.clamp(0, waiting_fee.minor), tax.currency);
            waiting_fee.minus(tax)?
        }
        None if price.minor > 0 => waiting_fee.minus(waiting_fee.per(tax.minor, price.minor)?)?,
        Some(_) | None => waiting_fee,
    };
    let fee =
        |label| -> Result<Vec<Line>, MoneyError> { Ok(vec![Line::new(label, price.minus(tax)?)]) };
    let mut lines = match (ending.kind, quoted) {
        (EndingKind::Cancelled, _) => fee(Label::Cancellation)?,
        (EndingKind::NoShow, _) => fee(Label::NoShow)?,
        (EndingKind::Driven, Some(quoted)) => quoted.lines_without_tax(),
        (EndingKind::Driven, None) => {
            let ride = price.minus(tax)?.minus(waiting)?;
            vec![Line::new(Label::Ride, ride)]
        }
    };
    if ending.is_driven() {
        lines.push(Line::new(Label::Waiting, waiting));
    }
    lines.push(Line::new(Label::Tax, tax));
    let mut untaxed = extras.to_vec();
    untaxed.push(Line::new(Label::Rounding, ending.charge.rounding));
    let mut difference = ending.charge.amount;
    for line in lines.iter().chain(&untaxed) {
        difference = difference.minus(line.amount)?;
    }
    lines.push(Line::new(Label::Adjustment, difference));
    lines.append(&mut untaxed);
    lines.retain(|line| line.amount.minor != 0);
    Ok(lines)
}

impl Document {
    /// The credit note for a refund of this receipt. `issuer` is the company today.
    ///
    /// # Errors
    /// If the amounts have different currencies or do not fit into 64 bits.
    pub fn credit_note(
        &self,
        number: String,
        issuer: Company,
        refunded: Money,
        tax: Money,
    ) -> Result<Self, MoneyError> {
        let zero = Money::zero(refunded.currency);
        let total = zero.minus(refunded)?;
        let tax = zero.minus(tax)?;
        self.correction(Label::Refund, number, issuer, total, tax)
    }

    /// The debit note for a refund of this receipt that the rider's bank returned. `number` is that
    /// of the credit note, and `issuer` the company today.
    ///
    /// # Errors
    /// If the amounts have different currencies or do not fit into 64 bits.
    pub fn debit_note(
        &self,
        number: String,
        issuer: Company,
        returned: Money,
        tax: Money,
    ) -> Result<Self, MoneyError> {
        self.correction(Label::RefundReturned, number, issuer, returned, tax)
    }

    /// Makes the note of a refund that of a corrected fare.
    pub(super) fn label_as_adjustment(&mut self) {
        for line in self
            .lines
            .iter_mut()
            .filter(|line| !QuotedFare::is_tax(line))
        {
            Label::Adjustment.as_str().clone_into(&mut line.label);
        }
    }

    fn correction(
        &self,
        label: Label,
        number: String,
        issuer: Company,
        total: Money,
        tax: Money,
    ) -> Result<Self, MoneyError> {
        let mut lines = vec![
            Line::new(label, total.minus(tax)?),
            Line::new(Label::Tax, tax),
        ];
        lines.retain(|line| line.amount.minor != 0);
        // A refund is the same part of every line, also of those without tax.
        let taxed = self
            .taxed
            .map(|taxed| taxed.per(total.minor, self.total.minor));
        Ok(Self {
            taxed: taxed.transpose()?,
            company: issuer,
            lines,
            total,
            tax,
            owed: Money::zero(total.currency),
            receipt_number: Some(number),
            ..self.clone()
        })
    }
}

/// The number of a receipt, such as `SF-2026-000042`.
pub(crate) fn number(prefix: &str, year: i32, number: i64) -> String {
    format!("{prefix}-{year}-{number:06}")
}

/// A receipt or credit note that only lacks its number.
#[derive(Debug, Clone, PartialEq)]
pub struct NewReceipt {
    pub id: ReceiptId,
    pub prefix: String,
    /// The time zone of the city, which decides about the year of the number.
    pub time_zone: Tz,
    pub document: Document,
    /// Where the ride went; `None` for a credit note and without a ride.
    pub route: Option<Route>,
    /// The secret part of the page's address.
    pub page_key: String,
}

#[cfg(test)]
mod tests;
