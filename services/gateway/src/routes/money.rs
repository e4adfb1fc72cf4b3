//! What riders pay and drivers are paid, and the bookkeeper's reports.

pub mod books;
pub mod cards;
pub mod debt_payment;
pub mod evidence;
pub mod objections;
pub mod payments;
pub mod payout_account;
pub mod payouts;
pub mod receipts;
