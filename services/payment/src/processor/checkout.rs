//! Customers of the processor, and its pages on which they enter a card or pay (Stripe's Checkout
//! Sessions).

use hexcab_types::Money;

use crate::intents::domain::ProcessorId;

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SessionRequest {
    /// The customer who uses the page. A guest can pay, but cannot save a card.
    pub customer: Option<String>,
    /// Where they continue afterwards, also if they change their mind.
    pub return_url: String,
    /// What they have to pay; `None` if they only enter a card.
    pub price: Option<Money>,
    /// What the page says that the price is for.
    pub item: String,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Session {
    pub id: String,
    pub state: SessionState,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum SessionState {
    /// The customer can use the page at this address.
    Open {
        url: String,
    },
    CardSaved(EnteredCard),
    Paid {
        payment: ProcessorId,
        amount: Money,
    },
    /// The page was not used in time.
    Expired,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct EnteredCard {
    pub id: String,
    /// The brand in the processor's spelling, such as `visa`.
    pub brand: String,
    /// The last four digits of the number.
    pub last4: String,
    /// 1 to 12.
    pub expiry_month: i16,
    /// Four digits.
    pub expiry_year: i16,
}
