//! The views of cards, debts, payouts, receipts, invoices and the books.

pub mod books;
pub mod card;
pub mod debt;
pub mod invoice;
pub mod objection;
pub mod payout;
pub mod receipt;
