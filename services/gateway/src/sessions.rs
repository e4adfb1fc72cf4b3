//! Serves the connected apps of riders and drivers: takes positions and commands, and sends
//! updates.
//!
//! - [`registry`]: the open sessions and their queues; [`ws`]: a session over a WebSocket;
//!   [`heartbeat`]: the sign of life for browsers
//! - [`rider`], [`driver`]: the session of each role
//! - [`push`]: the updates that apps get; [`snapshot`]: the state that they get when they connect;
//!   [`message_feed`]: the messages of their logs
//! - [`pings`]: the queue of pings for location; [`profiles`], [`shifts`]: whether a driver may go
//!   online; [`driver_trips`]: what a driver is doing, for positions that do not say so;
//!   `per_driver`: the map in which they keep what a position needs
//! - `attention`: pauses a driver who is away from the phone; `offline`: takes a refused one off the map
//! - [`positions`], [`arrival`]: where the car is and when it arrives, for the rider
//! - [`tracks`]: what the car's positions say about fees and prices
//! - [`rider_names`]: whom a driver asks for at the pickup
//! - [`trip_cache`]: the participants and traces of recent trips; [`trip_state`]: groups of states

pub mod arrival;
pub(crate) mod attention;
mod close_problem;
pub mod driver;
pub mod driver_trips;
pub mod heartbeat;
pub mod message_feed;
pub(crate) mod offline;
mod per_driver;
pub mod pings;
pub mod positions;
pub mod profiles;
pub mod push;
pub mod registry;
pub mod rider;
pub mod rider_names;
pub mod shifts;
pub mod snapshot;
pub(crate) mod tracks;
pub mod trip_cache;
pub mod trip_state;
pub(crate) mod watches;
pub mod ws;
