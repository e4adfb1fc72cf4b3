//! The rules by which a trip changes its driver or its fleet.

pub(crate) mod assignment;
pub mod exchange;
pub mod handover;
pub(super) mod release;
