//! What other capabilities may use of operators: their roles, for sessions and for gateways.
//! An API key names the customers that it may bill.

pub(crate) use super::store::api_keys::may_key_bill;
pub(crate) use super::store::{operators::operators_among, roles::stored_or_administrator};
