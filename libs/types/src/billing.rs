//! What the services share about rides that a customer pays by invoice.

use serde::{Deserialize, Serialize};

use crate::{
    BasisPoints, ProductId,
    id::{CustomerId, DeskId, VoucherId},
};

/// To whom a ride is billed, and what its line on the invoice says.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Billing {
    pub customer: CustomerId,
    /// The code of one of the customer's cost centres, or empty.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub cost_centre: String,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub fields: Vec<BillingField>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub voucher: Option<VoucherId>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub desk: Option<DeskId>,
}

impl Billing {
    /// The longest code of a cost centre, and the longest label of a field, in characters.
    pub const LABEL_MAX: usize = 40;
    /// The longest value of a field, in characters.
    pub const VALUE_MAX: usize = 100;
    pub const FIELDS_MAX: usize = 10;
}

/// Something that a customer needs to know about each ride, such as an order number.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct BillingField {
    pub label: String,
    pub value: String,
}

/// The prices that a customer has agreed on. The default is the city's prices.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PriceTerms {
    /// Below 100 %. It also applies to `rates`.
    pub discount: BasisPoints,
    /// At most one for each product.
    pub rates: Vec<AgreedRate>,
    /// Nothing was booked, so there is no booking fee.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_street_hail: bool,
    /// The price of this one ride, with tax. It replaces all other prices.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub agreed_price: Option<crate::Money>,
}

impl Default for PriceTerms {
    fn default() -> Self {
        Self {
            discount: BasisPoints(0),
            rates: Vec::new(),
            is_street_hail: false,
            agreed_price: None,
        }
    }
}

impl PriceTerms {
    pub const RATES_MAX: usize = 50;

    pub fn rate(&self, product: &ProductId) -> Option<&AgreedRate> {
        self.rates.iter().find(|rate| rate.product == *product)
    }

    /// Whether rides with this product have other prices than the city's.
    pub fn apply_to(&self, product: &ProductId) -> bool {
        self.discount.0 > 0 || self.rate(product).is_some()
    }
}

/// Replaces the prices and tariffs of a product. The amounts include tax if the city's do.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct AgreedRate {
    pub product: ProductId,
    pub base_minor: i64,
    pub per_km_minor: i64,
    pub per_minute_minor: i64,
    pub minimum_minor: i64,
}

impl AgreedRate {
    /// The highest amount, in minor units. With it, no fare exceeds 64 bits.
    pub const AMOUNT_MAX: i64 = 1_000_000_000;
}
