//! The rules of trips that are booked ahead, until their search begins.

pub mod booking;
pub(crate) mod call;
pub(super) mod new_time;
pub(crate) mod overdue;
pub(super) mod schedule;
pub(super) mod unconfirmed;
