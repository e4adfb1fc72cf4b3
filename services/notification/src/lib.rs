//! The notification service. It tells people and other systems what happened on a trip and with its
//! payment.
//!
//! Suggested reading order:
//! - [`config`]: the settings; `keys`: the keys that follow from the service's secret
//! - [`app`]: starts the service and connects its parts
//! - [`domain`]: messages, alerts and addresses, without I/O
//! - [`events`]: which messages and webhook events follow from a trip event; `consumer`: records
//!   them
//! - [`store`]: logs, devices and webhooks in Postgres; `cleanup`: deletes old rows
//! - [`grpc`]: the gRPC API; `watch`: the stream of new messages; `wake_ups`: wakes it in all
//!   replicas
//! - [`channels`]: sends push notifications, text messages, e-mails and webhooks, with the [`texts`]
//!   of the city; `peers`: other services that it asks
//! - `calls`: connects riders and drivers by phone
//! - `alerts`: alerts operators about the safety of riders and drivers
//! - `promises`: records the promises that were broken without an alert
//! - `text_drivers`: drivers without the app, who get their offers as text messages
//! - `status`: converts errors to gRPC statuses
//!
//! **Invariant:** a message and its number are written in the transaction that records the event.
//! Everything else only wakes somebody who then reads the log, so a lost wake-up loses no message.
//!
//! Messages contain times of the city's clock. Retries, leases and deletion follow the machine's
//! time.

mod alerts;
pub mod app;
mod calls;
pub mod channels;
mod cleanup;
pub mod config;
mod consumer;
pub mod domain;
pub mod events;
pub mod grpc;
mod keys;
mod peers;
mod promises;
mod status;
pub mod store;
mod text_drivers;
pub mod texts;
mod wake_ups;
mod watch;
