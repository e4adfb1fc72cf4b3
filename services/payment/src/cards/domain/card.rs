//! A rider's saved card. The processor has its number.

use hexcab_types::CardId;

/// A saved card, as a rider sees it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Card {
    pub id: CardId,
    /// The brand in the processor's spelling, such as `visa`.
    pub brand: String,
    /// The last four digits of the number.
    pub last4: String,
    /// 1 to 12.
    pub expiry_month: i16,
    /// Four digits.
    pub expiry_year: i16,
    /// Whether it pays for the rider's next trips.
    pub is_default: bool,
}

/// The card that pays for a trip or a tip, with everything that the processor needs.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ChargedCard {
    /// The customer as whom the processor knows the rider.
    pub customer: String,
    pub payment_method: String,
    /// Where the rider continues after they have confirmed a payment for their bank.
    pub return_url: String,
}
