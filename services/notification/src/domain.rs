//! The rules of notification, without I/O.
//!
//! - [`user`]: who gets messages; [`message`]: the messages
//! - [`channel`]: which of them are also sent as text messages or e-mails; [`preferences`]: what a
//!   user has chosen
//! - [`alert`]: alerts about the safety of people; [`ride_watch`]: when a ride causes one
//! - [`email`]: the codes that confirm addresses for receipts; [`text`]: fills in text messages and
//!   e-mails
//! - [`conversation`]: what the rider and the driver of a trip may write, and how they call
//! - [`operator_text`]: the text of an operator's message
//! - [`webhook_event`]: the events for webhooks
//! - [`phone`]: which phone numbers are landlines
//! - [`address`]: which addresses of the network are public; [`title`]: names for people

pub(crate) mod address;
pub(crate) mod alert;
pub mod channel;
pub(crate) mod conversation;
pub(crate) mod email;
pub mod message;
pub(crate) mod operator_text;
pub(crate) mod phone;
pub(crate) mod preferences;
pub mod ride_watch;
pub(crate) mod standstill;
pub(crate) mod text;
pub(crate) mod title;
pub mod user;
pub mod webhook_event;
