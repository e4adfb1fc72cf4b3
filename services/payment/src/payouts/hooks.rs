//! What the payment of a trip may use of payouts: it compensates a driver who loses the trip.

pub(crate) use super::{
    domain::compensation::Compensation, journal::compensation as compensation_transfers,
};
