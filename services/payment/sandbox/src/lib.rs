//! The sandbox processor: a simulated payment processor for cities without real money. It has the
//! API of Stripe's PaymentIntents, Checkout Sessions, Refunds, Disputes, Events and webhooks, and
//! can simulate faults. It runs as the process `hexcab-payment-sandbox` with its own database.
//!
//! - [`config`]: the settings; [`app`]: creates and connects the components
//! - `api`: the HTTP API: Stripe's endpoints under `/v1`, faults and simulated events under
//!   `/sandbox`, and `/healthz`
//! - `operation`: parses requests; `response`: responses and errors; `json`: Stripe's JSON
//!   objects; `amount`: checks amounts; `test_card`: Stripe's test cards
//! - `pages`: the pages on which customers enter a card, pay, or confirm a payment
//! - `store`: payments, customers, refunds, disputes, events and idempotency keys
//! - `webhooks`: sends the events; `faults`: the configured faults
//!
//! Invariants:
//! - A payment is captured or canceled at most once, and no more is refunded than was captured.
//! - An idempotency key always gets the same response.
//! - A change, its response and its event are committed in one transaction.
//! - A request that has begun is completed, even if the caller disconnects.
//!
//! The payment service uses the sandbox only over HTTP. Both follow the rules of `hexcab-stripe`.

mod amount;
mod api;
pub mod app;
pub mod config;
mod faults;
mod json;
mod operation;
mod pages;
mod response;
mod store;
mod test_card;
mod webhooks;

pub use app::{build, migrate, migrate_database};
pub use config::Config;
