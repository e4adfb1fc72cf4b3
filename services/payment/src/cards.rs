//! Riders' cards, and the payment of debts and invoices on a page of the processor. Begin with
//! [`checkout`].

pub mod checkout;
pub mod domain;
pub mod grpc;
pub mod hooks;
pub mod journal;
pub mod store;
