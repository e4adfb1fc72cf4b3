//! The rights of a person to their data, across all services: the [`export`] of everything that
//! hexcab has about them, and the check before the [`erasure`] of their account. Both
//! include their memberships.

pub mod erasure;
pub mod export;
