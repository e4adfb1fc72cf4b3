//! What the requests, responses and events of all capabilities have in common.

pub(crate) mod envelope;
pub(crate) mod fields;
pub mod status;
