//! The payment of a trip: its hold, capture, refunds, tips and disputes.
//!
//! A trip event ([`events`]) is stored with the steps that it requires (phase A). A [`worker`] calls
//! the processor outside of any transaction (phase B), and records the result (phase C). [`domain`]
//! has the rules, [`journal`] the ledger transfers, and [`store`] the transactions.

pub mod domain;
pub mod events;
pub mod grpc;
pub mod hooks;
pub mod journal;
pub mod store;
pub mod worker;
