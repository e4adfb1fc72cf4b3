//! The gRPC API. The access check is in the server: every service says in its proto who may call
//! it.

pub(crate) mod alerts;
pub(crate) mod conversations;
pub(crate) mod devices;
pub mod messages;
pub(crate) mod preferences;
pub(crate) mod webhooks;
