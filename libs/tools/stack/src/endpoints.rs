//! The endpoints of the `hexcab up` process itself: sign-in, control, and the receiver of telemetry.

pub mod access;
pub mod code_inbox;
pub mod control;
pub mod metrics;
pub mod receiver;
pub mod sign_in;
pub mod spans;
pub(crate) mod test_city;
pub mod test_drivers;
pub mod text_inbox;
