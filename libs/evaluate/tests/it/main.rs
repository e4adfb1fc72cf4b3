//! Tests evaluations of days in a small town with a grid of streets, and in San Francisco if its
//! data is available.
#![allow(clippy::unwrap_used, reason = "a test's helpers fail as the test does")]

mod days;
mod experiments;
mod market;
mod nights;
mod questions;
mod san_francisco;
mod town;
