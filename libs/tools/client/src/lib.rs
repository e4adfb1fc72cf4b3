//! A client of the gateway's public API, as a phone app uses it.
//!
//! - [`Client`] sends a [`Request`], and signs users in; [`ride`] has the requests of a ride
//! - [`CallError`]: why a call failed; [`Patience`]: for how long it is retried
//! - [`Socket`]: a WebSocket; [`DriverSession`]: a driver's session, over a WebSocket or gRPC
//! - [`wire`]: the JSON messages

mod client;
mod error;
mod grpc;
mod patience;
mod request;
pub mod ride;
mod session;
mod sign_in;
mod socket;
pub mod wire;

pub use client::{Client, Response};
pub use error::{CallError, is_temporary};
pub use grpc::{Attempt, Connection};
pub use patience::Patience;
pub use request::{Request, new_key};
pub use session::DriverSession;
pub use sign_in::{Login, Role};
pub use socket::Socket;
