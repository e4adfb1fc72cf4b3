//! What is kept beside the trips, and their erasure and archiving. None of it is an event of a trip.

pub(crate) mod blocks;
mod erasure;
pub(crate) mod fair_shares;
mod fleets;
pub(crate) mod links;
mod months;
pub(crate) mod objections;
pub(crate) mod queues;
pub(crate) mod ratings;
