//! Measures what can stop a small installation without any failing request before it: a full
//! [`disk`], and [`certificates`] that end.

pub mod certificates;
pub(super) mod disk;
