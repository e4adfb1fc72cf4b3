//! The rules for payouts. They do no I/O.

pub mod compensation;
pub mod driver_payment;
pub mod pain001;
pub mod payout;
pub mod payout_account;
