//! How a trip begins: with an order, or in the street.

pub(crate) mod directions;
pub(crate) mod search;
pub mod street;
pub mod trip_limit;
