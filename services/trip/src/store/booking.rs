//! The transactions of trips that are booked ahead.

mod book_trips;
pub(crate) mod bookings;
mod call;
pub(crate) mod changes;
mod edit;
mod replace;
mod suspension;
