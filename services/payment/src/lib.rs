//! The payment service: holds, captures, refunds, tips, payouts and chargebacks, and the ledger
//! that records them.
//!
//! Suggested reading order:
//!
//! - [`config`]: the settings; [`app`]: creates and connects all components; [`cities`]: the rules
//!   and companies of the cities
//! - [`domain`]: the states of a payment intent and the rules for refunds, tips and payouts;
//!   [`journal`]: the ledger transfers of each event. Both do no I/O.
//! - [`events`]: converts trip events to the domain's types and domain events to outbox messages;
//!   [`consumer`]: stores the work that a trip event requires (phase A)
//! - [`worker`]: calls the payment processor outside of any transaction (phase B) and records the
//!   result (phase C)
//! - [`processor`]: the interface to the payment processor; [`store`]: the database
//! - [`grpc`]: the API; [`status`]: converts errors to gRPC statuses
//! - [`checkout`]: riders' cards, and the payment of their debts
//! - [`receipts`]: issues numbered receipts and credit notes
//! - [`plates`]: adds the plate of the car to rides on account; [`rider_names`]: adds who rides
//! - [`invoices`]: issues the invoices of customers, and sends reminders
//! - [`webhook`]: receives the processor's webhooks
//! - [`reconciler`]: compares the processor's records with our intents and the ledger
//! - [`processor_balance`]: posts the processor's fees and payouts
//! - [`months`]: creates the monthly partitions of the ledger's entries
//! - [`reservations`]: deletes expired credit reservations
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
mod refusal;
pub mod status;
pub mod webhook;

// Released paths.
mod released;
pub use released::*;
