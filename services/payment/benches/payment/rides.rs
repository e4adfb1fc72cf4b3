//! Rides of people who return, so that their accounts in the ledger have a history.

use hexcab_bench::ride::Ride;
use uuid::Uuid;

/// The number of riders, and a tenth as many drivers.
pub const PEOPLE: u128 = 20_000;

/// A ride whose people follow from its number.
pub fn ride(number: u128) -> Ride {
    // An id is never zero.
    let one_of = |people| Uuid::from_u128(number % people + 1);
    Ride::new(one_of(PEOPLE).into(), one_of(PEOPLE / 10).into())
}
