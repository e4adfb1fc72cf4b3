//! Reads the events on a city's broker, writes them again, and handles dead letters.
//! `hexcab events`, `hexcab log` and the chaos runs use it.
//!
//! - [`kafka`] reads and writes records; [`dead_letters`] lists, replays and drops dead letters.
//! - [`view`] formats an event, and decodes its payload by the protos.
//!
//! Invariant: it joins no consumer group, so it does not affect the services.

// Replaces the standard macro, so that no command prints users' text unfiltered.
#[macro_use(println)]
extern crate hexcab_text;

pub mod dead_letters;
mod decode;
pub mod kafka;
pub mod view;
