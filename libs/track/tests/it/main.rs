//! Tests the filter on single faults, on generated drives along real streets, and on real traces.
#![allow(clippy::unwrap_used, reason = "a test's helpers fail as the test does")]

mod drive;
mod faults;
mod san_francisco;
