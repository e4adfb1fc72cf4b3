//! The views of riders' cards, and of the processor's pages for riders.

use hexcab_proto::payment::v1 as payment;
use schemars::JsonSchema;
use serde::Serialize;
use uuid::Uuid;

use crate::views::{MoneyView, resource_id};

/// A saved card.
#[derive(Debug, Clone, PartialEq, Serialize, JsonSchema)]
pub struct CardView {
    /// The id of the card.
    #[schemars(with = "Uuid")]
    pub id: String,
    /// The brand, as the processor writes it.
    #[schemars(example = &"visa")]
    pub brand: String,
    /// The last four digits of the number.
    #[schemars(example = &"4242")]
    pub last4: String,
    /// The month of the expiry, 1 to 12.
    #[schemars(example = 8)]
    pub expiry_month: i32,
    /// The year of the expiry.
    #[schemars(example = 2030)]
    pub expiry_year: i32,
    /// Whether the card pays for the next trips.
    pub is_default: bool,
}

/// A page of the processor.
#[derive(Debug, Clone, PartialEq, Serialize, JsonSchema)]
pub struct PageView {
    /// The address of the page.
    #[schemars(example = &"https://checkout.stripe.com/c/pay/cs_test_a1b2c3")]
    pub url: String,
}

/// A page of the processor on which a rider pays a debt.
#[derive(Debug, Clone, PartialEq, Serialize, JsonSchema)]
pub struct DebtPageView {
    /// The address of the page.
    #[schemars(example = &"https://checkout.stripe.com/c/pay/cs_test_a1b2c3")]
    pub url: String,
    /// The amount to pay.
    pub amount: Option<MoneyView>,
}

impl From<payment::Card> for CardView {
    fn from(card: payment::Card) -> Self {
        Self {
            id: resource_id(&card.name),
            brand: card.brand,
            last4: card.last4,
            expiry_month: card.expiry_month,
            expiry_year: card.expiry_year,
            is_default: card.is_default,
        }
    }
}

impl From<payment::PayDebtResponse> for DebtPageView {
    fn from(page: payment::PayDebtResponse) -> Self {
        Self {
            url: page.url,
            amount: page.amount.map(Into::into),
        }
    }
}
