//! Trips that are booked ahead, as a series, or on the phone.

pub mod bookings;
pub(crate) mod edits;
pub mod pay_in_car;
pub mod phone_bookings;
pub mod phone_callers;
pub mod pickup;
pub mod promises;
pub mod series;
