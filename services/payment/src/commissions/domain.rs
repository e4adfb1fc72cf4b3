//! What fleets owe each other for trips that they hand over. The fleet that takes a trip over owes
//! a part of the charge to the one that had it before, whoever pays the charge. Extras and rounding
//! do not count.
//!
//! The trip service knows the hand-overs, and its last event of a trip has them.

use hexcab_ledger::{Account, FleetName};
use hexcab_types::{
    BasisPoints,
    id::{FleetId, HandoverId},
};

/// The commission of one hand-over. A fleet that is `None` is the house.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Commission {
    pub handover: HandoverId,
    /// The fleet that took the trip over.
    pub debtor: Option<FleetId>,
    /// The fleet that had it before.
    pub creditor: Option<FleetId>,
    /// The part of the charge without extras and rounding.
    pub rate: BasisPoints,
}

pub fn account(fleet: Option<&FleetId>) -> Account {
    fleet.map_or(Account::Commissions, |fleet| {
        Account::Fleet(FleetName::from(fleet))
    })
}
