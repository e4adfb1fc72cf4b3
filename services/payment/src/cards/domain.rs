//! The rules for cards and debts. They do no I/O.

pub mod card;
pub mod debt_payment;
