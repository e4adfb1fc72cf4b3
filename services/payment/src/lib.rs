//! The payment service: holds, captures, refunds, tips, payouts and invoices, and the ledger that
//! records them.
//!
//! Each capability is a folder with its rules (`domain`), ledger transfers (`journal`), SQL (`store`)
//! and RPCs (`grpc`), and a function `start`. README.md lists them. Begin with [`intents`], the
//! payment of a trip. Capabilities use each other's stores only through `hooks`.
//!
//! - [`app`]: starts everything, and passes events and the RPCs of `PaymentService` to the
//!   capabilities
//! - [`config`]: the settings, and the cities' rules and companies
//! - [`database`]: what all stores share; [`processor`]: the interface to the payment processor
//! - [`refusal`]: the reason codes of the service; `wire`: the fields and errors of its RPCs

pub mod app;
pub mod books;
pub mod cards;
pub mod commissions;
pub mod config;
mod context;
pub mod database;
pub mod intents;
pub mod invoices;
pub mod on_account;
pub mod payouts;
pub mod processor;
pub mod processor_balance;
pub mod receipts;
pub mod reconciler;
pub mod refusal;
pub mod webhook;
mod wire;
