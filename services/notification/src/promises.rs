//! Records where the platform has let a rider or driver down, although its books agree.
//!
//! A *lapse* is what happened. It is a *broken promise* unless the office got an alert in time; the
//! view `broken_promises` decides that. Nothing here changes a trip or tells anybody.
//!
//! - [`rules`]: the lapses that show in a trip's events; [`consumer`]: applies them
//! - [`watch`]: those that only the cars' positions show
//! - [`store`], [`grpc`]: the table, and its API

pub(crate) mod consumer;
pub(crate) mod grpc;
mod rules;
mod store;
pub(crate) mod watch;
