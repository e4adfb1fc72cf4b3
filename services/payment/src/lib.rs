//! The payment service: holds, captures, refunds, tips, payouts and invoices, and the ledger that
//! records them.
//!
//! Each capability is a folder with its rules (`domain`), ledger transfers (`journal`), SQL (`store`)
//! and RPCs (`grpc`), and a function `start`. README.md lists them. Begin with [`intents`], the
//! payment of a trip. Capabilities use each other's stores only through `hooks`.
//!
//! - [`app`]: starts everything; [`config`]: the settings; [`cities`]: the cities' rules and companies
//! - [`consumer`], [`grpc`]: pass events, and the RPCs of `PaymentService`, to the capabilities
//! - [`database`]: what all stores share; [`processor`]: the interface to the payment processor
//! - [`refusal`], [`status`]: the reason codes of the service, and its errors as gRPC statuses
//! - [`months`]: creates the monthly partitions of the ledger's entries
//! - [`backups`]: reports the age of the newest backup
//! - [`crash`]: the points at which a chaos test can stop the process

pub mod app;
pub mod backups;
mod books;
mod cards;
pub mod cities;
mod commissions;
pub mod config;
pub mod consumer;
pub mod crash;
mod database;
mod envelope;
mod fields;
pub mod grpc;
mod intents;
pub mod invoices;
pub mod months;
mod on_account;
mod payouts;
pub mod processor;
pub mod processor_balance;
pub mod receipts;
pub mod reconciler;
pub mod refusal;
pub mod status;
pub mod webhook;

// Released paths.
mod context;
mod released;
pub use released::*;
