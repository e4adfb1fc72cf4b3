//! Tests of the ledger: its rules in memory, the same rules in Postgres, and both against a simple
//! model.

#![allow(clippy::unwrap_used, reason = "this is a test, its helpers included")]

mod contention;
mod guards;
mod many_groups;
mod model;
mod model_comparison;
mod months;
mod permissions;
mod races;
mod random_groups;
mod reads;
mod rides;
mod rig;
mod rules;
mod violations;
