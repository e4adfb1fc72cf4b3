//! The rules of trips that are booked ahead, until their search begins.

pub mod booking;
pub mod call;
pub(super) mod new_time;
pub(crate) mod overdue;
pub(super) mod schedule;
pub mod unconfirmed;
