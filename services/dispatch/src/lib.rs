//! Matches riders with drivers. Dispatch collects open requests for a short window, matches them
//! together, and asks the trip service to make offers.
//!
//! The modules, in reading order:
//! - [`config`]: the settings; [`app`]: how the parts are connected at start
//! - `domain`: the active trips of a city, plans and decisions; no I/O and no clock
//! - `city_state`: the state of one city, shared by the modules below; `city_adder`: loads a city
//!   and starts its loops, with the `policies` of its rules
//! - `events`: trip events update the state; Kafka partitions decide which process owns a city
//! - `dispatcher`: the loop that runs a `window`: search drivers, plan, make offers
//! - `reposition`: suggests to idle drivers where to wait
//! - `queue_loop`: the queues of drivers at ranks and airports; `fairness`: their fair shares
//! - `resync`: compares the state with the trip service, at the start, at intervals, and after an
//!   inconsistency
//! - `peers`: clients for trip and location; `replicas`: the other dispatch processes
//! - `wire`: conversion from and to protobuf; `grpc`: the gRPC service; `status`: its errors
//!
//! Invariants:
//! - Dispatch stores nothing durable, and its state may be out of date. The trip service accepts an
//!   offer only for the trip version that dispatch saw, and guards I1 and I8 itself.
//! - Every open request is in the next window or is about to be looked up. Only a newer version of
//!   the trip removes it (I9).
//!
//! The trip service expires requests and offers, and carries out exchanges of drivers as a whole or
//! not at all.

pub mod app;
mod city_adder;
mod city_state;
pub mod config;
mod dispatcher;
mod domain;
mod events;
mod fairness;
mod grpc;
mod patience_loop;
mod peers;
mod policies;
mod queue_loop;
mod replicas;
mod reposition;
mod resync;
mod status;
mod window;
mod wire;

pub use city_adder::CityFiles;
