//! The commands that read and check a city's money.

pub mod ledger;
pub(super) mod payment;
pub mod reconcile;
