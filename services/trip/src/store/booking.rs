//! The transactions of trips that are booked ahead.

mod book_trips;
pub(crate) mod bookings;
mod call;
mod edit;
mod replace;
