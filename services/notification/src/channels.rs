//! The ways by which messages and events leave the service.
//!
//! - [`push`]: push notifications
//! - [`notices`]: text messages and e-mails to users
//! - [`invoices`]: e-mails with invoices and reminders
//! - [`webhooks`]: events for other systems
//! - [`owner`]: messages about the server itself
//! - [`outgoing`]: requests to URLs that users and operators have entered; `retries`: when a failed
//!   one is repeated

pub(crate) mod invoices;
pub(crate) mod notices;
pub(crate) mod outgoing;
pub mod owner;
pub(crate) mod push;
pub(crate) mod retries;
pub(crate) mod webhooks;
