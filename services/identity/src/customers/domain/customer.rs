//! A customer: a company or institution whose rides are paid by invoice. Amounts are in minor units
//! of its city's currency.

use std::ops::RangeInclusive;

use hexcab_types::{CityId, PriceTerms, Timestamp, id::CustomerId};
use serde::{Deserialize, Serialize};

use super::{customer_field::CustomerField, order_rules::OrderRules};

/// The numbers of customers. DATEV has this range for debtors if accounts have four digits.
pub const NUMBERS: RangeInclusive<i32> = 10_001..=69_999;

#[derive(Debug, Clone, PartialEq)]
pub struct Customer {
    pub id: CustomerId,
    pub number: i32,
    pub city: CityId,
    /// Counts the changes, from 1.
    pub version: i32,
    pub account: CustomerAccount,
    pub created_at: Timestamp,
}

/// What an operator can change. It is stored as JSON, so a field keeps its name.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct CustomerAccount {
    pub title: String,
    pub address: PostalAddress,
    pub vat_id: String,
    pub invoice_email: String,
    pub language: String,
    pub buyer_reference: String,
    pub payment_days: i32,
    pub invoice_period: InvoicePeriod,
    pub shows_passengers: bool,
    pub credit_limit_minor: Option<i64>,
    pub cost_centres: Vec<CostCentre>,
    pub fields: Vec<CustomerField>,
    pub rules: OrderRules,
    pub prices: Option<PriceTerms>,
    pub is_blocked: bool,
}

impl CustomerAccount {
    pub fn has_cost_centre(&self, code: &str) -> bool {
        self.cost_centres.iter().any(|centre| centre.code == code)
    }
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PostalAddress {
    pub street: String,
    pub addition: String,
    pub post_code: String,
    pub town: String,
    /// ISO 3166-1 alpha-2.
    pub country: String,
}

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "SCREAMING_SNAKE_CASE")]
pub enum InvoicePeriod {
    #[default]
    Monthly,
    Weekly,
    ByRide,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CostCentre {
    pub code: String,
    pub title: String,
}
