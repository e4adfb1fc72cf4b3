//! Tests the stores of a city as real processes: they are killed, paused and restarted while relays
//! and consumers use them. Also tests backups, the commands in the documentation, and how they find
//! a cluster.

#![allow(clippy::unwrap_used, reason = "a panic is how a test fails")]

mod backups;
mod broker_change;
mod compose;
mod documentation;
mod driving_times;
mod embedded;
mod launcher;
mod local;
mod package;
mod pipes;
mod power_cut;
mod restored_access;
mod schemas;
mod stores;
