//! The steps of a dispatch window, from the drivers near each pickup to offers and exchanges.
//!
//! 1. [`shortlist`]: the drivers that each request considers; [`missed_offers`] and [`reach`]
//!    remove some
//! 2. [`plan`]: driving times, costs and the policy's choice; [`reserved_vehicles`] adds a cost
//! 3. [`exchanges`]: which choices are offers, and which trips change drivers together

pub mod exchanges;
pub mod missed_offers;
pub mod plan;
pub mod reach;
mod reasons;
mod request;
pub mod reserved_vehicles;
pub mod shortlist;

pub use reasons::{Considered, Rival};
pub use request::Request;
