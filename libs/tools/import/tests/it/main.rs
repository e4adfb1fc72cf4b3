//! Tests imports of extracts that the tests create, and drives on the resulting street graphs.
#![allow(clippy::unwrap_used, reason = "a test's helpers fail as the test does")]

mod damaged;
mod drivers;
mod file_formats;
mod grid;
mod guidance;
mod legal_routes;
mod map;
mod pbf;
mod places;
mod private_ways;
mod recordings;
mod region;
mod roads;
mod san_francisco;
mod summary;
mod town;
mod turns;
