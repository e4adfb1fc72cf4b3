//! What other capabilities may use of customers: a membership ends with a rider's phone number or
//! address, and an API key names only customers that exist.

pub(crate) use super::store::customers::first_unknown as first_unknown_customer;
pub(crate) use super::store::members::{
    DELETE_OF_ACCOUNT as DELETE_MEMBERSHIPS, delete_by_email as delete_memberships_by_email,
};
