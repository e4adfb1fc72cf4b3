//! The rules of dispatch, without I/O, clock or randomness.
//!
//! - [`trip_update`]: a version of a trip, with the fields that dispatch needs
//! - [`active_trips`]: the open requests and busy drivers of a city
//! - [`mod@plan`]: matches requests with drivers; [`missed_offers`]: which drivers may get an offer
//!   again
//! - [`reserved_vehicles`]: vehicles for riders who need them
//! - [`queues`]: drivers who queue at ranks and airports
//! - [`window_size`]: how many requests a window may have
//! - [`missed_rides`]: why other drivers got the rides near a driver
//! - [`zone_map`], [`rides`], [`moves`]: plan where idle drivers should wait; [`suggestion`],
//!   [`suggestion_registry`]: the suggestions to them
//! - [`assigned_trips`]: trips whose driver is on the way; [`exchanges`]: exchanges of such trips
//!   between drivers; `swap_offers`: those that wait for an answer
//! - [`promised_rides`]: booked rides that drivers have promised, for which they must be free in
//!   time
//! - [`policies`]: the policy of each request, also in an experiment
//! - [`decision`]: a decision with its reasons; [`explanation`]: the decision in sentences;
//!   [`decision_log`]: the latest decisions

pub mod active_trips;
pub mod assigned_trips;
pub mod decision;
pub mod decision_log;
pub mod explanation;
pub mod missed_rides;
pub mod policies;
pub mod promised_rides;
pub mod queues;
pub(crate) mod swap_offers;
pub mod trip_update;
pub mod window_size;

pub use active_trips::{ActiveTrips, NextWindow, Revision, WindowInput, WindowRequest};
pub use assigned_trips::AssignedTrip;
pub use decision::{Decision, DecisionReasons, offer_request_id};
pub use decision_log::DecisionLog;
pub use policies::{Policies, Trial};
pub use trip_update::{TripStatus, TripUpdate};
pub use window_size::WindowSize;
