//! What the payment of a trip may use of commissions: it posts them when the trip ends.

pub(crate) use super::{domain::Commission, journal::commissions as commission_transfers};
