//! Tests of the trip service.
//!
//! - `commands`, `offers` and `rides` test the domain alone: every command in every state, and each
//!   rule.
//! - `domain` tests its small rules.
//! - `transitions` compares the database with the transitions of the domain, and `architecture` the
//!   documentation.
//! - `random_histories` compares Postgres with the `in_memory` model of the store and checks the
//!   invariants.
//! - `store`, `races` and `guards` test the store on Postgres: one command at a time, concurrent
//!   commands, and raw SQL that only the constraints can refuse.
//! - `assignments` tests trips that operators book, and give to drivers of their choice.
//! - `bookings` tests drivers' promises to drive trips that are booked ahead, and `objections`
//!   those to a charge.
//! - `passengers`, `calls`, `destinations` and `settlements` test who rides and who needs a code,
//!   trips that begin with a call or later, open orders, and extras and payment in the car.
//!   `phone_orders` tests them, and rides from the street, over gRPC.
//! - `billing` tests trips that a customer pays by invoice.
//! - `trip_limits` tests the limit of one rider's trips, and `used_quotes` the quotes of changes.
//! - `trip_search` tests how operators find trips by words, ids and times, and their totals.
//! - `fees` writes the table of fees in docs/fleet/fees.md. `evidence` tests what positions change of them.
//! - `unconfirmed` tests booked rides whose hold the rider has not confirmed.
//! - `exchanges` tests exchanges in the domain and in the store.
//! - `single_statement` tests commands in one round trip, and that an outdated cache decides
//!   nothing.
//! - `links` tests links by which people without an app follow a trip or drive it.
//! - `contention` runs many clients against two replicas and checks the answers with `linearize`.
//! - `lost_connections` cuts connections to Postgres at any byte.
//! - `erasure` tests what trips lose when an account is erased.
//! - `months` tests trips in their tables by month, and the upgrade to them.
//! - `migrate` tests the command `migrate`, and the service that waits for it.
//! - `deadlines`, `api`, `special_trips` and `events` test the sweeper, every RPC, and published
//!   and consumed events.

#![allow(clippy::unwrap_used, reason = "tests and their helpers")]

mod api;
mod architecture;
mod assignments;
mod billing;
mod blocks;
mod book_trips;
mod bookings;
mod calls;
mod commands;
mod contention;
mod deadlines;
mod destinations;
mod domain;
mod edits;
mod erasure;
mod events;
mod evidence;
mod exchanges;
mod fees;
mod fixture;
mod guards;
mod handovers;
mod in_memory;
mod linearize;
mod links;
mod lost_connections;
mod metered;
mod migrate;
mod months;
mod objections;
mod offers;
mod overdue;
mod passengers;
mod phone_orders;
mod queues;
mod races;
mod random_histories;
mod ratings;
mod replicas;
mod report;
mod restored;
mod rides;
mod settlements;
mod shortage;
mod single_statement;
mod special_trips;
mod stops;
mod store;
mod taps;
mod tax_of_the_day;
mod transitions;
mod trip_client;
mod trip_limits;
mod trip_search;
mod unconfirmed;
mod unrecorded;
mod used_quotes;
mod waiting_times;
