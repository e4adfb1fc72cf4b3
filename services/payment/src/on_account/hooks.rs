//! What the payment of a trip may use of rides on account: it reads them from the events of trips,
//! and stores them in its own transaction.

pub(crate) use super::{
    domain::account_ride::AccountRide,
    events::{customer as read_customer, read as read_account_ride},
    store::account_rides::{
        correct as correct_account_ride, is_final as is_account_ride_final,
        remove as remove_account_ride, save as write_account_ride,
    },
};
