//! A change of our balance at the processor. Stripe calls it a balance transaction.

use hexcab_types::Money;

/// A change of the balance by `amount` less `fee`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BalanceChange {
    /// The processor's id: `txn_…`.
    pub id: String,
    pub cause: Cause,
    /// Negative if money has left the balance.
    pub amount: Money,
    /// Negative if the processor gives a fee back.
    pub fee: Money,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Cause {
    /// A rider's payment or its refund. The ledger has its amount from the payment.
    Payment,
    /// A chargeback or its reversal. The ledger has its amount from the dispute.
    Dispute,
    /// A fee that belongs to no single payment, such as the costs of the card networks for a day.
    Fee,
    /// A payout to our bank account, or its return.
    Payout,
    /// Something that only a bookkeeper can assign to an account, such as a loan or a reserve.
    Other { category: String },
}
